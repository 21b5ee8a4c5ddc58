// Selects the data rows of a push: the current clock's slice of its partition. In a scheduled program a push has no
// partition of its own, and gets the rows of all partitions of its worker.
import { SystemError } from '../../base/errors.ts';
import { rangeOf, type Range } from '../../base/ranges.ts';
import type { Dataset } from '../dataset/dataset.ts';
import { documentRows } from '../dataset/rows/documents.ts';
import { ratingRows } from '../dataset/rows/ratings.ts';
import { sampleRows, type Rows } from '../dataset/rows/samples.ts';
import type { Arena } from '../memory/arena.ts';
import type { OwnRows, OwnState, PartitionedRows } from '../program/program.ts';

/** A range of partitions, and slice number `part` out of `parts` slices of their rows. */
export type Share = { readonly partitions: Range; readonly part: number; readonly parts: number };

/** Row range of a share. A pass takes `parts` clocks, and each clock visits one slice of the rows. */
function rowsIn(rows: number, partitions: number, { partitions: own, part, parts }: Share): Range {
  if (own.first === own.last) return { first: 0, last: 0 };
  const { first } = rangeOf(rows, partitions, own.first);
  const count = rangeOf(rows, partitions, own.last - 1).last - first;
  const within = rangeOf(count, parts, part);
  return { first: first + within.first, last: first + within.last };
}

const readers = { samples: 'rows', ratings: 'ratings', corpus: 'documents' } as const;

/** `share` is called whenever the program asks for rows, `stateOf` whenever it asks for the state of a partition. */
export function openOwnRows(
  arena: Arena,
  { data, partitions }: { readonly data: Dataset; readonly partitions: number },
  { share, stateOf }: { share(): Share; stateOf(partition: number): OwnState },
): OwnRows {
  const open = <R, B>(count: number, read: (range: Range) => Rows<R, B>): PartitionedRows<R, B> => {
    const { partitions: own, ...part } = share();
    const of = (range: Range) => read(rowsIn(count, partitions, { partitions: range, ...part }));
    return {
      ...of(own),
      get partitions() {
        return Array.from({ length: own.last - own.first }, (_, i) => {
          const partition = own.first + i;
          const rows = of({ first: partition, last: partition + 1 });
          return Object.assign(rows, { own: stateOf(partition) });
        });
      },
    };
  };
  const refuse = (asked: string): never => {
    const found = `the data is ${data.kind === 'corpus' ? 'documents' : data.kind}`;
    const remedy = `use ctx.${readers[data.kind]}() instead of ctx.${asked}()`;
    throw new SystemError('ERR_PROGRAM', `${found}: ${remedy}`);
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
