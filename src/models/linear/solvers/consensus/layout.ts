// Options, shapes and shared buffers of the consensus solver (program.ts).
import { splitRange, type Range } from '../../../../base/ranges.ts';
import type { Samples } from '../../../../engine/dataset/dataset.ts';
import { rowIndexBytes } from '../../../../engine/dataset/rows/blocks.ts';
import { align } from '../../../../engine/memory/address.ts';
import type { BufferSpec, Setup } from '../../../../engine/program/program.ts';
import { partitionRows } from '../../../core/parallel/rows.ts';
import { defineResultTable } from '../../shared/results.ts';

export const consensusProgramName = 'consensus';

export type ConsensusOptions = {
  /** `hinge` and `tube` (ε-insensitive) are squared. All losses take the data's row weights. */
  readonly loss: 'hinge' | 'tube' | 'softmax';
  readonly epsilon: number;
  readonly lambda: number;
  readonly intercept: boolean;
  /** Ends when gap ≤ tolerance · objective. */
  readonly tolerance: number;
  /** Maximum for each stage. */
  readonly passes: number;
};

/** Step sizes of assembly/linear/consensus.ts. */
export type Merge = Readonly<
  Record<
    'minStep' | 'interceptStep' | 'initialDamping' | 'damping' | 'momentum' | 'stepScale',
    number
  >
>;
/** A round of a pass; both count from 0. `isMixed`: each replica takes rows of all partitions, not of its own. */
export type Round = Readonly<Record<'stage' | 'pass' | 'round' | 'rounds', number>> & {
  readonly merge: Merge;
  readonly isMixed: boolean;
};

export type Work =
  | { readonly kind: 'open' }
  | { readonly kind: 'begin' | 'measure' | 'store'; readonly stage: number }
  | ({ readonly kind: 'ascend' } & Round)
  | ({ readonly kind: 'merge' } & Merge);
/** A worker's reply: a list of sums for each of its partitions, or for each chunk of columns that it has merged. */
export type Reply = readonly (readonly number[])[];

/** `gap` is relative. `stalled` is 1 if the solver gave up; the other values then are those of the last stage. */
export const results = defineResultTable('results', [
  'objective',
  'gap',
  'passes',
  'wrong',
  'stalled',
]);

type Problem = { readonly data: unknown; readonly options: Pick<ConsensusOptions, 'loss'> };

/**
 * The vectors take about 40 bytes per weight. That does not matter up to `smallWeights`, and is about the memory of the
 * rows with `entriesPerWeight`.
 */
export const vectorLimits = { smallWeights: 1 << 20, entriesPerWeight: 4 } as const;

/** Most one-vs-rest classes in a stage: 1 or a multiple of 4. */
function findMaxWidth({ columns, nonzeros }: Samples): number {
  const weights = Math.max(vectorLimits.smallWeights, nonzeros / vectorLimits.entriesPerWeight);
  return Math.max(1, 4 * Math.floor(weights / columns / 4));
}

export function getShape(problem: Problem) {
  const data = problem.data as Samples;
  const { loss } = problem.options;
  const { rows: n, columns: d, classes } = data;
  const isSingle = loss === 'tube' || (loss === 'hinge' && classes.length === 2);
  const allOutputs = isSingle ? 1 : classes.length;
  const stages = loss === 'hinge' ? Math.ceil(allOutputs / findMaxWidth(data)) : 1;
  const outputs = Math.ceil(allOutputs / stages);
  const width = outputs === 1 && loss !== 'softmax' ? 1 : align(outputs, 4);
  return {
    data,
    n,
    d,
    allOutputs,
    /** Number of groups of one-vs-rest classes, which are trained in sequence. */
    stages,
    /** Outputs of the largest stage. */
    outputs,
    /** Values per column: the outputs, padded. */
    width,
    /** Length of a vector. The softmax kernel uses two more rows after the intercepts. */
    length: align((d + 3) * width, 4),
    /** Bytes of a row's duals. A softmax also keeps x·x̄ (0 here), ‖x‖² and Σ α ln α. */
    dualBytes: loss === 'softmax' ? (width + 3) * 4 : outputs * 4,
  };
}

export function findStageOutputs(problem: Problem, stage: number): Range {
  const { allOutputs, stages } = getShape(problem);
  return splitRange(allOutputs, stages, stage);
}

export const dualsPieceName = 'duals';

export function countDualBytes(setup: Setup<ConsensusOptions>, partition: number): number {
  const { n, dualBytes } = getShape(setup);
  const { first, last } = partitionRows(n, setup.partitions, partition);
  return Math.max(16, (last - first) * dualBytes);
}

/** The vectors of the current stage, with their bytes. */
export function listWorkingVectors(problem: Problem) {
  const { d, length, width } = getShape(problem);
  const bytes = length * 4;
  const [start, steps] = width === 1 ? [2 * bytes, 0] : [bytes, (d + 1) * 4];
  return { weights: bytes, implied: bytes, velocity: bytes, start, steps };
}

/** The buffer with the final weights. Several stages each write their columns of a matrix, which has no padding. */
export function describeSolution(problem: Problem) {
  const { d, length, stages, allOutputs } = getShape(problem);
  return stages > 1
    ? { name: 'solution', bytes: align((d + 1) * allOutputs, 4) * 4 }
    : { name: 'weights', bytes: length * 4 };
}

/** The vectors that a checkpoint holds, with their bytes. */
export function listStateVectors(problem: Problem) {
  const { name, bytes } = describeSolution(problem);
  return { ...listWorkingVectors(problem), [name]: bytes };
}

export function listConsensusBuffers(problem: Problem): readonly BufferSpec[] {
  const { data, d, length } = getShape(problem);
  return [
    ...Object.entries(listStateVectors(problem)).map(([name, bytes]) => ({ name, bytes })),
    { name: 'change', bytes: length * 4 },
    { name: 'stiffness', bytes: align(d + 1, 4) * 4 },
    { name: 'directory', bytes: rowIndexBytes(data) },
    { name: 'results', bytes: results.rowBytes },
  ];
}
