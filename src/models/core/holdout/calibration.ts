// Calibrates prediction intervals by cross-validation, on any number of hosts, which must all call these functions.
// A model plans the folds, predicts each without having trained on it, and passes the errors to the rule in conformal.ts.
import { runCooperatively } from '../../../base/run-cooperatively.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { RegressionLoss } from '../../metrics/losses.ts';
import { filterRowsInSteps } from '../../splits/attributes.ts';
import type { Session } from '../model.ts';
import { concatHosts, scanHosts } from '../parallel/host-scan.ts';
import { countLocalRows } from '../parallel/rows.ts';
import { computeErrorScale, type ErrorInterval } from '../predict/error-interval.ts';
import { readLabels } from '../prepare/read-labels.ts';
import { countEqualRows, countWeights } from '../prepare/sample-weights.ts';
import { boundErrors, checkLevel } from './conformal.ts';
import { countDependentUnits, findCopyGroups, planHoldout } from './inner-splits.ts';

const maxFolds = 5;
/** Folds are added until this many of their rows are expected outside the interval. */
const wantedMisses = 20;

/** `held` and `fold` are those of a `Holdout`. `rows`: this host's held-out rows. */
export type CalibrationFold = Readonly<Record<'held' | 'fold', number>> & {
  readonly rows: Int32Array;
};

const filterRows = (count: number, test: (row: number) => boolean) =>
  runCooperatively(filterRowsInSteps(count, test), undefined);

/** The rows whose error is not NaN. */
export const findHeldOut = (errors: Float64Array): Promise<Int32Array> =>
  filterRows(errors.length, (row) => !Number.isNaN(errors[row]));

/** Groups go before times, as in every inner split. */
export const isSplitByTime = ({ times, groups }: Samples): boolean =>
  times !== undefined && groups === undefined;

/**
 * As many of five folds as hold `minRows` rows, and enough for the level. With times, they begin at the latest period.
 * @throws ERR_CONFIG if the rows are too few for the level
 */
export async function planCalibration(
  session: Session,
  data: Samples,
  {
    percent,
    minRows,
    randomState,
  }: Readonly<Record<'percent' | 'minRows' | 'randomState', number>>,
): Promise<readonly CalibrationFold[]> {
  const { arena } = session.host;
  const independent = await countEqualRows(session, data);
  checkLevel(percent, { rows: data.rows, independent });
  const units = (await countDependentUnits(session, data)) ?? data.rows;
  const count = Math.min(maxFolds, units);
  const rowWorth = Math.min(independent, isSplitByTime(data) ? Infinity : units) / data.rows;
  let missing = Math.max(minRows, wantedMisses / (1 - percent / 100));
  const folds: CalibrationFold[] = [];
  for (let fold = count - 1; fold >= 0 && missing > 0; fold--) {
    const [mark, held] = [arena.mark(), 1 / count];
    const holdout = { held, heldFrom: undefined, fold, randomState };
    const at = (await planHoldout(session, data, holdout)).heldMask! + data.first;
    const rows = await filterRows(countLocalRows(data), (row) => arena.u8[at + row] === 1);
    arena.release(mark);
    const [size = 0] = (await scanHosts(session.world, 1, (sums) => (sums[0]! += rows.length)))
      .total;
    // Equal times can leave a period empty.
    if (size > 0) folds.push({ held, fold, rows });
    missing -= size * rowWorth;
  }
  return folds;
}

/** The share of a label by which sums of float32 may miss it, with a wide margin. */
const roundingShare = 2 ** -17;

/**
 * The errors of this host's rows, in the unit of `computeErrorScale`; NaN where `values` is. The final model rounds otherwise
 * than a fold's, so a smaller error counts as that of rounding, with either sign.
 */
export function measureErrors(
  { host }: Session,
  data: Samples,
  { values, loss }: { readonly values: Float64Array; readonly loss: RegressionLoss | undefined },
): Float64Array {
  const labels = readLabels(host.arena, data);
  return values.map((value, row) => {
    const [error, min] = [labels[row]! - value, roundingShare * Math.abs(labels[row]!)];
    const sign = (data.first + row) % 2 === 0 ? 1 : -1;
    return (Math.abs(error) < min ? sign * min : error) / computeErrorScale(loss, value);
  });
}

/** True if the model predicts the labels as they are, and none is negative. */
export async function areLabelsNonNegative({ host, world }: Session, data: Samples) {
  if (data.labelOffset !== undefined || data.hasResidualLabels) return false;
  const hasNegative = readLabels(host.arena, data).some((label) => label < 0);
  return (await scanHosts(world, 1, (sums) => (sums[0]! += Number(hasNegative)))).total[0] === 0;
}

/**
 * `errors`: for each of this host's rows, in units of their expected size; NaN if it was not held out.
 * @throws ERR_CONFIG if the rows are too few for the level
 */
export async function calibrateInterval(
  session: Session,
  data: Samples,
  options: {
    readonly errors: Float64Array;
    readonly percent: number;
    readonly isNonNegative: boolean;
  },
): Promise<ErrorInterval> {
  const { errors, percent, isNonNegative } = options;
  const held = await findHeldOut(errors);
  const gather = (values: Float64Array) =>
    concatHosts(
      session.world,
      new Float64Array(held.length).map((_, i) => values[held[i]!]!),
    );
  const weights = countWeights(session.host.arena, data);
  const groups = data.groups ?? (await findCopyGroups(session, data));
  const heldOut = {
    errors: await gather(errors),
    weights: weights && (await gather(weights)),
    groups:
      groups &&
      (await concatHosts(
        session.world,
        held.map((row) => groups[row]!),
      )),
  };
  const bounds = await runCooperatively(boundErrors(heldOut, percent), undefined);
  return { percent, ...bounds, ...(isNonNegative && { isNonNegative }) };
}
