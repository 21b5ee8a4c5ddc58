// Determines the columns of a table: for a training set by their cells, for a later file by the schema of a model.
import { CUT } from '../parse/cut-words.ts';
import { refuse, SystemError } from '../../base/errors.ts';
import { numberWords, openLexicon } from '../corpus/lexicon.ts';
import type { Labelling } from '../dataset.ts';
import { parseFiles } from '../load/files.ts';
import type { Session } from '../load/session.ts';
import { quoted, fieldName, errorAt } from '../parse/codes.ts';
import { lacksLabel } from '../missing.ts';
import type { CsvShape, Probe, Probes } from '../probe/shapes.ts';
import { distinctNumbers, type ColumnFacts } from './facts.ts';
import { codesOf } from './codes.ts';
import { defaultLabel, isConstant, type DefaultLabel } from './default-label.ts';
import {
  CATEGORIES,
  CATEGORIES_MAX,
  judgeColumn,
  tooDistinct,
  type Habits,
  type Judgement,
  type Judged,
} from './judge.ts';
import { findColumn, findColumns } from './find-columns.ts';
import { farValueDoubts, mayHaveCode } from './far-values.ts';
import { formDoubts, inLaterFile } from './later-forms.ts';
import { matchSchema } from './match.ts';
import { identifierIn, nameOf, namesRows } from './names.ts';
import { plansOf, profile, shapeOf } from './profile.ts';
import { allColumns, checkTargets, fieldsOf, judgeTarget, widthsOf } from './targets.ts';
import { asComma, asPoint, habitsOf, leftOutDoubt, present, thousandsDoubts } from './numbers.ts';
import { withoutOddRows, withoutTotals, type Profiled } from './odd-rows.ts';
import { mayHaveParts, TEXTS, textsFor, textsMax } from './parts.ts';
import { buildSchema, type FilePlacing, type LabelPlan, type Numbering } from './plan.ts';
import { isProse, leftOutText } from './reasons.ts';
import type { CellForm, Schema, WordsColumn } from './schema.ts';
import type { SamplesOptions, TableOptions } from '../load/sample-options.ts';
import { mixedDoubts } from './doubts.ts';
import { where } from '../lists.ts';
import { tellIdle } from '../open/look.ts';

/**
 * Maps column indices to the option that gives them a special role, such as row weights or groups.
 * @throws ERR_CONFIG
 */
const rolesOf = (
  columns: readonly ColumnFacts[],
  { rowColumns = {}, group }: SamplesOptions,
): ReadonlyMap<number, string> =>
  new Map(
    Object.entries({ ...rowColumns, ...(group !== undefined && { group }) }).map(
      ([option, name]) => [findColumn(columns, name, option), option] as const,
    ),
  );

/** The result of examining a table: its schema, and how to read this file with it. */
export type Studied = {
  readonly schema: Schema;
  readonly placing: FilePlacing;
  /** Kind of the labels, as the cells show. */
  readonly labels?: Labelling;
  readonly notes: readonly string[];
  readonly doubts: readonly string[];
  /**
   * Set if the first lines show only plain numbers outside the `label` column (−1 without a label). A faster kernel
   * then reads the file, and rejects any other cell.
   */
  readonly plain?: { readonly label: number };
};

/** Number of the column that names the groups of the rows; −1: none is asked for. @throws ERR_CONFIG */
function groupAt(
  columns: readonly ColumnFacts[],
  { group }: SamplesOptions,
  label: number | undefined,
): number {
  if (group === undefined) return -1;
  const at = findColumn(columns, group, 'group');
  if (at !== label) return at;
  const rule = `--group ${group} names the column to predict`;
  throw new SystemError('ERR_CONFIG', `${rule}: --label names another one`);
}

/**
 * Resolves the options that name columns to indices. `targets` replaces `target` if several columns are predicted.
 * @throws ERR_CONFIG for a column that the table does not have
 */
function namedColumns(columns: readonly ColumnFacts[], shape: CsvShape, options: SamplesOptions) {
  const { label = 'last', labels, table = {} } = options;
  const find = (option: 'categorical' | 'numeric' | 'text' | 'drop' | 'columns') =>
    findColumns(columns, table[option], option);
  const targets = fieldsOf(columns, options);
  const drop = find('drop');
  const roles = rolesOf(columns, options);
  const chosen = (): Partial<DefaultLabel> => {
    if (label !== 'last') return { column: columns[findColumn(columns, label, 'label')] };
    if (labels === 'none') return {};
    const habits = habitsOf(columns, table, shape);
    const others = new Map([...[...drop].map((at) => [at, 'drop'] as const), ...roles]);
    return defaultLabel(columns, { habits, table, named: shape.hasHeader, roles: others });
  };
  const { column: target, doubt } = targets.length === 0 ? chosen() : {};
  const kinds = (['text', 'categorical', 'numeric'] as const).map(
    (kind) => [kind, find(kind)] as const,
  );
  const only = find('columns');
  const group = groupAt(columns, options, target?.at);
  return {
    target,
    doubt,
    targets,
    isPredicted: (at: number) => at === target?.at || targets.includes(at),
    group,
    roles,
    isUsed: (at: number) => at !== group && !drop.has(at) && (only.size === 0 || only.has(at)),
    kindOf: (at: number) =>
      kinds.find(([, own]) => own.has(at))?.[0] ?? (roles.has(at) ? 'numeric' : undefined),
  };
}

type Named = ReturnType<typeof namedColumns>;

/** Infers the types of all columns. `takesCounts`: a column that looks like a row index may be a feature. */
function judgeColumns(
  columns: readonly ColumnFacts[],
  probe: Probe,
  table: TableOptions,
  named: Named,
  takesCounts = false,
): Omit<Judged, 'judgement'> & { habits: Habits; judged: Map<number, Judgement> } {
  const { path } = probe;
  const shape = shapeOf(probe);
  const habits = habitsOf(columns, table, shape);
  const doubts: string[] = shape.doubts.map((doubt) => `${path}: ${doubt}`);
  const notes: string[] = [];
  const judged = new Map<number, Judgement>();
  for (const column of columns) {
    const { at } = column;
    if (!named.isUsed(at)) {
      judged.set(at, { kind: 'out', why: 'asked' });
      continue;
    }
    const isNamed = shape.hasHeader && (!takesCounts || namesRows(column.heading));
    const found = judgeColumn(column, habits, {
      ...table,
      named: isNamed,
      asked: named.kindOf(at),
    });
    judged.set(at, found.judgement);
    if (named.isPredicted(at)) continue;
    doubts.push(...found.doubts);
    notes.push(...(found.notes ?? []).map((note) => `${path}: ${note}`));
  }
  const hasFeature = columns.some(
    ({ at }) => !named.isPredicted(at) && judged.get(at)?.kind !== 'out',
  );
  // If no feature is left, retry and allow a column that looks like a row index.
  if (!hasFeature && !takesCounts) return judgeColumns(columns, probe, table, named, true);
  if (table.decimal === undefined) doubts.push(...thousandsDoubts(columns, judged));
  return { habits, doubts, notes, judged };
}

/** Final judgement of a categorical column, once its texts are listed. `most`: the maximum number of categories. */
function judgeCategories(column: ColumnFacts, named: Named, most: number, path: string): Judgement {
  const why = named.kindOf(column.at) === 'categorical' ? undefined : tooDistinct(column);
  if (why !== undefined) return { kind: 'out', why };
  if (!column.many) return { kind: 'category', categories: [...column.texts.keys()].sort() };
  const rule = `${nameOf(column)} has more than ${most} categories`;
  throw new SystemError('ERR_DATA', `${path}: ${rule}; --drop leaves it out`);
}

/** Profiles a table and infers its column types. `mayHave` selects columns to re-read for codes such as 999. */
export async function examine(
  session: Session,
  probes: Probes,
  options: SamplesOptions,
  mayHave = mayHaveCode,
) {
  const { table = {} } = options;
  const [first] = probes;
  const codes = codesOf(table.missingValues);
  let distinctMax = CATEGORIES + 1;
  const look = async (asTexts: readonly number[] = []) =>
    withoutTotals(await profile(session, probes, { asTexts, distinctMax, codes }));
  let found = await look();
  if (found.columns.some(mayHaveParts)) {
    distinctMax = TEXTS;
    found = await look();
  }
  const named = namedColumns(found.columns, shapeOf(first), options);
  const { target, targets, doubt, isPredicted } = named;
  let all = judgeColumns(found.columns, first, table, named);
  const open = [...all.judged].flatMap(([at, own]) =>
    !isPredicted(at) && own.kind === 'category' && own.categories === undefined ? [at] : [],
  );
  if (open.length > 0) {
    if ((table.categorical ?? []).length > 0) distinctMax = CATEGORIES_MAX;
    found = await look(open);
    all = judgeColumns(found.columns, first, table, named);
    for (const at of open) {
      all.judged.set(at, judgeCategories(found.columns[at]!, named, distinctMax - 1, first.path));
    }
  }
  const { columns } = found;
  const { judged, habits, notes = [] } = all;
  takeOnlyText(columns, judged, named);
  const features = columns.filter(({ at }) => !isPredicted(at));
  const numbers = columns.filter(({ at }) => judged.get(at)?.kind === 'number');
  const far = await farValueDoubts(session, probes, numbers.filter(mayHave), codes);
  const doubts = [
    ...inFile(first, doubt === undefined ? [] : [doubt]),
    ...all.doubts,
    ...features.flatMap((column) => leftOutDoubt(column, judged.get(column.at))),
    ...inFile(first, [...mixedDoubts(numbers), ...far]),
  ];
  const hasDates = [...judged.values()].some(({ kind }) => kind === 'date');
  if (!hasDates) tellIdle(session, first.path, { dayFirst: table.dayFirst }, 'no column has dates');
  const label = target && columns[target.at];
  return { found, columns, label, targets, named, judged, habits, codes, notes, doubts };
}

const inFile = ({ path }: Probe, texts: readonly string[]) =>
  texts.map((text) => `${path}: ${text}`);

/**
 * Completes a placing with the texts that are parsed in TypeScript. Totals and repeated headers are dropped with a
 * warning, unless `everyLine` needs a prediction.
 */
export function placed(
  probe: Probe,
  found: Profiled,
  own: Omit<FilePlacing, 'texts'>,
  everyLine = false,
) {
  const all = { ...own, texts: textsFor(own, found.columns) };
  const { placing, doubts } = everyLine ? { placing: all, doubts: [] } : withoutOddRows(found, all);
  return { placing, odd: inFile(probe, doubts) };
}

export type Examined = Awaited<ReturnType<typeof examine>>;

/** If the only possible feature is a single text column, uses its words even without --text. */
function takeOnlyText(
  columns: readonly ColumnFacts[],
  judged: Map<number, Judgement>,
  { isPredicted }: Named,
): void {
  const features = columns.filter(({ at }) => !isPredicted(at));
  if (features.some((column) => judged.get(column.at)?.kind !== 'out' && !isConstant(column)))
    return;
  const texts = features.filter((column) => isProse(column, judged.get(column.at)));
  if (texts.length === 1) judged.set(texts[0]!.at, { kind: 'words' });
}

/** Infers the types of multiple target columns, which are placed after the features. */
async function judgeTargets(
  session: Session,
  probes: Probes,
  { columns, targets, habits, codes }: Examined,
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

/** Inverse document frequency, ln((1 + rows) / documents), to six digits. It is near 0 for a word in every row. */
const rarityOf = (documents: number, rows: number) =>
  Number(Math.log((1 + rows) / documents).toPrecision(6));

async function tableOf(
  session: Session,
  probes: Probes,
  known: readonly string[],
): Promise<Numbering> {
  const { table, stops } = await openLexicon(session, probes, { known, numbers: true });
  return { table, map: 0, shift: stops };
}

/**
 * Builds the vocabulary of each text column, the words that occur in several rows, and its word table.
 * @throws ERR_CONFIG for options about words if the table has no text column
 */
async function learnWords(
  session: Session,
  probes: Probes,
  { columns, judged }: Examined,
  { tfIdf, phrases: pairs = false }: TableOptions,
) {
  const fields = where(columns, ({ at }) => judged.get(at)?.kind === 'words');
  const asked = tfIdf === true ? '--tf-idf' : pairs ? '--phrases' : undefined;
  if (fields.length === 0 && asked !== undefined) {
    refuse(`${asked} is about words, and no column of texts was named: --text names them`);
  }
  const words = new Map<number, Pick<WordsColumn, 'words' | 'rarity' | 'cut'>>();
  const lexicons = new Map<number, Numbering>();
  const [first] = probes;
  const rows = columns[0]?.rows ?? 0;
  const alone = session.world.size === 1 || session.whole;
  for (const field of fields) {
    const lexicon = await openLexicon(session, probes, { known: [], pairs, numbers: true });
    const { table } = lexicon;
    const plans = plansOf(probes, (form) => ({ kind: 'words', ...form, field, table }));
    const { notes } = await parseFiles(session, plans, alone ? 'whole' : 'shared');
    const counted = { path: first.path, documents: rows, blocks: [], alone };
    const { vocabulary, documentsWith, map, shift } = await numberWords(session, lexicon, counted);
    if (vocabulary.length === 0) {
      const rule = `column ${fieldName(shapeOf(first), field)} has no word that two rows have`;
      throw new SystemError('ERR_DATA', `${first.path}: ${rule}; leave it out with --drop`);
    }
    const rarity = documentsWith.map((n) => rarityOf(n, rows));
    const cut = (notes & CUT) !== 0 && { cut: true as const };
    words.set(field, { words: vocabulary, ...(tfIdf && { rarity }), ...cut });
    // A host that read only its share has an incomplete table, so build one from the full vocabulary.
    lexicons.set(field, alone ? { table, map, shift } : await tableOf(session, probes, vocabulary));
  }
  return { words, lexicons };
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
): Promise<Studied> {
  const { labels: asked = 'class', table = {}, coded } = options;
  const [first] = probes;
  const examined = await examine(session, probes, options);
  const { found, columns, label: column, named, habits, codes, doubts } = examined;
  const labels = options.kindOf !== undefined && isMeasured(column) ? 'number' : asked;
  const { words, lexicons } = await learnWords(session, probes, examined, table);
  const reading = { words, missing: table.missing, coded, gaps: named.roles };
  const bare = buildSchema(first, examined, reading);
  const schema = await judgeTargets(session, probes, examined, bare, options);
  const everyText = column !== undefined && named.kindOf(column.at) === 'categorical';
  const label = column && labelPlan(column, labels, { habits, everyText, path: first.path });
  const { group } = named;
  const id = options.ids === true ? (identifierIn(schema.leftOut, schema)?.at ?? -1) : -1;
  const features = allColumns(schema).map((feature, i) => {
    return { feature, field: feature.at, needed: i >= schema.features.length };
  });
  const own = { features, label, habits, lexicons, codes, id, group };
  const { placing, odd } = placed(first, found, own);
  const form = label?.kind === 'number' && { form: label.form };
  const missing = codes.length > 0 && { missingValues: codes };
  return {
    labels,
    schema: { ...schema, label: schema.label && { ...schema.label, ...form }, ...missing },
    placing,
    notes: [...leftOutText(first.path, schema.leftOut, columns), ...examined.notes],
    doubts: [...doubts, ...odd],
  };
}

/** `form`: the number format of the label in the training data. */
type LabelHints = { habits: Habits; path: string; everyText: boolean; form?: CellForm | undefined };

function labelPlan(column: ColumnFacts, kind: Labelling, hints: LabelHints): LabelPlan | undefined {
  const { habits, everyText, form } = hints;
  const { at } = column;
  if (kind === 'none') return undefined;
  if (kind === 'class') return { at, kind, form: {}, everyText };
  if (form !== undefined) return { at, kind, form, everyText };
  const found = judgeColumn(column, habits, { named: false }).judgement;
  if (found.kind === 'date') return { at, kind, form: { ...found.form, date: true }, everyText };
  if (found.kind === 'number') return { at, kind, form: found.form, everyText };
  const all = present(column);
  const numbers = Math.max(asPoint(column), asComma(column));
  const { path = hints.path, line = 1, text } = column.odd ?? {};
  const lacks =
    numbers > all / 2 ? `${all - numbers} of its ${all} values are none` : 'it has none';
  const rule = `${nameOf(column)} is to be predicted and must have numbers, ${lacks}`;
  const remedy = '--label names another column; classes need a model such as logistic or mlr';
  const value = text === undefined ? 'empty cells' : quoted(text);
  throw errorAt(path, line, 1, rule, `${value}; ${remedy}`);
}

/** Examines a file that is read with the schema of a trained model. */
export async function adopt(
  session: Session,
  probes: Probes,
  schema: Schema,
  options: SamplesOptions,
): Promise<Studied> {
  const { labels = 'class', label: asked = 'last', table = {}, compared = false } = options;
  const [first] = probes;
  const matched = matchSchema(first, schema);
  const codes = [...(schema.missingValues ?? []), ...codesOf(table.missingValues)];
  const look = { asTexts: [], distinctMax: textsMax(schema), codes };
  const found = withoutTotals(await profile(session, probes, look));
  const { columns } = found;
  const now = habitsOf(columns, table, shapeOf(first), schema);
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
  if (schema.targets !== undefined) checkTargets(schema.targets, columns, asked);
  const isKnown = asked === 'last' || schema.targets !== undefined;
  const at = isKnown ? matched.label : findColumn(columns, asked, 'label');
  // New rows may have an empty column where the training data had the labels.
  const target = columns[at] && (compared || present(columns[at]) > 0) ? columns[at] : undefined;
  const everyText = options.like?.classes.some(lacksLabel) === true;
  const form = schema.label?.name === target?.name ? schema.label?.form : undefined;
  const label =
    target && labelPlan(target, labels, { habits: now, path: first.path, form, everyText });
  const group = groupAt(columns, options, label?.at);
  const used = new Set([...matched.fields, at]);
  const others = columns.filter((column) => !used.has(column.at));
  const id = options.ids === true ? (identifierIn(others, schema)?.at ?? -1) : -1;
  const lexicons = new Map<number, Numbering>();
  for (const { feature, field } of features) {
    if (feature.kind === 'words')
      lexicons.set(field, await tableOf(session, probes, feature.words));
  }
  const own = { features, label, habits: schema, lexicons, codes, id, group };
  const { placing, odd } = placed(first, found, own, !compared);
  const totals = probes.flatMap((probe) => inFile(probe, shapeOf(probe).totals ?? []));
  const forms = inFile(first, formDoubts(placing, columns, { before: schema, now }));
  const doubts = [...matched.doubts, ...totals, ...forms, ...odd];
  return { schema, placing, notes: matched.notes, doubts };
}
