// Sums a vector over all hosts between two runs. It is all-reduced, so that the bytes that a host sends and
// receives do not grow with the number of hosts.
import { allReduceSums, collective } from '../../../base/collective.ts';
import type { Dataset } from '../../../engine/dataset/dataset.ts';
import type { Setup } from '../../../engine/program/program.ts';
import type { Session } from '../model.ts';
import { run } from '../train/run.ts';
import { Solver } from '../solver/solver.ts';

/** `length` f64 cells at address `at`, which may differ from host to host. */
type Vector = { readonly at: number; readonly length: number };

const solver = new Solver({
  name: 'host-sums',
  shape: ({ options }: Setup<Vector>) => options,
  buffers: () => ({}),
  workBytes: () => 0,
});

export const hostSumsProgram = solver.workerProgram(({ shape, hosts, worker, allReduce }) => {
  const terms = hosts.some(({ first }) => first === worker) ? shape.at : undefined;
  allReduce({ type: 'f64', length: shape.length, terms, into: shape.at, sparse: true });
});

/** For a shorter vector, starting a run takes longer than reducing it on the main thread. */
const minReducedBytes = 256 * 1024;

/** Replaces `cells`, which lie in the host's memory, by their sums over all hosts. All hosts must call it. */
export async function sumOverHosts(
  session: Session,
  data: Dataset,
  cells: Float64Array,
): Promise<void> {
  const { world } = session;
  if (world.size === 1) return;
  if (cells.byteLength < minReducedBytes)
    return collective(world, 'host sums', (comm) => allReduceSums(world, comm, cells));
  const options: Vector = { at: cells.byteOffset, length: cells.length };
  const partitions = world.threads.reduce((sum, threads) => sum + threads, 0);
  const unsaved = { ...session, checkpointer: undefined, onEvent: () => undefined };
  await run(unsaved, hostSumsProgram, { data, options, partitions });
}
