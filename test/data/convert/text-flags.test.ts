// The kernel that searches text for anomalies that parsers cannot read, in all three builds, against Node's own
// decoder; it reads nothing beyond the text.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createPrng } from '../../../src/base/prng.ts';
import { compileKernels, instantiateKernels } from '../../../src/engine/memory/kernels.ts';
import { variants } from '../../helpers/lab.ts';

const memory = new WebAssembly.Memory({ initial: 64, maximum: 65536, shared: true });
const u8 = new Uint8Array(memory.buffer);
const TEXT = 1024 * 1024;
const [NOT_UTF8, MAYBE, CR_ALONE] = [1, 2, 4];
const strict = new TextDecoder('utf-8', { fatal: true });

const good = ['a', '\n', '\r\n', 'é', 'ж', '中', '😀', '한', 'ก', '“'].map((text) =>
  Buffer.from(text),
);
const bad = [[13], [0xe9], [0x80], [0xf0, 0x9f], [0xe4, 0xb8], [0xc3, 0xc3]].map((bytes) =>
  Buffer.from(bytes),
);

function isUtf8(bytes: Uint8Array): boolean {
  try {
    strict.decode(bytes);
    return true;
  } catch {
    return false;
  }
}

for (const variant of variants) {
  const kernels = instantiateKernels(compileKernels(variant), memory);
  const scan = (text: Buffer) => {
    u8.fill(0, TEXT - 64, TEXT);
    u8.set(text, TEXT);
    u8.fill(0xff, TEXT + text.length, TEXT + text.length + 128);
    return kernels.text_oddities(TEXT, TEXT + text.length);
  };

  test(`the text scanner agrees with Node's decoder on random bytes (${variant})`, () => {
    const prng = createPrng(5);
    for (let round = 0; round < 20_000; round++) {
      const wide = prng.below(2) === 0 ? [...good, ...bad] : good;
      const parts = Array.from({ length: prng.below(150) }, () => {
        return prng.below(30) > 0 ? good[0]! : wide[prng.below(wide.length)]!;
      });
      const text = Buffer.concat([...parts, Buffer.from('\n')]);
      const found = scan(text);
      const alone = /\r(?![\r\n])/.test(text.toString('latin1'));
      const wanted = (isUtf8(text) ? 0 : NOT_UTF8) | (alone ? CR_ALONE : 0);
      assert.is(found & ~MAYBE, wanted, text.toString('hex'));
    }
  });

  test(`the text scanner flags every decomposed character (${variant})`, () => {
    for (let code = 0xa0; code < 0xfffe; code++) {
      if (code >= 0xd800 && code < 0xe000) continue;
      const letter = String.fromCodePoint(code);
      const parts = letter.normalize('NFD');
      if (parts === letter || parts.normalize('NFC') !== letter) continue;
      for (const before of [0, 15, 62]) {
        const text = Buffer.from(`${'x'.repeat(before)}${parts}${'x'.repeat(70)}\n`);
        assert.is(scan(text) & MAYBE, MAYBE, code.toString(16));
      }
    }
    assert.is(scan(Buffer.from('Все счастливые семьи похожи, très élève, größer, “ja”\n')), 0);
  });
}

test.run();
