// The manual holds for the published package: its links and pictures are shipped, and browser bundles have the stated sizes.
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { build } from 'esbuild';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { packageFolder } from '../helpers/command.ts';
import { findLinks, readPages } from '../helpers/manual.ts';

function listPackedFiles(): readonly string[] {
  const words = ['pack', '--dry-run', '--json', '--ignore-scripts'];
  // npm is a script on Windows.
  const shell = process.platform === 'win32';
  const done = spawnSync('npm', words, { cwd: packageFolder, shell, encoding: 'utf8' });
  assert.is(done.status, 0, done.stderr);
  const [packed] = JSON.parse(done.stdout) as { files: { path: string }[] }[];
  return packed!.files.map(({ path }) => path);
}

test('package: shipped Markdown files link only to shipped files and folders', () => {
  const paths = listPackedFiles();
  const links = paths
    .filter((path) => path.endsWith('.md'))
    .flatMap((path) =>
      findLinks({ path, text: readFileSync(join(packageFolder, path), 'utf8') }).map((link) => ({
        from: path,
        to: link.replace(/\/?(#.*)?$/, ''),
      })),
    );
  assert.ok(links.some(({ to }) => to === 'docs/images/classification-dark.svg'));
  const isShipped = (to: string) => paths.some((path) => `${path}/`.startsWith(`${to}/`));
  const broken = links.filter(({ to }) => !isShipped(to)).map(({ from, to }) => `${from}: ${to}`);
  assert.equal(broken, []);
});

/** Gzipped kilobytes of an application that imports `entry`, bundled and minified for browsers. */
async function measureBundle(entry: string): Promise<number> {
  const { outputFiles } = await build({
    stdin: { contents: `export { open } from '${entry}';`, resolveDir: packageFolder },
    bundle: true,
    minify: true,
    format: 'esm',
    platform: 'browser',
    tsconfigRaw: {},
    write: false,
  });
  return gzipSync(outputFiles[0]!.contents, { level: 9 }).length / 1000;
}

test('package: browser bundles have the sizes that the manual states, within 1 kB', async () => {
  const { text } = readPages().find(({ path }) => path === 'docs/guide/browsers-and-edge.md')!;
  const rows = [...text.matchAll(/^\| `(perpetuum\/anywhere[/\w]*)` \|.*\| (\d+) kB \|$/gm)];
  assert.is(rows.length, 3);
  const wrong: string[] = [];
  for (const [, entry = '', stated = ''] of rows) {
    const size = await measureBundle(entry);
    if (Math.abs(size - Number(stated)) > 1) wrong.push(`${entry}: ${size} kB, not ${stated}`);
  }
  assert.equal(wrong, []);
});

test.run();
