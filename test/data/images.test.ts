// PNG and JPEG files as samples: src/data/images.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { createNpy } from '../helpers/archives.ts';
import { picture, pngFile, withOrientation, type PngKind } from '../helpers/images.ts';
import { captureLoadError, put, loadPlainSamples, type PlainLoad } from '../helpers/loading.ts';
import { assertShares, closeShares, getTestHost, loadShares, values } from '../helpers/shares.ts';
import { inspectFile } from '../../src/data/inspect.ts';
import type { SamplesOptions } from '../../src/data/load/sample-options.ts';

test.after(closeShares);

let folders = 0;

/** A folder with these files. */
function createFolder(files: Readonly<Record<string, string | Uint8Array>>): string {
  const folder = join(getTestHost().folder, `images${folders++}`);
  for (const [name, content] of Object.entries(files)) {
    const path = join(folder, name);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, content);
  }
  return folder;
}

const load = (path: string, options: SamplesOptions = { labels: 'none' }) =>
  loadPlainSamples(getTestHost(), [path], options);

/** Names of the rows. */
const listNames = ({ ids }: Pick<PlainLoad, 'ids'>) => ids?.parts.map(({ lines }) => lines) ?? [];

/** Bytes of the first image. */
const pixels = ({ data }: PlainLoad) => data[0]!.values.map((value) => Math.round(value * 255));

const two = (samples: readonly number[]) => [
  samples.slice(0, samples.length / 2),
  samples.slice(samples.length / 2),
];
const kinds: readonly (readonly [PngKind, pixels: readonly number[], bytes: readonly number[]])[] =
  [
    [{ colours: 'grey', depth: 1 }, [0, 1, 1, 1, 0, 1], [0, 255, 255, 255, 0, 255]],
    [{ colours: 'grey', depth: 2 }, [0, 1, 2, 3, 0, 3], [0, 85, 170, 255, 0, 255]],
    [{ colours: 'grey', depth: 4 }, [0, 15, 3, 15, 0, 1], [0, 255, 51, 255, 0, 17]],
    [{ colours: 'grey', depth: 8 }, [0, 200, 3, 255, 0, 1], [0, 200, 3, 255, 0, 1]],
    [{ colours: 'grey', depth: 16 }, [0, 65535, 257, 32896, 0, 0], [0, 255, 1, 128, 0, 0]],
    [{ colours: 'rgb', depth: 8 }, [1, 2, 3, 250, 251, 252], [1, 2, 3, 250, 251, 252]],
    [{ colours: 'rgb', depth: 16 }, [257, 514, 771, 65535, 0, 0], [1, 2, 3, 255, 0, 0]],
    [{ colours: 'palette', depth: 8, palette: [9, 8, 7, 1, 2, 3] }, [1, 0], [1, 2, 3, 9, 8, 7]],
    [
      { colours: 'palette', depth: 1, palette: [9, 9, 9, 77, 77, 77] },
      [1, 0, 0, 1],
      [77, 9, 9, 77],
    ],
    // On white: nothing of a transparent pixel is seen, half of a half transparent one.
    [{ colours: 'grey+alpha', depth: 8 }, [0, 255, 0, 0, 55, 51, 10, 255], [0, 255, 215, 10]],
    [{ colours: 'rgb+alpha', depth: 8 }, [5, 6, 7, 255, 5, 6, 7, 0], [5, 6, 7, 255, 255, 255]],
  ];

for (const [kind, samples, bytes] of kinds) {
  test(`images: PNG in ${kind.colours} of ${kind.depth} bits`, async () => {
    const got = await load(put(getTestHost(), pngFile(two(samples), kind)));
    assert.equal(pixels(got), bytes);
    const colour =
      kind.colours.startsWith('rgb') || (bytes.length === 6 && kind.palette !== undefined);
    const [channels, pixelsOf] = colour ? [3, bytes.length / 3] : [1, bytes.length];
    const isDeep = kind.depth === 16;
    const depth = isDeep ? { depth: 16 } : {};
    assert.equal(got.image, { width: pixelsOf / 2, height: 2, channels, ...depth });
    const stored = isDeep ? ['f32', 1] : ['u8', 1 / 255];
    assert.equal([got.storage, got.scale, got.columns], [...stored, bytes.length]);
  });
}

test('images: white drawings on transparent ground are seen, as black ones are', async () => {
  const draw = (value: number, ground: number) =>
    [0, 1, 2].map((y) => [0, 1, 2].flatMap((x) => (x === y ? [value, 255] : [ground, 0])));
  const loadRow = async (rows: readonly (readonly number[])[]) => {
    const got = await load(put(getTestHost(), pngFile(rows, { colours: 'grey+alpha', depth: 8 })));
    return got.data[0]!.values.map(Math.round);
  };
  const [on, off] = [
    [1, 0, 0, 0, 1, 0, 0, 0, 1],
    [0, 1, 1, 1, 0, 1, 1, 1, 0],
  ];
  assert.equal(await loadRow(draw(255, 255)), on);
  assert.equal(await loadRow(draw(0, 255)), off);
  assert.equal(await loadRow(draw(0, 0)), off);
});

test('images: sensors use some of 16 bits, and keep all of their values', async () => {
  const sensor = (values: readonly number[]) =>
    pngFile(two(values), { colours: 'grey', depth: 16 });
  const files = { 'a/1.png': sensor([0, 1, 2, 4000]), 'b/1.png': sensor([900, 901, 4095, 7]) };
  const like = await loadPlainSamples(getTestHost(), [
    createFolder({ ...files, 'b/2.png': grey(51) }),
  ]);
  assert.equal([like.image?.depth, like.storage, like.scale], [12, 'f32', 1]);
  const levels = like.data.map(({ values }) => values.map((value) => Math.round(value * 4095)));
  assert.equal(levels, [
    [0, 1, 2, 4000],
    [900, 901, 4095, 7],
    [819, 819, 819, 819],
  ]);
  // Darker ones, by themselves, mean the same to a model.
  const dark = put(getTestHost(), sensor([5, 6, 7, 8]));
  const later = await loadPlainSamples(getTestHost(), [dark], { like });
  assert.equal(
    later.data[0]!.values.map((value) => Math.round(value * 4095)),
    [5, 6, 7, 8],
  );
  // Models that know of no depth were trained on bytes.
  const { depth: _, ...image } = like.image!;
  const old = { ...like, image, storage: 'u8' as const, scale: 1 / 255 };
  const asBefore = await loadPlainSamples(
    getTestHost(),
    [put(getTestHost(), sensor([0, 257, 600, 65535]))],
    {
      like: old,
    },
  );
  assert.equal([asBefore.storage, pixels(asBefore)], ['u8', [0, 1, 2, 255]]);
});

/** Colours of the corners, black or red: upper left, upper right, lower left and lower right. */
function corners(got: PlainLoad): string {
  const { width, height, channels } = got.image!;
  const bytes = pixels(got);
  const at = (x: number, y: number) => {
    const [red = 0, green = red] = bytes.slice((y * width + x) * channels).slice(0, channels);
    return red < 40 ? 'black' : green < 110 ? 'red' : 'white';
  };
  const [right, low] = [width - 3, height - 3];
  return [at(2, 2), at(right, 2), at(2, low), at(right, low)].join(' ');
}

for (const name of ['baseline.jpg', 'progressive.jpg', 'interlaced.png', 'grey.jpg']) {
  test(`images: ${name} has the pixels of the picture`, async () => {
    const got = await load(put(getTestHost(), picture(name)));
    assert.equal(got.image, { width: 24, height: 16, channels: name === 'grey.jpg' ? 1 : 3 });
    assert.is(corners(got), 'black white white red');
  });
}

test('images: JPEG files are turned as Exif says that the camera was held', async () => {
  const seen = [
    'black white white red',
    'white black red white',
    'red white white black',
    'white red black white',
    'black white white red',
    'white black red white',
    'red white white black',
    'white red black white',
  ];
  for (const little of [true, false]) {
    for (const [i, wanted] of seen.entries()) {
      const file = put(getTestHost(), withOrientation(picture('baseline.jpg'), i + 1, little));
      const got = await load(file);
      assert.is(corners(got), wanted, `orientation ${i + 1}`);
      const { width, height } = got.image!;
      assert.equal([width, height], i < 4 ? [24, 16] : [16, 24], `orientation ${i + 1}`);
    }
  }
});

const grey = (value: number, width = 2, height = 2) =>
  pngFile(
    Array.from({ length: height }, () => new Array<number>(width).fill(value)),
    { colours: 'grey', depth: 8 },
  );

const photos = () =>
  createFolder({
    'cat/1.png': grey(10),
    'cat/old/2.png': grey(20),
    'dog/10.png': grey(30),
    'dog/2.png': grey(40),
    'dog/notes.txt': 'none',
    'dog/.hidden.png': grey(50),
    'emu/cut.png': grey(60).subarray(0, 50),
    'emu/3.png': grey(70),
  });

test('images: a folder has a class for each subfolder; what is no image is named and left out', async () => {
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
    'skipped 1 of 6 images: emu/cut.png (it is corrupt or truncated)',
  ]);
});

test('images: hosts hold their rows, whichever of them finds a damaged one', async () => {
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

test('images: of one size they stay as they are; others become squares, large ones smaller', async () => {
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

test('images: later images get the size and colours of the training data', async () => {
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
  test(`images: ${what} whose names are numbers are numbers to predict`, async () => {
    const got = await loadPlainSamples(getTestHost(), [createFolder(files)], { labels: 'number' });
    assert.equal([got.labels, got.classes], ['number', []]);
    const labels = got.data.map(({ label }) => label);
    assert.equal(labels, [17, 17, 63.5]);
  });
}

test('images: a class is the same however a system writes its letters', async () => {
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

test('images: other formats are named, with the command that converts them', async () => {
  const avif = Buffer.from('\0\0\0\x20ftypavif', 'latin1');
  const mixed = await loadPlainSamples(getTestHost(), [
    createFolder({ 'a/1.png': grey(1), 'a/2.avif': avif, 'b/1.png': grey(2) }),
  ]);
  assert.match(
    mixed.warnings.join(),
    /AVIF images are not supported, convert them to PNG: magick .*\/\*\/\*\.avif/,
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
  [
    'a JPEG file that is cut off',
    () => [put(getTestHost(), picture('baseline.jpg').subarray(0, 250), 'cut.jpg')],
    { labels: 'none' },
    'ERR_DATA cut.jpg: it is corrupt or truncated',
  ],
  [
    'colours of printers',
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
    'numbers to learn from folders that have other names',
    () => [photos()],
    { labels: 'number' },
    'cat/1.png: for regression, the folder or file names of the images must be numbers',
  ],
  [
    'a format that it is not',
    () => [put(getTestHost(), 'a,b\n1,2\n', 'a.csv')],
    { format: 'images' },
    'ERR_DATA a.csv:1:1: an image is a file of PNG',
  ],
  [
    'images for a model of other columns',
    () => [photos()],
    { like: { storage: 'u8', columns: 4, base: 0, classes: [], scale: 1 } },
    'ERR_DATA the model was not trained on grayscale or color images',
  ],
];

for (const [what, paths, options, wanted] of refused) {
  test(`images: ${what} ends with a message`, async () => {
    const { code, message } = await captureLoadError(getTestHost(), () =>
      loadPlainSamples(getTestHost(), paths(), options),
    );
    assert.ok(`${code} ${message}`.includes(wanted), `${code} ${message}`);
  });
}

/** Two images of 3 × 2 pixels: 0 to 17 and 100 to 117, with three colours, which come first or last. */
const cells = (first: boolean, width = 3) =>
  [0, 100].flatMap((from) =>
    Array.from({ length: width * 2 * 3 }, (_, i) => {
      const pixels = width * 2;
      return from + (first ? (i % pixels) * 3 + Math.floor(i / pixels) : i);
    }),
  );

test('arrays: images in one .npy file, labels in another', async () => {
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

test('arrays: colours that come first, as in PyTorch, come last', async () => {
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

test('arrays: rows may have classes or numbers in a second array', async () => {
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

test('arrays: missing values, and labels that are texts, end with a message', async () => {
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

test('images: a table that names images of two folders is refused', async () => {
  const grey = { colours: 'grey', depth: 8 } as const;
  const image = (value: number) => pngFile([[value], [value]], grey);
  const names = ['new/0', 'new/1', 'old/0', 'old/1'];
  const folder = createFolder(
    Object.fromEntries(names.map((name, i) => [`${name}.png`, image(i)])),
  );
  const read = (cells: readonly string[], from: string) => {
    const table = put(getTestHost(), `id,label\n${cells.join(',a\n')},b\n`);
    return loadPlainSamples(getTestHost(), [table, from], {});
  };
  const { code, message } = await captureLoadError(getTestHost(), () => read(['0', '1'], folder));
  assert.is(code, 'ERR_DATA');
  assert.match(message, /:2:1: it could be .*new\/0\.png or .*old\/0\.png: pass the folder that/);
  for (const got of [
    await read(['0', '1'], join(folder, 'old')),
    await read(['old/0.png', 'old/1.png'], folder),
  ]) {
    assert.equal(
      got.data.map(({ label, values }) => [label, Math.round(values[0]! * 255)]),
      [
        ['a', 2],
        ['b', 3],
      ],
    );
  }
});

test('images: a table without names keeps its first row, whose image may be missing', async () => {
  const rows = 'none.png,cat\na.png,cat\nb.png,dog\n';
  const folder = createFolder({ 'list.csv': rows, 'a.png': grey(1), 'b.png': grey(2) });
  const { message } = await captureLoadError(getTestHost(), () =>
    load(join(folder, 'list.csv'), {}),
  );
  assert.match(message, /list\.csv:1:1: no image with this name/);
  // Names without their ending look like the name of a column.
  writeFileSync(join(folder, 'list.csv'), rows.replaceAll('.png', ''));
  const read = (header?: boolean) =>
    loadPlainSamples(getTestHost(), [folder, join(folder, 'list.csv')], { header });
  assert.is((await read()).rows, 2);
  assert.match((await captureLoadError(getTestHost(), () => read(false))).message, /list\.csv:1:1/);
});

test('images: a table may name them as Windows does', async () => {
  const files = { 'pets/a.png': grey(1), 'pets/b.png': grey(2) };
  const table = 'file,kind\npets\\a.png,cat\npets\\b.png,dog\n';
  const folder = createFolder({ 'list.csv': table, ...files });
  const path = join(folder, 'list.csv');
  for (const paths of [[path], [join(folder, 'pets'), path]]) {
    const got = await loadPlainSamples(getTestHost(), paths);
    assert.equal([got.rows, got.classes], [2, ['cat', 'dog']]);
  }
});

test('images: a table that names them may be saved as spreadsheets do', async () => {
  const folder = createFolder({ 'a.png': grey(1), 'b.png': grey(2), 'c.png': grey(3) });
  const path = join(folder, 'list.csv');
  const plain = 'file,kind\na.png,cat\nb.png,dog\nc.png,cat\n';
  for (const table of [
    plain.replaceAll('\n', '\r'),
    plain.replaceAll('\n', ',\n'),
    plain.replace('b.png', ',\n\nb.png'),
    `Our pets,\n,\n${plain}`,
    `sep=,\n${plain}`,
    '```csv\n' + plain + '```\n',
    `file,"kind\nof pet"${plain.slice(9)}`,
  ]) {
    writeFileSync(path, table);
    for (const paths of [[path], [folder, path]]) {
      const got = await loadPlainSamples(getTestHost(), paths);
      const labels = got.data.map(({ label }) => label);
      assert.equal(labels, ['cat', 'dog', 'cat'], JSON.stringify(table));
    }
  }
  writeFileSync(path, `sep=,\n${plain}\nd.png,cat\n`);
  assert.match(
    (await captureLoadError(getTestHost(), () => load(path, {}))).message,
    /list\.csv:7:1: no image/,
  );
});

const dot = (value: number) => pngFile([[value, 0]], { colours: 'grey', depth: 8 });
const dots = [0, 1, 2, 3, 4, 5];

test('images: classes in the names of the files, but not in those that cameras give', async () => {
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

test('images: a table with a column for each class, and paths of another machine', async () => {
  const files = Object.fromEntries(dots.map((i) => [`pics/p${i}.png`, dot(i)]));
  const hot = dots.map((i) => `p${i},${i % 2},${1 - (i % 2)}\n`).join('');
  const far = dots.map((i) => `/kaggle/input/pics/p${i}.png,${i % 2 === 0 ? 'rust' : 'healthy'}\n`);
  const folder = createFolder({
    ...files,
    'hot.csv': `image_id,healthy,rust\n${hot}`,
    'far.csv': `path,state\n${far.join('')}`,
  });
  const first = await loadPlainSamples(
    getTestHost(),
    [join(folder, 'hot.csv'), join(folder, 'pics')],
    {},
  );
  const second = await load(join(folder, 'far.csv'), {});
  for (const { classes, data } of [first, second]) {
    assert.equal(classes, ['healthy', 'rust']);
    assert.equal(
      data.map(({ label }) => label),
      dots.map((i) => (i % 2 === 0 ? 'rust' : 'healthy')),
    );
  }
});

test('images: classes that differ by capitals alone are joined if asked', async () => {
  const files = { 'a.png': dot(0), 'b.png': dot(1), 'c.png': dot(2) };
  const folder = createFolder({
    ...files,
    'list.csv': 'file,kind\na.png,cat\nb.png,Cat\nc.png,dog\n',
  });
  const path = join(folder, 'list.csv');
  const plain = await loadPlainSamples(getTestHost(), [path]);
  assert.match(plain.warnings.join(), /differ only in capitals \("Cat", "cat"\)/);
  const joined = await loadPlainSamples(getTestHost(), [path], { table: { joinCase: true } });
  assert.equal([joined.classes, joined.warnings], [['cat', 'dog'], []]);
});

test('images: a table that names them is inspected as images, and says if it leaves them out', async () => {
  const files = Object.fromEntries(dots.map((i) => [`p${i}.png`, dot(i)]));
  const folder = createFolder({
    ...files,
    'two.csv': `file,kind\n${dots.map((i) => `p${i}.png,${i % 2 === 0 ? 'cat' : 'dog'}\n`).join('')}`,
    'seen.csv': `file,kind,remark\n${dots.map((i) => `p${i}.png,${i % 2 === 0 ? 'cat' : 'dog'},seen\n`).join('')}`,
    'more.csv': `file,kind,age\n${dots.map((i) => `p${i}.png,${i % 2 === 0 ? 'cat' : 'dog'},${i}\n`).join('')}`,
  });
  const inspect = async (name: string, label?: string) => {
    const told: string[] = [];
    const onNote = ({ text }: { readonly text: string }) => void told.push(text);
    const found = await inspectFile(join(folder, name), { label, onNote }, getTestHost());
    return [found.format, found.rows, told.some((text) => text.includes('listed in "file"'))];
  };
  assert.equal(await inspect('two.csv'), ['images', 6, false]);
  assert.equal(await inspect('seen.csv'), ['images', 6, false]);
  assert.equal(await inspect('more.csv'), ['csv', 6, true]);
  assert.equal(await inspect('more.csv', 'kind'), ['images', 6, false]);
});

test.run();
