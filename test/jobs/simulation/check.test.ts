// simulate --check: each kind of mistake in a program fails its own check, and only that one.
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { parseCommandLine } from '../../../src/apps/cli/arguments/parse.ts';
import { formatResult } from '../../../src/apps/cli/result.ts';
import { resultExitCode } from '../../../src/jobs/launcher/verdicts.ts';
import { runJob } from '../../../src/jobs/run-job.ts';
import { withFolder } from '../../helpers/command.ts';
import { linkPackage } from '../../helpers/platform.ts';
import { trainable } from '../../helpers/registry.ts';

const check = (code: string) =>
  withFolder(async (folder) => {
    mkdirSync(join(folder, 'node_modules'));
    linkPackage(join(folder, 'node_modules/perpetuum'));
    const [program, data] = [join(folder, 'program.mjs'), join(folder, 'data.csv')];
    writeFileSync(
      data,
      `x,y\n${Array.from({ length: 24 }, (_, i) => `${i % 7},${i / 8}\n`).join('')}`,
    );
    const names = 'createSchedule, defineProgram, defineSamples, post, stepwise, walkPasses';
    writeFileSync(program, `import { ${names} } from 'perpetuum';\n${code}`);
    const line = [
      'simulate',
      '--check',
      '--hosts',
      '2',
      '--',
      'train',
      program,
      data,
      '--label',
      'y',
    ];
    const { job } = parseCommandLine(line, trainable);
    const done = await runJob(job, {
      signal: new AbortController().signal,
      onEvent: () => undefined,
    });
    const { checks, schedules } = done.result;
    const failed = checks.filter(({ outcome }) => outcome === 'failed').map(({ name }) => name);
    assert.is(resultExitCode(done), Number(failed.length > 0));
    const byName = Object.fromEntries(checks.map((each) => [each.name, each]));
    return { ...byName, failed, schedules, text: formatResult(done, job) };
  });

/** In each pass, a worker updates its share of six rows in place. */
const rotation = ({
  top = '',
  rows = 'mine',
  value = 'pass',
  share = true,
  send = 'yield works',
}) => `${top}
  export const program = defineProgram({
    name: 'rotation', labels: 'number', start: () => undefined, pipeline: () => 1,
    tables: () => [{ name: 'h', rows: 6, columns: 2, access: 'owned' }],
    push(ctx, pass) {
      const table = ctx.table('h');
      const mine = [0, 1, 2, 3, 4, 5].filter((row) => (row + pass) % ctx.workers === ctx.worker);
      for (const row of ${rows}) {
        table.edit(row)[1] += 1 + ${value};
        for (let to = 0; ${share} && to < ctx.workers; to++) ctx.share('h', row * table.rowBytes, table.rowBytes, to);
      }
    },
    ...stepwise(function* (ctx) {
      yield* walkPasses(ctx, {
        *begin() { return { pass: 0 }; },
        *pass(state) {
          const works = Array(ctx.workers).fill(state.pass);
          ${send};
          return ++state.pass === 4;
        },
        checkpoint: () => ({ h: 96 }),
      });
    }),
  });`;

test('check: a right program passes', async () => {
  const { failed, resume, text } = await check(rotation({}));
  assert.equal(failed, []);
  assert.equal(resume, {
    name: 'resume',
    outcome: 'passed',
    message: 'the same result as without the kill at clock 2',
  });
  assert.match(text, /Schedules are not compared: its scheduler does not call createSchedule/);
});

test('check: a forgotten share fails on hosts, with the first row and its writer', async () => {
  const { threads, hosts } = await check(rotation({ share: false }));
  assert.is(threads.outcome, 'passed');
  assert.equal(hosts.difference, {
    table: 'h',
    row: 0,
    column: 1,
    expected: 10,
    actual: 4,
    differingRows: 6,
    rows: 6,
  });
  assert.match(
    hosts.message,
    /worker \d on host \d wrote row \d of table "h" in clock 0, and host \d never got it/,
  );
});

test('check: two workers that write one row are named, in a clock and in a pipeline', async () => {
  const { writes } = await check(rotation({ rows: 'pass === 2 ? [3] : mine' }));
  assert.is(writes.outcome, 'failed');
  assert.match(writes.message, /workers [01] and [01] both write row 3 of table "h" in clock 2/);
  const pipelined = await check(
    rotation({ send: 'yield* post(ctx, works); yield works.map((pass) => pass + 1)' }),
  );
  assert.match(pipelined.writes.message, /in clocks 0 and 1, which are in flight together/);
});

test('check: writes of one row that signals put in order are no overlap', async () => {
  const { failed } = await check(`export const program = defineProgram({
    name: 'chain', labels: 'number', start: () => undefined,
    tables: () => [{ name: 'h', rows: 1, columns: 1, access: 'owned' }],
    push(ctx) {
      const [cell, next] = [ctx.table('h').at / 4, ctx.worker + 1];
      const write = () => {
        ctx.arena.f32[cell] += 1 / ctx.workers;
        ctx.share('h', 0, 4, next % ctx.workers);
        if (next < ctx.workers) ctx.signal(next);
      };
      if (ctx.worker === 0) write();
      else ctx.afterSignal(write);
    },
    ...stepwise(function* (ctx) { yield Array(ctx.workers).fill(0); }),
  });`);
  assert.equal(failed, []);
});

test('check: a variable of the module does not survive the kill', async () => {
  const { failed, resume } = await check(
    rotation({ top: 'let calls = 0;', rows: '(calls++, mine)', value: 'calls' }),
  );
  assert.equal(failed, ['resume']);
  assert.match(resume.message, /table "h", row 0, column 1 is 10, but 14 without the kill/);
});

test('check: unseeded random numbers are told from other causes', async () => {
  const { threads } = await check(rotation({ value: 'Math.random()' }));
  assert.match(threads.message, /two runs on one thread differ too/);
});

test('check: a data-parallel program with batches is bit-identical, and resumes', async () => {
  const { failed, resume, text } = await check(`export const program = defineSamples({
    labels: 'number', maxIter: 4, batch: 2, tables: () => [{ name: 'w', rows: 1, columns: 1 }],
    push(ctx) { for (const { y } of ctx.rows()) ctx.table('w').inc(0, [(y - ctx.table('w').get(0)[0]) / 50]); },
  });`);
  assert.equal([failed, resume.outcome], [[], 'passed']);
  assert.not.match(text, /Schedules/);
});

test('check: the three schedules are compared by the updates that they need', async () => {
  // Only variable 19 of 20 matters, and each update halves its error.
  const { failed, schedules, text } = await check(`export const program = defineProgram({
    name: 'halving', labels: 'number', start: () => undefined, push: () => 0,
    tables: () => [{ name: 'w', rows: 1, columns: 1 }],
    ...stepwise(function* (ctx) {
      const schedule = createSchedule({ kind: 'static', variables: 20, phaseSize: 1, floor: 0 });
      for (let error = 1; error > 1e-4; ) {
        ctx.report({ objective: error });
        const { number, picked: [j] } = schedule.next(ctx.prng);
        schedule.done(number, Float64Array.of(j === 19 ? (error /= 2) : 0));
      }
      yield [0];
    }),
  });`);
  assert.equal(failed, []);
  const [random, cyclic, dynamic] = schedules.curves.map(({ reached }) => reached.updates);
  assert.equal([cyclic, dynamic], [10 * 20, 20 + 9]);
  assert.ok(random > dynamic);
  assert.match(text, /\|.*c.*\n[^]*\+-+\n[^]*d dynamic +29 /);
});

test('check: a built-in model and options without effect are refused', () => {
  const parse = (line: string) => () => parseCommandLine(line.split(' '), trainable);
  assert.throws(parse('simulate --check -- train mlr a'), /for a custom algorithm/);
  assert.throws(parse('simulate --check --predict -- train ./p.mjs a'), /--predict has no effect/);
  assert.throws(parse('simulate --check -- train ./p.mjs a --checkpoint c'), /--checkpoint has no/);
});

test.run();
