// The rows of a partition, as a solver's tasks see them.
import { splitRange, type Range } from '../../../base/ranges.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { RowVisitor } from '../../../engine/dataset/rows/blocks.ts';
import { storageCode, weightsAddress } from '../../../engine/dataset/rows/row-index.ts';
import type { Context } from '../../../engine/program/program.ts';
import type { Layout } from './buffers.ts';
import type { WithBuffers } from './typed-program.ts';

/**
 * Consecutive rows, under the names of the kernels' arguments. `row`: the number of the first. `weights` (0 if the rows
 * have none) and the per-row buffers are the addresses of that row's values.
 */
export type Chunk<PerRow = unknown> = Readonly<
  Record<'row' | 'storage' | 'count' | 'directory' | 'd' | 'scale' | 'weights' | 'work', number> &
    Record<keyof PerRow, number>
>;

export type Partition<PerRow> = Range & {
  readonly index: number;
  /** Visits the rows in order, in memory or on disk. `range`: only some of them. */
  scan(visit: (chunk: Chunk<PerRow>) => void, range?: Range): void;
};

/** Default rows of a chunk. Spilled rows are read a chunk at a time, so wide ones get fewer: about 4 MiB. */
export const countChunkRows = ({ storage, columns }: Samples): number =>
  storage === 'csr' ? 512 : Math.min(512, 64 * Math.ceil(2 ** 14 / columns));

/** Mini-batch `part` of `parts`. Default: all rows. */
export type Batch = { readonly part?: number; readonly parts?: number };

export const selectBatch = ({ first, last }: Range, { part = 0, parts = 1 }: Batch): Range => ({
  first: first + Math.floor(((last - first) * part) / parts),
  last: first + Math.floor(((last - first) * (part + 1)) / parts),
});

type PartitionContext = Pick<Context<unknown>, 'partitions'> &
  WithBuffers<Layout> & { readonly data: Samples; readonly work: Uint8Array };

/** `firstRow`: the row with which the per-row buffers begin. */
type RowSource<PerRow> = {
  readonly perRow: PerRow;
  readonly firstRow: number;
  readonly visitRows: RowVisitor;
};

export function createPartition<PerRow extends Layout>(
  ctx: PartitionContext,
  { perRow, firstRow, visitRows }: RowSource<PerRow>,
  index: number,
): Partition<PerRow> {
  const { data } = ctx;
  const rows = splitRange(data.rows, ctx.partitions, index);
  const buffers = Object.entries(perRow).map(([name, { length }]) => {
    const { byteOffset: at, BYTES_PER_ELEMENT } = ctx.buffers[name]!;
    return { name, at, rowBytes: length * BYTES_PER_ELEMENT };
  });
  const scan: Partition<PerRow>['scan'] = (visit, range = rows) =>
    visitRows(range, ({ first, last, directory }) => {
      const chunk: Record<string, number> = {
        row: first,
        storage: storageCode[data.storage],
        count: last - first,
        directory,
        d: data.columns,
        scale: data.scale,
        weights: weightsAddress(data, first),
        work: ctx.work.byteOffset,
      };
      for (const { name, at, rowBytes } of buffers)
        chunk[name] = at + (first - firstRow) * rowBytes;
      visit(chunk as Chunk<PerRow>);
    });
  return { ...rows, index, scan };
}
