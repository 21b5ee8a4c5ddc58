// Cross-validation. While the path of a fold is solved, the fold's rows have weight 0; their squared errors are the
// fold's score. All folds share the data's columns, but each fold has its own solver vectors.
import {
  readPartitionColumns,
  lambdaCell,
  viewLambdaRecord,
  foldRecordBytes,
  maxLambdaCount,
  workspaceSizes,
  result,
  type Workspace,
  type VectorName,
} from '../solvers/working-set/layout.ts';
import { addressEntryBytes, writeColumnAddresses } from '../shared/gram.ts';
import { solveLambda, startSolver } from '../solvers/working-set/solver.ts';
import type { Phases } from '../solvers/working-set/solver-state.ts';
import { runPhase, assignAll } from '../solvers/working-set/work.ts';

export type FoldAddresses = {
  /** Address of one record per fold and λ (`foldRecordBytes` bytes, f64): Σ squared errors, row count, gap / target gap. */
  readonly errors: number;
  /** Address of the `results` buffer, which holds the λ values and their count. */
  readonly results: number;
};

/** Index into `arena.f64` of a fold's errors at one λ. */
const foldErrorsIndex = (
  workspace: Workspace,
  { errors }: FoldAddresses,
  fold: number,
  index: number,
) => (errors + (fold * maxLambdaCount(workspace.options) + index) * foldRecordBytes) / 8;

/** Solves a fold's path from λ index `from` on, and writes the errors. The workspace must be masked. */
export function* solveFoldPath(
  workspace: Workspace,
  fold: number,
  { from, ...addresses }: FoldAddresses & { readonly from: number },
): Phases<void> {
  const { f64 } = workspace.arena;
  const { options, shape } = workspace;
  const solver = yield* startSolver(workspace, { fold, open: false });
  const count = f64[addresses.results / 8 + result.count] ?? 0;
  for (let index = from; index < count; index++) {
    const lambda = viewLambdaRecord(workspace, addresses.results, index)[lambdaCell.lambda]!;
    const target = options.tolerance * solver.scale;
    const { held, gap } = yield* solveLambda(solver, lambda, target);
    const record = [held, shape.rows - solver.n, gap / Math.max(target, Number.MIN_VALUE)];
    f64.set(record, foldErrorsIndex(workspace, addresses, fold, index));
  }
}

/** Addresses of a worker's private vectors, by name. */
export type LocalVectors = Map<VectorName, number>;

/** A workspace whose vectors are private to this worker. It shares the labels and the columns. */
function createLocalWorkspace(workspace: Workspace, vectors: LocalVectors): Workspace {
  const { arena, shape } = workspace;
  const localShape = { ...shape, hosts: 1 };
  const sizes = workspaceSizes(localShape);
  const local = {
    ...workspace,
    shape: localShape,
    at(name: VectorName | 'labels') {
      if (name === 'labels' || name === 'rowIndexes') return workspace.at(name);
      const at = vectors.get(name) ?? arena.allocate(Math.max(16, sizes[name]));
      vectors.set(name, at);
      return at;
    },
    share: () => undefined,
  };
  for (let p = 0; p < shape.partitions; p++) {
    writeColumnAddresses(
      arena,
      readPartitionColumns(workspace, p),
      local.at('places') + p * addressEntryBytes,
    );
  }
  return local;
}

/** Solves some folds on this worker alone, one after the other in the same memory. */
export function solveFolds(
  workspace: Workspace,
  folds: readonly number[],
  {
    vectors,
    ...addresses
  }: FoldAddresses & { readonly from: number; readonly vectors: LocalVectors },
): void {
  const local = createLocalWorkspace(workspace, vectors);
  const assignment = assignAll(local.shape.partitions);
  for (const fold of folds) {
    for (const phase of solveFoldPath(local, fold, addresses)) {
      workspace.poll();
      runPhase(local, phase, assignment);
    }
  }
}

/** Writes the mean squared error over the folds, and its standard error, to the record of every λ. */
export function scoreFolds(workspace: Workspace, addresses: FoldAddresses): void {
  const { f64 } = workspace.arena;
  const { folds } = workspace.options;
  const count = f64[addresses.results / 8 + result.count] ?? 0;
  let maxGapRatio = 0;
  for (let index = 0; index < count; index++) {
    const errors = Array.from({ length: folds }, (_, fold) => {
      const at = foldErrorsIndex(workspace, addresses, fold, index);
      maxGapRatio = Math.max(maxGapRatio, f64[at + 2] ?? 0);
      return (f64[at] ?? 0) / Math.max(1, f64[at + 1] ?? 0);
    });
    const mean = errors.reduce((sum, error) => sum + error, 0) / folds;
    const variance = errors.reduce((sum, error) => sum + (error - mean) ** 2, 0) / (folds - 1);
    const record = viewLambdaRecord(workspace, addresses.results, index);
    record[lambdaCell.error] = mean;
    record[lambdaCell.standardError] = Math.sqrt(variance / folds);
  }
  f64[addresses.results / 8 + result.foldGap] = maxGapRatio;
}

/** Indexes of the λ with the least error, and of the largest λ within one standard error of it. */
export function findBestLambdas(
  workspace: Workspace,
  results: number,
): { best: number; within: number } {
  const count = workspace.arena.f64[results / 8 + result.count]!;
  const records = Array.from({ length: count }, (_, index) =>
    viewLambdaRecord(workspace, results, index),
  );
  const errors = records.map((record) => record[lambdaCell.error]!);
  const best = errors.indexOf(Math.min(...errors));
  const maxError = errors[best]! + records[best]![lambdaCell.standardError]!;
  return { best, within: errors.findIndex((error) => error <= maxError) };
}
