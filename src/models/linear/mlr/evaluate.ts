// Evaluates samples with given weights: the objective in float64, the errors, and every sample's class and, on request,
// probabilities.
//
//   sums: Σ loss, rows with a loss, rows wrong
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Setup } from '../../../engine/program/program.ts';
import { mlrShape } from './shape.ts';
import { unpackBytes } from '../../core/parallel/rows.ts';
import { callKernel, f32, f64, i32 } from '../../core/solver/buffers.ts';
import { Solver } from '../../core/solver/solver.ts';

export type MlrEvaluateOptions = {
  /** Byte offset of the weight matrix in the shared memory. */
  readonly weights: number;
  readonly intercept: boolean;
  /** Class names of the model: the data's targets index into them. */
  readonly classes: readonly string[];
  readonly probabilities: boolean;
};

function computeShape({ data, options }: Setup<MlrEvaluateOptions> & { readonly data: Samples }) {
  const { classes: K, rowBytes } = mlrShape(
    { ...data, classes: options.classes },
    options.intercept,
  );
  return {
    K,
    rowBytes,
    outputs: options.probabilities ? K : 0,
    workBytes: unpackBytes(data, 2 * rowBytes),
  };
}

const solver = new Solver({
  name: 'mlr-evaluate',
  shape: computeShape,
  buffers: () => ({ sums: f64(3) }),
  perRow: ({ outputs }) => ({ classes: i32(1), probabilities: f32(outputs) }),
  workBytes: (shape) => shape.workBytes,
});

const evaluateRows = solver.task('evaluate', {}, (ctx, { scan }) => {
  const { weights: w, intercept, probabilities } = ctx.options;
  const sums = ctx.array('f64', 3);
  const operands = {
    ...ctx.shape,
    w,
    intercept,
    sums,
    ...(!probabilities && { probabilities: null }),
  };
  scan((chunk) => callKernel(ctx, 'mlr_evaluate', operands, chunk));
  return { sums: [...sums] };
});

export const mlrEvaluate = solver.program(['sums'], function* (ctx) {
  ctx.buffers.sums.set((yield* evaluateRows(ctx)).sums);
});
