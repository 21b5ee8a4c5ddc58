// Cross-validation of elastic-net with losses other than the squared one. It chooses λ, as a fraction of λmax, by the
// mean loss on the held-out rows.
import { sumBy } from '../../../base/lists.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { computeRowLoss, type RegressionLoss } from '../../metrics/losses.ts';
import type { Train } from '../../core/train/fit-result.ts';
import type { Session, TrainRequest } from '../../core/model.ts';
import type { OptionValues } from '../../core/options/options.ts';
import { countWeights } from '../../core/prepare/sample-weights.ts';
import type { elasticNetOptions } from '../lasso/options.ts';
import { muteSession } from '../../core/holdout/fold-model.ts';
import { runTrial } from '../../core/settings/trial.ts';
import type { Score } from '../../core/settings/winner.ts';
import { checkCanSplit, fitSplit, type SplitResult } from '../shared/fit-split.ts';
import { createInnerSplits } from '../../core/holdout/inner-splits.ts';
import type { RegressionFacts } from '../shared/facts.ts';
import { msg } from '../../../base/message.ts';

type Values = OptionValues<typeof elasticNetOptions>;
type Request = TrainRequest<Samples, Values>;

/** Default number of λ values. It is small, as every value needs a whole training in every fold. */
const defaultPathLength = 12;

/** Fractions of λmax: a geometric sequence from 1 down to `pathRatio`. */
const listLambdaRatios = ({ path, pathRatio }: Values): readonly number[] => {
  const count = path === 0 ? defaultPathLength : Math.max(2, path);
  return Array.from({ length: count }, (_, i) => pathRatio ** (i / (count - 1)));
};

/** The mean loss of the folds, and the standard error of this mean. */
function summarizeFolds(folds: readonly Score[]) {
  const loss = sumBy(folds, (fold) => fold.loss) / folds.length;
  const variance = sumBy(folds, (fold) => (fold.loss - loss) ** 2) / (folds.length - 1);
  return { loss, standardError: Math.sqrt(variance / folds.length) };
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

/** The best fraction of λmax, and its score. */
export async function crossValidate(
  session: Session,
  request: Request,
  {
    loss,
    train,
  }: { readonly loss: RegressionLoss; readonly train: Train<Values, RegressionFacts> },
) {
  const { data, options, randomState } = request;
  const { cv: folds, oneStandardError } = options;
  checkCanSplit(session, data, msg`--cv with --loss ${options.loss}`);
  const splits = createInnerSplits(session.host.arena, data, { folds, randomState });
  const weights = countWeights(session.host.arena, data);
  const candidates = listLambdaRatios(options);
  const { best, scored } = await runTrial(session, {
    name: 'lambda-path',
    candidates: () => [candidates],
    forkedData: data,
    folds: splits.length,
    score(own, alphaRatio: number, fold): Promise<Score> {
      const split = splits[fold]!;
      const single = { ...request, options: { ...options, alphaRatio, path: 0 } };
      const use = (result: SplitResult) => ({
        loss: averageLoss(loss, result, (i) => weights?.[split.holdout[i]!] ?? 1),
      });
      const muted = { ...muteSession(own), checkpointer: own.checkpointer };
      return fitSplit(muted, { request: single, train }, { split, use });
    },
    combine: summarizeFolds,
  });
  const maxLoss = best!.score.loss + (oneStandardError ? best!.score.standardError : 0);
  const { candidate: ratio, score } = scored.find((each) => each.score.loss <= maxLoss) ?? best!;
  session.say?.(
    `selected λ = ${formatShort(ratio)} × λmax, with cross-validation loss ${formatShort(score.loss)}`,
  );
  return { ratio, error: score.loss, standardError: score.standardError };
}

const formatShort = (value: number) => String(Number(value.toPrecision(3)));
