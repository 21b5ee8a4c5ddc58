// Lets a worker grow whole trees by itself: with a single kernel if possible, otherwise by the steps of grow.ts, as
// a group of one. No worker waits for another, so small trees grow several times as fast.
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Context } from '../../../engine/program/program.ts';
import { createGrowerCache } from './block-rounds.ts';
import { locateGrownTree } from './forest.ts';
import { createGrower, growTrees } from './grow.ts';
import type { Phase, RoundParams } from './phases.ts';
import { writeMonotoneSigns } from './search.ts';
import {
  leafBounds,
  growingNodeBytes,
  growsInKernel,
  leafLimit,
  localGrowerBuffers,
  kernelHistogramCount,
  type BoostOptions,
} from './worker-group.ts';
import { sampleColumns } from './tree.ts';
import { runWorkerPhase, type WorkerContext, type WorkerState } from './worker.ts';
import type { Range } from '../../../base/ranges.ts';
import { getCategorySmoothing, getMinGain } from './loss.ts';

/** Trees [first, last) of a round. */
export type TreesWork = RoundParams & Range & { readonly kind: 'trees' };

/** Returns a function that grows tree k of a round step by step. */
function createSteppedGrower(group: WorkerContext): (k: number, round: RoundParams) => void {
  const grower = createGrower(group, { first: 0, last: group.state.rows });
  return (k, round) => {
    const steps = growTrees(grower, { first: k, last: k + 1 }, round);
    while (steps.next().done !== true);
  };
}

/** Work per kernel call, in cells added up or searched. It takes a few milliseconds. */
const budget = 5_000_000;

/**
 * Layout of the kernel's job struct. `noiseAt`: f64 index of the fields that follow boost_find's fields. `fieldsAt`: i32
 * index of the sizes and addresses. `resultAt`: i32 index of the result, the tree's node count and word count.
 * `minGainAt`: f64 index of the minimum gain, which the smoothing of categories follows.
 */
const [jobBytes, noiseAt, fieldsAt, resultAt, minGainAt] = [344, 17, 40, 69, 41];
/** Byte offset of three addresses: the bins by column, the offsets of columns, and the padded histogram. */
const addressesAt = 304;

/**
 * Returns a function that grows tree k of a round, and adds it to the scores. One kernel takes all steps of a tree
 * (assembly/trees/grow-local.ts), with the same result as grow.ts.
 */
function createKernelGrower(ctx: WorkerContext): (k: number, round: RoundParams) => void {
  const { arena, kernels, options, seed, state } = ctx;
  const { i32, f64 } = arena;
  const { rows, columns } = ctx.data as Samples;
  const { bins, kinds, cuts, sparse, outputs } = options;
  const [job, list] = [arena.allocate(jobBytes), arena.allocate(options.columns.length * 4)];
  const [signs, histogramCount, leaves] = [
    writeMonotoneSigns(ctx),
    kernelHistogramCount(ctx),
    leafLimit(ctx),
  ];
  arena.u32.set([options.columnBins, options.offsetsAt, state.padded], (job + addressesAt) / 4);
  const growing = ctx.buffer('growing');
  const open = growing + 2 * options.leaves * growingNodeBytes;
  const free = open + 2 * options.leaves * 4;
  let listed: readonly number[] | undefined;
  return (k, { turn, scales, noise }) => {
    const choices = sampleColumns(options, seed, turn * outputs + k);
    const prior = turn === 0 ? arena.f32[ctx.buffer('prior') / 4 + k]! : 0;
    const tree = locateGrownTree(ctx, k);
    if (choices !== listed) i32.set((listed = choices), list / 4);
    f64.set([1 / scales[0], 1 / scales[1], options.lambda, options.minLeaf], job / 8);
    f64.set(leafBounds(options), job / 8 + 4);
    f64.set([noise, options.rate, prior], job / 8 + noiseAt);
    f64.set([getMinGain(options.loss), getCategorySmoothing(options.loss)], job / 8 + minGainAt);
    i32.set(
      [
        rows,
        columns,
        options.width,
        options.paddedCells,
        options.depth,
        leaves === Infinity ? 0 : leaves,
        outputs,
        k,
        bins,
        kinds,
        cuts,
        sparse?.starts ?? 0,
        sparse?.entries ?? 0,
        sparse?.usual ?? 0,
        state.codes,
        list,
        choices.length,
        signs,
        ctx.buffer('gradients') + k * rows * 8,
        ctx.buffer('scores'),
        ctx.buffer('order') + k * rows * 4,
        state.spare,
        growing,
        open,
        ctx.buffer('histograms'),
        free,
        tree.nodes * 4,
        tree.notes * 4,
        tree.words * 4,
      ],
      job / 4 + fieldsAt,
    );
    kernels.boost_begin(job, histogramCount);
    while (kernels.boost_grow(job, budget) === 1) ctx.poll();
    i32.copyWithin(tree.at, job / 4 + resultAt, job / 4 + resultAt + 2);
  };
}

type Member = { readonly worker: number; readonly state: WorkerState };

/** A group of one worker, which has all rows. */
function createLocalGroup(ctx: Context<BoostOptions>, { worker, state }: Member): WorkerContext {
  const { arena, kernels, options, data, seed, partitions, hosts } = ctx;
  const addresses = new Map(
    Object.entries(localGrowerBuffers(ctx)).map(([name, bytes]) => {
      return [name, ctx.buffer(name) + worker * bytes];
    }),
  );
  return {
    arena,
    kernels,
    options,
    data,
    seed,
    partitions,
    hosts,
    state,
    poll: ctx.poll,
    isLocal: true,
    workers: 1,
    worker: 0,
    buffer: (name) => addresses.get(name) ?? ctx.buffer(name),
    // This worker has all rows.
    share: () => {},
    reduceScatter: () => {},
    allGather: () => {},
    allReduce: ({ length, terms, into }) => arena.copy(into, terms as number, length * 8),
  };
}

export type LocalGrower = ReturnType<typeof createLocalGrower>;

export function createLocalGrower(ctx: Context<BoostOptions>, member: Member) {
  const [group, { partitions }] = [createLocalGroup(ctx, member), ctx];
  const getGrower = createGrowerCache(ctx, (roundCtx) => {
    const roundGroup = createLocalGroup(roundCtx, member);
    return (growsInKernel(roundGroup) ? createKernelGrower : createSteppedGrower)(roundGroup);
  });
  return {
    /** Carries out a phase for all partitions. */
    run: (phase: Phase): void => runWorkerPhase(group, phase, { first: 0, last: partitions }),
    /** Grows trees, one after the other. */
    grow({ first, last, ...round }: Omit<TreesWork, 'kind'>): void {
      for (let k = first; k < last; k++) getGrower(round)(k, round);
    },
  };
}
