// Planning a run: large tables are cleared and filled in steps, so that the thread that does it goes on answering.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { SystemError } from '../../../src/base/errors.ts';
import { runToCompletion } from '../../../src/base/steps.ts';
import { createMemory, openArena } from '../../../src/engine/memory/arena.ts';
import { planLayout } from '../../../src/engine/memory/layout.ts';
import { defineProgram } from '../../../src/engine/program/program.ts';
import { planRun } from '../../../src/engine/runtime/planner.ts';
import { request } from '../../helpers/hosts.ts';

const MiB = 2 ** 20;
const rows = 100_000;

/** Plans a run in memory that was used before; returns the work of each step. */
function plannedSteps() {
  const layout = planLayout(3, 256 * MiB);
  const arena = openArena(createMemory(layout.bytes), layout, true);
  const at = arena.allocate(200 * MiB);
  arena.u8.fill(1, at, at + 200 * MiB);
  arena.release(at);
  let work = { bytes: 0, rows: 0 };
  const watched: typeof arena = {
    ...arena,
    clear(from, bytes) {
      work.bytes += bytes;
      arena.clear(from, bytes);
    },
  };
  const program = defineProgram({
    name: 'large',
    tables: () => [
      { name: 'zeros', rows, columns: 256 },
      {
        name: 'first',
        rows,
        columns: 1,
        initial(row) {
          work.rows += 1;
          return [row];
        },
      },
    ],
    clocks: () => 1,
    deltaBytes: () => 0,
    start: () => undefined,
    push: () => undefined,
  });
  const steps = planRun(watched, program, request('none', {}), 1);
  const works: (typeof work)[] = [];
  for (;;) {
    const { value: plan, done } = steps.next();
    works.push(work);
    work = { bytes: 0, rows: 0 };
    if (done === true) return { arena, plan, works };
  }
}

test('planning: a step clears 16 MiB or fills 256 rows at most, whatever the size of the tables', () => {
  const { arena, plan, works } = plannedSteps();
  for (const { bytes, rows: filled } of works) {
    assert.ok(bytes <= 16 * MiB, `${bytes} bytes in one step`);
    assert.ok(filled <= 256, `${filled} rows in one step`);
  }
  const [zeros, first] = plan.tables;
  const all = arena.f32.subarray(zeros!.at / 4, zeros!.at / 4 + rows * 256);
  assert.ok(
    all.every((value) => value === 0),
    'zeros where there was something else',
  );
  assert.is(arena.f32[first!.at / 4 + (rows - 1) * 4], rows - 1);
});

test('planning: a NaN buffer size fails with ERR_PROGRAM', () => {
  const layout = planLayout(3, 64 * MiB);
  const arena = openArena(createMemory(layout.bytes), layout, true);
  for (const size of ['deltaBytes', 'scratchBytes']) {
    const program = defineProgram({
      name: 'own',
      tables: () => [],
      clocks: () => 1,
      start: () => undefined,
      push: () => undefined,
      [size]: () => NaN,
    });
    const plan = () => runToCompletion(planRun(arena, program, request('none', {}), 1));
    const isExpectedError = (error: SystemError) =>
      error.code === 'ERR_PROGRAM' && error.message.includes(`${size} must be a number of bytes`);
    assert.throws(plan, isExpectedError);
  }
});

test.run();
