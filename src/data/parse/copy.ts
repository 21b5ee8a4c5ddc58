// The pass of `readTable`: copies each staged batch (assembly/parse/columns.ts) out of the scratch, as typed columns.
// The kernels may parse a long number a few units in the last place (ulps) off. Training on a table must see the same
// numbers as on its file, so the corrections are kept apart: they follow the cells, as a second column for each field.
import { isFloat64Array } from '../../base/built-ins.ts';
import { findIndices, sumBy, upTo } from '../../base/lists.ts';
import type { Column } from '../columns/batch.ts';
import { packBatch } from '../columns/pack.ts';
import { readFields, withColumnReader } from '../columns/read.ts';
import { compactColumn, type SimpleColumn } from '../columns/transform.ts';
import type { ChunkSource } from '../tasks.ts';
import type { TablePass } from './feed.ts';
import type { ParseProgress } from './kernel.ts';
import type { CopyRules } from './rules.ts';
import { copySlab, joinCells, joinUlps, narrowFloats, splitSlabs, type Slab } from './slabs.ts';
import { throwIfCancelled } from './stream.ts';

const pack = (rows: number, columns: readonly Column[]) =>
  packBatch({ rows, names: [], columns }, (bytes) => new SharedArrayBuffer(bytes));

export function createCopyPass({ needs }: CopyRules): TablePass {
  const fields = findIndices([...needs], Boolean);
  return {
    rowBytes: 0,
    wordFactor: 0,
    run(batch) {
      (batch.done.slabs ??= []).push(copySlab(batch, fields));
      batch.done.rows += batch.rows;
    },
  };
}

/** The batches of a task: usually one. */
export const packSlabs = (slabs: readonly Slab[]): SharedArrayBuffer[] =>
  splitSlabs(slabs).map((run) => {
    const [rows, fields] = [sumBy(run, (slab) => slab.rows), upTo(run[0]!.types.length)];
    return pack(
      rows,
      [joinCells, joinUlps].flatMap((join) => fields.map((i) => join(run, i, rows))),
    );
  });

const shrinkColumn = (column: SimpleColumn): SimpleColumn =>
  column.type === 'numbers' && isFloat64Array(column.values)
    ? { ...column, values: narrowFloats(column.values) }
    : compactColumn(column);

/** Copies a chunk of a typed table straight from its reader: staging would trim and normalize its strings. */
export const copyDeclared = (
  { path, typed, control }: ChunkSource,
  { needs }: CopyRules,
  done: ParseProgress,
): Promise<void> =>
  withColumnReader({ path: typed!.name, place: path }, typed!, async (reader) => {
    for await (const { rows, fields } of readFields(
      reader,
      typed!,
      (field) => needs[field] !== 0,
    )) {
      throwIfCancelled(control);
      const columns = fields.flatMap((column) => (column ? [shrinkColumn(column)] : []));
      (done.batches ??= []).push(pack(rows, columns));
      done.rows += rows;
      done.lines += rows;
    }
  });
