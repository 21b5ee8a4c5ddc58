// Models of other programs in ONNX, written here operator by operator as skl2onnx writes models of scikit-learn:
// after conversion they predict what onnxruntime does.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createPrng } from '../../../src/base/prng.ts';
import { close, KMeans, load } from '../../../src/index.ts';
import { runJob } from '../../../src/jobs/run-job.ts';
import { describeTensor } from '../../../src/models/interop/onnx/file.ts';
import { tableDomain, types } from '../../../src/models/interop/onnx/graph.ts';
import {
  encodeMessage,
  encodePacked,
  type Fields,
} from '../../../src/models/interop/onnx/protobuf.ts';
import { runOnnx, type Cells } from '../../helpers/onnx-runtimes.ts';
import { captureRefusal } from '../../helpers/refusal.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-onnx-read-'));
test.after(() => rmSync(folder, { recursive: true }));
test.after(() => close());

/** A number of 32 bits. */
type Float = { readonly float: number };
type Setting = Float | number | string | Float32Array | readonly number[] | readonly string[];
type Node = readonly [
  operator: string,
  inputs: string,
  outputs: string,
  how?: Readonly<Record<string, Setting>>,
];

/** Fields of an attribute with its type, by the numbers of onnx.proto. */
function encodeValue(value: Exclude<Setting, Float>): Fields {
  if (typeof value === 'number') return { 3: value, 20: 2 };
  if (typeof value === 'string') return { 4: value, 20: 3 };
  if (value instanceof Float32Array) return { 7: new Uint8Array(value.buffer), 20: 6 };
  const isText = typeof value[0] === 'string';
  return isText ? { 9: value, 20: 8 } : { 8: encodePacked(value as number[]), 20: 7 };
}

function encodeAttribute([name, value]: readonly [string, Setting]): Uint8Array {
  if (typeof value !== 'object' || !('float' in value)) {
    return encodeMessage({ 1: name, ...encodeValue(value) });
  }
  const own = Buffer.alloc(5, 2 * 8 + 5);
  own.writeFloatLE(value.float, 1);
  return Buffer.concat([encodeMessage({ 1: name, 20: 1 }), own]);
}

const inMl = /^(Scaler|Imputer|OneHot|Linear|Tree|Normalizer|ArrayFeature|TfIdf)/;

type Model = {
  /** Columns of an input; 0: a column of texts. */
  readonly inputs: Readonly<Record<string, number>>;
  readonly nodes: readonly Node[];
  /** With their shapes. */
  readonly constants?: Readonly<
    Record<string, readonly [values: Float32Array | BigInt64Array, ...shape: number[]]>
  >;
  readonly outputs: readonly Uint8Array[];
};

function write({ inputs, nodes, constants = {}, outputs }: Model): Buffer {
  const operations = nodes.map(([operator, from, to, how = {}]) => {
    const own = { 4: operator, 5: Object.entries(how).map(encodeAttribute) };
    const domain = inMl.test(operator) && { 7: tableDomain };
    return encodeMessage({ 1: from.split(' '), 2: to.split(' '), ...own, ...domain });
  });
  const tensors = Object.entries(constants).map(([name, [values, ...shape]]) => {
    const type = values instanceof Float32Array ? types.single : types.long;
    return encodeMessage({ 1: shape, 2: type, 8: name, 9: new Uint8Array(values.buffer) });
  });
  const columns = Object.entries(inputs).map(([name, count]) =>
    describeTensor(name, count || 1, count === 0 ? 'text' : 'single'),
  );
  const graph = encodeMessage({ 1: operations, 2: 'model', 5: tensors, 11: columns, 12: outputs });
  const sets = [encodeMessage({ 2: 13 }), encodeMessage({ 1: tableDomain, 2: 1 })];
  return Buffer.from(encodeMessage({ 1: 7, 7: graph, 8: sets }));
}

const { uniform, below } = createPrng(11);
const cities = ['Oslo', 'Rome', 'Bern', 'Lima'];
const rows = Array.from({ length: 120 }, (_, i) => ({
  age: i % 9 === 0 ? null : Math.round(60 * uniform()),
  income: Math.round(1000 * uniform()) / 10 - 20,
  city: cities[below(4)]!,
}));
type Name = keyof (typeof rows)[number];

/** The outputs by onnxruntime. Inputs of several columns have numbers alone. */
function run(file: Uint8Array, { inputs }: Model) {
  const columns = Object.entries(inputs).map(([name, width]): readonly [string, Cells] => {
    if (width === 0) {
      const texts = rows.map((row) => String(row[name as Name]));
      return [name, [texts, rows.length, 1]] as const;
    }
    const names = width === 1 ? [name as Name] : (['age', 'income'] as const);
    const cells = rows.flatMap((row) => names.map((one) => Number(row[one] ?? NaN)));
    return [name, [Float32Array.from(cells), rows.length, width]] as const;
  });
  return runOnnx(file, Object.fromEntries(columns));
}

let files = 0;

/** Takes a file over as the command does. */
async function takeOver(bytes: Uint8Array, isClusters = false): Promise<Predicts> {
  const [from, to] = [join(folder, `${++files}.onnx`), join(folder, String(files))];
  writeFileSync(from, bytes);
  const onEvent = () => undefined;
  await runJob({ command: 'convert', from, to }, { signal: new AbortController().signal, onEvent });
  return (await (isClusters ? load(to, KMeans) : load(to))) as unknown as Predicts;
}

type Predicts = {
  predictOne(row: unknown): unknown;
  predict(rows: unknown): Promise<ArrayLike<unknown>>;
  predictProba(rows: unknown): Promise<readonly (readonly number[])[]>;
};

function near(found: ArrayLike<unknown>, want: readonly unknown[]): void {
  assert.is(found.length, want.length);
  want.forEach((x, i) => {
    const off = Math.abs(Number(x) - Number(found[i]));
    assert.ok(
      off <= 1e-5 * (1 + Math.abs(Number(x))),
      `${i}: ${String(found[i])}, not ${String(x)}`,
    );
  });
}

const gaps = { replaced_value_float: { float: NaN } };
const lists = rows.map(({ age, income }) => [age, income]);
const classified = (classes: number) => [
  describeTensor('label', undefined, 'long'),
  describeTensor('shares', classes),
];

/** Holds a classifier to onnxruntime: all rows at once, and one alone. */
async function compareClasses(model: Model, data: readonly unknown[]): Promise<void> {
  const bytes = write(model);
  const { label, shares } = await run(bytes, model);
  const own = await takeOver(bytes);
  assert.equal(Array.from(await own.predict(data), Number), label);
  assert.ok(new Set(label).size > 1, 'rows have different classes');
  near((await own.predictProba(data)).flat(), shares!);
  assert.equal(
    data.slice(0, 30).map((row) => Number(own.predictOne(row))),
    label!.slice(0, 30),
  );
}

test('onnx: imports a linear classifier with an imputer, a scaler and an encoder', () =>
  compareClasses(
    {
      inputs: { age: 1, income: 1, city: 0 },
      constants: { size: [BigInt64Array.of(-1n, 3n), 2], second: [BigInt64Array.of(1n), 1] },
      nodes: [
        ['Concat', 'age income', 'numbers', { axis: 1 }],
        ['Imputer', 'numbers', 'whole', { imputed_value_floats: Float32Array.of(31, 4), ...gaps }],
        [
          'Scaler',
          'whole',
          'scaled',
          { offset: Float32Array.of(30, 25), scale: Float32Array.of(0.05, 0.04) },
        ],
        ['Concat', 'city city', 'texts', { axis: 1 }],
        ['ArrayFeatureExtractor', 'texts second', 'place'],
        ['OneHotEncoder', 'place', 'signs', { cats_strings: cities.slice(0, 3), zeros: 1 }],
        ['Reshape', 'signs size', 'flat'],
        ['Concat', 'scaled flat', 'all', { axis: 1 }],
        [
          'LinearClassifier',
          'all',
          'label scores',
          {
            classlabels_ints: [0, 1],
            coefficients: Float32Array.of(-1.5, 2, -1, 0.5, 0.25, 1.5, -2, 1, -0.5, -0.25),
            intercepts: Float32Array.of(0.5, -0.5),
            post_transform: 'LOGISTIC',
          },
        ],
        ['Normalizer', 'scores', 'shares', { norm: 'L1' }],
      ],
      outputs: classified(2),
    },
    rows,
  ));

/** Two trees: age ≤ 30 ? (income < 10 ? a : b) : c, and income ≥ 5 ? a : b. */
const nodes = {
  nodes_treeids: [0, 0, 0, 0, 0, 1, 1, 1],
  nodes_nodeids: [0, 1, 2, 3, 4, 0, 1, 2],
  nodes_modes: ['BRANCH_LEQ', 'BRANCH_LT', 'LEAF', 'LEAF', 'LEAF', 'BRANCH_GTE', 'LEAF', 'LEAF'],
  nodes_featureids: [0, 1, 0, 0, 0, 1, 0, 0],
  nodes_values: Float32Array.of(30, 10, 0, 0, 0, 5, 0, 0),
  nodes_truenodeids: [1, 3, 0, 0, 0, 2, 0, 0],
  nodes_falsenodeids: [2, 4, 0, 0, 0, 1, 0, 0],
  nodes_missing_value_tracks_true: [1, 0, 0, 0, 0, 0, 0, 0],
};

test('onnx: imports gradient-boosted trees', () =>
  compareClasses(
    {
      inputs: { age: 1, income: 1 },
      nodes: [
        ['Concat', 'age income', 'table', { axis: 1 }],
        [
          'TreeEnsembleClassifier',
          'table',
          'label shares',
          {
            ...nodes,
            classlabels_int64s: [0, 1, 2],
            class_treeids: [0, 0, 0, 1, 1],
            class_nodeids: [2, 3, 4, 1, 2],
            class_ids: [0, 0, 0, 2, 2],
            class_weights: Float32Array.of(1.5, -0.5, 0.25, -0.75, 1),
            base_values: Float32Array.of(0.1, 0.3, 0.2),
            post_transform: 'SOFTMAX',
          },
        ],
      ],
      outputs: classified(3),
    },
    rows,
  ));

test('onnx: imports a binary forest with a scaler and one value per leaf', () =>
  compareClasses(
    {
      inputs: { age: 1, income: 1 },
      nodes: [
        ['Concat', 'age income', 'table', { axis: 1 }],
        // The second column turns round.
        [
          'Scaler',
          'table',
          'scaled',
          { offset: Float32Array.of(0, 20), scale: Float32Array.of(2, -0.5) },
        ],
        [
          'TreeEnsembleClassifier',
          'scaled',
          'label shares',
          {
            ...nodes,
            classlabels_int64s: [0, 1],
            class_treeids: [0, 0, 0, 1, 1],
            class_nodeids: [2, 3, 4, 1, 2],
            class_ids: [0, 0, 0, 0, 0],
            class_weights: Float32Array.of(0.5, 0.125, 0.375, 0.25, 0),
            post_transform: 'NONE',
          },
        ],
      ],
      outputs: classified(2),
    },
    rows,
  ));

test('onnx: imports linear, tree and log-link regressors', async () => {
  const line: Node = [
    'LinearRegressor',
    'table',
    'line',
    { coefficients: Float32Array.of(0.02, 0.01), intercepts: Float32Array.of(0.5) },
  ];
  const targets = {
    target_treeids: [0, 0, 0, 1, 1],
    target_nodeids: [2, 3, 4, 1, 2],
    target_ids: [0, 0, 0, 0, 0],
    target_weights: Float32Array.of(15, -0.5, 2.5, -7, 1),
  };
  const trees: Node = [
    'TreeEnsembleRegressor',
    'table',
    'number',
    { ...nodes, ...targets, n_targets: 1, base_values: Float32Array.of(3) },
  ];
  const all = lists.map(([age = null, income = null]) => [age ?? 12, income]);
  for (const own of [
    [line, ['Identity', 'line', 'number']],
    [line, ['Exp', 'line', 'number']],
    [trees],
  ]) {
    const model: Model = {
      inputs: { table: 2 },
      nodes: [
        ['Imputer', 'table', 'whole', { imputed_value_floats: Float32Array.of(12, 0), ...gaps }],
      ],
      outputs: [describeTensor('number', 1)],
    };
    const [, ...rest] = own as readonly Node[];
    const [operator, , output, how] = own[0] as Node;
    const nodesOf: readonly Node[] = [...model.nodes, [operator, 'whole', output, how!], ...rest];
    const bytes = write({ ...model, nodes: nodesOf });
    const { number } = await run(bytes, model);
    const taken = await takeOver(bytes);
    near(await taken.predict(all), number!);
  }
});

test('onnx: imports k-means with a scaler', async () => {
  const centres = Float32Array.of(-1, 0.5, 0.25, 1, 1.5, -0.75);
  const lengths = Float32Array.of(1.25, 1.0625, 2.8125);
  const model: Model = {
    inputs: { table: 2 },
    constants: {
      centres: [centres, 3, 2],
      lengths: [lengths, 3],
      nothing: [Float32Array.of(0), 1],
    },
    nodes: [
      ['Imputer', 'table', 'whole', { imputed_value_floats: Float32Array.of(30, 0), ...gaps }],
      [
        'Scaler',
        'whole',
        'scaled',
        { offset: Float32Array.of(30, 25), scale: Float32Array.of(0.05, 0.04) },
      ],
      ['ReduceSumSquare', 'scaled', 'own', { axes: [1], keepdims: 1 }],
      ['Mul', 'own nothing', 'zeros'],
      ['Gemm', 'scaled centres zeros', 'products', { alpha: { float: -2 }, transB: 1 }],
      ['Add', 'own products', 'half'],
      ['Add', 'lengths half', 'apart'],
      ['ArgMin', 'apart', 'label', { axis: 1, keepdims: 0 }],
    ],
    outputs: [describeTensor('label', undefined, 'long')],
  };
  const bytes = write(model);
  const { label } = await run(bytes, model);
  const taken = await takeOver(bytes, true);
  assert.equal(
    Array.from(await taken.predict(lists.map(([age, income]) => [age ?? 30, income])), Number),
    label,
  );
  assert.is(new Set(label).size, 3);
});

test('onnx: imports a default encoder, which rejects unknown categories', async () => {
  const signs: Node = ['OneHotEncoder', 'city', 'signs', { cats_strings: cities, zeros: 0 }];
  const line = { coefficients: Float32Array.of(1, 2, 3, 4), intercepts: Float32Array.of(0.5) };
  const model: Model = {
    inputs: { city: 0 },
    nodes: [signs, ['LinearRegressor', 'signs', 'number', line]],
    outputs: [describeTensor('number', 1)],
  };
  const taken = await takeOver(write(model));
  assert.equal(
    ['Rome', 'Lima', 'Kiev'].map((city) => taken.predictOne({ city })),
    [2.5, 4.5, 0.5],
  );
});

test('onnx: a linear model without an imputer refuses a missing number', async () => {
  const line = { coefficients: Float32Array.of(2), intercepts: Float32Array.of(0.5) };
  const nodes: Node[] = [['LinearRegressor', 'age', 'number', line]];
  const taken = await takeOver(
    write({ inputs: { age: 1 }, nodes, outputs: [describeTensor('number', 1)] }),
  );
  assert.is(taken.predictOne({ age: 3 }), 6.5);
  const many = Array.from({ length: 5000 }, (_, i) => ({ age: i === 4000 ? null : i }));
  assert.match(await captureRefusal(() => taken.predict(many)), /^ERR_DATA rows\[4000\].*"age"/);
  assert.match(
    await captureRefusal(() => taken.predict([{ age: 3 }, { age: null }])),
    /^ERR_DATA .*age.* no imputer/,
  );
  assert.match(await captureRefusal(() => taken.predictOne({ age: null })), /^ERR_DATA row.age/);
});

test('onnx: import errors name the unsupported operator and give advice', async () => {
  const captureError = (bytes: Uint8Array) =>
    takeOver(bytes).then(
      () => 'taken over',
      (error: Error) => error.message,
    );
  const model = { inputs: { table: 2 }, outputs: classified(3) };
  const texts = write({ ...model, nodes: [['TfIdfVectorizer', 'table', 'label shares']] });
  assert.match(
    await captureError(texts),
    /operator TfIdfVectorizer \(of "label"\).*\ntrain with perpetuum/s,
  );
  const apart: Node = [
    'LinearClassifier',
    'table',
    'label shares',
    {
      classlabels_ints: [0, 1, 2],
      coefficients: Float32Array.of(1, 2, 3, 4, 5, 6),
      intercepts: Float32Array.of(0, 0, 0),
      post_transform: 'LOGISTIC',
    },
  ];
  const whole = write({ ...model, nodes: [apart] });
  assert.match(await captureError(whole), /a one-vs-rest model.*multinomial/);
  for (let end = 1; end < whole.length; end += 7) {
    assert.match(
      await captureError(whole.subarray(0, end)),
      /must be an ONNX model, an XGBoost JSON model, or a LightGBM text or JSON model|its |it /,
    );
  }
});

test.run();
