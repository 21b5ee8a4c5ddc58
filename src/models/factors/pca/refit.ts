// How an update compares two sets of components on validation rows (core/warm-start/limit-update.ts).
import { sumBy } from '../../../base/lists.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Session, TrainedModel } from '../../core/model.ts';
import type { Refit } from '../../core/warm-start/axes.ts';
import { evaluate, sumCodeSquares } from './codes.ts';
import type { PcaFacts } from './train.ts';

/** Variances below this share of the largest are rounding errors. */
const minVarianceRatio = 1e-5;

/** The mean negative log-likelihood of probabilistic PCA. The distance alone is 0 if there are as many components as columns. */
async function measureLogLoss(session: Session, trained: TrainedModel<PcaFacts>, rows: Samples) {
  const { nComponents, features } = trained.facts;
  const floor = minVarianceRatio * trained.facts.variances[0]!;
  const variances = trained.facts.variances.map((variance) => Math.max(floor, variance));
  const facts = { ...trained.facts, variances, whiten: true };
  const squares = await sumCodeSquares(session, { ...trained, facts }, rows);
  const { distance } = await evaluate(session, trained, rows);
  const rest = features - nComponents;
  const residual = rest && rest * Math.log(Math.max(floor, distance / rest));
  return Math.fround((squares / rows.rows + sumBy(variances, Math.log) + residual) / 2);
}

export const describeRefit = ({ model }: TrainedModel): Refit<PcaFacts> =>
  model === 'pca'
    ? { measureLoss: measureLogLoss, isLogLoss: true }
    : { readLoss: ({ distance }) => distance! };
