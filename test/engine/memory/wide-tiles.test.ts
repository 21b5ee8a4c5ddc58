// The setting for wide tiles, on any version of Node.js. test/kernels/revectorized.test.ts runs those that have them.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { wantsWideTiles } from '../../../src/base/revectorizer.ts';
import { usesWideTiles } from '../../../src/engine/memory/wide-tiles.ts';

function withSetting<T>(setting: string, action: () => T): T {
  process.env['PERPETUUM_WIDE_TILES'] = setting;
  try {
    return action();
  } finally {
    delete process.env['PERPETUUM_WIDE_TILES'];
  }
}

test('wide tiles: the setting overrides the choice by model', () => {
  const decide = () => [wantsWideTiles(false), wantsWideTiles(true)];
  assert.equal(withSetting('', decide), [false, true]);
  assert.equal(withSetting('on', decide), [true, true]);
  assert.equal(withSetting('off', decide), [false, false]);
});

test('wide tiles: a process without the flag keeps narrow tiles', () => {
  assert.not(withSetting('on', usesWideTiles));
});

test('wide tiles: an unknown setting is refused', () => {
  assert.throws(
    () => withSetting('1', usesWideTiles),
    /PERPETUUM_WIDE_TILES must be on or off, got "1"/,
  );
});

test.run();
