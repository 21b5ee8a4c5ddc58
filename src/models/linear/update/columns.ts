// What the earlier rows say about each weight of a linear model: the diagonal of their Hessian, in centred columns.
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { FeatureStats, Session, TrainedModel } from '../../core/model.ts';
import {
  computeMoments,
  constantTolerance,
  listMeasuredColumns,
} from '../../core/parallel/moments.ts';
import { isScalingNonzeros } from '../../core/settings/settings.ts';
import type { UpdateStart } from '../../core/warm-start/axes.ts';
import { listSavedColumns } from '../../core/warm-start/pool-stats.ts';

/** A column whose weights may change. Squares are taken about `centre`. */
export type OpenColumn = {
  readonly index: number;
  readonly isNew: boolean;
  readonly centre: number;
  /** The mean square of the earlier rows. */
  readonly square: number;
  /** That of the batch's rows that have the column. */
  readonly batchSquare: number;
  /** The factor of the weight's L2 penalty: the square of the scale that standardizing removes. */
  readonly penaltyScale: number;
};

type Spread = Readonly<Record<'mean' | 'variance', number>>;

/** A model without statistics is assumed to have seen rows like those of the batch. */
function readEarlier(seen: FeatureStats | undefined, saved: number, batch: Spread): Spread {
  if (saved < 0) return { mean: 0, variance: 0 };
  return seen ? { mean: seen.means[saved]!, variance: seen.deviations[saved]! ** 2 } : batch;
}

const scalesAll = ({ model, facts }: TrainedModel) =>
  ['lasso', 'elastic-net'].includes(model) && facts['loss'] === undefined;

/** The columns that the batch can tell from the intercept. Absent categories and words, and constant numbers, keep their weights. */
export async function listOpenColumns(
  session: Session,
  start: UpdateStart,
  data: Samples,
): Promise<readonly OpenColumn[]> {
  const [{ from, request }, { options }] = [start, start.request];
  const { count, sum, squares } = await computeMoments(session, data);
  const [rows, savedColumns] = [data.weights?.total ?? data.rows, listSavedColumns(start)];
  const isMeasured = new Uint8Array(data.columns);
  for (const j of listMeasuredColumns(data)) isMeasured[j] = 1;
  const hasIntercept = options['fit-intercept'] !== false;
  const open: OpenColumn[] = [];
  for (let index = 0; index < data.columns; index++) {
    if (count(index) === 0) continue;
    const exactMean = sum(index) / rows;
    const variance = Math.max(0, squares(index) / rows - exactMean ** 2);
    // Rounding removes the bits that depend on the number of hosts.
    const batch = { mean: Math.fround(exactMean), variance: Math.fround(Math.sqrt(variance)) ** 2 };
    const density = Math.fround(count(index) / rows);
    const earlier = readEarlier(from.facts.seen, savedColumns[index]!, batch);
    const centre = hasIntercept ? earlier.mean : 0;
    const measure = ({ mean, variance }: Spread) => variance + (mean - centre) ** 2;
    const noise = hasIntercept ? (constantTolerance * batch.mean) ** 2 : 0;
    const isConstant = isMeasured[index] === 1 && data.rows > 1 && batch.variance <= noise;
    if (measure(batch) <= noise || (hasIntercept && isConstant)) continue;
    const [square, batchSquare] = [measure(earlier), measure(batch) / density];
    const isScaled =
      options['standardize'] === true && (isMeasured[index] === 1 || scalesAll(from));
    const scale = isScalingNonzeros(request) ? batchSquare : earlier.variance || measure(batch);
    const isNew = savedColumns[index]! < 0;
    open.push({ index, isNew, centre, square, batchSquare, penaltyScale: isScaled ? scale : 1 });
  }
  return open;
}
