// The files of testdata/keep, and a model to predict them with.
import { cpSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import { upTo } from '../../src/base/lists.ts';
import { runOnHosts } from './part-folders.ts';

/** The first and the last row of each column, as JSON. The row between them is null. */
export const exactColumns: Readonly<Record<string, readonly string[]>> = {
  id: ['9223372036854775807', '-9223372036854775808'],
  u64: ['18446744073709551615', '0'],
  u32: ['4294967295', '0'],
  i8: ['-128', '127'],
  zip: ['"00420"', '""'],
  text: ['"=1+1"', JSON.stringify(' e\u0301\n"NA" ')],
  flag: ['true', 'false'],
  f32: ['0.1', 'null'],
  price: ['1.50', '-0.05'],
  wide: [`${'9'.repeat(34)}.9999`, '-1.0000'],
  huge: [`-${'9'.repeat(60)}`, '0'],
  day: ['"2024-10-04"', '"1969-12-31"'],
  at: ['"2023-11-14T22:13:20.123456789Z"', '"1969-12-31T23:59:59.999999999Z"'],
  local: ['"9999-12-31T23:59:59.999999"', '"1970-01-01T00:00:00"'],
  clock: ['"00:00:00.001"', '"23:59:59"'],
  wait: ['"30:00:00"', '"-00:00:01"'],
  uuid: ['"00010203-0405-0607-0809-0a0b0c0d0e0f"', '"ffffffff-ffff-ffff-ffff-ffffffffffff"'],
  bytes: ['"AP8="', '""'],
  doc: [JSON.stringify('{"a": 1.0}'), '"[]"'],
  list: ['[9007199254740993,null]', '[]'],
  user: ['{"id":9007199254740993,"tags":["a"]}', '{"id":null,"tags":null}'],
};

/** A folder for the tests of a file. It has the files, and the model `m`, which predicts about x. */
export function useIdentityModel(): string {
  const folder = mkdtempSync(join(tmpdir(), 'perpetuum-test-'));
  test.before(async () => {
    cpSync(join(import.meta.dirname, '../../test/testdata/keep'), folder, { recursive: true });
    writeFileSync(
      join(folder, 'train.csv'),
      `x,y\n${upTo(200)
        .map((i) => `${(i % 29) / 4},${(i % 29) / 4 + (i % 3) / 50}\n`)
        .join('')}`,
    );
    await runOnHosts(folder, 'train lasso train.csv --label y --out m --quiet');
  });
  test.after(() => rmSync(folder, { recursive: true }));
  return folder;
}
