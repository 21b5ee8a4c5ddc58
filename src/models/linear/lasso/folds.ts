// Cross-validation. While the path of a fold is solved, the fold's rows have weight 0; their squared errors are the
// fold's score. All folds share the data's columns, but each fold has its own solver vectors.
import {
  columnsAt,
  fact,
  factsOf,
  foldLine,
  lambdasMax,
  laneSizes,
  result,
  type Lane,
  type LaneName,
} from '../solvers/working-set/layout.ts';
import { placesBytes, writePlaces } from '../shared/gram.ts';
import { solveAt, startSolver } from '../solvers/working-set/solver.ts';
import type { Phases } from '../solvers/working-set/solver-state.ts';
import { perform, wholeOwn } from '../solvers/working-set/work.ts';

export type FoldPlaces = {
  /** Address of one record per fold and λ (`foldLine` bytes, f64): Σ squared errors, row count, gap / target gap. */
  readonly errors: number;
  /** Address of the `results` buffer, which holds the λ values and their count. */
  readonly results: number;
};

/** Index into `arena.f64` of a fold's errors at one λ. */
const errorsAt = (lane: Lane, { errors }: FoldPlaces, fold: number, index: number) =>
  (errors + (fold * lambdasMax(lane.options) + index) * foldLine) / 8;

/** Solves a fold's path from λ index `from` on, and writes the errors. The lane must be masked. */
export function* foldPath(
  lane: Lane,
  fold: number,
  { from, ...places }: FoldPlaces & { readonly from: number },
): Phases<void> {
  const { f64 } = lane.arena;
  const { options, shape } = lane;
  const solver = yield* startSolver(lane, { fold, open: false });
  const count = f64[places.results / 8 + result.count] ?? 0;
  for (let index = from; index < count; index++) {
    const lambda = factsOf(lane, places.results, index)[fact.lambda]!;
    const target = options.tolerance * solver.scale;
    const { held, gap } = yield* solveAt(solver, lambda, target);
    const line = [held, shape.rows - solver.n, gap / Math.max(target, Number.MIN_VALUE)];
    f64.set(line, errorsAt(lane, places, fold, index));
  }
}

/** Addresses of a worker's own vectors, by name. */
export type OwnVectors = Map<LaneName, number>;

/** A lane whose vectors are private to this worker. It shares the labels and the columns. */
function privateLane(lane: Lane, vectors: OwnVectors): Lane {
  const { arena, shape } = lane;
  const alone = { ...shape, hosts: 1 };
  const sizes = laneSizes(alone);
  const own = {
    ...lane,
    shape: alone,
    at(name: LaneName | 'labels') {
      if (name === 'labels') return lane.at('labels');
      const at = vectors.get(name) ?? arena.allocate(Math.max(16, sizes[name]));
      vectors.set(name, at);
      return at;
    },
    share: () => undefined,
  };
  for (let p = 0; p < shape.partitions; p++) {
    writePlaces(arena, columnsAt(lane, p), own.at('places') + p * placesBytes);
  }
  return own;
}

/** Solves some folds on this worker alone, one after the other in the same memory. */
export function solveFolds(
  lane: Lane,
  folds: readonly number[],
  { vectors, ...places }: FoldPlaces & { readonly from: number; readonly vectors: OwnVectors },
): void {
  const own = privateLane(lane, vectors);
  const whole = wholeOwn(own.shape.partitions);
  for (const fold of folds) {
    for (const phase of foldPath(own, fold, places)) {
      lane.poll();
      perform(own, phase, whole);
    }
  }
}

/** Writes the mean squared error over the folds, and its standard error, to the facts of every λ. */
export function scoreFolds(lane: Lane, places: FoldPlaces): void {
  const { f64 } = lane.arena;
  const { folds } = lane.options;
  const count = f64[places.results / 8 + result.count] ?? 0;
  let apart = 0;
  for (let index = 0; index < count; index++) {
    const errors = Array.from({ length: folds }, (_, fold) => {
      const at = errorsAt(lane, places, fold, index);
      apart = Math.max(apart, f64[at + 2] ?? 0);
      return (f64[at] ?? 0) / Math.max(1, f64[at + 1] ?? 0);
    });
    const mean = errors.reduce((sum, error) => sum + error, 0) / folds;
    const variance = errors.reduce((sum, error) => sum + (error - mean) ** 2, 0) / (folds - 1);
    const facts = factsOf(lane, places.results, index);
    facts[fact.error] = mean;
    facts[fact.spread] = Math.sqrt(variance / folds);
  }
  f64[places.results / 8 + result.foldGap] = apart;
}

/** Indexes of the λ with the least error, and of the largest λ within one standard error of it. */
export function bestLambdas(lane: Lane, results: number): { best: number; within: number } {
  const count = lane.arena.f64[results / 8 + result.count]!;
  const known = Array.from({ length: count }, (_, index) => factsOf(lane, results, index));
  const errors = known.map((facts) => facts[fact.error]!);
  const best = errors.indexOf(Math.min(...errors));
  const most = errors[best]! + known[best]![fact.spread]!;
  return { best, within: errors.findIndex((error) => error <= most) };
}
