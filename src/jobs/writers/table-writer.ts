// Turns batches of rows into the bytes of one file, in bounded memory. The caller decides where the bytes go.
//
//   batch ─▶ layout ─┬─▶ text, or tasks for the format queue ─┬─▶ gzip, if requested ─▶ sink
//                    └─▶ typed columns ─▶ Parquet or Arrow ───┘
import { assert } from '../../base/assert.ts';
import { splitByBytes } from '../../base/files/batch-bytes.ts';
import type { FormatTask } from '../../base/files/format-rows.ts';
import {
  isBinaryFormat,
  type BinaryFormat,
  type TableFormat,
} from '../../base/files/output-formats.ts';
import { limits } from '../../base/limits.ts';
import type { ExactField } from '../../data/cells/exact-values.ts';
import { openFormatQueue } from './format-queue.ts';
import type { TableEncoder, Values } from './encoder.ts';
import { minBy } from '../../base/lists.ts';

/** Takes the next bytes of a file, and may keep them. */
export type ByteSink = (bytes: Uint8Array) => Promise<void>;

export type FileFormat = {
  readonly as: TableFormat | 'lines';
  readonly gzip: boolean;
  /** Threads that may format text. */
  readonly threads: number;
};

export type TypedRows = {
  readonly rows: number;
  /** The same in every batch of a job. */
  readonly fields: readonly ExactField[];
  /** The values of each field in the rows [first, last). */
  read(first: number, last: number): readonly Values[];
};

/** How one kind of batch, such as predictions, is arranged in rows. */
export type RowLayout<Batch> = {
  /** For text formats. `isFirst`: the batch begins the file. */
  toText(batch: Batch, isFirst: boolean): Iterable<FormatTask | Uint8Array>;
  toColumns(batch: Batch): TypedRows;
};

/** Await each call before the next. */
export type TableWriter<Batch> = {
  /** The batch's memory may be reused once this resolves. */
  write(batch: Batch): Promise<void>;
  /** Writes the rest of the file. A binary format needs at least one batch, which may be empty. */
  finish(): Promise<void>;
  /** The rows that have reached the sink, except text that the layout has formatted itself. */
  countRows(): number;
  /** Ends the writer's threads. Call it after `finish`, and after a failure. */
  close(): Promise<void>;
};

function openTextWriter<Batch>(
  layout: RowLayout<Batch>,
  threads: number,
  sink: ByteSink,
): TableWriter<Batch> {
  const { submit, finish, countRows, close } = openFormatQueue(threads, sink);
  let batches = 0;
  return {
    async write(batch) {
      for (const piece of layout.toText(batch, batches++ === 0)) await submit(piece);
    },
    finish,
    countRows,
    close,
  };
}

const loadEncoder = async (format: BinaryFormat) =>
  format === 'parquet'
    ? (await import('./parquet.ts')).createParquetEncoder
    : (await import('./arrow.ts')).createArrowEncoder;

/** Readers reject duplicate column names, and SQL engines ignore their case: a class may be named Label. */
function renameDuplicates(fields: readonly ExactField[]): readonly ExactField[] {
  const taken = new Set<string>();
  return fields.map((field) => {
    let { name } = field;
    for (let copy = 2; taken.has(name.toLowerCase()); copy++) name = `${field.name}_${copy}`;
    taken.add(name.toLowerCase());
    return { ...field, name };
  });
}

function openBinaryWriter<Batch>(
  layout: RowLayout<Batch>,
  format: BinaryFormat,
  sink: ByteSink,
): TableWriter<Batch> {
  let encoder: TableEncoder | undefined;
  let written = 0;
  return {
    async write(batch) {
      const table = layout.toColumns(batch);
      const { rows, fields } = table;
      encoder ??= (await loadEncoder(format))(renameDuplicates(fields));
      const step = Math.ceil(rows / Math.ceil((rows * fields.length) / limits.rowGroupCells));
      for (let first = 0; first < rows; first += step) {
        const last = Math.min(rows, first + step);
        for (const { columns } of splitByBytes(
          table.read(first, last),
          last - first,
          limits.outputBatchBytes,
        )) {
          await sink(encoder.encode(columns));
          written += minBy(columns, ({ length }) => length);
        }
      }
    },
    finish() {
      assert(encoder !== undefined, 'a batch has given the file its schema');
      return sink(encoder.finish());
    },
    countRows: () => written,
    close: () => Promise.resolve(),
  };
}

export async function openTableWriter<Batch>(
  layout: RowLayout<Batch>,
  { as, gzip, threads }: FileFormat,
  sink: ByteSink,
): Promise<TableWriter<Batch>> {
  const compressor = gzip ? (await import('./gzip.ts')).openGzip(sink) : undefined;
  const write = compressor?.write ?? sink;
  const writer = isBinaryFormat(as)
    ? openBinaryWriter(layout, as, write)
    : openTextWriter(layout, threads, write);
  return {
    write: (batch) => writer.write(batch),
    async finish() {
      await writer.finish();
      await compressor?.finish();
    },
    countRows: () => writer.countRows(),
    close() {
      compressor?.close();
      return writer.close();
    },
  };
}

/** Runs `body`, which writes all batches of a file. Then finishes and closes the writer. */
export async function withTableWriter<Batch, T>(
  writer: TableWriter<Batch>,
  body: (write: (batch: Batch) => Promise<void>) => Promise<T>,
): Promise<T> {
  try {
    const result = await body((batch) => writer.write(batch));
    await writer.finish();
    return result;
  } finally {
    await writer.close();
  }
}
