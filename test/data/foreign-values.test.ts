// Values that other programs and packages write mean what they mean there.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../src/base/lists.ts';
import { createPrng } from '../../src/base/prng.ts';
import { findCategory, indexCategories } from '../../src/data/cells/categories.ts';
import { parseHours } from '../../src/data/cells/times.ts';
import { close, KMeans, readTable, Ridge } from '../../src/index.ts';
import { withFolder } from '../helpers/command.ts';

test.after(close);

const prng = createPrng(11);
const durations = upTo(120).map(() => (prng.uint32() % 200_000) - 100_000);

const clock = (minutes: number) =>
  `${Math.floor(minutes / 60)}:${`${minutes % 60}`.padStart(2, '0')}:00`;
const floored = (minutes: number) =>
  [Math.floor(minutes / 1440), clock(((minutes % 1440) + 1440) % 1440)] as const;

/** How each program writes a number of minutes. */
const writers = {
  python: (minutes: number) => floored(minutes).join(' days, '),
  pandas: (minutes: number) => floored(minutes).join(minutes < 0 ? ' days +' : ' days '),
  postgres: (minutes: number) =>
    `${Math.trunc(minutes / 1440)} days ${minutes < 0 ? '-' : ''}${clock(Math.abs(minutes % 1440))}`,
  go: (minutes: number) =>
    `${minutes < 0 ? '-' : ''}${Math.floor(Math.abs(minutes) / 60)}h${Math.abs(minutes % 60)}m0s`,
  java: (minutes: number) => `PT${Math.trunc(minutes / 60)}H${minutes % 60}M`,
};

async function assertLearnsMinutes(rows, cells: readonly unknown[]) {
  const model = await new Ridge({ alpha: 1e-9, threads: 1 }).fit(rows, 'minutes');
  const predicted = [await model.predict(rows), cells.map((span) => model.predictOne({ span }))];
  for (const values of predicted)
    assert.ok(values.every((value, i) => Math.abs(value - durations[i]) < 1));
}

for (const [name, write] of Object.entries(writers)) {
  test(`durations of both signs, as ${name} writes them`, () =>
    withFolder(async (folder) => {
      const [texts, path] = [durations.map(write), join(folder, 'spans.csv')];
      texts.forEach((text, i) =>
        assert.ok(Math.abs(60 * parseHours(text, false) - durations[i]) < 1e-6, text),
      );
      writeFileSync(
        path,
        ['span,minutes', ...texts.map((text, i) => `"${text}",${durations[i]}`)].join('\n'),
      );
      await assertLearnsMinutes(await readTable(path), texts);
    }));
}

test('a range is no duration', () => {
  assert.ok(
    ['1h-2h', '1 day - 2 days', '--1h'].every((text) => Number.isNaN(parseHours(text, false))),
  );
});

test('an interval of pg has a sign in each part, and months of 30 days', async () => {
  class PostgresInterval {
    constructor(minutes: number) {
      const months = Math.round(minutes / 43_200);
      const rest = minutes - 43_200 * months;
      Object.assign(this, { months, days: Math.trunc(rest / 1440), minutes: rest % 1440 });
    }
  }
  const spans = durations.map((minutes) => new PostgresInterval(minutes));
  await assertLearnsMinutes(
    spans.map((span, i) => ({ span, minutes: durations[i] })),
    spans,
  );
});

test('a flat matrix that is not stored row after row is refused', async () => {
  const matrix = { data: Float64Array.of(0, 1, 2, 10, 11, 12), shape: [3, 2] };
  const fit = (layout: object) =>
    new KMeans({ nClusters: 1, threads: 1 }).fit({ ...matrix, ...layout }).then(
      () => 'fitted',
      ({ message }) => message,
    );
  assert.match(await fit({ fortranOrder: true }), /row after row.*fortranOrder/);
  assert.match(await fit({ stride: [1, 3], offset: 0 }), /row after row.*stride 1, 3/);
  assert.is(await fit({ stride: [2, 1], offset: 0, fortranOrder: false }), 'fitted');
});

const drawBelow = (count: number) => prng.uint32() % count;
const drawList = <T>(length: number, draw: () => T) => upTo(length).map(draw);
const listNames = ({ columns }) => columns.map((name) => name.replace(': ', ':')).sort();
const fitRidge = (X) => new Ridge({ threads: 1 }).fit(X, 'y');

/** A cell as plain values, and as a driver or a typed file gives it. */
const lists = {
  'a vector of int8': [() => drawList(3, () => drawBelow(1000) - 200), (x) => x.map(String)],
  'a vector of int8 with nulls': [
    () => [drawBelow(99), drawBelow(4) ? 7 : null],
    (x) => x.map((n) => n?.toString() ?? null),
  ],
  'tags of int8': [
    () => [...new Set(drawList(1 + drawBelow(4), () => drawBelow(8)))],
    (x) => x.map(String),
  ],
  'nested lists of int64': [
    () => [[drawBelow(2), 1], [drawBelow(2)]],
    (x) => x.map((row) => row.map(BigInt)),
  ],
  'nested typed arrays': [
    () => [[drawBelow(2), 1], [drawBelow(2)]],
    (x) => x.map((row) => Int32Array.from(row)),
  ],
  'records of int64': [
    () => drawList(2, () => ({ a: drawBelow(2) })),
    (x) => x.map(({ a }) => ({ a: BigInt(a) })),
  ],
};

for (const [name, [draw, convert]] of Object.entries(lists)) {
  test(`${name} are the same features in any type, in rows, a file and its table`, () =>
    withFolder(async (folder) => {
      const plain = drawList(80, () => ({ x: draw(), z: drawBelow(9), y: drawBelow(100) / 7 }));
      const typed = plain.map((row) => ({ ...row, x: convert(row.x) }));
      const path = join(folder, 'rows.jsonl');
      const written = name.includes('int8') ? typed : plain;
      writeFileSync(path, written.map((row) => JSON.stringify(row)).join('\n'));
      const model = await fitRidge(plain);
      const wanted = await model.predict(plain);
      const isSame = (found) => found.every((x, i) => Math.abs(x - wanted[i]) < 1e-3);
      for (const X of [typed, await readTable(path)]) {
        assert.ok(isSame(await model.predict(X)));
        const own = await fitRidge(X);
        assert.equal(listNames(own), listNames(model));
        const ofPlain = await own.predict(plain);
        assert.ok(typed.every((row, i) => Math.abs(own.predictOne(row) - ofPlain[i]) < 1e-3));
      }
    }));
}

test('lists of strings are tags if only some are integers, whichever come first', () =>
  withFolder(async (folder) => {
    for (const first of [0, 1]) {
      const rows = upTo(60).map((i) => ({
        x: [
          ['2020', '7'],
          ['drama', '7'],
        ][Number(i >= 30) ^ first],
        y: i / 7,
      }));
      const path = join(folder, `${first}.jsonl`);
      writeFileSync(path, rows.map((row) => JSON.stringify(row)).join('\n'));
      for (const X of [rows, await readTable(path)])
        assert.match((await fitRidge(X)).columns.join(), /^x: 2020,x: 7,x: drama$/);
    }
  }));

test('a category of an earlier release, with quoted integers in a nested list, is still found', () => {
  assert.is(findCategory(indexCategories(['a', '["0","1"] ["0"]']), '[0,1] [0]'), 1);
});

test.run();
