// Allocates and initializes the state of a grower: assembly/trees/grower/state.ts explains the fields.
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { allocateCleared } from '../../../engine/memory/arena.ts';
import { ALLOWED } from '../../../engine/memory/bindings/trees/grower/search.ts';
import {
  Fill,
  Grower,
  NODE_BYTES,
  Segment,
  SparseRows,
  Split,
  Tree,
  Worker,
  WORKER_BYTES,
} from '../../../engine/memory/bindings/trees/grower/state.ts';
import { FILL_WORK_BYTES } from '../../../engine/memory/bindings/trees/histograms.ts';
import { allocateFilled, allocateIntegers } from '../../../engine/memory/integer-arrays.ts';
import { allocateStruct, viewStruct, type FieldValues } from '../../../engine/memory/struct.ts';
import { countLocalRows } from '../../core/parallel/rows.ts';
import type { SparseBins } from '../bins.ts';
import type { GroupContext } from './buffers.ts';
import { countDenseColumns, listSearchers } from './grower-plan.ts';
import type { Capacity, planTasks } from './grower-plan.ts';
import { countSearchersBefore, histogramBytes, listHostColumns } from './layout.ts';
import { countLeafCounters, getMaxLeafValue } from './loss.ts';

type Fields = FieldValues<typeof Grower>;

function describeRows(ctx: GroupContext): Fields {
  const { arena, options, buffers } = ctx;
  const { width, bins, columnBins, kinds, cuts, labels, paddedCells, outputs } = options;
  const storeSparse = (rows: SparseBins | undefined) => {
    if (rows === undefined) return 0;
    const { starts, entries, usual: zeroBins } = rows;
    return allocateStruct(arena, SparseRows, { starts, entries, zeroBins });
  };
  return {
    rows: countLocalRows(ctx.data as Samples),
    denseColumns: countDenseColumns(ctx),
    features: (ctx.data as Samples).columns,
    columns: options.offsets.length - 1,
    width,
    bins,
    columnBins,
    sparseRows: storeSparse(options.sparse),
    blockRows: storeSparse(options.blockRows),
    kinds,
    cuts,
    labels,
    offsets: options.offsetsAt,
    paddedCells,
    cellBytes: options.cellBytes,
    outputs,
    gradients: buffers.gradients.byteOffset,
    scores: buffers.scores.byteOffset,
    order: buffers.order.byteOffset,
    grown: buffers.grown.byteOffset,
  };
}

function describeTrees({ arena, options }: GroupContext): Fields {
  const { alpha = 0, learningRate, loss, together } = options;
  const signs = options.signs.length === 0 ? 0 : allocateFilled(arena, options.offsets.length, 0);
  for (const [column, sign] of options.signs) arena.i32[signs / 4 + column] = sign;
  const groups = together?.flatMap((group) => [group.length, ...group]);
  return {
    alpha,
    high: getMaxLeafValue(options),
    learningRate,
    quantile: loss.shape,
    counters: countLeafCounters(loss),
    maxDepth: options.maxDepth,
    maxLeaves: options.leaves,
    nodeSample: options.nodeSample,
    isDepthwise: options.isDepthwise,
    signs,
    interactions: groups ? allocateIntegers(arena, [...groups, 0]) : 0,
  };
}

/** `workers`: those of this host. */
export type GrowerPlan = Capacity &
  ReturnType<typeof planTasks> &
  Readonly<Record<'host' | 'workers', number>>;

function allocateWorkers({ arena, data, options }: GroupContext, { workers, shards }: GrowerPlan) {
  const shardRows = Math.ceil(countLocalRows(data as Samples) / shards);
  const filterBytes =
    options.together || options.nodeSample < 1 ? ALLOWED + 5 * options.offsets.length : 0;
  const states = allocateCleared(arena, workers * WORKER_BYTES);
  for (let worker = 0; worker < workers; worker++) {
    const scratch = arena.allocate(Math.max(FILL_WORK_BYTES, 5 * shardRows, filterBytes));
    const padded = allocateCleared(arena, options.width * options.paddedCells * options.cellBytes);
    viewStruct(arena, Worker, states + worker * WORKER_BYTES).set({ scratch, padded });
  }
  return states;
}

function allocateMemory(ctx: GroupContext, plan: GrowerPlan): Fields {
  const { arena, options } = ctx;
  const { allocate } = arena;
  const hosts = listSearchers(ctx, plan);
  const host = hosts.length === 1 ? 0 : plan.host;
  const { workers, trees, maxNodes, maxFills, poolSize, shards, copies } = plan;
  const [bytes, hostColumns] = [histogramBytes(options), listHostColumns(options, hosts)];
  const hostBytes = options.offsets[hostColumns[host + 1]!]! - options.offsets[hostColumns[host]!]!;
  const [isDistributed, searchersBefore] = [
    ctx.hosts.length > 1,
    countSearchersBefore(hostColumns),
  ];
  return {
    isDistributed,
    host,
    hosts: hosts.length,
    choices: allocate(trees * options.columns.length * 4),
    hostColumns: allocateIntegers(arena, hostColumns),
    searchersBefore: allocateIntegers(arena, searchersBefore),
    sliceColumns: allocateIntegers(arena, plan.sliceColumns),
    workerStates: allocateWorkers(ctx, plan),
    trees: allocate(trees * Tree.bytes),
    nodes: allocate(trees * maxNodes * NODE_BYTES),
    heaps: allocate((trees + 1) * maxNodes * 4),
    segments: allocate(shards * trees * maxNodes * Segment.bytes),
    fills: allocate(maxFills * Fill.bytes),
    pool: allocate(poolSize * hostBytes),
    free: allocate(poolSize * 4),
    partials: isDistributed || copies > 1 ? allocate(copies * maxFills * bytes) : 0,
    terms: isDistributed ? allocate(maxFills * bytes) : 0,
    reduced: isDistributed ? allocate(maxFills * hostBytes) : 0,
    candidates: allocate(2 * (maxFills + 2 * workers) * Split.bytes),
    hostCandidates: allocate(2 * maxFills * searchersBefore.at(-1)! * Split.bytes),
    residuals: allocate(shards * options.leaves * countLeafCounters(options.loss) * 8),
  };
}

/** Writes the fields that are the same in every round. */
export function initGrower(ctx: GroupContext, state: number, plan: GrowerPlan): void {
  const { workers, shards, copies, maxNodes, maxSpeculative, maxFills, poolSize } = plan;
  viewStruct(ctx.arena, Grower, state).set({
    ...describeRows(ctx),
    ...describeTrees(ctx),
    ...allocateMemory(ctx, plan),
    isBestFirst: plan.isBestFirst,
    workers,
    shards,
    copies,
    slices: plan.sliceColumns.length - 1,
    maxNodes,
    maxSpeculative,
    maxFills,
    poolSize,
  });
}
