// User-supplied strings are escaped, so that they cannot control the terminal.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { printable, printableLines } from '../../src/base/printable.ts';

test('printable escapes control characters', () => {
  assert.is(printable('\x1b[31mcol\x07'), '\\u001b[31mcol\\u0007');
  assert.is(printable('a\tb\r\nc\x7f\x9b2J'), 'a\\tb\\r\\nc\\u007f\\u009b2J');
  assert.is(printable('pay\u202egnp.exe\u2066x\u2069'), 'pay\\u202egnp.exe\\u2066x\\u2069');
});

test('printable leaves ordinary Unicode text unchanged', () => {
  const texts = ['Größe in µm', 'C:\\data\\new.csv', '東京', 'שלום', 'می‌خواهم', '👩‍🌾', ' a  b ', ''];
  for (const text of texts) assert.is(printable(text), text);
});

test('escaped JSON parses to the same value', () => {
  const value = { text: '\x1b]0;title\x07 \x9b \u202e " \\ \n' };
  const shown = printable(JSON.stringify(value));
  assert.not.match(shown, /[\p{Cc}\u202e]/u);
  assert.equal(JSON.parse(shown), value);
});

test('printableLines preserves line breaks', () => {
  assert.is(printableLines('first\tone\nsecond\x1b[2J\n'), 'first\\tone\nsecond\\u001b[2J\n');
});

test.run();
