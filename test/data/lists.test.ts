// Lists in cells: vectors and tags, in every form. Files and single rows must agree.
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../src/base/lists.ts';
import { formatCsvRow } from '../../src/data/convert/tables/cells.ts';
import type { SamplesOptions } from '../../src/data/load/sample-options.ts';
import type { Row } from '../../src/models/anywhere/cells.ts';
import { createRowEncoder } from '../../src/models/anywhere/rows.ts';
import { packageFolder } from '../helpers/command.ts';
import {
  captureLoadError,
  loadPlainSamples,
  put,
  startHost,
  toDenseRows,
  type PlainLoad,
} from '../helpers/loading.ts';

const host = startHost(1);
test.after(() => host.close());

const writeJson = (values: readonly unknown[]) =>
  put(host, values.map((x, i) => `${JSON.stringify({ x, y: 'ab'[i % 2] })}\n`).join(''));
const writeCsv = (cells: readonly string[]) =>
  put(host, `x,y\n${cells.map((x, i) => `${formatCsvRow([x, 'ab'[i % 2]])}\n`).join('')}`);

const load = (path: string, options: SamplesOptions = {}) =>
  loadPlainSamples(host, [path], options);
const apply = async (trained: PlainLoad, path: string) =>
  toDenseRows(await load(path, { like: trained }));
const encode = ({ schema, columns }: PlainLoad, values: readonly unknown[]) =>
  values.map((x) => [...createRowEncoder(schema!, columns)({ x } as Row)]);

const SIZE = 6;
const vectors = upTo(12).map((i) => upTo(SIZE).map((k) => ((i + k) % 3) * (i + 0.5)));
const findNonzeros = (vector: readonly number[]) => upTo(SIZE).filter((k) => vector[k] !== 0);
const toSparse = (vector: readonly number[]) => {
  const indices = findNonzeros(vector);
  return { type: 0, size: SIZE, indices, values: indices.map((k) => vector[k]!) };
};

test('options refer to a vector column by its original name', async () => {
  const lines = upTo(40).map(
    (i) => `${(i * 7) % 11},"[${vectors[i % 3]!.join()}]",${'ab'[i % 2]}\n`,
  );
  const path = put(host, `a,v,y\n${lines.join('')}`);
  const describe = async (options: SamplesOptions) => {
    const trained = await load(path, options);
    assert.equal(await apply(trained, path), toDenseRows(trained));
    const { label, features } = trained.schema!;
    return `${label?.name} from ${features.map(({ name }) => name).join()}`;
  };
  assert.is(await describe({ table: { drop: ['V'] } }), 'y from a');
  assert.is(await describe({ table: { columns: ['v'] } }), 'y from v.0,v.1,v.2,v.3,v.4,v.5');
  assert.is(await describe({ table: { categorical: ['V'] } }), 'y from a,v');
  assert.is(await describe({ label: '2' }), 'y from a,v');
  assert.is(await describe({ label: 'v' }), 'v from a,y');
});

const vectorForms: Readonly<Record<string, (vector: number[]) => unknown>> = {
  'an array': (vector) => vector,
  'a pgvector literal': (vector) => `[${vector.join()}]`,
  'a PostgreSQL array literal': (vector) => `{${vector.join()}}`,
  'a printed NumPy array': (vector) => `[ ${vector.join('  ')}]`,
  'a sparse vector of pgvector': (vector) =>
    `{${findNonzeros(vector)
      .map((k) => `${k + 1}:${vector[k]}`)
      .join()}}/${SIZE}`,
  'a sparse vector of Spark': toSparse,
  'a dense vector of Spark': (values) => ({ type: 1, size: null, indices: null, values }),
  'a printed Spark vector': (vector) => {
    const { indices, values } = toSparse(vector);
    return `(${SIZE},[${indices.join()}],[${values.join()}])`;
  },
};

for (const [name, format] of Object.entries(vectorForms)) {
  test(`a vector expands to one column per element: ${name}`, async () => {
    const values = vectors.map(format);
    const fromArrays = await load(writeJson(vectors));
    const areTexts = typeof values[0] === 'string';
    for (const path of [writeJson(values), ...(areTexts ? [writeCsv(values as string[])] : [])]) {
      const trained = await load(path);
      assert.equal(
        trained.columnNames,
        upTo(SIZE).map((k) => `x.${k}`),
      );
      assert.equal(toDenseRows(trained), vectors);
      assert.equal(await apply(fromArrays, path), vectors);
    }
    assert.equal(encode(fromArrays, values), vectors);
  });
}

test('a short vector is rejected unless the training data had short vectors', async () => {
  const trained = await load(writeJson([...vectors, null]), { coded: true });
  assert.throws(() => encode(trained, [[1, 2]]), /row.x must have 6 numbers, or be null, got 2/);
  assert.equal(encode(trained, [[], null]).flat(), new Array(2 * SIZE).fill(NaN));
  const lists = [[1.5, 2.5], [3.5], [2.5, 1.5]];
  const ragged = await load(writeJson(lists), { coded: true });
  assert.equal(encode(ragged, lists), toDenseRows(ragged));
});

test('an oversized sparse vector is rejected with a suggested alternative', async () => {
  const path = writeJson([{ type: 0, size: 262_144, indices: [5], values: [1] }, null]);
  const { code, message } = await captureLoadError(host, () => load(path));
  assert.match(`${code} ${message}`, /^ERR_DATA .*"x" has sparse vectors of Spark.*262144.*libsvm/);
});

const tags = ['eco', 'gift', 'next day'];
const tagLists = upTo(16).map((i) => tags.filter((_, k) => (i >> k) & 1));
const indicators = tagLists.map((list) => tags.map((tag) => Number(list.includes(tag))));

for (const coded of [false, true]) {
  test(`tag lists are multi-hot encoded (coded: ${coded})`, async () => {
    const trained = await load(writeJson(tagLists), { coded });
    assert.equal(trained.columnNames, ['x: eco', 'x: gift', 'x: next day']);
    assert.equal(toDenseRows(trained), indicators);
    const texts = [
      tagLists.map((list) => JSON.stringify(list)),
      tagLists.map((list) => `{${list.join()}}`),
    ];
    for (const cells of texts) assert.equal(await apply(trained, writeCsv(cells)), indicators);
    for (const values of [tagLists, tagLists.map((list) => new Set(list)), ...texts])
      assert.equal(encode(trained, values), indicators);
  });
}

const ids = [17, 3, 40];
const idLists = upTo(16).map((i) => ids.filter((_, k) => (i >> k) & 1));
const idFiles = {
  JSON: () => writeJson(idLists),
  CSV: () => writeCsv(idLists.map((list) => `{${list.join()}}`)),
  Parquet: () => join(packageFolder, 'test/testdata/parquet/tags.parquet'),
};

for (const [format, write] of Object.entries(idFiles)) {
  test(`integer lists of varying length are tags: ${format}`, async () => {
    const trained = await load(write());
    assert.equal(trained.columnNames, ['x: 17', 'x: 3', 'x: 40']);
    assert.equal([toDenseRows(trained), encode(trained, idLists)], [indicators, indicators]);
    for (const other of Object.values(idFiles))
      assert.equal(await apply(trained, other()), indicators);
    // The model or the first file decides, where the lists alone would be vectors.
    const single = writeJson([
      [40, 17],
      [17, 40],
    ]);
    assert.equal((await apply(trained, single))[0], [1, 0, 1]);
    assert.equal(
      toDenseRows(await loadPlainSamples(host, [write(), single], {})).at(-1),
      [1, 0, 1],
    );
  });
}

test('low-cardinality integer tags are multi-hot encoded', async () => {
  for (const count of [11, 16]) {
    const lists = upTo(2 ** count).map((i) => upTo(count).filter((k) => (i >> k) & 1));
    assert.is((await load(writeJson(lists))).columns, count);
  }
});

test('high-cardinality integer tags are encoded as a bag of words', async () => {
  const lists = upTo(900).map((i) => upTo(1 + (i % 7)).map((k) => (i + 11 * k) % 150));
  assert.is((await load(writeJson(lists.map((list) => list.map(String))))).columns, 150);
  const trained = await load(writeJson(lists));
  assert.equal([trained.schema!.features[0]!.kind, trained.columns], ['words', 150]);
  assert.equal(encode(trained, lists.slice(0, 9)), toDenseRows(trained).slice(0, 9));
});

test('integer lists stay vectors if they have one length, repeats or unique values', async () => {
  const kinds = [
    (i: number) => [i % 3, 3 + (i % 4)],
    (i: number) => upTo(2 + (i % 3)).map((k) => (i + k) % 2),
    (i: number) => upTo(1 + (i % 3)).map((k) => 100 * ((7 * i) % 41) + k),
  ];
  for (const create of kinds)
    assert.is((await load(writeJson(upTo(40).map(create)))).columnNames[0], 'x.0');
});

test('an older model still reads integer lists by position', async () => {
  const trained = await load(writeJson(idLists), { keepsPositions: true, coded: true });
  assert.equal(toDenseRows(trained)[7], ids);
  for (const write of [idFiles.JSON, idFiles.Parquet])
    assert.equal(await apply(trained, write()), toDenseRows(trained));
});

test('a model trained on multi-select CSV cells accepts lists', async () => {
  const trained = await load(writeCsv(tagLists.map((list) => list.join(';'))));
  const [lists, expected] = [tagLists.slice(1, 8), indicators.slice(1, 8)];
  assert.equal(
    [await apply(trained, writeJson(lists)), encode(trained, lists)],
    [expected, expected],
  );
});

test('tag encoding depends on the number of tags, not of combinations', async () => {
  const listTags = (i: number) => upTo(12).flatMap((k) => ((i >> k) & 1 ? [`tag${k}`] : []));
  const lists = upTo(4000).map((i) => (i % 2 === 0 ? [`tag${i % 8}`] : listTags(i)));
  assert.is((await load(writeJson(lists))).columns, 12);
  const many = upTo(600).map((i) => [`tag${i % 150}`, `tag${(7 * i) % 150}`]);
  const trained = await load(writeJson(many));
  assert.equal([trained.schema!.features[0]!.kind, trained.columns], ['words', 150]);
  assert.equal(encode(trained, many.slice(0, 9)), toDenseRows(trained).slice(0, 9));
});

test('an older model still matches categories that are space-joined lists', async () => {
  const lists = tagLists.slice(1, 8);
  const trained = await load(writeCsv([...lists, ...lists].map((list) => list.join(' '))), {
    header: true,
  });
  const expected = toDenseRows(trained).slice(0, 7);
  assert.equal(
    [await apply(trained, writeJson(lists)), encode(trained, lists)],
    [expected, expected],
  );
});

test('a model whose categories are CSV list literals accepts arrays', async () => {
  const lists = upTo(12).map((i) => [['next day', 'eco'], ['gift']][i % 2]!);
  for (const format of [JSON.stringify, (list: string[]) => `{${list.join()}}`]) {
    const trained = await load(writeCsv(lists.map((list) => format(list))), { header: true });
    assert.equal(await apply(trained, writeJson(lists)), toDenseRows(trained));
    assert.equal(encode(trained, lists), toDenseRows(trained));
  }
});

test('a model with columns named after Spark vector fields still matches them', async () => {
  const trained = await load(put(host, 'x.values.0,x.values.1,y\n1.5,2.5,a\n3.5,0.5,b\n'));
  const values = [
    [1.5, 2.5],
    [3.5, 0.5],
  ].map((vector) => ({ type: 1, values: vector }));
  const expected = toDenseRows(trained);
  assert.equal(
    [await apply(trained, writeJson(values)), encode(trained, values)],
    [expected, expected],
  );
});

test('a list label is joined with spaces', async () => {
  const path = put(host, '{"x":1.5,"y":["a","b"]}\n{"x":2.5,"y":["a"]}\n');
  assert.equal((await load(path)).classes, ['a', 'a b']);
});

for (const separator of ',;|') {
  test(`a column of declared tags with few distinct lists is split at "${separator}"`, async () => {
    const tags = ['blue', 'dark red', 'green'];
    const cells = upTo(12).map((i) => [tags[i % 3], tags[(i + 1) % 3]].join(separator));
    const { schema } = await loadPlainSamples(host, [writeCsv(cells)], { table: { tags: ['x'] } });
    const [column] = schema.features;
    assert.equal([column.separator, column.words.toSorted()], [separator, tags]);
  });
}

test.run();
