// A host without worker threads honors stop requests from the moment it starts.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createMemory } from '../../../src/engine/memory/arena.ts';
import { defineProgram } from '../../../src/engine/program/program.ts';
import { createInlineHost } from '../../../src/jobs/host/inline-host.ts';
import { request } from '../../helpers/hosts.ts';

/** Runs 100 passes of one clock each; `planning` is called while the tables get their first values. */
function startRun(planning: () => void) {
  const host = createInlineHost(
    { threads: 1, loaders: 1, variant: 'release' },
    createMemory(64 * 2 ** 20),
  );
  const program = defineProgram({
    name: 'passes',
    tables: () => [
      {
        name: 'sum',
        rows: 1,
        columns: 1,
        initial() {
          planning();
          return [0];
        },
      },
    ],
    clocks: () => 100,
    passClocks: () => 1,
    start: () => undefined,
    push: () => undefined,
  });
  return { host, run: (goesOn: boolean) => host.run(program, request('none', {}, { goesOn })) };
}

test('threadless host: honors a stop request made during planning', async () => {
  const { host, run } = startRun(() => host.endEarly?.('deadline'));
  const { clocks } = await run(false);
  assert.ok(clocks < 100, `${clocks} clocks`);
  assert.is(host.endedBy, 'deadline');
});

test('threadless host: a stop request during a checkpoint ends the next run', async () => {
  const { host, run } = startRun(() => undefined);
  host.endEarly?.('SIGTERM');
  const { clocks } = await run(true);
  assert.ok(clocks < 100, `${clocks} clocks`);
  assert.is(host.endedBy, 'SIGTERM');
});

test.run();
