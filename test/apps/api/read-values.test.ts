// `readTable` and `--keep` return the values of typed files unchanged, and a row predicts as it does in its table.
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { deepStrictEqual } from 'node:assert';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { gzipSync } from 'node:zlib';
import * as arrow from '@uwdata/flechette';
import { parquetWriteBuffer } from 'hyparquet-writer';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../../src/base/lists.ts';
import { createPrng } from '../../../src/base/prng.ts';
import * as library from '../../../src/index.ts';
import { runInProcess } from '../../helpers/jobs-in-process.ts';

const one = { threads: 1 };
const folder = mkdtempSync(join(tmpdir(), 'perpetuum-test-'));
const prng = createPrng(1);
const read = (path: string | string[], options: library.ReadTableOptions = {}) =>
  library.readTable(path, { ...one, ...options });

function write(name: string, contents: readonly string[] | Uint8Array): string {
  const path = join(folder, name);
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, contents instanceof Uint8Array ? contents : `${contents.join('\n')}\n`);
  return path;
}

test.after(async () => {
  await library.close();
  rmSync(folder, { recursive: true });
});

type SchemaElement = NonNullable<Parameters<typeof parquetWriteBuffer>[0]['schema']>[number];
type Type = { readonly arrow: arrow.DataType; readonly parquet: (name: string) => SchemaElement[] };
type Columns = readonly (readonly [name: string, Type, data: unknown[]])[];

const optional = { repetition_type: 'OPTIONAL' } as const;
const scalar = (type: arrow.DataType, element: Partial<SchemaElement>): Type => ({
  arrow: type,
  parquet: (name) => [{ name, ...optional, ...element }],
});
const string = scalar(arrow.utf8(), { type: 'BYTE_ARRAY', converted_type: 'UTF8' });
const double = scalar(arrow.float64(), { type: 'DOUBLE' });
const long = scalar(arrow.int64(), { type: 'INT64' });
const boolean = scalar(arrow.bool(), { type: 'BOOLEAN' });
const untyped = scalar(arrow.nullType(), { type: 'INT32', logical_type: { type: 'NULL' } });
const struct: Type = {
  arrow: arrow.struct([arrow.field('a', string.arrow)]),
  parquet: (name) => [{ name, ...optional, num_children: 1 }, ...string.parquet('a')],
};
const listOf = (item: Type): Type => ({
  arrow: arrow.list(item.arrow),
  parquet: (name) => [
    { name, ...optional, num_children: 1, converted_type: 'LIST' },
    { name: 'list', repetition_type: 'REPEATED', num_children: 1 },
    ...item.parquet('element'),
  ],
});

const formatJson = (value: unknown) =>
  typeof value === 'bigint' ? String(value) : JSON.stringify(value);
const encoders = {
  jsonl: (columns: Columns) =>
    columns[0]![2].map(
      (_, row) =>
        `{${columns.map(([name, , data]) => `"${name}":${formatJson(data[row])}`).join()}}`,
    ),
  arrow(columns: Columns) {
    const entries = columns.map(
      ([name, type, data]) => [name, arrow.columnFromArray(data, type.arrow)] as const,
    );
    return arrow.tableToIPC(arrow.tableFromColumns(Object.fromEntries(entries)), {})!;
  },
  parquet(columns: Columns) {
    const schema = [
      { name: 'root', num_children: columns.length },
      ...columns.flatMap(([name, type]) => type.parquet(name)),
    ];
    return new Uint8Array(
      parquetWriteBuffer({ schema, columnData: columns.map(([name, , data]) => ({ name, data })) }),
    );
  },
};

const texts = [
  null,
  '1.10',
  'NA',
  'null',
  '',
  ' padded ',
  'a\r\nb',
  'e\u0301',
  '2024-01-02T00:00:00.000Z',
  '#1',
  '"',
  'Total',
  null,
];
const fill = <T>(make: (text: string, row: number) => T) =>
  texts.map((text, row) => (text === null ? null : make(text, row)));

for (const [format, encode] of Object.entries(encoders)) {
  test(`readTable returns the declared values: ${format}`, async () => {
    const plain: Columns = [
      ['text', string, texts],
      ['digits', string, fill((_, i) => String(2n ** 60n + BigInt(i)))],
      ['word', string, fill(() => 'true')],
      ['flag', boolean, fill((_, i) => i < 5)],
      ['id', long, fill((_, i) => 50n ** BigInt(i) + 1n)],
      ['x', double, fill((_, i) => [0.23996297805570066, 1e-300, 1e300, 1e20][i % 4])],
      ['none', double, fill(() => null)],
    ];
    const nested: Columns = [
      ['app', struct, fill((a) => ({ a }))],
      ['tags', listOf(string), fill((text) => [text])],
    ];
    const table = await read(write(`values.${format}`, encode([...plain, ...nested])));
    for (const column of plain) {
      const [name, , data] = column;
      deepStrictEqual(table.column(name), data);
      deepStrictEqual((await read(write(`single.${format}`, encode([column])))).column(name), data);
    }
    deepStrictEqual([table.column('app.a'), table.column('tags')], [texts, texts]);
    assert.is(
      Object.values(table.dtypes).slice(0, 6).join(),
      'string,string,string,boolean,bigint,number',
    );
    for (const year of [2023, 2024])
      write(`lake-${format}/year=${year}/part-0.${format}`, encode(plain));
    const lake = await read(join(folder, `lake-${format}`), {
      columns: ['text', 'year', 'flag'],
      stringColumns: ['flag'],
    });
    deepStrictEqual(lake.row(texts.length + 5), { text: ' padded ', year: 2024, flag: 'false' });
  });

  test(`a part without the values of a nested column gets the columns of the others: ${format}`, async () => {
    const part = (rows: number, type: Type, make: (row: number) => unknown) =>
      encode([
        ['x', double, upTo(rows).map((i) => i % 7)],
        ['v', type, upTo(rows).map(make)],
        ['y', double, upTo(rows).map((i) => i / 4)],
      ]);
    const list = listOf(double);
    const [vectors, tags] = [
      part(30, list, (i) => [i / 2, 0.5]),
      part(30, list, (i) => upTo(1 + (i % 3))),
    ];
    const [nulls, empty, unknown] = [
      part(3, list, () => null),
      part(3, list, () => []),
      part(3, untyped, () => null),
    ];
    const cases = [
      [[nulls, vectors, empty], 'v.0,v.1', 36],
      [[vectors, nulls, unknown], 'v.0,v.1', 36],
      [[unknown, part(30, struct, (i) => ({ a: `k${i % 2}` }))], 'v.a', 33],
      [[nulls, tags, part(1, list, () => [1, 2])], 'v', 34],
    ] as const;
    for (const [i, [parts, names, rows]] of cases.entries()) {
      const paths = parts.map((bytes, k) => write(`${format}-${i}/part-${k}.${format}`, bytes));
      const [data, model] = [dirname(paths[0]!), join(folder, 'model')];
      const table = await read(data);
      assert.equal([table.columns.join(), table.length], [`x,${names},y`, rows]);
      const { done } = await runInProcess(
        ['train', 'lasso', data, '--alpha', '0.1', '--out', model],
        i === 3 ? 2 : 1,
      );
      assert.is(done.command === 'train' && done.result.training?.rows, rows);
      await runInProcess(['predict', model, paths[0]!, '--out', join(folder, 'alone.csv')]);
    }
  });
}

test('readTable keeps mixed types, Extended JSON, lists of cells and sparse records', async () => {
  const mixed = await read(
    write('mixed.json', ['[{"a":1},{"a":"1"},{"a":true},{},{"a":"true"},{"a":9007199254740993}]']),
  );
  deepStrictEqual(
    [mixed.dtypes['a'], mixed.column('a')],
    ['mixed', [1, '1', true, null, 'true', 9007199254740993n]],
  );
  const mongo = '{"n":{"$numberLong":"9007199254740993"},"t":{"$date":"2024-01-02T03:04:05Z"}}';
  deepStrictEqual((await read(write('mongo.jsonl', [mongo, mongo]))).row(0), {
    n: 9007199254740993n,
    t: new Date('2024-01-02T03:04:05Z'),
  });
  const lists = await read(write('lists.json', ['[["name","size"],["1.10",1.5],["NA",2]]']));
  deepStrictEqual(lists.toArray(), [
    { name: '1.10', size: 1.5 },
    { name: 'NA', size: 2 },
  ]);
  const parts = ['{"id":"1","a":1,"b":2}', '{"id":"2","c":3}', '{"id":"3"}', '{}'];
  const sparse = await read(parts.map((line, i) => write(`sparse/part-${i}.jsonl`, [line])));
  deepStrictEqual(sparse.column('c'), [null, 3, null, null]);
  const order = '{"id":"1","items":[{"sku":"a"},{"sku":"b"}]}';
  const orders = await read([
    write('orders-0.jsonl', [order, order]),
    write('orders-1.jsonl', [order]),
  ]);
  assert.equal(orders.shape, [3, 2]);
  const both = await read([
    write('a.jsonl', ['{"v":"1.10","x":1.5}']),
    write('b.csv', ['v,x', '2.50,2']),
  ]);
  deepStrictEqual(both.toArray(), [
    { v: '1.10', x: 1.5 },
    { v: '2.50', x: 2 },
  ]);
  const record = '{"v":"1.10","emb":"[1,2,3,4,5]"}';
  const expanded = await read(write('vectors.jsonl', [record, record]), {
    columns: ['v', 'emb.4'],
  });
  deepStrictEqual(expanded.row(0), { v: '1.10', 'emb.4': 5 });
});

test('readTable gives the nearest float64 of each number in a CSV file', async () => {
  const cells = upTo(20_000).flatMap((i) => {
    const x =
      i % 10 === 0
        ? 2 ** (prng.below(40) - 20) * (1 + (prng.below(9) - 4) * 2 ** -53)
        : (prng.uniform() - 0.5) * 10 ** (15 - prng.below(i % 3 ? 25 : 90));
    return [String(x), x.toExponential(14 + (i % 7))];
  });
  const values = (
    await read(write('floats.csv', ['x,y', ...cells.map((cell) => `${cell},1`)]))
  ).column('x');
  assert.is(
    cells.find((cell, row) => values[row] !== Number(cell)),
    undefined,
  );
});

test('a fit to a table of long numbers and awkward strings has the bits of training on the file', async () => {
  const draw = (offset: number) => upTo(400).map(() => offset + prng.uniform());
  const [x, y] = [draw(1e6), draw(0)];
  const columns: Columns = [
    ['x', double, x],
    ['text', string, x.map((_, i) => texts[i % texts.length])],
    ['price', string, x.map((_, i) => (i % 9 ? `${i % 50}.50` : 'NA'))],
    ['y', double, y],
  ];
  const paths = Object.entries(encoders).map(([format, encode]) =>
    write(`fit.${format}`, encode(columns)),
  );
  for (const data of [
    ...paths,
    write('fit.csv', ['x,y', ...x.map((value, i) => `${value},${y[i]}`)]),
  ]) {
    const [out, saved] = [join(folder, 'trained'), join(folder, 'fitted')];
    await library.train({ ...one, model: 'lasso', data, out, options: { alpha: 1e-4 } });
    await (await new library.Lasso({ ...one, alpha: 1e-4 }).fit(await read(data), 'y')).save(saved);
    const [trained, fitted] = [out, saved].map((model) =>
      readFileSync(join(model, 'weights.safetensors')),
    );
    assert.ok(trained!.equals(fitted!), data);
  }
});

test('--keep copies the exact values of JSON, on one host and on two', async () => {
  const x = texts.map((_, i) => i / 2);
  const lines = encoders.jsonl([
    ['text', string, texts],
    ['x', double, x],
    ['y', double, x],
  ]);
  const [data, model, out] = [
    write('keep.jsonl.gz', gzipSync(lines.join('\n'))),
    join(folder, 'model'),
    join(folder, 'kept/'),
  ];
  await runInProcess(['train', 'lasso', data, '--columns', 'x', '--alpha', '0.1', '--out', model]);
  for (const hosts of [1, 2]) {
    await runInProcess(
      ['predict', model, data, '--keep', 'text,x', '--as', 'jsonl', '--out', out],
      hosts,
    );
    const rows = readdirSync(out)
      .sort()
      .flatMap((name) => readFileSync(join(out, name), 'utf8').split('\n').slice(0, -1));
    deepStrictEqual(
      rows.map((line) => Object.values(JSON.parse(line) as library.Row).slice(0, 2)),
      texts.map((text, i) => [text, x[i]]),
    );
  }
});

test('hosts predict JSON parts of which none has all columns', async () => {
  for (const [part, key] of ['a', 'b'].entries())
    write(
      `halves/part-${part}.jsonl`,
      upTo(20).map((i) => JSON.stringify({ x: i % 3, [key]: i / 2, y: i / 4 })),
    );
  const [data, model, out] = [join(folder, 'halves'), join(folder, 'model'), join(folder, 'kept/')];
  await runInProcess(['train', 'lasso', data, '--alpha', '0.1', '--out', model]);
  const { done } = await runInProcess(['predict', model, data, '--keep', 'a', '--out', out], 2);
  assert.is(done.command === 'predict' && done.rows, 40);
});

test('a single byte of Parquet is a number', async () => {
  const bits: Columns = [
    ['bit', scalar(arrow.binary(), { type: 'BYTE_ARRAY' }), [Uint8Array.of(0), Uint8Array.of(1)]],
  ];
  deepStrictEqual(
    (await read(write('bits.parquet', encoders.parquet(bits)))).column('bit'),
    [0, 1],
  );
});

test("each of a program's rows gets its prediction, also if it is empty", async () => {
  const rows = upTo(5).flatMap(() => texts.map((text) => ({ text })));
  const model = await new library.Ridge(one).fit(
    rows,
    rows.map((_, i) => i % texts.length),
  );
  for (const some of [rows, rows.slice(0, 1)]) {
    const predicted = await model.predict(some);
    assert.is(predicted.length, some.length);
    some.forEach((row, i) =>
      assert.ok(Math.abs(model.predictOne(row) - predicted[i]!) < 1e-4, `${row.text}`),
    );
  }
});

const formatUsDate = (i: number) => `${1 + (i % 12)}/${1 + (i % 28)}/2024`;
const formatTime = (i: number) => `2024-01-1${i % 7}T${10 + (i % 12)}:00:00`;
const versions = ['1.1', '1.10', 'v2', 'beta'];

/** The training cell of a row, the cells of a new file, and what keeps them strings. */
const conventions: Record<
  string,
  readonly [(row: number) => string, string[], (RegExp | undefined)?, timeZone?: string]
> = {
  'day or month': [
    formatUsDate,
    ['11/2/2024', '11/3/2024'],
    /the day or the month first; set dayFirst/,
  ],
  'a file with the other order': [formatUsDate, ['2/11/2024', '25/11/2024']],
  'a comma': [
    (i) => `${1 + (i % 12)},000.5`,
    ['2,500', '3,100'],
    /"2,500" may have a decimal or a thousands/,
  ],
  'a point': [
    (i) => `${i % 12}.5`,
    ['2.500', '3.100'],
    /"3.100" may have a decimal or a thousands/,
  ],
  'a file with the other separator': [(i) => `${i % 12}.5`, ['2,500', '3,1']],
  versions: [(i) => versions[i % 4]!, ['1.1', '1.10'], /different versions/],
  'prices in two spellings': [(i) => `${i % 12}.5`, ['1.5', '1.50']],
  'wall-clock times': [formatTime, [formatTime(3), formatTime(4)], undefined, 'Asia/Tokyo'],
  offsets: [(i) => `${formatTime(i)}+05:30`, [`${formatTime(3)}-03:00`], undefined, 'as-written'],
};

for (const [name, [spell, cells, warning, timeZone]] of Object.entries(conventions)) {
  test(`a row predicts as it does in its table: ${name}`, async () => {
    const training = await read(
      write('train.csv', ['a;y', ...upTo(336).map((i) => `${spell(i)};${i % 12}`)]),
    );
    const model = await new library.Ridge({ ...one, table: timeZone ? { timeZone } : {} }).fit(
      training,
      'y',
    );
    const table = await read(write('new.csv', ['a;y', ...cells.map((cell) => `${cell};0`)]));
    const [together, listed] = [await model.predict(table), await model.predict(table.toArray())];
    for (const [i, row] of table.toArray().entries()) {
      for (const y of [model.predictOne({ ...row }), listed[i]!])
        assert.ok(Math.abs(y - together[i]!) < 0.01, `${y} and ${together[i]}`);
    }
    assert.is(table.dtypes['a'] === 'string', warning !== undefined);
    if (warning) assert.match(table.warnings.join(), warning);
  });
}

test('a single line of JSON Lines is one row, even if it has a list of objects', async () => {
  const order = ['{"id":7,"items":[{"a":1},{"a":2}]}'];
  assert.equal([...(await read(write('order.jsonl', order))).column('id')], [7]);
  assert.equal([...(await read(write('response.json', order))).column('a')], [1, 2]);
});

test('--keep finds an element of a JSON string that spells a vector, by name or position', async () => {
  const lines = upTo(40).map((i) => `{"emb":"[${i % 7}.5,${i % 5}.25,3,4,5]","y":${i % 7}.5}`);
  const [path, model, out] = [
    write('vectors.jsonl', lines),
    join(folder, 'vectors'),
    join(folder, 'elements.csv'),
  ];
  await runInProcess(['train', 'lasso', path, '--alpha', '0.1', '--out', model]);
  for (const name of ['emb.1', '1']) {
    await runInProcess(['predict', model, path, '--keep', name, '--out', out]);
    assert.match(readFileSync(out, 'utf8').split('\n')[3]!, /^2\.25,/);
  }
});

test('a wide table, whose chunks have few rows, is read with all its values', async () => {
  const cells: ((row: number, column: number) => number | string | Date | null)[] = [
    () => prng.uniform() * 1e-3,
    (row) => (row < 20 ? null : row / 8),
    (row, column) => (row % 7 === 0 ? null : `größe ${(row * column) % 5}`),
    (row) => (row < 20 ? null : new Date(Date.UTC(2020, 0, row))),
    (row) => (row < 20 ? null : `late ${row}`),
  ];
  const names = upTo(12_000).map((column) => `c${column}`);
  const rows = upTo(30).map((row) => names.map((_, column) => cells[column % 5]!(row, column)));
  const format = (cell: unknown) => (cell instanceof Date ? cell.toISOString().slice(0, 10) : cell);
  const path = write('wide.csv', [names.join(), ...rows.map((row) => row.map(format).join())]);
  deepStrictEqual([...(await read(path))].map(Object.values), rows);
});

test.run();
