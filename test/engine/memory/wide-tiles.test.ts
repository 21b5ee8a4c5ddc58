// The setting for wide tiles, on any version of Node.js. test/kernels/revectorized.test.ts runs those that have them.
import { cachedDataVersionTag } from 'node:v8';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { compileKernels } from '../../../src/engine/memory/kernels.ts';
import { canRevectorize } from '../../../src/base/revectorizer.ts';
import { hasWideVectors, usesWideTiles } from '../../../src/engine/memory/wide-tiles.ts';

function withSetting<T>(setting: string, action: () => T): T {
  process.env['PERPETUUM_WIDE_TILES'] = setting;
  try {
    return action();
  } finally {
    delete process.env['PERPETUUM_WIDE_TILES'];
  }
}

test('wide tiles: a tested Node.js has them unless they are off, and keeps its flags', () => {
  const tag = cachedDataVersionTag();
  assert.not(withSetting('off', () => compileKernels('release').tiles));
  assert.is(Boolean(compileKernels('release').tiles), canRevectorize() && hasWideVectors());
  assert.is(cachedDataVersionTag(), tag);
});

test('wide tiles: an unknown setting is refused', () => {
  assert.throws(
    () => withSetting('1', usesWideTiles),
    /PERPETUUM_WIDE_TILES must be on or off, got "1"/,
  );
});

test.run();
