// Convolution and pooling layers (assembly/nets/windows.ts): forward outputs, and gradients against finite
// differences in float64.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { buildNet } from '../../src/models/nets/build.ts';
import { parseLayers } from '../../src/models/nets/description.ts';
import { layerOps, type UserKernels } from '../../src/models/nets/kinds.ts';
import { computeLoss } from '../../src/models/nets/loss.ts';
import { paddedRowBytes, sampleBytes, tableRows, type Net } from '../../src/models/nets/network.ts';
import { backward, forward, createLayerArgs } from '../../src/models/nets/pass.ts';
import {
  countRowGroups,
  maxChunkRows,
  splitIntoChunks,
  layOutActivations,
  type BatchPart,
} from '../../src/models/nets/activations.ts';
import { allClose, close, floats, onEveryBuild, createTestPrng, type Lab } from '../helpers/lab.ts';
import { placeNetwork, writeFloats } from '../helpers/nets.ts';
import { computeOutputs } from '../oracle/images.ts';
import { differentiate, softmaxLoss } from '../oracle/nets.ts';
import { some } from '../helpers/long.ts';

const [count, classes] = [4, 3];

type Case = {
  readonly layers: string;
  readonly image: readonly [width: number, height: number, channels: number];
  readonly normed?: boolean;
};

const cases: readonly Case[] = [
  { layers: 'conv 5 3x3 stride 2 tanh, pool 3x3 stride 1, 6', image: [7, 5, 3] },
  { layers: 'conv 4 2x3 inside, mean 2x2, conv 9 5x5, pool, dropout 0', image: [9, 8, 1] },
  { layers: 'residual 4, residual 6 stride 2, mean', image: [5, 4, 2], normed: true },
  { layers: 'pool, conv 8 3x1, residual 8 none, 5 gelu', image: [6, 7, 4] },
  { layers: 'conv 8, conv 16 2x3 stride 2 tanh, pool 2x2 stride 1', image: [7, 6, 2] },
  { layers: 'conv 5, pool, residual 5, pool', image: [7, 9, 1] },
  { layers: 'conv 3, residual 3, pool 9x9', image: [8, 1, 1], normed: true },
  {
    layers: 'conv 6 none, own slope weights 1, residual 6, own slope weights 1, 4',
    image: [5, 4, 1],
  },
];

/** Kernels of a user's layer, z = x or w x below 0, in the place of a module. */
function createLeakyKernels(lab: Lab): UserKernels {
  const listRows = (rows: number, units: number) => {
    const cells = paddedRowBytes(units) / 4;
    return Array.from({ length: rows * cells }, (_, i) => [i, i % cells] as const);
  };
  return {
    slope(rows = 0, _, units = 0, x = 0, weights = 0, z = 0) {
      const [own, w] = [lab.f32(x, (rows * paddedRowBytes(units)) / 4), lab.f32(weights, units)];
      const made = listRows(rows, units).map(([i, k]) => own[i]! * (own[i]! > 0 ? 1 : (w[k] ?? 0)));
      writeFloats(lab, z, Float32Array.from(made));
      return 0;
    },
    slope_back(rows = 0, _, units = 0, x = 0, weights = 0, D = 0, G = 0, W = 0) {
      const all = (rows * paddedRowBytes(units)) / 4;
      const [own, w, d] = [lab.f32(x, all), lab.f32(weights, units), lab.f32(D, all)];
      const [g, sums] = [lab.f32(G, all), lab.f32(W, units)];
      for (const [i, k] of listRows(rows, units).filter(([, unit]) => unit < units)) {
        g[i]! += d[i]! * (own[i]! > 0 ? 1 : w[k]!);
        if (own[i]! < 0) sums[k]! += d[i]! * own[i]!;
      }
      writeFloats(lab, G, g);
      writeFloats(lab, W, sums);
      return 0;
    },
  };
}

/** Samples as the network reads them, and as pixels. */
function placeImages(lab: Lab, net: Net, part: BatchPart, channels: number) {
  const all = floats(count * net.features, createTestPrng(9));
  const rowBytes = paddedRowBytes(net.features);
  return Array.from({ length: count }, (_, i) => {
    const own = all.subarray(i * net.features, (i + 1) * net.features);
    writeFloats(lab, part.at + part.activations.x + i * rowBytes, own);
    return Array.from({ length: net.features / channels }, (__, q) => [
      ...own.subarray(q * channels, (q + 1) * channels),
    ]);
  });
}

/** The gradient by all rows of a layer's table, in shares as of two threads. */
function computeGradient(
  lab: Lab,
  net: Net,
  l: number,
  own: ReturnType<typeof createLayerArgs>,
  part: BatchPart,
) {
  const { kind, inputs, units, rowBytes, normed, pixels } = net.layers[l]!;
  if (kind === 'own') return (_: number, k: number) => lab.f32(own.sums, units)[k]!;
  const at = lab.output(new Float32Array(((inputs + 2) * rowBytes) / 4));
  const panels = lab.output(32 * count * Math.ceil(units / 8));
  if (kind === 'dense') lab.kernels.gemm_pack(0, count, units, rowBytes, own.z, panels);
  const middle = Math.min(8, inputs);
  for (const [first, last] of [
    [0, middle],
    [middle, inputs],
  ] as const) {
    if (last > first)
      layerOps[kind].gradient(own, { first, last, panels }, at + first * rowBytes, false);
  }
  const bias = at + inputs * rowBytes;
  if (normed) {
    const sums = part.at + part.activations.moments[l]! + 2 * rowBytes;
    writeFloats(lab, bias, lab.f32(sums, rowBytes / 2));
  } else lab.kernels.net_sums(count * pixels, rowBytes, own.z, bias);
  return (row: number, k: number) => lab.f32(at + row * rowBytes, units)[k]!;
}

for (const { layers: text, image, normed = false } of some(cases, 4)) {
  const [width, height, channels] = image;
  onEveryBuild(
    `gradients match finite differences on ${image.join(' × ')} images: ${text}`,
    (lab) => {
      const shape = { features: width * height * channels, outputs: classes };
      const net = buildNet(
        { ...shape, image: { width, height, channels }, items: parseLayers(text) },
        { activation: 'relu', normed, keep: 1, sparse: false },
      );
      const { tables, weights, tools } = placeNetwork(lab, net, count, createLeakyKernels(lab));
      const activations = layOutActivations(net, count, 1);
      const at = lab.output(new Float32Array(activations.bytes / 4));
      const part = { at, activations, first: 0, count, groups: [0, count], group: 0, seed: 7 };
      const samples = placeImages(lab, net, part, channels);
      const outputs = forward(tools, net, weights, part);
      const values = tables.map((table, l) => {
        const { rowBytes, units } = net.layers[l]!;
        return Array.from({ length: (4 * table.length) / rowBytes }, (_, row) => [
          ...table.subarray((row * rowBytes) / 4, (row * rowBytes) / 4 + units),
        ]);
      });
      const found = Array.from({ length: count }, (_, i) => [
        ...lab.f32(outputs + i * paddedRowBytes(classes), classes),
      ]);
      const run = () => computeOutputs(samples, net.layers, values);
      allClose(found.flat(), run().flat(), 2e-5, 'outputs');

      const directory = lab.input(
        Int32Array.from({ length: 4 * count }, (_, i) => (i % 4 === 3 ? (i >> 2) % classes : 0)),
      );
      const loss = { kind: 'softmax', target: 'class', mean: 0, factor: 1 } as const;
      computeLoss(lab.kernels, { net, loss, part, directory, sampleWeights: 0, share: 1 });
      backward(tools, net, weights, part);
      const total = () => run().reduce((sum, z, i) => sum + softmaxLoss(z, i % classes), 0);
      net.layers.forEach((layer, l) => {
        const { inputs, units } = layer;
        if (tableRows(layer) === 0) return;
        const gradient = computeGradient(
          lab,
          net,
          l,
          createLayerArgs(tools, net, weights, part, l),
          part,
        );
        const free = normed && l < net.layers.length - 1 ? 2 : 1;
        const all = (inputs + free) * units;
        // Some of the many weights, and all that a channel has once.
        for (let cell = 0; cell < all; cell += cell < inputs * units ? 1 + (all >> 5) : 1) {
          const [row, k] = [Math.floor(cell / units), cell % units];
          const cells = values[l]![row]!;
          const slope = differentiate((value) => {
            const before = cells[k]!;
            cells[k] = value;
            const result = total();
            cells[k] = before;
            return result;
          }, cells[k]!);
          close(gradient(row, k), slope, 5e-5, `layer ${l + 1}, row ${row}, ${k}`);
        }
      });
      lab.check(text);
    },
  );
}

onEveryBuild('net_unpool: the first maximum gets the gradient, and all other pixels 0', (lab) => {
  const toPixels = (values: readonly number[]) =>
    Float32Array.from(values.flatMap((x) => [x, x, x, x]));
  const x = lab.output(toPixels([1, 3, 9, 3, 2, 9, 9, 9, 9, -4, -3, 9, -2, -1, 9, 9, 9, 9]));
  lab.kernels.net_unpool(2, 3, 3, 16, lab.input(toPixels([5, 7])), x);
  allClose(
    lab.f32(x, 72),
    toPixels([0, 5, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 7, 0, 0, 0, 0]),
    0,
    'gradient',
  );
  lab.check('net_unpool');
});

test('splitIntoChunks splits a batch of images at group boundaries', () => {
  const image = { width: 64, height: 64, channels: 1 };
  const how = { activation: 'relu', normed: false, keep: 1, sparse: false } as const;
  const net = buildNet({ features: 4096, image, items: parseLayers('conv 16'), outputs: 2 }, how);
  const groups = [8, 11, 14, 17, 20];
  const part = {
    at: 0,
    activations: layOutActivations(net, 20, 4),
    first: 8,
    count: 12,
    groups,
    group: 5,
    seed: 1,
  };
  assert.is(sampleBytes(net, 0), 2 ** 18);
  assert.equal(
    splitIntoChunks(net, part).map((piece) => [
      piece.first,
      piece.count,
      piece.group,
      piece.groups,
    ]),
    groups.slice(1).map((end, i) => [end - 3, 3, 5 + i, [end - 3, end]]),
  );
});

test('chunks fit their buffers for any batch size', () => {
  const image = { width: 28, height: 28, channels: 1 };
  for (const normed of [true, false]) {
    const how = { activation: 'relu', normed, keep: 1, sparse: false } as const;
    const net = buildNet({ features: 784, image, items: parseLayers('conv 16'), outputs: 2 }, how);
    for (let size = 1; size <= 300; size++) {
      const all = countRowGroups(net, size);
      const groups = Array.from({ length: all + 1 }, (_, i) => Math.floor((size * i) / all));
      const part = {
        at: 0,
        activations: layOutActivations(net, 1, 1),
        first: 0,
        count: size,
        group: 0,
        seed: 1,
      };
      const largest = Math.max(
        ...splitIntoChunks(net, { ...part, groups }).map((own) => own.count),
      );
      // The largest batch of a training may have some rows more than this one.
      for (const most of [size, size + 16]) {
        assert.ok(largest <= maxChunkRows(net, most), `${largest} of ${size}, at most ${most}`);
      }
    }
  }
});

test.run();
