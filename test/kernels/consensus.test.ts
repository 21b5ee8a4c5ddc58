// assembly/linear/consensus.ts against its formulas in float64.
import { test } from 'uvu';
import { align } from '../../src/engine/memory/address.ts';
import { allClose, noise, onEveryBuild } from '../helpers/lab.ts';
import { gamma, sum, U32 } from '../oracle/rounding.ts';

const [count, d] = [11, 9];
/** Values stay below 10, and each depends on fewer than `count · d` roundings. */
const bound = 10 * gamma(count * d, U32);
const draw = (n: number, seed: number) => Float32Array.from(noise(n, seed));

const sizes = { inverse: 0.5, N: 4, minStep: 0.25, intercept: 0.125, k0: 2, k: 3, momentum: 0.5 };
const stepScale = 0.75;

/** The merge of one cell; `a` is undefined for an intercept. */
function mergeCell(
  a: number | undefined,
  [change = 0, implied = 0, old = 0, velocity = 0]: number[],
) {
  const { inverse, N, minStep, intercept, k0, k, momentum } = sizes;
  const s =
    stepScale * (a === undefined ? intercept : Math.max(minStep, Math.min(1, N / (1 + k0 * a))));
  const theta = Math.max(s / N, a === undefined ? 0 : stepScale / (1 + k * a));
  const u = implied + inverse * change;
  const prox = (x: number) => x + theta * (a === undefined ? u : u - x);
  const w = prox(old + velocity);
  const root = Math.sqrt(theta);
  const m = a === undefined ? 0 : ((momentum * (1 - root)) / (1 + root)) * (w - old);
  return { u, w, m, s, start: prox(w + m) };
}

onEveryBuild('consensus_merge updates weights, momentum and step sizes across two calls', (lab) => {
  for (const width of [1, 4, 12]) {
    lab.reset();
    const cells = align((d + 1) * width, 4);
    const stiffness = Float32Array.from({ length: align(d + 1, 4) }, (_, j) => (j * j) / 4);
    const vectors = [1, 2, 3, 4].map((seed) => draw(cells, seed));
    const [change, u, w, m] = vectors.map((vector) => lab.output(vector));
    const [start, steps] = [lab.output(cells * (width === 1 ? 8 : 4)), lab.output((d + 1) * 4)];
    const [a, sums] = [lab.input(stiffness), lab.output(new Float64Array(2))];
    const { inverse, N, minStep, intercept, k0, k, momentum } = sizes;
    const terms = [d, width, inverse, N, minStep, intercept, k0, k, momentum, stepScale] as const;
    const addresses = [a, change!, u!, w!, m!, start, steps, sums] as const;
    lab.kernels.consensus_merge(0, 8, ...terms, ...addresses);
    lab.kernels.consensus_merge(8, cells, ...terms, ...addresses);
    const want = Array.from({ length: cells }, (_, i) =>
      mergeCell(
        i < d * width ? stiffness[Math.floor(i / width)] : undefined,
        vectors.map((v) => v[i]!),
      ),
    );
    const compare = (at: number, values: number[], name: string) =>
      allClose(lab.f32(at, values.length), values, bound, `${name}, width ${width}`);
    for (const [name, at] of [
      ['u', u],
      ['w', w],
      ['m', m],
    ] as const) {
      compare(
        at!,
        want.map((cell) => cell[name]),
        name,
      );
    }
    compare(
      start,
      want.flatMap((cell) => (width === 1 ? [cell.start, cell.s] : cell.start)),
      'start',
    );
    if (width > 1)
      compare(
        steps,
        want.filter((_, i) => i % width === 0).map(({ s }) => s),
        'steps',
      );
    const columns = want.slice(0, d * width);
    const squares = [columns.map((c) => c.w ** 2), columns.map((c) => (c.w - c.u) ** 2)].map(sum);
    allClose(lab.f64(sums, 2), squares, cells * bound, 'sums');
    lab.check('merge');
  }
});

test.run();
