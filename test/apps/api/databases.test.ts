// Tables from the real pg, DuckDB and apache-arrow give the models of the same rows as objects.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Readable } from 'node:stream';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import {
  close,
  Lasso,
  LogisticRegression,
  MatrixFactorization,
  readTable,
  type ArrowTable,
} from '../../../src/index.ts';
import { withFolder } from '../../helpers/command.ts';
import { findPostgres, requireDriver, withPostgres } from '../../helpers/drivers.ts';
import { longTest } from '../../helpers/long.ts';
import { captureRefusal } from '../../helpers/refusal.ts';

type Row = Readonly<Record<string, unknown>>;

/** More than one batch. */
const count = 30_000;

/** The same table in both databases. `i` counts from 0. */
const selectCustomers = (source: string) => `
  SELECT (20 + i * 7 % 50)::integer AS age, (i * 13 % 1000)::bigint AS visits,
    CASE WHEN i % 9 > 0 THEN ((i * 31 % 9000) / 100.0)::numeric(8, 2) END AS spend,
    (ARRAY['free', 'pro', 'Zürich'])[1 + i % 3] AS plan, DATE '2020-01-01' + (i * 11 % 900)::integer AS since,
    i % 4 = 0 AS mobile, i * 7 % 50 + i * 17 % 20 + 10 * (i % 3) > 45 AS churned
  FROM ${source} ORDER BY i`;

const customers = Array.from({ length: count }, (_, i) => ({
  age: 20 + ((i * 7) % 50),
  visits: (i * 13) % 1000,
  spend: i % 9 > 0 ? ((i * 31) % 9000) / 100 : null,
  plan: ['free', 'pro', 'Zürich'][i % 3]!,
  since: new Date(Date.UTC(2020, 0, 1 + ((i * 11) % 900))).toISOString().slice(0, 10),
  mobile: i % 4 === 0,
  churned: ((i * 7) % 50) + ((i * 17) % 20) + 10 * (i % 3) > 45,
}));

const logistic = new LogisticRegression({ threads: 2 });

/** `open` returns the customers in some form, anew for each call. */
async function checkSameModel(open: () => unknown): Promise<void> {
  const read = async () => (await open()) as readonly Row[];
  const expected = await logistic.fit(customers, 'churned');
  const model = await logistic.fit(await read(), 'churned');
  assert.equal([model.classes, model.columns], [expected.classes, expected.columns]);
  assert.equal(model.coef, expected.coef);
  assert.equal(await expected.predictProba(await read()), await expected.predictProba(customers));
}

type PgClient = {
  connect(): Promise<void>;
  query(text: string): Promise<{ readonly rows: readonly Row[] }>;
  query<T extends object>(submittable: T): T;
  end(): Promise<void>;
};

type Submittable = new (text: string) => object;

/** Runs `body` with a client of an empty PostgreSQL server. */
const withClient = (body: (client: PgClient) => Promise<void>) =>
  withFolder(async (folder) => {
    const bin = findPostgres(folder);
    if (bin === undefined) {
      process.stdout.write('SKIPPED PostgreSQL: set POSTGRES_BIN, or put micromamba on PATH\n');
      return;
    }
    const { Client } = requireDriver('pg') as { Client: new (settings: object) => PgClient };
    await withPostgres(bin, folder, async (settings) => {
      const client = new Client(settings);
      await client.connect();
      await body(client).finally(() => client.end());
    });
  });

longTest('databases: ten million rows from a cursor need less than 200 MB of heap', () =>
  withClient(async (client) => {
    const Cursor = requireDriver('pg-cursor') as Submittable;
    const query = `SELECT i % 50 AS age, (ARRAY['free', 'pro'])[1 + i % 2] AS plan, i > 9e6 AS late
      FROM (SELECT generate_series(1, 10000000) AS i) AS series`;
    let peak = 0;
    const timer = setInterval(() => (peak = Math.max(peak, process.memoryUsage().heapUsed)), 10);
    const model = await logistic
      .fit(client.query(new Cursor(query)) as Readable, 'late')
      .finally(() => clearInterval(timer));
    assert.equal(model.classes, [false, true]);
    assert.ok(peak > 0 && peak < 200e6, `${peak} bytes`);
  }),
);

longTest('databases: PostgreSQL rows are read through pg, pg-cursor and pg-query-stream', () =>
  withClient(async (client) => {
    const query = selectCustomers(`generate_series(0, ${count - 1}) AS i`);
    await checkSameModel(async () => (await client.query(query)).rows);
    for (const Class of ['pg-cursor', 'pg-query-stream'].map(requireDriver) as Submittable[]) {
      await checkSameModel(() => client.query(new Class(query)));
      const fit = (text: string) =>
        logistic.fit(client.query(new Class(text)) as Readable, 'churned');
      assert.match(
        await captureRefusal(() => fit('SELECT generate_series(1, 1e12) AS i')),
        'target must be a column',
      );
      const failure = await fit('SELECT 1 / (5000 - generate_series(1, 9000)) AS churned').catch(
        (error: Error) => error.message,
      );
      assert.is(failure, 'division by zero');
      // An open cursor would block the connection.
      assert.equal((await client.query('SELECT 1 AS one')).rows, [{ one: 1 }]);
    }
  }),
);

type DuckConnection = {
  stream(text: string): Promise<object>;
  runAndReadAll(text: string): Promise<Record<'getRowObjects' | 'getColumnsObject', () => object>>;
  closeSync(): void;
};

longTest('databases: DuckDB results are read as a stream, as rows and as columns', async () => {
  const { DuckDBConnection } = requireDriver('@duckdb/node-api') as {
    DuckDBConnection: { create(): Promise<DuckConnection> };
  };
  const connection = await DuckDBConnection.create();
  const query = selectCustomers(`range(${count}) AS t(i)`);
  try {
    await checkSameModel(() => connection.stream(query));
    const result = await connection.runAndReadAll(query);
    await checkSameModel(() => result.getRowObjects());
    await checkSameModel(() => result.getColumnsObject());
  } finally {
    connection.closeSync();
  }
});

type Vector = { concat(other: Vector): Vector };
type Table = ArrowTable<Row> & {
  slice(first: number, last?: number): Table;
  concat(other: Table): Table;
  getChild(name: string): Vector & ArrayLike<boolean>;
};
type Arrow = Record<
  | 'Binary'
  | 'Bool'
  | 'DateDay'
  | 'Decimal'
  | 'Dictionary'
  | 'Field'
  | 'FixedSizeBinary'
  | 'FixedSizeList'
  | 'Float32'
  | 'Float64'
  | 'Int32'
  | 'Int64'
  | 'LargeUtf8'
  | 'List'
  | 'Struct'
  | 'TimestampMicrosecond'
  | 'Utf8',
  new (...settings: unknown[]) => object
> & {
  Table: new (columns: object) => Table;
  RecordBatchReader: { from(bytes: Uint8Array): object };
  vectorFromArray(values: readonly unknown[], type: object): Vector;
  tableToIPC(table: Table): Uint8Array;
};

function createArrowCustomers(arrow: Arrow): Table {
  const column = (read: (row: (typeof customers)[number]) => unknown, type: object) =>
    arrow.vectorFromArray(customers.map(read), type);
  return new arrow.Table({
    age: column(({ age }) => age, new arrow.Int32()),
    visits: column(({ visits }) => BigInt(visits), new arrow.Int64()),
    spend: column(({ spend }) => spend, new arrow.Float64()),
    plan: column(({ plan }) => plan, new arrow.Utf8()),
    since: column(({ since }) => new Date(since), new arrow.DateDay()),
    mobile: column(({ mobile }) => mobile, new arrow.Bool()),
    churned: column(({ churned }) => churned, new arrow.Bool()),
  });
}

longTest('databases: Arrow tables, slices, vectors, rows and record batches are read', async () => {
  const arrow = requireDriver('apache-arrow') as Arrow;
  const whole = createArrowCustomers(arrow);
  // Slices share their buffers, and begin in the middle of a byte of the validity bitmap.
  const table = whole.slice(0, 1003).concat(whole.slice(1003));
  await checkSameModel(() => whole);
  await checkSameModel(() => table);
  await checkSameModel(() => arrow.RecordBatchReader.from(arrow.tableToIPC(table)));
  const names = Object.keys(customers[0]!);
  await checkSameModel(() => Object.fromEntries(names.map((name) => [name, table.getChild(name)])));
  const model = await logistic.fit(customers, 'churned');
  assert.equal(await model.score(table, table.getChild('churned')), await model.score(customers));
  assert.equal(
    await model.predict(table.slice(5, 50), { strict: true }),
    await model.predict(customers.slice(5, 50)),
  );
});

longTest('databases: the less common Arrow types are read', async () => {
  const arrow = requireDriver('apache-arrow') as Arrow;
  const item = new arrow.Field('item', new arrow.Float64(), true);
  const toDecimal = (cents: number) =>
    Uint32Array.from([cents, ...Array<number>(3).fill(cents < 0 ? -1 : 0)]);
  const moment = (i: number) => new Date(Date.UTC(2021, 0, 1) + i * i * 4_000_000);
  type Case = readonly [
    type: object,
    plain: (i: number) => unknown,
    stored?: (i: number) => unknown,
  ];
  const cases: Record<string, Case> = {
    price: [
      new arrow.Decimal(2, 10, 128),
      (i) => (37 * i - 900) / 100,
      (i) => toDecimal(37 * i - 900),
    ],
    share: [new arrow.Float32(), (i) => (i % 11) / 4],
    stock: [new arrow.Int64(), (i) => (i * i) % 17, (i) => BigInt((i * i) % 17)],
    city: [
      new arrow.Dictionary(new arrow.Utf8(), new arrow.Int32()),
      (i) => ['Oslo', 'Rome'][i % 2],
    ],
    shop: [new arrow.Utf8(), (i) => ['north', 'süd', 'west'][i % 3]],
    brand: [new arrow.LargeUtf8(), (i) => ['acme', 'zenith'][i % 5 > 2 ? 1 : 0]],
    seen: [new arrow.TimestampMicrosecond('UTC'), moment, (i) => moment(i).getTime()],
    sold: [
      new arrow.TimestampMicrosecond(),
      (i) =>
        moment(i % 40)
          .toISOString()
          .slice(0, 19),
      (i) => moment(i % 40).getTime(),
    ],
    point: [new arrow.FixedSizeList(2, item), (i) => [i % 6, (i % 13) / 2]],
    history: [new arrow.List(item), (i) => [i % 8, i % 19]],
    size: [
      new arrow.Struct([new arrow.Field('width', new arrow.Int32(), true)]),
      (i) => ({ width: i % 23 }),
    ],
  };
  const indices = Array.from({ length: 200 }, (_, i) => i);
  const y = indices.slice(3).map((i) => i % 29);
  const withNulls = (read: Case[1]) => indices.map((i) => (i % 7 === 5 ? null : read(i)));
  for (const [name, [type, plain, stored = plain]] of Object.entries(cases)) {
    const table = new arrow.Table({ [name]: arrow.vectorFromArray(withNulls(stored), type) }).slice(
      3,
    );
    const rows = withNulls(plain)
      .slice(3)
      .map((value) => ({ [name]: value }));
    const lasso = new Lasso({ threads: 1, alphaRatio: 1e-3 });
    const [model, expected] = [await lasso.fit(table, y), await lasso.fit(rows, y)];
    assert.equal([model.columns, model.coef], [expected.columns, expected.coef], name);
    assert.equal(await expected.predict(table), await expected.predict(rows), name);
  }
  const ratings = indices.map((i) => ({ user: i % 20, item: i % 23, rating: 1 + (i % 5) }));
  const vectors = (['user', 'item', 'rating'] as const).map((name) => {
    return [
      name,
      arrow.vectorFromArray(
        ratings.map((row) => row[name]),
        new arrow.Int32(),
      ),
    ];
  });
  const mf = new MatrixFactorization({ threads: 1, nComponents: 2, maxIter: 3 });
  const fromTable = await mf.fit(new arrow.Table(Object.fromEntries(vectors) as object));
  assert.equal(await fromTable.predict(ratings), await (await mf.fit(ratings)).predict(ratings));
});

test.after(close);
longTest('databases: binary ids mean the same in an Arrow table, in its file, and as buffers', () =>
  withFolder(async (folder) => {
    const arrow = requireDriver('apache-arrow') as Arrow;
    const rows = Array.from({ length: 60 }, (_, i) => ({
      user: Buffer.alloc(16, 200 + (i % 10)),
      item: Buffer.from(`item ${i % 6}`),
      rating: 1 + ((i * i) % 5),
    }));
    const column = (name: keyof (typeof rows)[0], type: object) =>
      arrow.vectorFromArray(
        rows.map((row) => row[name]),
        type,
      );
    const table = new arrow.Table({
      user: column('user', new arrow.FixedSizeBinary(16)),
      item: column('item', new arrow.Binary()),
      rating: column('rating', new arrow.Int32()),
    });
    const path = join(folder, 'ratings.arrows');
    writeFileSync(path, arrow.tableToIPC(table));
    const file = await readTable(path);
    const options = { nComponents: 2, threads: 1 };
    // Buffers give the ids in base64, as stored models have them.
    for (const [source, readers] of [
      [table, [file, rows]],
      [file, [table, rows]],
      [rows, [table]],
    ] as const) {
      const model = await new MatrixFactorization(options).fit(source);
      const expected = await model.predict(source);
      assert.ok(new Set(expected).size > 5);
      for (const reader of readers) {
        assert.equal(await model.predict(reader), expected);
        for await (const { items } of model.recommendAll({ exclude: reader }))
          assert.is(items.length, 3);
        const updated = await new MatrixFactorization({ ...options, warmStart: model }).fit(reader);
        assert.is(updated.rowOf('users', rows[9]!.user), 9);
        assert.is(
          updated.rowOf('items', source === rows ? 'item 0' : rows[0]!.item.toString('base64')),
          -1,
        );
      }
    }
  }),
);

test.run();
