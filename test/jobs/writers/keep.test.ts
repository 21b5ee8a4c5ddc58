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
