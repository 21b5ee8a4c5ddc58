// Partial dependence of any fitted model or pipeline: its mean response when one or two features are set to the values of a grid.
import { configError } from '../../../base/errors.ts';
import { oneOf } from '../../../base/option-types.ts';
import { toRecord } from '../../../data/cells/records.ts';
import { captureForEstimator } from '../inputs/capture-input.ts';
import { listColumnNames, readDenseRows } from '../inputs/dense-rows.ts';
import type { Numbers } from '../inputs/matrix.ts';
import { withRowList } from '../inputs/row-list.ts';
import type { WeightOptions } from '../inputs/row-values.ts';
import type { AnyData, AnyRow } from '../inputs/rows.ts';
import { readRowValues, readValues, type Data } from '../inputs/selection.ts';
import { rejectUnknownOptions, type OptionKeys } from '../options/resolve-options.ts';
import { createGrid, type GridOptions, type GridValue } from './dependence-grid.ts';
import { callMethod } from './scoring.ts';

type Feature = string | number;

/** Options of `partialDependence`. */
export type PartialDependenceOptions = WeightOptions &
  GridOptions & {
    /** Custom grids, by feature. */
    readonly customValues?: Readonly<Record<Feature, readonly GridValue[]>>;
    /** `'individual'` and `'both'` also return the curve of each row. Default: `'average'`. */
    readonly kind?: 'average' | 'individual' | 'both';
    /** Default: `'predictProba'` for a classifier, and else `'predict'`. */
    readonly responseMethod?: 'predict' | 'predictProba' | 'decisionFunction';
  };

/** `Curve` has a number for each value of the grid, or for two features a list for each value of the first. */
export type PartialDependence<Curve = number[], Value = GridValue> = {
  /** The grid of each feature: numbers, and for a table also strings, booleans or dates. */
  readonly gridValues: Value[][];
  /** A curve for each class. There is one for a regressor, and for the second class of two. */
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
};

/** The cells of the features, and a function for the rows with other values in them. @throws ERR_CONFIG */
function openFeatures(X: Data, features: readonly Feature[]) {
  const columns = listColumnNames(X);
  const rows: readonly object[] = columns
    ? Array.from(X as Iterable<AnyRow>, toRecord)
    : readDenseRows('partialDependence', X);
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
  return {
    places,
    cells: places.map((at) =>
      columns
        ? readValues(X, at as string, 'features')
        : rows.map((row) => (row as number[])[at as number]),
    ),
    replace(values: readonly GridValue[]) {
      const changes = Object.fromEntries(places.map((at, i) => [at, values[i]]));
      return rows.map((row) =>
        columns ? { ...row, ...changes } : Object.assign([...(row as number[])], changes),
      );
    },
  };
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
  return withRowList(captureForEstimator({}, X, undefined)[0], undefined, async (data) => {
    const { customValues = {}, ...named } = options;
    rejectUnknownOptions('partialDependence', named, keys);
    const list = [features].flat() as Feature[];
    if (list.length !== 1 && list.length !== 2)
      throw configError('features must be one or two features', list);
    const { places, cells, replace } = openFeatures(data, list);
    const gridValues = list.map((feature, i) => [
      ...(customValues[feature] ??
        createGrid({ model, place: places[i]!, cells: cells[i]! }, options)),
    ]);
    if (gridValues.some(({ length }) => length === 0))
      throw configError('each feature must have a value', list);
    const { classes = [] } = model as { readonly classes?: readonly unknown[] };
    const { responseMethod = classes.length > 0 ? 'predictProba' : 'predict', kind = 'average' } =
      options;
    const { weights = new Float64Array(cells[0]!.length).fill(1) } = readRowValues(data, options);
    const total = weights.reduce((sum, weight) => sum + weight, 0);
    const [firsts, seconds] = gridValues as [GridValue[], GridValue[]?];
    const points: { means: number[]; rows: number[][] }[] = [];
    for (const values of firsts.flatMap((a) => seconds?.map((b) => [a, b]) ?? [[a]])) {
      const responses = await callMethod(model, responseMethod, replace(values));
      const rows = responses.map((each) =>
        ([each].flat() as number[]).slice(classes.length === 2 ? -1 : 0),
      );
      const means = rows[0]!.map(
        (_, k) => rows.reduce((sum, row, i) => sum + weights[i]! * row[k]!, 0) / total,
      );
      points.push({ means, rows: kind === 'average' ? [] : rows });
    }
    const toCurve = (read: (point: (typeof points)[number]) => number) =>
      firsts.map(
        (_, a) =>
          seconds?.map((__, b) => read(points[a * seconds.length + b]!)) ?? read(points[a]!),
      );
    const { means: outputs, rows } = points[0]!;
    return {
      gridValues,
      average: outputs.map((_, k) => toCurve(({ means }) => means[k]!)),
      individual:
        rows.length === 0
          ? []
          : outputs.map((_, k) => rows.map((__, i) => toCurve((point) => point.rows[i]![k]!))),
    } as never;
  });
}
