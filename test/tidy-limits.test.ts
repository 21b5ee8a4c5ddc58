// A limit that a message states is one that users reach, so the manual lists it.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { readRoot, readTree } from './helpers/source-tree.ts';

test('tidy: limits.md has every limit that a message about data, models or calls states', () => {
  const page = readRoot('docs/reference/limits.md')!;
  const stated = readTree()
    .filter(({ path }) => /^src\/(base|data|models|apps\/api)\//.test(path))
    .flatMap(({ text }) => [...text.matchAll(/\$\{[^}]*\blimits\.(\w+)/g)].map(([, name]) => name));
  assert.ok(stated.length > 20);
  assert.equal(
    [...new Set(stated)].filter((name) => !page.includes(`<!-- ${name} -->`)),
    [],
  );
});

test.run();
