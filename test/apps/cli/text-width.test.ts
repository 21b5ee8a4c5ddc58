// Tables in a terminal are measured in its columns: wide letters take two, and accents none.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { formatPairs, truncate } from '../../../src/apps/cli/results/text-layout.ts';
import { alignColumns } from '../../../src/base/format.ts';

test('text width: columns align', () => {
  const names = ['東京', 'e\u0301', 'abc'];
  const lines = alignColumns(names.map((name) => [name, '1']));
  assert.equal(lines, ['東京  1', 'e\u0301     1', 'abc   1']);
  assert.is(formatPairs([['東京', '1']]), `  東京${' '.repeat(10)}1\n`);
});

test('text width: a text is cut between letters', () => {
  const cut = ['abcde', 'abcdef', '東京都庁', '𠮷𠮷𠮷'].map((text) => truncate(text, 5));
  assert.equal(cut, ['abcde', 'abcd…', '東京…', '𠮷𠮷…']);
});

test.run();
