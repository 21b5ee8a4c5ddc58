// The buffers of the boosting program.
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { align } from '../../../engine/memory/address.ts';
import { grownTreeBytes } from '../../../engine/memory/bindings/trees/grower/leaves.ts';
import { Grower } from '../../../engine/memory/bindings/trees/grower/state.ts';
import type { Setup } from '../../../engine/program/program.ts';
import { countLocalRows } from '../../core/parallel/rows.ts';
import { f32, f64, i32, u8 } from '../../core/solver/buffers.ts';
import type {
  TypedContext,
  TypedPushContext,
  TypedScheduleContext,
} from '../../core/solver/typed-program.ts';
import { createMergeableMetric, type MergeableName } from '../../metrics/mergeable.ts';
import { readPositiveClass } from '../../metrics/positive-class.ts';
import type { TreeCounts } from '../stored.ts';
import { treeBuffers } from '../tree-buffers.ts';
import type { BoostOptions } from './worker-group.ts';
import { countObjectiveCells } from './custom-gradients.ts';

/** Number of f64 sums per partition: class weights in the `sumPriors` phase, losses and weights in other phases. */
export const sumCells = ({ classes }: Samples): number =>
  align(classes.length || boundedErrorCell + 1, 8);

/** For regression: the cell with the bounded squared error of the held-out rows. */
export const boundedErrorCell = 8;

/** The distance between the states of two growers. */
export const growerBytes = align(Grower.bytes, 256);

export const stopsByMetric = ({ evalMetric, held }: BoostOptions): boolean =>
  evalMetric !== undefined && held > 0;

export function createStopMetric({ data, options }: Pick<Setup<BoostOptions>, 'data' | 'options'>) {
  const samples = data as Samples;
  const labels = { classes: samples.classes.length, positive: readPositiveClass(samples) };
  return createMergeableMetric(options.evalMetric as MergeableName, labels);
}

/** Largest possible numbers of trees, nodes and words. */
function maxTreeCounts({ turns, outputs, leaves, first, resumed }: BoostOptions): TreeCounts {
  const [trees, earlier] = [turns * outputs, resumed ?? first];
  return {
    trees: trees + (earlier?.trees ?? 0),
    nodes: trees * 2 * leaves + (earlier?.nodes ?? 0),
    words: trees * 8 * leaves + (earlier?.words ?? 0),
  };
}

export function boostBuffers(setup: Setup<BoostOptions>) {
  const { options, partitions } = setup;
  const data = setup.data as Samples;
  const scores = countLocalRows(data) * options.outputs;
  const isCustom = options.loss.kind === 'custom';
  const hasCustomMetric = typeof options.evalMetric === 'object';
  return {
    scores: f32(scores),
    gradients: i32(2 * scores),
    order: i32(scores),
    prior: f32(options.outputs),
    /** The states of the shared growers, for rounds without and with category blocks. */
    growers: u8(2 * growerBytes),
    sums: f64(partitions * sumCells(data)),
    total: f64(sumCells(data)),
    ...treeBuffers(maxTreeCounts(options)),
    /** For each output, the tree of this round. */
    grown: i32((options.outputs * grownTreeBytes(options.leaves)) / 4),
    /** The model's trees, nodes and words; its rounds, offset and objective; `State.start`. */
    results: f64(8),
    /** `State.curve` and `State.errors`, and NaN after their ends. */
    curve: f64(options.fold === undefined ? 0 : options.turns + 1),
    errors: f64(options.fold === undefined ? 0 : options.turns + 1),
    holdoutCounts: i32(
      stopsByMetric(options) && !hasCustomMetric ? createStopMetric(setup).cells : 0,
    ),
    customMetric: f64(Number(hasCustomMetric)),
    /** For a custom objective: the gradient and the score of its last call, laid out like `gradients`. */
    previous: f32(isCustom ? 2 * scores : 0),
    objectiveSums: f64(isCustom ? partitions * countObjectiveCells(options.outputs) : 0),
  };
}

type Buffers = ReturnType<typeof boostBuffers>;
export type BoostContext = TypedContext<BoostOptions, Buffers>;
export type BoostWorker<State = unknown> = TypedPushContext<BoostOptions, State, Buffers>;
export type BoostScheduler<State = unknown> = TypedScheduleContext<BoostOptions, State, Buffers>;

export type GroupContext = Pick<
  BoostContext,
  | 'arena'
  | 'kernels'
  | 'userKernels'
  | 'options'
  | 'data'
  | 'seed'
  | 'workers'
  | 'partitions'
  | 'hosts'
  | 'buffers'
>;
