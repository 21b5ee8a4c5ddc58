// predictOne on an encoded image file, as a service would receive it.
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { close, load, LogisticRegression, SystemError, train } from '../../../src/index.ts';
import { pngFile } from '../../helpers/images.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-one-image-'));
test.after(async () => {
  await close();
  rmSync(folder, { recursive: true });
});

/** Bright and dark images, in folders that are called `names`. */
function photos(names: readonly [string, string]): string {
  const root = join(folder, names.join());
  for (const [k, name] of names.entries()) {
    mkdirSync(join(root, name), { recursive: true });
    for (let i = 0; i < 8; i++) {
      const grey = 200 * k + 5 * i;
      const rows = [0, 1, 2].map((y) => [grey, grey + y, grey]);
      writeFileSync(join(root, name, `${i}.png`), pngFile(rows, { colours: 'grey', depth: 8 }));
    }
  }
  return root;
}

test('predictOne classifies an image given as bytes, a path or a URL', async () => {
  const root = photos(['dark', 'light']);
  const out = join(folder, 'classes');
  await train({ model: 'mlr', data: root, out });
  const model = await load(out, LogisticRegression);
  const path = join(root, 'light', '3.png');
  const bytes = readFileSync(path);
  const upload = new Uint8Array(bytes).buffer;
  const inside = `data:image/png;base64,${bytes.toString('base64')}`;
  const percents = [...bytes].map((byte) => `%${byte.toString(16).padStart(2, '0')}`).join('');
  const uploads = [
    new Uint8Array(upload),
    new Blob([upload]),
    inside,
    new URL(inside),
    `data:image/png,${percents}`,
  ];
  for (const image of [bytes, upload, path, pathToFileURL(path), ...uploads]) {
    assert.is(await model.predictOne(image), 'light');
  }
  assert.is(await model.predictOne(join(root, 'dark', '0.png')), 'dark');
  // Pixels are a row, as ever.
  assert.is(model.predictOne(new Array<number>(9).fill(210)), 'light');
  assert.is(model.predictOne(Buffer.alloc(9, 10)) as unknown, 'dark');
  const refused = [
    [Buffer.from('%PDF-1.7').buffer, 'ERR_DATA', 'not an image in a supported format'],
    [bytes.subarray(0, 40), 'ERR_DATA', 'corrupt or truncated'],
    [join(folder, 'none.png'), 'ERR_DATA', 'cannot be read'],
    [new URL('https://example.org/a.png'), 'ERR_CONFIG', 'fetch it first'],
  ] as const;
  for (const [image, code, text] of refused) {
    const error = await Promise.resolve(model.predictOne(image)).catch((thrown: unknown) => thrown);
    assert.ok(error instanceof SystemError && error.code === code, String(error));
    assert.ok(error.message.includes(text), error.message);
  }
});

test('predictOne predicts a numeric target for an image', async () => {
  const root = photos(['17', '60.5']);
  const out = join(folder, 'numbers');
  await train({ model: 'lasso', data: root, out, options: { alpha: 1e-4 } });
  const model = await load(out);
  const found = Number(await model.predictOne(join(root, '60.5', '1.png')));
  assert.ok(Math.abs(found - 60.5) < 3, String(found));
});

test.run();
