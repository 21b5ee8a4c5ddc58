// Trainers that depend on the order of rows: on a sorted or periodic file, with several hosts or partitions, they reach
// the quality of one host on shuffled rows.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createPrng } from '../../src/base/prng.ts';
import { planDutyCycle, sliceBatch } from '../../src/models/nets/duty-cycle.ts';
import type { Net } from '../../src/models/nets/network.ts';
import { built, packageFolder } from '../helpers/command.ts';
import { some } from '../helpers/long.ts';
import { parseTrainJob, trainOnSite } from '../helpers/resumed.ts';

const folder = mkdtempSync(join(tmpdir(), 'row-order-'));
const { uniform } = createPrng(3);
const normal = () => Math.sqrt(-2 * Math.log(1 - uniform())) * Math.cos(2 * Math.PI * uniform());
const repeat = <T>(length: number, make: (i: number) => T) =>
  Array.from({ length }, (_, i) => make(i));

/** Writes the lines as they are, and shuffled to `mixed-NAME`. */
function writeLines(name: string, lines: readonly string[]): void {
  const mixed = lines.map((line) => ({ line, key: uniform() })).sort((a, b) => a.key - b.key);
  writeFileSync(name, `${lines.join('\n')}\n`);
  writeFileSync(`mixed-${name}`, `${mixed.map(({ line }) => line).join('\n')}\n`);
}

/** Rows of 16 columns around one centre for each class, sorted by class. */
function drawBlobs(classes: number, rows: number, noise: number) {
  const centres = repeat(classes, () => repeat(16, normal));
  return repeat(rows, (i) => {
    const label = Math.floor((i * classes) / rows);
    return { label, cells: centres[label]!.map((x) => (x + noise * normal()).toFixed(2)) };
  });
}

test.before(() => {
  process.chdir(folder);
  const blobs = drawBlobs(6, 600, 1.5);
  writeLines(
    'blobs.csv',
    blobs.map(({ label, cells }) => `${cells.join()},c${label}`),
  );
  const entries = (cells: readonly string[]) =>
    cells.flatMap((x, j) => (Number(x) > 0 ? [`${j + 1}:${x}`] : []));
  writeLines(
    'blobs.libsvm',
    blobs.map(({ label, cells }) => [label, ...entries(cells)].join(' ')),
  );
});
test.after(() => {
  process.chdir(packageFolder);
  rmSync(folder, { recursive: true, force: true });
});

const train = (line: string, threads = [1]) =>
  trainOnSite(parseTrainJob(line), { threads }, () => ({}));

const dnn = 'dnn FILE --hidden-layer-sizes 64 --max-iter 5 --validation-fraction 0';
const cnn = 'cnn FILE --image 4x4 --layers "conv 4, 16" --max-iter 8 --validation-fraction 0';

/** The model and its file, the options that divide the work, and the threads of each host. */
const divided = [
  [dnn, 'blobs.csv', '--consistency bsp', [1, 1, 1]],
  [dnn, 'blobs.csv', '--consistency essp', [1, 2, 1]],
  [dnn, 'blobs.csv', '--consistency async', [1, 1, 1]],
  [dnn, 'blobs.csv', '--partitions 32', [1]],
  [`${dnn} --spill rows`, 'blobs.csv', '--consistency bsp', [1, 1, 1]],
  [`${dnn} --spill rows`, 'blobs.libsvm', '--consistency bsp', [1, 1, 1]],
  [`${dnn} --batch-norm --batch-size 16`, 'blobs.csv', '--consistency bsp', [1, 1, 1]],
  [`${dnn} --batch-norm --batch-size 16`, 'blobs.csv', '--partitions 16', [1]],
  [cnn, 'blobs.csv', '--consistency ssp', [1, 1]],
  ['mlr FILE --solver sgd', 'blobs.csv', '--consistency async --partitions 3', [1, 1]],
] as const;

const references = new Map<string, Awaited<ReturnType<typeof train>>>();

for (const [line, file, options, threads] of divided) {
  test(`row order: sorting does not hurt quality (${line}, ${file}, ${options}, threads ${threads.join()})`, async () => {
    const reference = line.replace('FILE', `mixed-${file}`);
    const plain = references.get(reference) ?? (await train(reference));
    references.set(reference, plain);
    const sorted = await train(`${line.replace('FILE', file)} ${options}`, [...threads]);
    const [expected, actual] = [plain, sorted].map(({ metrics }) => metrics['trainAccuracy']!);
    // Three standard errors of an accuracy on 600 rows.
    const tolerance = 3 * Math.sqrt((expected! * (1 - expected!)) / 600);
    assert.ok(actual! > expected! - tolerance, `${actual} against ${expected}`);
  });
}

for (const line of [
  `${dnn} --dropout 0.2`,
  `${dnn} --spill rows`,
  `${cnn} --shift 1 --flip --batch-size 16`,
]) {
  test(`row order: with bsp and --partitions, hosts and threads do not change the hash (${line})`, async () => {
    const fixed = `${line.replace('FILE', 'blobs.csv').replace(/--max-iter \d+/, '--max-iter 2')} --consistency bsp --partitions 4`;
    const { modelHash } = await train(fixed);
    for (const threads of some([[3], [1, 1], [1, 2, 1]], 2)) {
      assert.is((await train(fixed, threads)).modelHash, modelHash, threads.join());
    }
  });
}

test('row order: alternating worker groups visit each row once, with equal work per step', () => {
  const turns = planDutyCycle({ layers: [{ normed: true }] } as unknown as Net, 16, 8);
  const batches = repeat(8, (workerGroup) =>
    repeat(12, (step) => sliceBatch(turns, { workerGroup, rows: 24, steps: 12, step })),
  );
  for (const ranges of batches) {
    const rows = ranges.flatMap(({ first, last }) => repeat(last - first, (i) => first + i));
    assert.equal(
      rows,
      repeat(24, (i) => i),
    );
  }
  for (let step = 0; step < 12; step++) {
    const sizes = batches.map((ranges) => ranges[step]!.last - ranges[step]!.first);
    assert.equal(
      sizes.filter((size) => size > 0),
      [8, 8],
    );
  }
});

test('row order: mini-batches of sparse-coding are samples of all rows', async () => {
  writeLines(
    'atoms.csv',
    drawBlobs(24, 1200, 0.2).map(({ label, cells }) => `${cells.join()},c${label}`),
  );
  const options = '--drop 16 --n-components 24 --batch-size 50 --max-iter 3 --partitions 1';
  const sorted = await train(`sparse-coding atoms.csv ${options}`);
  const mixed = await train(`sparse-coding mixed-atoms.csv ${options}`);
  assert.ok(
    sorted.objective < 1.05 * mixed.objective,
    `${sorted.objective} against ${mixed.objective}`,
  );
});

test('row order: an RBF kernel is tuned on both classes, although they alternate', async () => {
  const drawSquare = (i: number): string => {
    const [a, b] = [4 * uniform(), 4 * uniform()];
    const isOwn = (Math.floor(a) + Math.floor(b)) % 2 === i % 2;
    return isOwn ? `${a.toFixed(3)},${b.toFixed(3)},${'xy'[i % 2]}` : drawSquare(i);
  };
  writeLines('board.csv', repeat(4000, drawSquare));
  const { metrics } = await train(
    'svm board.csv --kernel rbf --landmarks 60 --lambda 1e-4 --calibration-folds 0',
  );
  assert.ok(metrics['trainAccuracy']! > 0.9, `${metrics['trainAccuracy']}`);
});

test('row order: a program that asks for a shuffle gets batches of all classes, on any hosts', async () => {
  const library = pathToFileURL(built('index.js')).href;
  writeFileSync(
    'classes.mjs',
    `import { defineSamples } from '${library}';
    export const program = defineSamples({
      shuffle: true, batch: 100, maxIter: 1,
      tables: () => [{ name: 'unused', rows: 1, columns: 1 }],
      push(ctx) {
        const labels = Array.from(ctx.rows(), ({ y }) => y);
        ctx.sum({ loss: new Set(labels).size, rows: 1 });
      },
    });`,
  );
  for (const threads of [[1], [1, 1]]) {
    const { objective } = await train('./classes.mjs blobs.csv --partitions 2', threads);
    assert.is(objective, 6);
  }
});

test.run();
