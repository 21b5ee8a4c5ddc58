// The formats of --as and --out, and what pyarrow and DuckDB read in them.
import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { chooseOutputFormat } from '../../../src/apps/cli/arguments/output-format.ts';
import { limits } from '../../../src/base/limits.ts';
import { upTo } from '../../../src/base/lists.ts';
import { readTypedRows } from '../../../src/data/copy/typed-files.ts';
import { layOutPredictions } from '../../../src/jobs/predict/predictions.ts';
import { openTableWriter, withTableWriter } from '../../../src/jobs/writers/table-writer.ts';
import { installFromCondaForge } from '../../helpers/conda-forge.ts';
import { exactColumns, useIdentityModel } from '../../helpers/kept-columns.ts';
import { longTest } from '../../helpers/long.ts';
import { formatEvents, runOnHosts } from '../../helpers/part-folders.ts';

const folder = useIdentityModel();
const run = (line: string) => runOnHosts(folder, line);

async function readRows(path: string, width: number): Promise<unknown[][]> {
  const all = [];
  for await (const { rows, columns } of readTypedRows(
    { path, place: join(folder, path) },
    upTo(width),
  ))
    all.push(...upTo(rows).map((row) => columns.map((values) => values[row])));
  return all;
}

test('--out: a binary extension selects its format, and --as may not contradict it', () => {
  const names = [
    'p.parquet',
    'a.b.PARQUET.gz',
    'p.feather',
    'p.parquet/',
    'p.csv',
    'p.gz',
    'p.arrow/p',
  ];
  assert.equal(
    names.map((out) => chooseOutputFormat({ as: undefined, out }) ?? ''),
    ['parquet', 'parquet', 'arrow', 'parquet', '', '', ''],
  );
  assert.throws(() => chooseOutputFormat({ as: 'csv', out: 'p.parquet' }), /does not match/);
  assert.throws(() => chooseOutputFormat({ as: 'arrow', out: 'p.csv.gz' }), /does not match/);
  assert.throws(() => chooseOutputFormat({ as: 'parquet', out: undefined }), /needs --out/);
});

test('writer: a batch is written at once, in pieces of at most rowGroupCells', async () => {
  for (const extra of [0, 1]) {
    let pieces = 0;
    const format = {
      as: 'arrow',
      raw: false,
      probabilities: false,
      gzip: false,
      threads: 1,
    } as const;
    const writer = await openTableWriter(layOutPredictions(format), format, () =>
      Promise.resolve(void pieces++),
    );
    await withTableWriter(writer, async (write) => {
      const values = new Float32Array(limits.rowGroupCells + extra);
      await write({ predictions: { kind: 'numbers', values }, names: undefined });
      assert.is(pieces, 1 + extra);
    });
  }
});

test('recommend: gzipped CSV and Parquet have the rows of --json, and only CSV escapes formulas', async () => {
  const ratings = upTo(300).map((i) => `=u${i % 20},00${(7 * i) % 23},${1 + (i % 5)}\n`);
  writeFileSync(join(folder, 'ratings.csv'), `user,item,rating\n${ratings.join('')}`);
  await run('train mf ratings.csv --n-components 2 --max-iter 2 --out mf');
  const command = 'recommend mf --all-users --top 2';
  const events = (await run(`${command} --json`)).trimEnd().split('\n').slice(0, -1);
  const expected = events.map((line) =>
    Object.values(JSON.parse(line) as Record<string, string>).slice(1),
  );
  assert.is(expected.length, 40);
  for (const name of ['top.csv.gz', 'top.parquet']) await run(`${command} --out ${name}`);
  assert.is(
    gunzipSync(readFileSync(join(folder, 'top.csv.gz'))).toString(),
    `user,known,place,item,score\n${expected.map((row) => `'${row.join()}\n`).join('')}`,
  );
  const rows = await readRows('top.parquet', 5);
  assert.equal(
    rows.map((row) => row.with(4, Number((row[4] as number).toPrecision(6)))),
    expected,
  );
});

const peerChecks = `
import duckdb, pyarrow as pa, pyarrow.parquet as pq
read = lambda path: pq.read_table(path) if path.endswith('parquet') else pa.ipc.open_file(path).read_all()
query = lambda sql: duckdb.sql(sql).fetchall()
source = read('exact.parquet').drop_columns(['x', 'map'])
for path in 'kept.parquet', 'kept.arrow':
    table = read(path)
    table.validate(full=True)
    for name in source.column_names:
        assert table[name].equals(source[name]), (path, name, table[name].type, table[name])
for name in source.column_names:
    select = lambda path: query(f"""select typeof("{name}"), "{name}"::varchar from '{path}'""")
    assert select('kept.parquet') == select('exact.parquet'), name
    # A filter relies on the statistics of the row groups.
    for type, text in select('exact.parquet')[::2]:
        count = lambda path: duckdb.execute(f"""select count(*) from '{path}' where "{name}" = ?::{type}""", [text]).fetchall()
        assert count('kept.parquet') == count('exact.parquet'), (name, text)
assert pq.ParquetFile('p.parquet').num_row_groups > 1 and read('p.parquet').equals(read('p.arrow'))
# The text has six significant digits.
assert query("""select count(*) from 'p.parquet' a join read_csv('p.csv.gz', types={'label': 'varchar'}) b
    using (event_id, label) where abs(a.yes::double - b.yes) <= 5e-6 * a.yes""") == [(140000,)]
assert query("from 'top.parquet'") == [tuple(row.values()) for row in read('top.arrow').to_pylist()]
`;

function findPython(): string | undefined {
  const [given, prefix] = [process.env['PYARROW_PYTHON'], join(folder, 'environment')];
  if (given !== undefined || !installFromCondaForge(['pyarrow', 'python-duckdb'], prefix))
    return given;
  return join(prefix, process.platform === 'win32' ? 'python.exe' : 'bin/python');
}

longTest('pyarrow and DuckDB read predictions, kept columns and recommendations', async () => {
  const python = findPython();
  if (python === undefined) {
    process.stdout.write(
      'SKIPPED pyarrow and DuckDB: set PYARROW_PYTHON, or put micromamba on PATH\n',
    );
    return;
  }
  writeFileSync(join(folder, 'few.csv'), formatEvents(0, 300));
  writeFileSync(join(folder, 'many.csv'), formatEvents(0, 140_000));
  await run('train logistic few.csv --label clicked --out clicks');
  for (const format of ['parquet', 'arrow', 'csv.gz'])
    await run(`predict clicks many.csv --keep event_id --out p.${format}`);
  for (const [from, to] of [
    ['parquet', 'arrow'],
    ['arrow', 'parquet'],
  ])
    await run(
      `predict m exact.${from} --keep ${Object.keys(exactColumns).join()} --out kept.${to}`,
    );
  await run('recommend mf --all-users --top 2 --out top.arrow');
  const { status, stderr } = spawnSync(python, ['-c', peerChecks], {
    cwd: folder,
    encoding: 'utf8',
  });
  assert.is(status, 0, stderr);
});

test.run();
