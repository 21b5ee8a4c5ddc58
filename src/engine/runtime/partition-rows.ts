// Selects the data rows of a push: the current clock's slice of its partition. In a scheduled program a push has no
// partition of its own, and gets the rows of all partitions of its worker.
import { SystemError } from '../../base/errors.ts';
import { splitRange, type Range } from '../../base/ranges.ts';
import type { Dataset } from '../dataset/dataset.ts';
import { documentRows } from '../dataset/rows/documents.ts';
import { ratingRows } from '../dataset/rows/ratings.ts';
import { sampleRows, type Rows } from '../dataset/rows/samples.ts';
import type { Arena } from '../memory/arena.ts';
import type { OwnRows, OwnState, PartitionedRows } from '../program/program.ts';

/** A range of partitions, and slice number `part` out of `parts` slices of their rows. */
export type RowSlice = {
  readonly partitions: Range;
  readonly part: number;
  readonly parts: number;
};

/** Row range of a slice. A pass takes `parts` clocks, and each clock visits one slice of the rows. */
function findRowRange(
  rows: number,
  partitions: number,
  { partitions: range, part, parts }: RowSlice,
): Range {
  if (range.first === range.last) return { first: 0, last: 0 };
  const { first } = splitRange(rows, partitions, range.first);
  const count = splitRange(rows, partitions, range.last - 1).last - first;
  const within = splitRange(count, parts, part);
  return { first: first + within.first, last: first + within.last };
}

const readers = { samples: 'rows', ratings: 'ratings', corpus: 'documents' } as const;

/** `share` is called whenever the program asks for rows, `getState` whenever it asks for the state of a partition. */
export function createRowAccessors(
  arena: Arena,
  { data, partitions }: { readonly data: Dataset; readonly partitions: number },
  { share, getState }: { share(): RowSlice; getState(partition: number): OwnState },
): OwnRows {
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
          return Object.assign(rows, { own: getState(partition) });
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
