// Scaling of the columns for a network: s (x − m), as two tensors of the model.
//
//   most values not 0    m: mean; 1/s: standard deviation
//   most values 0        m = 0, so that zeros stay 0 and cost nothing; 1/s: root mean square, but at least a fifth
//                        of the root mean square of the nonzero values, or rare values would become very large
//   categories, words    unscaled, as are tags: rare ones would become large, and be overfitted
//   pixels               the same m and s for all columns: in tables their mean and standard deviation; otherwise
//                        m = 0 and 1/s the root mean square
import { collective } from '../../base/collective.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import type { Session } from '../core/model.ts';
import { computeMoments, rareShare } from '../core/parallel/moments.ts';
import { arePixels } from '../core/prepare/pixels.ts';
import { estimateDeviation } from '../core/prepare/label-deviation.ts';

/** Smallest standard deviation as a share of the mean: below it, a column is constant in the precision of f32. */
const constantShare = 1e-6;

type Moments = { readonly count: number; readonly sum: number; readonly sumSquares: number };

function columnScaling(rows: number, { count, sum, sumSquares }: Moments, keepsZeros: boolean) {
  if (count === 0) return [0, 0] as const;
  if (keepsZeros || count < rows / 2) {
    const size = Math.max(Math.sqrt(sumSquares / rows), rareShare * Math.sqrt(sumSquares / count));
    return [0, 1 / size] as const;
  }
  const mean = sum / rows;
  const variance = sumSquares / rows - mean ** 2;
  return [mean, variance > (constantShare * mean) ** 2 ? 1 / Math.sqrt(variance) : 0] as const;
}

const findIndicatorColumns = ({ schema }: Samples): ReadonlySet<number> =>
  new Set(
    schema?.features.flatMap((feature) => {
      const words = feature.kind === 'words' ? feature.words : [];
      const names = feature.kind === 'category' ? feature.categories : words;
      return names.map((_, k) => feature.to + k);
    }),
  );

/** Computes each column's m and s, f32; returns their addresses. `sharesScale`: pixels. `keepsZeros`: no centring. */
export async function computeScaling(
  session: Session,
  data: Samples,
  options: Readonly<Record<'standardize' | 'sharesScale' | 'keepsZeros', boolean>>,
) {
  const { arena } = session.host;
  const { standardize, sharesScale, keepsZeros } = options;
  const { columns, rows } = data;
  const allocate = () => arena.allocate((columns + 16) * 4);
  const [means, scales] = [allocate(), allocate()];
  arena.f32.fill(0, means / 4, means / 4 + columns + 16);
  arena.f32.fill(standardize ? 0 : 1, scales / 4, scales / 4 + columns + 16);
  if (!standardize) return { means, scales };
  const moments = await computeMoments(session, data);
  const readMoments = (j: number): Moments => {
    return { count: moments.count(j), sum: moments.sum(j), sumSquares: moments.squares(j) };
  };
  const indicators = findIndicatorColumns(data);
  const isTable = !sharesScale && !keepsZeros && indicators.size === 0;
  const hasPixels = isTable && (await arePixels(session, data));
  let [sum, squares] = [0, 0];
  for (let j = 0; j < columns; j++) {
    sum += readMoments(j).sum;
    squares += readMoments(j).sumSquares;
  }
  const sharedMean = hasPixels ? sum / columns / rows : 0;
  const sharedDeviation = Math.sqrt(squares / columns / rows - sharedMean ** 2) || 1;
  for (let j = 0; j < columns; j++) {
    const scaleColumn = () =>
      indicators.has(j) ? ([0, 1] as const) : columnScaling(rows, readMoments(j), keepsZeros);
    const [mean, factor] =
      sharesScale || hasPixels ? [sharedMean, 1 / sharedDeviation] : scaleColumn();
    arena.f32[means / 4 + j] = mean;
    arena.f32[scales / 4 + j] = factor;
  }
  return { means, scales };
}

/** Mean and standard deviation of the numbers to predict; or robust estimates of them. `ofConstant`: the deviation of equal numbers. */
export async function computeTargetStats(
  session: Session,
  data: Samples,
  isRobust: boolean,
  ofConstant = 1,
) {
  if (isRobust) return { mean: data.labelMedian ?? 0, deviation: estimateDeviation(data) };
  const { blocks, rows, weights } = data;
  const { f32, f64 } = session.host.arena;
  const perHost = await collective(session.world, 'targets', (comm) => {
    const localSums = [0, 0];
    let row = 0;
    for (const { target, rows: count } of blocks) {
      for (const y of f32.subarray(target / 4, target / 4 + count)) {
        const weight = weights === undefined ? 1 : f64[weights.at / 8 + row]!;
        localSums[0]! += weight * y;
        localSums[1]! += weight * y * y;
        row += 1;
      }
    }
    return comm.allGather(localSums);
  });
  const [sum, squares] = [0, 1].map((i) =>
    perHost.reduce((total, hostSums) => total + hostSums[i]!, 0),
  );
  const mean = sum! / rows;
  const variance = squares! / rows - mean ** 2;
  return { mean, deviation: variance > (1e-6 * mean) ** 2 ? Math.sqrt(variance) : ofConstant };
}
