// The scores that rows have before the first tree: from exposures, and from the model of a warm start.
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Session, TrainedModel } from '../../core/model.ts';
import { scanHosts } from '../../core/parallel/host-scan.ts';
import { countLocalRows } from '../../core/parallel/rows.ts';
import { countWeights } from '../../core/prepare/sample-weights.ts';
import { computeRawScores } from '../score.ts';
import type { TreesMetadata } from '../stored.ts';

/** Address of the rows' initial scores, from exposures and from a warm start's model; 0 if there is neither. */
export async function computeInitialScores(
  session: Session,
  data: Samples,
  {
    from,
    exposures,
  }: {
    readonly from: TrainedModel<TreesMetadata> | undefined;
    readonly exposures: Float32Array | undefined;
  },
): Promise<number> {
  const { arena } = session.host;
  if (exposures === undefined)
    return from === undefined ? 0 : computeRawScores(session, from, data);
  const rows = countLocalRows(data);
  const at = from ? await computeRawScores(session, from, data) : arena.allocate(rows * 8 + 16);
  // Stride 2: each row has its score, then its tree count.
  const scores = arena.f32.subarray(at / 4, at / 4 + 2 * rows);
  if (from === undefined) scores.fill(0);
  exposures.forEach((exposure, row) => (scores[2 * row]! += Math.log(exposure)));
  return at;
}

/** The weighted mean of the exposures of all hosts. */
export async function computeMeanExposure(
  { host, world }: Session,
  data: Samples,
  exposures: Float32Array,
) {
  const weights = countWeights(host.arena, data);
  const { total } = await scanHosts(world, 2, (sums) =>
    exposures.forEach((exposure, row) => {
      sums[0]! += exposure * (weights?.[row] ?? 1);
      sums[1]! += weights?.[row] ?? 1;
    }),
  );
  return total[0]! / total[1]!;
}
