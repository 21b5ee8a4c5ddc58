// Folders of images as samples: classes, sizes, and files that are refused.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { join } from 'node:path';
import { picture } from '../helpers/images.ts';
import { captureLoadError, put, loadPlainSamples, type PlainLoad } from '../helpers/loading.ts';
import { assertShares, closeShares, getTestHost, loadShares, values } from '../helpers/shares.ts';
import type { SamplesOptions } from '../../src/data/load/sample-options.ts';
import { createFolder, dot, dots, grey, listNames, load } from '../helpers/image-folders.ts';

test.after(closeShares);

const photos = () =>
  createFolder({
    'cat/1.png': grey(10),
    'cat/old/2.png': grey(20),
    'dog/10.png': grey(30),
    'dog/2.png': grey(40),
    'dog/notes.txt': 'none',
    'dog/.hidden.png': grey(50),
    'emu/3.png': grey(70),
  });

test('images: subfolders are classes, and other files are reported and skipped', async () => {
  const got = await loadPlainSamples(getTestHost(), [photos()]);
  assert.equal(got.classes, ['cat', 'dog', 'emu']);
  const rows = got.data.map(({ label, values }) => [label, Math.round(values[0]! * 255)]);
  assert.equal(rows, [
    ['cat', 10],
    ['cat', 20],
    ['dog', 30],
    ['dog', 40],
    ['emu', 70],
  ]);
  assert.equal(listNames(got), [
    'cat/1.png',
    'cat/old/2.png',
    'dog/10.png',
    'dog/2.png',
    'emu/3.png',
  ]);
  assert.equal(got.warnings, [
    'skipped files that are not images (PNG, JPEG, WebP, BMP, GIF or TIFF): dog/notes.txt',
  ]);
  assert.equal(got.rowCounts, { read: 6, used: 5, skipped: { unreadable: 1 } });
});

test('images: sharding is consistent', async () => {
  const folder = photos();
  const without = ({ ids, ...rest }: PlainLoad) => ({ names: listNames(ids ? { ids } : {}), rest });
  const whole = without(await loadPlainSamples(getTestHost(), [folder]));
  for (const cast of [
    [1, 1],
    [1, 2, 1],
  ]) {
    const shares = values(await loadShares(cast, () => [folder])).map(without);
    assertShares(
      shares.map(({ rest }) => rest),
      whole.rest,
      cast,
      `hosts of ${cast.join(' ')} threads`,
    );
    assert.equal(
      shares.flatMap(({ names }) => names),
      whole.names,
    );
  }
});

test('images: uniform sizes are kept, mixed sizes made square, large ones downscaled', async () => {
  const loadSize = async (
    sizes: readonly (readonly [number, number])[],
    options: SamplesOptions = {},
  ) => {
    const files = sizes.map(
      ([width, height], i) => [`a/${i}.png`, grey(9, width, height)] as const,
    );
    const { image, notes, data } = await loadPlainSamples(
      getTestHost(),
      [createFolder(Object.fromEntries<Buffer>(files))],
      options,
    );
    assert.ok(data.every(({ values }) => values.every((value) => Math.round(value * 255) === 9)));
    return [image!.width, image!.height, notes?.join()];
  };
  assert.equal(
    await loadSize([
      [96, 20],
      [96, 20],
    ]),
    [96, 20, 'images of 96 × 20 pixels in grey'],
  );
  const option = '; override with --image-size';
  assert.equal(await loadSize([[200, 100]]), [
    64,
    32,
    `images of 64 × 32 pixels in grey: 1 was scaled${option}`,
  ]);
  assert.equal(
    await loadSize([
      [64, 64],
      [3, 70],
    ]),
    [64, 64, `images of 64 × 64 pixels in grey: 1 was scaled${option}`],
  );
  const imageSize = { width: 5, height: 4 };
  assert.equal(
    await loadSize(
      [
        [9, 9],
        [5, 4],
      ],
      { imageSize },
    ),
    [5, 4, 'images of 5 × 4 pixels in grey: 1 was scaled'],
  );
});

test('images: new images are converted to the training size and channels', async () => {
  const like = await loadPlainSamples(getTestHost(), [photos()]);
  const file = put(getTestHost(), picture('baseline.jpg'));
  const got = await loadPlainSamples(getTestHost(), [file], { like });
  assert.equal([got.image, got.unlabelled, listNames(got)], [like.image, true, [file]]);
  assert.equal(got.data[0]!.label, null);
  const other = await loadPlainSamples(
    getTestHost(),
    [createFolder({ 'emu/1.png': grey(1, 9, 9), 'yak/1.png': grey(2) })],
    { like },
  );
  assert.equal(
    other.data.map(({ label }) => label),
    ['emu', null],
  );
  assert.equal(other.warnings, ['labels not in the training set: yak']);
});

for (const [what, files] of [
  ['folders', { '17/a.png': grey(1), '17/b.png': grey(2), '63.5/a.png': grey(3) }],
  ['files', { '17.0.png': grey(1), '17.png': grey(2), '63.5.png': grey(3) }],
] as const) {
  test(`images: ${what} with numeric names supply regression targets`, async () => {
    const got = await loadPlainSamples(getTestHost(), [createFolder(files)], { labels: 'number' });
    assert.equal([got.labels, got.classes], ['number', []]);
    const labels = got.data.map(({ label }) => label);
    assert.equal(labels, [17, 17, 63.5]);
  });
}

test('images: class names are Unicode-normalized', async () => {
  const [composed, apart] = ['café', 'café'.normalize('NFD')];
  const like = await loadPlainSamples(getTestHost(), [
    createFolder({ [`${apart}/1.png`]: grey(1), 'tea/1.png': grey(2) }),
  ]);
  assert.equal(like.classes, [composed, 'tea']);
  const { data, warnings } = await loadPlainSamples(
    getTestHost(),
    [createFolder({ [`${composed}/1.png`]: grey(1) })],
    { like },
  );
  assert.equal([data[0]!.label, warnings], [composed, []]);
});

test('images: unsupported formats are reported with a conversion command', async () => {
  const avif = Buffer.from('\0\0\0\x20ftypavif', 'latin1');
  const folder = createFolder({ 'a/1.png': grey(1), 'a/2.avif': avif, 'b/1.png': grey(2) });
  const mixed = await captureLoadError(getTestHost(), () =>
    loadPlainSamples(getTestHost(), [folder]),
  );
  assert.match(
    mixed.message,
    /AVIF images are not supported, convert them to PNG: magick .*[/\\]\*[/\\]\*\.avif/,
  );
  const file = put(getTestHost(), Buffer.from('\0\0\0\x18ftypheic', 'latin1'), 'a.heic');
  const { message } = await captureLoadError(getTestHost(), () =>
    loadPlainSamples(getTestHost(), [file]),
  );
  assert.match(message, /format HEIC; convert it to PNG: magick .*a\.heic/);
});

const cmyk = 'it uses CMYK colors: save it as RGB';
const refused: readonly (readonly [string, () => readonly string[], SamplesOptions, string])[] = [
  [
    'a damaged file',
    () => [put(getTestHost(), grey(1).subarray(0, 50), 'cut.png')],
    { labels: 'none' },
    'ERR_DATA cut.png: it is corrupt or truncated',
  ],
  ...Object.entries({
    'a damaged image': ['cut.png', grey(1).subarray(0, 50), 'cut.png: it is corrupt'],
    'an empty image': ['none.png', '', 'TIFF): b/none.png'],
    'a partly copied image': ['3.png.crdownload', grey(1), 'is an incomplete file'],
  } as const).map(
    ([name, [file, content, message]]) =>
      [
        `${name} in a folder`,
        () => [createFolder({ 'a/1.png': grey(1), 'b/2.png': grey(2), [`b/${file}`]: content })],
        {},
        message,
      ] as const,
  ),
  [
    'a truncated JPEG file',
    () => [put(getTestHost(), picture('baseline.jpg').subarray(0, 250), 'cut.jpg')],
    { labels: 'none' },
    'ERR_DATA cut.jpg: it is corrupt or truncated',
  ],
  [
    'CMYK colors',
    () => [put(getTestHost(), picture('cmyk.jpg'), 'cmyk.jpg')],
    { labels: 'none' },
    `ERR_DATA cmyk.jpg: ${cmyk}`,
  ],
  [
    'images without a class',
    () => [put(getTestHost(), grey(1), 'one.png')],
    {},
    'ERR_DATA one.png: for classification, images must be in one subfolder',
  ],
  [
    'a folder without images',
    () => [createFolder({ 'a/b.txt': 'x' })],
    {},
    'a folder with no PNG, JPEG, WebP, BMP, GIF or TIFF images; pass the data files themselves; found a/b.txt',
  ],
  [
    'regression on non-numeric folder names',
    () => [photos()],
    { labels: 'number' },
    'cat/1.png: for regression, the folder or file names of the images must be numbers',
  ],
  [
    'a wrong explicit format',
    () => [put(getTestHost(), 'a,b\n1,2\n', 'a.csv')],
    { format: 'images' },
    'ERR_DATA a.csv:1:1: an image is a file of PNG',
  ],
  [
    'a model trained on other features',
    () => [photos()],
    { like: { storage: 'u8', columns: 4, base: 0, classes: [], scale: 1 } },
    'ERR_DATA the model was not trained on grayscale or color images',
  ],
];

for (const [what, paths, options, wanted] of refused) {
  test(`images: reports an error for ${what}`, async () => {
    const { code, message } = await captureLoadError(getTestHost(), () =>
      loadPlainSamples(getTestHost(), paths(), options),
    );
    assert.ok(`${code} ${message}`.includes(wanted), `${code} ${message}`);
  });
}

test('images: classes are inferred from file names, except camera-generated ones', async () => {
  const named = (nameOf: (i: number) => string) =>
    createFolder(Object.fromEntries(dots.map((i) => [nameOf(i), dot(i)])));
  const pets = named((i) => `${i % 2 === 0 ? 'cat' : 'great_dane'}_${i}.png`);
  const train = await load(pets, {});
  assert.equal(train.classes, ['cat', 'great_dane']);
  assert.match(train.warnings.join(), /the file names: cat, great_dane/);
  const later = await load(
    named((i) => `cat.${i}.png`),
    { like: train, compared: true },
  );
  assert.ok(later.data.every(({ label }) => label === 'cat'));
  const photos = named((i) => `${i % 2 === 0 ? 'IMG' : 'DSC'}_${i}.png`);
  assert.match(
    (await captureLoadError(getTestHost(), () => load(photos, {}))).message,
    /one subfolder per class/,
  );
});

test('images: class names can be merged case-insensitively', async () => {
  const files = { 'a.png': dot(0), 'b.png': dot(1), 'c.png': dot(2) };
  const folder = createFolder({
    ...files,
    'list.csv': 'file,kind\na.png,cat\nb.png,Cat\nc.png,dog\n',
  });
  const path = join(folder, 'list.csv');
  const plain = await loadPlainSamples(getTestHost(), [path]);
  assert.match(plain.warnings.join(), /differ only in capitals \("Cat", "cat"\)/);
  const joined = await loadPlainSamples(getTestHost(), [path], { table: { ignoreCase: true } });
  assert.equal([joined.classes, joined.warnings], [['cat', 'dog'], []]);
});

test.run();
