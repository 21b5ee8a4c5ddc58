// All-gathers the binned rows of a forest. Every host parses and bins its own rows, but a tree is grown on all of them.
import { collective, type Communicator } from '../../../base/collective.ts';
import { sumBy } from '../../../base/lists.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import type { Session } from '../../core/model.ts';
import { countLocalRows } from '../../core/parallel/rows.ts';
import type { BinnedRows } from '../bins.ts';

/** Bytes that a host receives in a round. */
export const roundBytes = 16 * 2 ** 20;

/** `count` arrays of `bytes` bytes each, back to back at `at`. */
type Arrays = { readonly at: number; readonly bytes: number; readonly count?: number };

/** Concatenates each array over the hosts, by rank. Returns the address of the long arrays, which lie back to back. */
async function gatherArrays(
  arena: Arena,
  comm: Communicator,
  { at, bytes, count = 1 }: Arrays,
): Promise<number> {
  const sizes = await comm.allGather(bytes);
  const total = sumBy(sizes, (size) => size);
  // Kernels read 8 bytes at a time.
  const gathered = arena.allocate(count * total + 16);
  const rounds = Math.ceil((count * total) / roundBytes);
  for (let round = 0; round < rounds; round++) {
    const bound = (size: number, i: number) => Math.floor((count * size * i) / rounds);
    const local = arena.u8.subarray(at + bound(bytes, round), at + bound(bytes, round + 1));
    let before = 0;
    for (const [host, message] of (await comm.gather(local)).entries()) {
      const size = sizes[host]!;
      for (let done = 0; done < message.length;) {
        const from = bound(size, round) + done;
        const part = message.subarray(done, done + size - (from % size));
        arena.u8.set(part, gathered + Math.floor(from / size) * total + before + (from % size));
        done += part.length;
      }
      before += size;
    }
  }
  return gathered;
}

/** Gathers `count` arrays with `rowBytes` bytes for each row, and returns their address. All hosts must call this. */
export async function replicateRowValues(
  { host, world }: Session,
  data: Samples,
  { at, rowBytes, count = 1 }: Omit<Arrays, 'bytes'> & { readonly rowBytes: number },
): Promise<number> {
  if (world.size === 1) return at;
  const arrays = { at, bytes: countLocalRows(data) * rowBytes, count };
  return collective(world, 'row values', (comm) => gatherArrays(host.arena, comm, arrays));
}

type Entries = NonNullable<BinnedRows['sparse']>;

/** Gathers sparse rows. Each host first shifts the starts of its rows by the entries of the lower ranks. */
async function gatherEntries(
  arena: Arena,
  comm: Communicator,
  {
    data,
    rank,
    starts,
    entries,
    usual,
  }: Entries & { readonly data: Samples; readonly rank: number },
): Promise<Entries> {
  const rows = countLocalRows(data);
  const local = arena.u32.subarray(starts / 4, starts / 4 + rows + 1);
  const counts = await comm.allGather(local[rows]!);
  const before = sumBy(counts.slice(0, rank), (count) => count);
  for (let row = 0; row <= rows; row++) local[row]! += before;
  // The last host adds the end of the last row.
  const bytes = 4 * (rank === counts.length - 1 ? rows + 1 : rows);
  return {
    starts: await gatherArrays(arena, comm, { at: starts, bytes }),
    entries: await gatherArrays(arena, comm, { at: entries, bytes: 4 * counts[rank]! }),
    usual,
  };
}

/** The binned rows of all hosts, given those of this one, stored column by column. All hosts must call this. */
export async function replicateBins(
  { host: { arena }, world }: Session,
  data: Samples,
  local: BinnedRows,
): Promise<BinnedRows> {
  if (world.size === 1) return local;
  const [rows, { sparse }] = [countLocalRows(data), local];
  return collective(world, 'bins', async (comm) => ({
    ...local,
    labels: await gatherArrays(arena, comm, { at: local.labels, bytes: 4 * rows }),
    weights:
      local.weights && (await gatherArrays(arena, comm, { at: local.weights, bytes: 4 * rows })),
    ...(sparse
      ? { sparse: await gatherEntries(arena, comm, { ...sparse, data, rank: world.rank }) }
      : {
          bins: await gatherArrays(arena, comm, {
            at: local.bins,
            bytes: rows,
            count: data.columns,
          }),
        }),
  }));
}
