// For any failure of a program, its run ends soon, with an exit code and a message that names the thread and the
// clock; no thread is left.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { SystemError, type ErrorCode } from '../../../src/base/errors.ts';
import type { RunRequest } from '../../../src/engine/runtime/plan.ts';
import type { RunHooks } from '../../../src/engine/supervisor/host.ts';
import { importProgram, request, withHost } from '../../helpers/hosts.ts';
import { longTest, some } from '../../helpers/long.ts';

/** Far longer than a run needs on a busy machine, but not endless. */
const endMsMax = 8000;

/** Message ports of threads that this process still has. */
const portsOpen = () =>
  process.getActiveResourcesInfo().filter((name) => /MessagePort|Worker/.test(name)).length;

/** Runs to the failure that must come; checks that it came in time and left nothing behind. */
async function runToFailure(
  module: string,
  options: unknown,
  more: Partial<RunRequest> & { pushTimeoutMs?: number; hooks?: RunHooks } = {},
): Promise<SystemError> {
  const { pushTimeoutMs = 5000, hooks, ...run } = more;
  const program = await importProgram(run.program === undefined ? module : 'failing-program');
  const startMs = performance.now();
  let found: unknown;
  await withHost(
    2,
    async (host) => {
      const wanted = request(module, options, { partitions: 2, ...run });
      found = await host.run(program, wanted, hooks).catch((error: unknown) => error);
    },
    pushTimeoutMs,
  );
  const passedMs = performance.now() - startMs;
  assert.ok(passedMs < endMsMax, `ended after ${Math.round(passedMs)} ms`);
  assert.is(portsOpen(), 0, 'no thread is left');
  if (!(found instanceof SystemError)) throw new Error('no failure with a code', { cause: found });
  return found;
}

function hasWords(error: SystemError, code: ErrorCode, ...words: (string | RegExp)[]): void {
  assert.is(error.code, code, error.message);
  for (const word of words) assert.match(error.message, word, error.message);
}

const location = 'worker 1 at clock 2';
const failures: readonly (readonly [string, ErrorCode, ...(string | RegExp)[]])[] = [
  ['push', 'ERR_PROGRAM', 'push went wrong', location],
  ['text', 'ERR_PROGRAM', 'only a text', location],
  ['start', 'ERR_PROGRAM', 'start went wrong', 'worker 1 at clock 0'],
  ['reads', 'ERR_PROGRAM', 'reads went wrong', location],
  ['readsNone', 'ERR_PROGRAM', 'table "declared" has access "rows"', location],
  [
    'readsRow',
    'ERR_PROGRAM',
    'table "declared" has rows 0 to 49, reads() declares 1000000',
    location,
  ],
  ['tables', 'ERR_PROGRAM', 'tables went wrong', 'tables of program "failing"'],
  ['columns', 'ERR_CONFIG', 'table "dense": columns must be at most'],
  ['exit', 'ERR_PROGRAM', /worker 1 .*exited with code 3 at clock 2/],
  ['late', 'ERR_PROGRAM', /worker 1 .*at clock \d: later went wrong/],
  ['gather', 'ERR_PROGRAM', 'out of bounds', location],
  ['repack', 'ERR_PROGRAM', 'out of bounds', location],
  ['tableName', 'ERR_PROGRAM', 'no table "wieghts"', 'declares dense, sparse', location],
  ['bufferName', 'ERR_PROGRAM', 'no buffer "lost"', location],
  ['getRow', 'ERR_PROGRAM', 'table "dense" has rows 0 to 4, got 5', location],
  ['getDeclared', 'ERR_PROGRAM', 'table "declared"', 'gives a push 2 rows, get names 2', location],
  ['getNone', 'ERR_PROGRAM', 'table "writeOnly"', 'gives a push 0 rows', location],
  ['incRow', 'ERR_PROGRAM', 'table "dense" has rows 0 to 4, got -1', location],
  ['incLength', 'ERR_PROGRAM', 'table "dense" has 3 columns, inc gives 2', location],
  ['incColumn', 'ERR_PROGRAM', 'table "sparse" has 100 columns, inc names column 100', location],
  ['incValues', 'ERR_PROGRAM', 'table "sparse"', 'values for 1', location],
  ['incRange', 'ERR_PROGRAM', 'table "dense" has rows 0 to 4, inc names 4 (2 rows)', location],
  ['incRows', 'ERR_PROGRAM', 'table "dense" has rows 0 to 4, inc names 5', location],
  ['incCount', 'ERR_PROGRAM', 'table "dense"', 'inc gives -1', location],
  ['log', 'ERR_LIMIT', /at most \d+ bytes of deltas, table "dense"/, 'deltaBytes', location],
  [
    'nan',
    'ERR_NOT_FINITE',
    'table "dense", row 3: the update is not finite',
    'step size',
    location,
  ],
  ['infinite', 'ERR_NOT_FINITE', 'table "sparse", row 4: the update', location],
  ['overflow', 'ERR_NOT_FINITE', 'table "dense", row 2, clock 2'],
  ['allocate', 'ERR_LIMIT', 'memory is full', location],
  ['report', 'ERR_LIMIT', 'a message is at most', location],
];

for (const [way, code, ...words] of some(failures, 6)) {
  test(`failing program: case ${way} fails with ${code}`, async () => {
    hasWords(await runToFailure('failing-program', { way }), code, ...words);
  });
}

for (const [consistency, way, code, words] of [
  ['ssp', 'push', 'ERR_PROGRAM', 'push went wrong (worker 1 at clock 2)'],
  ['ssp', 'nan', 'ERR_NOT_FINITE', 'table "dense", row 3: the update'],
  ['async', 'exit', 'ERR_PROGRAM', 'exited with code 3 at clock 2'],
] as const) {
  test(`failing program: case ${way} fails with ${code} under ${consistency}`, async () => {
    const policy = { consistency, staleness: 1 };
    hasWords(await runToFailure('failing-program', { way }, { policy }), code, words);
  });
}

for (const [way, ...words] of [
  ['loop', 'worker 1 has been pushing at clock 2'],
  ['startLoop', 'worker 1 has been starting at clock 0'],
] as const) {
  test(`failing program: an endless ${way} fails with ERR_TIMEOUT`, async () => {
    const error = await runToFailure('failing-program', { way }, { pushTimeoutMs: 2000 });
    const line = /\nat .*failing-program\.ts:\d+:\d+/;
    hasWords(error, 'ERR_TIMEOUT', ...words, /for \d+ ms/, line);
  });
}

longTest(
  'failing program: a module that never finishes loading fails with ERR_TIMEOUT',
  async () => {
    const url = new URL('./endless-import.js', import.meta.url).href;
    const run = { program: { url }, pushTimeoutMs: 2000 };
    const error = await runToFailure('endless-import', { way: 'none' }, run);
    hasWords(error, 'ERR_TIMEOUT', /worker \d has been starting at clock 0/);
  },
);

for (const [what, file, code, word] of [
  ['without a program export', 'no-program.js', 'ERR_CONFIG', 'must export `program`'],
  ['that does not exist', 'not-there.js', 'ERR_PROGRAM', 'not-there.js'],
] as const) {
  test(`failing program: a module ${what} fails with ${code}`, async () => {
    const url = new URL(`./${file}`, import.meta.url).href;
    const error = await runToFailure('failing-program', { way: 'none' }, { program: { url } });
    hasWords(error, code, word, /worker \d at clock 0/);
  });
}

const scheduling: readonly (readonly [string, ErrorCode, ...string[]])[] = [
  ['startSchedule', 'ERR_PROGRAM', 'startSchedule went wrong (the scheduler at clock 0)'],
  ['schedule', 'ERR_PROGRAM', 'schedule went wrong (the scheduler at clock 2)'],
  ['pull', 'ERR_PROGRAM', 'pull went wrong (the scheduler at clock 2)'],
  ['push', 'ERR_PROGRAM', 'push went wrong (worker 1 at clock 2)'],
  ['partial', 'ERR_PROGRAM', 'Function', 'worker 1 at clock 2'],
  ['nan', 'ERR_NOT_FINITE', 'table "sum", row 1: the update is not finite'],
  ['works', 'ERR_PROGRAM', 'at most 2, got 3 (the scheduler at clock 2)'],
  ['scheduleExit', 'ERR_PROGRAM', 'the scheduler exited with code 4 at clock 2'],
];
for (const [way, code, ...words] of some(scheduling, 3)) {
  test(`failing schedule: case ${way} fails with ${code}`, async () => {
    hasWords(await runToFailure('failing-schedule', { way }), code, ...words);
  });
}

test('failing schedule: an endless schedule fails with ERR_TIMEOUT', async () => {
  const way = 'scheduleLoop';
  const error = await runToFailure('failing-schedule', { way }, { pushTimeoutMs: 2000 });
  hasWords(error, 'ERR_TIMEOUT', 'the scheduler has been scheduling at clock 2');
});

test.run();
