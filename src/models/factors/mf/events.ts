// Passes over ratings that have times, before the training: their timeline, the items' sales, and weighted copies.
// All hosts must call these functions, and get the results of a single host.
import { sumBy } from '../../../base/lists.ts';
import { runCooperatively } from '../../../base/run-cooperatively.ts';
import { forEachRange, type Steps } from '../../../base/steps.ts';
import type { RatingBlock, Ratings } from '../../../engine/dataset/dataset.ts';
import {
  allocateRatingReader,
  baseColumns,
  createRatingBlock,
  listColumns,
} from '../../../engine/dataset/rows/rating-reader.ts';
import type { Session } from '../../core/model.ts';
import { sumOverHosts } from '../../core/parallel/host-sums.ts';
import { gatherFromShards } from './gather.ts';
import type { Recency } from './packed.ts';
import type { Sales } from './trends.ts';

type Events = Readonly<Record<'users' | 'items', Int32Array>> & {
  readonly values: Float32Array;
  readonly times: Float64Array;
};

/** `open` gets each block of this host, and returns the function for a range of its events. `rewrites`: it changes them. */
function visitEvents(
  { host: { arena }, signal }: Session,
  data: Ratings,
  open: (events: Events, block: number) => (first: number, last: number) => void,
  rewrites = false,
): Promise<void> {
  function* visit(): Steps {
    const { i32, f32, f64 } = arena;
    const mark = arena.mark();
    const reader = allocateRatingReader(arena, data);
    for (const [index, block] of data.blocks.entries()) {
      const read = reader.read(block, listColumns(block));
      const { count, user, item, value, time = 0 } = read;
      const events = {
        users: i32.subarray(user / 4, user / 4 + count),
        items: i32.subarray(item / 4, item / 4 + count),
        values: f32.subarray(value / 4, value / 4 + count),
        times: f64.subarray(time / 8, time / 8 + count),
      };
      yield* forEachRange(count, 16, open(events, index));
      if (rewrites) reader.write(block, read);
    }
    arena.release(mark);
  }
  return runCooperatively(visit(), signal);
}

/** `sample`: evenly spaced times, sorted. `latest` and `span` ignore a few wild times, such as the year 9999. */
export type Timeline = Readonly<Record<'latest' | 'span', number>> & {
  readonly sample: Float64Array;
};

const sampledTimes = 4096;

export const findQuantile = (sorted: Float64Array, level: number): number =>
  sorted[Math.floor(level * (sorted.length - 1))]!;

export async function measureTimeline(session: Session, data: Ratings): Promise<Timeline> {
  const stride = Math.ceil(data.count / sampledTimes);
  const own = { sample: [] as number[], last: -Infinity };
  let before = sumBy(data.countsByHost?.slice(0, session.world.rank).flat() ?? []);
  await visitEvents(session, data, ({ times }) => (first, last) => {
    for (let k = first; k < last; k++) {
      if (before++ % stride === 0) own.sample.push(times[k]!);
      if (times[k]! > own.last) own.last = times[k]!;
    }
  });
  const hosts = await gatherFromShards(session, data, own);
  const sample = Float64Array.from(hosts.flatMap((host) => host.sample)).sort();
  const [early = 0, late = 0, later = 0] = [0.01, 0.98, 0.99].map((q) => findQuantile(sample, q));
  const latest = Math.min(Math.max(...hosts.map(({ last }) => last)), later + 3 * (later - late));
  return { sample, latest, span: latest - early };
}

/** Terms are rounded to multiples of this. Their sums are then exact, and so the same on any number of hosts. */
const quantum = 2 ** -24;

/** Counts the events of at least `minRating` up to the time `until`: see trends.ts. */
export async function countSales(
  session: Session,
  data: Ratings,
  {
    halfLife,
    latest,
    minRating,
    until = Infinity,
  }: Recency & { readonly minRating: number; readonly until?: number },
): Promise<Sales> {
  const { arena } = session.host;
  const [mark, rate] = [arena.mark(), Math.LN2 / halfLife];
  const at = arena.allocate(data.items * 16) / 8;
  const sums = arena.f64.subarray(at, at + 2 * data.items).fill(0);
  const [recent, all] = [sums.subarray(0, data.items), sums.subarray(data.items)];
  await visitEvents(session, data, ({ items, values, times }) => (first, last) => {
    for (let k = first; k < last; k++) {
      if (values[k]! < minRating || times[k]! > until) continue;
      const weight = Math.exp(rate * Math.min(0, times[k]! - latest));
      recent[items[k]!]! += Math.floor(weight / quantum + 0.5) * quantum;
      all[items[k]!]! += 1;
    }
  });
  if (data.countsByHost !== undefined) await sumOverHosts(session, data, sums);
  const sales = { recent: recent.slice(), all: all.slice() };
  arena.release(mark);
  return sales;
}

/**
 * The weight of a count by its time: ½ at the age `halfLife`, ⅓ at twice that, and so on, since tastes outlast trends.
 * It is scaled to a mean of 1 over the times in `sample`, which keeps the meaning of the confidence.
 */
export function createDecay({ halfLife, latest }: Recency, sample: Float64Array) {
  const decay = (time: number) => 1 / (1 + Math.max(0, latest - time) / halfLife);
  const mean = sample.reduce((sum, time) => sum + decay(time), 0) / sample.length;
  return (time: number) => decay(time) / mean;
}

type Selection = {
  readonly select?: (user: number, time: number) => boolean;
  readonly weigh?: ((time: number) => number) | undefined;
};

/** Copies events to memory, without their times. The mean and the range stay those of `data`. */
export async function copyEvents(
  session: Session,
  data: Ratings,
  { select, weigh }: Selection,
): Promise<Ratings> {
  const { arena } = session.host;
  const counts = data.blocks.map(({ count }) => (select ? 0 : count));
  if (select)
    await visitEvents(session, data, ({ users, times }, block) => (first, last) => {
      for (let k = first; k < last; k++) if (select(users[k]!, times[k]!)) counts[block]! += 1;
    });
  const copies = counts.map((count): RatingBlock =>
    createRatingBlock(count, baseColumns, () => arena.allocate(4 * count + 16)),
  );
  await visitEvents(session, data, ({ users, items, values, times }, block) => {
    const [{ i32, f32 }, { user, item, value }] = [arena, copies[block]!];
    let to = 0;
    return (first, last) => {
      for (let k = first; k < last; k++) {
        if (select && !select(users[k]!, times[k]!)) continue;
        i32[user / 4 + to] = users[k]!;
        i32[item / 4 + to] = items[k]!;
        f32[value / 4 + to++] = weigh ? values[k]! * weigh(times[k]!) : values[k]!;
      }
    };
  });
  const blocks = copies.filter(({ count }) => count > 0);
  const hosts = await gatherFromShards(
    session,
    data,
    blocks.map(({ count }) => count),
  );
  const { spill: _, ...inMemory } = data;
  return {
    ...inMemory,
    blocks,
    count: sumBy(hosts.flat()),
    ...(data.countsByHost && { countsByHost: hosts }),
  };
}

/** The weighted events for a training, which reorders them. In memory they are a copy, so that they can still be split by time. */
export async function weighEvents(session: Session, data: Ratings, weigh: Selection['weigh']) {
  if (data.spill === undefined) return copyEvents(session, data, { weigh });
  const multiply =
    ({ values, times }: Events) =>
    (first: number, last: number) => {
      for (let k = first; k < last; k++) values[k]! *= weigh!(times[k]!);
    };
  if (weigh) await visitEvents(session, data, multiply, true);
  return { ...data, blocks: data.blocks.map(({ time: _, ...block }) => block) };
}
