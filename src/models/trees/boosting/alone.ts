// Lets a worker grow whole trees by itself: with a single kernel if possible, otherwise by running the steps of the
// usual schedule locally. No worker waits for another, so small trees grow several times as fast.
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Context } from '../../../engine/program/program.ts';
import { roomAt } from './forest.ts';
import { growTrees } from './grow.ts';
import { openHistograms, placeSigns } from './histograms.ts';
import {
  boundsOf,
  growingBytes,
  growsWhole,
  leafLimit,
  teamBuffers,
  wholeHistograms,
  type BoostOptions,
} from './team.ts';
import { choicesOf } from './tree.ts';
import { boostRows, type Member, type Phase, type Turn, type WorkerState } from './worker.ts';
import type { Range } from '../../../base/ranges.ts';
import { getCategorySmoothing, getMinGain } from './loss.ts';

/** Trees [first, last) of a round. */
export type Trees = Turn & Range & { readonly kind: 'trees' };

/** Returns a function that grows tree k of a round by the steps of its schedule. */
function openSteps(team: Member): (k: number, turn: Turn) => void {
  const histograms = openHistograms(team);
  return (k, turn) => {
    const trees = { first: k, last: k + 1 };
    boostRows(team, { kind: 'roots', trees, first: 0, last: team.partitions });
    const steps = growTrees(team, histograms, { ...turn, trees });
    for (let step = steps.next([]); step.done !== true; step = steps.next([])) {
      for (const work of step.value) boostRows(team, work);
    }
  };
}

/** Work per kernel call, in cells added up or searched. It takes a few milliseconds. */
const budget = 5_000_000;

/**
 * Layout of the kernel's job struct. `noiseAt`: f64 index of the fields that follow boost_find's fields. `places`: i32
 * index of the sizes and addresses. `found`: i32 index of the result, the tree's node count and word count.
 * `minGainAt`: f64 index of the minimum gain, which the smoothing of categories follows.
 */
const [jobBytes, noiseAt, places, found, minGainAt] = [344, 17, 40, 69, 41];

/**
 * Returns a function that grows tree k of a round, and adds it to the scores. One kernel takes all steps of a tree
 * (assembly/trees/whole.ts), with the same bits as the schedule in grow.ts.
 */
function openWhole(ctx: Member): (k: number, turn: Turn) => void {
  const { arena, kernels, options, seed, state } = ctx;
  const { i32, f64 } = arena;
  const { rows, columns } = ctx.data as Samples;
  const { bins, kinds, cuts, sparse, outputs } = options;
  const [job, list] = [arena.allocate(jobBytes), arena.allocate(options.columns.length * 4)];
  const [signs, kept, leaves] = [placeSigns(ctx), wholeHistograms(ctx), leafLimit(ctx)];
  const growing = ctx.buffer('growing');
  const open = growing + 2 * options.leaves * growingBytes;
  const free = open + 2 * options.leaves * 4;
  return (k, { turn, scales, noise }) => {
    const choices = choicesOf(options, seed, turn * outputs + k).columns;
    const prior = turn === 0 ? arena.f32[ctx.buffer('prior') / 4 + k]! : 0;
    const tree = roomAt(ctx, k);
    i32.set(choices, list / 4);
    f64.set([1 / scales[0], 1 / scales[1], options.lambda, options.minLeaf], job / 8);
    f64.set(boundsOf(options), job / 8 + 4);
    f64.set([noise, options.rate, prior], job / 8 + noiseAt);
    f64.set([getMinGain(options.loss), getCategorySmoothing(options.loss)], job / 8 + minGainAt);
    i32.set(
      [
        rows,
        columns,
        options.width,
        options.cells,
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
      job / 4 + places,
    );
    kernels.boost_begin(job, kept);
    while (kernels.boost_grow(job, budget) === 1) ctx.poll();
    i32.copyWithin(tree.at, job / 4 + found, job / 4 + found + 2);
  };
}

/** A team of one worker, which has all rows. */
export type Alone = ReturnType<typeof openAlone>;

export function openAlone(
  ctx: Context<BoostOptions>,
  { worker, state }: { readonly worker: number; readonly state: WorkerState },
) {
  const { arena, kernels, options, data, seed, partitions, hosts } = ctx;
  const own = new Map(
    Object.entries(teamBuffers({ data, options, alone: true }, 1)).map(([name, bytes]) => {
      return [name, ctx.buffer(name) + worker * bytes];
    }),
  );
  const team: Member = {
    arena,
    kernels,
    options,
    data,
    seed,
    partitions,
    hosts,
    state,
    poll: ctx.poll,
    alone: true,
    workers: 1,
    worker: 0,
    buffer: (name) => own.get(name) ?? ctx.buffer(name),
    // This host has all rows.
    share: () => {},
  };
  const growOne = growsWhole(team) ? openWhole(team) : openSteps(team);
  return {
    /** Carries out a phase for all partitions. */
    run: (phase: Phase): void => boostRows(team, { ...phase, first: 0, last: partitions }),
    /** Grows trees, one after the other. */
    grow({ first, last, ...turn }: Omit<Trees, 'kind'>): void {
      for (let k = first; k < last; k++) growOne(k, turn);
    },
  };
}
