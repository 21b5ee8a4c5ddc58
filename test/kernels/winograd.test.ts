// assembly/nets/winograd.ts against direct convolution in float64: whole and partial tiles, one and several blocks.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { buildNet } from '../../src/models/nets/build.ts';
import { parseLayers } from '../../src/models/nets/description.ts';
import { winogradWorkBytes, withWinograd } from '../../src/models/nets/winograd.ts';
import { allClose, createTestPrng, floats, onEveryTile, same } from '../helpers/lab.ts';

type Sizes = readonly [
  count: number,
  width: number,
  height: number,
  channels: number,
  units: number,
];

const createNet = (layers: string, width: number, height: number, channels: number) =>
  buildNet(
    {
      features: width * height * channels,
      image: { width, height, channels },
      items: parseLayers(layers),
      outputs: 2,
    },
    { activation: 'relu', normed: false, keep: 1, sparse: false },
  );

/** Random inputs x, weights W and output gradients D, with the output and both gradients. */
function createCase([count, width, height, channels, units]: Sizes) {
  const pixels = count * width * height;
  const x = floats(pixels * channels, createTestPrng(1));
  const W = floats(9 * channels * units, createTestPrng(2));
  const D = floats(pixels * units, createTestPrng(3));
  const [z, dx, dW] = [
    new Float64Array(D.length),
    new Float64Array(x.length),
    new Float64Array(W.length),
  ];
  for (let q = 0; q < pixels; q++) {
    for (let tap = 0; tap < 9; tap++) {
      const [right, down] = [(tap % 3) - 1, Math.floor(tap / 3) - 1];
      const [column, row] = [(q % width) + right, (Math.floor(q / width) % height) + down];
      if (column < 0 || column >= width || row < 0 || row >= height) continue;
      for (let pair = 0; pair < channels * units; pair++) {
        const input = (q + down * width + right) * channels + Math.floor(pair / units);
        const [weight, output] = [tap * channels * units + pair, q * units + (pair % units)];
        z[output]! += x[input]! * W[weight]!;
        dx[input]! += D[output]! * W[weight]!;
        dW[weight]! += x[input]! * D[output]!;
      }
    }
  }
  return { x, W, D, z, dx, dW };
}

const cases: readonly Sizes[] = [
  [1, 6, 7, 16, 24],
  [2, 8, 12, 24, 16],
  [5, 9, 14, 16, 16],
  [1, 131, 9, 16, 16],
];

for (const sizes of cases) {
  const [count, width, height, channels, units] = sizes;
  const want = createCase(sizes);
  onEveryTile(
    `net_winograd matches direct convolution and its gradients for ${sizes.join(' × ')}`,
    (lab) => {
      const [x, W, D] = [lab.input(want.x), lab.input(want.W), lab.input(want.D)];
      const workBytes = winogradWorkBytes(
        createNet(`conv ${units}`, width, height, channels).layers[0]!,
      );
      const work = lab.output(new Float32Array(workBytes / 4).fill(NaN));
      const images = [count, width, height] as const;
      const check = (name: 'z' | 'dx' | 'dW', run: (add: number, to: number) => void) => {
        const { length } = want[name];
        const to = lab.output(new Float32Array(length).fill(NaN));
        const bound = 2e-5 * want[name].reduce((max, value) => Math.max(max, value));
        run(0, to);
        const written = lab.f32(to, length);
        allClose(written, want[name], bound, name);
        run(1, to);
        same(
          lab.f32(to, length),
          written.map((value) => 2 * value),
          `${name}, added`,
        );
        return written;
      };
      check('z', (add, to) =>
        lab.kernels.net_winograd(0, add, ...images, channels, units, x, W, to, work),
      );
      check('dx', (add, to) =>
        lab.kernels.net_winograd(1, add, ...images, units, channels, D, W, to, work),
      );
      const whole = check('dW', (add, to) =>
        lab.kernels.net_winograd_gradient(
          add,
          ...images,
          channels,
          channels,
          units,
          x,
          D,
          to,
          work,
        ),
      );
      const share = whole.filter((_, i) => Math.floor(i / units) % channels >= 12);
      const to = lab.output(4 * share.length);
      lab.kernels.net_winograd_gradient(
        0,
        ...images,
        channels,
        channels - 12,
        units,
        x + 48,
        D,
        to,
        work,
      );
      same(lab.f32(to, share.length), share, 'a share of the channels');
      lab.check('winograd');
    },
  );
}

test('winograd: is chosen only for wide 3 × 3 convolutions that preserve the image size', () => {
  const chooseKind = (layers: string, side = 8, channels = 16) =>
    withWinograd(createNet(layers, side, side, channels)).layers[0]!.kind;
  assert.is(chooseKind('conv 16'), 'winograd');
  for (const layer of ['8', '20', '2048', '16 4x4', '16 3x1', '16 stride 2', '16 inside']) {
    assert.is(chooseKind(`conv ${layer}`, 16), 'conv', layer);
  }
  assert.is(chooseKind('conv 16', 5), 'conv');
  assert.is(chooseKind('conv 16', 8, 3), 'conv');
});

test.run();
