// Images and labels in NumPy arrays.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createNpy } from '../helpers/archives.ts';
import { captureLoadError, put, loadPlainSamples } from '../helpers/loading.ts';
import { closeShares, getTestHost } from '../helpers/shares.ts';

test.after(closeShares);

/** Two images of 3 × 2 pixels: 0 to 17 and 100 to 117, with three colours, which come first or last. */
const cells = (first: boolean, width = 3) =>
  [0, 100].flatMap((from) =>
    Array.from({ length: width * 2 * 3 }, (_, i) => {
      const pixels = width * 2;
      return from + (first ? (i % pixels) * 3 + Math.floor(i / pixels) : i);
    }),
  );

test('arrays: images and labels load from separate .npy files', async () => {
  const labels = put(getTestHost(), createNpy("'<i8'", [2], BigInt64Array.of(7n, 3n)));
  const files: readonly (readonly [Buffer, storage: string, scale: number])[] = [
    [createNpy("'|u1'", [2, 2, 3, 3], Uint8Array.from(cells(false))), 'u8', 1 / 255],
    [createNpy("'<f4'", [2, 2, 3, 3], Float32Array.from(cells(false))), 'f32', 1],
    [createNpy("'<f8'", [2, 2, 3, 3], Float64Array.from(cells(false))), 'f32', 1],
  ];
  for (const [file, storage, scale] of files) {
    const got = await loadPlainSamples(getTestHost(), [put(getTestHost(), file), labels]);
    assert.equal(got.image, { width: 3, height: 2, channels: 3 });
    assert.equal([got.storage, got.scale, got.classes], [storage, scale, ['3', '7']]);
    const rows = got.data.map(({ label, values }) => [
      label,
      values.map((value) => Math.round(value / scale)),
    ]);
    assert.equal(rows, [
      ['7', cells(false).slice(0, 18)],
      ['3', cells(false).slice(18)],
    ]);
  }
});

test('arrays: channels-first images are converted to channels-last', async () => {
  const labels = put(getTestHost(), createNpy("'|u1'", [2], Uint8Array.of(1, 0)));
  for (const [type, values] of [
    ["'|u1'", Uint8Array.from(cells(true, 5))],
    ["'<f4'", Float32Array.from(cells(true, 5))],
  ] as const) {
    const file = put(getTestHost(), createNpy(type, [2, 3, 2, 5], values));
    const got = await loadPlainSamples(getTestHost(), [file, labels]);
    assert.equal(got.image, { width: 5, height: 2, channels: 3 });
    const found = got.data.flatMap(({ values: own }) =>
      own.map((value) => Math.round(value / got.scale)),
    );
    assert.equal(found, cells(false, 5));
  }
});

test('arrays: a second array supplies class labels or regression targets', async () => {
  const x = put(getTestHost(), createNpy("'<f8'", [3, 2], Float64Array.of(1, 2, 3, 4, 5, 6)));
  const y = put(getTestHost(), createNpy("'<f8'", [3, 1], Float64Array.of(0.5, 2, 0.5)));
  const classes = await loadPlainSamples(getTestHost(), [x, y]);
  assert.equal(
    classes.data.map(({ label }) => label),
    ['0.5', '2', '0.5'],
  );
  const numbers = await loadPlainSamples(getTestHost(), [x, y], { labels: 'number' });
  assert.equal([numbers.labels, numbers.classes, numbers.image], ['number', [], undefined]);
  assert.equal(numbers.data, [
    { label: 0.5, values: [1, 2] },
    { label: 2, values: [3, 4] },
    { label: 0.5, values: [5, 6] },
  ]);
  const later = await loadPlainSamples(getTestHost(), [x], { like: classes });
  assert.equal(
    later.data.map(({ values: own }) => own),
    [
      [1, 2],
      [3, 4],
      [5, 6],
    ],
  );
  // Two arrays of rows are one table, as ever.
  const table = await loadPlainSamples(getTestHost(), [x, x], { labels: 'number' });
  assert.equal([table.rows, table.columns], [6, 1]);
});

test('arrays: NaN values and string labels are rejected', async () => {
  const x = put(
    getTestHost(),
    createNpy("'<f4'", [3, 1, 2], Float32Array.of(1, 2, 3, NaN, 5, 6)),
    'x.npy',
  );
  const y = put(getTestHost(), createNpy("'|S1'", [3], Uint8Array.of(65, 66, 65)), 'y.npy');
  const fine = put(
    getTestHost(),
    createNpy("'<f4'", [3, 1, 2], Float32Array.of(1, 2, 3, 4, 5, 6)),
    'fine.npy',
  );
  const one = await captureLoadError(getTestHost(), () =>
    loadPlainSamples(getTestHost(), [x], { labels: 'none' }),
  );
  assert.match(
    one.message,
    'x.npy: this is an array with NaN in row 1; impute the missing values, in',
  );
  const two = await captureLoadError(getTestHost(), () =>
    loadPlainSamples(getTestHost(), [fine, y]),
  );
  assert.match(
    two.message,
    'y.npy: this is an array of strings or dates next to a numeric one; encode them as integers',
  );
});

test.run();
