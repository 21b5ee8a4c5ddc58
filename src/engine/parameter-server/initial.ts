// Values of tables before the first push. Every host computes the same, so nothing is sent.
import { createPrng } from '../../base/prng.ts';
import { SystemError } from '../../base/errors.ts';
import type { Arena } from '../memory/arena.ts';
import type { TablePlan, TableSpec } from './types.ts';

const stepRows = 256;

/** Fills every table whose spec has `initial`, yielding between steps. `specs` and `tables` have the same order. */
export function* fillTables(
  { f32, i32 }: Arena,
  specs: readonly TableSpec[],
  { tables, seed }: { readonly tables: readonly TablePlan[]; readonly seed: number },
): Generator<void, void> {
  for (const [id, { name, initial }] of specs.entries()) {
    const table = tables[id];
    if (initial === undefined || table === undefined) continue;
    const { layout, type, columns, at, rowBytes } = table;
    if (layout !== 'dense') {
      const rule = `table "${name}": initial is for dense tables`;
      throw new SystemError('ERR_PROGRAM', `${rule}, this one is sparse`);
    }
    const words = type === 'i32' ? i32 : f32;
    const { first, last } = table.cache?.own ?? { first: 0, last: table.rows };
    for (let row = first; row < last; row++) {
      const values = initial(row, createPrng(seed + id, row));
      if (values.length !== columns) {
        const rule = `table "${name}": initial must return ${columns} numbers, one per column`;
        throw new SystemError('ERR_PROGRAM', `${rule}, got ${values.length} for row ${row}`);
      }
      words.set(values, (at + row * rowBytes) / 4);
      if (row % stepRows === 0) yield;
    }
  }
}
