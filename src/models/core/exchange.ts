// Exchanges a tensor's rows between hosts: for saving a model, or when every host needs the whole model.
import { free } from '../../base/free.ts';
import type { Range } from '../../base/ranges.ts';
import { alone } from '../../base/together.ts';
import { bytesOf, sizeOf } from '../store/tensors.ts';
import type { Session, Tensor, TrainedModel } from './model.ts';
import { withCrew } from '../store/weights.ts';
import { isShared, joined, rowsHere, windowsOf, type Rows } from '../store/windows.ts';
import type { Crew } from '../store/crew.ts';

const none = new Uint8Array(0);

/** Encodes rows as a message: index of the first row, length of `list` (−1 if absent), `list`, `bytes`. */
function packed({ first, list, bytes }: Rows): Uint8Array {
  const end = 8 + (list?.byteLength ?? 0);
  const message = new Uint8Array(end + bytes.length);
  const words = new Int32Array(message.buffer, 0, end / 4);
  words[0] = first;
  words[1] = list?.length ?? -1;
  if (list) words.set(list, 2);
  message.set(bytes, end);
  return message;
}

function unpacked(message: Uint8Array): Rows {
  const { buffer, byteOffset } = message;
  const [first = 0, length = -1] = new Int32Array(buffer, byteOffset, 2);
  const end = 8 + 4 * Math.max(0, length);
  const list = length < 0 ? undefined : new Int32Array(buffer, byteOffset + 8, length);
  return { first, list, bytes: message.subarray(end) };
}

/** Gathers a range of rows on host `to`; other hosts get an empty array. The result may alias the tensor's memory. */
export async function collectRows(
  { arena, rank, talk }: Crew,
  tensor: Tensor,
  { first, last }: Range,
  to = 0,
): Promise<Uint8Array> {
  const here = rowsHere(arena, tensor, { first, last });
  const isSent = isShared(tensor) && talk !== alone;
  const sent = isSent && rank !== to ? packed(here) : none;
  const all = isSent ? await talk.gather(sent, to) : undefined;
  free(sent);
  if (rank !== to) return none;
  // Rows produced by `lay` must be copied: the next range overwrites their buffer.
  const isWhole = here.bytes.length === (last - first) * sizeOf(tensor).rowBytes;
  if (!isSent && tensor.lay === undefined && isWhole) return here.bytes;
  const found = all?.map((message, from) => (from === to ? here : unpacked(message))) ?? [here];
  const whole = joined(found, tensor, { first, last });
  all?.forEach(free);
  return whole;
}

async function copyToAll({ arena, talk }: Crew, from: Tensor): Promise<Tensor> {
  const { own: _, lay: __, ...tensor } = from;
  const at = arena.allocate(bytesOf(tensor));
  const { rowBytes } = sizeOf(tensor);
  for (const window of windowsOf(tensor)) {
    const found = (await talk.gather(packed(rowsHere(arena, from, window)))).map(unpacked);
    arena.u8.set(joined(found, tensor, window), at + window.first * rowBytes);
  }
  return { ...tensor, at };
}

/** Gives every host a full copy of the tensors that `isRead` selects. All hosts must call it. */
export const onAllHosts = (
  { host, world }: Session,
  trained: TrainedModel,
  isRead: (name: string) => boolean,
): Promise<TrainedModel> =>
  withCrew(host.arena, trained, world, async (crew) => {
    const tensors: Tensor[] = [];
    for (const tensor of trained.tensors) {
      const isMissing = isShared(tensor) && isRead(tensor.name);
      tensors.push(isMissing ? await copyToAll(crew, tensor) : tensor);
    }
    return { ...trained, tensors };
  });
