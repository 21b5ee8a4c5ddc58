// Predictions include each row's distance to the training data and,
// for k-NN, the IDs of its nearest neighbors.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createTestPrng } from '../helpers/lab.ts';
import { runLine } from '../helpers/run-line.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-nearest-'));
test.after(() => rmSync(folder, { recursive: true }));

const run = (line: string) => runLine(folder, line);

const prng = createTestPrng(3);
const odd = [17, 60, 101];
/** Vibration and current go together, but in odd rows. */
const rows = Array.from({ length: 120 }, (_, i) => {
  const vibration = 3 + prng.uniform();
  const current = odd.includes(i) ? 3 + prng.uniform() / 5 : 4 * vibration + prng.uniform();
  return [`M${1000 + 7 * i}x`, vibration.toFixed(3), current.toFixed(3), `${20 + prng.below(9)}`];
});
const write = (name: string, some: readonly (readonly string[])[]) =>
  writeFileSync(
    join(folder, name),
    [['machine_id', 'vibration', 'current', 'load'], ...some].map((row) => row.join()).join('\n'),
  );
write('rows.csv', rows);

/** The cells of a table of predictions, by their columns. */
async function predicted(model: string, data: string): Promise<Readonly<Record<string, string>>[]> {
  await run(`predict @${model} @${data} --as csv --out @out.csv`);
  const [names = [], ...lines] = readFileSync(join(folder, 'out.csv'), 'utf8')
    .trim()
    .split('\n')
    .map((line) => line.split(','));
  return lines.map((cells) => Object.fromEntries(names.map((name, i) => [name, cells[i]!])));
}

for (const model of ['neighbours', 'kmeans --n-clusters 1']) {
  test(`nearest: outliers have the largest distance (${model})`, async () => {
    await run(`train ${model} @rows.csv --out @m`);
    const found = await predicted('m', 'rows.csv');
    const far = found.map(({ distance }, i) => ({ i, distance: Number(distance) }));
    const first = far.sort((a, b) => b.distance - a.distance).slice(0, odd.length);
    assert.equal(
      first.map(({ i }) => i).sort((a, b) => a - b),
      odd,
    );
  });
}

test('nearest: k-NN lists the nearest training rows by ID', async () => {
  await run('train neighbours @rows.csv --out @names');
  const asked = [5, 80, 33];
  write(
    'again.csv',
    asked.map((i) => rows[i]!),
  );
  const found = await predicted('names', 'again.csv');
  assert.equal(
    found.map(({ nearest = '' }) => nearest.split('; ')[0]),
    asked.map((i) => rows[i]![0]),
  );
  assert.ok(found.every(({ nearest = '' }) => new Set(nearest.split('; ')).size === 5));
});

test('nearest: row IDs are preserved with --group', async () => {
  const heads = ['machine_id', 'vibration', 'current', 'load', 'plant'];
  const lines = [heads, ...rows.map((row, i) => [...row, `plant ${i % 12}`])];
  writeFileSync(join(folder, 'plants.csv'), lines.map((row) => row.join()).join('\n'));
  await run('train neighbours @plants.csv --label load --group plant --out @grouped');
  const found = await predicted('grouped', 'plants.csv');
  assert.equal(
    found.map(({ nearest = '' }) => nearest.split('; ')[0]),
    rows.map(([name]) => name),
  );
});

for (const [what, first] of [
  ['by ID', 0],
  ['by row number', 1],
] as const) {
  test(`nearest: zero-weight rows are excluded, and the others are listed ${what}`, async () => {
    const hasVote = (i: number) => i % 4 !== 0;
    const heads = ['machine_id', 'vibration', 'current', 'load', 'votes'];
    const lines = [heads, ...rows.map((row, i) => [...row, hasVote(i) ? '1' : '0'])];
    writeFileSync(
      join(folder, 'votes.csv'),
      lines.map((row) => row.slice(first).join()).join('\n'),
    );
    await run('train neighbours @votes.csv --label load --sample-weight votes --out @some');
    const found = await predicted('some', 'votes.csv');
    assert.equal(
      found.map(({ nearest = '' }) => nearest.split('; ')[0]).filter((_, i) => hasVote(i)),
      rows.map(([name], i) => (first === 0 ? name : `${i + 1}`)).filter((_, i) => hasVote(i)),
    );
  });
}

test.run();
