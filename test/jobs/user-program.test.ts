// Custom programs, trained as the command line trains them, on one host and on several.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { trainJob } from '../../src/jobs/train/train.ts';
import { createPolicy } from '../../src/engine/parameter-server/freshness.ts';
import { withFolder } from '../helpers/command.ts';
import { noFaults } from '../../src/engine/simulator/faults.ts';
import { a9aJob, trainSimulated } from '../helpers/simulate.ts';

const hosts = [[2], [1, 1], [1, 2, 1]];
const lines = (count: number, line: (i: number) => string) =>
  Array.from({ length: count }, (_, i) => `${line(i)}\n`).join('');

/** Loops over the blocks of the data as they did before programs had rows of their own. */
const loops = {
  samples: 'block.rows, (i) => ctx.arena.i32[block.target / 4 + i] + 2',
  ratings: 'block.count, (i) => ctx.arena.f32[block.value / 4 + i]',
  corpus: 'block.documents, (i) => ctx.arena.i32[block.rowStart / 4 + i + 1] + 1',
};
const earlier = (input: keyof typeof loops) => `
  export const input = '${input}';
  export const program = {
    name: 'earlier',
    tables: () => [{ name: 'seen', rows: 1, columns: 2, type: 'i32' }],
    clocks: () => 3,
    start: () => undefined,
    push(ctx, { partition, clock }) {
      const [rows, sum] = ctx.table('seen').get(0);
      if (partition === 0) ctx.report({ objective: 0, rows, sum });
      const visit = (count, value) => {
        const part = partition * 2 + clock;
        const at = (p) => Math.floor((count * p) / (ctx.partitions * 2));
        for (let i = at(part); i < at(part + 1); i++) ctx.table('seen').inc(0, [1, value(i)]);
      };
      if (clock < 2) for (const block of ctx.data.blocks) visit(${loops[input]});
    },
  };`;

const data = {
  samples: lines(300, (i) => `${i % 3} 1:${i}`),
  ratings: lines(300, (i) => `${i % 7} ${i % 11} ${1 + (i % 5)}`),
  corpus: lines(300, (i) => `0 ${1 + (i % 4)}:${1 + (i % 3)}`),
};

for (const input of ['samples', 'ratings', 'corpus'] as const) {
  test(`a program that loops over the blocks of ${input} visits all rows on any hosts`, () =>
    withFolder(async (folder) => {
      const [model, file] = [join(folder, 'earlier.mjs'), join(folder, 'data.txt')];
      writeFileSync(model, earlier(input));
      writeFileSync(file, data[input]);
      const job = a9aJob({ model, data: [file], options: {}, ...createPolicy('bsp') });
      const seen = [];
      for (const threads of hosts) {
        const { done } = await trainSimulated(job, threads, noFaults);
        assert.is(done.metrics['rows'], 300, `${threads.length} hosts`);
        seen.push(done.metrics['sum']);
      }
      assert.equal(seen, Array(3).fill(seen[0]));
    }));
}

/** Visits its own rows in three clocks a pass, two passes; reports their sum. */
const own = {
  samples: 'ctx.rows()) add(row.x[0], row.y)',
  ratings: 'ctx.ratings()) add(row.rating, row.user + row.item)',
  corpus: 'ctx.documents()) add(row.words[0], row.counts[0])',
};
const ownRows = (input: keyof typeof own) => `
  export const input = '${input}';
  export const program = {
    name: 'own',
    sharded: true,
    tables: () => [{ name: 'seen', rows: 1, columns: 3, type: 'i32' }],
    clocks: () => 7,
    passClocks: () => 3,
    start: () => undefined,
    push(ctx, { partition, clock }) {
      const [rows, one, other] = ctx.table('seen').get(0);
      if (partition === 0) ctx.report({ objective: 0, rows, one, other });
      const add = (a, b) => ctx.table('seen').inc(0, [1, a, b]);
      if (clock < 6) for (const row of ${own[input]};
    },
  };`;
const expectedSum = (of: (i: number) => number) =>
  2 * Array.from({ length: 300 }, (_, i) => of(i)).reduce((sum, value) => sum + value, 0);
const sums = {
  samples: [(i: number) => i, (i: number) => i % 3],
  ratings: [(i: number) => 1 + (i % 5), (i: number) => (i % 7) + (i % 11)],
  corpus: [(i: number) => i % 4, (i: number) => 1 + (i % 3)],
};

for (const input of ['samples', 'ratings', 'corpus'] as const) {
  test(`local rows of ${input} are visited once per pass for any host and clock count`, () =>
    withFolder(async (folder) => {
      const [model, file] = [join(folder, 'own.mjs'), join(folder, 'data.txt')];
      writeFileSync(model, ownRows(input));
      writeFileSync(file, data[input]);
      const job = a9aJob({ model, data: [file], options: {}, ...createPolicy('bsp') });
      const wanted = [600, ...sums[input].map(expectedSum)];
      for (const threads of hosts) {
        const { rows, one, other } = (await trainSimulated(job, threads, noFaults)).done.metrics;
        assert.equal([rows, one, other], wanted, `${threads.length} hosts`);
      }
    }));
}

test('a schedule that strides over rows covers all of them on any number of hosts', () =>
  withFolder(async (folder) => {
    const [model, file] = [join(folder, 'strides.mjs'), join(folder, 'data.txt')];
    writeFileSync(
      model,
      `export const program = {
        name: 'strides',
        tables: () => [{ name: 'seen', rows: 1, columns: 1, type: 'i32' }],
        start({ arena, data, worker, workers }) {
          let sum = 0;
          for (const { rows, value } of data.blocks) {
            for (let i = worker; i < rows; i += workers) sum += arena.f32[value / 4 + i];
          }
          return sum;
        },
        push: ({ state }) => state,
        schedule: ({ clock, workers }) => (clock === 0 ? Array(workers).fill(0) : undefined),
        pull: (ctx, sums) => ctx.report({ objective: sums.reduce((a, b) => a + b) }),
      };`,
    );
    writeFileSync(file, data.samples);
    const job = a9aJob({ model, data: [file], options: {} });
    for (const threads of hosts) {
      const { done } = await trainSimulated(job, threads, noFaults);
      assert.is(done.objective, (300 * 299) / 2, `${threads.length} hosts`);
    }
  }));

test('messages larger than the ring buffer arrive intact across threads and hosts', () =>
  withFolder(async (folder) => {
    const [model, file] = [join(folder, 'long.mjs'), join(folder, 'data.txt')];
    writeFileSync(
      model,
      `const numbers = (count) => Float64Array.from({ length: count }, (_, i) => i);
      const sumOf = (list) => list.reduce((a, b) => a + b, 0);
      export const program = {
        name: 'long',
        tables: () => [{ name: 'unused', rows: 1, columns: 1, type: 'i32' }],
        start: () => undefined,
        push: (ctx, work) => ({ sum: sumOf(work), back: numbers(30_000) }),
        schedule: ({ clock, workers }) =>
          clock < 2 ? Array(workers).fill(numbers(40_000)) : undefined,
        pull: (ctx, partials) => ctx.report({
          objective: partials.filter(({ sum, back }) => sum === 799980000 && sumOf(back) === 449985000).length,
        }),
      };`,
    );
    writeFileSync(file, data.samples);
    const job = a9aJob({ model, data: [file], options: {}, threads: 2 });
    const hooks = { onEvent: () => undefined, signal: new AbortController().signal };
    assert.is((await trainJob(job, hooks)).objective, 2, 'threads');
    for (const threads of hosts) {
      const { done } = await trainSimulated(job, threads, noFaults);
      assert.is(
        done.objective,
        threads.reduce((a, b) => a + b),
        `${threads.length} hosts`,
      );
    }
  }));

const callsKernel = `
  export const program = {
    name: 'axpy',
    tables: () => [{ name: 'w', rows: 1, columns: 1 }],
    clocks: () => 2,
    start: () => undefined,
    push(ctx, { partition }) {
      const [x, y] = [ctx.array('f64', 1).fill(7), ctx.array('f64', 1)];
      ctx.kernels.f64_axpy(1, 3, x.byteOffset, y.byteOffset);
      if (Object.keys(ctx.kernels).length !== 18) throw new Error('it sees internal kernels');
      if (partition === 0) ctx.report({ objective: 0, mean: ctx.table('w').get(0)[0] / ctx.partitions });
      ctx.table('w').inc(0, [y[0]]);
    },
  };`;

test('a program calls a stable kernel on simulated hosts, under --check and in a profile', () =>
  withFolder(async (folder) => {
    const [model, file] = [join(folder, 'axpy.mjs'), join(folder, 'data.txt')];
    writeFileSync(model, callsKernel);
    writeFileSync(file, data.samples);
    const job = a9aJob({ model, data: [file], options: {}, threads: 2, ...createPolicy('bsp') });
    assert.is((await trainSimulated(job, [1, 2], noFaults)).done.metrics['mean'], 21);
    const profiled: string[] = [];
    const { metrics } = await trainJob(
      { ...job, check: true, profiled: true },
      {
        signal: new AbortController().signal,
        onEvent(event) {
          if (event.kind === 'profile') profiled.push(...event.kernels.map(({ name }) => name));
        },
      },
    );
    assert.is(metrics['mean'], 21);
    assert.ok(profiled.includes('f64_axpy'));
  }));

test.run();
