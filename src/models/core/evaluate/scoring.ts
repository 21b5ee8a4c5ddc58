// Turns the scores of rows into predicted classes or numbers, and into metrics (assembly/trees/predict.ts).
import type { Context } from '../../../engine/program/program.ts';
import type { Metrics } from '../options/options.ts';
import type { ClassPredictions } from '../predict/predictions.ts';
import { callKernel, f32, f64, i32, partitionSums } from '../solver/buffers.ts';
import type { WithBuffers } from '../solver/typed-program.ts';

/** Buffers for the predictions, and for the sums of each partition. `K`: number of classes, 0 for regression. */
export const scoringBuffers = (rows: number, K: number, partitions: number) => ({
  classes: i32(K > 0 ? rows : 0),
  probabilities: f32(rows * K),
  numbers: f64(K > 0 ? 0 : rows),
  sums: partitionSums(partitions),
});
type Scored = WithBuffers<ReturnType<typeof scoringBuffers>>;

/**
 * Turns scores (`width` per row) into predictions, and adds to the sums for the metrics. `row`: index of the first row
 * in the buffers. For `base`, `factors` and `votesMin` see the kernel.
 */
export function predictFromScores(
  { kernels, buffers }: Pick<Context<unknown>, 'kernels'> & Scored,
  { row, count, directory }: Readonly<Record<'row' | 'count' | 'directory', number>>,
  options: Readonly<
    Record<'K' | 'width' | 'link' | 'base' | 'factors' | 'scores' | 'sums', number>
  > & {
    readonly votesMin?: number;
  },
): void {
  const { K, width, link, base, factors, scores, sums, votesMin = 0 } = options;
  if (K === 0) {
    const numbers = buffers.numbers.byteOffset + row * 8;
    callKernel({ kernels }, 'trees_numbers', {
      count,
      directory,
      link,
      base,
      scores,
      factors,
      numbers,
      sums,
    });
    return;
  }
  callKernel({ kernels }, 'trees_classes', {
    count,
    directory,
    K,
    width,
    link,
    votesMin,
    scores,
    probabilities: buffers.probabilities.byteOffset + row * K * 4,
    best: buffers.classes.byteOffset + row * 4,
    sums,
  });
}

/** Metrics from the four sums that the kernel returns. */
export function metricsFromSums(
  [a = 0, b = 0, c = 0, count = 0]: readonly number[],
  isClasses: boolean,
): Metrics {
  if (isClasses) return { accuracy: 1 - c / count, ...(b > 0 && { logLoss: a / b }) };
  const totalSquares = c - b ** 2 / count;
  return { rmse: Math.sqrt(a / count), ...(totalSquares > 0 && { r2: 1 - a / totalSquares }) };
}

/** Reads the predicted classes of this host's rows from the buffers of a finished run. */
export function readClassPredictions(
  { buffers }: Scored,
  classes: readonly string[],
): ClassPredictions {
  return { kind: 'classes', classes, best: buffers.classes, probabilities: buffers.probabilities };
}
