// The phases that the schedule of boosting gives to the workers. A phase whose result the schedule does not need waits
// for the next one, and shares its clock.
//
//   prior      sums the weights of each class, or the labels for regression
//   pairs      for rankings: sums the gradients of pairs of rows
//   turn       starts a round: computes gradients, then does the same as `roots`
//   roots      begins trees: fills the histograms of their roots
//   grow       carries out splits, and fills the histogram of the smaller child of each
//   search     finds the best splits of the worker's columns, once the histograms of this clock are summed
//   residuals  for quantiles: counts the residuals of each leaf in buckets
//   settle     adds the trees to the scores, after which a worker keeps no state for the next round
import type { Range } from '../../../base/ranges.ts';
import {
  onEveryPartition,
  type PartitionTask,
  type ScheduleSteps,
} from '../../core/parallel/phases.ts';
import type { GroupContext } from './worker-group.ts';

/** Parameters of a boosting round. `scales`: factors by which gradients and hessians are quantised to integers. */
export type RoundParams = {
  readonly turn: number;
  readonly scales: readonly [g: number, h: number];
  /** The ratio Var(gradient) / hessian of a row. */
  readonly noise: number;
  readonly offset: number;
};

/**
 * A split of a node of tree k. `child`: the id of its left child. `fills`: a bit for each child whose histogram is
 * filled. `set`: for categories, 8 words with a bit for each that goes left.
 */
export type SplitOrder = readonly [
  k: number,
  node: number,
  child: number,
  fills: number,
  column: number,
  bin: number,
  missingLeft: number,
  ...set: number[],
];

/** A node of tree k to search: its histogram, the bounds of its value, and its interaction groups, if restricted. */
export type Query = readonly [
  k: number,
  histogram: number,
  low: number,
  high: number,
  ...groups: number[],
];

/**
 * Stores the sum of the workers' next histogram as `histogram`, and subtracts it from `parent`, unless that is −1.
 * Then answers the queries.
 */
export type Search = readonly [histogram: number, parent: number, ...queries: Query[]];

/** The answer to a query: the node's sums, then its best split if it has one. Empty if no column was searched. */
export type Candidate = readonly number[];

export type Phase =
  | { readonly kind: 'prior' }
  | { readonly kind: 'pairs'; readonly turn: number }
  | (RoundParams & { readonly kind: 'turn'; readonly roots: Range })
  | { readonly kind: 'roots'; readonly trees: Range }
  | { readonly kind: 'grow'; readonly splits: readonly SplitOrder[] }
  | { readonly kind: 'search'; readonly round: RoundParams; readonly searches: readonly Search[] }
  | {
      readonly kind: 'residuals';
      readonly offset: number;
      readonly leaves: readonly (readonly [node: number, from: number, step: number])[];
    }
  | {
      readonly kind: 'settle';
      readonly leaves: readonly (readonly [k: number, node: number, value: number])[];
    };

export type PhasesWork = PartitionTask<{
  readonly kind: 'phases';
  readonly phases: readonly Phase[];
}>;

/** A worker's answer, if its clock ends with a `search`. */
export type Answer = readonly Candidate[] | undefined;

export type PhaseSteps<T> = ScheduleSteps<PhasesWork, Answer, T>;

/** The schedule's view of a group. `deferred`: the phases that wait for the next clock. */
export type Schedule = GroupContext & { readonly deferred: Phase[] };

/** Runs the deferred phases, and then `phases`. */
export function* runPhases(ctx: Schedule, ...phases: Phase[]): PhaseSteps<readonly Answer[]> {
  const all = [...ctx.deferred.splice(0), ...phases];
  if (all.length === 0) return [];
  return yield* onEveryPartition(ctx, { kind: 'phases' as const, phases: all });
}
