// Reads files for programs with a `load` function of their own: once on each host, before the training.
import { SystemError } from '../../base/errors.ts';
import { distributeRows } from '../../engine/dataset/rows/loaded.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import type { PartitionWork, Program } from '../../engine/program/program.ts';

/** Share `part` of `parts` of a file. */
export type FileShare = { readonly part: number; readonly parts: number };

export type Load<Row> = (path: string, share: FileShare) => Iterable<Row>;

/** `partitions`: number of partitions of the training; [first, last) belong to this host. */
export type ReaderOptions = {
  readonly partitions: number;
  readonly first: number;
  readonly last: number;
};

/** Buffer with the row count and the address of each partition: 2 × f64. */
export const partsBuffer = 'parts';

/** The rows of a file. @throws ERR_PROGRAM if `load` returns something else */
export function loadFileRows<Row>(load: Load<Row>, path: string, share: FileShare): Iterable<Row> {
  const rows: unknown = load(path, share);
  const isList = typeof rows === 'object' && rows !== null && Symbol.iterator in rows;
  if (isList) return rows as Iterable<Row>;
  const actual = rows === undefined ? 'nothing' : `a ${typeof rows}`;
  const rule = 'load must return or yield the rows of a file';
  throw new SystemError('ERR_PROGRAM', `${rule}, got ${actual}`);
}

export function createReaderProgram(
  load: Load<unknown>,
): Program<ReaderOptions, PartitionWork, undefined> {
  function* loadAll(files: readonly string[]) {
    for (const path of files) yield* loadFileRows(load, path, { part: 0, parts: 1 });
  }
  return {
    name: 'rows',
    sharded: true,
    tables: () => [],
    buffers: ({ options }) => [{ name: partsBuffer, bytes: options.partitions * 16 }],
    clocks: () => 1,
    start: () => undefined,
    push({ arena, buffer, data, options, poll }, { partition }) {
      if (partition > 0) return;
      const { partitions, first, last } = options;
      const isLocal = (index: number) => index >= first && index < last;
      const { files = [] } = data as Samples;
      const parts = distributeRows(arena, loadAll(files), { partitions, isLocal, poll });
      const numbers = parts.flatMap(({ rows, at }) => [rows, at]);
      arena.f64.set(numbers, buffer(partsBuffer) / 8);
    },
  };
}
