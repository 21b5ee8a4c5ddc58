// Screenshots for the manual, for light and for dark pages. They need Chromium: CHROMIUM names it, if not /usr/bin/chromium.
import { writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { crc32, deflateSync } from 'node:zlib';
import { PNG } from 'pngjs';
import { root, setupTests } from '../setup.mjs';

const colorsMax = 256;
const splitChannels = (color) => [color >> 16, (color >> 8) & 255, color & 255];

/** The most frequent colors of a picture, and for each color of the picture the number of the nearest of these. */
function buildPalette(pixels) {
  const counts = new Map();
  for (const pixel of pixels) counts.set(pixel, (counts.get(pixel) ?? 0) + 1);
  const byCount = [...counts].sort(([, a], [, b]) => b - a).map(([color]) => color);
  const palette = byCount.slice(0, colorsMax);
  const distance = (a, b) =>
    splitChannels(a).reduce((sum, part, i) => sum + (part - splitChannels(b)[i]) ** 2, 0);
  const nearest = (color) =>
    palette.reduce(
      (best, candidate, i) =>
        distance(candidate, color) < distance(palette[best], color) ? i : best,
      0,
    );
  return { palette, places: new Map(byCount.map((color) => [color, nearest(color)])) };
}

function chunk(name, body) {
  const content = Buffer.concat([Buffer.from(name), body]);
  const [length, sum] = [Buffer.alloc(4), Buffer.alloc(4)];
  length.writeUInt32BE(body.length);
  sum.writeUInt32BE(crc32(content));
  return Buffer.concat([length, content, sum]);
}

/** Converts a PNG file to 256 colors, which takes a third of the bytes that the browser's file has. */
function quantizePng(file) {
  const { width, height, data } = PNG.sync.read(file);
  const pixels = Array.from({ length: width * height }, (_, i) => data.readUIntBE(4 * i, 3));
  const { palette, places } = buildPalette(pixels);
  const rows = Array.from({ length: height }, (_, y) =>
    // Each row begins with the number of its filter; 0: none.
    [0, ...pixels.slice(y * width, (y + 1) * width).map((pixel) => places.get(pixel))],
  );
  const head = Buffer.from([0, 0, 0, 0, 0, 0, 0, 0, 8, 3, 0, 0, 0]);
  head.writeUInt32BE(width);
  head.writeUInt32BE(height, 4);
  return Buffer.concat([
    Buffer.from('\x89PNG\r\n\x1a\n', 'latin1'),
    chunk('IHDR', head),
    chunk('PLTE', Buffer.from(palette.flatMap(splitChannels))),
    chunk('IDAT', deflateSync(Buffer.from(rows.flat()), { level: 9 })),
    chunk('IEND', Buffer.alloc(0)),
  ]);
}

/** Writes docs/images/NAME.png and NAME-dark.png, once `open` has prepared a page for each. */
export async function takeScreenshots(name, viewport, open) {
  setupTests();
  const { chromium } = createRequire(join(root, 'test/package.json'))('playwright-core');
  const browser = await chromium.launch({
    executablePath: process.env.CHROMIUM ?? '/usr/bin/chromium',
  });
  try {
    const pages = Object.entries({ light: '', dark: '-dark' }).map(
      async ([colorScheme, suffix]) => {
        const page = await browser.newPage({ colorScheme, viewport });
        await open(page);
        const path = join(root, 'docs/images', `${name}${suffix}.png`);
        writeFileSync(path, quantizePng(await page.screenshot()));
      },
    );
    await Promise.all(pages);
  } finally {
    await browser.close();
  }
}
