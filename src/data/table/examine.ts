// Examines all cells of a table, and infers the type of each column. Training (study.ts) and `inspect` use the result.
import { SystemError } from '../../base/errors.ts';
import type { SamplesOptions, TableOptions } from '../load/sample-options.ts';
import type { Session } from '../load/session.ts';
import { tellIdle } from '../open/look.ts';
import type { Probe, Probes } from '../probe/shapes.ts';
import { codesOf } from './codes.ts';
import { resolveColumnOptions, type ColumnUses } from './column-options.ts';
import { isConstant } from './default-label.ts';
import { mixedDoubts } from './doubts.ts';
import type { ColumnFacts } from './facts.ts';
import { farValueDoubts, mayHaveCode } from './far-values.ts';
import { CATEGORIES, CATEGORIES_MAX, judgeColumn, tooDistinct } from './judge.ts';
import type { Habits, Judgement } from './judgement.ts';
import { nameOf, namesRows } from './names.ts';
import { habitsOf, leftOutDoubt, thousandsDoubts } from './numbers.ts';
import { withoutTotals, type Profiled } from './odd-rows.ts';
import { mayHaveParts, TEXTS } from './parts.ts';
import { profile, shapeOf } from './profile.ts';
import { isProse } from './reasons.ts';
import { areLongCodes, mayHaveLongCodes } from './offsets.ts';
import { where } from '../../base/lists.ts';

type ColumnTypes = {
  /** The type of each column, by index. */
  readonly judged: Map<number, Judgement>;
  readonly habits: Habits;
  readonly notes: readonly string[];
  readonly doubts: readonly string[];
};

export type ExaminedTable = ColumnTypes & {
  /** The facts of the columns, and the texts that mark rows to drop. */
  readonly profiled: Profiled;
  readonly columns: readonly ColumnFacts[];
  /** The column to predict, if it is a single one; else `targets` has their indices. */
  readonly label: ColumnFacts | undefined;
  readonly targets: readonly number[];
  readonly uses: ColumnUses;
  /** Cells that stand for missing values. */
  readonly codes: readonly string[];
};

/** Prefixes messages with the file's path. */
export const inFile = ({ path }: Probe, texts: readonly string[]) =>
  texts.map((text) => `${path}: ${text}`);

/** Infers the types of all columns. `allowsRowIndex`: a column that looks like a row index may be a feature. */
function judgeColumns(
  columns: readonly ColumnFacts[],
  probe: Probe,
  table: TableOptions,
  uses: ColumnUses,
  allowsRowIndex = false,
): ColumnTypes {
  const shape = shapeOf(probe);
  const habits = habitsOf(columns, table, shape);
  const doubts = inFile(probe, shape.doubts);
  const notes: string[] = [];
  const judged = new Map<number, Judgement>();
  for (const column of columns) {
    const { at } = column;
    if (!uses.isUsed(at)) {
      judged.set(at, { kind: 'out', why: 'asked' });
      continue;
    }
    const isNamed = shape.hasHeader && (!allowsRowIndex || namesRows(column.heading));
    const inferred = judgeColumn(column, habits, {
      ...table,
      named: isNamed,
      asked: uses.kindOf(at),
    });
    judged.set(at, inferred.judgement);
    if (uses.isPredicted(at)) continue;
    doubts.push(...inferred.doubts);
    notes.push(...inFile(probe, inferred.notes ?? []));
  }
  const hasFeature = columns.some(
    ({ at }) => !uses.isPredicted(at) && judged.get(at)?.kind !== 'out',
  );
  // If no feature is left, retry and allow a column that looks like a row index.
  if (!hasFeature && !allowsRowIndex) return judgeColumns(columns, probe, table, uses, true);
  if (table.decimal === undefined) doubts.push(...thousandsDoubts(columns, judged));
  return { habits, doubts, notes, judged };
}

/** Final judgement of a categorical column, once its texts are listed. `most`: the maximum number of categories. */
function judgeCategories(
  column: ColumnFacts,
  uses: ColumnUses,
  most: number,
  path: string,
): Judgement {
  const why = uses.kindOf(column.at) === 'categorical' ? undefined : tooDistinct(column);
  if (why !== undefined) return { kind: 'out', why };
  if (!column.many) return { kind: 'category', categories: [...column.texts.keys()].sort() };
  const rule = `${nameOf(column)} has more than ${most} categories`;
  throw new SystemError('ERR_DATA', `${path}: ${rule}; --drop leaves it out`);
}

/** Recurring codes that are too long for float64 are categories; undefined for other numbers. */
function judgeLongCodes(column: ColumnFacts): Judgement | undefined {
  const categories = [...column.texts.keys()].sort();
  const areCodes = tooDistinct(column) === undefined && areLongCodes(categories);
  return areCodes ? { kind: 'category', categories } : undefined;
}

/** If the only possible feature is a single text column, uses its words even without --text. */
function takeOnlyText(
  columns: readonly ColumnFacts[],
  judged: Map<number, Judgement>,
  { isPredicted }: ColumnUses,
): void {
  const features = columns.filter(({ at }) => !isPredicted(at));
  if (features.some((column) => judged.get(column.at)?.kind !== 'out' && !isConstant(column)))
    return;
  const texts = features.filter((column) => isProse(column, judged.get(column.at)));
  if (texts.length === 1) judged.set(texts[0]!.at, { kind: 'words' });
}

/** Profiles a table and infers its column types. `needsCodeCheck` selects columns to re-read for codes such as 999. */
export async function examine(
  session: Session,
  probes: Probes,
  options: SamplesOptions,
  needsCodeCheck = mayHaveCode,
): Promise<ExaminedTable> {
  const { table = {} } = options;
  const [first] = probes;
  const codes = codesOf(table.missingValues);
  let distinctMax = CATEGORIES + 1;
  const profileAll = async (asTexts: readonly number[] = []) =>
    withoutTotals(await profile(session, probes, { asTexts, distinctMax, codes }));
  let profiled = await profileAll();
  if (profiled.columns.some(mayHaveParts)) {
    distinctMax = TEXTS;
    profiled = await profileAll();
  }
  const uses = resolveColumnOptions(profiled.columns, shapeOf(first), options);
  const { target, targets, doubt, isPredicted } = uses;
  let types = judgeColumns(profiled.columns, first, table, uses);
  // Categorical columns whose texts were not all listed take another pass.
  const unlisted = [...types.judged].flatMap(([at, own]) =>
    !isPredicted(at) && own.kind === 'category' && own.categories === undefined ? [at] : [],
  );
  const isFree = (at: number) =>
    options.needsOrigin === undefined && !isPredicted(at) && uses.kindOf(at) === undefined;
  const long = where(
    profiled.columns,
    (column, at) =>
      isFree(at) && types.judged.get(at)?.kind === 'number' && mayHaveLongCodes(column),
  );
  if (unlisted.length + long.length > 0) {
    if ((table.categorical ?? []).length > 0) distinctMax = CATEGORIES_MAX;
    profiled = await profileAll([...unlisted, ...long]);
    types = judgeColumns(profiled.columns, first, table, uses);
    for (const at of unlisted) {
      types.judged.set(
        at,
        judgeCategories(profiled.columns[at]!, uses, distinctMax - 1, first.path),
      );
    }
    for (const at of long)
      types.judged.set(at, judgeLongCodes(profiled.columns[at]!) ?? types.judged.get(at)!);
  }
  const { columns } = profiled;
  const { judged, habits, notes } = types;
  takeOnlyText(columns, judged, uses);
  const features = columns.filter(({ at }) => !isPredicted(at));
  const numbers = columns.filter(({ at }) => judged.get(at)?.kind === 'number');
  const far = await farValueDoubts(session, probes, numbers.filter(needsCodeCheck), codes);
  const doubts = [
    ...inFile(first, doubt === undefined ? [] : [doubt]),
    ...types.doubts,
    ...features.flatMap((column) => leftOutDoubt(column, judged.get(column.at))),
    ...inFile(first, [...mixedDoubts(numbers), ...far]),
  ];
  const hasDates = [...judged.values()].some(({ kind }) => kind === 'date');
  if (!hasDates) tellIdle(session, first.path, { dayFirst: table.dayFirst }, 'no column has dates');
  const label = target && columns[target.at];
  return { profiled, columns, label, targets, uses, judged, habits, codes, notes, doubts };
}
