// A per-thread reader of ratings, one slice of a block at a time. It reads in place from memory, or copies from the
// spill file (spill/locations.ts).
import type { Arena } from '../../memory/arena.ts';
import { maxBy } from '../../../base/lists.ts';
import type { Range } from '../../../base/ranges.ts';
import type { RatingBlock, Ratings } from '../dataset.ts';
import { withSpill, type SpillIo } from '#node/engine/dataset/spill/file';
import { toFileOffset } from '../spill/locations.ts';

/** Bytes of a rating in each of its columns. */
export const columnBytes = { user: 4, item: 4, value: 4, time: 8 } as const;
export type Column = keyof typeof columnBytes;
/** The columns that every rating has. */
export const baseColumns = ['user', 'item', 'value'] as const;

export const listColumns = ({ time }: RatingBlock): readonly Column[] =>
  time === undefined ? baseColumns : [...baseColumns, 'time'];

/** A block of `count` ratings, with the location that `locate` returns for each of the columns. */
export const createRatingBlock = (
  count: number,
  columns: readonly Column[],
  locate: (column: Column) => number,
) => ({ count, ...Object.fromEntries(columns.map((name) => [name, locate(name)])) }) as RatingBlock;

export const sliceRatingBlock = (block: RatingBlock, { first, last }: Range): RatingBlock =>
  createRatingBlock(
    last - first,
    listColumns(block),
    (name) => block[name]! + first * columnBytes[name],
  );

export type RatingReader = {
  /** Returns a block, or a `range` of it, with the given columns in memory. Valid until the next call. */
  read(block: RatingBlock, columns?: readonly Column[], range?: Range): RatingBlock;
  /** Writes back a block that was read and then changed in place, or only a `range` of its ratings. */
  write(block: RatingBlock, read: RatingBlock, range?: Range): void;
};

type Source = Pick<Ratings, 'blocks' | 'countsByHost' | 'spill'>;

/** Size of the buffer that a reader needs for a block of any host, in bytes. */
export function readerBytes({ blocks, countsByHost, spill }: Source): number {
  if (spill === undefined) return 0;
  const maxCount = maxBy(countsByHost?.flat() ?? blocks.map(({ count }) => count), Number, 0);
  return blocks.some(({ time }) => time !== undefined) ? maxCount * 20 : maxCount * 12;
}

/** `buffer`: address of a private, 8-byte-aligned buffer of `readerBytes` bytes. */
export function createRatingReader(
  arena: Pick<Arena, 'u8'>,
  { spill }: Pick<Ratings, 'spill'>,
  buffer: number,
): RatingReader {
  const forEachColumn = (
    { count }: RatingBlock,
    columns: readonly Column[],
    use: (column: Column, address: number) => void,
  ) => {
    // Timestamps come first, because they need 8-byte alignment.
    let address = buffer;
    for (const column of columns.toSorted((a, b) => columnBytes[b] - columnBytes[a])) {
      use(column, address);
      address += count * columnBytes[column];
    }
  };
  const withFile = (mode: 'read' | 'write', use: (file: SpillIo) => void) =>
    withSpill(arena, { spill: spill!, mode }, use);
  return {
    read(block, columns = baseColumns, range) {
      const part = range === undefined ? block : sliceRatingBlock(block, range);
      if (spill === undefined) return part;
      const addresses: Partial<Record<Column, number>> = {};
      withFile('read', (file) =>
        forEachColumn(part, columns, (column, address) => {
          const fileOffset = toFileOffset(part[column]!);
          file.read({ fileOffset, address, bytes: part.count * columnBytes[column] });
          addresses[column] = address;
        }),
      );
      return { ...part, ...addresses };
    },
    write(block, read, { first, last } = { first: 0, last: read.count }) {
      if (spill === undefined || first === last) return;
      withFile('write', (file) => {
        for (const column of listColumns(read)) {
          const [skipped, bytes] = [
            first * columnBytes[column],
            (last - first) * columnBytes[column],
          ];
          const address = read[column]! + skipped;
          file.write({ fileOffset: toFileOffset(block[column]!) + skipped, address, bytes });
        }
      });
    },
  };
}

/** Creates a reader, and allocates its buffer. */
export const allocateRatingReader = (
  arena: Pick<Arena, 'u8' | 'allocate'>,
  ratings: Source,
): RatingReader => createRatingReader(arena, ratings, arena.allocate(readerBytes(ratings)));
