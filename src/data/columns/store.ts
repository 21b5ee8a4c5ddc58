// Keeps the batches of a program's table for the passes of a load: in shared memory up to a limit, and the rest in a
// temporary file.
import { readExactly, withBytes } from '../../base/files/bytes.ts';
import { sumBy } from '../../base/lists.ts';
import type { Message } from '../../base/message.ts';
import { createScratchFiles, writeScratchBytes } from '../convert/scratch.ts';
import type { ColumnBatch } from './batch.ts';
import { packBatch, unpackBatch } from './pack.ts';
import { estimateTakenBytes, findSharedBuffers, resolveColumn, type LazyColumn } from './taken.ts';

/** A packed batch: plain data that can be sent to a thread. */
export type StoredBatch = {
  readonly rows: number;
  readonly bytes: number;
  readonly location: SharedArrayBuffer | { readonly path: string; readonly at: number };
  /** The memory of its taken columns, whose cells count towards `bytes`. */
  readonly sources?: readonly ArrayBufferLike[];
};

/** What a load must know about the file that batches were read from, to infer the same schema as from the file. */
export type TableOrigin = {
  /** Fields of the file's `CsvShape`. */
  readonly shape: {
    readonly delimiter: number;
    readonly doubts: readonly Message[];
    readonly unclear?: true;
  };
  readonly isTexts: boolean;
  /** The file declares its types, and has null for a missing value. */
  readonly isTyped?: true;
  /** See `Probe`. */
  readonly absentColumns?: readonly string[];
  /** Defaults of the load's `TableOptions`. */
  readonly options: {
    readonly decimal?: ',' | '.';
    readonly dayFirst?: boolean;
    readonly missingValues?: readonly (string | number)[];
  };
};

export type ColumnTable = {
  readonly origin?: TableOrigin | undefined;
  /** The columns to read, in order. Other columns of the batches are ignored. */
  readonly names: readonly string[];
  readonly batches: readonly StoredBatch[];
  /** The columns that some rows lack. */
  readonly absentColumns?: readonly string[];
};

type StoreOptions = {
  /** Batches beyond this many bytes go to a temporary file. Default: no limit. */
  readonly memoryBytesMax?: number | undefined;
  /** The parent folder of that file; by default the system's temporary folder. */
  readonly directory?: string | undefined;
};

/** It may have taken columns: see `resolveColumn`. */
export function readStoredBatch({
  location,
  bytes,
  sources,
}: StoredBatch): ColumnBatch<LazyColumn> {
  if (!('path' in location)) return unpackBatch(location, sources);
  const packed = withBytes(location.path, (file) => readExactly(file, location.at, bytes));
  return unpackBatch(packed.buffer);
}

export function createBatchStore({ memoryBytesMax = Infinity, directory }: StoreOptions = {}) {
  const scratch = createScratchFiles(directory);
  const batches: StoredBatch[] = [];
  let spill: string | undefined;
  let [memoryBytes, fileBytes] = [0, 0];
  const append = async (rows: number, packed: ArrayBuffer) => {
    spill ??= await scratch.create();
    const at = fileBytes;
    batches.push({ rows, bytes: packed.byteLength, location: { path: spill, at } });
    fileBytes += packed.byteLength;
    await writeScratchBytes(spill, new Uint8Array(packed), at);
  };
  return {
    /**
     * Copies a batch, so its arrays can be reused at once. Returns a promise if the batch goes to the file: await it
     * before the next call. @throws ERR_LIMIT if the disk is full
     */
    add(batch: ColumnBatch<LazyColumn>): Promise<void> | undefined {
      const { rows } = batch;
      if (rows === 0) return undefined;
      if (memoryBytes >= memoryBytesMax) {
        const resolved = { ...batch, columns: batch.columns.map(resolveColumn) };
        return append(
          rows,
          packBatch(resolved, (bytes) => new ArrayBuffer(bytes)),
        );
      }
      // The sources of a stream would stay in memory, beyond the limit.
      const shared = memoryBytesMax < Infinity ? [] : batch.columns.map(findSharedBuffers);
      const columns = batch.columns.map((column, i) =>
        shared[i] ? column : resolveColumn(column),
      );
      const sources = [...new Set(shared.flatMap((buffers) => buffers ?? []))];
      const location = packBatch(
        { ...batch, columns },
        (bytes) => new SharedArrayBuffer(bytes),
        sources,
      );
      const taken = sumBy(columns, (column) =>
        column.type === 'taken' ? estimateTakenBytes(column) : 0,
      );
      batches.push({ rows, bytes: location.byteLength + taken, location, sources });
      memoryBytes += location.byteLength;
      return undefined;
    },
    /** The batches so far, as a table with these columns. It can be loaded any number of times until `close`. */
    toTable: (names: readonly string[]): ColumnTable => ({ names, batches: [...batches] }),
    /** Frees the batches and removes the temporary file. */
    close(): Promise<void> {
      batches.length = 0;
      return scratch.close();
    },
  };
}
