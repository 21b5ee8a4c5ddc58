// The same record gives the same prediction in any form of its values, through any entry point, in any time zone of
// the server, whether the model was trained on a file or on objects.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { runInNewContext } from 'node:vm';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../../src/base/lists.ts';
import { createPrng, type Prng } from '../../../src/base/prng.ts';
import { close, Lasso, load, train, type RegressionModel } from '../../../src/index.ts';
import { open } from '../../../src/models/anywhere/index.ts';
import { Decimal, Decimal128, Long, toModelInstance } from '../../helpers/driver-values.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-forms-'));
test.after(async () => {
  await close();
  rmSync(folder, { recursive: true });
});

const [HOUR_MS, DAY_MS] = [3_600_000, 86_400_000];
const START = Date.UTC(2024, 0, 1);
const ForeignDate = runInNewContext('Date') as DateConstructor;
const TAGS = ['eco', 'gift', 'next day'];
const ZONES = ['UTC', 'Europe/Berlin', 'America/Santiago', 'Asia/Kolkata', 'Pacific/Kiritimati'];

function drawRecord(prng: Prng) {
  const record = {
    amount: prng.below(10_000) / 100,
    vip: prng.below(2),
    store_id: 1 + prng.below(6),
    day: START + prng.below(366) * DAY_MS,
    at: START + prng.below(366 * 24) * HOUR_MS,
    embedding: upTo(5).map(() => prng.below(5) / 4),
    tags: TAGS.filter(() => prng.below(2) === 0),
  };
  // Noise gives every column a weight, so that any misread cell changes the prediction.
  return { ...record, y: prng.below(1000) / 10 };
}

type Drawn = ReturnType<typeof drawRecord>;

const formatDay = (ms: number) => new Date(ms).toISOString().slice(0, 10);
const formatTime = (ms: number, hours: number, offset: string) =>
  new Date(ms + hours * HOUR_MS).toISOString().slice(0, 19) + offset;

function toLocalMidnight(ms: number): Date {
  const day = new Date(ms);
  return new Date(day.getUTCFullYear(), day.getUTCMonth(), day.getUTCDate());
}

/** The forms of each column's values. The first is that of the training file. */
const forms: { readonly [K in keyof Drawn]: readonly ((value: Drawn[K]) => unknown)[] } = {
  amount: [Number, (x) => x.toFixed(2), (x) => new Decimal(x), (x) => new Decimal128(x)],
  vip: [Number, Boolean, BigInt, (x) => Buffer.of(x), (x) => String(x === 1), (x) => x.toFixed(1)],
  store_id: [
    (id) => id.toFixed(1),
    Number,
    BigInt,
    String,
    (id) => new Long(BigInt(id)),
    (id) => ({ $numberInt: String(id) }),
  ],
  day: [formatDay, (ms) => new Date(ms), toLocalMidnight, (ms) => `${formatDay(ms)}T00:00+09:00`],
  at: [
    (ms) => formatTime(ms, -5, '-05:00'),
    (ms) => formatTime(ms, 5.5, '+05:30'),
    (ms) => new Date(ms),
    (ms) => new ForeignDate(ms),
    (ms) => ({ $date: { $numberLong: String(ms) } }),
  ],
  embedding: [
    (vector) => vector,
    (vector) => Float32Array.from(vector),
    (vector) => `[${vector.join()}]`,
    (vector) => ({ type: 0, size: 5, indices: upTo(5), values: vector }),
  ],
  tags: [(tags) => tags, (tags) => new Set(tags), (tags) => `{${tags.join()}}`],
  y: [Number],
};

/** A record with its values in the forms that `choose` picks by their column and number. */
function toRow(record: Drawn, choose: (name: string, count: number) => number) {
  const entries = Object.entries(forms).map(([name, formats]) => {
    const format = formats[choose(name, formats.length)]!;
    return [name, format(record[name as keyof Drawn] as never)] as const;
  });
  return Object.fromEntries(entries);
}

const seeded = createPrng(66);
const records = upTo(400).map(() => drawRecord(seeded));
const plainRows = records.map((record) => toRow(record, () => 0));
const options = { threads: 1, alpha: 1e-4 };
const path = join(folder, 'model');

/** Predictions differ by the rounding of float32 sums at most. */
function assertClose(actual: readonly number[], expected: readonly number[], what: string): void {
  const at = expected.findIndex((value, i) => !(Math.abs(value - actual[i]!) < 0.01));
  assert.is(at, -1, `${what}: row ${at} gets ${actual[at]}, not ${expected[at]}`);
}

let model: RegressionModel;
let expected: readonly number[];

test.before(async () => {
  const file = join(folder, 'records.jsonl');
  writeFileSync(file, plainRows.map((row) => `${JSON.stringify(row)}\n`).join(''));
  await train({
    model: 'lasso',
    data: file,
    label: 'y',
    out: path,
    threads: 1,
    options: { alpha: options.alpha },
  });
  model = await load(path);
  expected = plainRows.map((row) => model.predictOne(row));
});

for (const [seed, zone] of ZONES.entries()) {
  test(`a model trained on a file accepts any representation of a value (TZ = ${zone})`, async () => {
    process.env['TZ'] = zone;
    const prng = createPrng(seed);
    const card = JSON.parse(readFileSync(join(path, 'model.json'), 'utf8')) as object;
    const anywhere = open<number>(card, readFileSync(join(path, 'weights.safetensors')));
    const sample = records.slice(60 * seed, 60 * (seed + 1));
    const wanted = expected.slice(60 * seed, 60 * (seed + 1));
    const mixed = sample.map((record) => toRow(record, (_, count) => prng.below(count)));
    // A column that has one form in all rows is stored in that type, and a mixed one as text.
    const uniform = sample.map((record) => toRow(record, (_, count) => (seed + 1) % count));
    for (const rows of [mixed, uniform, mixed.map(toModelInstance)]) {
      assertClose(await model.predict(rows), wanted, 'predict');
      assertClose(
        rows.map((row) => model.predictOne(row)),
        wanted,
        'predictOne',
      );
      assertClose(
        rows.map((row) => anywhere.predict(row)),
        wanted,
        'anywhere',
      );
    }
  });

  test(`database driver objects train the same model as the file (TZ = ${zone})`, async () => {
    process.env['TZ'] = zone;
    const chosen: Readonly<Record<string, number>> = { day: 2, at: 2, tags: seed % 2 };
    const rows = records.map((record) =>
      toRow(record, (name, count) => chosen[name] ?? seed % count),
    );
    const fitted = await new Lasso({ ...options, table: { timeZone: '-05:00' } }).fit(rows, 'y');
    assertClose(await fitted.predict(plainRows), expected, 'predict');
    assertClose(
      rows.map((row) => fitted.predictOne(row)),
      expected,
      'predictOne',
    );
  });
}

test('strict mode and explanations accept list values', async () => {
  const [plain, other] = [0, 1].map((form) =>
    toRow(records[0]!, (name) => (name === 'embedding' ? 2 * form : 0)),
  );
  assertClose(
    [plain!, other!].map((row) => model.predictOne(row, { strict: true })),
    [expected[0]!, expected[0]!],
    'strict',
  );
  const text = JSON.stringify(await model.explain(plainRows, { show: 100 }));
  for (const name of ['embedding.4', 'next day']) assert.ok(text.includes(name), name);
});

test.run();
