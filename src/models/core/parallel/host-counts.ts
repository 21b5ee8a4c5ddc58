// Distributed counting of users, items or words, in i32. Each worker counts a part of the data. The sums are then
// passed from host to host, and end on the scheduler's host:
//
//   buffer `workerCounts`    counts of each worker of a host
//   sharded state `counts`    one piece: the sums
import type { BufferSpec, Context, PushContext, Setup } from '../../../engine/program/program.ts';
import { onHosts, runPhase, type PhaseSteps } from './phases.ts';

/** A buffer for the counts of each worker of a host, `bytes` for each worker. */
export function countBuffer({ hosts }: Pick<Setup<unknown>, 'hosts'>, bytes: number): BufferSpec {
  const maxWorkers = Math.max(...hosts.map(({ first, last }) => last - first));
  return { name: 'workerCounts', bytes: maxWorkers * bytes };
}

/** Address of the counts of a worker of this host. */
function workerCountsAddress(
  { buffer, hosts }: Pick<Context<unknown>, 'buffer' | 'hosts'>,
  worker: number,
  bytes: number,
): number {
  const { first } = hosts.find(({ last }) => worker < last)!;
  return buffer('workerCounts') + (worker - first) * bytes;
}

/** Zeroes the calling worker's counts, and returns their address. */
export function resetCounts(
  ctx: Pick<PushContext<unknown, unknown>, 'arena' | 'buffer' | 'hosts' | 'worker'>,
  bytes: number,
): number {
  const at = workerCountsAddress(ctx, ctx.worker, bytes);
  ctx.arena.wipe(at, bytes);
  return at;
}

type Counting = Pick<
  PushContext<unknown, unknown>,
  'kernels' | 'arena' | 'buffer' | 'hosts' | 'pieces' | 'pass'
>;

/**
 * Adds the counts of a host's workers, `bytes` each, to the sums from higher ranks. Passes the totals on to the next
 * lower rank.
 */
export function addCounts(ctx: Counting, host: number, bytes: number): void {
  const { kernels, arena, hosts } = ctx;
  const { first, last } = hosts[host]!;
  const counts = ctx.pieces('counts');
  const isFirst = !counts.has(0);
  const sums = isFirst ? counts.make(0, bytes) : counts.at(0);
  if (isFirst) arena.wipe(sums, bytes);
  for (let worker = first; worker < last; worker++) {
    kernels.i32_add(bytes / 4, workerCountsAddress(ctx, worker, bytes), sums);
  }
  if (host > 0) ctx.pass('counts', 0, hosts[host - 1]!.first);
}

/** After counting, collects the sums on the scheduler's host by running the phase `addCounts` on each host. */
export function* sumCounts<Answer>(
  ctx: Pick<Setup<unknown>, 'hosts' | 'workers'>,
): PhaseSteps<void, Answer> {
  for (let host = ctx.hosts.length - 1; host >= 0; host--) {
    yield* runPhase<Answer>('addCounts', onHosts(ctx, host));
  }
}
