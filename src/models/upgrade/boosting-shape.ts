// The trees that boosting chose in 1.0.0 and 1.1.0, whose defaults changed gradually with the size of the data. The winner of a
// finished trial follows from the losses in the checkpoint.
import { upTo } from '../../base/lists.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import {
  countTrialFolds,
  findBestStep,
  type ValidationCurve,
} from '../core/holdout/trial-folds.ts';
import type { Session } from '../core/model.ts';
import { hasLogLink } from '../core/options/regression-loss.ts';
import { countEffectiveRows } from '../core/prepare/sample-weights.ts';
import type { Options } from '../trees/boosting/options.ts';
import type { OldCheckpoint, Upgrader } from './upgrade.ts';

export type Request = Parameters<Upgrader<Samples, Options>>[1];
type Shape = ReturnType<typeof chooseUsualShape> & { readonly minChildWeight?: number };
type Fold = {
  readonly nIter: number;
  readonly objective: number;
  readonly curve: ValidationCurve;
};

/** How far a size is on its way from `limit` (0) to twice that (1). */
const ramp = (size: number, limit: number) => Math.min(1, Math.max(0, size / limit - 1));
const interpolate = (from: number, to: number, share: number) => (1 - share) * from + share * to;

const fitTreeSize = (leaves: number) => ({
  maxDepth: Math.ceil(Math.log2(Math.round(leaves))),
  leafLimit: Math.round(leaves),
});

const isSizeOpen = ({ maxDepth, maxLeaves, task }: Options) =>
  task !== 'ranking' && maxDepth === undefined && maxLeaves === 0;

export const chooseSampledShare = (data: Samples) => Math.min(0.6, Math.max(0.2, 6 / data.columns));

export function chooseUsualShape({ data, options }: Request) {
  const size = ramp(countEffectiveRows(data), 10_000);
  const isSampled = data.classes.length > 0 && options.maxFeatures === undefined;
  const share = interpolate(chooseSampledShare(data), 1, size);
  const colsampleBytree = isSampled && isSizeOpen(options) ? share : 1;
  const treeSize: Partial<ReturnType<typeof fitTreeSize>> = isSizeOpen(options)
    ? fitTreeSize(interpolate(32, 64, size))
    : {};
  return { ...treeSize, colsampleBytree };
}

function planTrial(request: Request, usual: Shape, folds: number) {
  const { data, options, maxIter = Infinity } = request;
  const { evalMetric, nEstimators, earlyStopping, learningRate } = options;
  const rows = countEffectiveRows(data);
  const size = evalMetric === 'loss' ? ramp(rows, 10_000) : 0;
  const faded = nEstimators === undefined ? ramp(rows, 100_000) : Math.min(1, 2 * size);
  const fade = evalMetric === 'loss' && earlyStopping !== true ? faded : 0;
  const cells = data.rows * data.columns * Math.max(1, data.classes.length);
  const cost = Math.max(size, ramp(cells, 500_000));
  const { leafLimit: leaves = 0, colsampleBytree: share } = usual;
  const alternatives = [
    isSizeOpen(options) &&
      (folds === 1 || data.rows > 256) &&
      fitTreeSize(interpolate(256, leaves, cost)),
    options.colsampleBytree === undefined &&
      share < 1 && { colsampleBytree: interpolate(1, share, cost) },
  ].flatMap((change) => (change && cost < 1 ? [change] : []));
  const leafRows = interpolate(20, 1, fade) * (data.weights?.unit ?? 1);
  const coarse = data.classes.length === 0 &&
    isSizeOpen(options) &&
    options.minChildWeight === undefined && {
      ...fitTreeSize(leaves),
      leafLimit: Math.round(interpolate(16, leaves, fade)),
      ...(!hasLogLink(options.loss) && { minChildWeight: leafRows }),
    };
  const most = nEstimators ?? Math.round(interpolate(500, 200, size));
  const turns = Math.min(most, maxIter);
  const speedup = interpolate(1, Math.max(1, Math.min(3, 0.3 / learningRate)), size);
  const countRounds = (steps: number) =>
    Math.round(interpolate(Math.min(turns, steps * speedup), turns, fade));
  return { alternatives, coarse, most, turns, countRounds };
}

/** The settings that the trial of a target has chosen; undefined if it has not finished. */
export async function readTrialWinner(session: Session, request: Request, old: OldCheckpoint) {
  const folds = request.options.evalMetric === 'loss' ? await countTrialFolds(session, request) : 1;
  const usual = chooseUsualShape(request);
  const { alternatives, coarse, most, turns, countRounds } = planTrial(request, usual, folds);
  const name = (index: number, fold: number) => `shape ${index}${folds > 1 ? ` fold ${fold}` : ''}`;
  // The first fold is a run of the training, and the others follow it.
  const run = old.trials.filter((trial) => trial.name === name(0, 0))[request.targetIndex]?.run;
  const score = (index: number, shape: Shape) => {
    const results = upTo(folds).flatMap((fold) => {
      const at = run! + Math.sign(index + fold);
      const trial = old.trials.find((each) => each.run === at && each.name === name(index, fold));
      return trial ? [trial.result as Fold] : [];
    });
    if (results.length < folds) return undefined;
    const { steps, loss } =
      folds > 1
        ? findBestStep(results.map(({ curve }) => curve))
        : { steps: results[0]!.nIter, loss: results[0]!.objective };
    return { shape, loss, rounds: countRounds(steps) };
  };
  const first = score(0, usual);
  if (first === undefined) return undefined;
  let best = first;
  const triesCoarse = coarse && (alternatives.length > 0 || first.rounds < 0.95 * turns);
  for (const [i, change] of [...alternatives, ...(triesCoarse ? [coarse] : [])].entries()) {
    const next = score(i + 1, { ...best.shape, ...change });
    if (next === undefined) return undefined;
    if (next.loss < (change === coarse ? 1.005 : 1) * best.loss) best = next;
  }
  // The trial had a run number, and another winner than the usual shape skipped one.
  const skippedRuns = best === first ? 1 : 2;
  return {
    ...best.shape,
    earlyStopping: true,
    nEstimators: most,
    rounds: best.rounds,
    skippedRuns,
  };
}
