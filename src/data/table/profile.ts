// Reads all cells of a table to compute its column statistics (column-stats.ts).
import { allReduceCounts } from '#node/data/load/distinct-values';
import { parseFiles, requireRows } from '../load/files.ts';
import type { FilePlan } from '../load/parse-tasks.ts';
import type { SamplesOptions } from '../load/sample-options.ts';
import { isSharded, gatherShards, reduceShards, type Session } from '../load/session.ts';
import { fieldNeed } from '../parse/needs.ts';
import { countChunksPerTask, type UnitRules } from '../parse/profile.ts';
import type { ParseRules, ProfileRules, LineFormat } from '../parse/rules.ts';
import type { CsvShape, Probe, Probes } from '../probe/shapes.ts';
import { splitMeasurement } from '../cells/numbers.ts';
import { toAscii } from '../cells/to-ascii.ts';
import { foldUnit } from '../cells/units.ts';
import { listExamples, mergeColumnStats, type ColumnStats } from './column-stats.ts';
import { listCodeSpellings, listMissingEntries, collectKnownTexts } from './codes.ts';
import { findColumn, hasColumn, listNamedColumns } from './find-columns.ts';
import { splitRange } from '../../base/ranges.ts';
import type { TextCounts } from '../tasks.ts';
import { limits } from '../../base/limits.ts';
import { groupBy, sumBy, upTo } from '../../base/lists.ts';

export const asCsvShape = (probe: Probe) => probe.shape as CsvShape;

/**
 * True if the source has types, and so null for a missing value: a program's rows, JSON, Parquet and Arrow. Its strings need no
 * markers, so NA is a category like any other. A column of numbers or dates still reads it as missing.
 */
export function hasNulls({ tables }: Session, { path, typed, cellTypes }: Probe): boolean {
  const table = tables.get(path);
  if (table === undefined)
    return cellTypes !== undefined || /parquet|arrow/.test(typed?.format ?? '');
  return table.origin === undefined || table.origin.isTyped === true;
}

/** True if the markers in a categorical feature are categories. */
export const keepsMarkers = (session: Session, [first]: Probes, options: SamplesOptions): boolean =>
  options.mergesMarkers !== true && hasNulls(session, first);

/** A file shares the rules of the one before if their lines have the same format. */
export function createTablePlans(
  probes: Probes,
  createRules: (form: LineFormat) => ParseRules,
): FilePlan[] {
  let last: { readonly values: readonly unknown[]; readonly rules: ParseRules } | undefined;
  return probes.map((probe) => {
    const { delimiter, fields, skipRules, stored } = asCsvShape(probe);
    const form = { delimiter, fields, skipRules, stored };
    const values = Object.values(form);
    if (!last?.values.every((value, i) => value === values[i]))
      last = { values, rules: createRules(form) };
    return { probe, rules: last.rules };
  });
}

type ProfileOptions = Pick<ProfileRules, 'counting' | 'finite' | 'withMarkers'> &
  UnitRules & {
    readonly asTexts: readonly number[];
    /** Columns whose cells are not examined. They count as missing. */
    readonly skipped?: readonly number[];
    readonly distinctMax: number;
    readonly codes: readonly string[];
    /** The columns whose texts are all needed, however many they are; by default all. See `limitTexts`. */
    readonly unlimited?: readonly number[];
  };

/** The most frequent texts that remain of a column with too many. */
const KEPT_TEXTS = 1000;

/** The group column of a training set is no feature, so its profile keeps only `KEPT_TEXTS` of the groups' names. */
export function markGroupColumn(probes: Probes, { group, like }: SamplesOptions): Probes {
  const [first, ...rest] = probes;
  const shape = asCsvShape(first);
  // The load reports an unknown column.
  if (like !== undefined || group === undefined || !hasColumn(shape, group)) return probes;
  const groupField = findColumn(listNamedColumns(shape), group, 'group');
  return [{ ...first, shape: { ...shape, groupField } }, ...rest];
}

export async function planProfile(
  session: Session,
  probes: Probes,
  { codes, skipped = [], unlimited: _, ...options }: ProfileOptions,
): Promise<FilePlan[]> {
  const { fields, unused = [] } = asCsvShape(probes[0]);
  const missing =
    codes.length === 0
      ? 0
      : await session.ask(collectKnownTexts(listMissingEntries(upTo(fields), codes)).toTask());
  const { used, numbers, dates, spelled } = fieldNeed;
  const needs = new Uint8Array(fields).fill(used | numbers | dates | (missing && spelled));
  for (const field of options.asTexts) needs[field]! |= spelled;
  for (const field of [...skipped, ...unused]) needs[field] = 0;
  return createTablePlans(probes, (form) => ({
    kind: 'profile',
    needs,
    codes: codes.flatMap(listCodeSpellings),
    ...form,
    missing,
    ...options,
  })).map(({ probe, rules }) => ({
    // With a spread, V8 gives the plan of every file a hidden class of its own.
    probe,
    rules,
    together: countChunksPerTask(probe.bytes, session.pool.chunkBytes, fields),
  }));
}

/**
 * Every batch adds texts: all of its own if they are few, as in a sorted file, or else its most frequent ones. So a column
 * that ends up with more than a model can use has `many`, as if one batch had held them.
 */
function limitTexts(column: ColumnStats, distinct: number): ColumnStats {
  const ranked = [...column.texts].sort(([a, m], [b, n]) => n - m || (a < b ? -1 : 1));
  const texts = new Map(ranked.slice(0, KEPT_TEXTS));
  return { ...column, texts, many: true, ...(!column.many && { distinct }) };
}

/** Lets each thread add up the texts of some chunks. It takes three for that to save the main thread more than it costs. */
async function addTextsOnThreads({ pool, askEach }: Session, chunks: readonly TextCounts[]) {
  const parts = chunks
    .filter(({ columnCounts }) => columnCounts.length > 0)
    .map(({ texts, columnCounts }) => ({ texts, columnCounts }));
  const count = Math.min(pool.threads, Math.floor(parts.length / 3));
  if (count < 2) return parts;
  return askEach(
    upTo(count).map((task) => {
      const { first, last } = splitRange(parts.length, count, task);
      return { kind: 'texts' as const, parts: parts.slice(first, last) };
    }),
  );
}

async function computeProfile(session: Session, probes: Probes, options: ProfileOptions) {
  const plans = await planProfile(session, probes, options);
  const parsed = await parseFiles(session, plans, 'shared');
  requireRows(parsed.rows, probes[0].path, parsed.rowCounts);
  const columns = await mergeColumnStats(
    asCsvShape(probes[0]),
    parsed,
    {
      rank: isSharded(session) ? session.world.rank : 0,
      gather: (own) => gatherShards(session, own),
      reduce: (items, merge) => reduceShards(session, items, merge),
    },
    (parts) => addTextsOnThreads(session, parts),
  );
  const { unlimited, asTexts } = options;
  const maxKeys = columns.map(({ at }) => {
    if (at === asCsvShape(probes[0]).groupField && !asTexts.includes(at)) return KEPT_TEXTS;
    return unlimited === undefined || unlimited.includes(at) ? Infinity : limits.categoriesMax;
  });
  const maps = columns.map(({ texts }) => texts);
  const sizes = isSharded(session)
    ? await allReduceCounts(session, maps, { maxKeys, keptKeys: KEPT_TEXTS })
    : maps.map(({ size }) => size);
  return columns.map((column, at) =>
    sizes[at]! > maxKeys[at]! ? limitTexts(column, sizes[at]!) : column,
  );
}

/** The kernel counts the first unit that it meets. Returns the one that most cells have, if that is another. */
function findUsualUnit(column: ColumnStats): string | undefined {
  const { otherUnits, unitEithers, many, texts } = column;
  if (otherUnits <= unitEithers) return undefined;
  const measures = listExamples(column).flatMap((text) => {
    const unit = splitMeasurement(toAscii(text))?.unit;
    return unit ? [{ unit, cells: many ? 1 : (texts.get(text) ?? 0) }] : [];
  });
  const countCells = (some: typeof measures) => sumBy(some, ({ cells }) => cells);
  const groups = [...groupBy(measures, ({ unit }) => foldUnit(unit)).values()];
  const total = countCells(measures);
  const unit = groups.find((group) => 2 * countCells(group) > total)?.[0]!.unit;
  return unit === undefined || foldUnit(unit) === foldUnit(column.unit) ? undefined : unit;
}

/** Calls `compute`, unless an earlier load has examined the same files with the same options. */
export async function reuseProfile<T>(
  { profiles }: Session,
  { probes, options }: { readonly probes: Probes; readonly options: object },
  compute: () => Promise<T>,
): Promise<T> {
  if (profiles === undefined) return compute();
  const [{ typed: _, ...first }] = probes;
  const ranges = probes.map(({ path, dataAt, bytes, endsAt = bytes }) => [path, dataAt, endsAt]);
  const key = JSON.stringify([options, first, ranges]);
  if (!profiles.has(key)) profiles.set(key, await compute());
  return profiles.get(key) as T;
}

export const profileTable = (
  session: Session,
  probes: Probes,
  options: ProfileOptions,
): Promise<ColumnStats[]> =>
  reuseProfile(session, { probes, options }, async () => {
    const columns = await computeProfile(session, probes, options);
    const units = columns.flatMap((column) => {
      const unit = findUsualUnit(column);
      return unit === undefined ? [] : [[column.at, unit] as const];
    });
    return units.length === 0 ? columns : computeProfile(session, probes, { ...options, units });
  });
