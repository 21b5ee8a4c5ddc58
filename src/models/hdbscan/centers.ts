// The centers of the clusters, in the columns of the data. Rows count by their membership strengths.
//
//   centroid   the mean of the rows
//   medoid     the row with the least sum of distances from the others
import { runCooperatively } from '../../base/run-cooperatively.ts';
import { forEachInSteps, type Steps } from '../../base/steps.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import { sampleRows, type SampleRow } from '../../engine/dataset/rows/samples.ts';
import type { Arena } from '../../engine/memory/arena.ts';
import type { Session, Tensor } from '../core/model.ts';
import { storeFloats } from '../core/prepare/row-columns.ts';
import { allocateArray, callKernel, f64, i32, viewRecord } from '../core/solver/buffers.ts';
import { Solver, type SolverSetup } from '../core/solver/solver.ts';
import { countEntries, runLocal } from '../core/train/run.ts';
import { metricCodes } from '../neighbours/metric.ts';
import type { PointSet } from '../neighbours/scan.ts';

/** The arrays are in the host's memory. */
type Clustering = {
  readonly data: Samples;
  readonly points: PointSet;
  readonly nClusters: number;
  readonly labels: Int32Array;
  readonly strengths: Float32Array;
};

/** Addresses. The rows of cluster c are members[firsts[c] … firsts[c + 1]). */
type CostOptions = PointSet & Readonly<Record<'labels' | 'weights' | 'firsts' | 'members', number>>;

const solver = new Solver({
  name: 'hdbscan-medoids',
  shape: ({ data }: SolverSetup<CostOptions>) => data,
  buffers: ({ rows }) => ({ costs: f64(rows) }),
});

export const hdbscanMedoids = solver.localProgram((ctx, { first, last }) => {
  const { arena, options, data } = ctx;
  const { starts = 0, columns = 0 } = options.listed ?? {};
  const common = {
    ...options,
    starts,
    columns,
    d: data.columns,
    metric: metricCodes[options.metric],
  };
  for (let point = first; point < last; point++) {
    const label = arena.i32[options.labels / 4 + point]!;
    if (label < 0) continue;
    ctx.poll();
    const [begin = 0, end = 0] = arena.i32.subarray(options.firsts / 4 + label);
    const members = { point, count: end - begin, members: options.members + 4 * begin };
    ctx.buffers.costs[point] = callKernel(ctx, 'medoid_cost', members, common);
  }
});

/** Sorts the rows by cluster, without the noise. */
function* groupRows(arena: Arena, { labels, nClusters }: Clustering) {
  const firsts = allocateArray({ arena }, i32(nClusters + 1)).fill(0);
  const members = allocateArray({ arena }, i32(labels.length));
  yield* forEachInSteps(
    labels.length,
    2,
    (row) => void (labels[row]! >= 0 && firsts[labels[row]!]!++),
  );
  for (let cluster = 1; cluster <= nClusters; cluster++) firsts[cluster]! += firsts[cluster - 1]!;
  yield* forEachInSteps(labels.length, 2, (i) => {
    const row = labels.length - 1 - i;
    if (labels[row]! >= 0) members[--firsts[labels[row]!]!] = row;
  });
  return { firsts: firsts.byteOffset, members: members.byteOffset };
}

/** Returns a weight for each row: 1 for a medoid, else 0. */
async function markMedoids(session: Session, clustering: Clustering): Promise<Float32Array> {
  const { data, points, nClusters, labels, strengths } = clustering;
  const groups = await runCooperatively(groupRows(session.host.arena, clustering), session.signal);
  const { buffers } = await runLocal(session, hdbscanMedoids, {
    data,
    stepNs: (countEntries(data) * data.rows) / nClusters,
    options: { ...points, ...groups, labels: labels.byteOffset, weights: strengths.byteOffset },
  });
  const medoids = new Int32Array(nClusters).fill(-1);
  const compare = (row: number) => {
    const label = labels[row]!;
    if (label >= 0 && !(buffers.costs[medoids[label]!]! <= buffers.costs[row]!))
      medoids[label] = row;
  };
  await runCooperatively(forEachInSteps(data.rows, 4, compare), session.signal);
  const marks = new Float32Array(data.rows);
  for (const row of medoids) marks[row] = 1;
  return marks;
}

/** The weighted mean of each cluster's rows. */
function* averageRows(
  arena: Arena,
  clustering: Clustering,
  weights: Float32Array,
): Steps<Float32Array> {
  const { data, nClusters, labels } = clustering;
  const { rows, columns } = data;
  const [sums, totals] = [new Float64Array(nClusters * columns), new Float64Array(nClusters)];
  const cursor = sampleRows(arena, data, { first: 0, last: rows })[Symbol.iterator]();
  yield* forEachInSteps(rows, 16 + countEntries(data) / rows, (i) => {
    const row = cursor.next().value as SampleRow;
    if (weights[i] === 0) return;
    row.addTo(viewRecord(sums, labels[i]!, columns), weights[i]);
    totals[labels[i]!]! += weights[i]!;
  });
  const means = new Float32Array(sums.length);
  yield* forEachInSteps(
    means.length,
    2,
    (i) => (means[i] = sums[i]! / totals[Math.floor(i / columns)]!),
  );
  return means;
}

/** The tensors `centroids` and `medoids`, as far as `kinds` asks for them. */
export async function computeCenters(
  session: Session,
  clustering: Clustering,
  kinds: 'none' | 'centroid' | 'medoid' | 'both',
): Promise<Tensor[]> {
  const { arena } = session.host;
  const { nClusters, data, strengths } = clustering;
  const tensors: Tensor[] = [];
  for (const kind of ['centroid', 'medoid'] as const) {
    if (kinds !== kind && kinds !== 'both') continue;
    const weights =
      kind === 'medoid' && nClusters > 0 ? await markMedoids(session, clustering) : strengths;
    const means = await runCooperatively(averageRows(arena, clustering, weights), session.signal);
    tensors.push({
      name: `${kind}s`,
      shape: [nClusters, data.columns],
      at: storeFloats(arena, means),
    });
  }
  return tensors;
}
