// Finds the most frequent values of columns that may have millions. The loader threads count them as bytes, and only
// the winners become strings.
//
//   batches ─▶ a counter per column ── all-to-all by hash ─▶ owners add and rank ── all-gather of the top ─▶ rank
//
// If the counters would not fit into memory, the files are read in several passes, each for one bucket of the values.
// The result depends neither on the passes nor on the hosts.
import { exchangeValues } from '#node/data/load/shared-tasks';
import { gatherTopValues } from '#node/data/load/top-values';
import { limits } from '../../base/limits.ts';
import { incrementCount, maxBy, sumBy, upTo } from '../../base/lists.ts';
import { IdTable } from '../../engine/memory/bindings/parse/ids.ts';
import { arenaEnd } from '../../engine/memory/layout.ts';
import { allocateStruct } from '../../engine/memory/struct.ts';
import { parseFiles } from '../load/files.ts';
import { isSharded, gatherShards, type Session } from '../load/session.ts';
import type { ValueList } from '../parse/value-lists.ts';
import type { Probes } from '../probe/shapes.ts';
import type { ColumnStats } from './column-stats.ts';
import { asCsvShape, planProfile, reuseProfile } from './profile.ts';

type Request = {
  readonly columns: readonly ColumnStats[];
  /** The number of values to keep of each column. */
  readonly limit: number;
  readonly codes: readonly string[];
  /** Markers such as NA are values. */
  readonly listsMarkers?: boolean;
};

/** `values`: the most frequent first. `readCounts` maps them to their counts, which takes much longer than listing them. */
type FrequentValues = {
  readonly distinct: number;
  readonly values: readonly string[];
  readonly readCounts: () => Map<string, number>;
};

/** Most bytes of a value in a counter, without its text. This includes the tables that the counter has outgrown. */
const VALUE_BYTES = 128;

const countOwners = (session: Session) => (isSharded(session) ? session.world.size : 1);

/** The counters may take a third of the free memory: the number of values is only an estimate. */
async function countPasses(session: Session, columns: readonly ColumnStats[]): Promise<number> {
  const { arena, pool, comm } = session;
  const bytes = sumBy(
    columns,
    ({ distinctEstimate, rows, textBytes, others }) =>
      Math.min(distinctEstimate, rows / countOwners(session)) *
      (VALUE_BYTES + textBytes / Math.max(1, others)),
  );
  const free = arenaEnd(arena.layout, pool.threads) - arena.mark();
  const passes = Math.max(1, maxBy(await comm.allGather(Math.ceil((3 * bytes) / free))));
  return Math.min(passes, limits.countingPassesMax);
}

/** Counts one bucket of the values. Returns for each column the most frequent of those that this host owns. */
async function countBucket(
  session: Session,
  probes: Probes,
  {
    columns,
    limit,
    codes,
    listsMarkers,
    ...pass
  }: Request & Readonly<Record<'bucket' | 'buckets', number>>,
) {
  const [{ arena }, hosts] = [session, countOwners(session)];
  const mark = arena.mark();
  const counters = new Map(columns.map(({ at }) => [at, allocateStruct(arena, IdTable, {})]));
  const plans = await planProfile(session, probes, {
    asTexts: [...counters.keys()],
    withMarkers: listsMarkers ? [...counters.keys()] : [],
    skipped: upTo(asCsvShape(probes[0]).fields).filter((at) => !counters.has(at)),
    distinctMax: 2 ** 31 - 1,
    counting: { counters, ...pass },
    codes,
  });
  await parseFiles(session, plans, 'shared');
  const sent = await session.askEach(
    Array.from(counters.values(), (counter) => ({ kind: 'split' as const, counter, hosts })),
  );
  arena.release(mark);
  const tasks = [];
  for (const byOwner of sent) {
    const lists = hosts > 1 ? await exchangeValues(session, byOwner) : byOwner;
    tasks.push({ kind: 'rank' as const, lists, limit, areDisjoint: hosts === 1 });
  }
  const ranked = await session.askEach(tasks);
  arena.release(mark);
  return ranked;
}

export function decodeCounts({ lines, counts }: ValueList): Omit<FrequentValues, 'distinct'> {
  const text = Buffer.from(lines).toString();
  const strings = text.split('\n', counts.length);
  let texts: Map<string, number> | undefined;
  const readCounts = () => {
    if (texts !== undefined) return texts;
    texts = new Map<string, number>();
    for (const [i, value] of strings.entries()) incrementCount(texts, value, counts[i]);
    return texts;
  };
  // Invalid bytes may decode to the same text.
  return { values: text.includes('\ufffd') ? [...readCounts().keys()] : strings, readCounts };
}

async function countValues(session: Session, probes: Probes, request: Request) {
  const { columns, limit } = request;
  const mergeRanked = async (lists: readonly ValueList[]) =>
    lists.length === 1
      ? lists[0]!
      : (await session.ask({ kind: 'rank', lists, limit, areDisjoint: true })).top;
  const buckets = await countPasses(session, columns);
  const passes = [];
  for (const bucket of upTo(buckets))
    passes.push(await countBucket(session, probes, { ...request, bucket, buckets }));
  const results = new Map<number, FrequentValues>();
  for (const [i, { at }] of columns.entries()) {
    const own = await mergeRanked(passes.map((pass) => pass[i]!.top));
    const top = isSharded(session)
      ? await mergeRanked(await gatherTopValues(session, own, limit))
      : own;
    const distinct = sumBy(
      await gatherShards(
        session,
        sumBy(passes, (pass) => pass[i]!.distinct),
      ),
    );
    results.set(at, { distinct, ...decodeCounts(top) });
  }
  return results;
}

/** By field. Of equally frequent values, those that sort first are kept. All hosts must call this. */
export const findFrequentValues = (
  session: Session,
  probes: Probes,
  request: Request,
): Promise<ReadonlyMap<number, FrequentValues>> =>
  reuseProfile(
    session,
    { probes, options: { ...request, columns: request.columns.map(({ at }) => at) } },
    () => countValues(session, probes, request),
  );
