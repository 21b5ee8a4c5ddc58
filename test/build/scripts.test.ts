// Bundles are rewritten as text into scripts for V8's code cache (build/bundles/node.mjs).
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { runInThisContext } from 'node:vm';
import { transformSync } from 'esbuild';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { root } from '../helpers/source-tree.ts';

const { wrapScript } = await import(pathToFileURL(join(root, 'build/bundles/node.mjs')).href);

test('a script imports through its loader, and keeps its strings wherever a line breaks', () => {
  const texts = ['import(url)', "await import('name')"];
  const source = `module.exports = [${texts.map((text) => JSON.stringify(text)).join()}, import(require)];`;
  for (let lineLimit = 1; lineLimit < source.length; lineLimit++) {
    const { code } = transformSync(source, { minifyWhitespace: true, lineLimit });
    const module = { exports: [] };
    runInThisContext(wrapScript(code))(module, 'path', '', '', (path) => `loaded ${path}`);
    assert.equal(module.exports, [...texts, 'loaded path'], code);
  }
});

test.run();
