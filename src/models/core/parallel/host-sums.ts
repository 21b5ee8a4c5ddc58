// Sums a vector over all hosts between two runs. A long one is all-reduced, so that the bytes that a host sends and
// receives do not grow with the number of hosts.
import { collective } from '../../../base/collective.ts';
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

/** For a shorter vector, starting a run takes longer than sending the vector to every host. */
const minReducedBytes = 256 * 1024;

/** Gathers the vectors of all hosts, and adds them up in rank order. */
async function gatherAndSum({ world }: Session, cells: Float64Array): Promise<void> {
  const local = new Uint8Array(cells.slice().buffer);
  const messages = await collective(world, 'host sums', (comm) => comm.gather(local));
  cells.fill(0);
  for (const message of messages) {
    const terms = new Float64Array(message.slice().buffer); // a copy is aligned
    terms.forEach((term, i) => (cells[i]! += term));
  }
}

/** Replaces `cells`, which lie in the host's memory, by their sums over all hosts. All hosts must call it. */
export async function sumOverHosts(
  session: Session,
  data: Dataset,
  cells: Float64Array,
): Promise<void> {
  if (session.world.size === 1) return;
  if (cells.byteLength < minReducedBytes) return gatherAndSum(session, cells);
  const options: Vector = { at: cells.byteOffset, length: cells.length };
  const partitions = session.world.threads.reduce((sum, threads) => sum + threads, 0);
  const unsaved = { ...session, checkpointer: undefined, onEvent: () => undefined };
  await run(unsaved, hostSumsProgram, { data, options, partitions });
}
