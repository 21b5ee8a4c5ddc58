// An exchange that compresses its messages without loss. A message is encoded only if that makes it shorter, and the
// receiver recognizes the encoding by the shorter length.
import { align } from '../memory/address.ts';
import type { Group, Messages, Transfer } from './group.ts';

type Memory = Pick<Group<unknown>, 'arena' | 'kernels'>;

export type Codec = {
  /** Returns the number of bytes written. */
  pack(memory: Memory, message: Transfer, to: number): number;
  unpack(memory: Memory, message: Transfer, from: number): void;
};

/** A bitmap and the nonzero 32-bit words. */
export const sparseCodec: Codec = {
  pack: ({ kernels }, { at, bytes }, to) => 4 * kernels.words_pack(bytes / 4, at, to),
  unpack({ arena, kernels }, { at, bytes }, from) {
    arena.wipe(at, bytes);
    kernels.words_unpack(bytes / 4, from, at);
  },
};

/** Small integers in fewer bytes. */
export const integerCodec: Codec = {
  pack: ({ kernels }, { at, bytes }, to) => kernels.integers_pack(bytes / 4, at, to),
  unpack: ({ kernels }, { at, bytes }, from) => void kernels.integers_unpack(bytes / 4, from, at),
};

/** Upper bound of what a codec writes. */
const countPackedBytes = ({ bytes }: Transfer) => align(bytes + bytes / 32 + 4, 16);

/** Every receive must have the exact size of its message. */
function* exchangeEncoded<Wait>(
  group: Group<Wait>,
  { sends, receives }: Messages,
  codec: Codec,
): Generator<Wait, void> {
  // An all-gather sends the same bytes to every host.
  const toKey = ({ at, bytes }: Transfer) => `${at} ${bytes}`;
  const distinct = new Map(sends.map((send) => [toKey(send), send]));
  const all = [...distinct.values(), ...receives];
  let next = group.reserve(
    'packed',
    all.reduce((sum, transfer) => sum + countPackedBytes(transfer), 0),
  );
  const stage = (transfer: Transfer): number => {
    const at = next;
    next += countPackedBytes(transfer);
    return at;
  };
  for (const send of distinct.values()) {
    if (send.bytes % 4 !== 0) continue;
    const at = stage(send);
    const bytes = codec.pack(group, send, at);
    if (bytes < send.bytes) distinct.set(toKey(send), { host: send.host, at, bytes });
  }
  const staged = receives.map((own) => ({ host: own.host, at: stage(own), bytes: own.bytes }));
  const encoded = sends.map((send) => {
    const { at, bytes } = distinct.get(toKey(send))!;
    return { host: send.host, at, bytes };
  });
  const sizes = yield* group.exchange(encoded, staged);
  receives.forEach((message, i) => {
    if (sizes[i] === message.bytes) group.arena.copy(message.at, staged[i]!.at, message.bytes);
    else codec.unpack(group, message, staged[i]!.at);
  });
}

const dropEmpty = (transfers: readonly Transfer[]) => transfers.filter(({ bytes }) => bytes > 0);

/** Exchanges messages whose sizes both sides know. Empty ones are not sent. */
export function* exchangeKnownSizes<Wait>(
  group: Group<Wait>,
  messages: Messages,
  codec: Codec | undefined,
): Generator<Wait, void> {
  const [sends, receives] = [dropEmpty(messages.sends), dropEmpty(messages.receives)];
  if (codec) yield* exchangeEncoded(group, { sends, receives }, codec);
  else yield* group.exchange(sends, receives);
}
