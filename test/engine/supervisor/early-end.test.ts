// Requests to end a job early, over the several runs that a training may take.
import { mock } from 'node:test';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { limits } from '../../../src/base/limits.ts';
import { earlyEndCodes } from '../../../src/base/signals.ts';
import { defineProgram } from '../../../src/engine/program/program.ts';
import { EarlyEndTracker } from '../../../src/engine/supervisor/early-end.ts';
import type { Control } from '../../../src/engine/parameter-server/control.ts';
import { request } from '../../helpers/hosts.ts';

const program = defineProgram({
  name: 'passes',
  tables: () => [],
  clocks: () => 100,
  passClocks: () => 1,
  start: () => undefined,
  push: () => undefined,
});
const runRequest = request('none', {}, {});

/** Counts the requests that reach the words that workers read. Runs notice a request unless `seen.isMissed` is set. */
function createEndingFixture() {
  const seen = { asked: 0, isMissed: false };
  const control = {
    askEnd: () => void (seen.asked += 1),
    endAsked: () => (seen.asked > 0 ? earlyEndCodes.SIGTERM : 0),
    endedEarly: () => seen.asked > 0 && !seen.isMissed,
  };
  return { seen, ending: new EarlyEndTracker(control as unknown as Control) };
}

test.before(() => mock.timers.enable({ apis: ['setTimeout'] }));
test.after(() => mock.timers.reset());

test('early end: the next run gets a grace period before it is asked to stop', () => {
  const { seen, ending } = createEndingFixture();
  ending.begin(program, runRequest);
  assert.is(ending.request('SIGTERM'), undefined);
  assert.is(seen.asked, 1);
  ending.end(true);
  ending.begin(program, runRequest);
  mock.timers.tick(limits.lastRunMs - 1);
  assert.is(seen.asked, 1);
  mock.timers.tick(1);
  assert.is(seen.asked, 2);
});

test('early end: a request between two short runs is repeated until a run notices it', () => {
  const { seen, ending } = createEndingFixture();
  ending.begin(program, runRequest);
  ending.end(true);
  assert.is(ending.request('SIGTERM'), undefined);
  for (const [i, isMissed] of [true, true, false].entries()) {
    assert.is(ending.reason, undefined);
    seen.isMissed = isMissed;
    ending.begin(program, runRequest);
    assert.is(seen.asked, i + 1);
    ending.end(true);
  }
  assert.is(ending.reason, 'SIGTERM');
});

test('early end: evaluation runs after training are not cut short', () => {
  const { seen, ending } = createEndingFixture();
  ending.begin(program, runRequest);
  ending.request('deadline');
  ending.end(true);
  ending.markTrained();
  ending.begin(program, runRequest);
  mock.timers.tick(limits.lastRunMs);
  assert.is(seen.asked, 1);
});

test('early end: a request that arrives during a fold of the evaluation does not cut it short', () => {
  const { seen, ending } = createEndingFixture();
  ending.begin(program, runRequest);
  ending.end(true);
  ending.markTrained();
  ending.begin(program, runRequest);
  assert.is(ending.request('SIGTERM'), undefined);
  // The fold goes on after a checkpoint.
  ending.end(true);
  ending.begin(program, { ...runRequest, goesOn: true });
  assert.is(seen.asked, 0);
});

test.run();
