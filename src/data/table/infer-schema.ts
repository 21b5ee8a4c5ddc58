// Determines how a table is read: a training set by its own cells, a later file by the schema of a trained model.
import type { RefusedRows } from '../../base/invalid-rows.ts';
import { limits } from '../../base/limits.ts';
import { SystemError } from '../../base/errors.ts';
import { msg, type Message } from '../../base/message.ts';
import type { Labelling } from '../../engine/dataset/dataset.ts';
import {
  isForPrediction,
  type InferTargetKind,
  type SamplesOptions,
  type TableOptions,
} from '../load/sample-options.ts';
import type { Session } from '../load/session.ts';
import { isNa, isMissing, isMissingLabel } from '../missing.ts';
import { quoteExcerpt, positionedError } from '../parse/codes.ts';
import type { Probe, Probes } from '../probe/shapes.ts';
import { parseMissingCodes } from './codes.ts';
import { findGroupColumn } from './column-options.ts';
import { inferTable, prefixWithPath, type InferredTable } from './infer-types.ts';
import { extendSchema } from './extend-schema.ts';
import { estimateDistinctNumbers, plainRange, type ColumnStats } from './column-stats.ts';
import { findColumn } from './find-columns.ts';
import { inferColumnType } from './infer-column.ts';
import type { TableLocale } from './column-type.ts';
import { checkFormatChanges, warnOfFormatChanges, adaptFeatureToFile } from './saved-formats.ts';
import { matchSchema } from './match.ts';
import { findIdColumn, formatColumnName } from './names.ts';
import { countWithComma, countWithPoint, inferLocale, countPresent } from './numbers.ts';
import { collectParsedTexts, chooseTextLimits } from './derived-features.ts';
import { buildSchema } from './plan.ts';
import type { FieldMapping, LabelPlan, WordMapping } from './field-mapping.ts';
import { hasNulls, keepsMarkers, profileTable, asCsvShape } from './profile.ts';
import { describeDroppedColumns } from './reasons.ts';
import type { CellFormat, Schema } from '../../engine/dataset/schema.ts';
import { listFixedLists } from '../../engine/dataset/vector-columns.ts';
import { listSchemaColumns, checkTargets, inferTarget, countFeatureColumns } from './targets.ts';
import { fitVocabularies, createKnownLexicon } from './vocabularies.ts';
import { fitTableOffsets } from './offsets.ts';
import { checkLists, markVectors } from './vectors.ts';
import { findTemplate } from './template.ts';
import { borrowClass } from '../../base/constant-target.ts';
import { allowsNaClass } from '../cells/answers.ts';

/** A table's schema, and how to read this file with it. */
export type TableSchemaPlan = {
  readonly schema: Schema;
  readonly mapping: FieldMapping;
  /** The statistics of the file's cells, if they were examined. */
  readonly columns?: readonly ColumnStats[];
  /** The same with the rows that training skips, if these were examined too. */
  readonly allColumns?: readonly ColumnStats[] | undefined;
  /** Rows to predict that have a faulty vector. */
  readonly refused?: readonly RefusedRows[];
  /** Kind of the labels, inferred from the cells. */
  readonly labels?: Labelling;
  readonly notes: readonly Message[];
  readonly doubts: readonly Message[];
  /**
   * Set if the first lines show only plain numbers outside the `label` column (−1 without a label). A faster kernel
   * then reads the file, and rejects any other cell.
   */
  readonly plain?: { readonly label: number };
};

/** Adds `texts`, the cells that TypeScript parses, to a file's mapping. */
export const completeMapping = (
  columns: readonly ColumnStats[],
  partial: Omit<FieldMapping, 'texts'>,
) => ({ ...partial, texts: collectParsedTexts(partial, columns) });

/** `form`: the number format of the label in the training data. */
type LabelHints = {
  locale: TableLocale;
  path: string;
  everyText: boolean;
  keepsNa?: boolean;
  form?: CellFormat | undefined;
  table?: TableOptions;
};

/** How the label's cells are read. @throws ERR_DATA if numbers are predicted and the column has other cells */
function planLabel(column: ColumnStats, kind: Labelling, hints: LabelHints): LabelPlan | undefined {
  const { locale, everyText, form } = hints;
  const { at } = column;
  const timeZone = hints.table?.timeZone;
  if (kind === 'none') return undefined;
  if (kind === 'class') return { at, kind, form: {}, everyText, keepsNa: hints.keepsNa };
  if (form !== undefined) return { at, kind, form, everyText };
  const { type } = inferColumnType(column, locale, { named: false, ...(timeZone && { timeZone }) });
  if (type.kind === 'date') return { at, kind, form: { ...type.form, date: true }, everyText };
  if (type.kind === 'number') return { at, kind, form: type.form, everyText };
  const all = countPresent(column);
  const numbers = Math.max(countWithPoint(column), countWithComma(column));
  const { path = hints.path, line = 1, text } = column.odd ?? {};
  const problem =
    numbers > all / 2 ? `${all - numbers} of its ${all} values are not numbers` : 'it has none';
  const rule = `the target ${formatColumnName(column)} must be numeric, ${problem}`;
  const remedy = msg`choose another target with --label, or use a classifier such as logistic or mlr`;
  const value = text === undefined ? 'empty cells' : quoteExcerpt(text);
  throw positionedError(path, line, 1, rule, msg`${value}; ${remedy}`);
}

/** Infers the types of multiple target columns, which are placed after the features. */
async function inferTargets(
  session: Session,
  probes: Probes,
  { columns, targets, locale, codes }: InferredTable,
  schema: Schema,
  options: SamplesOptions,
): Promise<Schema> {
  if (targets.length === 0) return schema;
  const { labels = 'class', table = {}, inferTargetKind } = options;
  if (table.ignoreCase === true) {
    const rule = msg`--ignore-case supports only one target`;
    throw new SystemError('ERR_CONFIG', msg`${rule}, and --label names ${targets.length}`);
  }
  const withMarkers = keepsMarkers(session, probes, options) ? targets : [];
  const profileOptions = {
    asTexts: targets,
    withMarkers,
    distinctMax: limits.categoriesMax,
    codes,
  };
  const listed = await profileTable(session, probes, profileOptions);
  const fixedKind = {
    kind: labels === 'number' ? ('number' as const) : ('class' as const),
    why: '',
  };
  const decide: InferTargetKind = (name, texts) => {
    const known = findTemplate(options)?.targets?.find((target) => target.name === name);
    if (known) return { kind: known.categories ? 'class' : 'number', why: '' };
    return inferTargetKind?.(name, texts) ?? fixedKind;
  };
  const hints = {
    locale,
    inferTargetKind: decide,
    keepsLabelTexts: options.keepsLabelTexts || table.ignoreCase === false,
  };
  const first = countFeatureColumns(schema);
  const profiles = targets.map((at) => ({
    column: columns[at]!,
    listed: dropMarkers(listed[at]!),
  }));
  const inferred = profiles.map((one, i) => inferTarget(one, first + i, hints));
  const classes = inferred.map(({ categories = [] }) => categories);
  const complete = inferred.map((target, i) => {
    const borrowed = borrowClass(classes[i]!, classes);
    return borrowed ? inferTarget({ ...profiles[i]!, borrowed }, first + i, hints) : target;
  });
  return { ...schema, targets: complete };
}

/** True for a column of fractional plain numbers: measurements rather than classes. */
const isMeasured = (column: ColumnStats | undefined): boolean =>
  column !== undefined &&
  column.fractions > 0 &&
  column.numbers === countPresent(column) &&
  estimateDistinctNumbers(column) > 3;

/** An estimate of this size has more than 100 bits of the sketch set, and so as many distinct values. */
const MANY_INTEGERS = 200;

/** True if the profile shows that a label of many integers is a number, so that it need not be read as classes first. */
function isIntegerTarget(column: ColumnStats | undefined, options: SamplesOptions): boolean {
  const { isNumericLabel, table, rowColumns = {} } = options;
  // The extremes may be in rows that are dropped later.
  const mayDropRows = table?.missing === 'drop' || Object.keys(rowColumns).length > 0;
  if (column === undefined || isNumericLabel === undefined || mayDropRows) return false;
  const arePlainIntegers = column.others + column.fractions + column.codes === 0;
  if (!arePlainIntegers || estimateDistinctNumbers(column) < MANY_INTEGERS) return false;
  const { least, largest } = plainRange(column);
  return isNumericLabel(least, largest);
}

/** The markers of missing values that are labels for a model with these classes. `batch`: labels that it will learn. */
const findMarkerClasses = (classes: readonly string[] = [], batch?: ColumnStats) => ({
  everyText: classes.some((name) => isMissingLabel(name) && !isNa(name)),
  keepsNa: classes.some(isNa) || (batch !== undefined && hasNaClass(batch, classes)),
});

/** True if the label NA may be a class: the source has another way to say that a label is missing. */
function declaresLabels(session: Session, probe: Probe, options: SamplesOptions): boolean {
  const isConverted = session.texts.of(probe.path).table?.tidy === false;
  return options.keepsLabelTexts !== true && (isConverted || hasNulls(session, probe));
}

/** `known`: the classes of a model that the labels are added to. */
const hasNaClass = ({ texts, numbers }: ColumnStats, known: readonly string[] = []): boolean =>
  allowsNaClass([...known, ...texts.keys(), ...(numbers > 0 ? ['0'] : [])]);

/** The profile of a target without its markers, except an NA that is a class. */
function dropMarkers(listed: ColumnStats): ColumnStats {
  const labels = [...listed.texts].filter(([text]) => !isMissing(text));
  const keepsNa = allowsNaClass(labels.map(([text]) => text));
  const classes = [...listed.texts].filter(([text]) => keepsNa && isNa(text));
  return { ...listed, texts: new Map([...labels, ...classes]) };
}

/** Determines the columns of a training set, and how its files are read. */
export async function inferSchema(
  session: Session,
  probes: Probes,
  options: SamplesOptions,
): Promise<TableSchemaPlan> {
  const { labels: requested = 'class', table = {}, coded, manyCategories, isIncremental } = options;
  const [first] = probes;
  const inferred = await inferTable(session, probes, options);
  const { columns, label: column, uses, locale, codes, doubts: inferenceWarnings } = inferred;
  const isNumeric =
    (options.inferTargetKind !== undefined && isMeasured(column)) ||
    isIntegerTarget(column, options);
  const labels = isNumeric ? 'number' : requested;
  const { words, lexicons } = await fitVocabularies(session, probes, inferred, options);
  const encoding = {
    words,
    missing: table.missing,
    coded,
    manyCategories,
    isIncremental,
    keepsUnnamedParts: options.keepsUnnamedParts,
    gaps: uses.roles,
  };
  const { schema: featuresOnly, warnings: offsetWarnings } = fitTableOffsets(
    buildSchema(first, inferred, encoding),
    { columns, shape: asCsvShape(first), roles: uses.roles, rules: options },
  );
  const marked = markVectors(featuresOnly, options, columns);
  await checkLists(session, { probes, columns }, { ...marked, codes });
  const schema = await inferTargets(session, probes, inferred, marked.schema, options);
  const known = findMarkerClasses(options.template?.classes);
  const everyText = known.everyText || uses.forcedKind(column?.at ?? -1) === 'categorical';
  const isNamed =
    column !== undefined && /^(category|out)$/.test(inferred.judged.get(column.at)!.kind);
  const keepsNa =
    known.keepsNa || (isNamed && declaresLabels(session, first, options) && hasNaClass(column));
  const hints = { locale, everyText, keepsNa, path: first.path, table };
  const label = column && planLabel(column, labels, hints);
  const { group } = uses;
  const id = options.ids === true ? (findIdColumn(schema.leftOut, schema)?.at ?? -1) : -1;
  const features = listSchemaColumns(schema).map((feature, i) => {
    return { feature, field: feature.at, needed: i >= schema.features.length };
  });
  const partial = { features, label, locale, lexicons, codes, id, group };
  const mapping = completeMapping(columns, partial);
  const form = label?.kind === 'number' && { form: label.form };
  const missing = codes.length > 0 && { missingValues: codes };
  return {
    labels,
    schema: { ...schema, label: schema.label && { ...schema.label, ...form }, ...missing },
    mapping,
    columns,
    notes: [
      ...prefixWithPath(first, describeDroppedColumns(schema.leftOut, columns)),
      ...inferred.notes,
    ],
    doubts: [...inferenceWarnings, ...prefixWithPath(first, offsetWarnings)],
  };
}

/** Examines a file that is read with the schema of a trained model. */
export async function applySchema(
  session: Session,
  probes: Probes,
  saved: Schema,
  options: SamplesOptions,
): Promise<TableSchemaPlan> {
  const { labels = 'class', label: labelName = 'last', table = {}, compared = false } = options;
  const [first] = probes;
  const codes = [...(saved.missingValues ?? []), ...parseMissingCodes(table.missingValues)];
  const schema =
    options.extend === true
      ? await extendSchema(session, probes, saved, { ...options, codes })
      : saved;
  const matched = matchSchema(first, schema);
  // A list of one integer looks like a number.
  const choices = matched.fields.filter((_, i) => schema.features[i]?.part?.of === 'choice');
  const asTexts = [...new Set(choices)].filter((field) => field >= 0);
  const profileOptions = { asTexts, ...chooseTextLimits(schema), codes };
  const columns = await profileTable(session, probes, profileOptions);
  const listRules = { vectors: listFixedLists(saved), codes, listsRows: isForPrediction(options) };
  const refused = await checkLists(session, { probes, columns }, listRules);
  const locale = inferLocale(columns, table, asCsvShape(first), schema);
  const isConverted = session.texts.of(first.path).table !== undefined;
  const refusesRows = schema.recordsStrays === true && isForPrediction(options);
  const file = { schema, table, isConverted, probe: first, refusesRows };
  const features = listSchemaColumns(schema).flatMap((feature, i): FieldMapping['features'] => {
    const field = matched.fields[i] ?? 0;
    const needed = i >= schema.features.length && compared;
    return field < 0
      ? []
      : [{ feature: adaptFeatureToFile(feature, columns[field], file), field, needed }];
  });
  if (schema.targets !== undefined) checkTargets(schema.targets, columns, labelName);
  const isLabelOfSchema = labelName === 'last' || schema.targets !== undefined;
  const labelAt = isLabelOfSchema ? matched.label : findColumn(columns, labelName, 'label');
  const labelColumn = columns[labelAt];
  if (options.extend === true && labelColumn && matched.fields.includes(labelAt)) {
    const rule =
      `warm start: ${formatColumnName(labelColumn)} is a feature of the model, so it cannot ` +
      'be the target';
    throw new SystemError('ERR_CONFIG', `${rule}\nuse the model's target, or train a new model`);
  }
  // New rows may have an empty column where the training data had the labels.
  const target =
    labelColumn && (compared || countPresent(labelColumn) > 0) ? labelColumn : undefined;
  const addsClasses = options.extend === true && declaresLabels(session, first, options);
  const markers = findMarkerClasses(options.like?.classes, addsClasses ? target : undefined);
  const form = schema.label?.name === target?.name ? schema.label?.form : undefined;
  const label = target && planLabel(target, labels, { locale, path: first.path, form, ...markers });
  const group = findGroupColumn(columns, options, label?.at);
  const used = new Set([...matched.fields, labelAt]);
  const others = columns.filter((column) => !used.has(column.at));
  const id = options.ids === true ? (findIdColumn(others, schema)?.at ?? -1) : -1;
  const lexicons = new Map<number, WordMapping>();
  for (const { feature, field } of features) {
    if (feature.kind === 'words')
      lexicons.set(field, await createKnownLexicon(session, probes, feature));
  }
  const partial = { features, label, locale: schema, lexicons, codes, id, group };
  const mapping = completeMapping(columns, partial);
  const read = compared || options.extend ? mapping : { ...mapping, label: undefined };
  if (schema.recordsStrays && !options.isEvaluation) checkFormatChanges(read, columns, file);
  const changes = warnOfFormatChanges(mapping, columns, { trained: schema, current: locale });
  const doubts = [...matched.doubts, ...prefixWithPath(first, changes)];
  return { schema, mapping, columns, refused, notes: matched.notes, doubts };
}
