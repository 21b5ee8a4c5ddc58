// Turns the scores of rows into predicted classes or numbers, and into metrics (assembly/trees/predict.ts).
import type { PushContext } from '../../../engine/program/program.ts';
import type { RunResult } from '../../../engine/supervisor/host.ts';
import type { Session } from '../model.ts';
import type { Metrics } from '../options/options.ts';
import type { ClassPredictions } from '../predict/predictions.ts';
import { bufferAddress, sumsBytes } from '../train/run.ts';
import { call } from '../parallel/call.ts';

/** Buffers for the predictions, and for the sums of each partition. `K`: number of classes, 0 for regression. */
export const scoringBuffers = (rows: number, K: number, partitions: number) => [
  { name: 'classes', bytes: K > 0 ? rows * 4 : 0 },
  { name: 'probabilities', bytes: rows * K * 4 },
  { name: 'numbers', bytes: K > 0 ? 0 : rows * 8 },
  { name: 'sums', bytes: partitions * sumsBytes },
];

/**
 * Turns scores (`width` per row) into predictions, and adds to the sums for the metrics. `row`: index of the first row
 * in the buffers. For `base`, `factors` and `votesMin` see the kernel.
 */
export function predictFromScores(
  { kernels, buffer }: Pick<PushContext<unknown, unknown>, 'kernels' | 'buffer'>,
  { row, count, directory }: Readonly<Record<'row' | 'count' | 'directory', number>>,
  options: Readonly<
    Record<'K' | 'width' | 'link' | 'base' | 'factors' | 'scores' | 'sums', number>
  > & {
    readonly votesMin?: number;
  },
): void {
  const { K, width, link, base, factors, scores, sums, votesMin = 0 } = options;
  if (K === 0) {
    const numbers = buffer('numbers') + row * 8;
    call({ kernels }, 'trees_numbers', {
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
  call({ kernels }, 'trees_classes', {
    count,
    directory,
    K,
    width,
    link,
    votesMin,
    scores,
    probabilities: buffer('probabilities') + row * K * 4,
    best: buffer('classes') + row * 4,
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
  { host }: Session,
  run: RunResult,
  rows: number,
  classes: readonly string[],
): ClassPredictions {
  const { i32, f32 } = host.arena;
  const [best, all] = [bufferAddress(run, 'classes') / 4, bufferAddress(run, 'probabilities') / 4];
  return {
    kind: 'classes',
    classes,
    best: i32.subarray(best, best + rows),
    probabilities: f32.subarray(all, all + rows * classes.length),
  };
}
