// An all-to-all exchange of byte ranges between hosts, outside of runs. Senders and receivers know the sizes, so messages
// hold only values.
import type { Communicator } from '../../base/collective.ts';
import { copyBytes } from '../../base/copy.ts';
import { freeBuffer } from '../../base/free.ts';
import { limits } from '../../base/limits.ts';
import { maxBy, sumBy } from '../../base/lists.ts';
import { withSpill, type SpillIo } from '#node/engine/dataset/spill/file';
import { toFileOffset, isInFile, type SpillFile } from '../../engine/dataset/spill/locations.ts';
import type { Arena } from '../../engine/memory/arena.ts';

/** Whole 32-bit words in memory or in the spill file (spill/locations.ts). */
export type Span = { readonly place: number; readonly bytes: number };

export type SpanHost = {
  readonly arena: Arena;
  readonly comm: Communicator;
  readonly rank: number;
  readonly spill: Pick<SpillFile, 'path' | 'descriptor'> | undefined;
};

/** The spans that this host sends, by receiver, and those that it receives, by sender. */
type SpanLists = Readonly<Record<'sent' | 'received', readonly (readonly Span[])[]>>;

const countBytes = (spans: readonly Span[]) => sumBy(spans, ({ bytes }) => bytes);

type Message = { readonly message: Uint8Array; readonly view: DataView };

/** Up to this length, a loop copies a span faster than a view of it can be made. */
const maxLoopBytes = 256;

function readSpan(
  { u8, i32 }: Arena,
  { place, bytes }: Span,
  { message, view }: Message,
  at: number,
): void {
  if (bytes > maxLoopBytes) return copyBytes(u8.subarray(place, place + bytes), message, at);
  for (let i = 0; i < bytes; i += 4) view.setInt32(at + i, i32[(place + i) >>> 2]!, true);
}

function writeSpan(
  { u8, i32 }: Arena,
  { place, bytes }: Span,
  { message, view }: Message,
  at: number,
): void {
  if (bytes > maxLoopBytes) return copyBytes(message.subarray(at, at + bytes), u8, place);
  for (let i = 0; i < bytes; i += 4) i32[(place + i) >>> 2] = view.getInt32(at + i, true);
}

/** Copies spans into a message (`read`), or a message into spans (`write`). */
function copySpans(
  { arena, spill }: SpanHost,
  spans: readonly Span[],
  { message, mode }: { readonly message: Uint8Array; readonly mode: 'read' | 'write' },
): void {
  const views = { message, view: new DataView(message.buffer, message.byteOffset, message.length) };
  const copy = (file?: SpillIo) => {
    let address = 0;
    for (const span of spans) {
      const { place, bytes } = span;
      if (isInFile(place)) file![mode]({ fileOffset: toFileOffset(place), address, bytes });
      else if (mode === 'read') readSpan(arena, span, views, address);
      else writeSpan(arena, span, views, address);
      address += bytes;
    }
  };
  if (spill === undefined) copy();
  else withSpill({ u8: message }, { spill, mode }, copy);
}

/** Exchanges the spans as one message for each pair of hosts. All are read before any is written. */
export async function exchangeRound(host: SpanHost, { sent, received }: SpanLists): Promise<void> {
  const outgoing = sent.map((spans) => {
    const message = new Uint8Array(countBytes(spans));
    copySpans(host, spans, { message, mode: 'read' });
    return message;
  });
  const incoming = await host.comm.allToAll(outgoing);
  incoming.forEach((message, sender) => {
    copySpans(host, received[sender]!, { message, mode: 'write' });
  });
  [...outgoing, ...incoming].forEach(freeBuffer);
}

/** Cuts a list of spans into lists of `size` bytes; the last one may be shorter. */
function splitSpans(spans: readonly Span[], size: number): Span[][] {
  const lists: Span[][] = [];
  let offset = 0;
  for (const { place, bytes } of spans) {
    for (let done = 0; done < bytes;) {
      const part = Math.min(bytes - done, size - (offset % size));
      (lists[Math.floor(offset / size)] ??= []).push({ place: place + done, bytes: part });
      done += part;
      offset += part;
    }
  }
  return lists;
}

/** Exchanges spans of any size, in rounds of bounded size. All hosts must call it. */
export async function exchangeSpans(host: SpanHost, lists: SpanLists): Promise<void> {
  const size = 4 * Math.ceil(limits.shuffleRoundBytes / 4 / lists.sent.length);
  const sent = lists.sent.map((spans) => splitSpans(spans, size));
  const received = lists.received.map((spans) => splitSpans(spans, size));
  const rounds = await host.comm.allGather(maxBy(sent, ({ length }) => length));
  for (let round = 0; round < maxBy(rounds); round++) {
    const select = (parts: readonly Span[][]) => parts[round] ?? [];
    await exchangeRound(host, { sent: sent.map(select), received: received.map(select) });
  }
}
