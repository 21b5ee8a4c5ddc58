// Builds the schema from the column types. Also builds the plan by which the kernel encodes a file for a schema.
import { OTHER_CODE } from '../../engine/memory/bindings/trees/isolation.ts';
import { positionedError } from '../parse/codes.ts';
import { fieldNeed } from '../parse/needs.ts';
import { parseAmount } from '../cells/amounts.ts';
import { listOtherSpellings, mergeSpellings } from '../cells/categories.ts';
import { createCellParser, type CellParser } from '../cells/parser.ts';
import { trimInvisible, toAscii } from '../cells/to-ascii.ts';
import type { CsvShape, Probe } from '../probe/shapes.ts';
import type { KnownTask } from '../tasks.ts';
import type { ColumnUses } from './column-options.ts';
import { numberRange, type ColumnStats } from './column-stats.ts';
import { listMissingEntries, collectKnownTexts } from './codes.ts';
import { deriveDateFeatures, createPartFeatures, type NameColumn } from './derived-features.ts';
import { selectCodedCategories } from './many-categories.ts';
import { describeDroppedColumns, suggestEncoding } from './reasons.ts';
import { listTransitions } from './time-zones.ts';
import {
  dateColumn,
  toColumnRef,
  featureWidth,
  type CellFormat,
  type FeatureColumn,
  type IgnoredColumn,
  type NumberColumn,
  type Schema,
  type Vocabulary,
} from '../../engine/dataset/schema.ts';
import { booleanWords } from '../../base/booleans.ts';
import type { SamplesOptions, TableOptions } from '../load/sample-options.ts';
import { concatArrays } from '../../base/concat.ts';
import { pushAll, upTo } from '../../base/lists.ts';
import { msg } from '../../base/message.ts';
import {
  DAY_FIRST,
  MONTH_FIRST,
  MONTH_PART,
  SHORT_YEAR_FIRST,
  WEEKDAY_PART,
} from '../../engine/memory/bindings/parse/dates.ts';
import {
  EVERY_TEXT,
  KEEPS_NA,
  PARSED,
  SIGNED,
  ANY_DATE,
  AS_ABSENT,
  AS_DATE,
  AS_ID,
  AS_LABEL,
  AS_NUMBER,
  AS_NUMBER_LABEL,
  AS_PART,
  AS_SINCE,
  AS_TEXT,
  AS_WORDS,
  CODES,
  DATED,
  MINUTES,
  MISSING,
  ONE_HOT,
  PLAN,
  RECORDED,
  REQUIRED,
  SHIFTED,
  SKIP,
  TIMES,
  UNIT,
  VALUE,
  ZONE_SHIFT,
  ZONED,
} from '../../engine/memory/bindings/parse/plan.ts';
import type { TableLocale, ColumnType } from './column-type.ts';
import type { FieldMapping } from './field-mapping.ts';
import { findSourceLine } from '../convert/record-lines.ts';
import { padFraction } from '../convert/tables/cells.ts';
import { hasOtherSign } from '../cells/numbers.ts';
import { resolveUnit } from '../cells/units.ts';
import { createClassFinder } from '../cells/answers.ts';

const PLAN_CELLS = PLAN / 4;

type SingleFeatureType = Exclude<
  ColumnType,
  { readonly kind: 'out' | 'words' | 'numbers' | 'choices' }
>;

/** True if all numbers of a column are the same: its only information is where they are missing. */
export function isConstantNumber(column: ColumnStats, type: ColumnType): boolean {
  if (type.kind !== 'number') return false;
  const { decimal = '.', times } = type.form;
  const { least, largest } = times === undefined ? numberRange(column, decimal) : column.hours;
  return least === largest;
}

type EncodingOptions = {
  readonly missing: TableOptions['missing'];
  /** Categories become numbers, and missing cells stay NaN: see CodeColumn. */
  readonly coded?: SamplesOptions['coded'] | undefined;
  readonly manyCategories?: SamplesOptions['manyCategories'];
  readonly isIncremental?: boolean | undefined;
  readonly keepsUnnamedParts?: boolean | undefined;
  /** The numeric fields whose missing cells stay NaN. */
  readonly gaps: { has(field: number): boolean };
  /** The vocabulary of each text column, with the inverse document frequencies (`rarity`). */
  readonly words: ReadonlyMap<number, Vocabulary>;
};

/** Builds the feature of a non-text column. Adds a missing-value indicator if asked for, or if only the gaps vary. */
function createFeature(
  column: ColumnStats,
  type: SingleFeatureType,
  to: number,
  encoding: EncodingOptions,
): FeatureColumn {
  const { missing, coded, gaps } = encoding;
  const position = { ...toColumnRef(column), to };
  const hasMissing = column.missing > 0;
  if (type.kind === 'category') {
    const spellings = type.categories ?? [];
    const categories = mergeSpellings(spellings);
    const base = {
      ...position,
      ...(categories.length < spellings.length && { merged: true as const }),
    };
    if (coded === true)
      return {
        kind: 'code',
        ...base,
        categories: selectCodedCategories(categories, column, encoding),
        ...(encoding.manyCategories === 'pooled' && { otherCode: OTHER_CODE }),
      };
    const marked = hasMissing && { missing: to + categories.length };
    return { kind: 'category', ...base, categories, ...marked };
  }
  const { kind } = type;
  const form = 'form' in type && { form: type.form };
  const hasGaps =
    coded === true || gaps.has(column.at) || (coded === 'numbers' && missing === undefined);
  if (hasGaps) return { kind, ...position, ...form };
  const isMarked =
    missing === 'category' || (missing === undefined && isConstantNumber(column, type));
  return {
    kind,
    ...position,
    mean: 0,
    ...form,
    ...(hasMissing && isMarked && { missing: to + 1 }),
  };
}

/** Builds the features of a column, placed after the `others`. */
function createFeatures(
  column: ColumnStats,
  type: Exclude<ColumnType, { readonly kind: 'out' }>,
  others: readonly FeatureColumn[],
  { nameColumn, ...encoding }: EncodingOptions & { readonly nameColumn: NameColumn },
): readonly FeatureColumn[] {
  const [coded, { isIncremental }] = [encoding.coded === true, encoding];
  const last = others.at(-1);
  const to = last === undefined ? 0 : last.to + featureWidth(last);
  if (type.kind === 'words') {
    return [
      { kind: 'words', ...toColumnRef(column), to, words: [], ...encoding.words.get(column.at) },
    ];
  }
  if (type.kind === 'numbers' || type.kind === 'choices') {
    return createPartFeatures(column, type, { to, coded, nameColumn });
  }
  const feature = createFeature(column, type, to, encoding);
  if (feature.kind !== 'date' || type.kind !== 'date') return [feature];
  const context = { nameColumn, coded, others, chosen: type.parts, isIncremental };
  return [feature, ...deriveDateFeatures(feature, column, context)];
}

/** True for an item of a list, such as `x.3`, that is missing more often than the first item. */
function isRaggedItem(
  { name, at, missing }: ColumnStats,
  columns: readonly ColumnStats[],
): boolean {
  const [, list, index] = /^(.+)\.(\d+)$/.exec(name) ?? [];
  const first = columns[at - Number(index)];
  return first?.name === `${list}.0` && first.missing < missing;
}

/** The findings about a table that its schema is built from. */
type SchemaInput = {
  readonly columns: readonly ColumnStats[];
  readonly judged: ReadonlyMap<number, ColumnType>;
  readonly label: ColumnStats | undefined;
  readonly locale: TableLocale;
  readonly targets: readonly number[];
  readonly uses: Pick<ColumnUses, 'forcedKind'>;
};

/** The schema of a training set. @throws ERR_DATA when no column is left to learn from. */
export function buildSchema(
  probe: Probe,
  { columns, judged, label, locale, targets, uses }: SchemaInput,
  encoding: EncodingOptions,
): Schema {
  const shape = probe.shape as CsvShape;
  const nameColumn: NameColumn = ({ name, at }) =>
    shape.hasHeader || encoding.keepsUnnamedParts ? name : String(at);
  const features: FeatureColumn[] = [];
  const leftOut: IgnoredColumn[] = [];
  for (const column of columns) {
    const type = judged.get(column.at);
    if (column.at === label?.at || targets.includes(column.at) || type === undefined) continue;
    if (type.kind === 'out') {
      const usableAs = suggestEncoding(column, type);
      const declaredAs = type.why === 'empty' && uses.forcedKind(column.at);
      const hints = { ...(usableAs && { usableAs }), ...(declaredAs && { declaredAs }) };
      leftOut.push({ ...toColumnRef(column), why: type.why, ...hints });
    } else {
      const created = createFeatures(column, type, features, { ...encoding, nameColumn });
      const ragged = isRaggedItem(column, columns) && { ragged: true as const };
      pushAll(
        features,
        created.map((feature) => ({ ...feature, ...ragged })),
      );
    }
  }
  if (features.length === 0) {
    const rule = 'there must be at least one feature column besides the label';
    const why =
      describeDroppedColumns(leftOut, columns)[0] ??
      `it has ${shape.fields} column${shape.fields === 1 ? '' : 's'}`;
    const actual = msg`${why}; is the delimiter right?`;
    throw positionedError(probe.path, findSourceLine(probe, probe.dataLine), 1, rule, actual);
  }
  return {
    named: shape.hasHeader,
    fields: shape.fields,
    features,
    leftOut,
    label: label === undefined ? null : toColumnRef(label),
    ...locale,
  };
}

const FLAGS_CELL = 4;
/** Masks of allowed date formats: all except month-first, and all except day-first. */
const DATES_DAY_FIRST = ANY_DATE - MONTH_FIRST;
const DATES_MONTH_FIRST = ANY_DATE - DAY_FIRST;
/** Mask for dates that start with a two-digit year. It excludes the day-first and month-first formats. */
const DATES_YEAR_FIRST = ANY_DATE - DAY_FIRST - MONTH_FIRST + SHORT_YEAR_FIRST;
/** Any other part is the hour. */
const datePart = { weekday: WEEKDAY_PART, month: MONTH_PART, hour: 3 } as const;

/** Two plan cells for a number or date column: the decimal separator or date mask, and the flags. */
function encodeFormCells(
  kind: string,
  { decimal, times, dayFirst, yearFirst, date, sign }: CellFormat,
): [number, number] {
  if (kind === 'date' || date === true) {
    const dated = date === true ? RECORDED | DATED : RECORDED;
    if (yearFirst === true) return [DATES_YEAR_FIRST, dated];
    return [dayFirst === false ? DATES_MONTH_FIRST : DATES_DAY_FIRST, dated];
  }
  const time = times === undefined ? 0 : TIMES | (times === 'minutes' ? MINUTES : 0);
  return [decimal === ',' ? 44 : 46, RECORDED | time | (sign === undefined ? 0 : SIGNED)];
}

/**
 * Numbers the records of a plan: one per field, then one per additional feature of a field.
 * `absent`: those of the columns that the file lacks.
 */
export function assignRecords(
  fields: number,
  { features, absent = [] }: Pick<FieldMapping, 'features' | 'absent'>,
) {
  const seen = new Set<number>();
  let count = fields;
  const nextRecord = (field: number) => (seen.size < seen.add(field).size ? field : count++);
  const featureRecords = features.map(({ field }) => nextRecord(field));
  const absentRecords = new Map(absent.map((to) => [to, count++]));
  return { features: featureRecords, absent: absentRecords, count };
}

/** The plan cells for a feature that is derived from part of a cell. */
function encodePartCells(
  { feature: { kind, to, part }, field }: FieldMapping['features'][number],
  { features }: FieldMapping,
): readonly number[] {
  if (part?.of === 'number') return [AS_TEXT, to, 0, -1, PARSED];
  if (part?.of === 'choice') return [AS_TEXT, to, 0, -1];
  if (part?.of === 'days') {
    const since =
      features.find(({ feature }) => feature.name === part.since) ??
      features.find(({ feature }) => String(feature.at) === part.since);
    return [AS_SINCE, to, since?.field ?? field, -1, 0, field];
  }
  const zoned = part!.form.zone === undefined ? 0 : ZONED;
  return [AS_PART, to, datePart[part!.of], -1, zoned | (kind === 'category' ? ONE_HOT : 0)];
}

/** Appends the time zones of the date columns to a plan (assembly/parse/zones.ts), and links their records to them. */
function appendZones(plan: Int32Array, { features, label }: FieldMapping): Int32Array {
  const dates = features.flatMap(({ feature, field }) =>
    feature.kind === 'date' ? [{ at: field, form: feature.form }] : [],
  );
  const zones: number[] = [];
  for (const { at, form: { zone, calendar = false } = {} } of label ? [...dates, label] : dates) {
    if (zone === undefined) continue;
    const distance = (plan.length + zones.length) / PLAN_CELLS - at;
    plan[at * PLAN_CELLS + FLAGS_CELL]! |= distance << ZONE_SHIFT;
    const transitions = listTransitions(zone);
    pushAll(zones, [Number(calendar), transitions.length / 2, ...transitions]);
    while (zones.length % PLAN_CELLS !== 0) zones.push(0);
  }
  return concatArrays([plan, Int32Array.from(zones)], Int32Array);
}

/** The plan of the kernel: 8 × i32 for each record, followed by the time zones. */
export function encodePlan(fields: number, placing: FieldMapping): Int32Array {
  const { features, label, id = -1, group = -1, lexicons, codes } = placing;
  const records = assignRecords(fields, placing);
  const codeFlag = codes.length > 0 ? CODES : 0;
  const cells = new Int32Array(records.count * PLAN_CELLS);
  const lasts = upTo(fields);
  /** Writes a record for `field`. The records of one field form a linked list. */
  const set = (field: number, values: readonly number[], record = field) => {
    cells.set(values, record * PLAN_CELLS);
    if (record === field) return;
    cells[lasts[field]! * PLAN_CELLS + PLAN_CELLS - 1] = record + 1;
    lasts[field] = record;
  };
  for (const field of [id, group].filter((at) => at >= 0)) {
    set(field, [AS_ID, -1, (field === id ? 1 : 0) | (field === group ? 2 : 0), -1]);
  }
  for (const [i, mapped] of features.entries()) {
    const { feature, field, needed } = mapped;
    const missing = feature.missing ?? -1;
    const coded = codeFlag | (needed === true ? REQUIRED : 0);
    // The members of an ensemble may read one field in several ways.
    const record = records.features[i];
    if (feature.part !== undefined) {
      const values = encodePartCells(mapped, placing);
      // A date difference can be computed only after the later of its two fields is parsed.
      const at = feature.part.of === 'days' ? Math.max(field, values[2]!) : field;
      set(at, values, record);
    } else if (feature.kind === 'category') set(field, [AS_TEXT, -1, 0, missing, coded], record);
    else if (feature.kind === 'words') {
      const { table = 0, map = 0, shift = 0 } = lexicons?.get(field) ?? {};
      set(field, [AS_WORDS, feature.to, map, -1, table, shift, feature.words.length], record);
    } else if (feature.kind === 'truth' || feature.kind === 'code') {
      const parsed = feature.kind === 'truth' ? PARSED : 0;
      const otherCode = (feature.kind === 'code' && feature.otherCode) || 0;
      set(field, [AS_TEXT, feature.to, otherCode, missing, coded | parsed], record);
    } else {
      const kind = feature.kind === 'date' ? AS_DATE : AS_NUMBER;
      const [form, bits] = encodeFormCells(feature.kind, feature.form ?? {});
      const { offset } = feature;
      const shifted = offset === undefined ? 0 : SHIFTED;
      const offsetCells = new Int32Array(Float64Array.of(offset ?? 0).buffer);
      set(field, [kind, feature.to, form, missing, bits | coded | shifted, ...offsetCells], record);
    }
  }
  if (label !== undefined) {
    const { at, kind, everyText, keepsNa, form } = label;
    const markers = everyText ? EVERY_TEXT : keepsNa ? KEEPS_NA : 0;
    if (kind === 'class') set(at, [AS_LABEL, -1, markers, -1, codeFlag]);
    else {
      const [decimal, bits] = encodeFormCells('number', form);
      set(at, [AS_NUMBER_LABEL, -1, decimal, -1, bits | codeFlag]);
    }
  }
  for (const [to, record] of records.absent) set(0, [AS_ABSENT, to, 0, -1], record);
  return appendZones(cells, placing);
}

/** The types of cells that a record of a plan can read without their texts. */
function findRecordNeed(record: Int32Array): number {
  const [kind, , form, , bits = 0] = record;
  const { used, numbers, dates, spelled, words } = fieldNeed;
  if (kind === AS_PART || kind === AS_SINCE) return used | numbers | dates;
  if (kind === AS_WORDS) return used | words;
  if (kind !== AS_NUMBER && kind !== AS_DATE && kind !== AS_NUMBER_LABEL) return used;
  const coded = bits & CODES ? spelled : 0;
  if (kind === AS_DATE || bits & DATED) return used | dates | coded;
  // Beyond 2^53 an offset is subtracted from the digits.
  const offset = bits & SHIFTED ? new Float64Array(record.slice(5, 7).buffer)[0]! : 0;
  const isSpelled = form === 44 || Math.abs(offset) >= 2 ** 53;
  return used | numbers | (isSpelled ? spelled : coded);
}

/** What a plan needs of each field: see ../parse/needs.ts. A type is allowed if all records of the field can read it. */
export function listFieldNeeds(fields: number, plan: Int32Array): Uint8Array {
  const types = fieldNeed.numbers | fieldNeed.dates;
  return new Uint8Array(fields).map((_, field) => {
    let [some, all] = [0, types];
    for (let next = field + 1; next > 0; next = plan[next * PLAN_CELLS - 1]!) {
      const record = plan.subarray((next - 1) * PLAN_CELLS, next * PLAN_CELLS);
      if (record[0] === SKIP || record[0] === AS_ABSENT) continue;
      const need = findRecordNeed(record);
      [some, all] = [some | need, all & need];
    }
    return some & (all | ~types);
  });
}

/** The spellings of yes and no that are classes of a target, with their indices. */
function listAnswers(classes: readonly string[]): (readonly [string, number])[] {
  const findClass = createClassFinder(classes);
  const all = Array.from(booleanWords.keys(), (text) => [text, findClass(text) ?? -1] as const);
  return all.filter(([, index]) => index >= 0);
}

/** The other spellings of categories, with their indices. A conversion may have padded a number. */
function listCategorySpellings(categories: readonly string[]) {
  const others = listOtherSpellings(categories);
  const unpadded = [...others.map(([, i]) => [categories[i]!, i] as const), ...others];
  return [...others, ...unpadded.map(([text, i]) => [padFraction(text), i] as const)];
}

/** Builds the task for the table of known texts. Each entry makes a text set one output column to a value. */
export function buildKnownTask(fields: number, placing: FieldMapping): KnownTask {
  const { features, label, codes, texts: read, locale } = placing;
  const records = assignRecords(fields, placing);
  // Missing-value codes come first, because the first entry for a text wins.
  const missingEntries = listMissingEntries(
    [...new Set([...records.features, ...(label ? [label.at] : [])])],
    codes,
  );
  const { add, toTask } = collectKnownTexts(missingEntries);
  /** Adds the texts of a column that is parsed in TypeScript, with their values. */
  const addParsed = (
    field: number,
    ...[record, to, readText]: readonly [number, number, CellParser]
  ) => {
    for (const text of read.get(field) ?? []) {
      const value = readText(text);
      if (!Number.isNaN(value)) add(text, record, to, value);
    }
  };
  const addForm = (field: number, form: CellFormat, record = field) => {
    const { decimal = '.', amounts, negative, written, missing = [] } = form;
    const { unit, sign } = resolveUnit(form);
    for (const text of [unit, sign]) if (text) add(text, record, UNIT, 0);
    for (const text of missing) add(text, record, MISSING, 0);
    if (amounts)
      addParsed(field, record, VALUE, (text) =>
        hasOtherSign(text, sign) ? NaN : Math.fround(parseAmount(toAscii(text), decimal, negative)),
      );
    if (written) addParsed(field, record, VALUE, createCellParser(dateColumn(form), locale));
  };
  if (label?.kind === 'number') addForm(label.at, label.form);
  for (const [i, { feature, field, needed }] of features.entries()) {
    const { kind, to, part } = feature;
    const record = records.features[i]!;
    if (part?.of === 'number' || part?.of === 'choice') {
      addParsed(field, record, to, createCellParser(feature as NumberColumn, locale));
    } else if (part !== undefined) continue;
    else if ('form' in feature && feature.form !== undefined) addForm(field, feature.form, record);
    else if (kind === 'truth')
      for (const [text, value] of booleanWords) add(text, record, to, value);
    else if (kind === 'category' || kind === 'code') {
      const addCategory = (text: string, i: number) =>
        kind === 'code'
          ? add(trimInvisible(text), record, to, i)
          : add(trimInvisible(text), record, to + i, 1);
      feature.categories.forEach(addCategory);
      for (const [text, i] of listCategorySpellings(feature.categories)) addCategory(text, i);
      if (needed) for (const [text, i] of listAnswers(feature.categories)) add(text, record, to, i);
    }
  }
  return toTask();
}
