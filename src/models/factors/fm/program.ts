// Trains a factorization machine on the parameter server. A push reads the rows of its batch's features and sends their
// gradients; the owners of the rows apply AdaGrad. The arithmetic is in assembly/models/fm.ts.
import { encodeHoldout, type Holdout } from '../../core/inner-splits.ts';
import { callKernel } from '../../core/solver/buffers.ts';
import { defineSamples } from '../../custom/define.ts';
import type { Sums } from '../../custom/sums.ts';
import { chooseDamping, chooseSharedRate, type Staleness } from './staleness.ts';
import { countOutputs, type FmFacts } from './stored.ts';

export type FmSettings = Pick<FmFacts, 'rank' | 'mean' | 'deviation'> & {
  readonly passes: number;
  readonly batchSize: number;
  readonly learningRate: number;
  readonly interceptRate: number;
  /** The factors start in ± this. */
  readonly initialScale: number;
  readonly initialIntercept: readonly number[];
  /** The arguments of `fm_penalties`. */
  readonly penalty: Readonly<Record<'root' | 'constant' | 'linear' | 'counts', number>>;
  readonly holdout: Holdout;
  /** The mean of ‖x‖². */
  readonly squaredNorm: number;
  readonly affordsRevision: boolean;
  readonly cacheRows: number | undefined;
};

const getSettings = ({ options }: { readonly options: object }) =>
  options as FmSettings & Staleness;

const adagrad = (learningRate: number, initialAccumulator = 1) =>
  ({ kind: 'adagrad', learningRate, initialAccumulator }) as const;

/** True if an epoch has lowered the validation loss by less than 0.01 %. False without validation rows. */
export const hasStalled = (now: Sums, before: Sums): boolean =>
  now['heldOutLoss']! > 0.9999 * before['heldOutLoss']!;

export const fmProgram = defineSamples({
  name: 'fm',
  batch: (setup) => getSettings(setup).batchSize / setup.partitions,
  tables(setup) {
    const { rank, learningRate, interceptRate, initialScale, initialIntercept, cacheRows } =
      getSettings(setup);
    const { batchSize, delay, affordsRevision } = getSettings(setup);
    const outputs = countOutputs(setup.data);
    // Starting from a batch's typical curvature keeps the intercept's stale steps from oscillating.
    const curvature = (1 + delay) * batchSize * (setup.data.classes.length > 0 ? 0.05 : 1);
    const uniform = Array.from({ length: outputs * (rank + 1) }, (_, column) =>
      column % (rank + 1) < rank ? initialScale : 0,
    );
    return [
      {
        name: 'embeddings',
        rows: setup.data.columns,
        columns: uniform.length,
        access: 'rows',
        optimizer:
          affordsRevision && setup.partitions > 1
            ? { kind: 'adarevision', learningRate }
            : adagrad(learningRate),
        encoding: 'bf16',
        initial: { uniform },
        ...(cacheRows !== undefined && { cacheRows }),
      },
      {
        name: 'intercept',
        rows: 1,
        columns: uniform.length,
        optimizer: adagrad(interceptRate, 1 + curvature ** 2),
        initial: () => uniform.map((_, column) => initialIntercept[column] ?? 0),
      },
    ];
  },
  reads: 'features',
  push(ctx) {
    const settings = getSettings(ctx);
    const { rank, mean, deviation, penalty, holdout } = settings;
    const outputs = countOutputs(ctx.data);
    const { root, constant, linear, counts } = penalty;
    const batch = ctx.batch();
    const { features, featureCount } = batch;
    const [embeddings, intercept] = [ctx.table('embeddings'), ctx.table('intercept')];
    const [penalties, totals] = [
      ctx.array('f32', 2 * featureCount).byteOffset,
      ctx.array('f64', 7),
    ];
    ctx.kernels.fm_penalties(featureCount, root, constant, linear, features, counts, penalties);
    const operands = {
      rank,
      classes: ctx.data.classes.length,
      mean,
      deviation,
      penalties,
      rowBytes: embeddings.rowBytes,
      table: embeddings.at,
      intercept: intercept.at,
      gradient: embeddings.incRows(features, featureCount),
      interceptGradient: intercept.incRange(0, 1),
      totals,
      work: ctx.array('f32', outputs * (2 * rank + 3)),
      sharedRate: chooseSharedRate(settings),
      ...encodeHoldout(holdout, ctx.seed, batch.first),
    };
    callKernel(ctx, 'fm_gradient', operands, batch);
    if (settings.unseenBatches > 0 && featureCount > 0) {
      const rowLength = ctx.arena.i32[batch.rowStart / 4 + batch.rows]! / batch.rows;
      const damping = chooseDamping(
        settings,
        { rows: ctx.data.rows, rowLength },
        totals.subarray(4),
      );
      callKernel(
        ctx,
        'fm_damp',
        { ...damping, count: featureCount, outputs, features, counts },
        operands,
      );
    }
    const [loss = 0, rows = 0, heldOutLoss = 0, heldOutRows = 0] = totals;
    ctx.sum({ loss, rows, heldOutLoss, heldOutRows });
  },
  stop: hasStalled,
});
