// The lasso by coordinate descent, several variables at once, picked by a dynamic schedule: it prefers the
// variables that changed most and keeps correlated ones apart. It is a low-level program; 13-lasso.ts is the short way.
//
//   min_w 1/(2n) ‖y − Xw‖² + λ‖w‖₁     w_j ← S(w_j + x_j·r/‖x_j‖², λ n/‖x_j‖²)     r = y − Xw
//
// A module for the command line; prints an objective of about 0.28:
//
//     perpetuum train build/examples/05-dynamic-schedule.js examples/data/a9a.gz
import { createCorrelations, createSchedule, defineProgram } from 'perpetuum';

const soft = (x: number, by: number) => Math.sign(x) * Math.max(0, Math.abs(x) - by);

export const program = defineProgram({
  name: 'lasso-by-schedule',
  input: 'samples',
  labels: 'number',
  options: { lambda: { default: 0.01, help: 'weight of the absolute weights' } },
  tables: ({ data }) => [{ name: 'weights', rows: 1, columns: data.columns }],
  sums: {
    /** x_j·x_k of all pairs in a list of variables. */
    moments(rows, list: Int32Array) {
      const gram = new Float64Array(list.length ** 2);
      for (const { x } of rows) {
        list.forEach((j, a) => {
          if (x[j] !== 0) list.forEach((k, b) => (gram[a * list.length + b]! += x[j]! * x[k]!));
        });
      }
      return gram;
    },
    /** r·r, and x_j·r of each variable in a list. */
    slopes(rows, list: Int32Array, ctx) {
      const weights = ctx.table('weights').get(0);
      const slopes = new Float64Array(weights.length);
      let loss = 0;
      for (const row of rows) {
        const rest = row.y - row.dot(weights);
        loss += rest ** 2;
        row.addTo(slopes, rest);
      }
      return [loss, ...Array.from(list, (j) => slopes[j]!)];
    },
  },
  *steps(ctx, ask) {
    const { lambda } = ctx.options;
    const { rows, columns: variables } = ctx.data;
    const norms = new Float64Array(variables);
    const correlations = createCorrelations({ threshold: 0.1 });
    const schedule = createSchedule({ kind: 'dynamic', variables, phaseSize: 8, correlations });
    for (let left = 80; left > 0; left--) {
      const list = schedule.candidates(ctx.prng);
      const gram = yield* ask('moments', list);
      list.forEach((j, i) => (norms[j] = gram[i * list.length + i]!));
      correlations.note(list, gram);
      const phase = schedule.next(ctx.prng)!;
      ctx.began(phase);
      const [loss = 0, ...slopes] = yield* ask('slopes', Int32Array.from(phase.picked));
      const weights = ctx.table('weights').get(0);
      const norm1 = [...weights].reduce((sum, weight) => sum + Math.abs(weight), 0);
      ctx.report({ objective: loss / (2 * rows) + lambda * norm1 });
      const changes = Float64Array.from(phase.picked, (j, i) => {
        const next = norms[j]! > 0 ? weights[j]! + slopes[i]! / norms[j]! : 0;
        return soft(next, (lambda * rows) / norms[j]!) - weights[j]!;
      });
      ctx.table('weights').incColumns(0, phase.picked, changes);
      schedule.done(phase.number, changes);
      ctx.ended(phase.number);
    }
  },
  predict: ({ weights = [] }, row) => row.dot(weights[0]!),
});
