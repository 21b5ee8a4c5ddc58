// Clusters vectors on their map, for `perpetuum map`. It saves no model.
//
//   vectors ─▶ neighbour graph ─▶ UMAP in two dimensions ─▶ HDBSCAN ─▶ clusters, the largest first
//                     └──────────────────────────────────────────────▶ their typical rows
//
// A UMAP of five dimensions gives hardly better clusters, and they would not be the groups that the map shows.
import { assert } from '../../base/assert.ts';
import { SystemError } from '../../base/errors.ts';
import { maxBy, minBy, upTo } from '../../base/lists.ts';
import { msg } from '../../base/message.ts';
import { denseBlock, sampleDefaults, type Samples } from '../../engine/dataset/dataset.ts';
import { sampleRows } from '../../engine/dataset/rows/samples.ts';
import type { Arena } from '../../engine/memory/arena.ts';
import { allocateIntegers } from '../../engine/memory/integer-arrays.ts';
import { muteSession } from '../core/holdout/fold-model.ts';
import { takeSamples } from '../core/holdout/subset.ts';
import type { Session, TrainedModel } from '../core/model.ts';
import { resolveOptions, toModelOptions } from '../core/options/options.ts';
import { storeFloats } from '../core/prepare/row-columns.ts';
import { createResolver, type Resolver } from '../core/settings/resolver.ts';
import type { SettingMap } from '../core/settings/settings.ts';
import { findTensor } from '../core/warm-start/axes.ts';
import { noise } from '../dbscan/one-row.ts';
import { hdbscan } from '../hdbscan/model.ts';
import { buildNeighbourGraph, type NeighbourLists } from '../neighbours/graph.ts';
import { explainMetricOrigin } from '../neighbours/metric.ts';
import { chooseEpochs, options as umapOptions } from '../umap/options.ts';
import { trainUmap } from '../umap/train.ts';
import { mapOptions, type MapSettings } from './options.ts';

export type ClusteredMap = {
  /** x and y of each row. */
  readonly positions: Float32Array;
  /** The cluster of each row, or −1. */
  readonly labels: Int32Array;
  readonly strengths: Float32Array;
  /** The largest first. `typical`: the index of a row. */
  readonly clusters: readonly { readonly rows: number; readonly typical: number }[];
  readonly settings: SettingMap;
};

type Sizes = Record<'minClusterSize' | 'minSamples' | 'maxClusterSize', number>;
type Clustering = Pick<ClusteredMap, 'labels' | 'strengths'> & { readonly sizes: number[] };

/** Synchronous, so that a seed gives one map on any number of threads. */
const baseRequest = {
  test: undefined,
  policy: { consistency: 'bsp', staleness: 0 },
  partitions: undefined,
  maxIter: undefined,
  tol: undefined,
  audit: false,
} as const;

const withDefaults = (given: MapSettings) =>
  resolveOptions(mapOptions, toModelOptions(mapOptions, given));

/** The reason why the loader must not shift the vectors, if there is one. */
export const explainOrigin = (given: MapSettings) => explainMetricOrigin(withDefaults(given));

function locateTensor(model: Pick<TrainedModel, 'tensors'>, name: string, cells: number) {
  const first = findTensor(model, name)!.at / 4;
  return [first, first + cells] as const;
}

function toSamples(arena: Arena, positions: Float32Array): Samples {
  const [rows, stride] = [positions.length / 2, 4];
  const padded = new Float32Array(rows * stride);
  positions.forEach((value, at) => (padded[(at >> 1) * stride + (at & 1)] = value));
  const target = allocateIntegers(arena, new Int32Array(rows).fill(-1));
  const blocks = [denseBlock({ rows, target, x: storeFloats(arena, padded) })];
  return { ...sampleDefaults, labels: 'none', storage: 'f32', rows, columns: 2, stride, blocks };
}

async function runHdbscan(session: Session, data: Samples, values: object): Promise<Clustering> {
  const { arena } = session.host;
  const mark = arena.mark();
  const options = toModelOptions(hdbscan.table, { ...values, standardize: false });
  const request = { ...baseRequest, data, options, randomState: 0 };
  const { trained } = await hdbscan.train(muteSession(session), request);
  const labels = arena.i32.slice(...locateTensor(trained, 'labels', data.rows));
  const strengths = arena.f32.slice(...locateTensor(trained, 'strengths', data.rows));
  arena.release(mark);
  const sizes = new Array<number>(trained.facts['nClusters'] as number).fill(0);
  for (const label of labels) if (label !== noise) sizes[label]!++;
  return { labels, strengths, sizes };
}

async function clusterPositions(
  session: Session,
  data: Samples,
  given: MapSettings,
  resolver: Resolver<Sizes>,
): Promise<Clustering> {
  const { rows } = data;
  const { clusterSelectionMethod } = withDefaults(given);
  const { minClusterSize } = resolver.applyRule('map-cluster-size', {
    minClusterSize: Math.max(2, Math.round(Math.sqrt(rows))),
  });
  const { minSamples } = resolver.applyRule('map-cluster-size', {
    minSamples: Math.min(10, minClusterSize, rows),
  });
  const values = { clusterSelectionMethod, minClusterSize, minSamples };
  const first = await runHdbscan(session, data, { ...values, ...resolver.fixed });
  // Topics that touch each other often persist as one cluster, beside a few islands.
  const maxClusterSize = rows >> 1;
  const isOpen = given.maxClusterSize === undefined && clusterSelectionMethod === 'eom';
  if (!isOpen || maxBy(first.sizes, Number) <= maxClusterSize) return first;
  const split = await runHdbscan(session, data, { ...values, maxClusterSize });
  if (split.sizes.length <= first.sizes.length) return first;
  resolver.acceptTrial('map-split', { maxClusterSize });
  return split;
}

/** For each cluster: the row that most of its rows have among their nearest. Ties go to the earlier row. */
function findTypicalRows({ i32 }: Arena, lists: NeighbourLists, { labels, sizes }: Clustering) {
  const { k, indices } = lists;
  const votes = new Int32Array(labels.length);
  labels.forEach((label, row) => {
    const first = indices / 4 + row * k;
    for (const near of i32.subarray(first, first + k)) if (labels[near] === label) votes[near]!++;
  });
  const typical = sizes.map(() => -1);
  labels.forEach((label, row) => {
    if (label !== noise && votes[row]! > (votes[typical[label]!] ?? 0)) typical[label] = row;
  });
  return typical;
}

function listSettings(given: MapSettings, chosen: SettingMap): SettingMap {
  const constant = Object.entries(withDefaults(given)).flatMap(([name, value]) =>
    value === undefined ? [] : [[name, { value, source: name in given ? 'user' : 'default' }]],
  );
  return { ...(Object.fromEntries(constant) as SettingMap), ...chosen };
}

type MapRequest = { readonly settings: MapSettings; readonly randomState: number };

/** The rows that are not all 0. */
function listDirectedRows(arena: Arena, data: Samples): number[] {
  const rows: number[] = [];
  for (const { number, values } of sampleRows(arena, data, { first: 0, last: data.rows }))
    if (values.some(Boolean)) rows.push(number);
  return rows;
}

/** The margin between the map and the place of the rows that it leaves out, as a share of its size. */
const MARGIN_SHARE = 0.1;

/** Extends a map of the rows `mapped` to all rows. The others are noise, and lie beyond its lower left corner. */
function addUnmappedRows(map: ClusteredMap, mapped: readonly number[], rows: number): ClusteredMap {
  const corner = [0, 1].map((axis) => {
    const values = Array.from(map.positions.filter((_, at) => at % 2 === axis));
    const [least, most] = [minBy(values, Number), maxBy(values, Number)];
    return least - MARGIN_SHARE * (most - least || 1);
  });
  const positions = new Float32Array(2 * rows).map((_, at) => corner[at % 2]!);
  const [labels, strengths] = [new Int32Array(rows).fill(noise), new Float32Array(rows)];
  mapped.forEach((row, i) => {
    positions.set(map.positions.subarray(2 * i, 2 * i + 2), 2 * row);
    [labels[row], strengths[row]] = [map.labels[i]!, map.strengths[i]!];
  });
  const clusters = map.clusters.map((each) => ({ ...each, typical: mapped[each.typical]! }));
  return { ...map, positions, labels, strengths, clusters };
}

/** @throws ERR_DATA, ERR_CONFIG for too few rows; ERR_LIMIT if the memory is full */
export async function clusterVectors(
  session: Session,
  data: Samples,
  request: MapRequest,
): Promise<ClusteredMap> {
  const { arena } = session.host;
  // A vector of zeros, as a failed call for an embedding leaves, has no direction and so no neighbours.
  const isCosine = withDefaults(request.settings).metric === 'cosine';
  const mapped = isCosine ? listDirectedRows(arena, data) : upTo(data.rows);
  const zeros = data.rows - mapped.length;
  if (mapped.length < 2) {
    const found =
      zeros > 0 ? `${mapped.length} beside ${zeros} whose vectors are all 0` : data.rows;
    throw new SystemError('ERR_DATA', `a map needs at least 2 rows, got ${found}`);
  }
  if (zeros === 0) return mapRows(session, data, request);
  const first = upTo(data.rows).find((row) => mapped[row] !== row)! + 1;
  const what =
    zeros === 1
      ? `the vector of row ${first} is`
      : `${zeros} vectors, the first in row ${first}, are`;
  session.warn(`${what} all 0, and so without a direction: such rows are in no cluster`);
  const map = await mapRows(session, takeSamples(arena, data, mapped), request);
  return addUnmappedRows(map, mapped, data.rows);
}

async function mapRows(
  session: Session,
  data: Samples,
  { settings: given, randomState }: MapRequest,
): Promise<ClusteredMap> {
  const { arena } = session.host;
  const options = {
    ...resolveOptions(umapOptions, toModelOptions(umapOptions, withDefaults(given))),
    standardize: false,
    epochs: chooseEpochs(data.rows),
  };
  session.say?.('finding the nearest neighbours', { transient: true });
  const k = options.nNeighbors;
  const graph = await buildNeighbourGraph(session, data, { ...options, k, randomState });
  const { tensors } = await trainUmap(
    session,
    { ...baseRequest, data, options, randomState },
    graph,
  );
  assert(Array.isArray(tensors), 'UMAP lists its tensors');
  const positions = arena.f32.slice(...locateTensor({ tensors }, 'embedding', 2 * data.rows));
  session.say?.('clustering', { transient: true });
  const { minClusterSize, minSamples, maxClusterSize } = given;
  const own = createResolver<Sizes>({ minClusterSize, minSamples, maxClusterSize });
  const found = await clusterPositions(session, toSamples(arena, positions), given, own.resolver);
  const { sizes, strengths } = found;
  if (sizes.length === 0) session.warn(msg`no two clusters were found; lower --min-cluster-size`);
  const typical = findTypicalRows(arena, graph.lists, found);
  const order = upTo(sizes.length).sort((a, b) => sizes[b]! - sizes[a]!);
  const numbers = new Map(order.map((label, rank) => [label, rank]));
  return {
    positions,
    labels: found.labels.map((label) => numbers.get(label) ?? noise),
    strengths,
    clusters: order.map((label) => ({ rows: sizes[label]!, typical: typical[label]! })),
    settings: listSettings(given, own.chosen),
  };
}
