// The values whose means are a category's target statistics: a number, or the indicators of the classes.
import { sumBy } from '../../../base/lists.ts';
import { createPrng } from '../../../base/prng.ts';
import type { Samples, Target } from '../../../engine/dataset/dataset.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import { countLocalRows } from '../../core/parallel/rows.ts';
import { countWeights } from '../../core/prepare/sample-weights.ts';
import { readLabels } from '../../core/prepare/read-labels.ts';

/** Limits of the number of statistics: of a category, and of all categories together. They bound the memory. */
export const dimensionLimits = { min: 16, max: 256, total: 2 ** 20 };
/** For losses that resist outliers, labels are clipped at this many spreads from their median. */
const clippedSpreads = 5;

type AddTerm = (dimension: number, term: number) => void;

/** The number of classes and targets, and of the statistics that represent them. */
export type ResponseShape = Readonly<Record<'outputs' | 'dimensions', number>> & {
  readonly isCompact: boolean;
};

/** The responses of this host's rows. `at` and `weights` are addresses of an f64 for each row. */
export type Responses = ResponseShape & {
  readonly columns: readonly Readonly<Record<'at' | 'classes' | 'scale' | 'firstOutput', number>>[];
  /** 0 if all weights are 1. `counts` are the sample weights, and `weights` include the exposures. */
  readonly counts: number;
  readonly weights: number;
};

export type ResponseOptions = {
  /** With exposures, the response is a rate, and counts by its exposure. */
  readonly exposures?: Float32Array | undefined;
  readonly isRobust?: boolean;
};

/** A column of labels. `classes` is 0 for numbers, which are divided by `scale`. */
type Labels = {
  readonly values: ArrayLike<number>;
  readonly classes: number;
  readonly scale: number;
};

function readTarget(arena: Arena, { place, classes, scaling }: Target, rows: number): Labels {
  const values = (classes.length > 0 ? arena.i32 : arena.f32).subarray(place / 4, place / 4 + rows);
  return { values, classes: classes.length, scale: scaling?.labelScale ?? 1 };
}

function readLabelColumn(
  arena: Arena,
  data: Samples,
  { exposures, isRobust }: ResponseOptions,
): Labels {
  const { labelMedian: median, labelScale } = data;
  let values = readLabels(arena, data);
  if (exposures !== undefined) values = values.map((label, row) => label / exposures[row]!);
  if (isRobust === true && median !== undefined && labelScale !== undefined) {
    const reach = clippedSpreads * labelScale;
    values = values.map((label) => Math.min(Math.max(label, median - reach), median + reach));
  }
  return { values, classes: data.classes.length, scale: 1 };
}

/**
 * Returns a function that adds an output's value to the statistics. The first outputs have an axis each.
 * The others get random directions, which are almost orthogonal, so no two outputs are confused.
 */
function createProjection(outputs: number, dimensions: number, isCompact: boolean) {
  const prng = createPrng(0);
  const directions = Float64Array.from(
    { length: (outputs - dimensions) * dimensions },
    () => (2 * prng.below(2) - 1) / Math.sqrt(dimensions),
  );
  return (output: number, value: number, add: AddTerm): void => {
    const from = (output - dimensions) * dimensions;
    if (from < 0 || isCompact) add(output % dimensions, value);
    else for (let k = 0; k < dimensions; k++) add(k, value * directions[from + k]!);
  };
}

/** Copies numbers into the arena as f64, and returns their address. */
export function storeNumbers(arena: Arena, values: ArrayLike<number>): number {
  const at = arena.allocate(8 * values.length + 16);
  arena.f64.set(values, at / 8);
  return at;
}

/** Of two classes, the indicator of the second says everything. */
const countOutputs = (classes: number) => (classes > 2 ? classes : 1);

/** `categories`: the most that a column has. `isCompact`: outputs share the fewest statistics, without a projection. */
export function describeResponses(
  data: Samples,
  { categories, isCompact }: { readonly categories: number; readonly isCompact: boolean },
): ResponseShape {
  const outputs = sumBy(
    (data.targets ?? [data]).map(({ classes }) => countOutputs(classes.length)),
  );
  const { min, max, total } = dimensionLimits;
  const fitting = isCompact ? min : Math.max(min, Math.floor(total / categories));
  return { outputs, dimensions: Math.min(outputs, max, fitting), isCompact };
}

export function storeResponses(
  arena: Arena,
  data: Samples,
  options: ResponseOptions & { readonly shape: ResponseShape },
): Responses {
  const labels = data.targets?.map((target) => readTarget(arena, target, countLocalRows(data))) ?? [
    readLabelColumn(arena, data, options),
  ];
  let outputs = 0;
  const columns = labels.map(({ values, classes, scale }) => {
    const firstOutput = outputs;
    outputs += countOutputs(classes);
    return { at: storeNumbers(arena, values), classes, scale, firstOutput };
  });
  const [counted, { exposures, shape }] = [countWeights(arena, data), options];
  const counts = counted ? storeNumbers(arena, counted) : 0;
  const weights = exposures
    ? storeNumbers(arena, counted?.map((count, row) => exposures[row]! * count) ?? exposures)
    : counts;
  return { ...shape, columns, counts, weights };
}

/** Returns a function that passes the terms of a row's response, times `factor`, to `add`. */
export function createResponseReader(
  { f64 }: Arena,
  { outputs, dimensions, columns, isCompact }: Responses,
) {
  const project = createProjection(outputs, dimensions, isCompact);
  return (row: number, factor: number, add: AddTerm): void => {
    for (const { at, classes, scale, firstOutput } of columns) {
      const value = f64[at / 8 + row]!;
      if (classes > 2) project(firstOutput + value, factor, add);
      else project(firstOutput, (factor * value) / scale, add);
    }
  };
}
