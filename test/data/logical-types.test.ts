// A model that was trained on one source predicts the same from each other one, for every logical type.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { close, ElasticNet, load, train } from '../../src/index.ts';
import { withFolder } from '../helpers/command.ts';
import { requireDriver } from '../helpers/drivers.ts';
import { typedColumns, typedRows, typesFolder } from '../helpers/logical-types.ts';
import { longTest } from '../helpers/long.ts';
import { answerTo } from '../helpers/transcript.ts';

test.after(close);

/** The name of a file, or a function that returns a program's table. */
type Source = string | (() => unknown);
type Sources = Readonly<Record<string, Source>>;

const table = {
  timeZone: 'Asia/Tokyo',
  categorical: typedColumns.filter((name) => name.endsWith('Id')),
};
/** Ridge regression gives every column a weight. */
const options = { l1Ratio: 0, alpha: 1 };

async function trainOn(source: Source, out: string): Promise<void> {
  if (typeof source === 'string') {
    await train({
      model: 'elastic-net',
      data: join(typesFolder, source),
      label: 'y',
      out,
      options,
      table,
      threads: 1,
    });
    return;
  }
  const model = await new ElasticNet({ ...options, table, threads: 1 }).fit(
    (await source()) as typeof typedRows,
    'y',
  );
  await model.save(out);
}

async function predictOn(source: Source, model: string): Promise<number[]> {
  if (typeof source !== 'string')
    return [...(await (await load(model, ElasticNet)).predict((await source()) as never[]))];
  const printed = await answerTo(`$ perpetuum predict "${model}" "${join(typesFolder, source)}"`);
  return printed.split('\n').map(Number);
}

/** Predictions are below 100, and are printed with at least 7 digits. */
const areEqual = (a: readonly number[], b: readonly number[]) =>
  a.length === b.length && a.every((x, i) => Math.abs(x - b[i]!) <= 1e-5);

const checkMatrix = (sources: Sources) =>
  withFolder(async (folder) => {
    const wrong: string[] = [];
    let columns: string[] | undefined;
    for (const [trained, training] of Object.entries(sources)) {
      const out = join(folder, trained);
      await trainOn(training, out);
      const model = await load(out, ElasticNet);
      const used = new Set(model.columns.map((name) => /^\w+/.exec(name)![0]));
      assert.equal(
        typedColumns.filter((name) => !used.has(name)),
        [],
        trained,
      );
      // Objects order their columns by first appearance, so the weights agree only within the solver's tolerance.
      columns ??= model.columns.toSorted();
      assert.equal(model.columns.toSorted(), columns, trained);
      const expected = await predictOn(training, out);
      for (const [name, source] of Object.entries(sources)) {
        if (!areEqual(await predictOn(source, out), expected)) wrong.push(`${trained} → ${name}`);
        const rows = typeof source === 'string' ? undefined : await source();
        if (
          Array.isArray(rows) &&
          !areEqual(
            rows.map((row) => model.predictOne(row as never)),
            expected,
          )
        )
          wrong.push(`${trained} → ${name}, row by row`);
      }
    }
    assert.equal(wrong, []);
  });

const nameFiles = (...names: string[]): Sources =>
  Object.fromEntries(names.map((name) => [name, name]));
const usual = {
  objects: () => typedRows,
  ...nameFiles('pyarrow.parquet', 'lz4.feather'),
};

test('logical types: objects, Parquet and Arrow files give equal predictions', () =>
  checkMatrix(usual));

function readArrowTable() {
  const arrow = requireDriver('apache-arrow') as { tableFromIPC(bytes: Buffer): unknown };
  return arrow.tableFromIPC(readFileSync(join(typesFolder, 'plain.arrows')));
}

type Connection = {
  run(query: string): Promise<{ getRowObjects(): Promise<{ json: string }[]> }>;
  closeSync(): void;
};

longTest('logical types: all writers and drivers give equal predictions', async () => {
  const { DuckDBConnection } = requireDriver('@duckdb/node-api') as {
    DuckDBConnection: { create(): Promise<Connection> };
  };
  const connection = await DuckDBConnection.create();
  const duckDb = () => connection.run(`FROM '${join(typesFolder, 'duckdb.parquet')}'`);
  // Without its result, a row does not tell JSON from a string.
  const duckDbRows = async () =>
    (await (await duckDb()).getRowObjects()).map((row) => ({
      ...row,
      json: JSON.parse(row.json) as unknown,
    }));
  const files = nameFiles(
    'duckdb.parquet',
    'plain.parquet',
    'polars.parquet',
    'polars.arrow',
    'zstd.arrows',
  );
  await checkMatrix({ ...usual, ...files, arrow: readArrowTable, duckDb, duckDbRows }).finally(() =>
    connection.closeSync(),
  );
});

/** The model and its predictions were stored by the release before `Schema.logicalTypes`. */
async function checkLegacyModel(name: string, source: Source): Promise<void> {
  const model = join(typesFolder, 'legacy', name);
  const expected = readFileSync(`${model}.txt`, 'utf8').trim().split('\n').map(Number);
  assert.ok(areEqual(await predictOn(source, model), expected), name);
}

test('logical types: older models read Parquet and objects as before', async () => {
  await checkLegacyModel('parquet', 'pyarrow.parquet');
  await checkLegacyModel('objects', usual.objects);
});

longTest('logical types: an older model reads an Arrow table as before', () =>
  checkLegacyModel('arrow', readArrowTable),
);

test.run();
