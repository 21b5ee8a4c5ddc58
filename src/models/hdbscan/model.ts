// HDBSCAN: the most persistent clusters of DBSCAN over all radii (Campello, Moulavi and Sander 2013).
//
//   core distance         from a row to its --min-samples-th nearest row, itself included
//   mutual reachability   of two rows: the greatest of their core distances and their distance / --alpha
//   hierarchy             single linkage by mutual reachability, condensed to clusters of --min-cluster-size rows
//
// The objective is the share of noise; it is reported, not minimized.
import { roundToDigits } from '../../base/decimal.ts';
import { SystemError } from '../../base/errors.ts';
import { msg } from '../../base/message.ts';
import { runCooperatively } from '../../base/run-cooperatively.ts';
import { forEachInSteps } from '../../base/steps.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import { sumOverParts } from '../../engine/dataset/rows/parts.ts';
import { defineModel } from '../core/define.ts';
import type { Session, Tensor, TrainedModel, TrainRequest } from '../core/model.ts';
import type { OptionValues } from '../core/options/options.ts';
import { singlePassOptions } from '../core/options/unused.ts';
import type { FitResult } from '../core/train/fit-result.ts';
import { runLocal } from '../core/train/run.ts';
import { estimateBufferBytes } from '../core/train/size-estimate.ts';
import { allocateArray, f32, i32, toAddresses } from '../core/solver/buffers.ts';
import { countNoise, toClusterPredictions } from '../dbscan/labels.ts';
import { noise } from '../dbscan/one-row.ts';
import { buildNeighbourGraph, findNeighbourLists } from '../neighbours/graph.ts';
import { viewTensors } from '../neighbours/fine-columns.ts';
import { createSweep } from '../neighbours/sweep.ts';
import { explainMetricOrigin } from '../neighbours/metric.ts';
import { estimateSearchNs, locatePoints } from '../neighbours/search.ts';
import { estimatePointBytes } from '../neighbours/store.ts';
import { checkPoints } from '../neighbours/stored.ts';
import { computeCenters } from './centers.ts';
import { countCandidates, createPlacer, type HdbscanFacts } from './one-row.ts';
import { options } from './options.ts';
import { hdbscanTree } from './program.ts';
import { growSweptTree } from './sweep.ts';

export { cutTree } from './hierarchy.ts';

type Options = OptionValues<typeof options>;
type Graph = Awaited<ReturnType<typeof buildNeighbourGraph>>;

/** Neighbours beyond the core distance. Their edges spare most rows a search, and connect an approximate graph. */
const extraNeighbours = 10;

const resolveMinSamples = ({ minSamples, minClusterSize }: Options) => minSamples ?? minClusterSize;

function requireEnoughRows({ rows }: Samples, values: Options): void {
  if (rows < 2) throw new SystemError('ERR_DATA', `hdbscan needs at least 2 rows, got ${rows}`);
  const minSamples = resolveMinSamples(values);
  if (minSamples <= rows) return;
  const origin = values.minSamples === undefined ? msg`; its default is --min-cluster-size` : '';
  const rule = msg`--min-samples must be at most the number of rows, ${rows}`;
  throw new SystemError('ERR_CONFIG', msg`${rule}, got ${minSamples}${origin}`);
}

const toTensor = (name: string, values: Float32Array | Int32Array, type?: 'I32'): Tensor => ({
  name,
  shape: [values.length],
  at: values.byteOffset,
  ...(type && { type }),
});

/** Grows the spanning tree in float64, and returns the addresses of its arrays. */
async function sweepTree({ host, signal }: Session, graph: Graph, values: Options) {
  const { rows, k, distances } = graph.lists;
  const tree = {
    cores: allocateArray(host, f32(rows)),
    ends: allocateArray(host, i32(2 * (rows - 1))),
    heights: allocateArray(host, f32(rows - 1)),
    lengths: allocateArray(host, f32(rows - 1)),
  };
  const first = distances / 4 + resolveMinSamples(values) - 1;
  tree.cores.forEach((_, row) => (tree.cores[row] = host.arena.f32[first + row * k]!));
  const sweep = createSweep({ ...graph.facts, scale: 1 }, viewTensors(host.arena, graph));
  await runCooperatively(growSweptTree(sweep, tree, values.alpha), signal);
  return toAddresses(tree);
}

/** Clusters the rows of a graph, whose lists must reach their core distances. */
async function clusterGraph(
  session: Session,
  { data, options: values }: Pick<TrainRequest<Samples, Options>, 'data' | 'options'>,
  graph: Graph,
): Promise<FitResult<HdbscanFacts>> {
  const [minSamples, points] = [resolveMinSamples(values), locatePoints(graph)];
  const { minClusterSize, alpha, algorithm, storeCenters } = values;
  const settings = { minSamples, minClusterSize, alpha, isExact: algorithm === 'exact' };
  const clusterSelectionEpsilon = values.clusterSelectionEpsilon * (graph.facts.rangeFactor ?? 1);
  const run = await runLocal(session, hdbscanTree, {
    data,
    partitions: Math.min(data.rows, session.host.threads),
    stepNs: estimateSearchNs(data, data.rows),
    options: {
      ...points,
      ...settings,
      lists: graph.lists,
      ...(graph.facts.hasRemainders && { grown: await sweepTree(session, graph, values) }),
      selection: { ...values, clusterSelectionEpsilon },
    },
  });
  const { labels, strengths, cores, ends, heights, births, deaths } = run.buffers;
  const nClusters = run.buffers.clusters[0]!;
  if (nClusters < 0) {
    const what =
      'some rows are over 1e30 times as far away as the others, which 32-bit floats cannot compare';
    throw new SystemError(
      'ERR_DATA',
      `${what}: remove them, or the marker for missing values in them`,
    );
  }
  if (nClusters === 0) {
    const remedy = msg`lower --min-cluster-size or --min-samples, or add --allow-single-cluster`;
    session.warn(
      msg`all rows are noise: no two clusters of ${minClusterSize} rows were found; ${remedy}`,
    );
  }
  const tensors = [
    ...graph.tensors,
    toTensor('labels', labels, 'I32'),
    toTensor('strengths', strengths),
    toTensor('cores', cores),
    toTensor('ends', ends, 'I32'),
    toTensor('heights', heights),
    toTensor('births', births.subarray(0, nClusters)),
    toTensor('deaths', deaths.subarray(0, nClusters)),
    ...(await computeCenters(
      session,
      { data, points, nClusters, labels, strengths },
      storeCenters,
    )),
  ];
  const noiseRate = countNoise(labels) / data.rows;
  const facts = { ...graph.facts, minSamples, alpha, nClusters };
  const metrics = { clusters: nClusters, trainNoiseRate: noiseRate };
  return { run, facts, tensors, nIter: 1, objective: noiseRate, metrics };
}

async function placeRows(session: Session, model: TrainedModel<HdbscanFacts>, data: Samples) {
  const { arena } = session.host;
  const place = createPlacer(model.facts, viewTensors(arena, model));
  const lists = await findNeighbourLists(session, model, { data, k: countCandidates(model.facts) });
  const [labels, strengths] = [new Int32Array(data.rows), new Float32Array(data.rows)];
  const placeRow = (row: number) => {
    const span = (at: number) => [at / 4 + row * lists.k, at / 4 + (row + 1) * lists.k] as const;
    const distances = arena.f32.subarray(...span(lists.distances));
    const found = place({ distances, indices: arena.i32.subarray(...span(lists.indices)) });
    [labels[row], strengths[row]] = [found.label, found.probability];
  };
  await runCooperatively(forEachInSteps(data.rows, 64 + 4 * lists.k, placeRow), session.signal);
  return { labels, strengths };
}

export const hdbscan = defineModel<'samples', typeof options, HdbscanFacts>({
  name: 'hdbscan',
  summary: 'clusters of varying density, which leave out noise',
  traits: { containsRows: true },
  nextSteps: [['predict', 'FILE', 'the cluster of each row (-1: noise)']],
  noWeights: 'a core distance counts rows',
  purpose: 'patterns',
  everyday: ['minClusterSize', 'minSamples', 'metric', 'algorithm', 'standardize'],
  input: 'samples',
  labels: 'none',
  whole: true,
  noProbabilities: 'each row is noise, or in one cluster, with a strength of membership',
  options,
  defaultMaxIter: 1,
  needsOrigin: explainMetricOrigin,
  comparesRows: true,
  unused: ({ clusterSelectionMethod }) => ({
    ...singlePassOptions('because it does not iterate'),
    maxClusterSize: clusterSelectionMethod === 'leaf' && msg`with --cluster-selection-method leaf`,
  }),
  refuseWarmStart: () => 'new rows can change all clusters',
  needs(estimate, values) {
    const { data, threads } = estimate;
    const k = Math.min(data.rows, resolveMinSamples(values) + extraNeighbours);
    const tree = { options: {} as never, partitions: threads };
    // The lists exist twice while they are built.
    const listBytes = 2 * 8 * k * data.rows;
    return (
      estimatePointBytes(estimate) + listBytes + estimateBufferBytes(hdbscanTree, estimate, tree)
    );
  },
  state(stored) {
    const [rows, nClusters] = [checkPoints(stored, 2), stored.count('nClusters', 0)];
    stored.count('minSamples', 1);
    stored.number('alpha');
    stored.integers('labels', rows, [noise, nClusters]);
    stored.integers('ends', 2 * (rows - 1), [0, rows]);
    stored.floats('heights', [rows - 1]);
    for (const name of ['strengths', 'cores']) stored.floats(name, [rows]);
    for (const name of ['births', 'deaths']) stored.floats(name, [nClusters]);
    for (const name of ['centroids', 'medoids'])
      if (stored.length(name) > 0) stored.floats(name, [nClusters, stored.count('features', 1)]);
  },
  async train(session, request) {
    const { data, options: values, randomState } = request;
    requireEnoughRows(data, values);
    const k = resolveMinSamples(values) + extraNeighbours;
    return clusterGraph(
      session,
      request,
      await buildNeighbourGraph(session, data, { ...values, k, randomState }),
    );
  },
  async predict(session, trained, data) {
    const { labels, strengths } = await placeRows(session, trained, data);
    const strength = { name: 'strength', of: (row: number) => roundToDigits(strengths[row]!, 6) };
    return { ...toClusterPredictions(labels, trained.facts.nClusters), beside: [strength] };
  },
  async evaluate(session, trained, data) {
    const [noiseRows = 0] = await sumOverParts(session, data, async (part) => [
      countNoise((await placeRows(session, trained, part)).labels),
    ]);
    return { noiseRate: noiseRows / data.rows };
  },
});
