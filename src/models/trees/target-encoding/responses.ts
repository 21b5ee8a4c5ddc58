// The values whose means are a category's target statistics: a number, or the indicators of the classes.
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

export type Responses = {
  /** The number of classes and targets, and of the statistics that represent them. */
  readonly outputs: number;
  readonly dimensions: number;
  /** The weights of this host's rows; undefined if all are 1. */
  readonly weights: Float64Array | undefined;
  /** Passes the terms of a row's response, times `factor`, to `add`. */
  visit(row: number, factor: number, add: AddTerm): void;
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
  const values = (classes.length > 0 ? arena.i32 : arena.f32).slice(place / 4, place / 4 + rows);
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
function createProjection(outputs: number, dimensions: number, isLegacy: boolean) {
  const prng = createPrng(0);
  const directions = Float64Array.from(
    { length: (outputs - dimensions) * dimensions },
    () => (2 * prng.below(2) - 1) / Math.sqrt(dimensions),
  );
  return (output: number, value: number, add: AddTerm): void => {
    const from = (output - dimensions) * dimensions;
    if (from < 0 || isLegacy) add(output % dimensions, value);
    else for (let k = 0; k < dimensions; k++) add(k, value * directions[from + k]!);
  };
}

/** `categories`: the most that a column has. `isLegacy`: for a checkpoint in which outputs share 16 statistics. */
export function readResponses(
  arena: Arena,
  data: Samples,
  options: ResponseOptions & { readonly categories: number; readonly isLegacy: boolean },
): Responses {
  const columns = data.targets?.map((target) =>
    readTarget(arena, target, countLocalRows(data)),
  ) ?? [readLabelColumn(arena, data, options)];
  let outputs = 0;
  // Of two classes, the indicator of the second says everything.
  const firsts = columns.map(({ classes }) => {
    const first = outputs;
    outputs += classes > 2 ? classes : 1;
    return first;
  });
  const { min, max, total } = dimensionLimits;
  const fitting = options.isLegacy ? min : Math.max(min, Math.floor(total / options.categories));
  const dimensions = Math.min(outputs, max, fitting);
  const project = createProjection(outputs, dimensions, options.isLegacy);
  const [counts, { exposures }] = [countWeights(arena, data), options];
  const weights = exposures
    ? Float64Array.from(exposures, (exposure, row) => exposure * (counts?.[row] ?? 1))
    : counts;
  return {
    outputs,
    dimensions,
    weights,
    visit(row, factor, add) {
      for (let t = 0; t < columns.length; t++) {
        const { values, classes, scale } = columns[t]!;
        if (classes > 2) project(firsts[t]! + values[row]!, factor, add);
        else project(firsts[t]!, (factor * values[row]!) / scale, add);
      }
    },
  };
}
