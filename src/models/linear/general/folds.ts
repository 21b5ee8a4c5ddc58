// Cross-validation of elastic-net with losses other than the squared one. It chooses λ, as a share of λmax, by the
// mean loss on the held-out rows.
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { lossOfNumber, type NumberLoss } from '../../metrics/losses.ts';
import { crossSplits } from '../../metrics/splits.ts';
import type { Learnt, Train } from '../../core/learnt.ts';
import type { Session, TrainRequest } from '../../core/model.ts';
import type { PathPoint, ValuesOf } from '../../core/options.ts';
import { countWeights } from '../../core/weighing.ts';
import type { elasticNetOptions } from '../lasso/options.ts';
import { checkParts, tryPart, type Tried } from '../shared/parts.ts';

type Values = ValuesOf<typeof elasticNetOptions>;
type Request = TrainRequest<Samples, Values>;

/** Default number of λ values. It is small, as every value needs a whole training in every fold. */
const usualPath = 12;

/** A share of λmax, with the mean loss on held-out rows and the standard error of this mean. */
type Judged = { readonly ratio: number; readonly error: number; readonly standardError: number };

/** Shares of λmax: a geometric sequence from 1 down to `pathRatio`. */
const ratiosOf = ({ path, pathRatio }: Values): readonly number[] => {
  const count = path === 0 ? usualPath : Math.max(2, path);
  return Array.from({ length: count }, (_, i) => pathRatio ** (i / (count - 1)));
};

/** The options that train with one λ. */
const single = (options: Values, lambdaRatio: number): Values => ({
  ...options,
  lambdaRatio,
  path: 0,
  folds: 0,
});

function judged(ratio: number, losses: readonly number[]): Judged {
  const error = losses.reduce((sum, loss) => sum + loss, 0) / losses.length;
  const squares = losses.reduce((sum, loss) => sum + (loss - error) ** 2, 0);
  const variance = squares / (losses.length - 1);
  return { ratio, error, standardError: Math.sqrt(variance / losses.length) };
}

/** The mean loss of the held-out rows. `weightAt`: the weight of each of them. */
function averageLoss(loss: NumberLoss, { truth, found }: Tried, weightAt: (i: number) => number) {
  let [sum, total] = [0, 0];
  found.values.forEach((predicted, i) => {
    sum += weightAt(i) * lossOfNumber(loss, truth[i]!, predicted);
    total += weightAt(i);
  });
  return sum / total;
}

/** Trains with the λ that cross-validation chooses. */
export async function trainByFolds(
  session: Session,
  request: Request,
  { loss, train }: { readonly loss: NumberLoss; readonly train: Train<Values> },
): Promise<Learnt> {
  const { data, options, seed } = request;
  const { folds, oneStandardError } = options;
  checkParts(session, data, `--folds with --loss ${options.loss}`);
  const splits = crossSplits({ rows: data.rows }, { folds, seed });
  const weights = countWeights(session.host.arena, data);
  const found: Judged[] = [];
  for (const ratio of ratiosOf(options)) {
    const asked = { request: { ...request, options: single(options, ratio) }, train };
    const losses: number[] = [];
    for (const split of splits) {
      const use = (tried: Tried) => averageLoss(loss, tried, (i) => weights?.[split.held[i]!] ?? 1);
      losses.push(await tryPart(session, asked, { split, use }));
    }
    found.push(judged(ratio, losses));
  }
  const best = found.reduce((least, one) => (one.error < least.error ? one : least));
  const most = best.error + (oneStandardError ? best.standardError : 0);
  const chosen = found.find(({ error }) => error <= most) ?? best;
  const learnt = await train(session, { ...request, options: single(options, chosen.ratio) });
  const { error, standardError } = chosen;
  session.say?.(`λ is ${shown(chosen.ratio)} of λmax, with a loss of ${shown(error)} on the folds`);
  const path = learnt.facts['path'] as readonly PathPoint[];
  const scored = path.map((point) => ({ ...point, error, standardError }));
  return { ...learnt, facts: { ...learnt.facts, path: scored } };
}

const shown = (value: number) => String(Number(value.toPrecision(3)));
