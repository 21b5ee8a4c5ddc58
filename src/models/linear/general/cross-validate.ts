// Cross-validation of elastic-net with losses other than the squared one. It chooses λ, as a fraction of λmax, by the
// mean loss on the held-out rows.
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { computeRowLoss, type RegressionLoss } from '../../metrics/losses.ts';
import type { FitResult, Train } from '../../core/train/fit-result.ts';
import type { Session, TrainRequest } from '../../core/model.ts';
import type { OptionValues } from '../../core/options/options.ts';
import { countWeights } from '../../core/prepare/sample-weights.ts';
import type { elasticNetOptions } from '../lasso/options.ts';
import { runMutedTrial } from '../../core/holdout/fold-model.ts';
import { checkCanSplit, fitSplit, type SplitResult } from '../shared/fit-split.ts';
import { createInnerSplits } from '../../core/holdout/inner-splits.ts';
import type { RegressionFacts } from '../shared/facts.ts';
import { msg } from '../../../base/message.ts';

type Values = OptionValues<typeof elasticNetOptions>;
type Request = TrainRequest<Samples, Values>;

/** Default number of λ values. It is small, as every value needs a whole training in every fold. */
const defaultPathLength = 12;

/** A fraction of λmax, with the mean loss on held-out rows and the standard error of this mean. */
type CvScore = { readonly ratio: number; readonly error: number; readonly standardError: number };

/** Fractions of λmax: a geometric sequence from 1 down to `pathRatio`. */
const listLambdaRatios = ({ path, pathRatio }: Values): readonly number[] => {
  const count = path === 0 ? defaultPathLength : Math.max(2, path);
  return Array.from({ length: count }, (_, i) => pathRatio ** (i / (count - 1)));
};

const singleLambdaOptions = (options: Values, alphaRatio: number): Values => ({
  ...options,
  alphaRatio,
  path: 0,
  cv: 0,
});

function summarizeLosses(ratio: number, losses: readonly number[]): CvScore {
  const error = losses.reduce((sum, loss) => sum + loss, 0) / losses.length;
  const squares = losses.reduce((sum, loss) => sum + (loss - error) ** 2, 0);
  const variance = squares / (losses.length - 1);
  return { ratio, error, standardError: Math.sqrt(variance / losses.length) };
}

/** The weighted mean loss of the held-out rows. */
function averageLoss(
  loss: RegressionLoss,
  { truth, predictions: predicted }: SplitResult,
  rowWeight: (i: number) => number,
) {
  let [sum, total] = [0, 0];
  predicted.values.forEach((value, i) => {
    sum += rowWeight(i) * computeRowLoss(loss, truth[i]!, value);
    total += rowWeight(i);
  });
  return sum / total;
}

export async function trainWithCrossValidation(
  session: Session,
  request: Request,
  {
    loss,
    train,
  }: { readonly loss: RegressionLoss; readonly train: Train<Values, RegressionFacts> },
): Promise<FitResult<RegressionFacts>> {
  const { data, options, seed } = request;
  const { cv: folds, oneStandardError } = options;
  checkCanSplit(session, data, msg`--cv with --loss ${options.loss}`);
  const splits = createInnerSplits(session.host.arena, data, { folds, seed });
  const weights = countWeights(session.host.arena, data);
  const scores: CvScore[] = [];
  for (const ratio of listLambdaRatios(options)) {
    const foldInput = {
      request: { ...request, options: singleLambdaOptions(options, ratio) },
      train,
    };
    const losses: number[] = [];
    for (const [fold, split] of splits.entries()) {
      const use = (result: SplitResult) =>
        averageLoss(loss, result, (i) => weights?.[split.holdout[i]!] ?? 1);
      const fitFold = (own: Session) => fitSplit(own, foldInput, { split, use });
      losses.push(await runMutedTrial(session, `λ ${ratio}, fold ${fold}`, fitFold));
    }
    scores.push(summarizeLosses(ratio, losses));
  }
  const best = scores.reduce((min, score) => (score.error < min.error ? score : min));
  const maxError = best.error + (oneStandardError ? best.standardError : 0);
  const chosen = scores.find(({ error }) => error <= maxError) ?? best;
  const fitResult = await train(session, {
    ...request,
    options: singleLambdaOptions(options, chosen.ratio),
  });
  const { error, standardError } = chosen;
  session.say?.(
    `selected λ = ${formatShort(chosen.ratio)} × λmax, with cross-validation loss ${formatShort(error)}`,
  );
  const { path } = fitResult.facts;
  const scored = path.map((point) => ({ ...point, error, standardError }));
  return { ...fitResult, facts: { ...fitResult.facts, path: scored } };
}

const formatShort = (value: number) => String(Number(value.toPrecision(3)));
