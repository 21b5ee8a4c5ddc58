// Evaluates the program's own objective on the model snapshots that an observer took during a simulated run. The hosts
// compute it after the run.
import { SystemError } from '../../base/errors.ts';
import type { HostRun } from './job-hosts.ts';
import type { Observation } from './observer.ts';
import type { RunResult } from '../supervisor/host.ts';
import { nextTurn } from '../../base/next-turn.ts';

/** The objective of the global model at a moment of a run. */
export type ObjectivePoint = {
  readonly seconds: number;
  /** Minimum and mean, over all workers, of the number of finished clocks. */
  readonly clocks: number;
  readonly clocksMean: number;
  readonly objective: number;
};

/** The objective at one observation; all hosts compute it together, rank 0 reports it. */
async function computeObjective(
  runs: readonly HostRun[],
  results: readonly RunResult[],
  { tables }: Observation,
): Promise<number> {
  const all = runs.map(async ({ arena, hooks }, rank) => {
    const mark = arena.mark();
    const copies = (results[rank]?.plan.tables ?? []).slice(0, tables.length).map((table, i) => {
      const rows = tables[i] ?? new Uint8Array(0);
      const at = arena.allocate(rows.length);
      arena.u8.set(rows, at);
      return { ...table, at };
    });
    const objective = await hooks.objective?.(copies);
    arena.release(mark);
    return objective;
  });
  return (await Promise.all(all))[0] ?? NaN;
}

/** True if the model is the same in both observations. */
const isSame = (before: Observation | undefined, { tables }: Observation) =>
  before !== undefined && tables.every((rows, i) => Buffer.compare(rows, before.tables[i]!) === 0);

/** Evaluates the observations of a finished run; empty if its program has no objective. */
export async function evaluateObservations(
  runs: readonly HostRun[],
  results: readonly RunResult[],
  { observations, signal }: { observations: readonly Observation[]; signal: AbortSignal },
): Promise<readonly ObjectivePoint[]> {
  const points: ObjectivePoint[] = [];
  let before: Observation | undefined;
  let objective = NaN;
  if (runs.some(({ hooks }) => hooks.objective === undefined)) return points;
  for (const observation of observations) {
    if (!isSame(before, observation))
      objective = await computeObjective(runs, results, observation);
    before = observation;
    const { atMs, clock: clocks, clockMean: clocksMean } = observation;
    // A program that does not sum up a loss has no objective.
    if (Number.isFinite(objective)) {
      points.push({ seconds: atMs / 1000, clocks, clocksMean, objective });
    }
    await nextTurn();
    if (signal.aborted) throw new SystemError('ERR_ABORTED', 'the simulation was stopped');
  }
  return points;
}
