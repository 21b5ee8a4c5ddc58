// Determines how a table is read: a training set by its own cells, a later file by the schema of a trained model.
import { SystemError } from '../../base/errors.ts';
import type { Labelling } from '../../engine/dataset/dataset.ts';
import type { SamplesOptions } from '../load/sample-options.ts';
import type { Session } from '../load/session.ts';
import { lacksLabel } from '../missing.ts';
import { quoted, errorAt } from '../parse/codes.ts';
import type { Probe, Probes } from '../probe/shapes.ts';
import { codesOf } from './codes.ts';
import { groupAt } from './column-options.ts';
import { examine, inFile, type ExaminedTable } from './examine.ts';
import { extendSchema } from './extend-schema.ts';
import { distinctNumbers, type ColumnFacts } from './facts.ts';
import { findColumn } from './find-columns.ts';
import { CATEGORIES_MAX, judgeColumn } from './judge.ts';
import type { Habits } from './judgement.ts';
import { formDoubts, inLaterFile } from './later-forms.ts';
import { matchSchema } from './match.ts';
import { identifierIn, nameOf } from './names.ts';
import { asComma, asPoint, habitsOf, present } from './numbers.ts';
import { withoutOddRows, withoutTotals, type Profiled } from './odd-rows.ts';
import { textsFor, textsMax } from './parts.ts';
import { buildSchema } from './plan.ts';
import type { FilePlacing, LabelPlan, Numbering } from './placing.ts';
import { profile, shapeOf } from './profile.ts';
import { leftOutText } from './reasons.ts';
import type { CellForm, Schema } from '../../engine/dataset/schema.ts';
import { allColumns, checkTargets, judgeTarget, widthsOf } from './targets.ts';
import { learnWords, lexiconOf } from './vocabularies.ts';
import { fitTableOffsets } from './offsets.ts';

/** A table's schema, and how to read this file with it. */
export type TableReading = {
  readonly schema: Schema;
  readonly placing: FilePlacing;
  /** Kind of the labels, inferred from the cells. */
  readonly labels?: Labelling;
  readonly notes: readonly string[];
  readonly doubts: readonly string[];
  /**
   * Set if the first lines show only plain numbers outside the `label` column (−1 without a label). A faster kernel
   * then reads the file, and rejects any other cell.
   */
  readonly plain?: { readonly label: number };
};

/**
 * Adds `texts`, the cells that TypeScript parses, to a file's placing. Rows of totals and repeated headers are dropped
 * with a warning, unless `everyLine` is set: then every line needs a prediction.
 */
export function completePlacing(
  probe: Probe,
  profiled: Profiled,
  own: Omit<FilePlacing, 'texts'>,
  everyLine = false,
) {
  const all = { ...own, texts: textsFor(own, profiled.columns) };
  const { placing, doubts } = everyLine
    ? { placing: all, doubts: [] }
    : withoutOddRows(profiled, all);
  return { placing, oddRowDoubts: inFile(probe, doubts) };
}

/** `form`: the number format of the label in the training data. */
type LabelHints = { habits: Habits; path: string; everyText: boolean; form?: CellForm | undefined };

/** How the label's cells are read. @throws ERR_DATA if numbers are predicted and the column has other cells */
function labelPlan(column: ColumnFacts, kind: Labelling, hints: LabelHints): LabelPlan | undefined {
  const { habits, everyText, form } = hints;
  const { at } = column;
  if (kind === 'none') return undefined;
  if (kind === 'class') return { at, kind, form: {}, everyText };
  if (form !== undefined) return { at, kind, form, everyText };
  const { judgement } = judgeColumn(column, habits, { named: false });
  if (judgement.kind === 'date')
    return { at, kind, form: { ...judgement.form, date: true }, everyText };
  if (judgement.kind === 'number') return { at, kind, form: judgement.form, everyText };
  const all = present(column);
  const numbers = Math.max(asPoint(column), asComma(column));
  const { path = hints.path, line = 1, text } = column.odd ?? {};
  const lacks =
    numbers > all / 2 ? `${all - numbers} of its ${all} values are not numbers` : 'it has none';
  const rule = `${nameOf(column)} is to be predicted and must have numbers, ${lacks}`;
  const remedy = '--label names another column; classes need a model such as logistic or mlr';
  const value = text === undefined ? 'empty cells' : quoted(text);
  throw errorAt(path, line, 1, rule, `${value}; ${remedy}`);
}

/** Infers the types of multiple target columns, which are placed after the features. */
async function judgeTargets(
  session: Session,
  probes: Probes,
  { columns, targets, habits, codes }: ExaminedTable,
  schema: Schema,
  options: SamplesOptions,
): Promise<Schema> {
  if (targets.length === 0) return schema;
  const { labels = 'class', table = {}, kindOf } = options;
  if (table.joinCase === true) {
    const rule = '--join-case is for one column to predict';
    throw new SystemError('ERR_CONFIG', `${rule}, and --label names ${targets.length}`);
  }
  const look = { asTexts: targets, distinctMax: CATEGORIES_MAX, codes };
  const listed = await profile(session, probes, look);
  const given = { kind: labels === 'number' ? ('number' as const) : ('class' as const), why: '' };
  const how = { habits, kindOf: kindOf ?? (() => given) };
  const first = widthsOf(schema);
  const seen = targets.map((at) => ({ column: columns[at]!, listed: listed[at]! }));
  return { ...schema, targets: seen.map((one, i) => judgeTarget(one, first + i, how)) };
}

/** True for a column of fractional plain numbers: measurements rather than classes. */
const isMeasured = (column: ColumnFacts | undefined): boolean =>
  column !== undefined &&
  column.fractions > 0 &&
  column.numbers === present(column) &&
  distinctNumbers(column) > 3;

/** Determines the columns of a training set, and how its files are read. */
export async function study(
  session: Session,
  probes: Probes,
  options: SamplesOptions,
): Promise<TableReading> {
  const { labels: wanted = 'class', table = {}, coded } = options;
  const [first] = probes;
  const examined = await examine(session, probes, options);
  const { profiled, columns, label: column, uses, habits, codes, doubts } = examined;
  const labels = options.kindOf !== undefined && isMeasured(column) ? 'number' : wanted;
  const { words, lexicons } = await learnWords(session, probes, examined, table);
  const encoding = { words, missing: table.missing, coded, gaps: uses.roles };
  const { schema: featuresOnly, warnings } = fitTableOffsets(
    buildSchema(first, examined, encoding),
    { columns, shape: shapeOf(first), roles: uses.roles, needsOrigin: options.needsOrigin },
  );
  const schema = await judgeTargets(session, probes, examined, featuresOnly, options);
  const everyText = column !== undefined && uses.kindOf(column.at) === 'categorical';
  const label = column && labelPlan(column, labels, { habits, everyText, path: first.path });
  const { group } = uses;
  const id = options.ids === true ? (identifierIn(schema.leftOut, schema)?.at ?? -1) : -1;
  const features = allColumns(schema).map((feature, i) => {
    return { feature, field: feature.at, needed: i >= schema.features.length };
  });
  const own = { features, label, habits, lexicons, codes, id, group };
  const { placing, oddRowDoubts } = completePlacing(first, profiled, own);
  const form = label?.kind === 'number' && { form: label.form };
  const missing = codes.length > 0 && { missingValues: codes };
  return {
    labels,
    schema: { ...schema, label: schema.label && { ...schema.label, ...form }, ...missing },
    placing,
    notes: [...leftOutText(first.path, schema.leftOut, columns), ...examined.notes],
    doubts: [...doubts, ...oddRowDoubts, ...inFile(first, warnings)],
  };
}

/** Examines a file that is read with the schema of a trained model. */
export async function studyWithSchema(
  session: Session,
  probes: Probes,
  saved: Schema,
  options: SamplesOptions,
): Promise<TableReading> {
  const { labels = 'class', label: labelName = 'last', table = {}, compared = false } = options;
  const [first] = probes;
  const codes = [...(saved.missingValues ?? []), ...codesOf(table.missingValues)];
  const schema =
    options.extend === true ? await extendSchema(session, probes, saved, codes) : saved;
  const matched = matchSchema(first, schema);
  const look = { asTexts: [], distinctMax: textsMax(schema), codes };
  const profiled = withoutTotals(await profile(session, probes, look));
  const { columns } = profiled;
  const habits = habitsOf(columns, table, shapeOf(first), schema);
  const file = {
    schema,
    table,
    typed: session.texts.of(first.path).table !== undefined,
    probe: first,
  };
  const features = allColumns(schema).flatMap((feature, i): FilePlacing['features'] => {
    const field = matched.fields[i] ?? 0;
    const needed = i >= schema.features.length && compared;
    return field < 0
      ? []
      : [{ feature: inLaterFile(feature, columns[field], file), field, needed }];
  });
  if (schema.targets !== undefined) checkTargets(schema.targets, columns, labelName);
  const isLabelOfSchema = labelName === 'last' || schema.targets !== undefined;
  const labelAt = isLabelOfSchema ? matched.label : findColumn(columns, labelName, 'label');
  const labelColumn = columns[labelAt];
  if (options.extend === true && labelColumn && matched.fields.includes(labelAt)) {
    const rule = `warm start: the model learns from ${nameOf(labelColumn)}, so it cannot predict it`;
    throw new SystemError('ERR_CONFIG', `${rule}\nname the label of the model, or train a new one`);
  }
  // New rows may have an empty column where the training data had the labels.
  const target = labelColumn && (compared || present(labelColumn) > 0) ? labelColumn : undefined;
  const everyText = options.like?.classes.some(lacksLabel) === true;
  const form = schema.label?.name === target?.name ? schema.label?.form : undefined;
  const label = target && labelPlan(target, labels, { habits, path: first.path, form, everyText });
  const group = groupAt(columns, options, label?.at);
  const used = new Set([...matched.fields, labelAt]);
  const others = columns.filter((column) => !used.has(column.at));
  const id = options.ids === true ? (identifierIn(others, schema)?.at ?? -1) : -1;
  const lexicons = new Map<number, Numbering>();
  for (const { feature, field } of features) {
    if (feature.kind === 'words')
      lexicons.set(field, await lexiconOf(session, probes, feature.words));
  }
  const own = { features, label, habits: schema, lexicons, codes, id, group };
  const { placing, oddRowDoubts } = completePlacing(first, profiled, own, !compared);
  const totals = probes.flatMap((probe) => inFile(probe, shapeOf(probe).totals ?? []));
  const forms = inFile(first, formDoubts(placing, columns, { before: schema, now: habits }));
  const doubts = [...matched.doubts, ...totals, ...forms, ...oddRowDoubts];
  return { schema, placing, notes: matched.notes, doubts };
}
