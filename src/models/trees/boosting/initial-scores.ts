// The scores that rows have before the first tree: from their offsets, and from the model of a warm start.
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Session, TrainedModel } from '../../core/model.ts';
import { scanHosts } from '../../core/parallel/host-scan.ts';
import { countLocalRows } from '../../core/parallel/rows.ts';
import { readLabels } from '../../core/prepare/read-labels.ts';
import { viewOffsets } from '../../core/prepare/row-columns.ts';
import { countWeights } from '../../core/prepare/sample-weights.ts';
import { computeRawScores } from '../score.ts';
import type { TreesMetadata } from '../stored.ts';

/** Usual margins take about four steps. */
const maxNewtonSteps = 50;

/**
 * The constant margin that is equivalent to those of the first `rows` rows: the log odds of the second class, minus the
 * best intercept beside the margins.
 */
export async function computeEquivalentMargin(
  { host: { arena }, world }: Session,
  data: Samples,
  rows = data.rows,
): Promise<number> {
  const margins = viewOffsets(arena, data);
  if (margins === undefined || data.classes.length === 0) return 0;
  const [labels, weights] = [readLabels(arena, data), countWeights(arena, data)];
  const count = Math.min(labels.length, rows - data.first);
  const sum = (constant: number) =>
    scanHosts(world, 5, (sums) => {
      for (let row = 0; row < count; row++) {
        const [weight, margin] = [weights?.[row] ?? 1, margins[row]!];
        const p = 1 / (1 + Math.exp(-margin - constant));
        sums[0]! += weight;
        sums[1]! += weight * labels[row]!;
        sums[2]! += weight * margin;
        sums[3]! += weight * p;
        sums[4]! += weight * p * (1 - p);
      }
    });
  const [weight = 0, positives = 0, marginSum = 0] = (await sum(0)).total;
  const share = (positives + 0.5) / (weight + 1);
  const logOdds = Math.log(share / (1 - share));
  let [constant, radius] = [logOdds - marginSum / weight, 1];
  for (let i = 0, previous = 0; i < maxNewtonSteps; i++) {
    const [, , , expected = 0, curvature = 0] = (await sum(constant)).total;
    const newton = (share * weight - expected) / curvature;
    if (!(Math.abs(newton) > 1e-6)) break;
    // The longest step grows until the root is passed, and then shrinks.
    radius *= newton * previous < 0 ? 0.25 : 1.5;
    constant += previous = Math.max(-radius, Math.min(radius, newton));
  }
  return logOdds - constant;
}

/** Address of the rows' initial scores, from their offsets and from a warm start's model; 0 if there is neither. */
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
  const offsets = data.hasResidualLabels ? undefined : viewOffsets(arena, data);
  if (offsets === undefined) return from ? computeRawScores(session, from, data) : 0;
  const rows = countLocalRows(data);
  const at = from ? await computeRawScores(session, from, data) : arena.allocate(rows * 8 + 16);
  // Stride 2: each row has its score, then its tree count.
  const scores = arena.f32.subarray(at / 4, at / 4 + 2 * rows);
  if (from === undefined) scores.fill(0);
  // Predictions multiply by the rounded exposure.
  offsets.forEach(
    (offset, row) => (scores[2 * row]! += exposures ? Math.log(exposures[row]!) : offset),
  );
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
