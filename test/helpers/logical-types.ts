// A table with a column of each logical type, as JavaScript values. generate.py in `typesFolder` writes the same table.
import { join } from 'node:path';
import { upTo } from '../../src/base/lists.ts';
import { packageFolder } from './command.ts';

export const typesFolder = join(packageFolder, 'test/testdata/logical-types');

const moment = (k: number) => new Date(Date.UTC(2024, 2, 1 + 5 * k, 1 + 7 * k, 30));
const wallClock = (k: number) => moment(k).toISOString().slice(0, 19);
const day = (k: number) => wallClock(k).slice(0, 10);
const hours = (k: number) => `${String(1 + 11 * k).padStart(2, '0')}:00:00.500`;
const word = (k: number) => ['red', 'grün', 'blue', 'a rather long name'][k]!;
const key = (k: number) => Buffer.of(255, 128 + k, 0, 7);
const account = (k: number) => 123456789012345670n + BigInt(k);
const price = (k: number) => (111 * k - 150) / 100;

/** Each column has four values. */
const kinds: Readonly<Record<string, (k: number) => unknown>> = {
  flag: (k) => k > 1,
  int8: (k) => 3 * k - 5,
  uint32: (k) => 1e9 * (k + 1),
  int64Id: account,
  uint64Id: (k) => 2n ** 63n + BigInt(k),
  float16: (k) => k / 4,
  float32: (k) => k / 8,
  float64: (k) => k / 10,
  decimal32: price,
  decimal64: price,
  decimal256: price,
  decimal64Id: account,
  decimalId: (k) => -account(k),
  scaledId: account,
  string: word,
  largeString: word,
  dictionary: word,
  textBytes: (k) => Buffer.from(word(k)),
  binary: key,
  fixedBinary: key,
  bit: (k) => Buffer.of(k),
  uuid: (k) => `f81d4fae-7dec-11d0-a765-00a0c91e6bf${k}`,
  json: (k) => ({ size: k, color: word(k) }),
  date: day,
  instant: moment,
  wallClock,
  time32: (k) => wallClock(k).slice(11),
  time64: (k) => `00:0${k}:01.123`,
  duration: hours,
  struct: (k) => ({ at: moment(k), local: wallClock(3 - k), took: hours(k), key: key(k) }),
  map: (k) => new Map(Object.entries({ a: k / 2, b: k * k })),
  vector: (k) => Float32Array.of(k / 2, k * k),
  prices: (k) => [k / 2, k * k],
  tags: (k) => upTo(k).map(word),
  tagIds: (k) => upTo(k + 1).map((j) => 10 + j),
  days: (k) => [new Date(day(k))],
  lines: (k) => [{ count: k, took: hours(k) }],
};

export const typedColumns = Object.keys(kinds);

export const typedRows = upTo(60).map((i): Record<string, unknown> => {
  const cells = Object.entries(kinds).map(
    ([name, value], c) =>
      [name, (i + c) % 11 === 0 ? null : value(((i * (c + 1) + c) % 61) % 4)] as const,
  );
  return { ...Object.fromEntries(cells), y: ((i * 37) % 101) / 4 };
});
