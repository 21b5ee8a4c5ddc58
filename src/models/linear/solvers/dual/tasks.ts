// Tasks that run once for each problem and partition, and those that both schedules use.
import { upTo } from '../../../../base/lists.ts';
import { hostOfWorker, rangeItems } from '../../../core/parallel/phases.ts';
import { callKernel } from '../../../core/solver/buffers.ts';
import { addSums, type TaskSteps, type Sums } from '../../../core/solver/solver.ts';
import {
  countSlotBytes,
  dualsPiece,
  solver,
  viewIntercepts,
  viewWeights,
  type Driver,
  type Worker,
} from './layout.ts';
import { clearDuals, exportDuals, measureRows, prepareOperands } from './rows.ts';
import { resetWeights } from './state.ts';

/** With a single replica on a single host, the threads divide the problems instead of the partitions. */
const dividesProblems = ({ partitions, hosts }: Driver | Worker) =>
  partitions === 1 && hosts.length === 1;

/** The task takes an argument for each problem, and returns each problem's sums over the partitions. */
export function defineProblemTask<Argument, Result extends Sums>(
  name: string,
  run: (ctx: Worker, argument: Argument, partition: number) => Result,
) {
  const call = solver.workerTask(name, {}, (ctx, range, all: readonly Argument[]) =>
    rangeItems(range).map((i) =>
      dividesProblems(ctx) ? [run(ctx, all[i]!, 0)] : all.map((argument) => run(ctx, argument, i)),
    ),
  );
  return function* (ctx: Driver, all: readonly Argument[]): TaskSteps<readonly Result[]> {
    if (all.length === 0) return [];
    if (dividesProblems(ctx)) {
      const byProblem = Object.setPrototypeOf({ partitions: all.length }, ctx) as Driver;
      return (yield* call(byProblem, all)).flatMap((replies) => replies.map(([sums]) => sums!));
    }
    const partitions = (yield* call(ctx, all)).flat();
    return all.map((_, i) => addSums(partitions.map((sums) => sums[i]!)));
  };
}

/** Allocates the duals, and sums the rows' moments. */
export const openPartitions = solver.task(
  'moments',
  { sums: 'stiffness', sparse: true },
  (ctx, { index, scan, term }) => {
    const { slots, replicas, isRegression } = ctx.shape;
    ctx.pieces(dualsPiece).make(index, slots * countSlotBytes(ctx.shape, index));
    const operands = {
      ...prepareOperands(ctx, 0),
      isRegression,
      stiffness: replicas > 1 ? term : null,
    };
    scan(({ count, directory, weights: costs }) => {
      callKernel(ctx, 'dual_moments', { count, directory, costs }, operands);
    });
    const [norms = 0, costs = 0, labels = 0, costSquares = 0] = operands.sums;
    return { norms, costs, labels, costSquares };
  },
);

/** This worker's index among those of its host that run a task, and their number. */
export function locateOnHost(ctx: Worker) {
  const { first, last } = ctx.hosts[hostOfWorker(ctx, ctx.worker)]!;
  const members = ctx.hosts.length > 1 ? last - first : Math.min(last, ctx.partitions);
  return { member: ctx.worker - first, members };
}

/** Fills the slots with the problems from `first` on: duals of 0, and the initial weights. */
export const loadProblems = solver.workerTask(
  'load',
  {},
  (ctx, range, { first, intercept }: Readonly<Record<'first' | 'intercept', number>>) => {
    const { shape, kernels, options } = ctx;
    const { d, classes, outputs, width } = shape;
    const { from } = options;
    for (const problem of upTo(shape.slots).map((slot) => first + slot)) {
      for (const partition of rangeItems(range)) clearDuals(ctx, { problem, partition });
      if (locateOnHost(ctx).member > 0) continue;
      resetWeights(ctx, problem, from ? 0 : intercept);
      if (from === undefined) continue;
      const w = viewWeights(ctx, problem);
      kernels.dual_copy(d, classes, outputs, from.weights + problem * 4, width, w.byteOffset);
      if (from.intercept === 0 || !options.fitIntercept) continue;
      ctx.arena.copy(
        viewIntercepts(shape, w).byteOffset,
        from.intercept + problem * 4,
        classes * 4,
      );
    }
  },
);

type Measurement = { readonly problem: number; readonly limit: number; readonly atZero: boolean };

export const sumRows = defineProblemTask(
  'measure',
  (ctx, { problem, limit, atZero }: Measurement, partition) =>
    measureRows(
      ctx,
      { problem, partition },
      { limit, w: atZero ? null : viewWeights(ctx, problem) },
    ),
);

export const keepDuals = defineProblemTask('keep-duals', (ctx, problem: number, partition) => {
  exportDuals(ctx, { problem, partition }, ctx.options.multipliers!);
  return {};
});

const sendWeights = solver.task('send', {}, (ctx) => ctx.shareArray(ctx.buffers.weights));

/** Brings the weights to the driver's host. Only a single replica on another host has to send them. */
export function* gatherWeights(ctx: Driver): TaskSteps<void> {
  if (ctx.partitions === 1 && ctx.hosts.length > 1) yield* sendWeights(ctx);
}

/** Every host copies the weights of some problems to its solution. `atZero`: it first clears them. */
export const keepWeights = solver.workerTask(
  'keep',
  {},
  (
    ctx,
    _,
    { problems, atZero }: { readonly problems: readonly number[]; readonly atZero: boolean },
  ) => {
    const { d, classes, width, outputs } = ctx.shape;
    if (locateOnHost(ctx).member > 0) return;
    for (const problem of problems) {
      ctx.poll();
      if (atZero) resetWeights(ctx, problem, 0);
      const to = ctx.buffers.solution.byteOffset + problem * 4;
      ctx.kernels.dual_copy(
        d + 1,
        classes,
        width,
        viewWeights(ctx, problem).byteOffset,
        outputs,
        to,
      );
    }
  },
);
