// Selects the data rows of a push: the current clock's slice of its partition. In a scheduled program a push has no
// partition of its own, and gets the rows of all partitions of its worker.
import { trapOwn } from '../../base/renamed-fields.ts';
import { SystemError } from '../../base/errors.ts';
import type { Range } from '../../base/ranges.ts';
import type { Dataset } from '../dataset/dataset.ts';
import { documentRows } from '../dataset/rows/documents.ts';
import { ratingRows } from '../dataset/rows/ratings.ts';
import { sampleRows, type Rows } from '../dataset/rows/samples.ts';
import type { Arena } from '../memory/arena.ts';
import { findRowRange, type RowSlice } from '../program/row-slices.ts';
import type { LocalRows, LocalState, PartitionedRows } from '../program/program.ts';

const readers = { samples: 'rows', ratings: 'ratings', corpus: 'documents' } as const;

/** `share` is called whenever the program asks for rows, `getState` whenever it asks for the state of a partition. */
export function createRowAccessors(
  arena: Arena,
  { data, partitions }: { readonly data: Dataset; readonly partitions: number },
  { share, getState }: { share(): RowSlice; getState(partition: number): LocalState },
): LocalRows {
  const open = <R, B>(count: number, read: (range: Range) => Rows<R, B>): PartitionedRows<R, B> => {
    const { partitions: selected, ...part } = share();
    const readRange = (range: Range) =>
      read(findRowRange(count, partitions, { partitions: range, ...part }));
    return {
      ...readRange(selected),
      get partitions() {
        return Array.from({ length: selected.last - selected.first }, (_, i) => {
          const partition = selected.first + i;
          const rows = readRange({ first: partition, last: partition + 1 });
          return trapOwn(Object.assign(rows, { local: getState(partition) }));
        });
      },
    };
  };
  const refuse = (method: string): never => {
    const actual = `the data is ${data.kind === 'corpus' ? 'documents' : data.kind}`;
    const remedy = `use ctx.${readers[data.kind]}() instead of ctx.${method}()`;
    throw new SystemError('ERR_PROGRAM', `${actual}: ${remedy}`);
  };
  return {
    rows() {
      if (data.kind !== 'samples') return refuse('rows');
      return open(data.rows, (range) => sampleRows(arena, data, range));
    },
    ratings() {
      if (data.kind !== 'ratings') return refuse('ratings');
      return open(data.count, (range) => ratingRows(arena, data, range));
    },
    documents() {
      if (data.kind !== 'corpus') return refuse('documents');
      return open(data.documents, (range) => documentRows(arena, data, range));
    },
  };
}
