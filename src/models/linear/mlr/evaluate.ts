// Evaluates samples with given weights: the objective in float64, the errors, and every sample's class and, on request,
// probabilities.
//
//   sums: Σ loss, rows with a loss, rows wrong
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Setup } from '../../../engine/program/program.ts';
import { mapOnce } from '../../core/parallel/map-rows.ts';
import { call } from '../../core/parallel/call.ts';
import { mlrShape } from './shape.ts';

export type MlrEvaluateOptions = {
  /** Byte offset of the weight matrix in the shared memory. */
  readonly weights: number;
  readonly intercept: boolean;
  /** Class names of the model: the data's targets index into them. */
  readonly classes: readonly string[];
  readonly probabilities: boolean;
};

const getShape = ({ data, options }: Setup<MlrEvaluateOptions>) =>
  mlrShape({ ...(data as Samples), classes: options.classes }, options.intercept);

export const mlrEvaluate = mapOnce<MlrEvaluateOptions>({
  name: 'mlr-evaluate',
  perRow: ({ options: { probabilities, classes } }) => ({
    classes: 4,
    probabilities: probabilities ? classes.length * 4 : 0,
  }),
  sums: 3,
  work: (setup) => 2 * getShape(setup).rowBytes,
  map(ctx, { each, sums, work }) {
    const { weights, intercept, probabilities } = ctx.options;
    const { classes: K, rowBytes } = getShape(ctx);
    each({}, ([storage, count, directory, d, scale], at, costs) => {
      call(ctx, 'mlr_evaluate', {
        storage,
        count,
        directory,
        d,
        scale,
        K,
        rowBytes,
        intercept: intercept ? 1 : 0,
        weights: costs,
        w: weights,
        classes: at('classes'),
        probabilities: probabilities ? at('probabilities') : 0,
        sums,
        work,
      });
    });
  },
});
