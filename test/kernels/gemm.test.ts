// assembly/linalg/gemm.ts against products in float64: sizes around those of tiles and of blocks.
import { test } from 'uvu';
import { SPARSE_GEMM_WORK_BYTES } from '../../src/engine/memory/bindings/linalg/gemm-sparse.ts';
import { GEMM_WORK_BYTES, panelBytes } from '../../src/engine/memory/bindings/linalg/gemm.ts';
import { allClose, floats, onEveryTile, createTestPrng, same, type Lab } from '../helpers/lab.ts';
import { gamma } from '../oracle/rounding.ts';

type Sizes = readonly [m: number, n: number, k: number];
type GemmFlags = { readonly a: 0 | 1; readonly b: 0 | 1; readonly add: 0 | 1 };

/** Elements between the end of a row and the next one: kernels may not touch them. */
const gap = 3;

/** A matrix by rows, `transposed` or not, with gaps; three of four columns of `sparse` ones are 0. */
function matrix(rows: number, columns: number, how: { seed: number; sparse?: boolean }) {
  const values = floats(rows * columns, createTestPrng(how.seed));
  const of = (i: number, j: number) => (how.sparse && j % 4 > 0 ? 0 : values[i * columns + j]!);
  const stored = (transposed: number) => {
    const [r, c] = transposed ? [columns, rows] : [rows, columns];
    const cells = new Float32Array(r * (c + gap)).fill(NaN);
    for (let i = 0; i < r; i++) {
      for (let j = 0; j < c; j++) cells[i * (c + gap) + j] = transposed ? of(j, i) : of(i, j);
    }
    return { cells, rowBytes: 4 * (c + gap) };
  };
  return { of, stored };
}

/** C by our kernel, `before` in it at first, in shares of so many rows. */
function multiply(
  lab: Lab,
  [m, n, k]: Sizes,
  ask: GemmFlags & { sparse?: boolean; share?: number },
) {
  const [A, B] = [matrix(m, k, { seed: m + k, ...ask }), matrix(k, n, { seed: n })];
  const [a, b] = [A.stored(ask.a), B.stored(ask.b)];
  const before = matrix(m, n, { seed: 7 });
  const C = before.stored(0);
  const [from, to] = [lab.input(a.cells), lab.output(C.cells)];
  const panels = lab.output(panelBytes(k, n));
  lab.kernels.gemm_pack(ask.b, k, n, b.rowBytes, lab.input(b.cells), panels);
  const work = lab.output(GEMM_WORK_BYTES);
  const { share = m } = ask;
  for (let i = 0; i < m; i += share) {
    const at = [from + i * (ask.a ? 4 : a.rowBytes), to + i * C.rowBytes] as const;
    const sizes = [Math.min(share, m - i), n, k] as const;
    const fixed = [a.rowBytes, at[0], panels, C.rowBytes, at[1], work] as const;
    lab.kernels.gemm(ask.a, ask.add, ...sizes, ...fixed);
  }
  const got = lab.f32(to, C.cells.length);
  return { A, B, before, got: got.filter((_, at) => at % (n + gap) < n) };
}

const sizes: readonly Sizes[] = [
  [1, 1, 1],
  [4, 8, 4],
  [3, 7, 5],
  [5, 9, 3],
  [8, 16, 12],
  [13, 10, 31],
  [66, 12, 17],
  [7, 44, 9],
  [6, 61, 2],
  [5, 11, 515],
];

for (const a of [0, 1] as const) {
  for (const b of [0, 1] as const) {
    const name = `${a ? 'Aᵀ' : 'A'} ${b ? 'Bᵀ' : 'B'}`;
    onEveryTile(
      `gemm: ${name} is accurate to k + 2 roundings, overwriting or accumulating`,
      (lab) => {
        for (const size of sizes) {
          for (const add of [0, 1] as const) {
            lab.reset();
            const { A, B, before, got } = multiply(lab, size, { a, b, add });
            const [m, n, k] = size;
            const [want, bound] = [new Float64Array(m * n), new Float64Array(m * n)];
            for (let at = 0; at < m * n; at++) {
              const [i, j] = [Math.floor(at / n), at % n];
              const terms = Array.from({ length: k }, (_, l) => A.of(i, l) * B.of(l, j));
              if (add) terms.push(before.of(i, j));
              want[at] = terms.reduce((sum, x) => sum + x, 0);
              bound[at] = gamma(k + 2) * terms.reduce((sum, x) => sum + Math.abs(x), 0);
            }
            allClose(got, want, bound, `${size.join(' × ')}, add ${add}`);
            lab.check(size.join());
          }
        }
      },
    );
  }
}

onEveryTile('gemm is bit-identical when the rows are split into blocks', (lab) => {
  for (const a of [0, 1] as const) {
    const size = [23, 13, 530] as const;
    const { got: whole } = multiply(lab, size, { a, b: 0, add: 0 });
    lab.reset();
    same(multiply(lab, size, { a, b: 0, add: 0, share: 6 }).got, whole, `a ${a}`);
    lab.reset();
  }
});

onEveryTile('gemm is correct with all-zero columns', (lab) => {
  const { A, B, got } = multiply(lab, [10, 9, 40], { a: 0, b: 0, add: 0, sparse: true });
  const want = got.map((_, at) => {
    const [i, j] = [Math.floor(at / 9), at % 9];
    return Array.from({ length: 40 }, (_, l) => A.of(i, l) * B.of(l, j)).reduce((s, x) => s + x, 0);
  });
  allClose(got, want, 1e-5, 'sparse');
});

onEveryTile('gemm_pack_rows on row blocks matches gemm_pack', (lab) => {
  const k = 11;
  for (const n of [1, 8, 15, 16, 17, 24, 43]) {
    lab.reset();
    const { cells, rowBytes } = matrix(k, n, { seed: n }).stored(0);
    const [B, bytes] = [lab.input(cells), panelBytes(k, n)];
    const [whole, shared] = [lab.output(bytes), lab.output(bytes)];
    lab.kernels.gemm_pack(0, k, n, rowBytes, B, whole);
    lab.kernels.gemm_pack_rows(3, k, n, rowBytes, B + 8 * rowBytes, shared + 32 * 8);
    lab.kernels.gemm_pack_rows(8, k, n, rowBytes, B, shared);
    const length = 8 * k * Math.ceil(n / 8);
    same(lab.f32(shared, length), lab.f32(whole, length), `n=${n}`);
    lab.check(`n=${n}`);
  }
});

onEveryTile('gemm_sparse is bit-identical to gemm at any density', (lab) => {
  const shapes: readonly Sizes[] = [
    [1, 128, 1],
    [7, 141, 177],
    [66, 160, 530],
    [5, 9, 30],
  ];
  for (const [m, n, k] of shapes) {
    const [values, B] = [floats(m * k, createTestPrng(m)), floats(k * n, createTestPrng(n))];
    const before = floats(m * n, createTestPrng(k));
    // A density of 0.6 nearly fills the lists.
    for (const density of [0, 0.02, 0.3, 0.6, 1]) {
      lab.reset();
      const prng = createTestPrng(5);
      const A = lab.input(values.map((value) => (prng.uniform() < density ? value : 0)));
      const [panels, work] = [lab.output(panelBytes(k, n)), lab.output(SPARSE_GEMM_WORK_BYTES)];
      lab.kernels.gemm_pack(0, k, n, 4 * n, lab.input(B), panels);
      for (const flags of [0, 1, 2, 3]) {
        const args = [
          flags & 1,
          flags >> 1,
          m,
          n,
          k,
          4 * (flags & 1 ? m : k),
          A,
          panels,
          4 * n,
        ] as const;
        const [want, got] = [lab.output(before), lab.output(before)];
        lab.kernels.gemm(...args, want, work);
        lab.kernels.gemm_sparse(...args, got, work);
        same(lab.f32(got, m * n), lab.f32(want, m * n), `${m} rows, ${density}, flags ${flags}`);
      }
      lab.check('gemm_sparse');
    }
  }
});

test.run();
