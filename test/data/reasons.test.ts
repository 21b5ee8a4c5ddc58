// On random tables, inspect reports how training treats each column and
// why. Files and single rows are encoded alike.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createRowEncoder } from '../../src/models/anywhere/rows.ts';
import { createPrng } from '../../src/base/prng.ts';
import { inspectFile } from '../../src/data/inspect.ts';
import { formatCsvRow } from '../../src/data/convert/tables/cells.ts';
import { toDenseRows, put, loadPlainSamples, startHost } from '../helpers/loading.ts';
import type { SamplesOptions } from '../../src/data/load/sample-options.ts';

const host = startHost(1);
test.after(() => host.close());

const ROWS = 60;
const prng = createPrng(7);
type Cell = (i: number) => string;

/** Columns of every kind, which have gaps in some tables. */
const kinds: Readonly<Record<string, Cell>> = {
  customer_id: (i) => `C${1000 + 13 * i}`,
  nr: (i) => String(4000 + i),
  note: (i) => `was rather pleased with visit ${i}, will come again`,
  city: (i) => ['Oslo', 'Rome', 'Bonn'][i % 3]!,
  size: (i) => (20 + ((i * 7) % 41) / 2).toFixed(1),
  fold: (i) => ['Training', 'PublicTest', 'Training', 'PrivateTest'][i % 4]!,
  sale_date: (i) => String(44_197 + ((i * 17) % 300)),
  BP: (i) => `${110 + ((i * 5) % 47)}/${60 + ((i * 3) % 31)}`,
};

const write = (columns: Readonly<Record<string, Cell>>) => {
  const rows = Array.from({ length: ROWS }, (_, i) =>
    Object.values(columns).map((cell) => cell(i)),
  );
  const lines = [Object.keys(columns), ...rows].map((cells) => formatCsvRow(cells));
  return put(host, `${lines.join('\n')}\n`);
};

/** Both readings of a table. */
async function inspectAndLoad(
  columns: Readonly<Record<string, Cell>>,
  options: SamplesOptions = {},
) {
  const path = write(columns);
  const { columns: seen = [], warnings: doubts } = await inspectFile(path, options, host);
  const train = await loadPlainSamples(host, [path], options);
  return {
    path,
    seen,
    doubts,
    train,
    told: [...(train.notes ?? []), ...train.warnings].join('\n'),
  };
}

test('inspect and training drop the same columns for the same reasons', async () => {
  for (let table = 0; table < 12; table++) {
    const gaps = prng.below(3) * 4;
    const some = Object.entries(kinds).filter(() => prng.below(3) > 0);
    const columns = some.map(([name, cell]) => {
      const hasGaps = gaps > 0 && name !== 'nr' && prng.below(2) === 0;
      return [name, (i: number) => (hasGaps && i % gaps === 3 ? '' : cell(i))] as const;
    });
    const label: Cell = (i) => (i % 2 ? 'yes' : 'no');
    const all: Readonly<Record<string, Cell>> = {
      width: (i: number) => String((i * 3) % 19),
      ...Object.fromEntries(columns),
    };
    const { path, seen, train, told } = await inspectAndLoad({ ...all, churned: label });
    for (const { name, missing, role } of seen) {
      const cells = Array.from({ length: ROWS }, (_, i) => all[name]?.(i) ?? 'label');
      if (role === 'feature') assert.is(missing, cells.filter((cell) => cell === '').length, name);
    }
    const later = await loadPlainSamples(host, [path], { labels: 'none', like: train });
    const readRow = createRowEncoder(train.schema!, train.columns);
    const alone = Array.from({ length: ROWS }, (_, i) => {
      return [
        ...readRow(Object.fromEntries(Object.entries(all).map(([name, of]) => [name, of(i)]))),
      ];
    });
    assert.equal(toDenseRows(later), alone, 'rows of a file, and alone');
    const out = seen.filter(({ role }) => role === 'out');
    const { leftOut = [] } = train.schema ?? {};
    assert.equal(
      out.map(({ name }) => name),
      leftOut.map(({ name }) => name),
    );
    for (const { name, use } of out) {
      const why = use.replace('dropped: ', '').split('; keep it')[0]!;
      assert.ok(told.includes(`${name}: ${why}`), `${told} says of ${name}: ${why}`);
    }
  }
});

test('spreadsheet serial numbers are dates if the column name suggests it', async () => {
  const { seen, train } = await inspectAndLoad(
    {
      sale_date: kinds['sale_date']!,
      price: (i) => `${i}.5`,
    },
    { labels: 'number' },
  );
  assert.equal(seen[0]?.dates, { first: '2021-01-01', last: '2021-10-23' });
  assert.ok(train.columnNames.includes('weekday of sale_date=Monday'), train.columnNames.join());
  assert.match(
    (train.notes ?? []).join(),
    /column "sale_date" has dates up to 2021-10-23, and new rows/,
  );
  const plain = await inspectAndLoad({ parcels: kinds['sale_date']!, price: (i) => `${i}.5` });
  assert.is(plain.seen[0]?.kind, 'numbers');
});

test('inspect warns about labels that differ only in case', async () => {
  const label: Cell = (i) => ['spam', 'ham', 'Spam'][i % 3]!;
  const { doubts, train } = await inspectAndLoad({ size: kinds['size']!, churned: label });
  const said = train.warnings.find((text) => text.includes('differ only in capitals'));
  assert.ok(said !== undefined && doubts.includes(said), doubts.join('\n'));
  const churned: Cell = (i) => ['yes', 'no', 'Yes'][i % 3]!;
  assert.not.match(
    (await inspectAndLoad({ size: kinds['size']!, churned })).doubts.join(),
    'capitals',
  );
});

test('a train/test split column is neither the label nor a feature', async () => {
  const emotion: Cell = (i) => String((i * 5) % 7);
  const pixel = (at: number) => (i: number) => String((i * at) % 251);
  const pixels = Object.fromEntries([3, 5, 7, 11].map((at) => [`pixel${at}`, pixel(at)]));
  const { seen } = await inspectAndLoad({ emotion, ...pixels, Usage: kinds['fold']! });
  assert.equal(
    seen.filter(({ role }) => role !== 'feature').map(({ name, role }) => [name, role]),
    [
      ['emotion', 'label'],
      ['Usage', 'out'],
    ],
  );
});

test.run();
