// The static documentation site: links and redirects resolve without a server.
import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { packageFolder } from '../helpers/command.ts';
import { readPages } from '../helpers/manual.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-site-'));
test.after(() => rmSync(folder, { recursive: true, force: true }));

/** Texts of the pages, by their paths. */
const pages = new Map<string, string>();

test.before(() => {
  const eleventy = join(packageFolder, 'test/node_modules/@11ty/eleventy/cmd.cjs');
  const words = ['--config=docs/site/eleventy.config.js', '--quiet', `--output=${folder}`];
  const { status, stderr } = spawnSync(process.execPath, [eleventy, ...words], {
    cwd: packageFolder,
    encoding: 'utf8',
  });
  assert.is(status, 0, stderr);
  for (const name of readdirSync(folder, { recursive: true, encoding: 'utf8' })) {
    if (name.endsWith('.html'))
      pages.set(join(folder, name), readFileSync(join(folder, name), 'utf8'));
  }
});

test('site: links lead to existing pages and headings', () => {
  const wrong: string[] = [];
  for (const [path, whole] of pages) {
    const html = whole.replaceAll(/(<script[^>]*>)[^]*?(?=<\/script>)/g, '$1');
    for (const [, target = ''] of html.matchAll(
      /(?:href|src|srcset|url)="?(?!https?:|mailto:|data:)([^"]+)"/g,
    )) {
      const [file = '', anchor] = decodeURIComponent(target).split('#');
      const to = file === '' ? path : join(dirname(path), file);
      const hasAnchor = anchor === undefined || (pages.get(to) ?? '').includes(`id="${anchor}"`);
      if (!existsSync(to) || !hasAnchor) wrong.push(`${path.slice(folder.length)}: ${target}`);
    }
  }
  assert.equal(wrong, []);
});

test('site: the navigation has the sections of the table of contents, and every page', () => {
  const [nav = ''] = /<nav[^]*<\/nav>/.exec(pages.get(join(folder, 'index.html')) ?? '') ?? [];
  const listMatches = (text: string, pattern: RegExp) =>
    Array.from(text.matchAll(pattern), ([, match]) => match);
  const manual = readPages().filter(({ path }) => path.startsWith('docs/'));
  const contents = manual.find(({ path }) => path === 'docs/README.md')!;
  assert.equal(listMatches(nav, /<p id=.*?>(.*?)</g), listMatches(contents.text, /^## (.*)$/gm));
  const isListed = (path: string) => nav.includes(`"./${path.replace(/md$/, 'html')}"`);
  const unlisted = manual.map(({ path }) => path).filter((path) => !isListed(path));
  assert.equal(unlisted, [contents.path]);
});

test('site: the search index contains the text of page sections', () => {
  const data = readFileSync(join(folder, 'docs/site/search-data.js'), 'utf8');
  const parts = JSON.parse(data.slice(data.indexOf('['), data.lastIndexOf(']') + 1)) as {
    readonly id: string;
    readonly text: string;
  }[];
  const about = parts.find(
    ({ id }) =>
      id === 'docs/guide/evaluation-and-cross-validation.html#overfitting-leakage-and-drift',
  );
  assert.match(about?.text ?? '', 'regularization');
});

test.run();
