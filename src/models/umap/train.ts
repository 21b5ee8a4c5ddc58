// Trains UMAP: neighbours, fuzzy graph, initial embedding, layout. Every host has all rows and the whole graph.
import { SystemError } from '../../base/errors.ts';
import type { LinkedHosts } from '../../base/link.ts';
import { sumBy } from '../../base/lists.ts';
import { msg } from '../../base/message.ts';
import { runCooperatively } from '../../base/run-cooperatively.ts';
import { forEachInSteps, type Steps } from '../../base/steps.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import type { Arena } from '../../engine/memory/arena.ts';
import type { Session, Tensor, TrainRequest } from '../core/model.ts';
import { preferSingleHost } from '../core/parallel/single-host.ts';
import type { FitResult } from '../core/train/fit-result.ts';
import { run } from '../core/train/run.ts';
import { denseTensor } from '../custom/trained-tables.ts';
import { buildNeighbourGraph, estimateGraphNs, type NeighbourLists } from '../neighbours/graph.ts';
import { fitCurve } from './curve.ts';
import { buildFuzzyGraph } from './fuzzy-graph.ts';
import { initializeEmbedding } from './initial.ts';
import { epochClocks, umapLayout, type LayoutOptions } from './layout.ts';
import type { UmapFacts } from './one-row.ts';
import { chooseEpochs, type UmapOptions } from './options.ts';

type Request = TrainRequest<Samples, UmapOptions & { readonly epochs: number }>;
type NeighbourGraph = Awaited<ReturnType<typeof buildNeighbourGraph>>;

/** Nanoseconds of one attraction or repulsion. */
const forceNs = 8;

/** Approximate nanoseconds of an epoch on one thread. A row has about 2 log₂ k edges that are due in it. */
const estimateEpochNs = (rows: number, { nNeighbors, negativeSampleRate }: UmapOptions) =>
  forceNs * rows * 2 * Math.log2(nNeighbors) * (1 + negativeSampleRate);

/** A step is an epoch. At a staleness of 1, every second clock waits for the link. */
export function chooseUmapPartitions(data: Samples, options: UmapOptions, hosts: LinkedHosts) {
  const steps = chooseEpochs(data.rows);
  return preferSingleHost(data, hosts, {
    steps,
    computeNs: estimateEpochNs(data.rows, options) + estimateGraphNs(data, options) / steps,
    roundTrips: epochClocks / 2,
    bytes: data.rows * (2 + options.nComponents),
  });
}

function runLayout(session: Session, request: Request, options: LayoutOptions) {
  const { data, randomState, audit, policy, stalenessCap } = request;
  const { partitions = sumBy(session.world.threads) } = request;
  const stepNs = estimateEpochNs(data.rows, request.options);
  return run(session, umapLayout, {
    data,
    options,
    partitions,
    randomState,
    audit,
    policy,
    stalenessCap,
    stepNs,
    steps: options.maxIter,
  });
}

/** @throws ERR_DATA if a squared distance has overflowed, so that the row's neighbours are arbitrary */
function checkDistances({ f32 }: Arena, { rows, k, distances }: NeighbourLists): Steps {
  return forEachInSteps(rows, 4, (row) => {
    if (Number.isFinite(f32[distances / 4 + (row + 1) * k - 1])) return;
    const rule = `row ${row + 1}: the distances to its neighbours are too large for 32-bit floats`;
    throw new SystemError('ERR_DATA', msg`${rule}; rescale the columns, or use --standardize`);
  });
}

/** Gives copies of a row the place of the first, which is also the one that `transform` finds for them. */
function joinCopies({ f32, i32 }: Arena, lists: NeighbourLists, { at, shape }: Tensor): Steps {
  const { rows, k, distances, indices } = lists;
  const locate = (row: number) => at / 4 + row * shape[1]!;
  return forEachInSteps(k > 1 ? rows : 0, 4, (row) => {
    const nearest = i32[indices / 4 + row * k + 1]!;
    if (f32[distances / 4 + row * k + 1] === 0 && nearest < row)
      f32.copyWithin(locate(row), locate(nearest), locate(nearest + 1));
  });
}

/** `given`: the neighbour graph of these rows, by this metric and scaling, with at least `nNeighbors` entries in a list. */
export async function trainUmap(
  session: Session,
  request: Request,
  given?: NeighbourGraph,
): Promise<FitResult<UmapFacts>> {
  const [{ host, signal }, { data, options, randomState }] = [session, request];
  const { nNeighbors, nComponents, learningRate, negativeSampleRate, repulsionStrength } = options;
  const [curve, epochs] = [fitCurve(options), request.maxIter ?? options.epochs];
  const { lists, ...points } =
    given ?? (await buildNeighbourGraph(session, data, { ...options, k: nNeighbors, randomState }));
  await runCooperatively(checkDistances(host.arena, lists), signal);
  const graph = await runCooperatively(
    buildFuzzyGraph(host, lists, { ...options, epochs }),
    signal,
  );
  const initial = await initializeEmbedding(session, request, graph);
  const result = await runLayout(session, request, {
    ...graph,
    ...curve,
    nComponents,
    learningRate,
    negativeSampleRate,
    repulsionStrength,
    initial: initial.byteOffset,
    maxIter: epochs,
    isSynchronous: request.policy.staleness === 0,
  });
  const embedding = await runCooperatively(denseTensor(session, result.plan.tables[0]!), undefined);
  await runCooperatively(joinCopies(host.arena, lists, embedding), undefined);
  return {
    run: result,
    facts: {
      ...points.facts,
      ...curve,
      nNeighbors,
      nComponents,
      connectivity: options.localConnectivity,
    },
    tensors: [...points.tensors, embedding],
    nIter: result.clocks / epochClocks,
    objective: 0,
  };
}
