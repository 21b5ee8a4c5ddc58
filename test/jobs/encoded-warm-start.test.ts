// Warm starts of linear models: categories that the user has one-hot encoded.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../src/base/lists.ts';
import { noFaults } from '../../src/engine/simulator/faults.ts';
import { createTestPrng } from '../helpers/lab.ts';
import { parseTrainJob } from '../helpers/resumed.ts';
import { runLine } from '../helpers/run-line.ts';
import { trainSimulated } from '../helpers/simulate.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-encoded-'));
test.after(() => rmSync(folder, { recursive: true }));

const run = (line: string) => runLine(folder, line);
const prng = createTestPrng(23);

/** Rows end with their label. */
function write(name: string, rows: readonly (readonly number[])[]) {
  const toSparse = (row: readonly number[]) =>
    [row.at(-1), ...row.slice(0, -1).flatMap((x, j) => (x ? [`${10 * j + 1}:${x}`] : []))].join(
      ' ',
    );
  const header = rows[0]!.map((_, j) => `x${j}`);
  const lines = name.endsWith('.svm') ? rows.map(toSparse) : [header, ...rows].map(String);
  writeFileSync(join(folder, name), `${lines.join('\n')}\n`);
}

async function predict(model: string, file: string) {
  await run(`predict @${model} @${file} --out @predictions.txt`);
  const lines = readFileSync(join(folder, 'predictions.txt'), 'utf8').trim().split('\n');
  return lines.map(Number).filter(Number.isFinite);
}

/** A flag, three indicators, a size, and the price. */
function drawFlat(indicators: readonly number[]) {
  const [flag, size] = [prng.below(2), 1 + prng.below(9)];
  const level = indicators.reduce((sum, x, k) => sum + x * [100, 300, 500][k]!, 0);
  return [flag, ...indicators, size, level + 20 * flag + 5 * size];
}
const encode = (region: number) => upTo(3).map((k) => Number(k === region));
const ridge = 'elastic-net --l1-ratio 0 --alpha 1e-4 --no-standardize --tol 1e-9';

async function assertFits(model: string, name: string, rows: readonly number[][]) {
  write(name, rows);
  const predictions = await predict(model, name);
  assert.is(predictions.length, rows.length);
  rows.forEach((row, i) =>
    assert.ok(Math.abs(predictions[i] - row.at(-1)) < 1, `${row.join()}: ${predictions[i]}`),
  );
}

const places = {
  'in memory': (line: string) => run(`train ${line}`),
  'on disk': (line: string) => run(`train ${line} --spill @spill`),
  'on two hosts': (line: string) =>
    trainSimulated(parseTrainJob(line.replaceAll('@', `${folder}/`)), [1, 1], noFaults),
};

async function trainFirst(extension: string) {
  const rows = upTo(90).map((i) => drawFlat(encode(i % 3)));
  write(`first.${extension}`, rows);
  await run(`train ${ridge} @first.${extension} --out @first`);
  return rows;
}

for (const [place, train] of Object.entries(places)) {
  /** The rows are sorted by their indicators, so that each host has other ones. */
  async function update(extension: string, patterns: readonly (readonly number[])[]) {
    const batch = patterns.flatMap((indicators) => upTo(30).map(() => drawFlat(indicators)));
    write(`batch.${extension}`, batch);
    await train(`${ridge} @batch.${extension} --warm-start @first --out @updated`);
    return batch;
  }

  for (const extension of ['svm', 'csv']) {
    test(`an absent category keeps its effect in a one-hot encoded .${extension} file, ${place}`, async () => {
      const first = await trainFirst(extension);
      for (const absent of upTo(3)) {
        await update(extension, [encode((absent + 1) % 3), encode((absent + 2) % 3)]);
        await assertFits('updated', `all.${extension}`, first);
      }
    });
  }

  test(`columns that only resemble a one-hot feature are not shifted, ${place}`, async () => {
    await trainFirst('svm');
    for (const lookalike of ['000 010 001 011', '011 010 001 000', '000 010 001', '010 001 020']) {
      const patterns = lookalike.split(' ').map((digits) => digits.split('').map(Number));
      await assertFits('updated', 'batch.svm', await update('svm', patterns));
    }
  });
}

test('in a file without a header, an absent category is named alone', async () => {
  const writeRegions = (name: string, regions: readonly string[], count: number) => {
    const lines = upTo(count).map(
      (i) => `${regions[i % regions.length]},${i % 7},${prng.below(2)}\n`,
    );
    writeFileSync(join(folder, name), lines.join(''));
  };
  writeRegions('all.csv', ['north', 'south', 'west'], 90);
  writeRegions('some.csv', ['south', 'west'], 100);
  await run('train logistic @all.csv --out @unnamed');
  const { said } = await run('train logistic @some.csv --warm-start @unnamed');
  assert.match(said, 'no row with north,');
});

test.run();
