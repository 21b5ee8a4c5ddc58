// What `defineSamples` offers to programs with replicated tables: `csrBlocks`, and the features' counts as `uses`.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { sumBy, upTo } from '../../src/base/lists.ts';
import { createPrng } from '../../src/base/prng.ts';
import type { Samples } from '../../src/engine/dataset/dataset.ts';
import { getInternalKernels } from '../../src/engine/program/internals.ts';
import type { AnyProgram, Context } from '../../src/engine/program/program.ts';
import { close, defineSamples, run, type SystemError } from '../../src/index.ts';
import { createCsrReader } from '../../src/models/custom/csr-blocks.ts';
import { trainProgramText } from '../helpers/user-programs.ts';

test.after(close);

type Matrix = readonly (readonly number[])[];

/** The first rows and the last are empty, and row 50 is full. */
function drawMatrix(columns: number, density: number, unit: number): Matrix {
  const prng = createPrng(columns);
  const isSet = (i: number) => i === 50 || (i > 2 && i < 100 && prng.uniform() < density);
  return upTo(101).map((i) => upTo(columns).map(() => (isSet(i) ? unit * (1 + prng.below(5)) : 0)));
}

const getLabel = (row: number) => row % 7;
const toCsv = (x: Matrix) => x.map((row, i) => `${row.join()},${getLabel(i)}\n`).join('');
const toLibsvm = (x: Matrix) =>
  x
    .map((row, i) => [getLabel(i), ...row.flatMap((cell, j) => (cell ? [`${j + 1}:${cell}`] : []))])
    .map((words) => `${words.join(' ')}\n`)
    .join('');

/** Sums the entries of the blocks, each times its row number, label and feature. A table row holds its own number. */
const checksums = `import { defineSamples } from 'perpetuum';
export const program = defineSamples({
  labels: 'number',
  maxIter: 1,
  batch: 20,
  tables: ({ data }) => [
    { name: 'w', rows: data.columns, columns: 1, access: 'replicated', initial: (row) => [row + 1] },
  ],
  push(ctx) {
    const { i32, u32, f32 } = ctx.arena;
    ctx.sum({ [ctx.data.storage + (ctx.data.spill ? 'Spilled' : '')]: 0 });
    for (const { rows, first, entries, rowStart, feature, value, address, target, weight } of ctx.csrBlocks(40)) {
      const starts = i32.subarray(rowStart / 4, rowStart / 4 + rows + 1);
      if (rows < 1 || starts[0] !== 0 || starts[rows] !== entries || weight !== 0) throw new Error('bad block');
      ctx.table('w').locate(feature, entries, address);
      let checksum = 0;
      for (let i = 0; i < rows; i++)
        for (let j = starts[i]; j < starts[i + 1]; j++)
          checksum += (first + i) * (1 + f32[target / 4 + i]) * f32[value / 4 + j] * f32[u32[address / 4 + j] / 4];
      ctx.sum({ rows, checksum });
    }
  },
});`;

/** Each row of a host as its label and its entries. It also gives row i the weight i / 4, and checks that the blocks have it. */
function listSpilledRows(ctx: Context<unknown>): string[] {
  const { i32, f32 } = ctx.arena;
  const spilled = ctx.data as Samples;
  assert.ok(spilled.spill);
  const [{ first }, count] = [spilled, sumBy(spilled.blocks, ({ rows }) => rows)];
  const weights = ctx.array('f64', count);
  weights.set(upTo(count).map((i) => (first + i) / 4));
  const data = { ...spilled, weights: { at: weights.byteOffset } } as Samples;
  const read = createCsrReader({ arena: ctx.arena, kernels: getInternalKernels(ctx), data });
  const lines: string[] = [];
  for (const block of read({ first, last: first + count }, 40)) {
    for (const i of upTo(block.rows)) {
      const [from = 0, to = 0] = i32.subarray(block.rowStart / 4 + i);
      const entries = upTo(to - from).map(
        (j) => `${i32[block.feature / 4 + from + j]}:${f32[block.value / 4 + from + j]}`,
      );
      assert.is(f32[block.weight / 4 + i], (block.first + i) / 4);
      lines.push([f32[block.target / 4 + i], ...entries].join(' '));
    }
  }
  return lines;
}

for (const [storage, x, name, format] of [
  ['f32', drawMatrix(7, 0.7, 0.5), 'x.csv', toCsv],
  ['u8', drawMatrix(9, 0.7, 1), 'x.csv', toCsv],
  // The full row is longer than a block, and than a group of blocks.
  ['csr', drawMatrix(70_000, 0.0001, 0.5), 'x.svm', toLibsvm],
] as const) {
  test(`csrBlocks: has each entry once, and locate finds its row (${storage}, 2 hosts)`, async () => {
    const files = { [name]: format(x) };
    const job = () => ({ partitions: 2 });
    const { metrics } = await trainProgramText(checksums, { files, threads: [1, 1], job });
    const sumRow = (i: number) => x[i]!.reduce((sum, cell, j) => sum + cell * (j + 1), 0);
    const checksum = sumBy(upTo(101), (i) => i * (1 + getLabel(i)) * sumRow(i));
    assert.equal(metrics, { [storage]: 0, rows: 101, checksum });
  });

  // Of the short-form programs, only fm gets spilled or weighted rows.
  test(`csrBlocks: has the entries and the weight of each spilled row (${storage})`, async () => {
    const found: string[][] = [];
    const change = (program: AnyProgram, rank: number): AnyProgram => ({
      ...program,
      push(ctx, work) {
        if (program.name === 'feature-counts') found[rank] ??= listSpilledRows(ctx);
        return program.push(ctx, work) as unknown;
      },
    });
    const options = { standardize: false, task: 'regression' };
    const job = (spill: string) => ({ model: 'fm', options, maxIter: 1, partitions: 2, spill });
    await trainProgramText('', { files: { [name]: format(x) }, threads: [1, 1], job, change });
    const describeRow = (row: readonly number[], i: number) =>
      [getLabel(i), ...row.flatMap((cell, j) => (cell ? [`${j}:${cell}`] : []))].join(' ');
    // fm shuffles its rows.
    assert.equal(found.flat().sort(), x.map(describeRow).sort());
  });
}

test('csrBlocks: refuses 0 entries', async () => {
  const program = defineSamples({
    labels: 'number',
    tables: () => [],
    push: (ctx) => void ctx.csrBlocks(0),
  });
  const training = run(program, { data: [[1], [2]], target: [1, 2] });
  assert.is(await training.catch((error: SystemError) => error.code), 'ERR_PROGRAM');
});

/** Copies the counts from its host's memory to the test: simulated hosts share its thread. */
const withUses = (reads: string) => `import { defineSamples } from 'perpetuum';
export const program = defineSamples({
  labels: 'number',
  maxIter: 1,
  batch: 10,
  ${reads}
  tables: ({ data: { columns: rows } }) => [
    { name: 'counted', rows, columns: 1, access: 'replicated' },
    { name: 'declared', rows, columns: 1, access: 'replicated', uses: Array(rows).fill(1) },
    { name: 'intercept', rows: 1, columns: 1, access: 'replicated' },
  ],
  push(ctx) {
    const at = globalThis.usesByWorker[ctx.worker];
    for (let j = 0; at && j < ctx.data.columns; j++) globalThis.foundUses[ctx.worker][j] = ctx.arena.i32[at / 4 + j];
  },
});`;

for (const reads of ["reads: 'features',", '']) {
  test(`uses: ${reads ? 'default to' : 'without reads are not'} the features' counts over all hosts`, async () => {
    const x = drawMatrix(30, 0.2, 0.5);
    const shared = { usesByWorker: [0, 0], foundUses: [[], []] };
    Object.assign(globalThis, shared);
    const change = (program: AnyProgram, rank: number): AnyProgram => ({
      ...program,
      tables(setup) {
        const tables = program.tables(setup);
        const [counted, declared, intercept] = tables.map(({ uses }) => uses);
        if (tables.length > 0) assert.equal([declared, intercept], [Array(30).fill(1), undefined]);
        if (counted) shared.usesByWorker[rank] = (counted as { at: number }).at;
        return tables;
      },
    });
    const files = { 'x.svm': toLibsvm(x) };
    await trainProgramText(withUses(reads), { files, threads: [1, 1], change });
    const counts = reads ? upTo(30).map((j) => x.filter((row) => row[j] !== 0).length) : [];
    assert.equal(shared.foundUses, [counts, counts]);
  });
}

test.run();
