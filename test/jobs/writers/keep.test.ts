// predict --keep: exact values from each kind of source, beside the predictions of their own rows.
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../../src/base/lists.ts';
import { formatType, type ExactColumn } from '../../../src/data/cells/exact-values.ts';
import { readSchema } from '../../../src/data/copy/typed-files.ts';
import { createParquetEncoder } from '../../../src/jobs/writers/parquet.ts';
import { perpetuum } from '../../helpers/command.ts';
import { createBucketVariables, serveFiles, withVariables } from '../../helpers/file-server.ts';
import { exactColumns, useIdentityModel } from '../../helpers/kept-columns.ts';
import { readParts, runOnHosts } from '../../helpers/part-folders.ts';

const folder = useIdentityModel();
const run = (line: string, hosts?: number) => runOnHosts(folder, line, hosts);

function write(name: string, content: string | Uint8Array): void {
  mkdirSync(dirname(join(folder, name)), { recursive: true });
  writeFileSync(join(folder, name), content);
}

function writeParquet(name: string, columns: readonly ExactColumn[]): void {
  const encoder = createParquetEncoder(columns);
  write(
    name,
    Buffer.concat([encoder.encode(columns.map(({ values }) => values)), encoder.finish()]),
  );
}

const integers = (name: string, values: readonly unknown[], bits = 32): ExactColumn => ({
  name,
  values,
  type: { kind: 'integer', bits, isSigned: true },
});

/** The lines of a CSV file, with its last column rounded: the model predicts x. */
const roundLines = (csv: string) =>
  csv
    .trimEnd()
    .split('\n')
    .map((line) => line.replace(/(?<=,)[\d.e-]+$/, (cell) => String(Math.round(Number(cell)))));

test('keep: values stay exact from Parquet to Arrow to Parquet to JSON', async () => {
  const keep = `--keep ${Object.keys(exactColumns).join()}`;
  await run(`predict m exact.parquet ${keep},x --out a.arrow`);
  await run(`predict m a.arrow ${keep},x --out b.parquet`);
  const expected = [0, -1, 1].map((i) =>
    Object.entries(exactColumns)
      .map(([name, texts]) => `"${name}":${texts[i] ?? null}`)
      .join(),
  );
  for (const file of ['b.parquet', 'exact.arrow']) {
    const lines = (await run(`predict m ${file} ${keep} --as jsonl`)).trimEnd().split('\n');
    assert.equal(
      lines.map((line) => line.slice(1, line.indexOf(',"prediction"'))),
      expected,
    );
  }
});

test('keep: cells of compressed text and partition folders keep their spelling; formulas stay text', async () => {
  write(
    'text/day=007/part-0.csv.gz',
    gzipSync('id,x,prediction\r\n00420,1,1.50\r\n\r\n"a,""b""",2,NA\r\n'),
  );
  write(
    'text/day=008/part-0.csv.gz',
    gzipSync('x,prediction,id\n3,,9223372036854775807\n4,"",=1+1'),
  );
  assert.equal(roundLines(await run('predict m text --keep id,day --keep prediction')), [
    'id,day,prediction_input,prediction',
    '00420,007,1.50,1',
    '"a,""b""",007,NA,2',
    '9223372036854775807,008,,3',
    `'=1+1,008,"",4`,
  ]);
});

test('keep: hosts that share a file copy the cells of their own rows', async () => {
  const x = upTo(60_001).map((row) => row % 7);
  const ids = x.map((_, row) => 2n ** 62n + BigInt(row));
  const lines = x.map((value, row) => `${ids[row]},${value}`);
  write('one.csv', `id,x\n${lines.join('\n')}\n`);
  writeParquet('one.parquet', [integers('id', ids, 64), integers('x', x)]);
  for (const file of ['one.csv', 'one.parquet']) {
    await run(`predict m ${file} --keep id --out shares/`, 2);
    assert.ok(
      roundLines(readParts(join(folder, 'shares')))
        .slice(1)
        .join() === lines.join(),
      file,
    );
  }
});

test('keep: all parts get the same types, although the input widened a column and gained another', async () => {
  const padding = {
    name: 'note',
    type: { kind: 'binary' },
    values: [gzipSync(upTo(5000).join())],
  } as const;
  writeParquet('grown/part-0.parquet', [integers('x', [1]), integers('id', [7]), padding]);
  writeParquet('grown/part-1.parquet', [
    integers('x', [2]),
    integers('id', [2n ** 60n], 64),
    padding,
    integers('shop', [5], 16),
  ]);
  const paths = upTo(2).map((i) => `grown/part-${i}.parquet`);
  const server = await serveFiles(
    Object.fromEntries(paths.map((path) => [`lake/${path}`, readFileSync(join(folder, path))])),
  );
  await withVariables(createBucketVariables(server.url), () =>
    run('predict m s3://lake/grown/ --keep id,shop,x --as parquet --out scores/', 2),
  ).finally(() => server.close());
  const types = [];
  for (const name of readdirSync(join(folder, 'scores')).filter((entry) => entry !== '_SUCCESS')) {
    const schema = await readSchema({ path: name, place: join(folder, 'scores', name) });
    types.push(
      schema!.fields
        .slice(0, 2)
        .map(({ type }) => formatType(type))
        .join(),
    );
  }
  assert.equal(types, ['int64,int16', 'int64,int16']);
  assert.equal(roundLines(await run('predict m scores --keep id,shop')).slice(1), [
    '7,,1',
    `${2n ** 60n},5,2`,
  ]);
});

/** The kept columns of each row of JSON Lines. */
const listKept = (jsonl: string) =>
  jsonl
    .trimEnd()
    .split('\n')
    .map((line) => line.slice(1, line.search(/,"(prediction|cluster)"/)));

test('keep: line breaks and accents survive in every chunk of a long file, also on another host', async () => {
  const notes = upTo(30_000).map(
    (i) => `${['a\r\nb', 'e\u0301', '\u00e9', 'c\n\n'][i % 4]}${'.'.repeat(i % 97)}${i}`,
  );
  const lines = notes.map((note, i) => `${i % 7},"${note}"\r\n`);
  write('long.csv', Buffer.from(`\ufeffx,note\r\n${lines.join('')}`, 'utf16le'));
  await run('predict m long.csv --keep note --as jsonl --out long/', 2);
  const kept = listKept(
    readdirSync(join(folder, 'long'))
      .sort()
      .slice(1)
      .map((name) => readFileSync(join(folder, 'long', name), 'utf8'))
      .join(''),
  );
  assert.is(kept.length, notes.length);
  assert.is(
    kept.findIndex((text, i) => text !== `"note":${JSON.stringify(notes[i])}`),
    -1,
  );
});

test('keep: values survive a layout, backslash escapes, an envelope, and JSON in another encoding', async () => {
  const record = '{"x": 1, "v": {"id": 9007199254740993, "7": "e\u0301"}}';
  const nested = '"v":{"id":9007199254740993,"7":"e\u0301"}';
  for (const [name, content, column, expected] of [
    [
      'vectors.csv',
      'v,x,w\n" a\ne\u0301",1,"[1.5,2,3,4]"\nb,2,"[2,3,4.5,5]"\n',
      'v',
      '"v":" a\\ne\u0301"',
    ],
    ['escapes.csv', 'v,x\n"5\\" pipe\nlong",1\nb,2\n', 'v', '"v":"5\\" pipe\\nlong"'],
    ['envelope.json', `{"count": 2, "rows": [${record}, ${record}]}`, 'v', nested],
    ['wide.jsonl', Buffer.from(`\ufeff${record}\n${record}\n`, 'utf16le'), 'v', nested],
    ['member.jsonl', `${record}\n${record}\n`, 'v.id', '"v.id":9007199254740993'],
    ['mongo.jsonl', '{"x":1,"v":{"$numberLong":"12"}}\n', 'v', '"v":12'],
    ['lists.jsonl', '["v","x"]\n[true,1]\n[false,2]\n', 'v', '"v":true'],
  ] as const) {
    write(name, content);
    assert.is(
      listKept(await run(`predict m ${name} --keep ${column} --as jsonl`))[0],
      expected,
      name,
    );
  }
});

test('keep: all parts of JSON get one type, which holds every value', async () => {
  write('json/part-0.jsonl', '{"x":1,"n":1,"id":7,"any":1,"note":"padding"}\n');
  write('json/part-1.jsonl', '{"x":2,"n":0.5,"id":9007199254740993,"any":"a"}\n');
  await run('predict m json --keep n,id,any,x --as parquet --out typed/', 2);
  const types = [];
  for (const name of readdirSync(join(folder, 'typed')).filter((entry) =>
    entry.startsWith('part'),
  )) {
    const schema = await readSchema({ path: name, place: join(folder, 'typed', name) });
    types.push(
      schema!.fields
        .slice(0, 3)
        .map(({ type }) => formatType(type))
        .join(),
    );
  }
  assert.equal(types, ['float64,int64,json', 'float64,int64,json']);
});

test('keep: map copies its id and text like kept columns', async () => {
  const rows = upTo(40).map((i) => ({
    id: 1000 + i,
    text: `a sentence of\ntwo lines about e\u0301 number ${i}`,
    embedding: [i % 2, i / 40, (i % 5) / 9, 1],
  }));
  write('vectors.jsonl', rows.map((row) => JSON.stringify(row)).join('\n'));
  await run('map vectors.jsonl --page map.html --out map.jsonl');
  assert.equal(
    listKept(readFileSync(join(folder, 'map.jsonl'), 'utf8')),
    rows.map(({ id, text }) => JSON.stringify({ id, text }).slice(1, -1)),
  );
});

test('keep: a struct member can be named; an unknown column and a map are errors', async () => {
  assert.match(
    await run('predict m exact.parquet --keep user.id'),
    /^user.id,prediction\n9007199254740993,/,
  );
  for (const [name, message] of [
    ['prize', /got "prize".*price/s],
    ['map', /cannot copy maps/],
  ] as const) {
    const { code, err } = await perpetuum(
      ['predict', 'm', 'exact.parquet', '--keep', name],
      folder,
    );
    assert.is.not(code, 0);
    assert.match(err, message);
  }
});

test.run();
