// Streams per-row arrays, such as predictions, from all hosts to rank 0. They arrive in the order of the rows, so that
// rank 0 computes the same result from them as a single host, and in messages of bounded size.
//
//   rank 0   computes its batches │ receives rank 1's │ receives rank 2's
//   rank 1   computes ahead       │ sends             │
//   rank 2   computes ahead       │                   │ sends
import { concatArrays } from '../../base/concat.ts';
import { limits } from '../../base/limits.ts';
import { collective } from '../../base/collective.ts';
import type { World } from '../../base/world.ts';

/** Consecutive rows. Each typed array in a batch, at any depth, has the same number of values for each of its rows. */
export type RowBatch = { readonly rows: number };

const columnTypes = [Int32Array, Float32Array, Float64Array] as const;
type Column = Int32Array | Float32Array | Float64Array;

/** A batch as JSON, in which each typed array is replaced by its span in `bytes`. */
type Message = { readonly header: string; readonly bytes: Uint8Array };
type ColumnSpan = { readonly columnType: number; readonly from: number; readonly to: number };

const isColumn = (value: unknown): value is Column => ArrayBuffer.isView(value);

function countBytes(value: unknown): number {
  if (isColumn(value)) return value.byteLength;
  if (typeof value !== 'object' || value === null) return 0;
  return Object.values(value).reduce((sum: number, field) => sum + countBytes(field), 0);
}

/** Copies the rows [first, last) of a batch into a message. */
function encodeRows(batch: RowBatch, first: number, last: number): Message {
  const columns: Uint8Array[] = [];
  let to = 0;
  const header = JSON.stringify({ ...batch, rows: last - first }, (_, value: unknown) => {
    if (!isColumn(value)) return value;
    const rowBytes = value.byteLength / batch.rows;
    const length = (last - first) * rowBytes;
    columns.push(new Uint8Array(value.buffer, value.byteOffset + first * rowBytes, length));
    to += length;
    const columnType = columnTypes.findIndex((type) => value instanceof type);
    return { columnType, from: to - length, to } satisfies ColumnSpan;
  });
  return { header, bytes: concatArrays(columns, Uint8Array) };
}

function decodeRows({ header, bytes }: Message): unknown {
  return JSON.parse(header, (_, value: unknown) => {
    if (typeof value !== 'object' || value === null || !('columnType' in value)) return value;
    const { columnType, from, to } = value as ColumnSpan;
    return new columnTypes[columnType]!(new Uint8Array(bytes.subarray(from, to)).buffer);
  });
}

/** Splits batches into messages of at most `limits.streamedBytes`, or of one row. */
async function* encodeBatches(batches: AsyncIterable<RowBatch> | Iterable<RowBatch>) {
  for await (const batch of batches) {
    const step = Math.max(1, Math.floor((limits.streamedBytes * batch.rows) / countBytes(batch)));
    for (let first = 0; first < batch.rows; first += step) {
      yield encodeRows(batch, first, Math.min(batch.rows, first + step));
    }
  }
}

/** Computes the first messages at once, while earlier ranks send. Returns a function that gives the next one. */
async function computeAhead(messages: AsyncIterator<Message, void>) {
  const pull = async () => (await messages.next()).value ?? undefined;
  const queue: Message[] = [];
  for (let bytes = 0; bytes < limits.streamedAheadBytes;) {
    const message = await pull();
    if (message === undefined) break;
    queue.push(message);
    bytes += message.bytes.length;
  }
  return async () => queue.shift() ?? (await pull());
}

type Stream<Batch> = {
  /** Rows on this host, and in the whole data set. */
  readonly localRows: number;
  readonly totalRows: number;
  /** This host's rows. They are not read if rank 0 has all rows. */
  readonly batches: AsyncIterable<Batch> | Iterable<Batch>;
  /** Called on rank 0 alone. `first`: index of the batch's first row in the data set. */
  receive(batch: Batch, first: number): void;
};

/** All hosts must call this. @throws the fault of any host, on all of them */
export function streamRows<Batch extends RowBatch>(world: World, stream: Stream<Batch>) {
  const { localRows, totalRows, batches } = stream;
  let first = 0;
  const receive = (batch: Batch) => {
    stream.receive(batch, first);
    first += batch.rows;
  };
  return collective(world, 'streamed rows', async (comm) => {
    const [rowsOnRankZero] = await comm.allGather(localRows);
    const isSharded = rowsOnRankZero !== totalRows;
    if (world.rank === 0) for await (const batch of batches) receive(batch);
    if (!isSharded) return;
    const next = world.rank === 0 ? undefined : await computeAhead(encodeBatches(batches));
    for (let sender = 1; sender < world.size; sender++) {
      for (;;) {
        const message = world.rank === sender ? await next?.() : undefined;
        const header = (await comm.allGather(message?.header ?? null))[sender];
        if (typeof header !== 'string') break;
        const bytes = (await comm.gather(message?.bytes ?? new Uint8Array(0), 0))[sender]!;
        if (world.rank === 0) receive(decodeRows({ header, bytes }) as Batch);
      }
    }
  });
}
