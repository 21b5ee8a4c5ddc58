// For supports that are too large for second moments: coordinate descent on the columns themselves
// (assembly/linear/sweep.ts), in place of a block. The scheduler runs the sweeps, so all rows must be on its host.
// Then all workers compute the gradient that measures the result.
//
//   variables that are nonzero or violate ─▶ their columns, packed ─▶ sweeps
//     ─▶ a point extrapolated from the last six: changes of β
//
// The sweeps change u and the residuals at once. The workers apply the extrapolation, which is undone if the
// objective has not fallen.
import { assert } from '../../../../base/assert.ts';
import { call } from '../../../core/parallel/call.ts';
import { packListedColumns } from '../../shared/column-file.ts';
import {
  cell,
  columnVectors,
  readPartitionColumns,
  survivorList,
  pointPairs,
  maxExtrapolated,
  rowOffset,
  sumCell,
  type Workspace,
  type Survivors,
} from './layout.ts';

export type SweepResult = {
  /** Number of variables to extrapolate; `next`: their next values, in the order of `list`. */
  readonly count: number;
  readonly list: number;
  readonly next: number;
  /** Shift that must still be added to the residuals. */
  readonly shift: number;
  /** Decrease of the objective. */
  readonly improvement: number;
  readonly updates: number;
};

export type SweepTask = {
  readonly l1: number;
  readonly l2: number;
  /** Number of rows that are not held out. */
  readonly n: number;
  readonly survivors: Survivors;
};

/** Number of sweeps between two gradients. */
const sweepsPerStep = 40;

/** Writes variables that are nonzero or violate optimality to `list`. */
function listActive(
  workspace: Workspace,
  { l1, survivors }: Pick<SweepTask, 'l1' | 'survivors'>,
  list: number,
): number {
  const args = { ...columnVectors(workspace), ...survivorList(workspace, survivors) };
  return call(workspace, 'lasso_active', { ...args, l1, out: list });
}

/** True if sweeps are possible: one host has all rows, and the workspace has room for all active columns. */
export function canSweep(workspace: Workspace, task: Pick<SweepTask, 'l1' | 'survivors'>): boolean {
  const { hosts, loaders, partitions, packed } = workspace.shape;
  if (hosts > 1 || (loaders > 0 && workspace.data.storage !== 'csr')) return false;
  const list = workspace.at('violators');
  const count = listActive(workspace, task, list);
  const entries = workspace.kernels.sweep_entries(count, list, partitions, workspace.at('places'));
  return entries * 8 <= packed;
}

/** Reads the listed columns from the spill file into the buffer `packed`. */
function packFromDisk(workspace: Workspace, count: number, list: number): void {
  const { data, shape } = workspace;
  const { spill } = data;
  assert(spill !== undefined, 'the columns lie in a file');
  const indices = Array.from({ length: shape.partitions }, (_, p) => p);
  const partitions = indices.map((p) => ({ ...readPartitionColumns(workspace, p), spill }));
  const firsts = indices.map((p) => rowOffset(workspace, p) / 8);
  const to = workspace.at('packed');
  const columns = { at: list, count };
  packListedColumns(workspace, partitions, {
    list: columns,
    starts: workspace.at('sweepStarts'),
    to,
    firsts,
  });
}

function pack(workspace: Workspace, count: number, list: number): void {
  const { arena, kernels, shape } = workspace;
  if (shape.loaders > 0) return packFromDisk(workspace, count, list);
  const [firsts, starts] = [workspace.at('sweepFirstRows'), workspace.at('sweepStarts')];
  for (let p = 0; p < shape.partitions; p++)
    arena.i32[firsts / 4 + p] = rowOffset(workspace, p) / 8;
  const places = workspace.at('places');
  kernels.sweep_pack(count, list, shape.partitions, places, firsts, starts, workspace.at('packed'));
}

export function sweepColumns(workspace: Workspace, task: SweepTask): SweepResult {
  const { arena, kernels } = workspace;
  const { l1, l2, n } = task;
  const [list, u, shift] = [
    workspace.at('violators'),
    workspace.at('coefficients'),
    workspace.at('scalars'),
  ];
  const count = listActive(workspace, task, list);
  pack(workspace, count, list);
  arena.f64[shift / 8] = 0;
  const sweepArguments = {
    ...columnVectors(workspace),
    count,
    list,
    starts: workspace.at('sweepStarts'),
    entries: workspace.at('packed'),
    l1,
    l2,
    n,
    residualSum: sumCell(workspace, cell.residual),
    v: workspace.at('residuals'),
    w: workspace.masked ? workspace.at('mask') : 0,
    shift,
  };
  const canExtrapolate = count <= maxExtrapolated;
  const point = (k: number) => workspace.at('points') + k * count * 8;
  let improvement = 0;
  for (let sweep = 0; sweep < sweepsPerStep; sweep++) {
    workspace.poll();
    const k = sweep - (sweepsPerStep - pointPairs);
    if (k === 0 && canExtrapolate) kernels.f64_gather(count, list, u, point(0));
    improvement += call(workspace, 'lasso_sweep', sweepArguments);
    if (k >= 0 && canExtrapolate) kernels.f64_gather(count, list, u, point(k + 1));
  }
  const next = workspace.at('priorities');
  const isExtrapolated =
    canExtrapolate &&
    kernels.points_extrapolate(count, point(0), next, workspace.at('pointWork')) === 1;
  const moved = arena.f64[shift / 8] ?? 0;
  const updates = sweepsPerStep * count;
  return { count: isExtrapolated ? count : 0, list, next, shift: moved, improvement, updates };
}
