// Models of LightGBM give the same predictions here. test/testdata/lightgbm.json has models of LightGBM 4.7.0 as
// its save_model writes them, two also as dump_model does, with rows and its own predictions.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { close, convert, load } from '../../../src/index.ts';
import { runJob } from '../../../src/jobs/run-job.ts';
import { createTreeScorer } from '../../../src/models/trees/one-row.ts';
import { readLightgbm } from '../../../src/models/interop/lightgbm/read.ts';
import { packageFolder } from '../../helpers/command.ts';

type Case = {
  readonly model: string;
  readonly json?: string;
  readonly rows: readonly (readonly (string | number | null)[])[];
  readonly predictions: readonly (readonly number[])[];
};
const file = join(packageFolder, 'test/testdata/lightgbm.json');
const cases = JSON.parse(readFileSync(file, 'utf8')) as Record<string, Case>;

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-lightgbm-'));
test.after(async () => {
  rmSync(folder, { recursive: true });
  await close();
});

const hooks = { signal: new AbortController().signal, onEvent: () => undefined };
const input = { format: undefined, label: 'last', delimiter: undefined, header: undefined };

/**
 * Converts LightGBM's predictions: for two classes it gives the probability of the second, and others need not add
 * up to 1.
 */
function toProbabilities(found: readonly number[]): readonly number[] {
  const both = found.length === 1 ? [1 - found[0]!, found[0]!] : found;
  const sum = both.reduce((a, b) => a + b, 0);
  return both.map((x) => x / sum);
}

function compare(found: readonly number[], wanted: readonly number[], row: number): void {
  assert.is(found.length, wanted.length);
  found.forEach((x, k) => {
    const slack = 1e-5 * Math.max(1, Math.abs(wanted[k]!));
    assert.ok(Math.abs(x - wanted[k]!) < slack, `row ${row}: ${x}, there ${wanted[k]}`);
  });
}

for (const [name, { model, json, rows, predictions }] of Object.entries(cases)) {
  const isText = rows.some((row) => row.some((cell) => typeof cell === 'string'));
  for (const text of isText ? [] : [model, ...(json === undefined ? [] : [json])]) {
    test(`lightgbm: single-row predictions match for ${name} (${text === model ? 'text' : 'JSON'})`, () => {
      const { facts, values } = readLightgbm('model.txt', text);
      const walk = createTreeScorer({ ...facts, scale: 1 }, values);
      rows.forEach((row, i) => {
        const scores = walk(row.map((x) => (x === null ? NaN : Number(x))));
        if (facts.classes.length === 0) return compare(scores, predictions[i]!, i);
        const powers = scores.map(Math.exp);
        const sum = powers.reduce((a, b) => a + b, 0);
        compare(
          powers.map((power) => power / sum),
          toProbabilities(predictions[i]!),
          i,
        );
      });
    });
  }

  test(`lightgbm: batch predictions match for ${name} after conversion`, async () => {
    const [from, to, data, out] = ['.txt', '', '.csv', '.jsonl'].map((end) =>
      join(folder, `${name}${end}`),
    ) as [string, string, string, string];
    writeFileSync(from, model);
    const lines = rows.map((row) => row.map((cell) => cell ?? '').join());
    writeFileSync(data, `${isText ? 'city,size\n' : ''}${lines.join('\n')}\n`);
    await convert(from, to);
    const common = { modelDirectory: to, data: [data], threads: 2, input, out };
    await runJob({ command: 'predict', ...common, as: 'jsonl', probabilities: false }, hooks);
    const found = readFileSync(out, 'utf8').trimEnd().split('\n');
    assert.is(found.length, rows.length);
    found.forEach((line, i) => {
      const { prediction, probabilities } = JSON.parse(line) as {
        prediction?: number;
        probabilities?: Record<string, number>;
      };
      if (probabilities === undefined) return compare([prediction!], predictions[i]!, i);
      compare(Object.values(probabilities), toProbabilities(predictions[i]!), i);
    });
  });
}

test('lightgbm: an imported model loads like a native one, and exports to XGBoost', async () => {
  const model = await load(join(folder, 'numbers'));
  const { rows, predictions } = cases['numbers']!;
  const row = rows.find((cells) => cells.every((cell) => cell !== null)) as readonly number[];
  compare([Number(model.predictOne(row))], predictions[rows.indexOf(row)]!, 0);
  const [json, back] = [join(folder, 'on.json'), join(folder, 'back')];
  await convert(join(folder, 'numbers'), json);
  await convert(json, back);
  compare([Number((await load(back)).predictOne(row))], predictions[rows.indexOf(row)]!, 0);
});

type Columns = {
  readonly names: string;
  readonly infos: string;
  /** Texts of categories, as pandas has them. */
  readonly texts: unknown;
  /** Without weights, as early versions write trees. */
  readonly early?: boolean;
};

/** Column 1 has categories, of which the second goes left; of the others those up to 45 in column 0 do. */
const treeOn = ({ names, infos, texts, early = false }: Columns) => `tree
version=v4
num_class=1
num_tree_per_iteration=1
max_feature_idx=${names.split(' ').length - 1}
objective=regression
feature_names=${names}
feature_infos=${infos}

Tree=0
num_leaves=3
num_cat=1
split_feature=1 0
split_gain=9 4
threshold=0 45
decision_type=1 2
left_child=-1 -2
right_child=1 -3
leaf_value=1 2 3
${early ? '' : 'internal_weight=30 20\n'}cat_boundaries=0 1
cat_threshold=2

end of trees

pandas_categorical:${JSON.stringify(texts)}
`;

let converted = 0;
async function importModel(model: string) {
  const [from, to] = [`own${(converted += 1)}.txt`, `own${converted}`].map((name) =>
    join(folder, name),
  ) as [string, string];
  writeFileSync(from, model);
  await convert(from, to);
  return load(to);
}

const captureFailure = (wrong: () => unknown): Promise<string> =>
  Promise.resolve()
    .then(wrong)
    .then(
      () => 'none',
      ({ code, message }: { code: string; message: string }) => `${code} ${message}`,
    );

test('lightgbm: columns are matched by their original, unsanitized names', async () => {
  const columns = { infos: '[20:70] -1:0:1:2', texts: [['Bern', 'Oslo', 'Rome']] };
  const model = await importModel(treeOn({ ...columns, names: 'age_(years) home_town' }));
  const rows = [
    { 'home town': 'Oslo', 'age (years)': 30 },
    { 'home town': 'Rome', 'age (years)': 30 },
    { 'home town': 'Bern', 'age (years)': 60 },
  ];
  assert.equal(Array.from(await model.predict(rows)), [1, 2, 3]);
  assert.equal(
    rows.map((row) => model.predictOne(row)),
    [1, 2, 3],
  );
  const twice = rows.map((row) => ({ ...row, 'home-town': 'Oslo' }));
  const doubt =
    /"home_town", which may be "home town" or "home-town"; rename it to match the model/;
  assert.match(await captureFailure(() => model.predict(twice)), doubt);
  assert.match(await captureFailure(() => model.predictOne(twice[0]!)), doubt);
  const plain = twice.map((row) => ({ ...row, home_town: 'Bern' }));
  assert.equal(Array.from(await model.predict(plain)), [2, 2, 3], 'its own name comes first');
});

test('lightgbm: category lists are matched to their columns, or rejected if ambiguous', async () => {
  const towns = ['Bern', 'Oslo', 'Rome'];
  const rows = towns.map((town, i) => ({ age: 30 * i, town, shop: 'only', grade: 'low' }));
  const shapes: readonly Omit<Columns, 'names'>[] = [
    { infos: '[0:60] -1:0:1:2 none none', texts: [towns, ['only'], ['low', 'high']] },
    { infos: '[0:60] -1:0:1:2 none [0:1]', texts: [towns, ['only'], ['low', 'high']], early: true },
  ];
  for (const shape of shapes) {
    const model = await importModel(treeOn({ ...shape, names: 'age town shop grade' }));
    assert.equal(Array.from(await model.predict(rows)), [2, 1, 3], shape.infos);
    assert.equal(
      rows.map((row) => model.predictOne(row)),
      [2, 1, 3],
    );
  }
  const numbered = treeOn({ names: 'age town', infos: '[0:60] 0:1:7', texts: [] });
  const model = await importModel(numbered);
  assert.equal(
    [0, 1, 7].map((town) => model.predictOne({ age: 50, town })),
    [3, 1, 3],
  );
  const lists = [
    ['a', 'b', 'c'],
    ['d', 'e', 'f'],
  ];
  const open = treeOn({ names: 'a b c', infos: 'none 0:1:2 none', texts: lists });
  assert.match(
    await captureFailure(() => importModel(open)),
    /ERR_DATA .*categories of column b may be \["a","b","c"\] or \["d","e","f"\]/,
  );
});

test('lightgbm: ordered categories may be unused, and are not guessed beside a count', async () => {
  const texts = [['low', 'mid', 'high', 'never']];
  const model = await importModel(treeOn({ names: 'grade age', infos: '[0:2] [-5:60]', texts }));
  assert.not.throws(() => model.predictOne({ grade: 'high', age: 1 }));
  assert.match(
    await captureFailure(() =>
      importModel(treeOn({ names: 'children stars', infos: '[0:3] [0:3]', texts })),
    ),
    /ERR_DATA .*column children may be numbers or .*column stars may be numbers or/,
  );
});

test('lightgbm: infinite range bounds and thresholds are parsed', () => {
  const model = treeOn({ names: 'a b', infos: '[-inf:inf] 0:1', texts: null });
  const { facts, values } = readLightgbm('model.txt', model.replace('=0 45', '=0 inf'));
  const walk = createTreeScorer({ ...facts, scale: 1 }, values);
  assert.equal([walk([1e30, 0]), walk([-5, 0]), walk([5, 1])].flat(), [2, 2, 1]);
  const readSchema = (text: string) => readLightgbm('', text).facts.schema;
  assert.equal(readSchema(model), readSchema(model.replace('[-inf:inf]', '[0:70]')));
});

test('lightgbm: partial dependence works with node weights, node counts or neither', async () => {
  const plain = treeOn({ names: 'age town', infos: '[0:60] 0:1:7', texts: [], early: true });
  const counted = 'leaf_count=10 12 8\ninternal_count=30 20\n';
  // Some versions write 0 for the first node.
  const weighed = 'leaf_weight=5 6 4\ninternal_weight=0 10\n';
  for (const [lines, share] of [
    [counted, 1 / 3],
    [weighed, 1 / 3],
    ['', 1 / 2],
  ] as const) {
    const model = await importModel(plain.replace('cat_boundaries', `${lines}cat_boundaries`));
    const { columns } = await model.explain();
    const { partialDependence = [] } = columns.find(({ name }) => name === 'age') ?? {};
    const wanted = [2, 3].map((value) => share + (1 - share) * value);
    partialDependence.forEach(({ score }, i) =>
      assert.ok(Math.abs(score - wanted[i]!) < 1e-6, `${score}`),
    );
    assert.is(partialDependence.length, 2);
  }
});

test('lightgbm: unsupported files are rejected with a reason', async () => {
  const { model, json = '' } = cases['numbers']!;
  const wrong: readonly (readonly [string, RegExp])[] = [
    [model.slice(0, 900), /ERR_DATA .*model file: .*end of trees/],
    [model.replace(/^leaf_value=.*$/m, ''), /ERR_DATA .*tree 0: it has no leaf_value/],
    [model.replace('is_linear=0', 'is_linear=1'), /ERR_DATA .*its leaves are linear models/],
    [model.replace('left_child=', 'left_child=0 '), /ERR_DATA .*left_child must have 4 numbers/],
    [model.replace(/objective=.*/, 'objective=other'), /ERR_CONFIG .*must be one of .*other/],
    [
      model.replace(/^objective=.*\n/m, '').replace('tree_per_iteration=1', 'tree_per_iteration=3'),
      /ERR_CONFIG .*has 3 outputs per row: train one model per output/,
    ],
    [json.replaceAll('"leaf_value"', '"value"'), /ERR_DATA .*neither split nor value/],
  ];
  for (const [i, [text, reason]] of wrong.entries()) {
    const path = join(folder, `wrong${i}`);
    writeFileSync(path, text);
    const refused = await convert(path, join(folder, 'none')).then(
      () => 'converted',
      ({ code, message }: { code: string; message: string }) => `${code} ${message}`,
    );
    assert.match(refused, reason);
  }
});

test.run();
