// For the tests of `defineCoordinates` and `defineRotation`.
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as assert from 'uvu/assert';
import { withFolder } from './command.ts';
import { linkPackage } from './platform.ts';
import { parseTrainJob, resumeTraining, takeAllCheckpoints, trainOnSite } from './resumed.ts';

/** Calls `action` with the path of a module whose program is `code`, and a path for its data. */
export const withProgramFiles = (
  code: string,
  action: (paths: { program: string; data: string }) => Promise<unknown>,
) =>
  withFolder(async (folder) => {
    mkdirSync(join(folder, 'node_modules'));
    linkPackage(join(folder, 'node_modules/perpetuum'));
    const program = join(folder, 'program.mjs');
    const imports = "import { defineCoordinates, defineRotation } from 'perpetuum';";
    writeFileSync(program, `${imports}\nexport const program = ${code};\n`);
    await action({ program, data: join(folder, 'data.txt') });
  });

/** Trains three epochs on one thread and on three hosts, and resumes on other hosts. Returns the result. */
export async function assertSameEverywhere(line: string) {
  const events: unknown[] = [];
  const alone = await trainOnSite(parseTrainJob(line), { threads: [1] }, () => ({
    onEvent: (event) => void events.push(event),
    checkpointer: {
      everyMs: Infinity,
      begin: () => ({ resume: undefined, keep: () => undefined }),
    },
  }));
  assert.not.match(JSON.stringify(events), 'checkpoints are not supported');
  const { done, states } = await takeAllCheckpoints(line, { threads: [1, 2, 1] });
  assert.is(states.length, 2);
  const results = [
    done,
    await resumeTraining(line, { threads: [2] }, states[0]!),
    // These are more workers than partitions.
    await resumeTraining(line, { threads: [9, 8] }, states[1]!),
  ];
  for (const { modelHash, objective, metrics } of results) {
    assert.is(modelHash, alone.modelHash);
    assert.equal([objective, metrics], [alone.objective, alone.metrics]);
  }
  return alone;
}

export async function catchError(action: () => unknown): Promise<Error & { code?: string }> {
  try {
    await action();
  } catch (error) {
    return error as Error;
  }
  throw new Error('no error was thrown');
}
