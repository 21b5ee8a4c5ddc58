// Exchanges a tensor's rows between hosts: for saving a model, or for predicting with it.
import { freeBuffer } from '../../../base/free.ts';
import { lowerBound, upTo } from '../../../base/lists.ts';
import { splitRange, type Range } from '../../../base/ranges.ts';
import { singleHostComm } from '../../../base/collective.ts';
import { tensorBytes, tensorSize } from '../../store/tensors.ts';
import type { Session, Tensor, TrainedModel, AnyFacts } from '../model.ts';
import { withHostGroup } from '../../store/weights.ts';
import {
  isShardedTensor,
  assembleRows,
  orderLocalRows,
  readLocalRows,
  iterateWindows,
  type RowBytes,
} from '../../store/windows.ts';
import type { HostGroup } from '../../store/host-group.ts';

const none = new Uint8Array(0);

/** Encodes rows as a message: index of the first row, length of `list` (−1 if absent), `list`, `bytes`. */
function encodeRows({ first, list, bytes }: RowBytes): Uint8Array {
  const end = 8 + (list?.byteLength ?? 0);
  const message = new Uint8Array(end + bytes.length);
  const words = new Int32Array(message.buffer, 0, end / 4);
  words[0] = first;
  words[1] = list?.length ?? -1;
  if (list) words.set(list, 2);
  message.set(bytes, end);
  return message;
}

function decodeRows(message: Uint8Array): RowBytes {
  const { buffer, byteOffset } = message;
  const [first = 0, length = -1] = new Int32Array(buffer, byteOffset, 2);
  const end = 8 + 4 * Math.max(0, length);
  const list = length < 0 ? undefined : new Int32Array(buffer, byteOffset + 8, length);
  return { first, list, bytes: message.subarray(end) };
}

/** Gathers a range of rows on host `to`; other hosts get an empty array. The result may alias the tensor's memory. */
export async function gatherTensorRows(
  { arena, rank, comm }: HostGroup,
  tensor: Tensor,
  { first, last }: Range,
  to = 0,
): Promise<Uint8Array> {
  const local = readLocalRows(arena, tensor, { first, last });
  const isSent = isShardedTensor(tensor) && comm !== singleHostComm;
  const sent = isSent && rank !== to ? encodeRows(local) : none;
  const all = isSent ? await comm.gather(sent, to) : undefined;
  freeBuffer(sent);
  if (rank !== to) return none;
  if (all === undefined) return orderLocalRows(local, tensor, { first, last });
  const parts = all.map((message, from) => (from === to ? local : decodeRows(message)));
  const merged = assembleRows(parts, tensor, { first, last });
  all.forEach(freeBuffer);
  return merged;
}

export type TensorSlice = { readonly tensor: Tensor; readonly rows: Range };

/** Gathers a slice of a sharded tensor on each host that wants one, in one all-to-all. `wanted` is by rank. */
export async function exchangeSlices(
  { arena, rank, comm }: HostGroup,
  wanted: readonly (TensorSlice | undefined)[],
): Promise<Uint8Array> {
  const read = ({ tensor, rows }: TensorSlice) => readLocalRows(arena, tensor, rows);
  const sent = wanted.map((slice, to) => (slice && to !== rank ? encodeRows(read(slice)) : none));
  const received = await comm.allToAll(sent);
  sent.forEach(freeBuffer);
  const own = wanted[rank];
  if (own === undefined) return none;
  const parts = received.map((message, from) => (from === rank ? read(own) : decodeRows(message)));
  const merged = assembleRows(parts, own.tensor, own.rows);
  received.forEach(freeBuffer);
  return merged;
}

/**
 * A tensor with only the ascending `rows` of a sharded one. No host knows where a row is, so each first collects a range of
 * the rows, and then answers the requests for it.
 */
async function copyRows(
  group: HostGroup,
  from: Tensor,
  rows: Int32Array,
  hosts: number,
): Promise<Tensor> {
  const { arena, rank, comm } = group;
  const { rows: count, rowBytes } = tensorSize(from);
  const at = arena.allocate(rows.length * rowBytes);
  const batches = Math.ceil([...iterateWindows(from)].length / hosts);
  let end = at;
  for (const batch of upTo(batches)) {
    const ranges = upTo(hosts).map((host) =>
      splitRange(count, batches * hosts, batch * hosts + host),
    );
    const slice = await exchangeSlices(
      group,
      ranges.map((range) => ({ tensor: from, rows: range })),
    );
    const requests = await comm.allToAll(
      ranges.map(
        ({ first, last }) =>
          new Uint8Array(rows.slice(lowerBound(rows, first), lowerBound(rows, last)).buffer),
      ),
    );
    const replies = requests.map((request) => {
      const list = new Int32Array(new Uint8Array(request).buffer);
      const reply = new Uint8Array(list.length * rowBytes);
      list.forEach((row, i) => {
        const start = (row - ranges[rank]!.first) * rowBytes;
        reply.set(slice.subarray(start, start + rowBytes), i * rowBytes);
      });
      return reply;
    });
    for (const bytes of await comm.allToAll(replies))
      arena.u8.set(bytes, (end += bytes.length) - bytes.length);
  }
  const { own: _, lay: __, isScattered: ___, ...tensor } = from;
  return { ...tensor, shape: from.shape.with(0, rows.length), at };
}

/** Gives each host a copy of the `rows` that it lists, ascending, of sharded tensors. All hosts must call it. */
export const fetchTensorRows = (
  { host, world }: Session,
  tensors: readonly Tensor[],
  rows: readonly number[],
): Promise<readonly Tensor[]> =>
  withHostGroup(host.arena, world, async (group) => {
    const copies: Tensor[] = [];
    for (const tensor of tensors)
      copies.push(await copyRows(group, tensor, Int32Array.from(rows), world.size));
    return copies;
  });

async function copyToAll({ arena, comm }: HostGroup, from: Tensor): Promise<Tensor> {
  const { own: _, lay: __, isScattered: ___, ...tensor } = from;
  const at = arena.allocate(tensorBytes(tensor));
  const { rowBytes } = tensorSize(tensor);
  for (const window of iterateWindows(tensor)) {
    const parts = (await comm.gather(encodeRows(readLocalRows(arena, from, window)))).map(
      decodeRows,
    );
    arena.u8.set(assembleRows(parts, tensor, window), at + window.first * rowBytes);
  }
  return { ...tensor, at };
}

/** Gives every host a full copy of the tensors that `isRead` selects. All hosts must call it. */
export const replicateTensors = <Facts extends AnyFacts>(
  { host, world }: Session,
  trained: TrainedModel<Facts>,
  isRead: (name: string) => boolean,
): Promise<TrainedModel<Facts>> =>
  withHostGroup(host.arena, world, async (group) => {
    const tensors: Tensor[] = [];
    for (const tensor of trained.tensors) {
      const isMissing = isShardedTensor(tensor) && isRead(tensor.name);
      tensors.push(isMissing ? await copyToAll(group, tensor) : tensor);
    }
    return { ...trained, tensors };
  });
