// Sources with types mean what they say: labels keep their types, and the string NA is a category.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as arrow from '@uwdata/flechette';
import { parquetWriteBuffer } from 'hyparquet-writer';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../../src/base/lists.ts';
import * as library from '../../../src/index.ts';

const one = { threads: 1 };
const folder = mkdtempSync(join(tmpdir(), 'perpetuum-test-'));
test.after(async () => {
  await library.close();
  rmSync(folder, { recursive: true });
});

type Rows = readonly Record<string, unknown>[];
type Model = library.ClassificationModel<library.AnyLabel>;

function writeFiles(name: string, rows: Rows): string[] {
  const columnData = Object.keys(rows[0]!).map((name) => ({
    name,
    data: rows.map((row) => row[name]),
  }));
  const table = arrow.tableFromArrays(columnData.map(({ name, data }) => [name, data]));
  const contents = {
    jsonl: rows.map((row) => `${JSON.stringify(row)}\n`).join(''),
    parquet: new Uint8Array(parquetWriteBuffer({ columnData })),
    arrow: arrow.tableToIPC(table, { format: 'file' })!,
  };
  return Object.entries(contents).map(([format, bytes]) => {
    const path = join(folder, `${name}.${format}`);
    writeFileSync(path, bytes);
    return path;
  });
}

async function trainOn(data: string | string[], more: object = {}) {
  const out = join(folder, 'model');
  await library.train({ ...one, model: 'logistic', data, out, options: { C: 100 }, ...more });
  return library.load<Model>(out);
}

const logistic = (more = {}) => new library.LogisticRegression({ ...one, C: 100, ...more });
const withLabels = (classes: readonly unknown[]) =>
  upTo(40).map((i) => ({ x: (i % 2) + i / 100, y: classes[i % 2] }));

test('train: labels have the types that their file declares', async () => {
  for (const classes of [
    [false, true],
    [0, 1],
    ['0', '1'],
    ['false', 'true'],
  ]) {
    for (const data of writeFiles('labels', withLabels(classes))) {
      const model = await trainOn(data);
      assert.equal([model.classes, model.predictOne({ x: 0 })], [classes, classes[0]], data);
    }
  }
});

test('train: each of several targets keeps its type', async () => {
  const rows = withLabels([false, true]).map((row) => ({ ...row, z: Number(row.y) + 3 }));
  for (const data of writeFiles('targets', rows)) {
    const out = join(folder, 'targets');
    await library.train({
      ...one,
      model: 'logistic',
      data,
      out,
      label: 'y,z',
      options: { C: 100 },
    });
    const model = await library.load(out, library.TargetsModel);
    assert.equal(model.predictOne({ x: 0 }), { y: false, z: 3 }, data);
  }
});

test('train: labels keep their type on two hosts', async () => {
  const [first, second] = ['a', 'b'].map((name) => writeFiles(name, withLabels([false, true])));
  for (const format of [0, 1]) {
    const model = await trainOn([first![format]!, second![format]!], { hosts: 2 });
    assert.equal(model.classes, [false, true]);
  }
});

/** Only the rows with `marker` are positive. */
const createRegions = (marker: string, others: readonly (string | null)[]) =>
  upTo(30 * (others.length + 1)).map((i) => {
    const region = [marker, ...others][i % (others.length + 1)];
    return { region, y: region === marker };
  });

test('a marker is a category, whatever else its column has', async () => {
  for (const marker of ['NA', 'nan', '-']) {
    for (const others of [['EU', null], ['EU'], [null], ['yes', 'no', null], ['01', '02', null]]) {
      const rows = createRegions(marker, others);
      const model = await logistic().fit(rows, 'y');
      const labels = rows.map(({ y }) => y);
      assert.equal([...(await model.predict(rows))], labels, `${marker} beside ${others.join()}`);
      assert.is(model.predictOne({ region: marker }), true);
    }
  }
});

test('NA is a category in typed files, in an update, and among thousands', async () => {
  const rows = createRegions('NA', ['EU', null]);
  const answer = (model: Pick<Model, 'predictOne'>) =>
    ['NA', null].map((region) => model.predictOne({ region }));
  for (const data of writeFiles('regions', rows))
    assert.equal(answer(await trainOn(data)), [true, false], data);
  const warmStart = await logistic().fit(createRegions('US', ['EU', null]), 'y');
  assert.equal(answer(await logistic({ warmStart }).fit(rows, 'y')), [true, false]);
  const many = upTo(7200).map((i) => ({ region: `shop_${i % 1200}_x`, y: false }));
  const trees = new library.GradientBoostingClassifier({ ...one, nEstimators: 30 });
  assert.equal(answer(await trees.fit([...many, ...rows, ...rows], 'y')), [true, false]);
});

test('NA is missing among numbers, in a text file, and if an option says so', async () => {
  const rows = createRegions('NA', ['EU', null]);
  const path = join(folder, 'regions.csv');
  writeFileSync(
    path,
    ['region,y', ...rows.map(({ region, y }) => `${region ?? ''},${y}`)].join('\n'),
  );
  for (const model of [
    await trainOn(path),
    await logistic({ table: { missingValues: ['NA'] } }).fit(rows, 'y'),
    await logistic().fit(createRegions('NA', ['1.5', '2.5', null]), 'y'),
  ])
    assert.equal(model.predictProbaOne({ region: 'NA' }), model.predictProbaOne({ region: null }));
});

test.run();
