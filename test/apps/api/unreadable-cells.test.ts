// A cell that a model cannot read is an error when it predicts, unless its training data had one like it.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createPrng } from '../../../src/base/prng.ts';
import {
  close,
  crossValPredict,
  crossValScore,
  KMeans,
  load,
  makePipeline,
  outOfRangeFeatures,
  PCA,
  Ridge,
  StackingRegressor,
  trainTestSplit,
  VotingRegressor,
  XGBRegressor,
  type Row,
} from '../../../src/index.ts';
import { openAny } from '../../../src/models/anywhere/all-models.ts';
import { perpetuum } from '../../helpers/command.ts';
import { captureRefusal } from '../../helpers/refusal.ts';

const folder = mkdtempSync(join(tmpdir(), 'unreadable-'));
test.after(async () => {
  await close();
  rmSync(folder, { recursive: true });
});

const prng = createPrng(7);
const createRows = (count: number): Row[] =>
  Array.from({ length: count }, () => ({
    size: prng.below(900) / 8,
    weight: `${prng.below(9000) / 100} kg`,
    cost: `$${prng.below(90_000) / 100}`,
    views: `${prng.below(90) / 10}${'KM'[prng.below(2)]}`,
    sent: `2021-0${1 + prng.below(9)}-1${prng.below(9)}`,
    paid: prng.below(2) === 0 ? 'yes' : 'no',
    box: `${20 + prng.below(30)}x${20 + prng.below(30)}`,
    price: prng.below(1000) / 7,
  }));
const rows = createRows(120);

const unreadable = {
  size: ['nine', '9 kg', '1.2.3', '5%', '$5', '5 €', Infinity],
  weight: ['9000 g', '9%'],
  cost: ['€12', '12 EUR', '12%'],
  views: ['lots', '$2K'],
  sent: ['soon', '2021-13-45'],
  paid: ['maybe', 2],
  box: ['large'],
};
const cases = Object.entries(unreadable).flatMap(([name, cells]) =>
  cells.map((cell) => [name, cell] as const),
);
const ridge = () => new Ridge({ threads: 1, alpha: 1 });
const boosting = () => new XGBRegressor({ threads: 1, nEstimators: 2 });
const withCell = (all: readonly Row[], at: number, cells: Row) =>
  all.with(at, { ...all[at], ...cells });

const readSaved = (path: string) =>
  [
    JSON.parse(readFileSync(join(path, 'model.json'), 'utf8')),
    readFileSync(join(path, 'weights.safetensors')),
  ] as const;

test('every kind of model refuses an unreadable cell, and names its place and value', async () => {
  const features = rows.map(({ price: _, ...row }) => row);
  const voting = new VotingRegressor({
    estimators: [
      ['a', ridge()],
      ['b', boosting()],
    ],
  });
  await (await voting.fit(rows, 'price')).save(join(folder, 'voting'));
  const models = [
    await ridge().fit(rows, 'price'),
    await boosting().fit(rows, 'price'),
    await new KMeans({ threads: 1, nClusters: 2 }).fit(features),
    await load<Awaited<ReturnType<Ridge['fit']>>>(join(folder, 'voting')),
  ];
  for (const model of models) {
    for (const [name, cell] of cases) {
      const batch = withCell(features.slice(0, 3), 2, { [name]: cell });
      const [many, one] = [
        await captureRefusal(() => model.predict(batch)),
        await captureRefusal(() => model.predictOne(batch[2]!)),
      ];
      assert.match(many, new RegExp(`^ERR_DATA rows\\[2\\]: column "${name}" must be`));
      assert.match(one, new RegExp(`^ERR_DATA row.${name} must be`));
      assert.ok(many.includes(`"${cell}"\n`) && one.endsWith(`"${cell}"`), `${many} ${one}`);
    }
    for (const cell of [null, '', 'NA', 'None', '#DIV/0!']) {
      const row = Object.fromEntries(Object.keys(unreadable).map((name) => [name, cell]));
      assert.equal(await captureRefusal(() => model.predict([row])), 'nothing');
      assert.equal(await captureRefusal(() => model.predictOne(row)), 'nothing');
    }
  }
  assert.equal(outOfRangeFeatures(models[0]!, { ...rows[0], size: 'nine' }), ['size']);
});

test('the strays of the training rows are missing values, also those of skipped rows', async () => {
  // In training, these cells would give their columns a unit, a sign, or categories.
  const strays = cases.filter(
    ([name, cell]) => name !== 'paid' && !/^(9 kg|5%|\$.+|5 €)$/.test(`${cell}`),
  );
  for (const [i, [name, cell]] of strays.entries()) {
    const skipped = [{}, { price: null }, { share: 0 }][i % 3];
    const weighted = rows.map((row) => ({ ...row, share: 1 }));
    const all = withCell(weighted, 50, { [name]: cell, ...skipped });
    const model = await ridge().fit(all, 'price', { sampleWeight: 'share' });
    const missing = model.predictOne({ ...all[50], [name]: null });
    assert.is(model.predictOne(all[50]!), missing, `${name} ${cell}`);
    assert.ok(Math.abs((await model.predict(all))[50]! - missing) < 1e-3);
    const other = await captureRefusal(() => model.predictOne({ ...all[0], [name]: 'other' }));
    assert.match(other, /^ERR_DATA/);
  }
  const numbered = withCell(rows, 50, { sent: 12, price: null });
  assert.is((await (await ridge().fit(numbered, 'price')).predict(numbered)).length, rows.length);
});

test('a saved model has its strays as hashes, and one without the record takes any text', async () => {
  const path = join(folder, 'saved');
  await (await ridge().fit(withCell(rows, 9, { size: 'ask Ann' }), 'price')).save(path);
  const [card, weights] = readSaved(path);
  assert.not.match(JSON.stringify(card.facts), 'Ann');
  const predict = (size: string | null) => openAny(card, weights).predict({ ...rows[0], size });
  assert.is(predict('ASK ANN'), predict(null));
  assert.throws(() => predict('nine'), /row.size must be a number/);
  delete card.facts.schema.recordsStrays;
  delete card.checksum;
  assert.is(predict('nine'), predict(null));
});

test('a prediction reads a cell as training read its like, and refuses any other', async () => {
  const likes = [
    ['weight', ['9000 g'], ['12.5g', '-1,200 G'], ['9 lb', 'nine']],
    ['cost', ['€12'], ['€ 1,250.50'], ['£12']],
    ['weight', ['0.43/0.45'], ['12 / 13.5'], ['12-13', '1/2/3']],
    ['weight', ['4o8,035'], ['1O5', '12.l5'], ['12 ft 5']],
    ['sent', ['2021-13-45'], ['2022-14-01'], ['45/45/2021']],
    ['size', ['ask Ann', 'later'], ['broken'], ['9 kg']],
    ['size', ['ask Ann', 'unknown'], [], ['broken']],
  ] as const;
  for (const [name, seen, alike, others] of likes) {
    const all = rows.map((row, i) => ({ ...row, [name]: seen[i - 50] ?? row[name] }));
    const model = await new Ridge({ threads: 1, alpha: 1 }).fit(all, 'price');
    const toRow = (cell: string | null) => ({ ...rows[0], [name]: cell });
    const missing = model.predictOne(toRow(null));
    for (const cell of alike) {
      assert.is(model.predictOne(toRow(cell)), missing, cell);
      assert.ok(Math.abs((await model.predict([...rows, toRow(cell)])).at(-1) - missing) < 1e-3);
    }
    for (const cell of others) {
      assert.match(await captureRefusal(() => model.predictOne(toRow(cell))), /^ERR_DATA/);
      assert.match(await captureRefusal(() => model.predict([...rows, toRow(cell)])), /^ERR_DATA/);
    }
  }
});

test('thousands of strays of one pattern do not hide another', async () => {
  const all = Array.from({ length: 3000 }, (_, i) => ({ x: i % 2 ? i : `${i}/7`, y: i % 7 }));
  const model = await new Ridge({ threads: 1, alpha: 1, table: { numeric: ['x'] } }).fit(all, 'y');
  const refusal = await captureRefusal(() => model.predict([...all, { x: '3 gallons' }]));
  assert.match(refusal, /^ERR_DATA rows\[3000\]/);
});

test('an update adds its strays, and refuses a column that is mostly unreadable', async () => {
  const model = await ridge().fit(rows, 'price');
  const update = (batch: readonly Row[]) => ridge().clone({ warmStart: model }).fit(batch, 'price');
  const updated = await update(withCell(rows, 3, { size: 'pending' }));
  assert.ok(Number.isFinite(updated.predictOne({ ...rows[0], size: 'pending' })));
  const grams = rows.map((row, i) => ({ ...row, weight: `${i} g` }));
  assert.match(await captureRefusal(() => update(grams)), /^ERR_DATA .*"weight" must be/);
});

test('folds may have a stray that no other row has, and a split table is read like its copy', async () => {
  const all = withCell(rows, 90, { size: 'pending' });
  const { train, test: held } = trainTestSplit(all, { testSize: 0.5, shuffle: false });
  const model = await ridge().fit(train, 'price');
  for (const X of [held, [...held]])
    assert.match(await captureRefusal(() => model.predict(X)), /^ERR_DATA rows\[30\]/);
  const steps = makePipeline(new PCA({ threads: 1, nComponents: 2 }), ridge());
  assert.ok(await (await steps.fit(train, 'price')).score([...held]));
  const scoring = async (fitted: typeof model, X: Row[]) => (await fitted.predict([...X])).length;
  assert.equal(await crossValScore(ridge(), all, 'price', { cv: 2, scoring }), [60, 60]);
  await new StackingRegressor({ estimators: [['a', ridge()]], cv: 2 }).fit(all, 'price');
  const copyRows = { fit: () => ({ transform: (X: Row[]) => X.map((row) => ({ ...row })) }) };
  const estimators = [
    ridge(),
    makePipeline(new PCA({ threads: 1, nComponents: 2 }), ridge()),
    makePipeline(copyRows as never, ridge()),
    new VotingRegressor({
      estimators: [
        ['a', ridge()],
        ['b', boosting()],
      ],
    }),
  ];
  for (const estimator of estimators)
    assert.is((await crossValPredict(estimator as Ridge, all, 'price', { cv: 2 })).length, 120);
});

test('a column with too many strays to record takes any text', async () => {
  const spell = (i: number) => `${i}`.replace(/\d/g, (digit) => 'abcdefghij'[Number(digit)]!);
  const all = Array.from({ length: 2400 }, (_, i) => ({
    x: i % 2 ? i : `7 ${spell(i)}`,
    y: i % 7,
  }));
  const model = await new Ridge({ threads: 1, alpha: 1, table: { numeric: ['x'] } }).fit(all, 'y');
  assert.is((await model.predict(all)).length, all.length);
  assert.is(model.predictOne({ x: 'other' }), model.predictOne({ x: null }));
});

test('missing: error and drop apply to a stray', async () => {
  const all = withCell(rows, 30, { size: 'pending' });
  const fit = (X: readonly Row[], missing: 'drop' | 'error') =>
    new Ridge({ threads: 1, alpha: 1, table: { missing, columns: ['size'] } }).fit(X, 'price');
  assert.match(
    await captureRefusal(() => fit(all, 'error')),
    /^ERR_DATA rows\[30\]: column "size"/,
  );
  const [dropped, without] = [await fit(all, 'drop'), await fit(rows.toSpliced(30, 1), 'drop')];
  assert.is(dropped.predictOne({ size: 3 }), without.predictOne({ size: 3 }));
});

test('the command predicts its training file, with strays, a repeated header and a footer', async () => {
  const lines = rows.map(({ size, price }, i) =>
    i === 40 ? 'pending,' : [size, price].map(String).join(),
  );
  const header = 'size,price';
  const put = (name: string, body: readonly string[]) =>
    writeFileSync(join(folder, name), `${[header, ...body].join('\n')}\n`);
  put('report.csv', [...lines.slice(0, 60), header, ...lines.slice(60), 'Source: our shops,']);
  put('new.csv', ['3,', 'nine,']);
  const run = (line: string) => perpetuum(`${line} --threads 1`.split(' '), folder);
  assert.is((await run('train lasso report.csv --out model')).code, 0);
  const own = await run('predict model report.csv');
  assert.is(own.code, 0, own.err);
  const other = await run('predict model new.csv');
  assert.is(other.code, 3);
  assert.match(other.err, /new.csv:3:1: column "size" must be a number, or empty; found "nine"/);
  assert.is((await run('predict model new.csv --missing-values nine')).code, 0);
});

test.run();
