// assembly/nets and backpropagation (src/models/nets/network.ts):
// every gradient against finite differences in float64.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { computeLoss, type Loss } from '../../src/models/nets/loss.ts';
import { buildNet } from '../../src/models/nets/build.ts';
import { addRunningMoments } from '../../src/models/nets/batch-norm.ts';
import { activations, paddedRowBytes, type Activation } from '../../src/models/nets/network.ts';
import { backward, forward } from '../../src/models/nets/pass.ts';
import { layOutActivations } from '../../src/models/nets/activations.ts';
import {
  allClose,
  close,
  floats,
  onEveryBuild,
  createTestPrng,
  same,
  type Lab,
} from '../helpers/lab.ts';
import { placeNetwork, writeFloats } from '../helpers/nets.ts';
import { listRowPairs, placeRows, randomRows, storages } from '../helpers/samples.ts';
import * as oracle from '../oracle/nets.ts';

const kinds = Object.keys(activations) as readonly Activation[];

onEveryBuild('net_activate: activations and their derivatives are accurate to 3e-6', (lab) => {
  const z = Float32Array.from({ length: 64 }, (_, i) => (i - 31.5) / 4);
  for (const kind of kinds) {
    const code = activations[kind];
    const [sums, a, bias] = [
      lab.output(z),
      lab.output(256),
      lab.input(new Float32Array(16).fill(1)),
    ];
    lab.kernels.net_activate(code, 4, 64, bias, 1, 0, 0, sums, a);
    const moved = Array.from(z, (x) => x + 1);
    same(lab.f32(sums, 64), moved, 'z + b');
    allClose(lab.f32(a, 64), moved.map(oracle.activations[kind]), 3e-6, kind);
    const ones = lab.input(new Float32Array(64).fill(1));
    lab.kernels.net_activate_back(code, 4, 64, 1, 0, 0, ones, sums);
    const slopes = moved.map((x) => oracle.differentiate(oracle.activations[kind], x));
    allClose(lab.f32(sums, 64), slopes, 3e-6, `slope of ${kind}`);
    lab.check(kind);
  }
});

onEveryBuild('net_activate: the dropout mask depends only on seed, row and unit', (lab) => {
  const [count, keep] = [500, 0.75];
  const drop = (seed: number, first: number, rows: number) => {
    const z = lab.output(new Float32Array(rows * 8).fill(1));
    lab.kernels.net_activate(0, rows, 32, 0, keep, seed, first, z, z);
    return lab.f32(z, rows * 8);
  };
  const all = drop(5, 0, count);
  assert.equal([...new Set(all)].sort(), [0, Math.fround(1 / keep)]);
  const share = all.filter((x) => x > 0).length / all.length;
  close(share, keep, 4 * Math.sqrt((keep * (1 - keep)) / all.length), 'share that is kept');
  same(drop(5, 100, 50), all.subarray(800, 1200), 'a part of the rows');
  assert.not.equal(drop(6, 0, count), all);
});

onEveryBuild('net_rows standardizes columns in every storage format', (lab) => {
  const [count, columns] = [9, 21];
  const rows = randomRows({ count, columns, classes: 2, seed: 3 });
  const means = floats(columns + 16, createTestPrng(1));
  const scales = floats(columns + 16, createTestPrng(2));
  for (const storage of storages) {
    const { code, directory, scale } = placeRows(lab, rows, storage);
    const [m, s, work] = [lab.input(means), lab.input(scales), lab.output(8 * (columns + 16))];
    const rowBytes = paddedRowBytes(columns);
    const to = lab.output(count * rowBytes);
    lab.kernels.net_rows(code, count, directory, columns, scale, m, s, rowBytes, to, work);
    for (let i = 0; i < count; i++) {
      const x = new Float64Array(columns);
      for (const [j, value] of listRowPairs(rows, i)) x[j] = value;
      const want = x.map((value, j) => scales[j]! * (value - means[j]!));
      allClose(lab.f32(to + i * rowBytes, columns), want, 1e-6, `${storage}, row ${i}`);
    }
    lab.check(storage);
  }
});

onEveryBuild('net_sparse computes products and gradients of sparse rows', (lab) => {
  const [count, columns, units] = [7, 30, 8];
  const rows = randomRows({ count, columns, classes: 2, seed: 8 });
  const { directory } = placeRows(lab, rows, 'csr');
  const [scales, W] = [
    floats(columns, createTestPrng(4)),
    floats(columns * units, createTestPrng(5)),
  ];
  const s = lab.input(scales);
  const work = lab.output(12 * (columns + 16));
  const pairs = Array.from({ length: count }, (_, i) => listRowPairs(rows, i));
  const want = pairs.flatMap((row) =>
    Array.from({ length: units }, (_, k) =>
      row.reduce((sum, [j, x]) => sum + scales[j]! * x * W[j * units + k]!, 0),
    ),
  );
  // Dense rows, too: those of another table, or of an explanation.
  for (const storage of storages) {
    const { code, directory: at, scale } = placeRows(lab, rows, storage);
    const z = lab.output(count * units * 4);
    lab.kernels.net_sparse(code, count, at, columns, scale, s, lab.input(W), 32, z, work);
    allClose(lab.f32(z, count * units), want, 1e-5, `z, ${storage}`);
  }
  const marks = lab.output(new Int32Array(columns).fill(-1));
  const [list, positions] = [lab.output(4 * columns), lab.output(4 * count * columns)];
  const own = lab.output(16 * count);
  const found = lab.kernels.batch_columns(count, directory, marks, list, positions, own);
  const D = floats(count * units, createTestPrng(6));
  const [first, last] = [2, found - 1];
  const G = lab.output((last - first) * 32);
  lab.kernels.net_sparse_gradient(count, own, first, last, list, s, 32, lab.input(D), G);
  const numbers = lab.i32(list, found).subarray(first, last);
  const gradient = Array.from(numbers).flatMap((column) =>
    Array.from({ length: units }, (_, k) =>
      pairs.reduce((sum, row, i) => {
        const x = row.find(([j]) => j === column)?.[1] ?? 0;
        return sum + scales[column]! * x * D[i * units + k]!;
      }, 0),
    ),
  );
  allClose(lab.f32(G, gradient.length), gradient, 1e-5, 'G');
  lab.check('sparse');
});

onEveryBuild('net_normalize uses the given mean and variance', (lab) => {
  const parameters = lab.input(Float32Array.of(1, 2, 3, 4, 2, 2, 2, 2));
  const moments = lab.input(Float32Array.of(1, 1, 1, 1, 4, 4, 4, 4));
  const [z, hat] = [lab.output(Float32Array.of(5, 5, 5, 5)), lab.output(16)];
  lab.kernels.net_normalize(1, 1, 16, parameters, moments, z, hat);
  allClose(lab.f32(z, 4), [5, 6, 7, 8], 1e-4, 'z');
  const D = lab.output(Float32Array.of(1, 0, -1, 0, -1, 0, 1, 0));
  const hats = lab.input(Float32Array.of(1, 1, 1, 1, -1, -1, -1, -1));
  const sums = lab.output(32);
  lab.kernels.net_normalize_back(2, 16, parameters, moments, hats, D, sums);
  allClose(lab.f32(sums, 8), [0, 0, 0, 0, 2, 0, -2, 0], 1e-6, 'gradients by β and γ');
  // Shifting or scaling a group changes nothing.
  allClose(lab.f32(D, 8), new Float64Array(8), 1e-6, 'by z');
  lab.check('known');
});

/** A loss, its value and the gradient that a kernel wrote, by finite differences. */
function checkLoss(
  lab: Lab,
  z: Float32Array,
  run: (place: number) => number,
  loss: (z: readonly number[]) => number,
  label: string,
) {
  const place = lab.output(z);
  close(run(place), loss([...z]), 1e-5 * (1 + Math.abs(loss([...z]))), label);
  const want = Array.from(z, (x, k) => {
    const at = (value: number) => loss(Array.from(z, (own, i) => (i === k ? value : own)));
    return 0.5 * oracle.differentiate(at, x);
  });
  allClose(lab.f32(place, z.length), want, 1e-5, `gradient of ${label}`);
}

onEveryBuild('losses: totals and weighted gradients match the reference', (lab) => {
  const z = Float32Array.of(0.5, -1, 2.5, 0);
  const entry = (target: Int32Array | Float32Array) => {
    const bits = new Int32Array(target.buffer, target.byteOffset, 1)[0]!;
    return lab.input(Int32Array.of(0, 0, 0, bits));
  };
  const { kernels } = lab;
  const class1 = entry(Int32Array.of(1));
  const three = z.slice(0, 3);
  checkLoss(
    lab,
    Float32Array.of(...three, 0),
    (at) => kernels.net_classes_loss(0, 1, class1, 3, 16, 0, 0.5, at),
    (own) => oracle.softmaxLoss(own.slice(0, 3), 1),
    'softmax',
  );
  for (const label of [0, 1]) {
    const own = entry(Int32Array.of(label));
    for (const score of [-40, -1, 0.25, 30]) {
      checkLoss(
        lab,
        Float32Array.of(score),
        (at) => kernels.net_classes_loss(1, 1, own, 1, 16, 0, 0.5, at),
        ([x = 0]) => oracle.logisticLoss(x, label),
        `logistic of ${score}, class ${label}`,
      );
    }
  }
  const number = entry(Float32Array.of(7));
  const x = lab.input(Float32Array.of(0, 1, 2, 3));
  const losses = [
    [0, oracle.squaredLoss],
    ...[1, 0.25, 4].map(
      (delta) => [delta, (e: number) => delta * oracle.huberLoss(e / delta)] as const,
    ),
  ] as const;
  for (const [code, loss] of losses) {
    checkLoss(
      lab,
      Float32Array.of(-2.5),
      (at) => kernels.net_numbers_loss(code, 1, number, 5, 0.5, 16, 0, 0.5, at),
      ([own = 0]) => loss(own - 1),
      `loss ${code} of a number`,
    );
    checkLoss(
      lab,
      z,
      (at) => kernels.net_columns_loss(code, 1, 4, 16, x, 16, 0, 0.5, at),
      (own) => own.reduce((sum, v, j) => sum + loss(v - j), 0) / 4,
      `loss ${code} of columns`,
    );
  }
  // Row 1 of two: class 1 of 3, and the number 1 beside it.
  const sizes = lab.input(Int32Array.of(3, 0));
  const [none, one] = [0, new Int32Array(Float32Array.of(1).buffer)[0]!];
  const targets = lab.input(Int32Array.of(2, none, 1, one));
  for (const [code, loss] of losses) {
    checkLoss(
      lab,
      z,
      (at) => kernels.net_targets_loss(code, 1, class1, 2, sizes, targets, 16, 0, 0.5, at),
      (own) => oracle.softmaxLoss(own.slice(0, 3), 1) + loss(own[3]! - 1),
      `a class and a number side by side, loss ${code}`,
    );
  }
  const unknown = entry(Int32Array.of(-1));
  const place = lab.output(z);
  assert.is(kernels.net_classes_loss(0, 1, unknown, 3, 16, 0, 1, place), 0);
  same(lab.f32(place, 4), [0, 0, 0, 0], 'a row of no class has no gradient');
});

onEveryBuild('optimizers: two steps on selected rows follow each update rule', (lab) => {
  const [w, g] = [floats(24, createTestPrng(1)), floats(8, createTestPrng(2))];
  const list = lab.input(Int32Array.of(2, 0));
  for (const apply of [0, 1] as const) {
    const [weights, speed] = [lab.output(w), lab.output(new Float32Array(48))];
    const [own, v] = [Array.from(w), new Float64Array(24)];
    const step = (state: number, changes: number) => {
      return lab.kernels.net_momentum(2, list, 32, 0.1, 0.9, 0.01, apply, weights, state, changes);
    };
    const cells = [16, 17, 18, 19, 20, 21, 22, 23, 0, 1, 2, 3, 4, 5, 6, 7];
    for (let turn = 0; turn < 2; turn++) {
      const changes = lab.output(Float32Array.from([...g, ...g]));
      assert.is(step(speed, changes), -1);
      const want = cells.map((cell, i) => {
        v[cell] = 0.9 * v[cell]! + g[i % 8]! + 0.01 * own[cell]!;
        if (apply) own[cell]! -= 0.1 * v[cell];
        return -0.1 * v[cell];
      });
      allClose(lab.f32(changes, 16), want, 1e-6, `momentum, turn ${turn}`);
    }
    allClose(lab.f32(weights, 24), own, 1e-6, `weights, apply ${apply}`);
    const moments = lab.output(new Float32Array(48));
    const changes = lab.output(Float32Array.from([...g, ...g]));
    const betas = [0.9, 0.999] as const;
    lab.kernels.net_adam(2, list, 32, 0.1, ...betas, 1e-8, 0, 0, weights, moments, changes);
    const first = g.map((x) => (-0.1 * 0.1 * x) / (Math.sqrt(0.001 * x * x) + 1e-8));
    allClose(lab.f32(changes, 16), [...first, ...first], 1e-5, 'adam');
  }
  const broken = lab.output(Float32Array.of(0, Infinity, 0, 0));
  const [weights, speed] = [lab.output(new Float32Array(4)), lab.output(new Float32Array(4))];
  assert.is(lab.kernels.net_momentum(1, 0, 16, 1, 0, 0, 1, weights, speed, broken), 0);
});

onEveryBuild(
  'net_hold_out holds out a fraction by row index and keeps the training order',
  (lab) => {
    const rows = (first: number, last: number) => {
      const count = last - first;
      const from = lab.input(Int32Array.from({ length: 4 * count }, (_, i) => first + (i >> 2)));
      const to = lab.output(16 * count);
      const training = lab.kernels.net_hold_out(count, first, 9, 0.25 * 2 ** 32, from, to);
      const all = Array.from(lab.i32(to, 4 * count)).filter((_, i) => i % 4 === 0);
      return { kept: all.slice(0, training), held: all.slice(training) };
    };
    const { kept, held } = rows(0, 1000);
    close(held.length / 1000, 0.25, 4 * Math.sqrt(0.1875 / 1000), 'share');
    assert.equal(
      kept,
      [...kept].sort((a, b) => a - b),
    );
    const part = rows(300, 500);
    const inside = (x: number) => x >= 300 && x < 500;
    assert.equal([...part.held].sort(), held.filter(inside).sort(), 'the same rows in a part');
  },
);

const [features, count] = [5, 8];

type Case = {
  readonly name: string;
  readonly activation: Activation;
  readonly normed?: boolean;
  readonly keep?: number;
  readonly loss: Loss;
};

const numbers = { mean: 0, factor: 1 } as const;
const softmax: Loss = { kind: 'softmax', target: 'class', ...numbers };
const cases: readonly Case[] = [
  ...(['relu', 'tanh', 'sigmoid', 'gelu'] as const).map((activation): Case => {
    return { name: activation, activation, loss: softmax };
  }),
  { name: 'normalized', activation: 'tanh', normed: true, loss: softmax },
  { name: 'dropout', activation: 'gelu', keep: 0.7, loss: softmax },
  {
    name: 'autoencoder with normalization and dropout',
    activation: 'sigmoid',
    normed: true,
    keep: 0.8,
    loss: { kind: 'squared', target: 'columns', ...numbers },
  },
];

for (const { name, activation, normed = false, keep = 1, loss } of cases) {
  onEveryBuild(`network: all gradients match finite differences, ${name}`, (lab) => {
    const outputs = loss.target === 'class' ? 3 : features;
    const how = { activation, normed, keep, sparse: false };
    const items = [11, 6].map((units) => ({ kind: 'dense' as const, units }));
    const net = buildNet({ features, items, outputs }, how);
    const { tables, weights, tools } = placeNetwork(lab, net, count);
    const groups = [0, 4, 8];
    const activations = layOutActivations(net, count, 2);
    const memory = lab.output(new Float32Array(activations.bytes / 4));
    const x = floats(count * features, createTestPrng(9));
    const rowBytes = paddedRowBytes(features);
    const view = (place: number, n: number) => lab.f32(place, n);
    const values = new Float32Array((count * rowBytes) / 4);
    x.forEach(
      (value, i) => (values[Math.floor(i / features) * (rowBytes / 4) + (i % features)] = value),
    );
    writeFloats(lab, memory + activations.x, values);
    const labels = Array.from({ length: count }, (_, i) => i % 3);
    const directory = lab.input(Int32Array.from(labels.flatMap((label) => [0, 0, 0, label])));
    const part = { at: memory, activations, first: 0, count, groups, group: 0, seed: 77 };
    forward(tools, net, weights, part);
    // Dropped units, as seen in the layers' outputs.
    const masks = net.layers.map(({ units, rowBytes: own }, l) => {
      const [a, z] = [activations.a[l]!, activations.z[l]!].map((room) =>
        view(memory + room, (count * own) / 4),
      );
      return Array.from({ length: count }, (_, i) =>
        Array.from({ length: units }, (__, k) => {
          const cell = (i * own) / 4 + k;
          return a![cell] === 0 && oracle.activations[activation](z![cell]!) !== 0 ? 0 : 1 / keep;
        }),
      );
    });
    const share = 1 / count;
    const found = computeLoss(lab.kernels, { net, loss, part, directory, sampleWeights: 0, share });
    backward(tools, net, weights, part);

    const layers = net.layers.map((layer, l): oracle.OracleLayer => {
      const cell = (row: number, k: number) => tables[l]![(row * layer.rowBytes) / 4 + k]!;
      const row = (j: number) => Array.from({ length: layer.units }, (_, k) => cell(j, k));
      return {
        weights: Array.from({ length: layer.inputs }, (_, j) => row(j)),
        bias: row(layer.inputs),
        activation: layer.activation,
        ...(layer.normed && { gain: row(layer.inputs + 1) }),
        ...(layer.keep < 1 && { mask: masks[l]! }),
      };
    });
    const rows = Array.from({ length: count }, (_, i) => [
      ...x.subarray(i * features, (i + 1) * features),
    ]);
    const total = () =>
      oracle.computeOutputs(rows, layers, groups).reduce((sum, z, i) => {
        if (loss.target === 'class') return sum + oracle.softmaxLoss(z, labels[i]!);
        return (
          sum + z.reduce((own, v, j) => own + oracle.squaredLoss(v - rows[i]![j]!), 0) / features
        );
      }, 0);
    close(found, total(), 1e-4, 'loss');
    const derivative = (cells: number[], k: number) =>
      oracle.differentiate((value) => {
        const before = cells[k]!;
        cells[k] = value;
        const result = total() / count;
        cells[k] = before;
        return result;
      }, cells[k]!);

    net.layers.forEach(({ inputs, units, rowBytes: own, normed: isNormed }, l) => {
      const D = view(memory + activations.z[l]!, (count * own) / 4);
      const [a, aBytes] =
        l === 0 ? [activations.x, rowBytes] : [activations.a[l - 1]!, paddedRowBytes(inputs)];
      const before = view(memory + a, (count * aBytes) / 4);
      for (let j = 0; j < inputs; j++) {
        for (let k = 0; k < units; k++) {
          let gradient = 0;
          for (let i = 0; i < count; i++) {
            gradient += before[(i * aBytes) / 4 + j]! * D[(i * own) / 4 + k]!;
          }
          close(gradient, derivative(layers[l]!.weights[j]!, k), 1e-5, `W${l + 1} [${j},${k}]`);
        }
      }
      for (let k = 0; k < units; k++) {
        const group = (g: number, row: number) =>
          view(memory + activations.moments[l]! + (4 * g + row) * own, units)[k]!;
        if (isNormed) {
          const [shift, gain] = [2, 3].map((row) => group(0, row) + group(1, row));
          close(shift!, derivative(layers[l]!.bias, k), 1e-5, `β${l + 1} [${k}]`);
          close(gain!, derivative(layers[l]!.gain!, k), 1e-5, `γ${l + 1} [${k}]`);
        } else {
          let sum = 0;
          for (let i = 0; i < count; i++) sum += D[(i * own) / 4 + k]!;
          close(sum, derivative(layers[l]!.bias, k), 1e-5, `b${l + 1} [${k}]`);
        }
      }
    });
    lab.check(name);
  });
}

onEveryBuild('running moments: variances are those of all rows, not of a group', (lab) => {
  // Two groups of 4 rows, with their means and variances, and two rows for gradients.
  const moments = lab.input(
    Float32Array.of(
      1,
      3,
      3,
      3,
      3,
      6,
      6,
      6,
      ...Array<number>(8).fill(0),
      3,
      5,
      5,
      5,
      9,
      3,
      3,
      3,
      ...Array<number>(8).fill(0),
    ),
  );
  const running = lab.output(Float32Array.of(1, 1, 1, 1, 2, 2, 2, 2));
  const groups = { moments, groups: 2, values: 8, rowBytes: 16 };
  addRunningMoments(lab.kernels, groups, { running, learningRate: 1, crews: 1, to: running });
  lab.check('running');
  const wanted = [1.1, 1.3, 1.3, 1.3, 2.6, 2.4, 2.4, 2.4];
  allClose(lab.f32(running, 8), wanted, 1e-6, 'running moments');
});

test.run();
