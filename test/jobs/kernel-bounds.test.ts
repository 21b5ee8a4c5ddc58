// --check: a kernel that writes outside its own memory ends the run, and the message names the location, the distance,
// the worker and the clock. Correct programs have the same result with and without it.
import { appendFileSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { compileWith, userVariants } from '../../build/kernels/compile.mjs';
import { close, train as trainFiles } from '../../src/index.ts';
import { SystemError } from '../../src/base/errors.ts';
import type { TrainJob } from '../../src/jobs/job.ts';
import { trainJob } from '../../src/jobs/train/train.ts';
import { packageFolder } from '../helpers/command.ts';
import { some } from '../helpers/long.ts';
import { exampleData } from '../helpers/models.ts';
import { a9aJob, policies, simulate } from '../helpers/simulate.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-bounds-'));
test.after(() => rmSync(folder, { recursive: true }));
const data = join(folder, 'data.csv');
writeFileSync(data, '1,a\n2,b\n3,a\n4,b\n');

let programCount = 0;

/** A program whose worker 1 does something at clock 2, with a table of 2 × 3 and a buffer. */
function writeProgram(body: string, more = ''): string {
  const path = join(folder, `program-${programCount++}.mjs`);
  const text = `export const program = {
    name: 'own', start: () => undefined, clocks: () => 3,
    tables: () => [{ name: 'w', rows: 2, columns: 3 }],
    buffers: () => [{ name: 'b', bytes: 40 }],
    push(ctx) {
      const { kernels, scratch, arena } = ctx, w = ctx.table('w'), b = ctx.buffer('b');
      const delta = w.incRange(0, 1), rows = w.incRange(0, 2);
      arena.f32.fill(1, scratch.at / 4, scratch.at / 4 + 16);
      kernels.f32_axpy(3, 1, scratch.at, delta);
      if (ctx.worker === 1 && ctx.clock === 2) { ${body} }
    },
    ${more}
  };`;
  writeFileSync(path, text);
  return path;
}

const hooks = { onEvent: () => undefined, signal: new AbortController().signal };
const train = (job: Partial<TrainJob>) =>
  trainJob(a9aJob({ data: [data], threads: 2, check: true, ...job }), hooks);

async function captureFailure(run: Promise<unknown>): Promise<SystemError> {
  const error = await run.catch((thrown: unknown) => thrown);
  if (!(error instanceof SystemError)) throw new Error('no failure', { cause: error });
  assert.is(error.code, 'ERR_PROGRAM', error.message);
  return error;
}

const breaches: readonly (readonly [string, string])[] = [
  ['kernels.f32_scale(5, 2, delta)', '4 bytes behind the delta of table "w", row 0, which has 16'],
  ['kernels.f32_axpy(3, 1, scratch.at, delta - 8)', '8 bytes before the delta of table "w", row 0'],
  [
    'kernels.f32_axpy(4, 1, scratch.at, delta)',
    'between two rows of the delta of table "w", row 0: rows of 3 columns are 16 bytes apart, not 12',
  ],
  ['kernels.f32_scale(16, 2, rows)', '32 bytes behind the delta of table "w", rows 0 to 1'],
  ['kernels.f32_scale(9999, 2, rows)', 'at least 4096 bytes behind the delta of table "w", rows'],
  [
    "kernels.f32_scale(5, 2, ctx.array('f32', 3).byteOffset)",
    '8 bytes behind an array of ctx.array, which has 12 bytes',
  ],
  ['kernels.f32_scale(12, 2, b)', '8 bytes behind buffer "b", which has 40 bytes'],
  [
    'kernels.f32_scale(1, 2, scratch.at + scratch.bytes)',
    "4 bytes behind the thread's scratch memory",
  ],
  ['kernels.f32_scale(9, 2, w.at)', '4 bytes behind the rows of table "w" that a push reads'],
  [
    'kernels.f32_axpy(1, 1, scratch.at, w.at + 20)',
    'into row 1, column 1 of table "w", which a push',
  ],
];

for (const [body, words] of breaches) {
  test(`bounds: ${body} is reported`, async () => {
    const { message } = await captureFailure(train({ model: writeProgram(body), options: {} }));
    assert.match(message, `a kernel wrote ${words}`);
    assert.match(message, '(worker 1 at clock 2)', message);
  });
}

test('bounds: a write to the static data segment is reported', async () => {
  const body = 'kernels.f32_axpy(1, 1, scratch.at, 40_000)';
  const { message } = await captureFailure(train({ model: writeProgram(body), options: {} }));
  assert.match(message, "a kernel wrote to address 40002, which holds the kernels' constants");
  assert.match(message, '(worker 1 at clock 2)');
});

test('bounds: a failed assertion names its kernel', async () => {
  writeFileSync(join(folder, 'own.ts'), 'export function sample(n: i32): void { assert(n > 0); }');
  const asc = join(packageFolder, 'node_modules/assemblyscript/bin/asc.js');
  const output = join(folder, 'own.debug.wasm');
  await compileWith(asc, { source: 'own.ts', output, flags: userVariants.debug, cwd: folder });
  const model = writeProgram('ctx.userKernels.sample(0)');
  appendFileSync(model, "export const kernels = './own.wasm';");
  const { message } = await captureFailure(train({ model, options: {} }));
  assert.match(message, 'an assertion failed in the kernel sample (worker 1 at clock 2)');
});

test('bounds: a buffer overrun in schedule is reported', async () => {
  const more = `schedule: (ctx) => (ctx.clock < 2 ? [1] : undefined),
    pull: (ctx) => void ctx.kernels.f32_scale(11, 2, ctx.buffer('b')),`;
  const { message } = await captureFailure(train({ model: writeProgram('', more), options: {} }));
  assert.match(message, '4 bytes behind buffer "b"');
  assert.match(message, '(the scheduler at clock 0)');
});

test('bounds: simulations enable checking by default', async () => {
  const model = writeProgram('kernels.f32_scale(5, 2, delta)');
  const train = a9aJob({ model, options: {}, data: [data] });
  const run = simulate({ train, hosts: 2, policies: policies('bsp') });
  const { message } = await captureFailure(run);
  assert.match(message, '4 bytes behind the delta of table "w", row 0');
  assert.match(message, '(worker 0 of host 1 at clock 2)');
});

test('bounds: checking is available through the library', async () => {
  const model = writeProgram('kernels.f32_scale(5, 2, delta)');
  const run = { model, data, threads: 2 };
  const { message } = await captureFailure(trainFiles({ ...run, check: true }));
  assert.match(message, '4 bytes behind the delta of table "w", row 0');
  assert.is((await trainFiles(run)).clocks, 3);
  await close();
});

test('bounds: nothing is checked without --check', async () => {
  const model = writeProgram('kernels.f32_scale(5, 2, delta)');
  const done = await train({ model, options: {}, check: false });
  assert.is(done.clocks, 3);
});

test('bounds: an audit finds no violation in a checked run', async () => {
  const policy = { consistency: 'ssp', staleness: 1, audit: true } as const;
  assert.is((await train({ model: writeProgram(''), options: {}, ...policy })).clocks, 3);
});

const ratings = join(folder, 'ratings.csv');
const cells = Array.from({ length: 400 }, (_, i) => `${i % 23},${(i * 7) % 31},${1 + (i % 5)}\n`);
writeFileSync(ratings, `user,item,rating\n${cells.join('')}`);
const digits = [exampleData('digits.csv.gz')];

const validPrograms = [
  ['a program', { model: writeProgram(''), data: [data], options: {} }],
  ['mlr by sgd', { model: 'mlr', options: { solver: 'sgd' }, data: digits }],
  ['mlr', { model: 'mlr', options: {}, data: digits }],
  ['lasso', { model: 'lasso', options: {}, data: digits }],
  ['logistic', { model: 'logistic', options: {}, data: [exampleData('a9a.gz')] }],
  ['kmeans', { model: 'kmeans', options: {}, data: digits }],
  ['pca', { model: 'pca', options: {}, data: digits }],
  ['nmf', { model: 'nmf', options: {}, data: digits }],
  ['mf', { model: 'mf', options: {}, data: [ratings] }],
] as const;
for (const [name, job] of some(validPrograms, 4)) {
  test(`bounds: ${name} passes the check with an unchanged model`, async () => {
    const run = { ...job, consistency: 'bsp' as const, staleness: 0, maxIter: 2 };
    const [checked, free] = [await train(run), await train({ ...run, check: false })];
    assert.is(checked.modelHash, free.modelHash);
  });
}

test.run();
