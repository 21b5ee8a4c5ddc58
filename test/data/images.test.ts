// Decoding PNG and JPEG files: src/data/images.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { picture, pngFile, withOrientation, type PngKind } from '../helpers/images.ts';
import { put, loadPlainSamples, type PlainLoad } from '../helpers/loading.ts';
import { closeShares, getTestHost } from '../helpers/shares.ts';
import { createFolder, grey, load, pixels } from '../helpers/image-folders.ts';

test.after(closeShares);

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
  test(`images: decodes ${kind.colours} PNG at ${kind.depth} bits`, async () => {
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

test('images: white and black drawings on a transparent background stay visible', async () => {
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

test('images: 12-bit sensor data in a 16-bit file keeps its precision', async () => {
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
  test(`images: ${name} decodes to the expected pixels`, async () => {
    const got = await load(put(getTestHost(), picture(name)));
    assert.equal(got.image, { width: 24, height: 16, channels: name === 'grey.jpg' ? 1 : 3 });
    assert.is(corners(got), 'black white white red');
  });
}

test('images: JPEG files are rotated according to their Exif orientation', async () => {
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

test.run();
