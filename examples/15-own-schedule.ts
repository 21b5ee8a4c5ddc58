// Power iteration, as a low-level program with checkpoints: the first right singular vector of the data. The run keeps the
// vector as float64 in a buffer, and the scheduler writes it in place to the model's table at the end.
//
//   v ← XᵀX v / ‖XᵀX v‖
//
// A module for the command line; prints the largest singular value, an objective of about 2193:
//
//     perpetuum train build/examples/15-own-schedule.js examples/data/digits.csv.gz --drop 64
import { defineProgram, walkPasses, type Context, type Samples } from 'perpetuum';

function viewVector({ arena, buffer, data }: Context<unknown, Samples>): Float64Array {
  return arena.f64.subarray(buffer('v') / 8, buffer('v') / 8 + data.columns);
}

export const program = defineProgram({
  name: 'power-iteration',
  input: 'samples',
  labels: 'none',
  sharded: true,
  maxIter: 50,
  options: { accuracy: { default: 1e-9, minimum: 0, help: 'relative change at which to stop' } },
  tables: ({ data }) => [{ name: 'vector', rows: 1, columns: data.columns, access: 'owned' }],
  buffers: ({ data }) => [{ name: 'v', bytes: 8 * data.columns }],
  start: () => undefined,
  /** XᵀX v of each of the worker's partitions. */
  push(ctx) {
    const v = viewVector(ctx);
    return ctx.rows().partitions.map((rows) => {
      const product = new Float64Array(v.length);
      for (const row of rows) row.addTo(product, row.dot(v));
      return product;
    });
  },
  *steps(ctx) {
    const [v, { accuracy, passes }] = [viewVector(ctx), ctx.options];
    yield* walkPasses(ctx, {
      // oxlint-disable-next-line require-yield -- the workers have nothing to prepare
      *begin() {
        v.fill(v.length ** -0.5);
        return { pass: 0, norm: 0 };
      },
      *pass(state) {
        ctx.share('v', 0, v.byteLength);
        const answers = yield Array.from({ length: ctx.workers }, () => undefined);
        // The order of the partitions does not depend on the number of workers, so neither does the sum.
        const sum = answers.flat().reduce((a, b) => a.map((value, j) => value + b[j]!));
        const [before, norm] = [state.norm, Math.sqrt(sum.reduce((s, x) => s + x * x, 0))];
        v.set(sum.map((value) => value / norm));
        Object.assign(state, { pass: state.pass + 1, norm });
        ctx.report({ pass: state.pass, objective: Math.sqrt(norm) });
        return state.pass === passes || Math.abs(norm - before) <= accuracy * norm;
      },
      checkpoint: () => ({ v: v.byteLength, vector: 4 * v.length }),
    });
    ctx.arena.f32.set(v, ctx.table('vector').at / 4);
    ctx.share('vector', 0, 4 * v.length);
  },
});
