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
import { packListed } from '../../shared/column-file.ts';
import {
  cell,
  columnVectors,
  columnsAt,
  listOf,
  pointPairs,
  pointsMost,
  rowOffset,
  sumCell,
  type Lane,
  type Survivors,
} from './layout.ts';

export type Swept = {
  /** Number of variables to extrapolate; `next`: their next values, in the order of `list`. */
  readonly count: number;
  readonly list: number;
  readonly next: number;
  /** Shift that must still be added to the residuals. */
  readonly shift: number;
  /** Decrease of the objective. */
  readonly fallen: number;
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
const sweepsMost = 40;

/** Writes variables that are nonzero or violate optimality to `list`. */
function listActive(
  lane: Lane,
  { l1, survivors }: Pick<SweepTask, 'l1' | 'survivors'>,
  list: number,
): number {
  const known = { ...columnVectors(lane), ...listOf(lane, survivors) };
  return call(lane, 'lasso_active', { ...known, l1, out: list });
}

/** True if sweeps are possible: one host has all rows, and the lane has room for all active columns. */
export function canSweep(lane: Lane, task: Pick<SweepTask, 'l1' | 'survivors'>): boolean {
  const { hosts, openers, partitions, packed } = lane.shape;
  if (hosts > 1 || (openers > 0 && lane.data.storage !== 'csr')) return false;
  const list = lane.at('violators');
  const count = listActive(lane, task, list);
  const entries = lane.kernels.sweep_entries(count, list, partitions, lane.at('places'));
  return entries * 8 <= packed;
}

/** Reads the listed columns from the spill file into the buffer `packed`. */
function packFiled(lane: Lane, count: number, list: number): void {
  const { data, shape } = lane;
  const { spill } = data;
  assert(spill !== undefined, 'the columns lie in a file');
  const all = Array.from({ length: shape.partitions }, (_, p) => p);
  const partitions = all.map((p) => ({ ...columnsAt(lane, p), spill }));
  const firsts = all.map((p) => rowOffset(lane, p) / 8);
  const to = lane.at('packed');
  const columns = { at: list, count };
  packListed(lane, partitions, { list: columns, starts: lane.at('sweepStarts'), to, firsts });
}

function pack(lane: Lane, count: number, list: number): void {
  const { arena, kernels, shape } = lane;
  if (shape.openers > 0) return packFiled(lane, count, list);
  const [firsts, starts] = [lane.at('sweepFirstRows'), lane.at('sweepStarts')];
  for (let p = 0; p < shape.partitions; p++) arena.i32[firsts / 4 + p] = rowOffset(lane, p) / 8;
  const places = lane.at('places');
  kernels.sweep_pack(count, list, shape.partitions, places, firsts, starts, lane.at('packed'));
}

export function sweepColumns(lane: Lane, task: SweepTask): Swept {
  const { arena, kernels } = lane;
  const { l1, l2, n } = task;
  const [list, u, shift] = [lane.at('violators'), lane.at('coefficients'), lane.at('scalars')];
  const count = listActive(lane, task, list);
  pack(lane, count, list);
  arena.f64[shift / 8] = 0;
  const sweepArguments = {
    ...columnVectors(lane),
    count,
    list,
    starts: lane.at('sweepStarts'),
    entries: lane.at('packed'),
    l1,
    l2,
    n,
    residualSum: sumCell(lane, cell.residual),
    v: lane.at('residuals'),
    w: lane.masked ? lane.at('mask') : 0,
    shift,
  };
  const kept = count <= pointsMost;
  const point = (k: number) => lane.at('points') + k * count * 8;
  let fallen = 0;
  for (let sweep = 0; sweep < sweepsMost; sweep++) {
    lane.poll();
    const k = sweep - (sweepsMost - pointPairs);
    if (k === 0 && kept) kernels.f64_gather(count, list, u, point(0));
    fallen += call(lane, 'lasso_sweep', sweepArguments);
    if (k >= 0 && kept) kernels.f64_gather(count, list, u, point(k + 1));
  }
  const next = lane.at('priorities');
  const known =
    kept && kernels.points_extrapolate(count, point(0), next, lane.at('pointWork')) === 1;
  const moved = arena.f64[shift / 8] ?? 0;
  const updates = sweepsMost * count;
  return { count: known ? count : 0, list, next, shift: moved, fallen, updates };
}
