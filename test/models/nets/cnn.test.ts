// Networks for images: their accuracy, the same bits on any threads, and the notation of their layers.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createPrng } from '../../../src/base/prng.ts';
import { close, CNNClassifier, CNNRegressor, load } from '../../../src/index.ts';
import type { ModelOptions } from '../../../src/models/core/options/options.ts';
import { parseLayers } from '../../../src/models/nets/description.ts';
import { readLayersOption } from '../../../src/models/nets/read-layers.ts';
import { chooseBatchSize } from '../../../src/models/nets/options.ts';
import { trainOn } from '../../helpers/models.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-cnn-'));
test.after(() => rmSync(folder, { recursive: true }));
test.after(() => close());

const prng = createPrng(8);
const side = 8;

/** Faint noise, and somewhere a bright line of 4 pixels that lies or stands. */
function image(stands: boolean): number[] {
  const pixels = Array.from({ length: side * side }, () => prng.uniform() / 3);
  const [along, across] = [prng.below(side - 3), prng.below(side)];
  for (let i = along; i < along + 4; i++) {
    pixels[stands ? i * side + across : across * side + i] = 1;
  }
  return pixels;
}

const images = (count: number) => {
  const y = Array.from({ length: count }, (_, i) => (i % 2 === 0 ? 'lies' : 'stands'));
  return { X: y.map((label) => image(label === 'stands')), y };
};
const [known, fresh] = [images(400), images(100)];

const table = join(folder, 'images.csv');
writeFileSync(table, known.X.map((row, i) => `${row.join()},${known.y[i]}\n`).join(''));

test('cnn: classifies lines at any position, and predictOne matches predict', async () => {
  const how = { threads: 1, layers: 'conv 8, pool, residual 8, mean', batchSize: 32 } as const;
  const model = await new CNNClassifier({ ...how, image: '8x8', maxIter: 12 }).fit(
    known.X,
    known.y,
  );
  const { accuracy = 0 } = await model.score(fresh.X, fresh.y);
  assert.ok(accuracy > 0.95, `${accuracy}`);
  const probabilities = await model.predictProba(fresh.X);
  fresh.X.forEach((row, i) =>
    model.predictProbaOne(row).forEach((p, k) => {
      assert.ok(Math.abs(p - probabilities[i]![k]!) < 1e-4, `image ${i}`);
    }),
  );
  const out = join(folder, 'saved');
  await model.save(out);
  assert.equal(await (await load(out, CNNClassifier)).predictProba(fresh.X), probabilities);
});

test('cnn: learns a regression target from images', async () => {
  const sizes = known.X.map((row) => 100 + 10 * row.reduce((sum, value) => sum + value, 0));
  const how = { threads: 1, layers: 'conv 4, mean, 16', maxIter: 15, shift: 0 } as const;
  const model = await new CNNRegressor(how).fit(known.X, sizes);
  const { r2 = 0 } = await model.score(known.X, sizes);
  assert.ok(r2 > 0.8, `${r2}`);
  const found = await model.predict(known.X.slice(0, 3));
  assert.ok(Math.abs(model.predictOne(known.X[0]!) / found[0]! - 1) < 1e-5);
});

test('cnn: is bit-identical on 1 to 3 threads with augmentation, dropout and batch norm', async () => {
  const ways: readonly ModelOptions[] = [
    { layers: 'residual 5, pool, residual 8 stride 2, mean, 12', shift: 1, flip: true },
    { layers: 'conv 6 5x5 inside, pool, 9', 'batch-norm': false, dropout: 0.2 },
    { layers: 'residual 16, pool' },
  ];
  for (const options of ways) {
    const hashes = [];
    for (const threads of [1, 2, 3]) {
      hashes.push((await trainOn('cnn', { data: table, threads, options, maxIter: 2 })).modelHash);
    }
    assert.is(new Set(hashes).size, 1, `${JSON.stringify(options)} ${hashes.join(' ')}`);
  }
});

test('layers: are parsed from a string or a file', () => {
  const path = join(folder, 'net.txt');
  writeFileSync(
    path,
    '# of digits\nconv 16   5x5\npool\n\nresidual 32 stride 2 tanh, dropout 0.2\n64',
  );
  const line = 'conv 16 5x5, pool, residual 32 stride 2 tanh, dropout 0.2, 64';
  assert.is(readLayersOption(path), line);
  assert.equal(parseLayers(line), [
    { kind: 'conv', units: 16, across: 5, down: 5, stride: 1, validPadding: false },
    { kind: 'max', across: 2, down: 2, stride: 2 },
    { kind: 'residual', units: 32, stride: 2, activation: 'tanh' },
    { kind: 'dropout', share: 0.2 },
    { kind: 'dense', units: 64 },
  ]);
});

test('layers: an invalid specification is rejected with a syntax hint', () => {
  const refused: readonly (readonly [string, RegExp])[] = [
    ['64, x', /a layer is a number of units, or one of conv, pool, .*; got "x"/],
    ['64, ', /a layer is a number of units.*; got ""/],
    ['0', /write 128; got "0"/],
    ['conv', /write conv 32, or conv 32 5x5 stride 2 inside; got "conv"/],
    ['conv 8 3x0', /write conv 32, or/],
    ['pool 2x2 strid 1', /write pool, or pool 3x3 stride 2; got "pool 2x2 strid 1"/],
    ['dropout 1', /write dropout 0.2; got "dropout 1"/],
    ['residual 8 tanh relu', /write residual 64, or/],
    [Array(65).fill(1).join(), /at most 64 layers, got 65/],
  ];
  for (const [text, message] of refused) assert.throws(() => parseLayers(text), message, text);
  assert.throws(
    () => readLayersOption(join(folder, 'none.txt')),
    /none\.txt cannot be read: ENOENT/,
  );
});

test('the default batch size shrinks so that large images fit in memory', () => {
  assert.is(chooseBatchSize(60_000, 100_000), 128);
  assert.is(chooseBatchSize(60_000, 2 ** 26), 16);
  assert.is(chooseBatchSize(200, 1), 16);
});

test('cnn: refuses images of another size', async () => {
  const options = { image: '9x8' };
  const message = await trainOn('cnn', { data: table, options, maxIter: 1 }).then(
    () => 'trained',
    (error: Error) => error.message,
  );
  assert.match(message, /as many values as the data has columns, 64, as in 28x28x1; got "9x8"/);
});

test.run();
