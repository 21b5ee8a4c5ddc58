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
import { sumBy } from '../../../base/lists.ts';
import { runCooperatively } from '../../../base/run-cooperatively.ts';
import { cellCost, forEachInSteps } from '../../../base/steps.ts';

/** Usual margins take about four steps for two classes, and ten for more. */
const maxNewtonSteps = 50;

/** The probability of each output's class. A single output is the log odds of the second class. */
function toProbabilities(scores: Float64Array): void {
  let top = scores.length === 1 ? 0 : -Infinity;
  for (let k = 0; k < scores.length; k++) top = Math.max(top, scores[k]!);
  let total = scores.length === 1 ? Math.exp(-top) : 0;
  for (let k = 0; k < scores.length; k++) total += scores[k] = Math.exp(scores[k]! - top);
  for (let k = 0; k < scores.length; k++) scores[k]! /= total;
}

/**
 * For each output, the constant margin that is equivalent to those of the first `rows` rows: the prior score of its class,
 * minus the best intercept beside the margins.
 */
export async function computeEquivalentMargins(
  { host: { arena }, world, signal }: Session,
  data: Samples,
  rows = data.rows,
): Promise<number[]> {
  const [margins, K] = [viewOffsets(arena, data), data.classes.length];
  if (margins === undefined || K === 0) return [];
  const [labels, weights] = [readLabels(arena, data), countWeights(arena, data)];
  const [count, width] = [Math.min(labels.length, rows - data.first), data.offsetWidth ?? 1];
  /** Sums over the rows of all hosts. */
  const sum = async (
    length: number,
    add: (sums: Float64Array, row: number, weight: number) => void,
  ) => {
    const { total } = await scanHosts(world, length, (sums) =>
      runCooperatively(
        forEachInSteps(count, cellCost * width, (row) => add(sums, row, weights?.[row] ?? 1)),
        signal,
      ),
    );
    return Array.from(total);
  };
  const counts = await sum(K, (sums, row, weight) => (sums[labels[row]!]! += weight));
  const marginSums = await sum(width, (sums, row, weight) => {
    for (let k = 0; k < width; k++) sums[k]! += weight * margins[row * width + k]!;
  });
  const total = sumBy(counts);
  const shares = counts.slice(-width).map((own) => (own + 0.5) / (total + K / 2));
  const priors = shares.map((share) => Math.log(width === 1 ? share / (1 - share) : share));
  const constants = priors.map((prior, k) => prior - marginSums[k]! / total);
  const [radii, previous, p] = [priors.map(() => 1), priors.map(() => 0), new Float64Array(width)];
  // Each class takes its own Newton step. Together they overshoot by the inverse of this, if all are equally likely.
  const damping = width === 1 ? 1 : (K - 1) / K;
  for (let i = 0; i < maxNewtonSteps; i++) {
    const moments = await sum(2 * width, (sums, row, weight) => {
      for (let k = 0; k < width; k++) p[k] = margins[row * width + k]! + constants[k]!;
      toProbabilities(p);
      for (let k = 0; k < width; k++) {
        sums[k]! += weight * p[k]!;
        sums[width + k]! += weight * p[k]! * (1 - p[k]!);
      }
    });
    const steps = shares.map(
      (share, k) => (damping * (share * total - moments[k]!)) / moments[width + k]! || 0,
    );
    if (steps.every((step) => Math.abs(step) <= 1e-6)) break;
    steps.forEach((step, k) => {
      // The longest step grows until the root is passed, and then shrinks.
      const radius = (radii[k]! *= step * previous[k]! < 0 ? 0.25 : 1.5);
      constants[k]! += previous[k] = Math.max(-radius, Math.min(radius, step));
    });
  }
  return priors.map((prior, k) => prior - constants[k]!);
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
  const width = data.offsetWidth ?? 1;
  // Each row has its scores, then its tree count.
  const cells = countLocalRows(data) * (width + 1);
  const at = from ? await computeRawScores(session, from, data) : arena.allocate(cells * 4 + 16);
  const scores = arena.f32.subarray(at / 4, at / 4 + cells);
  if (from === undefined) scores.fill(0);
  // Predictions multiply by the rounded exposure.
  const addOffset = (i: number) =>
    (scores[i + Math.floor(i / width)]! += exposures ? Math.log(exposures[i]!) : offsets[i]!);
  await runCooperatively(forEachInSteps(offsets.length, 1, addOffset), session.signal);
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
