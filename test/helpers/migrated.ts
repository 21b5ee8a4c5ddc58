// Checks of a training that resumes the checkpoint of a removed solver (src/models/linear/solvers/migrate.ts).
import * as assert from 'uvu/assert';
import type { Snapshot } from '../../src/engine/program/passes.ts';
import { readStates } from '../../src/jobs/checkpoint/files.ts';
import type { JobEvent, TrainDone } from '../../src/jobs/job.ts';
import { legacyReaders } from '../../src/models/linear/solvers/migration/layouts.ts';

/** The state of the first run in a folder, if a removed solver wrote it. */
export async function findLegacyState(folder: string) {
  const hooks = { onSkip: () => undefined, replace: () => Promise.resolve(false) };
  const [first] = await readStates(folder, hooks);
  return first!.program in legacyReaders ? first!.kept : undefined;
}

type Resumed = { readonly done: TrainDone; readonly events: readonly JobEvent[] };

/** The stored states are within this factor of the optimum. Weights of 0 are at 1.8 times the optimum or more. */
const maxStartRatio = 1.2;

/** `objective`: that of the uninterrupted training. `problems`: one-vs-rest classes, which report one at a time. */
export function checkMigration(
  { pass, state }: Snapshot,
  { done, events }: Resumed,
  { objective, problems = 1 }: { readonly objective: number; readonly problems?: number },
): void {
  const reports = events.flatMap((event) => (event.kind === 'progress' ? [event.values] : []));
  const { iteration: firstPass = 0, objective: start = NaN } = reports[0]!;
  assert.ok(firstPass >= pass!, `continues at pass ${firstPass}; the state has ${pass}`);
  // Along a path the objective falls with λ.
  const { found = [] } = state as { found?: { objective: number }[] };
  const limit = found.at(-1)?.objective ?? (maxStartRatio * objective) / problems;
  assert.ok(start <= limit, `starts at the objective ${start}, above ${limit}`);
  // Weights are rounded to f32.
  const tolerance = Math.max(done.tol!, 2 ** -23);
  const error = Math.abs(done.objective / objective - 1);
  assert.ok(error <= tolerance, `objective ${done.objective}; uninterrupted ${objective}`);
}

/** SGD has no tolerance, so the result is compared with today's uninterrupted one. The stored runs have 6 epochs. */
export function checkFmMigration({ done, events }: Resumed, { objective }: TrainDone): void {
  const passes = events.flatMap((event) =>
    event.kind === 'progress' ? [event.values.iteration!] : [],
  );
  assert.ok(done.clocks > 0 && done.nIter === 6, `${done.nIter} epochs`);
  assert.ok(passes.length < 6, `reported the epochs ${passes.join()}`);
  const error = Math.abs(done.objective / objective - 1);
  assert.ok(error <= 0.03, `objective ${done.objective}; uninterrupted ${objective}`);
}
