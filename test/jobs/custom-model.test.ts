// Programs in the short form: trained on any hosts, scored, saved and loaded as models of the library.
import { mkdirSync, readFileSync, renameSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { defineProgram } from '../../src/index.ts';
import type { TrainJob } from '../../src/jobs/job.ts';
import { noFaults } from '../../src/engine/simulator/faults.ts';
import { createPolicy } from '../../src/engine/parameter-server/freshness.ts';
import { lastEvent, packageFolder, perpetuum, withFolder } from '../helpers/command.ts';
import { longTest, some } from '../helpers/long.ts';
import { a9aJob, trainSimulated } from '../helpers/simulate.ts';

const lines = (count: number, line: (i: number) => string) =>
  Array.from({ length: count }, (_, i) => `${line(i)}\n`).join('');

/** Least squares by gradient steps; a batch makes several clocks of a pass. */
const line = `import { defineSamples } from 'perpetuum';
export const program = defineSamples({
  labels: 'number',
  options: { rate: { default: 0.9, help: 'size of a step', minimum: 0 } },
  batch: 5,
  tables: ({ data }) => [{ name: 'w', rows: 1, columns: data.columns, initial: () => [1, 1] }],
  push(ctx) {
    const w = ctx.table('w').get(0);
    const step = new Float32Array(w.length);
    let loss = 0;
    for (const row of ctx.rows()) {
      const error = row.y - row.dot(w);
      row.addTo(step, (ctx.options.rate * error) / 100);
      loss += error * error;
    }
    ctx.table('w').inc(0, step);
    ctx.sum({ loss, rows: ctx.rows().count });
  },
  stop: (now) => now.loss < 0.05,
  predict: ({ w }, row) => row.dot(w[0]),
});`;
const onLine = lines(
  200,
  (i) => `${(2 * (i % 7)) / 7 - (i % 5) / 5} 1:${(i % 7) / 7} 2:${(i % 5) / 5}`,
);

/** The same line by Newton steps, with a schedule of its own. */
const newton = `import { defineProgram, stepwise } from 'perpetuum';
const add = (lists) => lists.reduce((a, b) => a.map((value, i) => value + b[i]));
export const program = defineProgram({
  name: 'newton',
  sharded: true,
  labels: 'number',
  maxIter: 2,
  options: { ridge: { default: 0, help: 'weight of the penalty' } },
  tables: ({ data }) => [{ name: 'w', rows: 1, columns: data.columns }],
  start: () => undefined,
  push: (ctx) =>
    ctx.rows().partitions.map((rows) => {
      const [w] = [ctx.table('w').get(0)];
      const sums = [0, 0, 0, 0, 0];
      for (const { x: [a, b], y } of rows) {
        const error = y - a * w[0] - b * w[1];
        [a * a, a * b, b * b, a * error, b * error].forEach((value, i) => (sums[i] += value));
      }
      return sums;
    }),
  ...stepwise(function* (ctx) {
    for (let pass = 0; pass < ctx.options.passes; pass++) {
      const [aa, ab, bb, ae, be] = add((yield Array(ctx.workers).fill(0)).flat());
      const { ridge } = ctx.options;
      const [p, q] = [aa + ridge, bb + ridge];
      const by = p * q - ab * ab;
      ctx.table('w').inc(0, [(q * ae - ab * be) / by, (p * be - ab * ae) / by]);
      ctx.report({ objective: Math.hypot(ae, be) });
    }
  }),
  predict: ({ w }, row) => row.dot(w[0]),
});`;

/** Means of the ratings of each item. */
const means = `import { defineRatings } from 'perpetuum';
export const program = defineRatings({
  maxIter: 1,
  tables: ({ data }) => [{ name: 'items', rows: data.items, columns: 2 }],
  push(ctx) {
    for (const { item, rating } of ctx.ratings()) ctx.table('items').inc(item, [rating, 1]);
  },
  predict: ({ items }, { item }) => (items[item] ? items[item][0] / items[item][1] : 3),
});`;
const rated = lines(120, (i) => `u${i % 9} item${i % 4} ${1 + (i % 4)}`);

/** Words of each class; a document is of the class that has most of its words. */
const votes = `import { defineDocuments } from 'perpetuum';
export const program = defineDocuments({
  maxIter: 1,
  tables: ({ data }) => [{ name: 'words', rows: data.words, columns: data.classes.length, type: 'i32' }],
  push(ctx) {
    for (const { words, counts, y } of ctx.documents()) {
      words.forEach((word, i) => ctx.table('words').incColumns(word, [y], [counts[i]]));
    }
  },
  predict: (tables, { words }) =>
    [0, 1].map((y) => [...words].filter((word) => tables.words[word][y] > tables.words[word][1 - y]).length),
});`;
const written = lines(
  90,
  (i) => `${i % 2 === 0 ? 'even' : 'odd'} ${1 + (i % 2)}:2 ${3 + (i % 2)}:1`,
);

/** Reads lines that no format has. */
const lengths = `import { readFileSync } from 'node:fs';
import { defineRows } from 'perpetuum';
export const program = defineRows({
  maxIter: 2,
  load: (path, { part, parts }) =>
    readFileSync(path, 'utf8').trimEnd().split('\\n').filter((_, i) => i % parts === part),
  tables: () => [{ name: 'lengths', rows: 1, columns: 50, type: 'i32' }],
  push(ctx) {
    let characters = 0;
    for (const text of ctx.rows()) {
      ctx.table('lengths').incColumns(0, [text.length], [1]);
      characters += text.length;
    }
    ctx.sum({ characters, rows: ctx.rows().count });
  },
});`;
/** Reads lines that no format has; the runtime shares them out. */
const shared = `import { appendFileSync, readFileSync } from 'node:fs';
import { defineRows } from 'perpetuum';
export const program = defineRows({
  maxIter: 2,
  *load(path) {
    appendFileSync(path + '.reads', '1');
    for (const line of readFileSync(path, 'utf8').trimEnd().split('\\n')) {
      yield { line, found: new Map([['length', line.length]]) };
    }
  },
  local: (_, { rows }) => ({ seen: new Int32Array(rows) }),
  tables: ({ data }) => [{ name: 'lengths', rows: 1, columns: data.rows, type: 'i32' }],
  push(ctx) {
    let [characters, i] = [0, 0];
    for (const { line, found } of ctx.rows()) {
      ctx.local.seen[i++] += 1;
      ctx.table('lengths').incColumns(0, [line.length], [1]);
      characters += found.get('length');
    }
    ctx.sum({ characters, rows: i, seen: ctx.local.seen.reduce((a, b) => a + b, 0) });
  },
});`;
/** Each partition adds 1 a clock, slowly; says how many changes of its own clock a push sees, or lacks of earlier ones. */
const counted = (fields: string, table: string) => `import { defineSamples } from 'perpetuum';
export const program = defineSamples({
  labels: 'number',
  maxIter: 6,
  ${fields}
  tables: () => [{ name: 'n', rows: 1, columns: 1, type: 'i32', ${table} }],
  push(ctx, { clock }) {
    const [seen] = ctx.table('n').get(0);
    const until = performance.now() + 2;
    while (performance.now() < until);
    ctx.table('n').inc(0, [1]);
    ctx.sum({ off: Math.abs(seen - clock * ctx.partitions), pushes: 1 });
  },
});`;
/** By turns adds 1 to one of two rows; says how far both are from the changes of the pass before. */
const replaced = `import { defineSamples } from 'perpetuum';
export const program = defineSamples({
  labels: 'number',
  maxIter: 5,
  tables: () => [{ name: 'n', rows: 2, columns: 1, type: 'i32', reducer: 'replace', initial: () => [7] }],
  push(ctx, { clock }) {
    const rows = [0, 1].map((row) => ctx.table('n').get(row)[0]);
    const right = [0, 1].map((row) => (clock === 0 ? 7 : clock % 2 === row ? 0 : ctx.partitions));
    ctx.table('n').inc(clock % 2, [1]);
    ctx.sum({ off: Math.abs(rows[0] - right[0]) + Math.abs(rows[1] - right[1]), pushes: 1 });
  },
});`;
/** Counts each word of a large table, of which a host has its share and 40 other rows. */
const named = `import { defineRows } from 'perpetuum';
import { readFileSync } from 'node:fs';
export const program = defineRows({
  maxIter: 3,
  load: (path) => readFileSync(path, 'utf8').trimEnd().split('\\n'),
  tables: () => [{ name: 'n', rows: 5000, columns: 3, access: 'rows', cacheRows: 40 }],
  reads: (ctx) => ({ n: Array.from(ctx.rows(), ({ length }) => 617 * length) }),
  push(ctx, { clock }) {
    let off = 0;
    for (const { length } of ctx.rows()) {
      const [, count] = ctx.table('n').get(617 * length);
      off += count % 1 === 0 && (count > 0) === clock > 0 ? 0 : 1;
      ctx.table('n').inc(617 * length, [0, 1, 0]);
    }
    ctx.sum({ off, rows: ctx.rows().count });
  },
});`;
const texts = lines(70, (i) => '*'.repeat(i % 9));

const programs = {
  line,
  newton,
  means,
  votes,
  lengths,
  shared,
  passes: counted('', ''),
  batches: counted('batch: 5,', 'staleness: 0'),
  replaced,
  named,
};
const data = {
  line: onLine,
  newton: onLine,
  means: rated,
  votes: written,
  lengths: texts,
  shared: texts,
  replaced: onLine,
  named: texts,
};

/** A folder like that of a user of the package: programs, and data of the same names. */
function withPrograms(body: (folder: string) => Promise<void>): Promise<void> {
  return withFolder(async (folder) => {
    mkdirSync(join(folder, 'node_modules'));
    symlinkSync(packageFolder, join(folder, 'node_modules/perpetuum'), 'junction');
    for (const [name, code] of Object.entries(programs))
      writeFileSync(join(folder, `${name}.mjs`), code);
    for (const [name, text] of Object.entries(data))
      writeFileSync(join(folder, `${name}.txt`), text);
    await body(folder);
  });
}

const createJob = (folder: string, name: string, job: Partial<TrainJob> = {}) => {
  const [model, file] = [join(folder, `${name}.mjs`), join(folder, `${name}.txt`)];
  return a9aJob({ model, data: [file], test: [file], options: {}, maxIter: undefined, ...job });
};

const casts = some([[2], [1, 1], [1, 2, 1]], 2);
for (const [name, { metrics, end }] of Object.entries({
  line: { metrics: { rmse: 0, r2: 1 }, end: true },
  newton: { metrics: { rmse: 0, r2: 1 }, end: null },
  means: { metrics: { rmse: 0, r2: 1 }, end: null },
  votes: { metrics: { accuracy: 1 }, end: null },
})) {
  test(`custom model: ${name} is accurate and bit-identical on 1, 2 and 3 hosts`, () =>
    withPrograms(async (folder) => {
      const job = createJob(folder, name, createPolicy('bsp'));
      const found = [];
      for (const threads of casts) {
        const { done } = await trainSimulated(job, threads, noFaults);
        for (const [metric, value] of Object.entries(metrics)) {
          assert.ok(
            Math.abs(done.metrics[metric]! - value) < 0.02,
            `${metric}: ${done.metrics[metric]}`,
          );
        }
        assert.is(done.converged, end);
        found.push([done.modelHash, done.objective, done.nIter]);
      }
      assert.equal(found, Array(casts.length).fill(found[0]));
    }));
}

test('custom model: a custom reader yields each row once on any number of hosts', () =>
  withPrograms(async (folder) => {
    const job = createJob(folder, 'lengths', { ...createPolicy('bsp'), test: [] });
    const characters = texts.length - 70;
    for (const threads of [[2], [1, 1, 1]]) {
      const { done } = await trainSimulated(job, threads, noFaults);
      assert.equal([done.metrics['characters'], done.metrics['rows']], [characters, 70]);
    }
  }));

test('custom model: each host reads the input once, and the rows are partitioned', () =>
  withPrograms(async (folder) => {
    const job = createJob(folder, 'shared', { ...createPolicy('bsp'), test: [] });
    const hashes = [];
    let reads = 0;
    for (const threads of [[2], [1, 2, 1]]) {
      const { done } = await trainSimulated(job, threads, noFaults);
      const { characters, rows, seen } = done.metrics;
      assert.equal([characters, rows, seen], [texts.length - 70, 70, 140]);
      hashes.push(done.modelHash);
      reads += threads.length;
      assert.is(readFileSync(join(folder, 'shared.txt.reads'), 'utf8').length, reads);
    }
    assert.is(hashes[0], hashes[1]);
  }));

for (const [name, what] of [
  ['replaced', 'the replace reducer keeps only the updates of the last pass'],
  ['named', 'a push reads its declared rows of a large table'],
] as const) {
  test(`custom model: ${what}, on any hosts`, () =>
    withPrograms(async (folder) => {
      const hashes = [];
      for (const threads of casts) {
        const { done } = await trainSimulated(
          createJob(folder, name, { test: [] }),
          threads,
          noFaults,
        );
        assert.is(done.metrics['off'], 0);
        hashes.push(done.modelHash);
      }
      assert.equal(hashes, Array(casts.length).fill(hashes[0]));
    }));
}

for (const [name, pushes] of Object.entries({ passes: 16, batches: 48 })) {
  test(`custom model: a push sees no updates from the current clock (${name})`, () =>
    withPrograms(async (folder) => {
      const done = await perpetuum(
        ['train', `./${name}.mjs`, 'line.txt', '--threads', '2', '--json'],
        folder,
      );
      const { metrics } = lastEvent(done) as { readonly metrics: object };
      assert.equal(metrics, { off: 0, pushes });
    }));
}

test('custom model: TypeScript runs without a build, and errors name its lines', () =>
  withPrograms(async (folder) => {
    const code = `import { defineSamples } from 'perpetuum';
import { half } from './half.ts';
export const program = defineSamples({
  labels: 'number',
  maxIter: 2,
  tables: () => [{ name: 'w', rows: 1, columns: 1 }],
  push(ctx) {
    let sum: number = 0;
    for (const _ of ctx.rows()) sum += half(2);
    ctx.table('w').inc(0, [sum]);
    ctx.sum({ sum });
  },
});`;
    writeFileSync(join(folder, 'typed.ts'), code);
    writeFileSync(join(folder, 'half.ts'), 'export const half = (x: number): number => x / 2;');
    const model = join(folder, 'typed.ts');
    const train = () =>
      trainSimulated(createJob(folder, 'line', { model, test: [] }), [1], noFaults);
    assert.is((await train()).done.metrics['sum'], 200);
    const failing = `// A compiler drops this line, and the type.
type Never = never;
export function fail(): Never {
  throw new Error('broken');
}`;
    mkdirSync(join(folder, 'lib'));
    writeFileSync(join(folder, 'lib/fail.ts'), failing);
    const head = `import { defineSamples } from 'perpetuum';
import { fail } from './lib/fail.ts';
type Unused = 1;
const working = { labels: 'number', tables: () => [{ name: 'w', rows: 1, columns: 1 }], push() {} };`;
    const fields = {
      push: `push: (ctx: any) => ctx.table('w').inc(7, [1])`,
      tables: 'tables: () => (undefined as any).w',
      batch: 'batch: () => (undefined as any).w',
      stop: 'maxIter: 2, stop: () => (undefined as any).w',
      module: 'name: (undefined as any).w',
      imported: 'push: () => fail()',
    };
    for (const [name, field] of Object.entries(fields)) {
      const path = join(folder, `${name}.ts`);
      writeFileSync(
        path,
        `${head}\nexport const program = defineSamples({ ...working,\n${field} });`,
      );
      const job = createJob(folder, 'line', { model: path, test: [] });
      const text = await trainSimulated(job, [1], noFaults).then(String, String);
      const place =
        name === 'imported' ? /(fail\.ts:4|imported\.ts:6):/ : new RegExp(`${name}\\.ts:6:`);
      assert.match(text, place, name);
      assert.is(text.split('\nat ').length, 2, text);
    }
  }));

test('custom model: training ends soon after `stop` returns true, at any staleness', () =>
  withPrograms(async (folder) => {
    for (const policy of [createPolicy('bsp'), createPolicy('essp', 2), createPolicy('async')]) {
      const { done } = await trainSimulated(createJob(folder, 'line', policy), [1, 2], noFaults);
      assert.ok(done.converged === true && done.nIter < 100, `${done.nIter} passes`);
      assert.ok(done.clocks <= 3 * done.nIter + 9, `${done.clocks} clocks`);
      assert.is(done.metrics['rows'], 200);
    }
  }));

longTest('custom model: the CLI trains, predicts, evaluates and reports what is missing', () =>
  withPrograms(async (folder) => {
    const train = ['train', './line.mjs', 'line.txt', '--out', 'model', '--json'];
    const trained = await perpetuum([...train, '--rate', '0.6', '--set', 'rate=0.6'], folder);
    assert.is(trained.code, 2, 'one option, given twice');
    const done = await perpetuum([...train, '--rate', '0.6'], folder);
    assert.is(done.code, 0, done.err);
    assert.is(lastEvent(done)['model'], './line.mjs');
    const applied = ['model', 'line.txt', '--program', 'line.mjs'];
    const { out } = await perpetuum(['predict', ...applied], folder);
    assert.is(out.trim().split('\n').length, 200);
    assert.ok(Math.abs(Number(out.split('\n')[1]) - (2 / 7 - 1 / 5)) < 0.05, out.slice(0, 40));
    const score = await perpetuum(['evaluate', ...applied, '--json'], folder);
    assert.ok((lastEvent(score)['metrics'] as { rmse: number }).rmse < 0.05, score.err);
    const next = await perpetuum([...train, '--warm-start', 'model', '--max-iter', '1'], folder);
    assert.ok(Number(lastEvent(next)['objective']) < 3e-4, next.err);
    const help = await perpetuum(['train', './line.mjs', '--help'], folder);
    assert.match(help.out, /--rate X +size of a step.*0\.9/);
    const wrong = await perpetuum([...train, '--rate', '-1'], folder);
    assert.match(wrong.err, /ERR_CONFIG --rate must be a number >= 0, got "-1"/);
    writeFileSync(join(folder, 'line.mjs'), `${line}\n// better`);
    const changed = await perpetuum(['predict', ...applied], folder);
    assert.match(changed.err, /line\.mjs has changed since this model was trained/);
    renameSync(join(folder, 'line.mjs'), join(folder, 'moved.mjs'));
    const moved = await perpetuum(['predict', ...applied], folder);
    assert.is(moved.code, 2);
    assert.match(moved.err, /line\.mjs does not exist/);
  }),
);

test('custom model: a program that declares passes runs one clock per pass', () => {
  const options = { passes: 3 };
  const program = defineProgram({
    name: 'short',
    maxIter: 10,
    tables: () => [],
    start: () => undefined,
    push: () => undefined,
  });
  assert.is(program.clocks?.({ options } as never), 3);
});

test.run();
