// The map in the tutorial on embeddings, from the commands of that page. pictures.mjs calls it.
import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { root } from '../setup.mjs';
import { takeScreenshots } from './screenshots.mjs';

/** Returns what the last command prints. */
export async function embeddings() {
  const folder = join(root, 'build/picture');
  const tutorial = readFileSync(join(root, 'docs/tutorials/embeddings.md'), 'utf8');
  mkdirSync(folder, { recursive: true });
  try {
    const outputs = tutorial.match(/(?<=^perpetuum ).*/gm).map((line) => {
      const words = line.split(' ').map((word) => word.replace(/^examples\//, '../../$&'));
      return execFileSync(process.execPath, ['../perpetuum.mjs', ...words], { cwd: folder });
    });
    await takeScreenshots('embeddings', { width: 1100, height: 720 }, (page) =>
      page.goto(pathToFileURL(join(folder, 'passages.html')).href),
    );
    return `\n${String(outputs.at(-1))}`;
  } finally {
    rmSync(folder, { recursive: true });
  }
}
