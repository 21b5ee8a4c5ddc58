// Reads files for programs with a `load` function of their own: once on each host, before the training.
import { SystemError } from '../../base/errors.ts';
import {
  decodeLoadedRows,
  distributeRows,
  selectLoadedParts,
} from '../../engine/dataset/rows/loaded.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import { requireSync } from '../../engine/program/module.ts';
import type { Context, PartitionWork, Program } from '../../engine/program/program.ts';
import { metadataBuffer, storeMetadata } from './metadata.ts';

/** Share `part` of `parts` of a file. */
type FileShare = { readonly part: number; readonly parts: number };

/** Functions of a program that reads its files itself. */
export type Loading<Row = unknown, Options = unknown, Prepared = unknown, Metadata = unknown> = {
  /**
   * Returns the rows of a file: plain data, as a list or one by one with `yield`. Each host calls it once, and the
   * rows are then distributed over the partitions.
   *
   * A function with two parameters reads only a share of the file: share `part` (from 0) of `parts`. It is called for
   * each partition, on the partition's host, and may return rows of any kind. It excludes `batch` and `prepare`.
   */
  load(path: string, share: FileShare): Iterable<Row>;
  /**
   * Receives the rows of all files, and returns those to train on. `metadata` is any JSON data about them, such as a vocabulary:
   * it becomes `data.metadata`, and is saved with the model. Each host calls this once, and all must get the same result.
   */
  prepare?(
    rows: Row[],
    options: Options,
  ): { readonly rows: Iterable<Prepared>; readonly metadata?: Metadata };
};

type Load = Loading['load'];

/** `partitions`: number of partitions of the training; [first, last) belong to this host. */
export type ReaderOptions = {
  readonly partitions: number;
  readonly first: number;
  readonly last: number;
  readonly programOptions: unknown;
};

/** Buffer with the row count and the address of each partition: 2 × f64. */
export const partsBuffer = 'parts';

const isIterable = (rows: unknown): rows is Iterable<unknown> =>
  typeof rows === 'object' && rows !== null && Symbol.iterator in rows;

/** The rows of a file. @throws ERR_PROGRAM if `load` returns something else */
function loadFileRows(load: Load, path: string, share: FileShare): Iterable<unknown> {
  const rows: unknown = load(path, share);
  if (isIterable(rows)) return rows;
  const actual = rows === undefined ? 'nothing' : `a ${typeof rows}`;
  const rule = 'load must return or yield the rows of a file';
  throw new SystemError('ERR_PROGRAM', `${rule}, got ${actual}`);
}

/** @throws ERR_CONFIG if a program that loads shares has a field that needs all rows */
export function checkLoading(program: Partial<Loading> & { readonly batch?: unknown }): void {
  if ((program.load?.length ?? 0) < 2) return;
  const field = (['batch', 'prepare'] as const).find((name) => program[name] !== undefined);
  if (field === undefined) return;
  const rule = `\`${field}\` needs all rows before the training, but load(path, share) reads them during it`;
  throw new SystemError('ERR_CONFIG', `${rule}\nwrite load(path), or remove ${field}`);
}

/** The rows of a partition: those that the reader has stored, or else its share of each file. */
export function loadPartitionRows(
  load: Load,
  { arena, data, partitions }: Context<unknown>,
  part: number,
): readonly unknown[] {
  const { files = [], loaded } = data as Samples;
  return loaded === undefined
    ? files.flatMap((path) => [...loadFileRows(load, path, { part, parts: partitions })])
    : decodeLoadedRows(arena, selectLoadedParts(loaded, partitions, part));
}

/** @throws ERR_PROGRAM */
function prepareRows(prepare: NonNullable<Loading['prepare']>, rows: unknown[], options: unknown) {
  const prepared = requireSync(prepare(rows, options), 'prepare');
  if (isIterable(prepared?.rows)) return prepared;
  const rule = 'prepare must return { rows, metadata }, with a list of rows';
  throw new SystemError('ERR_PROGRAM', rule);
}

export function createReaderProgram({
  load,
  prepare,
}: Loading): Program<ReaderOptions, PartitionWork, undefined> {
  function* loadAll(files: readonly string[]) {
    for (const path of files) yield* loadFileRows(load, path, { part: 0, parts: 1 });
  }
  return {
    name: 'rows',
    sharded: true,
    tables: () => [],
    buffers: ({ options }) => [
      { name: partsBuffer, bytes: options.partitions * 16 },
      { name: metadataBuffer, bytes: 16 },
    ],
    clocks: () => 1,
    start: () => undefined,
    push({ arena, buffer, data, options, poll }, { partition }) {
      if (partition > 0) return;
      const { partitions, first, last, programOptions } = options;
      const isLocal = (index: number) => index >= first && index < last;
      const loaded = loadAll((data as Samples).files ?? []);
      const { rows, metadata } = prepare
        ? prepareRows(prepare, [...loaded], programOptions)
        : { rows: loaded, metadata: undefined };
      const parts = distributeRows(arena, rows, { partitions, isLocal, poll });
      const numbers = parts.flatMap((part) => [part.rows, part.at]);
      arena.f64.set(numbers, buffer(partsBuffer) / 8);
      storeMetadata(arena, metadata, buffer(metadataBuffer));
    },
  };
}
