// Sums a vector over all hosts between two runs, by an all-reduce. Unlike with a gather, the bytes that a host sends
// and receives do not grow with the number of hosts.
import type { Dataset } from '../../../engine/dataset/dataset.ts';
import { defineProgram } from '../../../engine/program/program.ts';
import { stepwise, type StepState } from '../../../engine/program/steps.ts';
import type { Session } from '../model.ts';
import { run } from '../run.ts';

/** `length` f64 cells at address `at`, which may differ from host to host. */
type Vector = { readonly at: number; readonly length: number };

export const hostSumsProgram = defineProgram<Vector, null, undefined, StepState<null, void>, void>({
  name: 'host-sums',
  tables: () => [],
  deltaBytes: () => 0,
  start: () => undefined,
  push({ options: { at, length }, hosts, worker, allReduce }) {
    const terms = hosts.some(({ first }) => first === worker) ? at : undefined;
    allReduce({ type: 'f64', length, terms, into: at, sparse: true });
  },
  ...stepwise<Vector, null, void>(function* ({ workers }) {
    yield Array.from({ length: workers }, () => null);
  }),
});

/** Replaces `cells`, which lie in the host's memory, by their sums over all hosts. All hosts must call it. */
export async function sumOverHosts(
  session: Session,
  data: Dataset,
  cells: Float64Array,
): Promise<void> {
  if (session.world.size === 1) return;
  const options: Vector = { at: cells.byteOffset, length: cells.length };
  const partitions = session.world.threads.reduce((sum, threads) => sum + threads, 0);
  const unsaved = { ...session, keeping: undefined, onEvent: () => undefined };
  await run(unsaved, hostSumsProgram, { data, options, partitions });
}
