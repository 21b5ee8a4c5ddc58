// Products of matrices, as a share of the multiply-adds that this machine does in 128-bit vectors, in the
// same run. One thread: shares of the rows are independent.
import { GEMM_WORK_BYTES, panelBytes } from '../src/engine/memory/bindings/linalg/gemm.ts';
import { createProbes } from '../src/tools/profiler/probes.ts';
import { digits, measure, smoke, table, type Case } from './bench.ts';
import {
  f32,
  kernels,
  memory,
  copyToMemory,
  allocate,
  sequence,
  series,
} from './kernels/memory.ts';

type Product = { name: string; m: number; n: number; k: number; transposed: 0 | 1; zeros: number };

const square = (order: number): Product => {
  return { name: `${order}³`, m: order, n: order, k: order, transposed: 0, zeros: 0 };
};
const layer = { m: 64, n: 512, k: 784, transposed: 0 } as const;
const products: readonly Product[] = smoke
  ? [square(16)]
  : [
      ...[256, 512, 1024].map(square),
      { name: 'layer of a network, 64 × 784 × 512', ...layer, zeros: 0 },
      { name: 'the same, four fifths of the rows 0', ...layer, zeros: 0.8 },
      { name: 'its gradient, 784 × 64 × 512', ...layer, m: 784, k: 64, transposed: 1, zeros: 0 },
      { name: 'table of 57 columns, 128 × 57 × 128', ...layer, m: 128, k: 57, n: 128, zeros: 0 },
      { name: 'ten classes, 128 × 256 × 10', ...layer, m: 128, k: 256, n: 10, zeros: 0 },
      { name: 'ten classes, 1000 × 1001 × 10', ...layer, m: 1000, k: 1001, n: 10, zeros: 0 },
      {
        name: 'windows of a convolution, 1568 × 288 × 64',
        ...layer,
        m: 1568,
        k: 288,
        n: 64,
        zeros: 0,
      },
    ];

const peak = 'multiply-adds alone';
const work = allocate(GEMM_WORK_BYTES);

function createCases({ name, m, n, k, transposed, zeros }: Product): Case[] {
  const { floats, uniform } = sequence(3);
  const A = copyToMemory(floats(m * k).map((x) => (uniform() + 0.5 < zeros ? 0 : x)));
  const [B, panels, C] = [
    copyToMemory(floats(k * n)),
    allocate(panelBytes(k, n)),
    allocate(4 * m * n),
  ];
  return series.map((build) => {
    const { gemm, gemm_pack } = kernels.get(build)!;
    const aBytes = 4 * (transposed ? m : k);
    const run = () => {
      gemm_pack(0, k, n, 4 * n, B, panels);
      gemm(transposed, 0, m, n, k, aBytes, A, panels, 4 * n, C, work);
    };
    run();
    return { name, series: build, elements: 2 * m * n * k, run, checksum: f32[C / 4]! };
  });
}

const { multiplyAdd, fusedMultiplyAdd } = createProbes(memory);
const probes = series.map((build): Case => {
  const run = build === 'relaxed' ? fusedMultiplyAdd! : multiplyAdd;
  return { name: peak, series: build, elements: run(), run, checksum: 0 };
});
const timings = measure([...probes, ...products.flatMap(createCases)]);
const rows = [...timings].map(([name, row]) => [
  name,
  ...series.flatMap((build) => {
    const own = row.get(build)!.nanoseconds;
    const most = timings.get(peak)!.get(build)!.nanoseconds;
    return [digits(1 / own), `${((100 * most) / own).toFixed(0)} %`];
  }),
]);
const header = series.flatMap((build) => [`${build}, GFLOP/s`, 'of the most']);
table('Products of matrices, packing included', ['product', ...header], rows);
