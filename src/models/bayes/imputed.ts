// Gives a Gaussian column back the variance that imputation takes from it. A missing cell becomes the column's mean, so a rarely
// filled column seems almost constant in each class, and its next value would outvote all other columns. Such a cell counts
// as a draw from the values of all classes instead: it adds their variance.
import { sumBy } from '../../base/lists.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import { readColumn } from '../../engine/dataset/rows/columns.ts';
import { mapStoredBlocks } from '../../engine/dataset/rows/file-blocks.ts';
import { getImputedValue } from '../../engine/dataset/schema.ts';
import type { Session } from '../core/model.ts';
import { scanHosts } from '../core/parallel/host-scan.ts';
import { readLabels } from '../core/prepare/read-labels.ts';
import { countWeights } from '../core/prepare/sample-weights.ts';
import { columnKinds, poolVariances, type BayesFacts, type Statistics } from './table.ts';

/** For each class and column, the weight of the imputed cells, with the `saved` ones. Empty if there are none. All hosts must call this. */
export async function countImputedRows(
  { host: { arena }, world }: Session,
  data: Samples,
  { kinds, saved }: { readonly kinds: Int32Array; readonly saved: Float32Array },
): Promise<Float32Array> {
  const features = (data.schema?.features ?? []).filter(
    ({ at, to }) => kinds[to] === columnKinds.gaussian && data.imputedFields?.includes(at),
  );
  if (features.length + saved.length === 0) return saved;
  const [labels, weights] = [readLabels(arena, data), countWeights(arena, data)];
  const size = data.classes.length * data.columns;
  const { total } = await scanHosts(world, size, async (counts) => {
    let first = 0;
    await mapStoredBlocks(arena, data, 'read', (block) => {
      for (const feature of features) {
        const imputed = getImputedValue(feature);
        readColumn(arena, { ...data, blocks: [block] }, feature.to).forEach((value, i) => {
          const cell = labels[first + i]! * data.columns + feature.to;
          if (value === imputed) counts[cell]! += weights?.[first + i] ?? 1;
        });
      }
      first += block.rows;
    });
  });
  return Float32Array.from(total, (count, cell) => count + (saved[cell] ?? 0));
}

type ClassSizes = Pick<BayesFacts, 'classCounts' | 'features'>;
/** Classes × columns; each may be empty. The statistics of a late column leave out its absent rows. */
type Gaps = Readonly<Record<'imputedRows' | 'absentRows', Float32Array>>;

function computeShare({ classCounts, features }: ClassSizes, gaps: Gaps, cell: number): number {
  const rows = (classCounts[Math.floor(cell / features)] ?? 0) - (gaps.absentRows[cell] ?? 0);
  return rows > 0 ? Math.min(1, (gaps.imputedRows[cell] ?? 0) / rows) : 0;
}

/** Adds the variance of the imputed cells, in place. */
export function addImputedVariance(
  sizes: ClassSizes,
  stats: Statistics & { readonly variances: Float32Array },
  gaps: Gaps,
): void {
  if (gaps.imputedRows.length === 0) return;
  const [{ classCounts, features }, pooled] = [sizes, poolVariances(sizes, stats)];
  for (let j = 0; j < features; j++) {
    const shares = classCounts.map((_, k) => computeShare(sizes, gaps, k * features + j));
    const filled = sumBy(classCounts.map((count, k) => count * (1 - shares[k]!)));
    const variance = filled > 0 ? (pooled[j]! * sumBy(classCounts)) / filled : 0;
    shares.forEach((share, k) => (stats.variances[k * features + j]! += share * variance));
  }
}

/** The inverse, for a warm start. The pooled variance has become that of the filled cells. */
export function removeImputedVariance(
  sizes: ClassSizes,
  stats: Statistics,
  gaps: Gaps,
): Statistics {
  if (gaps.imputedRows.length === 0) return stats;
  const pooled = poolVariances(sizes, stats);
  const variances = Float64Array.from(stats.variances, (variance, cell) =>
    Math.max(0, variance - computeShare(sizes, gaps, cell) * pooled[cell % sizes.features]!),
  );
  return { ...stats, variances };
}
