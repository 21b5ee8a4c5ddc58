// Bytes to text: any chunking gives the same text, and the same line for an invalid byte.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createPrng } from '../../src/base/prng.ts';
import { createTextDecoder, decodeSettings } from '../../src/base/text-decoder.ts';
import { createDecoder } from '../../src/data/convert/encoding/decoders.ts';
import { parseEncoding } from '../../src/data/convert/encoding/names.ts';

/** A line as text and as bytes, and bytes that are invalid. */
const samples = {
  'utf-8': ['ä\ufffd😀\r\n', 'c3a4efbfbdf09f98800d0a', 'c328'],
  'utf-16le': ['Ċ😀\n', '0a013dd800de0a00', '00dc'],
  'utf-32be': ['😀\n', '0001f6000000000a', '00110000'],
  cp949: ['똠a\n', '8c63610a', 'ff'],
  shift_jis: ['表\r', '955c0d', '8220'],
} as const;

function decodeInChunks(bytes: Buffer, name: string, chunkBytes: number): string {
  const source = { path: 'a', encoding: parseEncoding(name), createDecoder };
  const decode = createTextDecoder(source, bytes);
  let text = '';
  for (let at = 0; at < bytes.length; at += chunkBytes)
    text += decode(bytes.subarray(at, at + chunkBytes), false);
  return text + decode(new Uint8Array(), true);
}

for (const [name, [text, line, invalid]] of Object.entries(samples)) {
  test(`text decoder: ${name}, in chunks of any size`, () => {
    const prng = createPrng(1);
    for (const most of [5, 50, 5000, 50_000]) {
      const [lines, chunkBytes] = [1 + prng.below(most), 1 + prng.below(8 * most)];
      const decode = (hex: string) => decodeInChunks(Buffer.from(hex, 'hex'), name, chunkBytes);
      assert.ok(decode(line.repeat(lines)) === text.repeat(lines));
      const rule = new RegExp(`^a:${lines + 1}: this line is not valid`);
      assert.throws(() => decode(line.repeat(lines) + invalid + line), rule);
      assert.throws(() => decode(line.repeat(lines) + line.slice(0, 2)), rule, 'a cut character');
    }
  });
}

test('text decoder: the code pages of Windows, DOS and macOS', () => {
  const expected = { latin1: '€’', 'windows-1251': 'Ђ’', cp850: 'ÇÆ', 'mac-roman': 'Äí' };
  for (const [name, text] of Object.entries(expected))
    assert.is(decodeInChunks(Buffer.of(0x80, 0x92), name, 1), text);
});

test('text decoder: a file of settings is UTF-8, or has a byte order mark', () => {
  for (const encoding of ['utf8', 'utf16le'] as const)
    assert.is(decodeSettings(Buffer.from('\ufeffnöde1\n', encoding), 'hosts'), 'nöde1\n');
  const read = () => decodeSettings(Buffer.from('a\nnöde1\n', 'latin1'), 'hosts');
  assert.throws(read, /^hosts:2: .*\nsave the file as UTF-8$/);
});

test.run();
