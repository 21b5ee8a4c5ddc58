// An all-to-all exchange of byte ranges between hosts, outside of runs. Senders and receivers know the sizes, so messages
// hold only values.
import type { Communicator } from '../../base/collective.ts';
import { freeBuffer } from '../../base/free.ts';
import { limits } from '../../base/limits.ts';
import { sumBy } from '../../base/lists.ts';
import { withSpill, type SpillIo } from '#node/engine/dataset/spill/file';
import { toFileOffset, isInFile, type SpillFile } from '../../engine/dataset/spill/locations.ts';
import type { Arena } from '../../engine/memory/arena.ts';

/** Bytes in memory or in the spill file (spill/locations.ts). */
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

/** Copies spans into a message (`read`), or a message into spans (`write`). */
function copySpans(
  { arena: { u8 }, spill }: SpanHost,
  spans: readonly Span[],
  { message, mode }: { readonly message: Uint8Array; readonly mode: 'read' | 'write' },
): void {
  const copy = (file?: SpillIo) => {
    let address = 0;
    for (const { place, bytes } of spans) {
      if (isInFile(place)) file![mode]({ fileOffset: toFileOffset(place), address, bytes });
      else if (mode === 'read') message.set(u8.subarray(place, place + bytes), address);
      else u8.set(message.subarray(address, address + bytes), place);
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
  const size = Math.ceil(limits.shuffleRoundBytes / lists.sent.length);
  const sent = lists.sent.map((spans) => splitSpans(spans, size));
  const received = lists.received.map((spans) => splitSpans(spans, size));
  const rounds = await host.comm.allGather(Math.max(...sent.map(({ length }) => length)));
  for (let round = 0; round < Math.max(...rounds); round++) {
    const select = (parts: readonly Span[][]) => parts[round] ?? [];
    await exchangeRound(host, { sent: sent.map(select), received: received.map(select) });
  }
}
