// Sends a task's inputs from the driver to all hosts. A large input is scattered, and the hosts then exchange their
// shards, so that rank 0 does not send a full copy to each of them.
import type { Range } from '../../../base/ranges.ts';
import { evenShards, type Gather } from '../../../engine/collectives/operations.ts';
import { isScheduleReplicated } from '../../../engine/program/internals.ts';
import type { Setup, Sharing } from '../../../engine/program/program.ts';
import type { TypedArray } from './buffers.ts';

/** The elements of a buffer to send: a range, or the length of a prefix. */
export type Extent = Range | number;

/** A buffer whose shards are on different hosts. `offset`: the byte at which the first shard begins. */
export type ScatteredInput = Pick<Gather, 'shards'> & {
  readonly name: string;
  readonly offset: number;
};

/** A smaller input is not worth the clock that gathers its shards. */
const minScatteredBytes = 2 ** 20;

/** With two hosts, scattering would save rank 0 nothing. And a host with a copy of the driver has the input already. */
export const usesScatter = (ctx: Pick<Setup<unknown>, 'hosts'>) =>
  ctx.hosts.length > 2 && !isScheduleReplicated(ctx);

/** Starts sending an input. Returns its shards if it is large, on any number of hosts. */
export function sendInput(
  ctx: Pick<Setup<unknown> & Sharing, 'hosts' | 'share'>,
  {
    name,
    array,
    extent = array.length,
  }: { name: string; array: TypedArray; extent: Extent | undefined },
): ScatteredInput | undefined {
  const { first, last } = typeof extent === 'number' ? { first: 0, last: extent } : extent;
  const [offset, bytes] = [
    first * array.BYTES_PER_ELEMENT,
    (last - first) * array.BYTES_PER_ELEMENT,
  ];
  const shards = bytes < minScatteredBytes ? undefined : evenShards(bytes, ctx.hosts.length);
  if (shards && usesScatter(ctx)) {
    for (const [host, { first: worker }] of ctx.hosts.entries()) {
      ctx.share(name, offset + shards[host]!, shards[host + 1]! - shards[host]!, worker);
    }
  } else ctx.share(name, offset, bytes);
  return shards && { name, offset, shards };
}
