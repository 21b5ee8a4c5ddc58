// An exchange that leaves zeros out. A message travels as a bitmap and its nonzero 32-bit words if that is shorter, and
// the receiver recognizes this encoding by the shorter length.
import { align } from '../memory/address.ts';
import type { Group, Transfer } from './group.ts';

/** Upper bound of what `words_pack` writes. */
const countPackedBytes = ({ bytes }: Transfer) => align(bytes + bytes / 32 + 4, 16);

/** Every receive must have the exact size of its message. */
function* exchangeSkippingZeros<Wait>(
  group: Group<Wait>,
  sends: readonly Transfer[],
  receives: readonly Transfer[],
): Generator<Wait, void> {
  const { arena, kernels } = group;
  const key = ({ at, bytes }: Transfer) => `${at} ${bytes}`;
  // An all-gather sends the same bytes to every host.
  const distinct = new Map(sends.map((send) => [key(send), send]));
  const all = [...distinct.values(), ...receives];
  let next = group.reserve(
    'packed',
    all.reduce((sum, transfer) => sum + countPackedBytes(transfer), 0),
  );
  const stage = (transfer: Transfer): Transfer => {
    const at = next;
    next += countPackedBytes(transfer);
    return { ...transfer, at };
  };
  for (const [name, send] of distinct) {
    if (send.bytes % 4 !== 0) continue;
    const staged = stage(send);
    const bytes = 4 * kernels.words_pack(send.bytes / 4, send.at, staged.at);
    if (bytes < send.bytes) distinct.set(name, { ...staged, bytes });
  }
  const staged = receives.map(stage);
  const encoded = sends.map((send) => ({ ...distinct.get(key(send))!, host: send.host }));
  const sizes = yield* group.exchange(encoded, staged);
  receives.forEach(({ at, bytes }, i) => {
    if (sizes[i] === bytes) return arena.copy(at, staged[i]!.at, bytes);
    arena.wipe(at, bytes);
    kernels.words_unpack(bytes / 4, staged[i]!.at, at);
  });
}

/** Exchanges messages whose sizes both sides know. Empty ones are not sent. */
export function* exchangeKnownSizes<Wait>(
  group: Group<Wait>,
  { sends, receives }: Readonly<Record<'sends' | 'receives', readonly Transfer[]>>,
  sparse = false,
): Generator<Wait, void> {
  const dropEmpty = (transfers: readonly Transfer[]) => transfers.filter(({ bytes }) => bytes > 0);
  if (sparse) yield* exchangeSkippingZeros(group, dropEmpty(sends), dropEmpty(receives));
  else yield* group.exchange(dropEmpty(sends), dropEmpty(receives));
}
