// Out of core, keeps the rows of a small sample in memory, so that its dozens of passes do not each read the whole file.
// The rows keep their order, so the sums are those of a scan.
//
//   a partition's part of the buffer   count │ directory │ weights │ norms │ near │ lead │ nearest │ rows
import type { Samples } from '../../engine/dataset/dataset.ts';
import { align } from '../../engine/memory/address.ts';
import type { Arena } from '../../engine/memory/arena.ts';
import { GOLDEN_RATIO } from '../../engine/memory/bindings/models/kmeans-dense.ts';
import type { Chunk, Partition } from '../core/solver/partition.ts';

/** Most bytes of all partitions, the largest share of the rows, and further rows for a partition that has more than its share. */
const limits = { bytes: 2 ** 24, share: 1 / 16, spareRows: 32 } as const;
const headerBytes = 16;
const arrayBytes = { directory: 16, weights: 8, norms: 8, near: 4, lead: 4, nearest: 4 } as const;
const entryBytes = Object.values<number>(arrayBytes).reduce((sum, bytes) => sum + bytes);

type Rows = Record<'norms' | 'near' | 'lead' | 'nearest', unknown>;

/** `capacity`: the rows that a partition can keep, in `bytes`. */
export type SamplePlan = Readonly<Record<'capacity' | 'rowBytes' | 'bytes', number>>;

export function planSample({ rows, columns, storage }: Samples, partitions: number): SamplePlan {
  const rowBytes = storage === 'u8' ? columns : 4 * columns;
  const share = (limits.share * rows) / partitions;
  const wanted = share + Math.min(share, limits.spareRows);
  const fitting = limits.bytes / partitions / (rowBytes + entryBytes);
  const capacity = 4 * Math.floor(Math.min(wanted, fitting) / 4);
  // Kernels read a vector beyond the last row.
  const bytes = align(headerBytes + capacity * (rowBytes + entryBytes) + 16, 16);
  return { capacity, rowBytes, bytes };
}

/** The numbers of the rows that kmeans_assign_dense takes for this share; undefined if there are more than `most`. */
function listSample({ first, last }: Partition<Rows>, share: number, most: number) {
  const [listed, limit] = [[] as number[], share * (2 ** 32 - 1)];
  for (let row = first; row < last && listed.length <= most; row++)
    if (Math.imul(row, GOLDEN_RATIO) >>> 0 <= limit) listed.push(row);
  return listed.length <= most ? listed : undefined;
}

/** A partition's sample at the address `at`. */
export function openSample(arena: Arena, { capacity, rowBytes }: SamplePlan, at: number) {
  let values = at + headerBytes;
  const place = (bytes: number) => (values += capacity * bytes) - capacity * bytes;
  const entries = Object.entries(arrayBytes).map(([name, bytes]) => [name, place(bytes)]);
  const arrays = Object.fromEntries(entries) as Record<keyof typeof arrayBytes, number>;
  function copyRow(chunk: Chunk<Rows>, from: number, to: number): void {
    const { u32, f64 } = arena;
    const copy = (u32[arrays.directory / 4 + 4 * to] = values + to * rowBytes);
    arena.copy(copy, u32[chunk.directory / 4 + 4 * from]!, rowBytes);
    f64[arrays.norms / 8 + to] = f64[chunk.norms / 8 + from]!;
    f64[arrays.weights / 8 + to] = chunk.weights === 0 ? 1 : f64[chunk.weights / 8 + from]!;
  }
  return {
    /** Copies the rows of this share, if they fit. */
    gather(rows: Partition<Rows>, share: number): void {
      const listed = listSample(rows, share, capacity);
      arena.i32[at / 4] = listed?.length ?? -1;
      if (listed === undefined) return;
      let next = 0;
      rows.scan((chunk) => {
        for (; listed[next]! < chunk.row + chunk.count; next++)
          copyRow(chunk, listed[next]! - chunk.row, next);
      });
    },
    /** The kernels' arguments for the gathered rows; undefined if they did not fit. */
    read: () =>
      arena.i32[at / 4]! < 0
        ? undefined
        : { ...arrays, count: arena.i32[at / 4]!, row: 0, sample: 1 },
  };
}
