// Timing cases for the kernels of neural networks: see ../cases.ts.
import { panelBytes } from '../../../engine/memory/bindings/linalg/gemm.ts';
import { samePaddedWindow, windowRecord, windowWorkBytes } from '../../../models/nets/windows.ts';
import type { TimingCases } from '../case.ts';
import type { KernelLab } from '../kernel-lab.ts';

/** Images of 16 × 16 pixels with 8 channels, convolved with 32 filters of 3 × 3. */
const [side, channels, across, units] = [16, 8, 3, 32];
const [pixels, weights] = [side ** 2, across ** 2 * channels];
const [pixelBytes, rowBytes] = [4 * channels, 4 * units];

const image = { width: side, height: side, channels };
const window = samePaddedWindow({ image, pixelBytes }, { across, down: across, stride: 1 });

/** Arguments of a convolution. `D` and `z` point to the output. `transposed` is 1 for the backward pass. */
function convolution(lab: KernelLab, totalPixels: number, transposed: 0 | 1 = 0) {
  const count = Math.max(1, Math.floor(totalPixels / pixels));
  const output = lab.floats(count * pixels * units);
  const record = windowRecord(window, units);
  return {
    window: lab.integers(record.length, (i) => record[i]!),
    count,
    x: lab.floats(count * pixels * channels),
    units,
    rowBytes,
    D: output,
    z: output,
    panels: packPanels(lab, transposed),
    work: lab.allocate(windowWorkBytes(window, units)),
    steps: count * pixels,
  };
}

/** Packs weights as gemm panels. They are transposed for the input gradient, but not for the forward pass. */
function packPanels(lab: KernelLab, transposed: 0 | 1): number {
  const [k, n] = transposed ? [units, weights] : [weights, units];
  const panels = lab.allocate(panelBytes(k, n));
  lab.kernels.gemm_pack(transposed, k, n, rowBytes, lab.floats(weights * units), panels);
  return panels;
}

const conv = { per: 'pixel', bytes: pixelBytes + rowBytes } as const;

export const nets: TimingCases = {
  net_conv: { ...conv, args: (lab, totalPixels) => convolution(lab, totalPixels) },
  net_conv_back: {
    ...conv,
    args(lab, totalPixels) {
      const args = convolution(lab, totalPixels, 1);
      return { ...args, G: args.x };
    },
  },
  net_conv_gradient: {
    ...conv,
    args(lab, totalPixels) {
      const G = lab.allocate(weights * rowBytes);
      return { ...convolution(lab, totalPixels), add: 0, first: 0, last: weights, G };
    },
  },
  net_adam: {
    per: 'weight',
    bytes: 16,
    args(lab, n) {
      const count = Math.max(1, Math.floor(n / units));
      return {
        count,
        list: 0,
        rowBytes,
        rate: 1e-3,
        first: 0.9,
        second: 0.999,
        epsilon: 1e-8,
        decay: 0,
        apply: 1,
        w: lab.floats(count * units),
        v: lab.allocate(2 * count * rowBytes),
        G: lab.floats(count * units),
        steps: count * units,
      };
    },
  },
};
