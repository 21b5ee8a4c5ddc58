// `partialFit`: an estimator keeps the model of its batches so far, and each call is a warm start from it.
import { configError } from '../../../base/errors.ts';
import { mix } from '../../../base/mix.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import { allocateIntegers } from '../../../engine/memory/integer-arrays.ts';
import { indexLabels, type ClassLabel } from '../inputs/labels.ts';
import type { LoadedInput } from '../inputs/input-data.ts';
import type { FitOptions } from './estimator.ts';
import { createClassFinder } from '../../../data/cells/answers.ts';
import { createTurns, type TakeTurn } from '../calls/turns.ts';

/** A network takes one pass over a batch. There is no end of the training for a schedule to aim at. */
export const trainOneEpoch = (options: FitOptions, batch: number) => ({
  ...options,
  maxIter: 1,
  nIterNoChange: 0,
  validationFraction: 0,
  schedule: 'constant',
  warmUp: 0,
  randomState: mix(options.randomState ?? 1, batch) >>> 1,
});

/** What an estimator keeps between its calls, also when its options change. */
export type Batches = { count: number; latest?: object; takeTurn?: TakeTurn };

/**
 * Fits a batch after the earlier ones, even if the caller has not awaited them. One that fails is left out.
 * @throws ERR_ABORTED as soon as `signal` fires
 */
export function addBatch<Model extends object>(
  batches: Batches,
  { signal }: FitOptions,
  fit: (previous: object | undefined, batch: number) => Promise<Model>,
): Promise<Model> {
  return (batches.takeTurn ??= createTurns())(async () => {
    const fitted = await fit(batches.latest, batches.count);
    batches.latest = fitted;
    batches.count += 1;
    return fitted;
  }, signal);
}

/** Finds each of `labels` among the `declared` classes. @throws ERR_CONFIG if one is absent */
export function placeClasses(labels: readonly string[], declared: ArrayLike<ClassLabel>) {
  const { classes } = indexLabels(declared);
  const names = classes.map(String);
  const findClass = createClassFinder(names);
  const places = labels.map((name) => {
    const index = findClass(name);
    if (index !== undefined) return index;
    throw configError(`each label must be one of classes: ${names.slice(0, 20).join(', ')}`, name);
  });
  return { classes, names, places };
}

/** Renumbers the labels of a first batch for all `declared` classes. @throws ERR_CONFIG if it has another label */
export function declareClasses(
  arena: Arena,
  loaded: LoadedInput,
  declared: ArrayLike<ClassLabel>,
): LoadedInput {
  const { data } = loaded;
  const { classes, names, places } = placeClasses(data.classes, declared);
  const blocks = data.blocks.map((block) => {
    const labels = arena.i32.subarray(block.target / 4, block.target / 4 + block.rows);
    return {
      ...block,
      target: allocateIntegers(
        arena,
        labels.map((k) => places[k] ?? k),
      ),
    };
  });
  return { ...loaded, classes, data: { ...data, classes: names, blocks } };
}
