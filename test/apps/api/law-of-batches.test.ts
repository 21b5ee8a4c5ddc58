// For drawn models and untidy records, a row's prediction or error is the same alone, in any batch, as a copy, after JSON,
// in perpetuum/anywhere and on the command line. `predictOne` is the reference.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createPrng, type Prng } from '../../../src/base/prng.ts';
import * as library from '../../../src/index.ts';
import { openAny } from '../../../src/models/anywhere/all-models.ts';
import { runCommandHere } from '../../helpers/command-in-process.ts';
import { pick, shuffle } from '../../helpers/drawn-tables.ts';
import { fuzzAsync } from '../../helpers/fuzz.ts';
import { drawUntidyTable, type UntidyRecord } from '../../helpers/untidy-records.ts';
import { captureWarnings } from '../../helpers/warnings.ts';

const folder = mkdtempSync(join(tmpdir(), 'batches-'));
test.after(async () => {
  await library.close();
  rmSync(folder, { recursive: true });
});

const threads = 1;
const ridge = () => new library.Ridge({ threads, alpha: 1 });
const boosting = () => new library.XGBRegressor({ threads, nEstimators: 8 });
const estimators = [
  ridge,
  boosting,
  () => new library.RandomForestRegressor({ threads, nEstimators: 3 }),
  () => new library.MLPRegressor({ threads, hiddenLayerSizes: [4], maxIter: 3 }),
  () =>
    new library.VotingRegressor({
      estimators: [
        ['a', ridge()],
        ['b', boosting()],
      ],
    }),
];

/** A prediction, or null for a row that is refused. */
type Outcome = number | null;

const isRefusal = (error: unknown) =>
  /^ERR_(DATA|CONFIG)$/.test((error as library.SystemError).code);

async function attempt(predict: () => unknown): Promise<Outcome> {
  try {
    return (await predict()) as number;
  } catch (error) {
    if (isRefusal(error)) return null;
    throw error;
  }
}

/** Text has six digits, and a batch adds its float32 terms in another order than a single row. */
const tolerance = 1e-4;

async function drawCase(seed: number) {
  const prng = createPrng(seed);
  const table = drawUntidyTable(prng, { training: 80, later: 24 });
  const estimator = estimators[seed % estimators.length]!() as library.Ridge;
  const labelled = table.training.map((record, i) => ({ ...record, score: table.scores[i] }));
  const model = await estimator.fit(labelled, 'score');
  const expected = new Map<UntidyRecord, Outcome>();
  for (const row of table.later) expected.set(row, await attempt(() => model.predictOne(row)));
  const compare = (route: string, rows: readonly UntidyRecord[], outcomes: readonly Outcome[]) => {
    assert.is(outcomes.length, rows.length, `${route} has a result for each row`);
    for (const [i, row] of rows.entries()) {
      const [alone, found] = [expected.get(row)!, outcomes[i]!];
      const isSame =
        alone === null || found === null
          ? alone === found
          : Math.abs(alone - found) < tolerance * (1 + Math.abs(alone));
      assert.ok(
        isSame,
        `${route} gives ${found}, predictOne ${alone}: ${JSON.stringify(row)} ${JSON.stringify(table.gaps)}`,
      );
    }
  };
  const path = join(folder, `model-${seed}`);
  await model.save(path);
  const valid = table.later.filter((row) => expected.get(row) !== null);
  return { ...table, model, path, valid, expected, compare };
}

type Case = Awaited<ReturnType<typeof drawCase>>;

const cases = new Map<number, Promise<Case>>();

function law(name: string, check: (drawn: Case, prng: Prng) => Promise<void>) {
  test(name, async () => {
    await captureWarnings(() =>
      fuzzAsync({ seeds: 60, quickSeeds: 10, seconds: 5 }, async (seed) =>
        check(await cases.getOrInsertComputed(seed, drawCase), createPrng(seed, 1)),
      ),
    );
  });
}

/** A few rows, one row many times, or all rows often enough for the worker threads. */
const drawBatches = (prng: Prng, rows: readonly UntidyRecord[]) => [
  ...[2, 3, 6].map((length) => shuffle(prng, rows).slice(0, length)),
  new Array<UntidyRecord>(12).fill(pick(prng, rows)),
  shuffle(
    prng,
    Array.from({ length: 150 }, (_, i) => rows[i % rows.length]!),
  ),
];

law(
  'an absent field means null if a training row lacked it, and is refused otherwise',
  async ({ model, gaps, training }) => {
    const used = model.featureNamesIn.map((name) => name.split(/[.:= ]/)[0]);
    for (const name of Object.keys(gaps).filter((one) => used.includes(one))) {
      const { [name]: _, ...lacking } = training[1]!;
      const wanted =
        gaps[name] === 'absent' ? model.predictOne({ ...lacking, [name]: null }) : null;
      assert.is(await attempt(() => model.predictOne(lacking)), wanted, `${name} ${gaps[name]}`);
    }
  },
);

law('a row alone in a batch', async ({ model, later, compare }) => {
  for (const row of later)
    compare('predict', [row], [await attempt(async () => (await model.predict([row]))[0])]);
});

law(
  'a valid row among other valid rows, also as a copy, after JSON and in a stream',
  async ({ model, valid, compare }, prng) => {
    for (const rows of drawBatches(prng, valid))
      compare('predict', rows, await model.predict(rows));
    const json = JSON.parse(JSON.stringify(valid)) as UntidyRecord[];
    compare('a copy', valid, await model.predict(structuredClone(valid)));
    compare('JSON', valid, await model.predict(json));
    compare('a stream', valid, await model.predict(valid.values()));
  },
);

law(
  'an invalid row fails its batch, and the error has its index',
  async ({ model, later, valid }) => {
    for (const row of later.filter((one) => !valid.includes(one))) {
      const result = await model.predict(valid.toSpliced(2, 0, row)).catch(String);
      assert.match(String(result), 'rows[2]', `${JSON.stringify(row)} gives ${String(result)}`);
    }
  },
);

law(
  'with handleInvalid, exactly the invalid rows get null',
  async ({ model, later, compare }, prng) => {
    for (const rows of drawBatches(prng, later))
      compare(
        'handleInvalid',
        rows,
        await model.predict(rows, { handleInvalid: 'null', onWarning: () => undefined }),
      );
  },
);

law('a row in perpetuum/anywhere', async ({ path, later, compare }) => {
  const card: unknown = JSON.parse(readFileSync(join(path, 'model.json'), 'utf8'));
  const model = openAny(card as never, readFileSync(join(path, 'weights.safetensors')));
  compare(
    'anywhere',
    later,
    await Promise.all(later.map((row) => attempt(() => model.predict(row)))),
  );
});

const toJsonLines = (rows: readonly object[]) =>
  rows.map((row) => `${JSON.stringify(row)}\n`).join('');

function toCsv(rows: readonly UntidyRecord[], names: readonly string[]): string {
  const quote = (cell: unknown) => `"${String((cell as string | null) ?? '')}"`;
  return [names, ...rows.map((row) => names.map((name) => row[name]))]
    .map((cells) => `${cells.map(quote).join()}\n`)
    .join('');
}

async function predictFile(model: string, name: string, text: string, count: number) {
  const file = join(folder, name);
  writeFileSync(file, text);
  const { code, out, err } = await runCommandHere(['predict', model, file, '--threads', '1']);
  const lines = out === '' ? new Array<string>(count).fill('') : out.split('\n').slice(0, -1);
  assert.is(code, lines.includes('') ? 3 : 0, err);
  return lines.map((line) => (line === '' ? null : Number(line)));
}

law('a row in JSON Lines on the command line', async ({ path, later, compare }, prng) => {
  for (const rows of [later, shuffle(prng, later).slice(0, 2)])
    compare(
      'JSON Lines',
      rows,
      await predictFile(path, 'rows.jsonl', toJsonLines(rows), rows.length),
    );
});

law('a flat row in CSV on the command line', async ({ path, later, gaps, compare }) => {
  const names = Object.keys(gaps);
  if (names.includes('size') || names.includes('embedding')) return;
  // CSV has no null beside the string NA, and cannot omit a field.
  const isFlat = (cell: unknown) =>
    cell === null || (typeof cell !== 'object' && !/^(n\/?a|)$/i.test(`${cell as string}`));
  const rows = later.filter((row) => names.every((name) => name in row && isFlat(row[name])));
  if (rows.length > 0)
    compare('CSV', rows, await predictFile(path, 'rows.csv', toCsv(rows, names), rows.length));
});

/** Checks a law of values for some seeds. */
function lawOfValues(name: string, check: (prng: Prng, seed: number) => Promise<void>) {
  test(name, async () => {
    await captureWarnings(() =>
      fuzzAsync({ seeds: 12, quickSeeds: 4, seconds: 5 }, (seed) =>
        check(createPrng(seed, 2), seed),
      ),
    );
  });
}

/** Rows whose class is the last of `classes` more often as `x` grows. */
const drawClasses = <Label>(prng: Prng, length: number, classes: readonly Label[]) =>
  Array.from({ length }, () => {
    const [x, noise] = [prng.uniform(), prng.uniform()];
    const label = classes[Math.floor(((x + noise) / 2) * classes.length)]!;
    return { x, other: prng.uniform(), label };
  });

const logistic = (options = {}) => new library.LogisticRegression({ threads, C: 1, ...options });

lawOfValues(
  'a base margin means what decisionFunction returns, whatever the rows',
  async (prng) => {
    const classes = pick(prng, [
      ['fraud', 'ok'],
      ['ok', 'churned'],
      ['no', 'yes'],
    ]);
    const first = await logistic().fit(drawClasses(prng, 200, classes), 'label');
    const rows = drawClasses(prng, 20, classes);
    const baseMargin = await first.decisionFunction(rows);
    const second = await logistic().fit(rows, 'label', { baseMargin });
    const [before] = await second.decisionFunction(rows, { baseMargin });
    const [after] = await second.decisionFunction(rows, {
      baseMargin: baseMargin.map((margin) => margin + 1),
    });
    assert.ok(
      Math.abs(after! - before! - 1) < tolerance,
      `${classes.join()}: ${before} to ${after}`,
    );
  },
);

lawOfValues(
  'after an update the classes are sorted, and copied probabilities score the same',
  async (prng) => {
    const classes = shuffle(prng, ['billing', 'login', 'shipping']);
    const create = pick(prng, [
      logistic,
      (options = {}) => new library.GaussianNB({ threads, ...options }),
    ]);
    const warmStart = await create().fit(drawClasses(prng, 60, classes.slice(1)), 'label');
    const rows = drawClasses(prng, 90, classes);
    const model = await create({ warmStart }).fit(rows, 'label');
    const labels = rows.map(({ label }) => label);
    const probabilities = await model.predictProba(rows);
    const copy = JSON.parse(JSON.stringify(probabilities)) as number[][];
    assert.is(library.logLoss(labels, copy), library.logLoss(labels, probabilities));
    assert.equal(model.classes, classes.toSorted());
  },
);

lawOfValues('labels keep their type through the command line', async (prng, seed) => {
  const classes: readonly (boolean | number | string)[] = [
    [false, true],
    [1, 2],
    ['1', '2'],
    ['false', 'true'],
  ][seed % 4]!;
  const rows = drawClasses(prng, 60, classes);
  const [file, path] = [join(folder, 'labels.jsonl'), join(folder, `labels-${seed}`)];
  writeFileSync(file, toJsonLines(rows));
  const { code, err } = await runCommandHere([
    'train',
    'logistic',
    file,
    '--label',
    'label',
    '--out',
    path,
    '--threads',
    '1',
  ]);
  assert.is(code, 0, err);
  const loaded = await library.load<library.ClassificationModel>(path);
  assert.equal(loaded.classes, (await logistic().fit(rows, 'label')).classes);
  assert.equal(loaded.classes, classes);
});

lawOfValues('the string NA is a category beside null, on every route', async (prng, seed) => {
  const regions = ['NA', 'EMEA', 'APAC', null];
  const rows = Array.from({ length: 80 }, () => pick(prng, regions)).map((region) => {
    return { region, x: prng.uniform(), score: region === 'NA' ? 10 : 0 };
  });
  const model = await (seed % 2 === 0 ? ridge() : boosting()).fit(rows, 'score');
  const path = join(folder, `regions-${seed}`);
  await model.save(path);
  const later = regions.map((region) => ({ region, x: 0.5 }));
  const routes = [
    later.map((row) => model.predictOne(row)),
    await model.predict(later),
    await model.predict(later.map((row) => ({ ...row, x: '0.5' }))),
    await predictFile(path, 'regions.jsonl', toJsonLines(later), later.length),
  ];
  for (const scores of routes)
    assert.equal(
      scores.map((score) => score! > 5),
      [true, false, false, false],
    );
});

test.run();
