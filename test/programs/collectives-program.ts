// Runs each collective once a clock, on vectors that depend on the partition and the clock, and compares the results
// with sums that it computes itself. A wrong element ends the run with an error.
import { splitRange } from '../../src/base/ranges.ts';
import { elementBytes, evenShards } from '../../src/engine/collectives/operations.ts';
import { sumPartitions } from '../../src/engine/program/partition-sums.ts';
import { defineProgram, type PushContext } from '../../src/engine/program/program.ts';
import { stepwise } from '../../src/engine/program/steps.ts';

export type CollectivesOptions = {
  readonly length: number;
  readonly clocks: number;
  /** Nine in ten elements are zero. */
  readonly sparse?: boolean;
  /** Makes only this call. */
  readonly only?: 'allReduce';
  /** A mistake of the last worker at clock 1, or of the schedule. */
  readonly mistake?: 'skips' | 'shorter' | 'idle' | 'overflows' | 'stopsShort' | 'finishesTwice';
  /** Checks the results in `afterCollectives`, and the schedule checks what that returns. */
  readonly finishes?: boolean;
  /** After that, gathers a word of each host in this many further stages of the clock. */
  readonly relays?: number;
  /** Number of workers that get work. */
  readonly active?: number;
};
type Context = PushContext<CollectivesOptions, undefined>;

/** Magnitudes differ so much that a sum in another order has other bits. */
function computeTerm({ options }: Context, partition: number, clock: number, i: number): number {
  if (options.sparse === true && i % 10 !== 0) return 0;
  return (1 << ((partition * 5 + i) % 29)) / (1 + i + 7 * partition + clock);
}

function sumInTreeOrder(
  ctx: Context,
  term: (partition: number) => number,
  parts = 1,
  part = 0,
): number {
  const { first, last } = splitRange(ctx.partitions, parts, part);
  if (last - first === 1) return term(first);
  return (
    sumInTreeOrder(ctx, term, 2 * parts, 2 * part) +
    sumInTreeOrder(ctx, term, 2 * parts, 2 * part + 1)
  );
}

const findRank = ({ hosts, worker }: Context) => hosts.findIndex(({ last }) => worker < last);
const countWorkers = ({ options, workers }: Context) => options.active ?? workers;
/** Bytes of the message from one host to another. */
const sizeMessage = ({ options }: Context, from: number, to: number) =>
  ((from + 2 * to) % 3) * options.length;

function expect(what: string, found: number | undefined, expected: number): void {
  if (found !== expected) throw new Error(`${what} is ${found}, not ${expected}`);
}

/** Checks the results of the collectives that were requested in the clock before `clock`. */
function checkResults(ctx: Context, clock: number): void {
  const { arena, options, hosts } = ctx;
  const rank = findRank(ctx);
  for (let i = 0; i < options.length; i += 1 + (i >> 6)) {
    expect(
      `sum ${i}`,
      arena.f64[ctx.buffer('sum') / 8 + i],
      sumInTreeOrder(ctx, (partition) => computeTerm(ctx, partition, clock - 1, i)),
    );
  }
  if (options.only) return;
  // Odd workers add nothing.
  const contributors = Math.ceil(countWorkers(ctx) / 2);
  const counts = new Int32Array(arena.u8.buffer, ctx.buffer('counts'), options.length);
  expect(
    'wrong count',
    counts.findIndex((count, i) => count !== contributors * (i % 5) * clock),
    -1,
  );
  hosts.forEach((_, from) => {
    const bytes = sizeMessage(ctx, from, rank);
    expect(`size from ${from}`, ctx.received()[from], bytes);
    const at = ctx.buffer('inbox') + from * 2 * options.length;
    const wrong = arena.u8.subarray(at, at + bytes).findIndex((byte) => byte !== from + clock);
    expect(`wrong byte from ${from}`, wrong, -1);
  });
}

function requestCollectives(ctx: Context): void {
  const { arena, options, hosts, worker, clock } = ctx;
  const { sparse = false } = options;
  const rank = findRank(ctx);
  const mistake = worker === ctx.workers - 1 && clock === 1 ? options.mistake : undefined;
  if (mistake === 'skips') return;
  const length = options.length - (mistake === 'shorter' ? 1 : 0);
  const range = splitRange(ctx.partitions, countWorkers(ctx), worker);
  const terms = sumPartitions(ctx, { type: 'f64', length, range }, (partition, at) => {
    for (let i = 0; i < length; i++)
      arena.f64[at / 8 + i]! += computeTerm(ctx, partition, clock, i);
  });
  ctx.allReduce({ type: 'f64', length, terms, into: ctx.buffer('sum'), sparse });
  if (options.only) return;

  const counts = ctx.array('i32', length);
  counts.forEach((_, i) => (counts[i] = (i % 5) * (clock + 1)));
  // The first host has no shard, if there are others.
  const shards = hosts.length > 1 ? [0, ...evenShards(length, hosts.length - 1)] : [0, length];
  const offsets = shards.map((first) => first * elementBytes.i32);
  const [at, term] = [ctx.buffer('counts'), worker % 2 === 0 ? counts.byteOffset : undefined];
  ctx.reduceScatter({
    type: 'i32',
    length,
    terms: term,
    into: at + offsets[rank]!,
    shards,
    sparse,
  });
  ctx.allGather({ at, shards: offsets, sparse });

  const message = ctx.array('u8', 2 * length + 1).fill(rank + clock + 1);
  ctx.allToAll({
    sends: hosts.map((_, to) => ({
      at: message.byteOffset,
      bytes: mistake === 'overflows' && to === 0 ? message.length : sizeMessage(ctx, rank, to),
    })),
    receives: hosts.map((_, from) => ({
      at: ctx.buffer('inbox') + from * 2 * length,
      bytes: 2 * length,
    })),
  });
}

/** Gathers a word of each host in each further stage. */
function relayWords(ctx: Context, stage: number): number | void {
  const { arena, hosts, options, worker } = ctx;
  const stopsShort = options.mistake === 'stopsShort' && worker === ctx.workers - 1;
  if (stage === (options.relays ?? 0) - Number(stopsShort)) return worker + 1;
  const rank = findRank(ctx);
  const at = ctx.buffer('words') + (stage % 2) * 4 * hosts.length;
  const words = arena.i32.subarray(at / 4, at / 4 + hosts.length);
  if (worker === hosts[rank]!.first) words.fill(-1)[rank] = 100 * stage + rank;
  ctx.allGather({ at, shards: [0, ...hosts.map((_, host) => 4 * (host + 1))] });
  ctx.afterCollectives(() => {
    words.forEach((word, host) => expect(`word ${host}`, word, 100 * stage + host));
    return relayWords(ctx, stage + 1);
  });
}

function requestFinish(ctx: Context): void {
  const { mistake } = ctx.options;
  if (mistake === 'finishesTwice') ctx.afterCollectives(() => 0);
  ctx.afterCollectives(() => {
    checkResults(ctx, ctx.clock + 1);
    return relayWords(ctx, 0);
  });
}

export const program = defineProgram({
  name: 'collectives',
  tables: () => [],
  buffers: ({ options: { length }, hosts }) => [
    { name: 'sum', bytes: 8 * length },
    { name: 'counts', bytes: 4 * length },
    { name: 'words', bytes: 8 * hosts.length },
    { name: 'inbox', bytes: 2 * length * hosts.length },
  ],
  start: () => undefined,
  push(ctx: Context) {
    if (ctx.clock > 0) checkResults(ctx, ctx.clock);
    if (ctx.clock === ctx.options.clocks) return;
    requestCollectives(ctx);
    if (ctx.options.finishes === true) requestFinish(ctx);
  },
  ...stepwise<CollectivesOptions, number, unknown>(function* ({ options, workers }) {
    const active = options.mistake === 'idle' ? workers - 1 : (options.active ?? workers);
    for (let clock = 0; clock <= options.clocks; clock++) {
      const answers = yield new Array<number>(active).fill(0);
      if (options.finishes !== true || clock === options.clocks) continue;
      answers.forEach((answer, worker) => expect('answer', answer as number, worker + 1));
    }
  }),
});
