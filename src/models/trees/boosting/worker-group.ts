// The group that grows a tree. It is either all workers, each with a share of the rows, or a single
// worker with all rows and its own buffers (local-grower.ts).
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { maxBy } from '../../../base/lists.ts';
import { align } from '../../../engine/memory/address.ts';
import type { ScheduleContext, Setup } from '../../../engine/program/program.ts';
import type { MergeableName } from '../../metrics/mergeable.ts';
import type { BinnedRows, SparseBins } from '../bins.ts';
import type { Groups } from '../groups.ts';
import { locateWorker } from '../shards.ts';
import type { WarmStartTrees } from '../table.ts';
import { sliceColumns, type ColumnSlice, type HistogramLayout } from './layout.ts';
import { maxLogStep, type Loss } from './loss.ts';
import type { Holdout } from '../../core/inner-splits.ts';
import type { StepCost } from '../../core/parallel/single-host.ts';

/** Options that the boosting model passes to its program. */
export type BoostOptions = BinnedRows &
  HistogramLayout &
  Holdout & {
    /** The first row of each partition, counted over all hosts, followed by the number of rows. */
    readonly bounds: readonly number[];
    /** Trees per round: one, or one per class. */
    readonly outputs: number;
    readonly loss: Loss;
    /** For the loss `rank`: the groups within which rows are ranked. */
    readonly groups: Groups | undefined;
    /** Maximum number of rounds. `patience`: maximum number of rounds without an improvement on held-out rows. */
    readonly turns: number;
    readonly patience: number;
    readonly depth: number;
    readonly leaves: number;
    readonly rate: number;
    readonly lambda: number;
    readonly minLeaf: number;
    /** Metric of the held-out rows that picks the best round; if undefined, the loss does. */
    readonly stopBy: MergeableName | undefined;
    /** Share of the rows sampled in each round. */
    readonly sample: number;
    /** Columns that trees may split on. `width` columns are interleaved in memory. */
    readonly columns: readonly number[];
    /** Share of these columns that is drawn for each tree. */
    readonly columnSample: number;
    /** Groups of columns that may interact; undefined: all may. */
    readonly together: readonly (readonly number[])[] | undefined;
    readonly width: number;
    /** Monotone constraints: the prediction may only rise (1) or fall (−1) with the column. */
    readonly signs: readonly (readonly [column: number, sign: number])[];
    /** Address of the rows' initial scores, from a warm start's model and from exposures; 0 if there is neither. */
    readonly from: number;
    /** Constant term of a warm start's model. */
    readonly offset: number;
    /** Mean exposure of the rows; 1 without exposures. */
    readonly exposure: number;
    /** Trees of a warm start's model; they are kept unchanged. */
    readonly first: WarmStartTrees | undefined;
    /** The options that differ in rounds with category blocks: block-rounds.ts. */
    readonly withBlocks?: Partial<BoostOptions>;
    /** In those rounds: the bins of the blocks, whose columns follow the features. */
    readonly blockRows?: SparseBins;
  };

/** Trees per round: one, or one for each of more than two classes. */
export const countOutputs = ({ classes }: Pick<Samples, 'classes'>): number =>
  classes.length > 2 ? classes.length : 1;

/** Context of both kinds of group. `isLocal`: a single worker, which grows one tree after the other. */
export type GroupContext = Pick<
  ScheduleContext<BoostOptions, unknown>,
  'arena' | 'kernels' | 'options' | 'data' | 'seed' | 'workers' | 'partitions' | 'hosts' | 'buffer'
> & { readonly isLocal?: true };

type SizingInput = Pick<GroupContext, 'data' | 'options' | 'isLocal'>;

export const histogramBytes = ({ options }: Pick<GroupContext, 'options'>): number =>
  options.offsets.at(-1)!;

/** The columns whose histograms each host keeps. */
export const listHostColumns = ({
  options,
  hosts,
}: Pick<GroupContext, 'options' | 'hosts'>): readonly ColumnSlice[] =>
  hosts.map((workers) => sliceColumns(options, workers, hosts.at(-1)!.last));

/** Number of 8-byte counters for a leaf's residuals: one for underflow, 256 buckets, one for overflow. */
export const residualCells = 258;

/** Bytes of a growing node in assembly/trees/grow-local.ts. */
export const growingNodeBytes = 128;

/** Histogram memory budget of each worker and of the pool. `minPoolSize` ensures that a tree of depth 7 fits. */
const histogramBudgetBytes = 256 * 2 ** 20;
const [minPoolSize, maxPoolSize] = [64, 4096];

/**
 * Divides the histogram budget. `trees`: trees grown at once. `poolSize`: histograms of nodes that are kept. `parts`:
 * histograms that a worker fills.
 */
export function planHistograms(input: SizingInput) {
  const { outputs, depth, leaves } = input.options;
  const bytes = histogramBytes(input);
  const poolLimit = Math.max(
    minPoolSize,
    Math.min(maxPoolSize, Math.floor(histogramBudgetBytes / bytes)),
  );
  const perTree = Math.min(2 ** (depth - 1), 3 * leaves, poolLimit);
  const fit = input.isLocal ? 1 : Math.floor(histogramBudgetBytes / (perTree * bytes));
  const trees = Math.max(1, Math.min(outputs, fit));
  return { trees, poolSize: trees * perTree, parts: trees * Math.max(1, Math.ceil(perTree / 2)) };
}

/** Maximum number of leaves per tree, or Infinity if only the depth limits it. */
export const leafLimit = ({ options: { leaves, depth } }: Pick<GroupContext, 'options'>): number =>
  leaves < 2 ** depth ? leaves : Infinity;

/** Histograms that the kernel for whole trees needs: one for each level, or for each leaf if leaves are limited. */
export const kernelHistogramCount = (input: Pick<GroupContext, 'options'>): number =>
  leafLimit(input) === Infinity ? input.options.depth : input.options.leaves;

/** True if a single worker grows each tree in one kernel call: see local-grower.ts. */
export function growsInKernel(input: SizingInput): boolean {
  const { loss, together, blockRows } = input.options;
  if (blockRows !== undefined) return false;
  if (!input.isLocal || loss.kind === 'quantile' || together !== undefined) return false;
  return (
    leafLimit(input) === Infinity ||
    kernelHistogramCount(input) * histogramBytes(input) <= histogramBudgetBytes
  );
}

/** Bytes of a worker's list in segments.ts, in whole cache lines. */
export const segmentListBytes = (input: SizingInput): number =>
  align(8 + 12 * planHistograms(input).parts, 64);

/** Bytes of a record in candidates.ts, and of a slot: a filled histogram yields candidates for at most two nodes. */
export const candidateBytes = 96;
export const candidateSlotBytes = (input: SizingInput): number =>
  2 * planHistograms(input).parts * candidateBytes;

/** The most workers that a host has, its largest share of a histogram, and what a worker writes for each histogram. */
type HostSize = Readonly<Record<'hosts' | 'workers' | 'shardBytes' | 'partBytes', number>>;

function groupBuffers(
  input: SizingInput,
  { hosts, workers, shardBytes, partBytes }: HostSize,
): Readonly<Record<string, number>> {
  if (growsInKernel(input)) {
    const poolSize = kernelHistogramCount(input);
    const growing = align(2 * input.options.leaves * (growingNodeBytes + 4) + 4 * poolSize, 16);
    return { histograms: poolSize * histogramBytes(input), growing };
  }
  const { leaves, loss } = input.options;
  const budget = planHistograms(input);
  const residualBytes = loss.kind === 'quantile' ? leaves * residualCells * 8 : 0;
  return {
    parts: workers * budget.parts * partBytes,
    segments: workers * segmentListBytes(input),
    candidates: (workers + (hosts > 1 ? hosts : 0)) * candidateSlotBytes(input),
    reduced: hosts > 1 ? budget.parts * shardBytes : 0,
    histograms: budget.poolSize * shardBytes,
    workerResiduals: workers * residualBytes,
    residuals: residualBytes,
  };
}

/** Bytes of the buffers of a worker that grows trees alone. */
export function localGrowerBuffers({ data, options }: Pick<GroupContext, 'data' | 'options'>) {
  const bytes = histogramBytes({ options });
  return groupBuffers(
    { data, options, isLocal: true },
    { hosts: 1, workers: 1, shardBytes: bytes, partBytes: bytes },
  );
}

/** Number of workers that get a task in a phase: on one host, only those with a partition. */
export const countActiveWorkers = ({
  hosts,
  workers,
  partitions,
}: Pick<GroupContext, 'hosts' | 'workers' | 'partitions'>): number =>
  hosts.length > 1 ? workers : Math.min(workers, partitions);

/** A worker's host, its index there, and the number of that host's workers in its group. */
export function locateInGroup(ctx: GroupContext & { readonly worker: number }) {
  const place = locateWorker(ctx);
  return { ...place, count: Math.min(place.count, countActiveWorkers(ctx)) };
}

/** Number of workers that grow trees when each grows whole trees alone. */
export const countGrowers = ({
  workers,
  options,
}: Pick<GroupContext, 'workers' | 'options'>): number => Math.min(workers, options.outputs);

/** Single-thread cost in ns: adding a row's value to a histogram, searching a histogram cell, merging two cells. */
const [rowNs, findNs, mergeNs] = [0.7, 2.2, 0.3];
/** Overhead of a phase in ns: the messages to all workers and back. */
const phaseNs = 400_000;
/** Slowdown of filling histograms in a group: its workers share caches and wait for the slowest. */
const contentionFactor = 1.4;

type TreeShape = Pick<BoostOptions, 'depth' | 'leaves'>;

/** Each level below the root fills only the smaller children's histograms, so it visits at most half the rows. */
const countFillPasses = ({ depth, leaves }: TreeShape): number => 1 + Math.min(depth, leaves) / 2;

/** Estimated single-thread time to fill the histograms of one tree, from `values` binned values. */
function estimateFillNs(rows: number, values: number, shape: TreeShape): number {
  // Computing gradients and splitting rows cost about as much as four extra columns.
  return rowNs * (values + 4 * rows) * countFillPasses(shape);
}

function fillNs({ data, options }: Pick<GroupContext, 'data' | 'options'>): number {
  const { rows, columns, nonzeros } = data as Samples;
  return estimateFillNs(rows, options.sparse === undefined ? rows * columns : nonzeros, options);
}

/** The cost of a round on several hosts, which exchange histograms at each level. `values`: the binned values. */
export function estimateRoundCost(data: Samples, values: number, shape: TreeShape): StepCost {
  const outputs = countOutputs(data);
  const cells = (Math.min(256 * data.columns, values) * shape.leaves) / 2;
  return {
    steps: 100,
    computeNs: outputs * estimateFillNs(data.rows, values, shape),
    roundTrips: 7 * Math.min(shape.depth, shape.leaves),
    bytes: 5 * outputs * cells,
  };
}

/** Cost in ns of finding a worker's columns in a sparse row, and of a cell in a worker's own copy of a histogram. */
const [seekNs, copyNs] = [20, 1.5];

/** True if each worker fills some columns from all rows, rather than all columns from its own rows. */
export function fillsByColumn({
  data,
  options,
  hosts,
  workers,
}: Pick<GroupContext, 'data' | 'options' | 'hosts' | 'workers'>): boolean {
  if (options.sparse === undefined || hosts.length > 1 || workers === 1) return false;
  const cells = ((histogramBytes({ options }) / 8) * options.leaves) / 2;
  return seekNs * (data as Samples).rows * countFillPasses(options) < copyNs * cells;
}

/** Estimated single-thread time of a step: one level of a tree, or with several outputs all trees of a round. */
export function boostStepNs(input: Pick<GroupContext, 'data' | 'options'>): number {
  const { outputs, depth } = input.options;
  return outputs > 1 ? outputs * fillNs(input) : fillNs(input) / depth;
}

/** True if each worker grows whole trees alone, which is faster for small tables. The trees are the same. */
export function growsLocally(setup: Setup<BoostOptions>): boolean {
  const { options, workers, hosts } = setup;
  if (hosts.length > 1) return false;
  if (workers === 1) return true;
  const growers = countGrowers(setup);
  const bufferSizes = Object.values(localGrowerBuffers(setup));
  const bytes = growers * bufferSizes.reduce((a, b) => a + b);
  if (growers > 1 && bytes > 2 * histogramBudgetBytes) return false;
  const { outputs, depth, leaves } = options;
  const levels = Math.min(depth, leaves);
  const fill = fillNs(setup);
  const cells = (histogramBytes(setup) / 8) * leaves;
  const localNs = Math.ceil(outputs / workers) * (fill + findNs * cells);
  const searchNs = (findNs / workers + mergeNs) * cells;
  const groupNs = (contentionFactor * fill) / workers + searchNs;
  return localNs <= outputs * groupNs + phaseNs * (levels + 2);
}

/** Limits of a leaf's value, before the learning rate. */
export function leafBounds({ loss, rate }: BoostOptions): readonly [least: number, most: number] {
  const max = loss.kind === 'tweedie' ? maxLogStep / rate : Infinity;
  return [-max, max];
}

/** A scheduler that grows trees itself yields to the event loop after this much time or this many rounds. */
const [pauseNs, pauseRounds] = [5_000_000, 16];

/** Rounds per batch when there is only one worker. The worker computes the first round, the scheduler the rest. */
export function roundsPerBatch(setup: Setup<BoostOptions>): number {
  if (setup.workers > 1 || setup.hosts.length > 1) return 1;
  const rounds = Math.floor(pauseNs / (setup.options.outputs * fillNs(setup)));
  return Math.min(Math.max(rounds, 1), pauseRounds);
}

/** Buffers for growing trees: one set for all workers together, or one for each worker that grows trees alone. */
export function growerBuffers(setup: Setup<BoostOptions>, isLocal = growsLocally(setup)) {
  const { hosts } = setup;
  const bytes = isLocal
    ? localGrowerBuffers(setup)
    : groupBuffers(setup, {
        workers: maxBy(hosts, ({ first, last }) => last - first, 0),
        shardBytes: maxBy(listHostColumns(setup), (shard) => shard.bytes, 0),
        partBytes: fillsByColumn(setup) ? 0 : histogramBytes(setup),
        hosts: hosts.length,
      });
  const times = isLocal ? countGrowers(setup) : 1;
  return Object.entries(bytes).map(([name, size]) => ({ name, bytes: times * size }));
}
