// Partial dependence of any fitted model or pipeline: its mean response when one or two features are set to the values of a grid.
import { configError } from '../../../base/errors.ts';
import { oneOf } from '../../../base/option-types.ts';
import { toRecord } from '../../../data/cells/records.ts';
import { markCaptured, captureRowOptions } from '../inputs/capture-input.ts';
import { listColumnNames, readDenseRows, listRecords } from '../inputs/dense-rows.ts';
import type { Numbers } from '../inputs/matrix.ts';
import { withCapturedRows } from '../inputs/row-list.ts';
import type { MarginOptions, WeightOptions } from '../inputs/row-values.ts';
import { marginKeys } from '../inputs/roles.ts';
import type { AnyData } from '../inputs/rows.ts';
import { readRowValues, readValues, measureRowCost, type Data } from '../inputs/selection.ts';
import {
  requireOptionsObject,
  rejectUnknownOptions,
  type OptionKeys,
} from '../options/resolve-options.ts';
import { createGrid, type GridOptions, type GridValue } from './dependence-grid.ts';
import { callMethod, selectResponse } from './scoring.ts';
import { runCooperatively } from '../../../base/run-cooperatively.ts';
import { mapInSteps, cellCost, forEachInSteps, type Steps } from '../../../base/steps.ts';
import { isLibraryModel } from '../fitted/library-model.ts';
import { findDecision } from '../fitted/decision.ts';
import { runCall } from '../calls/life-cycle.ts';

type Feature = string | number;

/** Options of `partialDependence`. */
export type PartialDependenceOptions = WeightOptions &
  MarginOptions &
  GridOptions & {
    /** Custom grids, by feature. */
    readonly customValues?: Readonly<Record<Feature, readonly GridValue[]>>;
    /** `'individual'` and `'both'` also return the curve of each row. Default: `'average'`. */
    readonly kind?: 'average' | 'individual' | 'both';
    /** The model's method whose result is averaged. Default: `'predictProba'` for a classifier, and else `'predict'`. */
    readonly responseMethod?: 'predict' | 'predictProba' | 'decisionFunction';
  };

/** `Curve` has a number for each value of the grid, or for two features a list for each value of the first. */
export type PartialDependence<Curve = number[], Value = GridValue> = {
  /** The grid of each feature: numbers, and for a table also strings, booleans or dates. */
  readonly gridValues: Value[][];
  /** A curve for each class. There is one for a regressor, and for the positive class of two. */
  readonly average: Curve[];
  /** For each of these, a curve for each row; empty with `kind: 'average'`. */
  readonly individual: Curve[][];
};

const keys: OptionKeys<Omit<PartialDependenceOptions, 'customValues'>> = {
  gridResolution: true,
  percentiles: true,
  kind: oneOf('average', 'individual', 'both'),
  responseMethod: true,
  sampleWeight: true,
  ...marginKeys,
  signal: true,
};

/** The cells of the features, and a function for the rows with other values in them. @throws ERR_CONFIG */
function* openFeatures(X: Data, features: readonly Feature[]) {
  if (features.length !== 1 && features.length !== 2)
    throw configError('features must be one or two features', features);
  const columns = yield* listColumnNames(X);
  const rows: readonly object[] = columns
    ? yield* listRecords(X)
    : yield* readDenseRows('partialDependence', X);
  const width = columns?.length ?? (rows[0] as number[] | undefined)?.length ?? 0;
  const places = features.map((feature) => {
    const isIndex = Number.isInteger(feature) && Number(feature) >= 0 && Number(feature) < width;
    if (isIndex || columns?.includes(feature as string))
      return (isIndex && columns?.[feature as number]) || feature;
    throw configError(
      `a feature must be the name of a column, or an index below ${width}`,
      feature,
    );
  });
  const cells: (readonly unknown[])[] = [];
  for (const at of places)
    cells.push(
      yield* columns
        ? readValues(X, at as string, 'features')
        : mapInSteps(rows.length, cellCost, (i) => (rows[i] as number[])[at as number]),
    );
  const replace = (values: readonly GridValue[]) => {
    const changes = Object.fromEntries(places.map((at, i) => [at, values[i]]));
    return mapInSteps(rows.length, measureRowCost(rows), (i) =>
      columns
        ? { ...toRecord(rows[i]!), ...changes }
        : Object.assign([...(rows[i] as number[])], changes),
    );
  };
  return { places, cells, replace };
}

/** The responses of all rows as lists, and their weighted means. */
function* averageResponses(responses: readonly unknown[], weights: Float64Array) {
  const rows = yield* mapInSteps(
    responses.length,
    4 * cellCost,
    (i) => [responses[i]].flat() as number[],
  );
  const [sums, total] = [rows[0]!.map(() => 0), weights.reduce((sum, weight) => sum + weight, 0)];
  yield* forEachInSteps(rows.length, cellCost * sums.length, (i) => {
    for (let k = 0; k < sums.length; k++) sums[k]! += weights[i]! * rows[i]![k]!;
  });
  return { rows, means: sums.map((sum) => sum / total) };
}

/**
 * How a model's response depends on one feature, or on a pair, averaged over the rows of `X`.
 * @example const { gridValues, average } = await partialDependence(model, X, [0], { gridResolution: 20 });
 * @throws ERR_CONFIG for an unknown option or feature, or a sparse matrix
 */
export function partialDependence<
  const Features extends Feature | readonly Feature[],
  Rows extends AnyData,
>(
  model: { predict(X: never): Promise<unknown> },
  X: Rows,
  features: Features,
  options: PartialDependenceOptions = {},
): Promise<
  PartialDependence<
    Features extends readonly [Feature, Feature] ? number[][] : number[],
    Rows extends Numbers ? number : GridValue
  >
> {
  return runCall(options, async (options) => {
    requireOptionsObject('partialDependence', options, keys);
    const { customValues = {}, ...named } = captureRowOptions({ ...options });
    const list = [features].flat() as Feature[];
    const run = <T>(steps: Steps<T>) => runCooperatively(steps, named.signal);
    return withCapturedRows({}, { X, y: undefined, signal: named.signal }, async (data) => {
      rejectUnknownOptions('partialDependence', named, keys);
      const { places, cells, replace } = await run(openFeatures(data, list));
      const gridValues: GridValue[][] = [];
      for (const [i, feature] of list.entries())
        gridValues.push([
          ...(customValues[feature] ??
            (await run(createGrid({ model, place: places[i]!, cells: cells[i]! }, named)))),
        ]);
      if (gridValues.some(({ length }) => length === 0))
        throw configError('each feature must have a value', list);
      const decision = findDecision(model);
      const usual = decision.classes?.length ? 'predictProba' : 'predict';
      const { responseMethod = usual, kind = 'average' } = options;
      const { weights = new Float64Array(cells[0]!.length).fill(1) } = await run(
        readRowValues(data, { sampleWeight: named.sampleWeight }),
      );
      const [firsts, seconds] = gridValues as [GridValue[], GridValue[]?];
      const points: { means: number[]; rows: number[][] }[] = [];
      for (const values of firsts.flatMap((a) => seconds?.map((b) => [a, b]) ?? [[a]])) {
        const changed = await run(replace(values));
        if (isLibraryModel(model)) markCaptured(changed);
        const request = { X: changed, metadata: named, signal: named.signal };
        const all = await callMethod(model, responseMethod, request);
        const responses = selectResponse(responseMethod, all, decision);
        const { rows, means } = await run(averageResponses(responses, weights));
        points.push({ means, rows: kind === 'average' ? [] : rows });
      }
      const toCurve = (read: (point: (typeof points)[number]) => number) =>
        firsts.map(
          (_, a) =>
            seconds?.map((__, b) => read(points[a * seconds.length + b]!)) ?? read(points[a]!),
        );
      const { means: outputs, rows } = points[0]!;
      const individual = [];
      for (const k of rows.length === 0 ? [] : outputs.keys())
        individual.push(
          await run(
            mapInSteps(rows.length, cellCost * points.length, (i) =>
              toCurve((point) => point.rows[i]![k]!),
            ),
          ),
        );
      return {
        gridValues,
        average: outputs.map((_, k) => toCurve(({ means }) => means[k]!)),
        individual,
      } as never;
    });
  });
}
