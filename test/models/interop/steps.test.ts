// An export predicts what its model does, or is refused, whatever the model does before and after its score: codes for
// missing values, category names, a threshold, an exposure, base margins, and columns or labels far from 0.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createPrng } from '../../../src/base/prng.ts';
import * as P from '../../../src/index.ts';
import { longTest } from '../../helpers/long.ts';
import { listOnnxInputs, runOnnx, type Cells } from '../../helpers/onnx-runtimes.ts';
import { captureRefusal } from '../../helpers/refusal.ts';
import { runLine } from '../../helpers/run-line.ts';
import { findPython, predictInXgboost } from '../../helpers/xgboost.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-export-steps-'));
test.after(async () => {
  rmSync(folder, { recursive: true });
  await P.close();
});

type Row = Readonly<Record<string, number | string | null>>;
type Options = Readonly<Record<string, unknown>>;
type Fitted = {
  readonly classes?: readonly unknown[];
  save(path: string): Promise<void>;
  predictOne(row: unknown, options?: Options): unknown;
  predictProbaOne(row: unknown, options?: Options): readonly number[];
};

// One code lies among the real values, and the names sort differently as bytes, by case and by frequency.
const codes = [-999, 2, 99];
const plans = ['team', 'Zürich', 'free', 'Éire', 'Basic', '東京'];
const { below, uniform } = createPrng(5);
const normal = () => 2 * (uniform() + uniform() + uniform()) - 3;
const drawCell = () =>
  uniform() < 0.3 ? [...codes, null, -1000, 2.001, 100][below(7)]! : Math.fround(2 * normal());
const table = Array.from({ length: 200 }, (_, i) => {
  const [a, b, plan, years] = [drawCell(), drawCell(), below(6), 1 + below(9)];
  const effect = (x: number | null) => (x === null || codes.includes(x) ? 1.5 : Math.sin(x));
  const score = effect(a) - effect(b) + (plan % 3) - 1 + normal() / 4;
  return {
    ...{ a, b, plan: i % 9 === 0 ? [null, '99'][i % 2]! : plans[plan]!, years },
    ...{ m: normal(), n: normal(), o: normal(), far: 1.7e9 + 20 * score },
    day: new Date(Date.UTC(2024, 0, 1 + (i % 200))).toISOString().slice(0, 10),
    weight: 3 + (i % 4),
    number: score,
    large: 1e9 + score,
    count: Math.round(years * Math.exp(score / 2)),
    two: score > 0 ? 'yes' : 'no',
    three: score < -1 ? 'low' : score < 1 ? 'mid' : 'top',
  };
});

type Case = {
  readonly label: keyof (typeof table)[number];
  /** Default: a, b and plan. */
  readonly columns?: string;
  readonly options?: Options;
  /** Columns that are passed as the option `baseMargin`. */
  readonly margins?: string;
  /** Why XGBoost and PyTorch refuse the model. */
  readonly refusal?: RegExp;
};

const coded = { table: { missingValues: codes } };
const offsets: Record<string, Case> = {
  exposure: { label: 'count', columns: 'a,years', options: { loss: 'poisson', exposure: 'years' } },
  margin: { label: 'number', columns: 'm,a,b', options: { baseMargin: 'm' } },
  'log margins': { label: 'count', options: { loss: 'poisson' }, margins: 'm' },
  'log odds': { label: 'two', columns: 'a,plan,m', options: { baseMargin: 'm', threshold: 0.3 } },
  'class margins': { label: 'three', columns: 'o,a,n,m', options: { baseMargin: 'm,n,o' } },
  'listed class margins': { label: 'three', margins: 'm,n,o' },
};
const steps: Record<string, Case> = {
  categories: { label: 'three' },
  'codes and categories': { label: 'two', options: coded },
  codes: { label: 'number', columns: 'a,b', options: coded },
  threshold: { label: 'two', options: { threshold: 0.2 }, refusal: /no decision threshold/ },
  dates: { label: 'number', columns: 'a,day', refusal: /derives from the column "day"/ },
  'far column': { label: 'number', columns: 'a,far', refusal: /round the column "far"/ },
  'far label': { label: 'large', refusal: /32-bit floats, which are 64 apart/ },
};

const families = {
  boosting: [P.GradientBoostingRegressor, P.GradientBoostingClassifier, { nEstimators: 6 }],
  linear: [P.ElasticNet, P.LogisticRegression, {}],
  network: [P.MLPRegressor, P.MLPClassifier, { hiddenLayerSizes: [6], maxIter: 20 }],
} as const;

const pick = (row: Row, names: string) => names.split(',').map((name) => [name, row[name]!]);
let count = 0;

/** Fits and saves a model. `respond`: a model's probabilities or number for each row, and its classes. */
async function fit(family: keyof typeof families, one: Case) {
  const { label, columns = 'a,b,plan', options, margins } = one;
  const [Regressor, Classifier, defaults] = families[family];
  const isClass = label === 'two' || label === 'three';
  const rows = table.map((row): Row => Object.fromEntries(pick(row, columns)));
  const lists = margins && table.map((row) => pick(row, margins).map(([, x]) => x as number));
  const baseMargin = lists && lists.map((list) => (list.length > 1 ? list : list[0]!));
  const all = { threads: 1, ...defaults, ...(family === 'linear' && { alpha: 0.01 }), ...options };
  const estimator = isClass
    ? new Classifier(Object.fromEntries(Object.entries(all).filter(([key]) => key !== 'alpha')))
    : new Regressor(all);
  const y = table.map((row) => row[label]);
  const given = baseMargin ? { baseMargin } : {};
  const model = (await estimator.fit(
    rows as never,
    y as never,
    given as never,
  )) as unknown as Fitted;
  const path = join(folder, `model${count++}`);
  await model.save(path);
  const respond = (fitted: Fitted) => {
    const inputs = rows.map(
      (x, i) => [x, baseMargin ? { baseMargin: baseMargin[i] } : {}] as const,
    );
    const predictions = inputs.map((input) => fitted.predictOne(...input));
    return isClass
      ? { numbers: inputs.flatMap((input) => fitted.predictProbaOne(...input)), predictions }
      : { numbers: predictions as number[] };
  };
  return { path, rows, lists, respond, expected: respond(model) };
}

function assertNear(actual: readonly unknown[], expected: readonly number[]): void {
  assert.is(actual.length, expected.length);
  const isWrong = (x: number, i: number) => !(Math.abs(x - Number(actual[i])) <= 1e-3);
  const row = expected.findIndex(isWrong);
  assert.is(row, -1, `value ${row} is ${String(actual[row])}, not ${expected[row]}`);
}

/** Exports a saved model to ONNX, and runs the file. */
async function runExport(path: string, rows: readonly Row[], margins: readonly number[][] = []) {
  await P.convert(path, `${path}.onnx`);
  const file = readFileSync(`${path}.onnx`);
  const inputs = (await listOnnxInputs(file)).map(({ name, type }): [string, Cells] => {
    const cells = rows.flatMap((row, i) => {
      if (name === 'base_margin') return margins[i]!;
      if (name === 'day') return Date.parse(row[name] as string) / 86_400_000;
      return name === 'columns' ? Object.values(row) : row[name]!;
    });
    const Type = type === 'float64' ? Float64Array : Float32Array;
    const values =
      type === 'string'
        ? cells.map((x) => String(x ?? ''))
        : new Type(cells.map((x) => Number(x ?? NaN)));
    return [name, [values, rows.length, cells.length / rows.length]];
  });
  return runOnnx(file, Object.fromEntries(inputs));
}

async function checkOnnx(family: keyof typeof families, one: Case): Promise<void> {
  const { path, rows, lists, expected } = await fit(family, one);
  const { probabilities, prediction, label } = await runExport(path, rows, lists as number[][]);
  assertNear(probabilities ?? prediction!, expected.numbers);
  if (family !== 'network' || one.options?.['threshold']) assert.equal(label, expected.predictions);
}

for (const family of ['boosting', 'linear', 'network'] as const) {
  const cases = family === 'network' ? steps : { ...steps, ...offsets };
  for (const [name, one] of Object.entries(cases))
    test(`export steps: ONNX Runtime, ${family}, ${name}`, () => checkOnnx(family, one));
}

for (const [name, one] of Object.entries({ ...steps, ...offsets })) {
  const refusal = name in offsets ? /without the (exposure|base margin)/ : one.refusal;
  test(`export steps: XGBoost's JSON, ${name}`, async () => {
    const { path, respond, expected } = await fit('boosting', one);
    const exporting = () => P.convert(path, `${path}.json`);
    if (refusal)
      return assert.match(
        await captureRefusal(exporting),
        new RegExp(`^ERR_CONFIG.*${refusal.source}.*\nexport it to FILE.onnx$`),
      );
    await exporting();
    await P.convert(`${path}.json`, `${path}-back`);
    const actual = respond(await P.load(`${path}-back`));
    assertNear(actual.numbers, expected.numbers);
    assert.equal(actual.predictions, expected.predictions);
  });
}

test('export steps: PyTorch refuses what a state dict cannot hold', async () => {
  for (const one of Object.values(steps)) {
    const refusal = one.options === coded ? /read -999, 2, 99 as a number/ : one.refusal;
    if (refusal === undefined) continue;
    const { path } = await fit('network', one);
    assert.match(await captureRefusal(() => P.convert(path, `${path}.safetensors`)), refusal);
  }
});

test('export steps: a file without a header has the same steps in ONNX, and after an import', async () => {
  const predict = async (name: string) => {
    await runLine(folder, `predict @${name} @unnamed.csv --as csv --threads 1 --out @scores.csv`);
    return readFileSync(join(folder, 'scores.csv'), 'utf8').trim().split('\n').slice(1).map(Number);
  };
  for (const [model, columns, options] of [
    ['lasso', 'a,b', ''],
    ['boosting', 'a,b', '--n-estimators 4 --early-stopping=auto'],
    ['lasso', 'a,plan,b', ''],
    ['dnn', 'a,weight', '--sample-weight 1 --no-standardize --max-iter 1 --hidden-layer-sizes 4'],
  ] as const) {
    const rows = table.map((row): Row => ({ ...(pick(row, columns).map(([, x]) => x) as object) }));
    const lines = rows.map((row, i) => [...Object.values(row), table[i]!.number].join());
    writeFileSync(join(folder, 'unnamed.csv'), lines.join('\n'));
    const reading = `--no-header --missing-values=${codes.join()} --threads 1`;
    await runLine(
      folder,
      `train ${model} @unnamed.csv ${reading} --out @unnamed ${options}`.trim(),
    );
    const expected = await predict('unnamed');
    assertNear((await runExport(join(folder, 'unnamed'), rows))['prediction']!, expected);
    if (model === 'dnn' || columns.includes('plan')) continue;
    await runLine(folder, 'convert @unnamed.onnx @imported');
    assertNear(await predict('imported'), expected);
  }
});

test('export steps: in XGBoost, an entry that a sparse file leaves out is 0', async () => {
  const [data, path] = [join(folder, 'sparse.svm'), join(folder, 'sparse')];
  const lines = table.map(({ m }, i) => (i % 5 === 0 ? '9 2:1' : `1 1:${1 + m * m} 2:1`));
  writeFileSync(data, lines.join('\n'));
  await P.train({
    model: 'boosting',
    data,
    out: path,
    threads: 1,
    options: { task: 'regression' },
  });
  await P.convert(path, `${path}.json`);
  await P.convert(`${path}.json`, `${path}-back`);
  const [own, back] = (await Promise.all([
    P.load(path),
    P.load(`${path}-back`),
  ])) as unknown as Fitted[];
  assertNear([back!.predictOne([NaN, 1])], [own!.predictOne([0, 1]) as number]);
});

longTest('export steps: XGBoost itself predicts the same for a data frame', async () => {
  const python = findPython(folder);
  if (python === undefined) {
    process.stdout.write('SKIPPED XGBoost: set XGBOOST_PYTHON, or put micromamba on PATH\n');
    return;
  }
  const counts: Case = { label: 'count', options: { ...coded, loss: 'poisson' } };
  const jobs = [];
  for (const one of [...Object.values(steps), counts]) {
    if (one.refusal) continue;
    const { path, rows, expected } = await fit('boosting', one);
    await P.convert(path, `${path}.json`);
    // The frame lacks a category, so its codes are not those of the model.
    const isTaken = (i: number) => rows[i]!['plan'] !== 'Basic';
    const width = expected.numbers.length / rows.length;
    // For two classes XGBoost returns the probability of the second.
    const numbers = expected.numbers.filter(
      (_, i) => isTaken(Math.floor(i / width)) && (width !== 2 || i % 2 === 1),
    );
    jobs.push({ file: `${path}.json`, rows: rows.filter((_, i) => isTaken(i)), numbers });
  }
  for (const [i, outputs] of predictInXgboost(python, jobs).entries())
    assertNear(outputs.flat(), jobs[i]!.numbers);
});

test.run();
