// Test program: sums x_i / (i + 1) over the rows, as a number and as a vector, for inputs that are sent in every way.
import { f64 } from '../../src/models/core/solver/buffers.ts';
import { Solver } from '../../src/models/core/solver/solver.ts';
import { withAllKernels } from '../helpers/internal-kernels.ts';

const solver = new Solver({
  name: 'typed-tasks',
  shape: ({ data }) => ({ rows: data.rows }),
  // x is large enough to be scattered. Row i reads every 1024th element.
  buffers: ({ rows }) => ({
    x: f64(1024 * rows),
    divisors: f64(1024 * rows),
    total: f64(1),
    results: f64(6),
  }),
  constants: ['divisors'],
});

const sumRows = solver.task(
  'sum',
  {
    reads: ['x', 'divisors'],
    extents: ({ rows }, changedFrom: number) => ({
      x: { first: 1024 * changedFrom, last: 1024 * rows },
    }),
    sums: 'total',
  },
  ({ buffers: { x, divisors } }, { scan, term }) => {
    scan(({ row, count }) => {
      for (let i = row; i < row + count; i++) term[0]! += x[1024 * i]! / divisors[i]!;
    });
    return { sum: term[0]! };
  },
);

// The compiler checks these: names of buffers are not arbitrary strings, and a task sees only what it declares.
type Equal<A, B> = [A, B] extends [B, A] ? true : false;
type Access = Required<Parameters<typeof solver.task>[1]>;
type Name = 'x' | 'divisors' | 'total' | 'results';
true satisfies Equal<Access['reads'][number], Name>;
true satisfies Equal<Access['sums'], Name>;
solver.task(
  'one input',
  { reads: ['x'] },
  (ctx) => void (true satisfies Equal<keyof typeof ctx.buffers, 'x'>),
);
solver.task('no input', {}, (ctx) => void (true satisfies Equal<keyof typeof ctx.buffers, never>));

/** Step s sets x to s + 1, from row 0, 50 and 199 on. */
const driver = solver.program(['results'], function* (ctx) {
  const { x, divisors, total, results } = ctx.buffers;
  divisors.forEach((_, i) => (divisors[i] = i + 1));
  for (const [step, row] of [0, 50, 199].entries()) {
    x.fill(step + 1, 1024 * row);
    const { sum } = yield* sumRows(ctx, row);
    results.set([sum, total[0]!], 2 * step);
  }
});

export const program = withAllKernels(driver);
