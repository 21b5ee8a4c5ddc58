// The flame graph in the tutorial on custom algorithms, from a profile of the BPR example. pictures.mjs calls it.
import { execFileSync } from 'node:child_process';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { root } from '../setup.mjs';
import { takeScreenshots } from './screenshots.mjs';

export async function flame() {
  const out = join(root, 'build/picture');
  const training = 'train build/examples/12-bpr.js examples/data/books.csv --max-iter 1000 --quiet';
  const command = ['build/perpetuum.mjs', 'profile', '--out', out, '--', ...training.split(' ')];
  execFileSync(process.execPath, command, { cwd: root });
  try {
    await takeScreenshots('flame-graph', { width: 1000, height: 440 }, (page) =>
      page.goto(pathToFileURL(join(out, 'index.html')).href),
    );
  } finally {
    rmSync(out, { recursive: true });
  }
}
