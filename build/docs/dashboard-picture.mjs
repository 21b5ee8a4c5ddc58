// The dashboard's picture in the manual, for light and for dark pages: docs/images/dashboard.png and dashboard-dark.png. Three
// hosts train a classifier, and one of them is slow. It needs Chromium: CHROMIUM names it, if not /usr/bin/chromium.
import { spawn } from 'node:child_process';
import { copyFileSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { crc32, deflateSync } from 'node:zlib';
import { transform } from 'esbuild';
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

/** Starts the run in a folder; returns the address of its page. */
function startRun(cwd) {
  const args = 'launch --local 3 --dashboard -- train classifier.mjs digits.csv.gz --threads 1';
  const run = spawn(
    process.execPath,
    [join(root, 'build/perpetuum.mjs'), ...args.split(' '), '--passes', '400'],
    { cwd, stdio: ['ignore', 'ignore', 'pipe'] },
  );
  const address = new Promise((resolve, reject) => {
    let stderr = '';
    run.stderr.on('data', (text) => {
      stderr += text;
      const [url] = /http:\S+/.exec(stderr) ?? [];
      if (url) resolve(url);
    });
    run.on('close', () => reject(new Error(stderr)));
  });
  return { run, address };
}

export async function dashboard() {
  setupTests();
  const { chromium } = createRequire(join(root, 'test/package.json'))('playwright-core');
  // The page shows the command, and so the names of its files.
  const folder = join(root, 'build/picture');
  mkdirSync(folder, { recursive: true });
  copyFileSync(join(root, 'examples/data/digits.csv.gz'), join(folder, 'digits.csv.gz'));
  const source = readFileSync(join(root, 'test/programs/straggling-program.ts'), 'utf8');
  const { code } = await transform(source, { loader: 'ts' });
  writeFileSync(join(folder, 'classifier.mjs'), code.replace('../../src/index.ts', 'perpetuum'));
  const { run, address } = startRun(folder);
  const browser = await chromium.launch({
    executablePath: process.env.CHROMIUM ?? '/usr/bin/chromium',
  });
  try {
    const pages = [
      ['light', 'dashboard.png'],
      ['dark', 'dashboard-dark.png'],
    ].map(async ([colorScheme, name]) => {
      const page = await browser.newPage({ colorScheme, viewport: { width: 1200, height: 760 } });
      await page.goto(await address);
      await page.getByText('is a straggler').waitFor();
      // Enough passes for a curve.
      await page.waitForTimeout(15_000);
      writeFileSync(join(root, 'docs/images', name), quantizePng(await page.screenshot()));
    });
    await Promise.all(pages);
  } finally {
    await browser.close();
    run.kill('SIGINT');
    rmSync(folder, { recursive: true });
  }
}
