// Determines the columns of a table: for a training set by their cells, for a later file by the schema of a model.
import { CUT } from '../parse/cut-words.ts';
import { SystemError } from '../../base/errors.ts';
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
} from './judge.ts';
import { findColumn, findColumns } from './find-columns.ts';
import { farValueDoubts, mayHaveCode } from './far-values.ts';
import { formDoubts, inLaterFile } from './later-forms.ts';
import { matchSchema } from './match.ts';
import { mixedDoubts } from './mixed.ts';
import { identifierIn, nameOf, namesRows } from './names.ts';
import { plansOf, profile, shapeOf } from './profile.ts';
import { allColumns, checkTargets, fieldsOf, judgeTarget, widthsOf } from './targets.ts';
import { asComma, asPoint, habitsOf, leftOutDoubt, present, thousandsDoubts } from './numbers.ts';
import { withoutOddRows, withoutTotals } from './odd-rows.ts';
import { mayHaveParts, TEXTS, textsFor, textsMax } from './parts.ts';
import { buildSchema, mismatch, type FilePlacing, type LabelPlan, type Numbering } from './plan.ts';
import { isProse, leftOutText } from './reasons.ts';
import type { CellForm, Schema, WordsColumn } from './schema.ts';
import type { SamplesOptions, TableOptions } from '../load/sample-options.ts';

/**
 * By column number, the option that gives a column another role than a feature or the label: weights of the rows, or
 * their groups. @throws ERR_CONFIG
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

/** The schema by which a table is read, for a training set or in the terms of a model. */
export type Studied = {
  readonly schema: Schema;
  readonly placing: FilePlacing;
  /** Kind of the labels, as the cells show. */
  readonly labels?: Labelling;
  readonly notes: readonly string[];
  readonly doubts: readonly string[];
  /**
   * Set if the first lines show plain numbers in all columns but the label; −1: no label. Then a faster kernel reads
   * the file, which refuses all other cells.
   */
  readonly plain?: { readonly label: number };
};

type Judgements = {
  readonly habits: Habits;
  readonly doubts: readonly string[];
  readonly notes: readonly string[];
  readonly judged: Map<number, Judgement>;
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
 * The columns that options name, by their numbers. `targets`: several to predict, in place of a target.
 * @throws ERR_CONFIG for a column that the table does not have
 */
function namedColumns(
  columns: readonly ColumnFacts[],
  { delimiter, hasHeader }: CsvShape,
  options: SamplesOptions,
) {
  const { label = 'last', labels, table = {} } = options;
  const find = (option: 'categorical' | 'numeric' | 'text' | 'drop' | 'columns') =>
    findColumns(columns, table[option], option);
  const targets = fieldsOf(columns, options);
  const drop = find('drop');
  const roles = rolesOf(columns, options);
  const defaults = () => {
    const habits = habitsOf(columns, table, { delimiter, before: undefined });
    const others = new Map([...[...drop].map((at) => [at, 'drop'] as const), ...roles]);
    return defaultLabel(columns, { habits, table, named: hasHeader, roles: others });
  };
  const hasLabel = targets.length === 0 && (labels !== 'none' || label !== 'last');
  const { column: target, doubt }: Partial<DefaultLabel> = !hasLabel
    ? {}
    : label === 'last'
      ? defaults()
      : { column: columns[findColumn(columns, label, 'label')] };
  const [text, categorical, numeric, only] = [
    find('text'),
    find('categorical'),
    find('numeric'),
    find('columns'),
  ];
  const group = groupAt(columns, options, target?.at);
  return {
    target,
    doubt,
    targets,
    isPredicted: (at: number) => at === target?.at || targets.includes(at),
    group,
    roles,
    isUsed: (at: number) => at !== group && !drop.has(at) && (only.size === 0 || only.has(at)),
    kindOf(at: number) {
      if (text.has(at)) return 'text';
      if (categorical.has(at)) return 'categorical';
      return numeric.has(at) || roles.has(at) ? 'numeric' : undefined;
    },
  };
}

type Named = ReturnType<typeof namedColumns>;

/** Judges all columns. `takesCounts`: a column that counts the rows may be a feature. */
function judgeColumns(
  columns: readonly ColumnFacts[],
  probe: Probe,
  table: TableOptions,
  named: Named,
  takesCounts = false,
): Judgements {
  const { path } = probe;
  const shape = shapeOf(probe);
  const habits = habitsOf(columns, table, { delimiter: shape.delimiter, before: undefined });
  const doubts: string[] = shape.doubts.map((doubt) => `${path}: ${doubt}`);
  const notes: string[] = [];
  const judged = new Map<number, Judgement>();
  for (const column of columns) {
    const { at } = column;
    if (!named.isUsed(at)) {
      judged.set(at, { kind: 'out', why: 'asked' });
      continue;
    }
    const found = judgeColumn(column, habits, {
      ...table,
      named: shape.hasHeader && (!takesCounts || namesRows(column.heading)),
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
  // A column that counts the rows may be the only feature.
  if (!hasFeature && !takesCounts) return judgeColumns(columns, probe, table, named, true);
  if (table.decimal === undefined) doubts.push(...thousandsDoubts(columns, judged));
  return { habits, doubts, notes, judged };
}

/** The judgement of a column of categories, all of whose texts are known. */
function judgeCategories(
  column: ColumnFacts,
  {
    isAsked,
    most,
    path,
  }: { readonly isAsked: boolean; readonly most: number; readonly path: string },
): Judgement {
  const why = isAsked ? undefined : tooDistinct(column);
  if (why !== undefined) return { kind: 'out', why };
  if (column.many) {
    const rule = `${nameOf(column)} has more than ${most} categories`;
    throw new SystemError('ERR_DATA', `${path}: ${rule}; --drop leaves it out`);
  }
  return { kind: 'category', categories: [...column.texts.keys()].sort() };
}

/** Reads a table and judges its columns. `mayHave`: true for a column to read again, in search of codes such as 999. */
export async function examine(
  session: Session,
  probes: Probes,
  options: SamplesOptions,
  mayHave = mayHaveCode,
) {
  const { table = {} } = options;
  const { path } = probes[0];
  const codes = codesOf(table.missingValues);
  const look = { asTexts: [] as number[], distinctMax: CATEGORIES + 1, codes };
  const lookAgain = async (how: typeof look) => withoutTotals(await profile(session, probes, how));
  let { columns, noRows, doubts: odd } = await lookAgain(look);
  if (columns.some(mayHaveParts)) {
    look.distinctMax = TEXTS;
    ({ columns, noRows, doubts: odd } = await lookAgain(look));
  }
  const named = namedColumns(columns, shapeOf(probes[0]), options);
  const { target, targets, doubt } = named;
  let judged = judgeColumns(columns, probes[0], table, named);
  const open = [...judged.judged].flatMap(([at, found]) =>
    !named.isPredicted(at) && found.kind === 'category' && found.categories === undefined
      ? [at]
      : [],
  );
  if (open.length > 0) {
    const most = (table.categorical ?? []).length > 0 ? CATEGORIES_MAX : CATEGORIES + 1;
    const distinctMax = Math.max(most, look.distinctMax);
    ({ columns, noRows, doubts: odd } = await lookAgain({ asTexts: open, distinctMax, codes }));
    judged = judgeColumns(columns, probes[0], table, named);
    for (const at of open) {
      const column = columns[at];
      if (column === undefined) continue;
      const isAsked = named.kindOf(at) === 'categorical';
      judged.judged.set(at, judgeCategories(column, { isAsked, most: distinctMax - 1, path }));
    }
  }
  takeOnlyText(columns, judged.judged, named);
  const more = columns
    .filter(({ at }) => !named.isPredicted(at))
    .flatMap((column) => leftOutDoubt(column, judged.judged.get(column.at)));
  const label = target && (columns[target.at] ?? target);
  const numbers = columns.filter(({ at }) => judged.judged.get(at)?.kind === 'number');
  const far = await farValueDoubts(session, probes, numbers.filter(mayHave), codes);
  const inFile = (own: readonly string[]) => own.map((text) => `${path}: ${text}`);
  const doubts = [
    ...inFile([...(doubt === undefined ? [] : [doubt]), ...odd]),
    ...judged.doubts,
    ...more,
    ...inFile([...mixedDoubts(numbers), ...far]),
  ];
  return { columns, label, targets, named, ...judged, noRows, doubts };
}

export type Examined = Awaited<ReturnType<typeof examine>>;

/** Takes the words of a column of texts without --text if no other column can be a feature. */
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

/** Judges several columns to predict, which stand behind the features. */
async function judgeTargets(
  session: Session,
  probes: Probes,
  { columns, targets, habits }: Pick<Examined, 'columns' | 'targets' | 'habits'>,
  { schema, options }: { readonly schema: Schema; readonly options: SamplesOptions },
): Promise<Pick<Schema, 'targets'>> {
  if (targets.length === 0) return {};
  const { labels = 'class', table = {}, kindOf } = options;
  if (table.joinCase === true) {
    const rule = '--join-case is for one column to predict';
    throw new SystemError('ERR_CONFIG', `${rule}, and --label names ${targets.length}`);
  }
  const codes = codesOf(table.missingValues);
  const listed = await profile(session, probes, {
    asTexts: targets,
    distinctMax: CATEGORIES_MAX,
    codes,
  });
  const given = { kind: labels === 'number' ? ('number' as const) : ('class' as const), why: '' };
  const how = { habits, kindOf: kindOf ?? (() => given) };
  const first = widthsOf(schema);
  return {
    targets: targets.map((at, i) =>
      judgeTarget({ column: columns[at]!, listed: listed[at]! }, first + i, how),
    ),
  };
}

/** ln((1 + rows) / documents): a word in all documents counts next to nothing. A few digits are enough. */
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

/** The words that several rows have in columns of texts, and the tables that number these words. */
async function learnWords(
  session: Session,
  probes: Probes,
  fields: readonly number[],
  {
    rows,
    tfIdf,
    pairs,
  }: { readonly rows: number; readonly tfIdf: boolean; readonly pairs: boolean },
) {
  const words = new Map<number, Pick<WordsColumn, 'words' | 'rarity' | 'cut'>>();
  const lexicons = new Map<number, Numbering>();
  const [first] = probes;
  const alone = session.world.size === 1 || session.whole;
  for (const field of fields) {
    const lexicon = await openLexicon(session, probes, { known: [], pairs, numbers: true });
    const { table } = lexicon;
    const plans = plansOf(probes, ({ delimiter, comment }) => {
      return { kind: 'words', delimiter, comment, field, table };
    });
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
    // The table of a host that has read a part of the texts lacks words.
    const own = { table, map, shift };
    lexicons.set(field, alone ? own : await tableOf(session, probes, vocabulary));
  }
  return { words, lexicons };
}

async function knowWords(
  session: Session,
  probes: Probes,
  features: FilePlacing['features'],
): Promise<Map<number, Numbering>> {
  const lexicons = new Map<number, Numbering>();
  for (const { feature, field } of features) {
    if (feature.kind !== 'words') continue;
    lexicons.set(field, await tableOf(session, probes, feature.words));
  }
  return lexicons;
}

/** @throws ERR_CONFIG for options about words, which a table without texts lacks */
function refuseWords({ tfIdf, phrases }: TableOptions): void {
  const asked = tfIdf === true ? '--tf-idf' : phrases === true ? '--phrases' : undefined;
  if (asked === undefined) return;
  const rule = `${asked} is about words, and no column of texts was named`;
  throw new SystemError('ERR_CONFIG', `${rule}: --text names them`);
}

/** True for a column of plain numbers with fractions, which are no classes. */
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
  const { columns, label, named, judged, habits, doubts } = examined;
  const labels = options.kindOf !== undefined && isMeasured(label) ? 'number' : asked;
  const texts = [...judged].flatMap(([at, { kind }]) => (kind === 'words' ? [at] : []));
  if (texts.length === 0) refuseWords(table);
  const { words, lexicons } = await learnWords(session, probes, texts, {
    rows: columns[0]?.rows ?? 0,
    tfIdf: table.tfIdf === true,
    pairs: table.phrases === true,
  });
  const others = columns.filter(({ at }) => !examined.targets.includes(at));
  const plain = buildSchema(first, others, judged, {
    label,
    habits,
    words,
    missing: table.missing,
    coded,
    gaps: named.roles,
  });
  const schema = {
    ...plain,
    ...(await judgeTargets(session, probes, examined, { schema: plain, options })),
  };
  const everyText = label !== undefined && named.kindOf(label.at) === 'categorical';
  const plan =
    labels === 'none' || label === undefined
      ? undefined
      : labelPlan(label, labels, { habits, everyText, path: first.path });
  const form = plan?.kind === 'number' ? { form: plan.form } : {};
  const codes = codesOf(table.missingValues);
  const { group } = named;
  const id = group < 0 && options.ids === true ? identifierIn(schema.leftOut, schema)?.at : group;
  const features = allColumns(schema).map((feature, i) => {
    return { feature, field: feature.at, needed: i >= schema.features.length };
  });
  const { placing, doubts: odd } = withoutOddRows(columns, {
    codes,
    label: plan,
    lexicons,
    texts: textsFor({ features, label: plan }, columns),
    noRows: examined.noRows,
    id: id ?? -1,
    features,
  });
  return {
    labels,
    schema: {
      ...schema,
      label: schema.label && { ...schema.label, ...form },
      ...(codes.length > 0 && { missingValues: codes }),
    },
    placing,
    notes: [...leftOutText(first.path, schema.leftOut, columns), ...examined.notes],
    doubts: [...doubts, ...odd.map((doubt) => `${first.path}: ${doubt}`)],
  };
}

function labelPlan(
  column: ColumnFacts,
  kind: 'class' | 'number',
  {
    habits,
    everyText,
    form,
    path: first,
  }: Pick<LabelPlan, 'everyText'> & {
    readonly habits: Habits;
    readonly path: string;
    readonly form?: CellForm | undefined;
  },
): LabelPlan {
  const { at } = column;
  if (kind === 'class') return { at, kind, form: {}, everyText };
  if (form !== undefined) return { at, kind, form, everyText };
  const found = judgeColumn(column, habits, { named: false, asked: undefined }).judgement;
  if (found.kind === 'date') return { at, kind, form: { ...found.form, date: true }, everyText };
  if (found.kind === 'number') return { at, kind, form: found.form, everyText };
  const all = present(column);
  const numbers = Math.max(asPoint(column), asComma(column));
  const { path = first, line = 1, text } = column.odd ?? {};
  const lacks =
    numbers > all / 2 ? `${all - numbers} of its ${all} values are none` : 'it has none';
  const rule = `${nameOf(column)} is to be predicted and must have numbers, ${lacks}`;
  const remedy = '--label names another column; classes need a model such as logistic or mlr';
  const value = text === undefined ? 'empty cells' : quoted(text);
  throw errorAt(path, line, 1, rule, `${value}; ${remedy}`);
}

/** The columns of a later file, and the forms that read them. */
const readingsIn = ({ features, label }: FilePlacing, columns: readonly ColumnFacts[]) => [
  ...features.map(({ feature, field }) => {
    return { column: columns[field], form: 'form' in feature ? feature.form : undefined };
  }),
  ...(label === undefined ? [] : [{ column: columns[label.at], form: label.form }]),
];

/** The column with the labels. New rows may have an empty one where the training data had the labels. */
function labelsIn(
  column: ColumnFacts | undefined,
  { labels, compared }: SamplesOptions,
): ColumnFacts | undefined {
  if (column === undefined || labels === 'none') return undefined;
  return present(column) === 0 && compared !== true ? undefined : column;
}

const totalsNotes = (probes: Probes): readonly string[] =>
  probes.flatMap((probe) => {
    const { totals } = shapeOf(probe);
    return totals === undefined ? [] : [`${probe.path}: ${totals}`];
  });

/** Examines a file that is read in the terms of a model. */
export async function adopt(
  session: Session,
  probes: Probes,
  schema: Schema,
  options: SamplesOptions,
): Promise<Studied> {
  const { labels = 'class', label = 'last', table = {} } = options;
  const [first] = probes;
  const shape = shapeOf(first);
  const matched = matchSchema(first, schema);
  const codes = [...(schema.missingValues ?? []), ...codesOf(table.missingValues)];
  const look = { asTexts: [], distinctMax: textsMax(schema), codes };
  const { columns, noRows, doubts: odd } = withoutTotals(await profile(session, probes, look));
  const before = { decimal: schema.decimal, dayFirst: schema.dayFirst };
  const habits = habitsOf(columns, table, { delimiter: shape.delimiter, before });
  const typed = session.texts.of(first.path).table !== undefined;
  const features = allColumns(schema).flatMap((feature, i): FilePlacing['features'] => {
    const field = matched.fields[i] ?? 0;
    if (field < 0) return [];
    const refuse = (column: ColumnFacts) => mismatch(first, column, feature);
    const own = inLaterFile(feature, columns[field], { schema, table, typed, refuse });
    const needed = i >= schema.features.length && options.compared === true;
    return [{ feature: own, field, needed }];
  });
  if (schema.targets !== undefined) checkTargets(schema.targets, columns, label);
  const isKnown = label === 'last' || schema.targets !== undefined;
  const named = isKnown ? matched.label : findColumn(columns, label, 'label');
  const target = labelsIn(columns[named], options);
  const used = new Set([...matched.fields, named]);
  const others = columns.filter(({ at }) => !used.has(at));
  const id = identifierIn(others, schema);
  const group = groupAt(columns, options, target?.at);
  const plan =
    target === undefined || labels === 'none'
      ? undefined
      : labelPlan(target, labels, {
          habits,
          path: first.path,
          form: schema.label?.name === target.name ? schema.label.form : undefined,
          everyText: options.like?.classes.some(lacksLabel) === true,
        });
  const placing: FilePlacing = {
    features,
    codes,
    lexicons: await knowWords(session, probes, features),
    texts: textsFor({ features, label: plan }, columns),
    ...(options.compared === true && { noRows }),
    label: plan,
    id: options.ids === true ? (id?.at ?? -1) : group,
  };
  const placed =
    options.compared === true ? withoutOddRows(columns, placing) : { placing, doubts: [] };
  return {
    schema,
    placing: placed.placing,
    notes: matched.notes,
    doubts: [
      ...matched.doubts,
      ...totalsNotes(probes),
      ...[
        ...formDoubts(readingsIn(placing, columns), { before, now: habits }),
        ...placed.doubts,
        ...(options.compared === true ? odd : []),
      ].map((doubt) => `${first.path}: ${doubt}`),
    ],
  };
}
