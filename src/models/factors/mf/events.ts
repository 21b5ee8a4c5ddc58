// Passes over ratings that have times, before the training: their timeline, the items' sales, and weighted copies.
// All hosts must call these functions, and get the results of a single host.
import { maxBy, sumBy } from '../../../base/lists.ts';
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

/**
 * `sample`: evenly spaced times, sorted. `latest` ignores a few wild times. `span` is that of most events, and `recentSpan` the
 * span that they would have at the rate of the latest tenth.
 */
export type Timeline = Readonly<Record<'latest' | 'span' | 'recentSpan', number>> & {
  readonly sample: Float64Array;
};

const sampledTimes = 4096;

export const findQuantile = (sorted: Float64Array, level: number): number =>
  sorted[Math.floor(level * (sorted.length - 1))]!;

async function sampleTimes(session: Session, data: Ratings) {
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
  return { sample, last: maxBy(hosts, ({ last }) => last) };
}

/** Placeholders are at most so many `values`, after a `gap` of so many times the span of the later half of the other events. */
const placeholders = { values: 3, gap: 20 };

/** The first of the placeholders in the future, such as 9999-12-31; undefined without any. They are a minority of the events. */
function findPlaceholder(sample: Float64Array, halfLife = 0): number | undefined {
  const distinct = [...new Set(sample)];
  return distinct
    .slice(1)
    .slice(-placeholders.values)
    .find((time) => {
      const others = sample.subarray(0, sample.indexOf(time));
      const last = others.at(-1)!;
      const step = last - (distinct[distinct.indexOf(last) - 1] ?? last);
      const span = Math.max(last - findQuantile(others, 0.5) || step, halfLife);
      return 2 * others.length > sample.length && span > 0 && time - last > placeholders.gap * span;
    });
}

/** Placeholders in the future become the oldest time, as missing times are. `saved`: of the model of a warm start. */
export async function measureTimeline(
  session: Session,
  data: Ratings,
  saved: Recency | undefined,
): Promise<Timeline> {
  let { sample, last } = await sampleTimes(session, data);
  const placeholder = findPlaceholder(sample, saved?.halfLife);
  if (placeholder !== undefined) {
    const oldest = Math.min(sample[0]!, saved?.latest ?? Infinity);
    const replace =
      ({ times }: Events) =>
      (first: number, end: number) => {
        for (let k = first; k < end; k++) if (times[k]! >= placeholder) times[k] = oldest;
      };
    await visitEvents(session, data, replace, true);
    ({ sample, last } = await sampleTimes(session, data));
  }
  const at = (level: number) => findQuantile(sample, level);
  const own = Math.min(last, at(0.99) + 3 * (at(0.99) - at(0.98)));
  // A batch may be too small to show that a time is wild, so each event advances the model by at most a half-life.
  const reach = saved ? saved.latest + data.count * saved.halfLife : Infinity;
  const latest = Math.max(Math.min(own, reach), saved?.latest ?? -Infinity);
  // Placeholders in the past, such as 1970-01-01, must not stretch the span.
  const span = Math.min(latest - at(0.01), 8 * (latest - at(0.5)) || Infinity);
  const previous = sample.findLast((time) => time < latest) ?? latest;
  return { sample, latest, span, recentSpan: 10 * (latest - Math.min(at(0.9), previous)) };
}

/** Terms are rounded to multiples of this. Their sums are then exact, and so the same on any number of hosts. */
const quantum = 2 ** -24;

/** Counts the events of at least `minRating` between two times: see trends.ts. */
export async function countSales(
  session: Session,
  data: Ratings,
  {
    halfLife,
    latest,
    minRating,
    after = -Infinity,
    until = Infinity,
  }: Recency & { readonly minRating: number; readonly after?: number; readonly until?: number },
): Promise<Sales> {
  const { arena } = session.host;
  const [mark, rate] = [arena.mark(), Math.LN2 / halfLife];
  const at = arena.allocate(data.items * 16) / 8;
  const sums = arena.f64.subarray(at, at + 2 * data.items).fill(0);
  const [recent, all] = [sums.subarray(0, data.items), sums.subarray(data.items)];
  await visitEvents(session, data, ({ items, values, times }) => (first, last) => {
    for (let k = first; k < last; k++) {
      if (values[k]! < minRating || times[k]! <= after || times[k]! > until) continue;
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
