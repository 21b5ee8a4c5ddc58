// The options of the boosting program, and the cost of growing a tree: on all workers together, or on a single one.
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Setup } from '../../../engine/program/program.ts';
import type { MergeableName } from '../../metrics/mergeable.ts';
import type { BinnedRows, SparseBins } from '../bins.ts';
import type { Groups } from '../groups.ts';
import type { TreeCounts } from '../stored.ts';
import type { WarmStartTrees } from '../table.ts';
import { histogramBytes, type HistogramLayout } from './layout.ts';
import type { LeafRows } from './leaf-rows.ts';
import type { Loss } from './loss.ts';
import type { Holdout } from '../../core/holdout/inner-splits.ts';
import type { StepCost } from '../../core/parallel/single-host.ts';
import type { CodeSource } from './user-code.ts';

/** A user's metric. `labels`: the classes, as it gets them. */
export type CustomStop = CodeSource & {
  readonly name: string;
  readonly greaterIsBetter: boolean;
  readonly labels: readonly unknown[];
};

/** Options that the boosting model passes to its program. */
export type BoostOptions = BinnedRows &
  HistogramLayout &
  Holdout & {
    /** The first row of each partition, counted over all hosts, followed by the number of rows. */
    readonly bounds: readonly number[];
    /** Trees per round: one, or one per class. */
    readonly outputs: number;
    readonly loss: Loss;
    /** For histograms with wide cells: the rows of all hosts, and the largest weight of one. */
    readonly wide: Readonly<Record<'rows' | 'maxWeight', number>> | undefined;
    /** For the loss `rank`: the groups within which rows are ranked. */
    readonly groups: Groups | undefined;
    /** Maximum number of rounds. `earlyStoppingRounds`: of rounds without an improvement on held-out rows; 0: all rounds are run. */
    readonly turns: number;
    readonly earlyStoppingRounds: number;
    /** The patience is longer on a plateau: see early-stopping.ts. */
    readonly waitsOnPlateau?: boolean;
    readonly maxDepth: number;
    readonly leaves: number;
    readonly learningRate: number;
    /** See `getMaxLeafValue`. */
    readonly maxDeltaStep: number | undefined;
    readonly lambda: number;
    readonly minHessian: number;
    readonly leafRows?: LeafRows | undefined;
    /** The L1 penalty on leaf values, and the minimum gain of a split. */
    readonly alpha?: number;
    readonly gamma?: number;
    /** Metric of the held-out rows that picks the best round; if undefined, the loss does. */
    readonly evalMetric: MergeableName | CustomStop | undefined;
    /** Share of the rows sampled in each round. */
    readonly subsample: number;
    /** Columns that trees may split on. `width` columns are interleaved in memory. */
    readonly columns: readonly number[];
    /** Share of these columns that is drawn for each tree. */
    readonly colsampleBytree: number;
    /** Share of a tree's columns that is drawn for each node. */
    readonly nodeSample: number;
    /** With a limit on the leaves, they are split level by level. */
    readonly isDepthwise: boolean;
    /** Groups of columns that may interact; undefined: all may. */
    readonly together: readonly (readonly number[])[] | undefined;
    readonly width: number;
    /** Monotone constraints: the prediction may only rise (1) or fall (−1) with the column. */
    readonly signs: readonly (readonly [column: number, sign: number])[];
    /** Address of the rows' initial scores, from a warm start's model and from offsets; 0 if there is neither. */
    readonly from: number;
    /** For each output of a classifier, the constant that is equivalent to its base margins; default 0. */
    readonly margins?: readonly number[];
    /** Constant term of a warm start's model. */
    readonly offset: number;
    /** Mean exposure of the rows; 1 without exposures. */
    readonly exposure: number;
    /** Trees of a warm start's model; they are kept unchanged. */
    readonly first: WarmStartTrees | undefined;
    /** The trees of the checkpoint that the run resumes. They may have been grown with other limits. */
    readonly resumed?: TreeCounts | undefined;
    /** The options that differ in rounds with category blocks: block-rounds.ts. */
    readonly withBlocks?: Partial<BoostOptions>;
    /** In those rounds: the bins of the blocks, whose columns follow the features. */
    readonly blockRows?: SparseBins;
  };

/** Trees per round: one, or one for each of more than two classes. */
export const countOutputs = ({ classes }: Pick<Samples, 'classes'>): number =>
  classes.length > 2 ? classes.length : 1;

/** Number of workers that grow trees when each grows whole trees alone. */
export const countGrowers = ({
  workers,
  options,
}: Pick<Setup<BoostOptions>, 'workers' | 'options'>): number => Math.min(workers, options.outputs);

/** Single-thread cost in ns: adding a row's value to a histogram, searching a histogram cell, merging two cells. */
const [rowNs, findNs, mergeNs] = [0.7, 2.2, 0.3];
/** Overhead of a phase in ns: the messages to all workers and back. */
const phaseNs = 400_000;
/** Slowdown of filling histograms in a group: its workers share caches and wait for the slowest. */
const contentionFactor = 1.4;

type TreeShape = Pick<BoostOptions, 'maxDepth' | 'leaves'>;

/** Each level below the root fills only the smaller children's histograms, so it visits at most half the rows. */
export const countFillPasses = ({ maxDepth, leaves }: TreeShape): number =>
  1 + Math.min(maxDepth, leaves) / 2;

/** Estimated single-thread time to fill the histograms of one tree, from `values` binned values. */
function estimateFillNs(rows: number, values: number, shape: TreeShape): number {
  // Computing gradients and splitting rows cost about as much as four extra columns.
  return rowNs * (values + 4 * rows) * countFillPasses(shape);
}

export function fillNs({ data, options }: Pick<Setup<BoostOptions>, 'data' | 'options'>): number {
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
    roundTrips: 7 * Math.min(shape.maxDepth, shape.leaves),
    linkTrips: 1 + Math.min(shape.maxDepth, shape.leaves),
    bytes: 5 * outputs * cells,
  };
}

/** Estimated single-thread time of a step: one level of a tree, or with several outputs all trees of a round. */
export function boostStepNs(input: Pick<Setup<BoostOptions>, 'data' | 'options'>): number {
  const { outputs, maxDepth } = input.options;
  return outputs > 1 ? outputs * fillNs(input) : fillNs(input) / maxDepth;
}

/** True if it is faster for each worker to grow whole trees alone, as it is for small tables. */
export function isFasterAlone(setup: Setup<BoostOptions>): boolean {
  const { options, workers } = setup;
  const { outputs, maxDepth, leaves } = options;
  const levels = Math.min(maxDepth, leaves);
  const fill = fillNs(setup);
  const cells = (histogramBytes(options) / 8) * leaves;
  const localNs = Math.ceil(outputs / workers) * (fill + findNs * cells);
  const searchNs = (findNs / workers + mergeNs) * cells;
  const groupNs = (contentionFactor * fill) / workers + searchNs;
  return localNs <= outputs * groupNs + phaseNs * (levels + 2);
}

/** A scheduler that grows trees itself yields to the event loop after this much time or this many rounds. */
const [pauseNs, pauseRounds] = [5_000_000, 16];

/** Rounds per batch when there is only one worker. The worker computes the first round, the scheduler the rest. */
export function roundsPerBatch(setup: Setup<BoostOptions>): number {
  if (setup.workers > 1 || setup.hosts.length > 1) return 1;
  const rounds = Math.floor(pauseNs / (setup.options.outputs * fillNs(setup)));
  return Math.min(Math.max(rounds, 1), pauseRounds);
}
