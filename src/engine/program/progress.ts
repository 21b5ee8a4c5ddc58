// The counters in a progress report. Built-in models report `iteration` and `maxIter`; programs `pass` and `passes`.
import type { Progress } from './events.ts';

/** The number of finished epochs, rounds or iterations. */
export const readIteration = (values: Progress | undefined): number | undefined =>
  values?.['iteration'] ?? values?.['pass'];

/** The number of them that the run has at most. */
export const readMaxIter = (values: Progress | undefined): number | undefined =>
  values?.['maxIter'] ?? values?.['passes'];
