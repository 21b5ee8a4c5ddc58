// The values of the columns whose bins hold several, with which a decision tree finds thresholds inside bins
// (assembly/trees/thresholds.ts). Every host copies those of its own rows, and gathers the others.
import { limits } from '../../../base/limits.ts';
import { upTo } from '../../../base/lists.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { allocateCleared } from '../../../engine/memory/arena.ts';
import type { Session } from '../../core/model.ts';
import { countLocalRows, storageCode } from '../../core/parallel/rows.ts';
import { Solver, type SolverSetup } from '../../core/solver/solver.ts';
import { runLocal } from '../../core/train/run.ts';
import type { BinnedRows } from '../bins.ts';
import { cutCells, getRowVisitor } from '../cuts.ts';
import { splitOnHost } from '../shards.ts';
import { listTimeColumns } from '../table.ts';
import { replicateRowValues } from '#node/models/trees/forest/replicate';

type CopyOptions = {
  readonly columns: readonly { readonly column: number; readonly ceiling: number }[];
  /** Address of the values, column by column. */
  readonly at: number;
};

const solver = new Solver({
  name: 'forest-values',
  shape: (setup: SolverSetup<CopyOptions>) => setup,
  buffers: () => ({}),
});

export const forestValues = solver.workerProgram((ctx) => {
  const [{ kernels, options }, { rows, scale }] = [ctx, ctx.data];
  const storage = storageCode[ctx.data.storage];
  getRowVisitor(ctx)(splitOnHost(ctx, rows), ({ first, last, directory }) => {
    for (const [i, { column, ceiling }] of options.columns.entries()) {
      const keys = options.at + 4 * (i * rows + first);
      kernels.forest_copy_values(storage, last - first, directory, scale, column, ceiling, keys);
    }
  });
});

/** The largest number of columns whose values are kept. */
export const countExactColumns = ({ rows, columns }: Pick<Samples, 'rows' | 'columns'>): number =>
  Math.min(columns, Math.floor(limits.exactTreeValues / rows));

/** Returns the address of a table with the address of each column's values, or 0. All hosts must call this. */
export async function keepExactValues(session: Session, data: Samples, binned: BinnedRows) {
  const { arena } = session.host;
  const [bins, distinct] = [binned.kinds, binned.distinct].map((at) => arena.i32.subarray(at / 4));
  const times = listTimeColumns(data);
  const columns = upTo(data.columns)
    .filter((j) => distinct![j]! > Math.abs(bins![j]!))
    .sort((a, b) => distinct![b]! - distinct![a]!)
    .slice(0, countExactColumns(data))
    .map((column) => {
      // The last bin of a time column stays whole: see cuts.ts.
      const last = arena.f32[binned.cuts / 4 + column * cutCells + bins![column]! - 2]!;
      const above = last + Math.max(Math.abs(last) * 2 ** -22, 2 ** -149);
      return { column, ceiling: times.includes(column) ? above : Number.MAX_VALUE };
    });
  if (columns.length === 0) return 0;
  const at = arena.allocate(4 * countLocalRows(data) * columns.length);
  const mark = arena.mark();
  await runLocal(session, forestValues, { data, options: { columns, at } });
  arena.release(mark);
  const all = await replicateRowValues(session, data, { at, rowBytes: 4, count: columns.length });
  const table = allocateCleared(arena, 4 * data.columns);
  columns.forEach(({ column }, i) => (arena.u32[table / 4 + column] = all + 4 * i * data.rows));
  return table;
}
