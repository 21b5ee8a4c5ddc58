// Ratings in Parquet and NumPy files are read as typed columns, and give the data set that their CSV file gives.
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { parquetWriteBuffer } from 'hyparquet-writer';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../../src/base/lists.ts';
import { formatCsvRow, type Cell } from '../../../src/data/convert/tables/cells.ts';
import { loadRatings } from '../../../src/data/load-ratings.ts';
import type { RatingsOptions } from '../../../src/data/load/rating-options.ts';
import type { LoaderPool } from '../../../src/data/loader-pool.ts';
import { spillAlways } from '../../../src/jobs/memory/disk.ts';
import { createNpy } from '../../helpers/archives.ts';
import { captureLoadError, loadPlainRatings, put } from '../../helpers/loading.ts';
import { closeShares, getTestHost, loadRatingShares, values } from '../../helpers/shares.ts';

test.after(closeShares);

type Table = Readonly<Record<string, (row: number) => Cell>>;

const rows = upTo(400);
const toCsv = (table: Table) =>
  [Object.keys(table), ...rows.map((row) => Object.values(table).map((cell) => cell(row)))]
    .map((cells) => `${formatCsvRow(cells)}\n`)
    .join('');

function toParquet(table: Table): Uint8Array {
  const columnData = Object.entries(table).map(([name, cell]) => {
    const data = rows.map(cell);
    return { name, data, ...(typeof data[1] === 'number' && { type: 'DOUBLE' as const }) };
  });
  return new Uint8Array(parquetWriteBuffer({ columnData, rowGroupSize: 100 }));
}

/** Loads a file under a fixed name, and counts the conversions. */
async function load(content: string | Uint8Array, options: RatingsOptions = {}, name = 'ratings') {
  const host = getTestHost();
  let conversions = 0;
  const run: LoaderPool['run'] = (task) => {
    conversions += Number(task.kind === 'open');
    return host.pool.run(task);
  };
  const ratings = await loadPlainRatings(
    { ...host, pool: { ...host.pool, run } },
    [put(host, content, name)],
    options,
  );
  // A position has a byte of the line in text, and a field in a typed table.
  const warnings = ratings.warnings.map((text) => text.replace(/(:\d+):\d+:/, '$1'));
  return { ...ratings, warnings, blockCounts: [], conversions };
}

const cycle =
  (...cells: Cell[]) =>
  (row: number) =>
    cells[row % cells.length];
const pairs = {
  user: (i: number) => 3 + ((i * 7) % 23),
  item: (i: number) => BigInt((i * 5) % 11),
};
const plain = { ...pairs, rating: (i: number) => 1 + (i % 9) / 2 };
const named = { ...plain, user: (i: number) => `u${(i * 7) % 230}` };
const date = (i: number) => new Date(1.6e12 + ((i * 37) % 401) * 36e5);
const latest = { repeated: 'latest' } as const;

const cases: Readonly<Record<string, readonly [Table, RatingsOptions?]>> = {
  'integer ids': [plain],
  'another column order': [{ remark: cycle('a, b', '#'), rating: plain.rating, ...pairs }],
  'integers as strings': [{ ...plain, user: cycle('7', '9', '12') }],
  'a late id that is not an index': [{ ...plain, user: (i) => (i === 350 ? -1.5 : i % 9) }],
  'a late id with a leading zero': [{ ...plain, user: (i) => (i === 350 ? '07' : `${i % 9}`) }],
  '64-bit ids': [{ ...plain, item: (i) => 2n ** 62n + BigInt(i % 11) }],
  'spellings of ids': [
    {
      ...plain,
      user: cycle(
        'a',
        ' a\t',
        'a\u00a0',
        '\u00a0',
        'é',
        'e\u0301',
        '7.0',
        '7',
        'v1.0',
        '"q"',
        '#1',
        'x\ny',
        'NA',
        ' ',
      ),
    },
  ],
  nulls: [
    {
      ...named,
      item: cycle(1, 2, 3, 4, 5, null),
      rating: cycle(1, 2, null, 3, 4, 5, 1, 2, 3, 4, NaN),
    },
  ],
  'an unreadable rating': [{ ...named, rating: (i) => (i === 333 ? 'oops' : `${i % 5},5`) }],
  'a rating beyond float32': [{ ...plain, rating: (i) => (i === 333 ? 1e300 : 1 + (i % 5)) }],
  'ratings in words': [{ ...named, rating: cycle('4/5', '2/5', '5/5') }],
  'boolean ratings': [{ ...plain, rating: cycle(true, false, true) }],
  'a code for "not rated"': [{ ...named, rating: cycle(0, 2, 3, 5) }, { unknown: ['0'] }],
  'an offset': [{ ...plain, rating: (i) => 1e7 + (i % 5) / 4 }, latest],
  timestamps: [{ ...plain, timestamp: date }, latest],
  'times as strings': [{ ...named, timestamp: (i) => date(i).toJSON() }, latest],
  'times as numbers': [{ ...named, timestamp: (i) => date(i).getTime() / 1000 }, latest],
  events: [pairs, { values: 'optional', repeated: 'sum' }],
};

for (const [name, [table, options]] of Object.entries(cases)) {
  test(`parquet ratings: load directly and match CSV (${name})`, async () => {
    assert.equal(await load(toParquet(table), options), await load(toCsv(table), options));
  });
}

test('parquet ratings: a test set gets the ids of the training set', async () => {
  for (const table of [plain, named]) {
    const like = await loadRatings([put(getTestHost(), toCsv(table))], {}, getTestHost());
    const other = { ...table, user: (i: number) => table.user(400 - i), item: cycle(3, 99, 1) };
    assert.equal(await load(toParquet(other), { like }), await load(toCsv(other), { like }));
  }
});

test('parquet ratings: spilling to disk does not change the data', async () => {
  const spillPolicy = spillAlways(getTestHost().folder);
  assert.equal(await load(toParquet(named), { spillPolicy }), await load(toCsv(named)));
});

test('parquet ratings: an error names the line, the field and the role', async () => {
  const file = toParquet({ rating: plain.rating, ...pairs, item: (i) => (i === 250 ? null : 1) });
  const { code, message } = await captureLoadError(getTestHost(), () =>
    load(file, { everyLine: true }),
  );
  assert.is(code, 'ERR_DATA');
  assert.match(message, /^ratings:252:3: .*item/);
});

test('parquet ratings: a partition column holds the rating', async () => {
  const host = getTestHost();
  for (const rating of [2, 4]) {
    mkdirSync(join(host.folder, `parts/rating=${rating}`), { recursive: true });
    put(host, toParquet(pairs), `parts/rating=${rating}/part.parquet`);
  }
  const files = [2, 4].map((rating) => put(host, toCsv({ ...pairs, rating: () => rating })));
  const { data } = await loadPlainRatings(host, [join(host.folder, 'parts')]);
  assert.equal(data, (await loadPlainRatings(host, files)).data);
});

test('parquet ratings: a user-item matrix is unpivoted', async () => {
  const table = {
    user: named.user,
    Dune: cycle(1, 2, null),
    Emma: plain.rating,
    Ulysses: cycle(5, 3),
  };
  assert.equal((await load(toParquet(table))).data, (await load(toCsv(table))).data);
});

test('parquet ratings: each of four hosts has its own row group', async () => {
  const whole = await load(toCsv(named));
  const shares = values(
    await loadRatingShares([1, 1, 1, 1], [put(getTestHost(), toParquet(named))]),
  );
  for (const [rank, { data, userNames }] of shares.entries())
    assert.equal(
      [data, userNames],
      [whole.data.slice(100 * rank, 100 * rank + 100), whole.userNames],
    );
});

test('npy ratings: load directly and match CSV', async () => {
  for (const scale of [1, 1e9]) {
    const triples = rows.map((i) => [scale * plain.user(i), i % 11, plain.rating(i)]);
    const file = createNpy("'<f8'", [rows.length, 3], Float64Array.from(triples.flat()));
    assert.equal(await load(file), await load(triples.join('\n')));
  }
});

test.run();
