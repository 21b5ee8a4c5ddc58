// Grows the trees of a round, and adds the values of their leaves to the scores. A kernel does all the work
// (assembly/trees/grower/run.ts); this file sets up each round, and provides the barriers and collectives.
//
// Several hosts reduce-scatter histograms by column, as in LightGBM's data-parallel learner: each host gets the sums
// over all rows for its own columns, and searches them. Small histograms are all-reduced instead (`listSearchers`).
import { mix } from '../../../base/mix.ts';
import { createPrng } from '../../../base/prng.ts';
import type { Range } from '../../../base/ranges.ts';
import {
  BARRIER,
  CONTINUE,
  DONE,
  GATHER_CANDIDATES,
  REDUCE_HISTOGRAMS,
  REDUCE_RESIDUALS,
} from '../../../engine/memory/bindings/trees/grower/run.ts';
import { Grower, Split } from '../../../engine/memory/bindings/trees/grower/state.ts';
import { viewStruct } from '../../../engine/memory/struct.ts';
import { tryBarrier } from '../../../engine/program/internals.ts';
import { locateWorker } from '../shards.ts';
import { createRoundCache } from './block-rounds.ts';
import { growerBytes, type BoostContext, type BoostWorker, type GroupContext } from './buffers.ts';
import { listSearchers, planCapacity, planTasks, type Capacity } from './grower-plan.ts';
import { initGrower } from './grower-state.ts';
import { countSearchersBefore, listHostColumns } from './layout.ts';
import { describeLimits } from './loss.ts';
import type { RoundParams } from './phases.ts';
import type { BoostOptions } from './worker-group.ts';

/** Values that a kernel call visits. They take a few milliseconds. */
const budget = 5_000_000;

/** Samples a tree's columns, seeded by the tree's index, and returns them in ascending order. */
function sampleColumns(
  { columns, colsampleBytree: share }: BoostOptions,
  seed: number,
  tree: number,
): readonly number[] {
  if (share === 1) return columns;
  const prng = createPrng(seed, tree);
  const drawn = columns.map((column) => [prng.uniform(), column] as const);
  const count = Math.max(1, Math.round(share * columns.length));
  const first = drawn.sort((a, b) => a[0] - b[0]).slice(0, count);
  return first.map(([, column]) => column).sort((a, b) => a - b);
}

/** Passes that refine a leaf's quantile. Three reach float32 precision, unless outliers have widened the initial range. */
function countRefinements(
  range: number,
  [min, max]: readonly [least: number, most: number],
): number {
  const wider = range / (1024 * (max - min));
  return 3 + (wider > 1 && wider < Infinity ? Math.ceil(Math.log2(wider) / 8) : 0);
}

type Group = Readonly<Record<'state' | 'host' | 'workers', number>>;

/** Initializes a grower. Returns a function that begins the trees of some outputs. */
function createTreeStarter(ctx: GroupContext, capacity: Capacity, { state, host, workers }: Group) {
  const { arena, kernels, options, seed } = ctx;
  const freeBytes = arena.layout.bytes - arena.mark() - capacity.trees * capacity.treeBytes;
  const tasks = planTasks(ctx, capacity, { workers, freeBytes });
  initGrower(ctx, state, { ...capacity, ...tasks, host, workers });
  const grower = viewStruct(arena, Grower, state);
  const choices = grower.get('choices') / 4;
  const listed: (readonly number[])[] = [];
  const { min: minRows = 0, bits = 0 } = options.leafRows ?? {};
  return (round: RoundParams, first: number, last: number) => {
    const { turn, scales, noise, offset, residuals, maxHessian = 0 } = round;
    for (let i = 0; i < last - first; i++) {
      const columns = sampleColumns(options, seed, turn * options.outputs + first + i);
      if (columns !== listed[i]) arena.i32.set((listed[i] = columns), choices + i * columns.length);
    }
    const [min, max] = residuals ?? [0, 0];
    const { kind, shape } = options.loss;
    const delta = kind === 'huber' ? (round.delta ?? shape) : 0;
    grower.set({
      ...describeLimits(options.loss, options, round),
      gradientUnit: 1 / scales[0],
      hessianUnit: 1 / scales[1],
      noise,
      seed: mix(seed, turn),
      minRows,
      rowMask: 2 ** bits - 1,
      sureHessian: minRows * maxHessian,
      offset,
      delta,
      deltaShare: delta && delta / shape,
      minResidual: min,
      bucketWidth: (max - min) / 255 || Number.MIN_VALUE,
      refinements: residuals
        ? countRefinements(max - min, options.loss.usual!)
        : Number(kind === 'huber'),
      priors: turn === 0 ? ctx.buffers.prior.byteOffset : 0,
      choiceCount: listed[0]!.length,
    });
    kernels.grower_begin(first, last, state);
  };
}

/** Returns a function that grows some trees of a round on this thread alone, one after the other. */
export const createLocalGrower = (context: BoostContext) =>
  createRoundCache(context, (ctx) => {
    const group = { state: ctx.arena.allocate(Grower.bytes), host: 0, workers: 1 };
    const begin = createTreeStarter(ctx, planCapacity(ctx.options, true), group);
    return (round: RoundParams & Range) => {
      for (let k = round.first; k < round.last; k++) {
        begin(round, k, k + 1);
        while (ctx.kernels.grower_run(0, budget, group.state) !== DONE) ctx.poll();
      }
    };
  });

type Exchanger = { readonly state: number; readonly isLeader: boolean };

/** Returns a function that queues the collective of a request, if it has one. The leader contributes the host's terms. */
function createExchange(ctx: BoostWorker, capacity: Capacity, { state, isLeader }: Exchanger) {
  const { arena, options } = ctx;
  const hosts = listSearchers(ctx, capacity);
  const hostColumns = listHostColumns(options, hosts);
  const hostCells = hostColumns.map((column) => options.offsets[column]! / 8);
  const [searchers, sparse] = [countSearchersBefore(hostColumns), options.sparse !== undefined];
  const read = viewStruct(arena, Grower, state).get;
  return (request: number): void => {
    if (request === REDUCE_HISTOGRAMS) {
      const [fills, terms] = [read('fillCount'), isLeader ? read('terms') : undefined];
      const [into, shards] = [read('reduced'), hostCells.map((cells) => fills * cells)];
      const reduction = { type: 'i64', length: shards.at(-1)!, terms, into, sparse } as const;
      if (hosts.length === 1) ctx.allReduce(reduction);
      else ctx.reduceScatter({ ...reduction, shards });
    } else if (request === GATHER_CANDIDATES) {
      const bytes = 2 * read('fillCount') * Split.bytes;
      ctx.allGather({
        at: read('hostCandidates'),
        shards: searchers.map((count) => count * bytes),
      });
    } else if (request === REDUCE_RESIDUALS) {
      const [into, length] = [read('residuals'), read('leafCount') * read('counters')];
      const terms = isLeader ? into : undefined;
      ctx.allReduce({ type: 'i64', length, terms, into, sparse: true });
    }
  };
}

/** Returns a function that grows a round's trees with all other workers, in as many stages of the push as that takes. */
export const createSharedGrower = (context: BoostWorker) =>
  createRoundCache(context, (ctx) => {
    const { kernels, options } = ctx;
    const { host, index, count } = locateWorker(ctx);
    // On one host, only the workers with a partition get a task.
    const workers = ctx.hosts.length > 1 ? count : Math.min(count, ctx.partitions);
    const state = ctx.buffers.growers.byteOffset + (options.blockRows ? growerBytes : 0);
    const capacity = planCapacity(options, false);
    const begin = index === 0 && createTreeStarter(ctx, capacity, { state, host, workers });
    const exchange = createExchange(ctx, capacity, { state, isLeader: index === 0 });
    return function growFrom(round: RoundParams, first = 0): void {
      const last = Math.min(options.outputs, first + capacity.trees);
      const resume = () => {
        let request = kernels.grower_run(index, budget, state);
        while (request === CONTINUE || (request === BARRIER && tryBarrier(ctx))) {
          ctx.poll();
          request = kernels.grower_run(index, budget, state);
        }
        exchange(request);
        if (request !== DONE) ctx.afterCollectives(resume);
        else if (last < options.outputs) ctx.afterCollectives(() => growFrom(round, last));
      };
      if (begin) begin(round, first, last);
      ctx.afterCollectives(resume);
    };
  });
