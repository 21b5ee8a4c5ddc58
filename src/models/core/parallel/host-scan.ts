// Combines per-row values of all hosts between runs, in the order of the rows. Results then have the bits that a single
// host computes. All hosts must call these functions.
import { collective, passAlong } from '../../../base/collective.ts';
import { concatArrays } from '../../../base/concat.ts';
import { splitRange } from '../../../base/ranges.ts';
import type { World } from '../../../base/world.ts';

const toBytes = ({ buffer, byteOffset, byteLength }: ArrayBufferView) =>
  new Uint8Array(buffer, byteOffset, byteLength);

/** A message as numbers. The copy is aligned. */
const toNumbers = (bytes: Uint8Array) => new Float64Array(new Uint8Array(bytes).buffer);

function sliceShard({ size }: World, bytes: Uint8Array, rank: number): Uint8Array {
  const { first, last } = splitRange(bytes.length, size, rank);
  return bytes.subarray(first, last);
}

/**
 * An exclusive scan: each host in turn adds its rows to the sums of the lower ranks. `before`: the sums that this host
 * began with. `total`: the sums after the last host. `addRows` may return a promise.
 */
export function scanHosts(
  world: World,
  length: number,
  addRows: (sums: Float64Array) => unknown,
): Promise<Readonly<Record<'before' | 'total', Float64Array>>> {
  let before = new Float64Array(length);
  const step = async (received: Uint8Array | undefined) => {
    if (received !== undefined) before = toNumbers(received);
    const sums = before.slice();
    await addRows(sums);
    return toBytes(sums);
  };
  return collective(world, 'scan', async (comm) => {
    const sums = await passAlong(world, step);
    // The last host sends each host one shard of the total, not all of it.
    const total = world.rank === world.size - 1 ? sums : new Uint8Array(0);
    const shards = await comm.allToAll(world.threads.map((_, to) => sliceShard(world, total, to)));
    return {
      before,
      total: toNumbers(concatArrays(await comm.gather(shards.at(-1)!), Uint8Array)),
    };
  });
}

/** Adds up the values of all hosts one by one. */
export async function sumInOrder(world: World, values: Iterable<number>): Promise<number> {
  const { total } = await scanHosts(world, 1, (sums) => {
    for (const value of values) sums[0]! += value;
  });
  return total[0]!;
}

/** Concatenates the arrays of all hosts, by rank. */
export async function concatHosts<T extends Uint8Array | Int32Array | Float32Array | Float64Array>(
  world: World,
  local: T,
): Promise<T> {
  if (world.size === 1) return local;
  const all = await collective(world, 'concat', (comm) => comm.gather(toBytes(local)));
  const Kind = local.constructor as new (buffer: ArrayBufferLike) => T;
  return new Kind(concatArrays(all, Uint8Array).buffer);
}
