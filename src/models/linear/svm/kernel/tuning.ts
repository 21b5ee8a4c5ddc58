// Tunes γ and C of svm --kernel rbf by the error rate on a quarter of a sample of the rows.
import { throwConfigError } from '../../../../base/errors.ts';
import { msg } from '../../../../base/message.ts';
import type { Samples } from '../../../../engine/dataset/dataset.ts';
import { createInnerSplits } from '../../../core/holdout/inner-splits.ts';
import { pickSampleRows } from '../../../core/holdout/row-sample.ts';
import { takeSamples } from '../../../core/holdout/subset.ts';
import type { Session, TrainRequest } from '../../../core/model.ts';
import type { OptionValues } from '../../../core/options/options.ts';
import { computeScales } from '../../../core/parallel/moments.ts';
import type { Scaling } from '../../../core/parallel/points.ts';
import { multiplyFloats, requireResolvedRows } from '../../../core/prepare/range-factor.ts';
import type { Resolver } from '../../../core/settings/resolver.ts';
import { computeMeanAndStdDev } from '../../../core/parallel/moments.ts';
import { getReplayed } from '../../../core/settings/settings.ts';
import { runTrial } from '../../../core/settings/trial.ts';
import { resampleSamples } from '../../../resample.ts';
import { getDefaultC } from '../../shared/default-penalty.ts';
import { invertPenalty } from '../../shared/inverse-penalty.ts';
import type { svmOptions } from '../options.ts';
import {
  computeRbfFeatures,
  resolveGamma,
  toPointGamma,
  whiten,
  type SvmRequest,
} from './machine.ts';
import { drawLandmarks, sumCentredSquares } from './landmarks.ts';

type Request = TrainRequest<Samples, OptionValues<typeof svmOptions>>;

/** Number of rows and of landmarks in the trial. */
export const tuningSizes = { rows: 2000, landmarks: 200 } as const;
/** The candidates: γ times the rows' total variance, and C as a multiple of its default. */
const grid = { widths: [1, 3, 9], factors: [1, 10] } as const;
/** A tighter gap hardly changes held-out scores. */
const tol = 0.05;

/** The rows and landmarks of the trial, and the mean squared distance of the standardized rows from their centre. */
async function splitSample(session: Session, { data, randomState }: Request, scaling: Scaling) {
  const { arena } = session.host;
  const count = Math.min(data.rows, tuningSizes.rows);
  const sample = takeSamples(arena, data, pickSampleRows(arena, data, count));
  const split = createInnerSplits(arena, sample, { share: 0.25, randomState })[0]!;
  const train = takeSamples(arena, sample, split.train);
  const draw = (rows: Samples, maxCount: number) =>
    drawLandmarks(session, rows, { scaling, randomState, maxCount });
  const landmarks = await draw(train, tuningSizes.landmarks);
  // Rows that stand for the weighted ones: for the variance, and for the scores.
  const typical = resampleSamples(arena, train, tuningSizes.rows);
  const holdout = resampleSamples(
    arena,
    takeSamples(arena, sample, split.holdout),
    tuningSizes.rows,
  );
  const drawn = typical === train ? landmarks : await draw(typical, tuningSizes.rows);
  const squares = sumCentredSquares(session, drawn);
  return {
    train,
    holdout,
    landmarks,
    variance: squares / Math.max(1, drawn.rows.rows) / (scaling.rangeFactor ?? 1) ** 2 || 1,
  };
}

type Tuner = {
  readonly resolver: Resolver<Pick<Request['options'], 'C' | 'gamma'>>;
  /** Trains a linear machine, and scores it on `rows`. */
  measureAccuracy(session: Session, training: SvmRequest, rows: Samples): Promise<number>;
};

/** Chooses those of γ and C that are open. Returns the scaling of the columns. */
export async function resolveKernel(session: Session, request: Request, tuner: Tuner) {
  const { data, options } = request;
  if (session.world.size > 1)
    throwConfigError(msg`--kernel rbf does not support distributed training: use one host`);
  const { arena } = session.host;
  const { scales, means, rangeFactor } = await computeScales(session, data, options.standardize);
  await requireResolvedRows(session, data, rangeFactor);
  const inRange = multiplyFloats(arena, scales, data.columns, rangeFactor);
  const scaling = { centres: means, scales: inRange, rangeFactor };
  const spread = options.standardize
    ? 1
    : (await computeMeanAndStdDev(session, data)).totalVariance;
  if (tuner.resolver.followUnits({ C: getDefaultC(data), gamma: 1 / (spread || 1) }))
    tuner.resolver.reopen();
  const fixedC = tuner.resolver.fixed.C ?? (options.lambda && invertPenalty(data, options.lambda));
  if (options.gamma !== undefined && fixedC !== undefined) return scaling;
  const mark = arena.mark();
  const fixedGamma = await resolveGamma(session, request, scaling);
  const { train, holdout, landmarks, variance } = await splitSample(session, request, scaling);
  const firstWidth = getReplayed(request, 'firstWidth');
  const widths = typeof firstWidth === 'number' ? [firstWidth, ...grid.widths] : grid.widths;
  const gammas = fixedGamma ? [fixedGamma] : widths.map((width) => width / variance);
  const Cs = fixedC ? [fixedC] : grid.factors.map((factor) => factor * getDefaultC(data));
  const { best } = await runTrial(session, {
    name: 'rbf-grid',
    async *candidates() {
      for (const gamma of gammas) {
        const whitened = await whiten(session, landmarks, toPointGamma(gamma, scaling));
        const features = await computeRbfFeatures(session, train, whitened);
        const scored = await computeRbfFeatures(session, holdout, whitened);
        for (const C of Cs) yield { gamma, C, features, scored };
      }
    },
    async score(own, { C, features, scored }) {
      const plain = { ...options, lambda: invertPenalty(train, C), calibrationFolds: 0 };
      const training = { ...request, data: features, options: plain, tol };
      return { loss: 1 - (await tuner.measureAccuracy(own, training, scored)) };
    },
    checkpointKey: (index) => ({ name: `rbf ${index}`, isInSeries: true }),
  });
  arena.release(mark);
  const { gamma, C } = best!.candidate;
  tuner.resolver.acceptTrial('rbf-grid', { ...(!fixedGamma && { gamma }), ...(!fixedC && { C }) });
  return scaling;
}
