// Builds the schema from the column types. Also builds the plan by which the kernel encodes a file for a schema.
import { errorAt } from '../parse/codes.ts';
import { amountOf } from '../cells/amounts.ts';
import { readerOf, type Read } from '../cells/read.ts';
import { trimmed, western } from '../cells/western.ts';
import type { CsvShape, Probe } from '../probe/shapes.ts';
import type { KnownTask } from '../tasks.ts';
import { numberRange, type ColumnFacts } from './facts.ts';
import { MISSING, knownCodes, knownTask, type KnownText } from './codes.ts';
import { besideDate, featuresOfParts } from './parts.ts';
import { leftOutText } from './reasons.ts';
import {
  dateColumn,
  placeOf,
  widthOf,
  type CellForm,
  type FeatureColumn,
  type LeftOut,
  type NumberColumn,
  type Schema,
  type WordsColumn,
} from '../../engine/dataset/schema.ts';
import { truthValues } from '../../base/truths.ts';
import type { SamplesOptions, TableOptions } from '../load/sample-options.ts';
import { upTo } from '../../base/lists.ts';
import type { Habits, Judgement } from './judgement.ts';
import type { FilePlacing } from './placing.ts';

/** Operations of assembly/parse/table.ts. */
const operation = {
  skip: 0,
  number: 1,
  text: 2,
  date: 3,
  label: 4,
  numberLabel: 5,
  id: 6,
  words: 7,
  part: 8,
  days: 9,
  row: 10,
} as const;
export const PLAN_CELLS = 8;

/** Maximum categories of a coded column, so that the codes and a marker for missing cells fit a byte. */
export const CODES = 254;

/** The most frequent categories, in the order of their texts. */
function frequent(categories: readonly string[], { texts }: ColumnFacts): readonly string[] {
  if (categories.length <= CODES) return categories;
  const often = (text: string) => texts.get(text) ?? 0;
  const kept = new Set([...categories].sort((a, b) => often(b) - often(a)).slice(0, CODES));
  return categories.filter((text) => kept.has(text));
}

type Whole = Exclude<Judgement, { readonly kind: 'out' | 'words' | 'numbers' | 'choices' }>;

/** True if all numbers of a column are the same: its only information is where they are missing. */
export function hasOneNumber(column: ColumnFacts, judgement: Judgement): boolean {
  if (judgement.kind !== 'number') return false;
  const { decimal = '.', times } = judgement.form;
  const { least, largest } = times === undefined ? numberRange(column, decimal) : column.hours;
  return least === largest;
}

type Reading = {
  readonly missing: TableOptions['missing'];
  /** Categories become numbers, and missing cells stay NaN: see CodeColumn. */
  readonly coded?: SamplesOptions['coded'] | undefined;
  /** The numeric fields whose missing cells stay NaN. */
  readonly gaps: { has(field: number): boolean };
  /** The vocabulary of each text column, with the inverse document frequencies (`rarity`). */
  readonly words: ReadonlyMap<number, Pick<WordsColumn, 'words' | 'rarity' | 'cut'>>;
};

/** Builds the feature of a non-text column. Adds a missing-value indicator if asked for, or if only the gaps vary. */
function featureOf(
  column: ColumnFacts,
  judgement: Whole,
  to: number,
  reading: Reading,
): FeatureColumn {
  const { missing, coded, gaps } = reading;
  const place = { ...placeOf(column), to };
  const hasMissing = column.missing > 0;
  if (judgement.kind === 'category') {
    const categories = judgement.categories ?? [];
    if (coded === true) return { kind: 'code', ...place, categories: frequent(categories, column) };
    const marked = hasMissing && { missing: to + categories.length };
    return { kind: 'category', ...place, categories, ...marked };
  }
  const { kind } = judgement;
  const form = 'form' in judgement && { form: judgement.form };
  const hasGaps =
    coded === true || gaps.has(column.at) || (coded === 'numbers' && missing === undefined);
  if (hasGaps) return { kind, ...place, ...form };
  const isMarked =
    missing === 'category' || (missing === undefined && hasOneNumber(column, judgement));
  return { kind, ...place, mean: 0, ...form, ...(hasMissing && isMarked && { missing: to + 1 }) };
}

/** Builds the features of a column, placed after the `others`. */
function featuresOf(
  column: ColumnFacts,
  judgement: Exclude<Judgement, { readonly kind: 'out' }>,
  others: readonly FeatureColumn[],
  reading: Reading,
): readonly FeatureColumn[] {
  const coded = reading.coded === true;
  const last = others.at(-1);
  const to = last === undefined ? 0 : last.to + widthOf(last);
  if (judgement.kind === 'words') {
    return [{ kind: 'words', ...placeOf(column), to, words: [], ...reading.words.get(column.at) }];
  }
  if (judgement.kind === 'numbers' || judgement.kind === 'choices') {
    return featuresOfParts(column, judgement, to, coded);
  }
  const feature = featureOf(column, judgement, to, reading);
  if (feature.kind !== 'date') return [feature];
  return [feature, ...besideDate(feature, column, { coded, others })];
}

/** The findings about a table that its schema is built from. */
type Examined = {
  readonly columns: readonly ColumnFacts[];
  readonly judged: ReadonlyMap<number, Judgement>;
  readonly label: ColumnFacts | undefined;
  readonly habits: Habits;
  readonly targets: readonly number[];
};

/** The schema of a training set. @throws ERR_DATA when no column is left to learn from. */
export function buildSchema(
  probe: Probe,
  { columns, judged, label, habits, targets }: Examined,
  reading: Reading,
): Schema {
  const shape = probe.shape as CsvShape;
  const features: FeatureColumn[] = [];
  const leftOut: LeftOut[] = [];
  for (const column of columns) {
    const judgement = judged.get(column.at);
    if (column.at === label?.at || targets.includes(column.at) || judgement === undefined) continue;
    if (judgement.kind === 'out') leftOut.push({ ...placeOf(column), why: judgement.why });
    else features.push(...featuresOf(column, judgement, features, reading));
  }
  if (features.length === 0) {
    const rule = 'there must be a column to learn from besides the label';
    const why =
      leftOutText(probe.path, leftOut, columns)[0]?.replace(`${probe.path}: `, '') ??
      `it has ${shape.fields} column${shape.fields === 1 ? '' : 's'}`;
    const found = `${why}; is the delimiter right?`;
    throw errorAt(probe.path, probe.dataLine, 1, rule, found);
  }
  return {
    named: shape.hasHeader,
    fields: shape.fields,
    features,
    leftOut,
    label: label === undefined ? null : placeOf(label),
    ...habits,
  };
}

/** Bits of a plan: see assembly/parse/table.ts. */
const flags = {
  recorded: 1,
  times: 2,
  minutes: 4,
  codes: 8,
  needed: 16,
  dated: 32,
  apart: 64,
  shifted: 128,
};
/** Masks of allowed date formats: all except month-first, and all except day-first. */
const DATES_DAY_FIRST = 895 - 8;
const DATES_MONTH_FIRST = 895 - 4;
/** Mask for dates that start with a two-digit year. It excludes the day-first and month-first formats. */
const DATES_YEAR_FIRST = 895 - 12 + 1024;
/** Special `to` values for known texts in numeric columns: the text is the unit, or stands for a number. */
const UNIT = -3;
const VALUE = -4;
const datePart = { weekday: 1, month: 2, hour: 3 } as const;

/** Two plan cells for a number or date column: the decimal separator or date mask, and the flags. */
function formCells(
  kind: string,
  { decimal, times, dayFirst, yearFirst, date }: CellForm,
): [number, number] {
  if (kind === 'date' || date === true) {
    const dated = date === true ? flags.recorded | flags.dated : flags.recorded;
    if (yearFirst === true) return [DATES_YEAR_FIRST, dated];
    return [dayFirst === false ? DATES_MONTH_FIRST : DATES_DAY_FIRST, dated];
  }
  const time = times === undefined ? 0 : flags.times | (times === 'minutes' ? flags.minutes : 0);
  return [decimal === ',' ? 44 : 46, flags.recorded | time];
}

/**
 * Numbers the records of a plan: one per field, then one per additional feature of a field. `rows`: by field, the
 * records that detect lines to drop.
 */
export function recordsOf(
  fields: number,
  { features, noRows }: Pick<FilePlacing, 'features' | 'noRows'>,
) {
  const met = new Set<number>();
  let count = fields;
  const recordAt = (field: number) => (met.size < met.add(field).size ? field : count++);
  const own = features.map(({ field }) => recordAt(field));
  const rows = new Map([...(noRows?.keys() ?? [])].map((field) => [field, count++]));
  return { features: own, rows, count };
}

/** The plan cells for a feature that is derived from part of a cell. */
function partCells(
  { feature: { kind, to, part }, field }: FilePlacing['features'][number],
  { features }: FilePlacing,
): readonly number[] {
  if (part?.of === 'number' || part?.of === 'choice') return [operation.text, to, 0, -1];
  if (part?.of === 'days') {
    const since = features.find(({ feature }) => feature.name === part.since)?.field ?? field;
    return [operation.days, to, since, -1, 0, field];
  }
  return [operation.part, to, datePart[part!.of], -1, kind === 'category' ? flags.apart : 0];
}

/** The plan of the kernel: 8 × i32 for each record. */
export function planCells(fields: number, placing: FilePlacing): Int32Array {
  const { features, label, id = -1, group = -1, lexicons, codes, noLabels } = placing;
  const records = recordsOf(fields, placing);
  const codedAt = (field: number) =>
    codes.length > 0 || noLabels?.has(field) === true ? flags.codes : 0;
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
    set(field, [operation.id, -1, (field === id ? 1 : 0) | (field === group ? 2 : 0), -1]);
  }
  for (const [i, placed] of features.entries()) {
    const { feature, field, needed } = placed;
    const missing = feature.missing ?? -1;
    const coded = codedAt(field) | (needed === true ? flags.needed : 0);
    if (feature.part !== undefined) {
      const own = partCells(placed, placing);
      // A date difference can be computed only after the later of its two fields is parsed.
      const at = feature.part.of === 'days' ? Math.max(field, own[2]!) : field;
      set(at, own, records.features[i]);
    } else if (feature.kind === 'category') set(field, [operation.text, -1, 0, missing, coded]);
    else if (feature.kind === 'words') {
      const { table = 0, map = 0, shift = 0 } = lexicons?.get(field) ?? {};
      set(field, [operation.words, feature.to, map, -1, table, shift, feature.words.length]);
    } else if (feature.kind === 'truth' || feature.kind === 'code')
      set(field, [operation.text, feature.to, 0, missing, coded]);
    else {
      const kind = feature.kind === 'date' ? operation.date : operation.number;
      const [form, bits] = formCells(feature.kind, feature.form ?? {});
      const { offset } = feature;
      const shifted = offset === undefined ? 0 : flags.shifted;
      const offsetCells = new Int32Array(Float64Array.of(offset ?? 0).buffer);
      set(field, [kind, feature.to, form, missing, bits | coded | shifted, ...offsetCells]);
    }
  }
  if (label !== undefined) {
    const { at, kind, everyText, form } = label;
    const coded = codedAt(at);
    if (kind === 'class') set(at, [operation.label, -1, everyText ? 1 : 0, -1, coded]);
    else {
      const [decimal, bits] = formCells('number', form);
      set(at, [operation.numberLabel, -1, decimal, -1, bits | coded]);
    }
  }
  for (const [field, record] of records.rows) set(field, [operation.row], record);
  return cells;
}

/** Builds the task for the table of known texts. Each entry makes a text set one output column to a value. */
export function knownTexts(fields: number, placing: FilePlacing): KnownTask {
  const { features, label, codes, noLabels, noRows, texts: read, habits } = placing;
  const records = recordsOf(fields, placing);
  // Missing-value codes come first, because the first entry for a text wins.
  const known = knownCodes(
    [...new Set([...records.features, ...(label ? [label.at] : [])])],
    codes,
  );
  const know = (...text: KnownText) => known.push(text);
  /** Adds the texts of a column that is parsed in TypeScript, with their values. */
  const knowRead = (field: number, ...[record, to, readText]: readonly [number, number, Read]) => {
    for (const text of read.get(field) ?? []) {
      const value = readText(text);
      if (!Number.isNaN(value)) know(text, record, to, value);
    }
  };
  const knowForm = (field: number, form: CellForm) => {
    const { decimal = '.', unit, amounts, negative, written, missing = [] } = form;
    if (unit !== undefined) know(unit, field, UNIT, 0);
    for (const text of missing) know(text, field, MISSING, 0);
    if (amounts)
      knowRead(field, field, VALUE, (text) =>
        Math.fround(amountOf(western(text), decimal, negative)),
      );
    if (written) knowRead(field, field, VALUE, readerOf(dateColumn(form), habits));
  };
  noLabels?.forEach((own, field) => own.forEach((text) => know(text, field, MISSING, 0)));
  noRows?.forEach((own, field) =>
    own.forEach((text) => know(text, records.rows.get(field)!, 0, 0)),
  );
  if (label?.kind === 'number') knowForm(label.at, label.form);
  for (const [i, { feature, field }] of features.entries()) {
    const { kind, to, part } = feature;
    const record = records.features[i]!;
    if (part?.of === 'number' || part?.of === 'choice') {
      knowRead(field, record, to, readerOf(feature as NumberColumn, habits));
    } else if (part !== undefined) continue;
    else if ('form' in feature && feature.form !== undefined) knowForm(field, feature.form);
    else if (kind === 'truth')
      for (const [text, value] of truthValues) know(text, field, to, value);
    else if (kind === 'category') {
      feature.categories.forEach((text, i) => know(trimmed(text), field, to + i, 1));
    } else if (kind === 'code') {
      feature.categories.forEach((text, i) => know(trimmed(text), field, to, i));
    }
  }
  return knownTask(known);
}
