// Makes the scores of one-vs-rest machines comparable. Each machine has its own scale, so the likeliest class need not
// have the largest score. Softmax regression on the training rows' scores finds a map z ↦ zᵀM + m that corrects this.
// The map is folded into the weights, W ← WM, so the model stays a plain linear one.
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Session, TrainRequest } from '../../core/model.ts';
import { weightOf } from '../../core/prepare/sample-weights.ts';
import { fitScoreMap } from './calibrate.ts';
import type { SvmFacts } from '../shared/facts.ts';
import type { WeightAddresses } from '../shared/predict.ts';
import { computeMachineScores, scoreStride } from './scores.ts';

/** Addresses of the weights, and of the map from scores to probabilities (`calibration`, 0 if there is no map). */
type CalibratedAddresses = Omit<WeightAddresses, 'width'> & { readonly calibration: number };
type Request = Omit<TrainRequest<Samples>, 'options'>;

/** Minimum training error rate for fitting a map: below it, a map changes almost nothing. */
const minErrorRate = 0.01;
/** With more classes, fitting the map would take longer than training the machines. */
export const maxClasses = 32;

const canHaveMap = ({ classes }: Pick<Samples, 'classes'>) =>
  classes.length > 2 && classes.length <= maxClasses;

/** True if a map is worth fitting, given the machines' training error rate. */
export const shouldCouple = (errorRate: number): boolean => errorRate > minErrorRate;

/** True if the scores of a linear machine with these facts are those of a softmax. */
export const isCoupled = (
  facts: Pick<Samples, 'classes'> & Pick<SvmFacts, 'intercept' | 'isUncoupled'>,
  multiClass: unknown = 'coupled',
): boolean =>
  multiClass === 'coupled' && facts.intercept && canHaveMap(facts) && !facts.isUncoupled;

/** Extra memory for fitting the map: the scores, and the per-row state of softmax regression. */
export const estimateCouplingBytes = (data: Pick<Samples, 'rows' | 'classes'>): number =>
  canHaveMap(data) ? data.rows * (scoreStride(data.classes.length) * 12 + 40) : 0;

function createIdentityMap({ host: { arena } }: Session, K: number): number {
  const map = arena.allocate((K + 1) * K * 4);
  const cells = arena.f32.subarray(map / 4, map / 4 + (K + 1) * K).fill(0);
  for (let k = 0; k < K; k++) cells[k * (K + 1)] = 1;
  return map;
}

/**
 * Returns weights whose scores are comparable. If the machines were calibrated, the scores are log probabilities.
 * `costs`: the rows' sample weights times their class weights.
 */
export async function coupleMachines(
  session: Session,
  request: Request,
  addresses: CalibratedAddresses,
  costs: Samples['weights'],
): Promise<CalibratedAddresses> {
  const { data } = request;
  const { arena, kernels } = session.host;
  const { columns } = data;
  const K = data.classes.length;
  let map = addresses.calibration;
  if (map === 0) {
    const scores = {
      at: await computeMachineScores(session, data, { ...addresses, width: K }),
      width: K,
    };
    const sum = weightOf(data);

    map = await fitScoreMap(session, request, scores, {
      lambda: 1 / sum,
      ...(costs && { weights: { at: costs.at, total: data.rows, sum } }),
    });
  }
  const weights = arena.allocate((columns + 1) * K * 4);
  kernels.weights_map(columns, K, addresses.weights, addresses.intercept, map, weights);
  const calibration = addresses.calibration === 0 ? 0 : createIdentityMap(session, K);
  return { weights, intercept: weights + columns * K * 4, calibration };
}
