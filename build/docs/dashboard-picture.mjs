// The dashboard's picture in the manual, for light and for dark pages: docs/images/dashboard.png and dashboard-dark.png. Three
// hosts train a classifier, and one of them is slow.
import { spawn } from 'node:child_process';
import { copyFileSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { transform } from 'esbuild';
import { root } from '../setup.mjs';
import { takeScreenshots } from './screenshots.mjs';

/** Starts the run in a folder; returns the address of its page. */
function startRun(cwd) {
  const args = 'launch --local 3 --dashboard -- train classifier.mjs digits.csv.gz --threads 1';
  const run = spawn(
    process.execPath,
    [join(root, 'build/perpetuum.mjs'), ...args.split(' '), '--max-iter', '400'],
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
  // The page shows the command, and so the names of its files.
  const folder = join(root, 'build/picture');
  mkdirSync(folder, { recursive: true });
  copyFileSync(join(root, 'examples/data/digits.csv.gz'), join(folder, 'digits.csv.gz'));
  const source = readFileSync(join(root, 'test/programs/straggling-program.ts'), 'utf8');
  const { code } = await transform(source, { loader: 'ts' });
  writeFileSync(
    join(folder, 'classifier.mjs'),
    code.replace(/\.\.\/\.\.\/src\/[^"']+/, 'perpetuum'),
  );
  const { run, address } = startRun(folder);
  try {
    await takeScreenshots('dashboard', { width: 1200, height: 760 }, async (page) => {
      await page.goto(await address);
      await page.getByText('is a straggler').waitFor({ timeout: 120_000 });
      // Enough passes for a curve.
      await page.waitForTimeout(15_000);
    });
  } finally {
    run.kill('SIGINT');
    rmSync(folder, { recursive: true });
  }
}
