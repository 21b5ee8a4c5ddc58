// Fits a model to several targets at once. Targets are column names if rows are objects, or lists if rows are numbers.
import type { Row } from '../../models/anywhere/cells.ts';
import { lookUpColumn } from '../../data/cells/records.ts';
import { configError } from '../../base/errors.ts';
import type { Chooser } from '../../models/auto/model.ts';
import type { FitOptions } from './estimator.ts';
import { fitRows, type Learner } from './fit-rows.ts';
import type { Fitted } from './fitted.ts';
import type { InputData } from './input-data.ts';
import { createLabelMetadata, restoreClassTypes, type LabelList } from './labels.ts';
import type { Numbers } from './matrix.ts';
import { isRows, type AnyRow, type ColumnOf } from './rows.ts';
import { TargetsModel, type TargetModel } from './targets-model.ts';

/** The values of each target, by its name, for rows of numbers. */
export type TargetLists = Readonly<Record<string, LabelList>>;

/** The `fitTargets` method of estimators that support multi-output learning. */
export type FitTargets<Model extends TargetModel> = {
  /**
   * Fits a multi-output model to several target columns. Rows that lack one of them are skipped.
   * @example const model = await new BoostingRegressor().fitTargets(flats, ['price', 'rent']);
   * @throws ERR_CONFIG for a column that does not exist, or a model that does not support several targets
   */
  fitTargets<R extends AnyRow, const T extends string>(
    X: readonly R[],
    targets: readonly ColumnOf<R, T>[],
  ): Promise<TargetsModel<T, Model>>;
  /** Fits a multi-output model to rows of numbers. Each target is a list with one value per row. */
  fitTargets<const Y extends TargetLists>(
    X: Numbers,
    targets: Y,
  ): Promise<TargetsModel<keyof Y & string, Model>>;
};

/** The distinct values of each target, by name. @throws ERR_CONFIG if `targets` has the wrong form for `X` */
function collectDistinctLabels(
  X: InputData['X'],
  targets: readonly string[] | TargetLists,
): ReadonlyMap<string, ReadonlySet<unknown>> {
  const isNamed = Array.isArray(targets);
  const names = isNamed ? (targets as readonly string[]) : Object.keys(targets);
  if (names.length < 2) {
    throw configError('fitTargets needs at least two targets: use fit for one', names.join());
  }
  if (isNamed !== isRows(X)) {
    const rule = isNamed
      ? 'for a numeric matrix, targets must be arrays by name: { price: […], rent: […] }'
      : "for rows as objects, targets must be column names: ['price', 'rent']";
    throw configError(rule, isNamed ? 'names' : 'lists');
  }
  const readCells = (name: string) =>
    isNamed
      ? (X as readonly Row[]).map((row) => lookUpColumn(row, name))
      : Array.from((targets as TargetLists)[name]!);
  return new Map(names.map((name) => [name, new Set<unknown>(readCells(name))]));
}

/** Restores the caller's label types in each target's classes. A trained model stores all classes as strings. */
function restoreLabelTypes(
  fitted: Fitted,
  cells: ReturnType<typeof collectDistinctLabels>,
): Fitted {
  type TargetMetadata = { readonly name: string; readonly facts: Fitted['facts'] };
  const targets = (fitted.facts['targets'] as readonly TargetMetadata[]).map(
    ({ name, facts }): TargetMetadata => {
      const classes = (facts['classes'] ?? fitted.facts['classes']) as readonly string[];
      const labels = restoreClassTypes(classes, cells.get(name) ?? []);
      return { name, facts: { ...facts, ...createLabelMetadata(labels, classes) } };
    },
  );
  return { ...fitted, facts: { ...fitted.facts, targets } };
}

/** `open`: makes the fitted model of one target. */
export async function fitTargets<Model extends TargetModel>(
  model: Learner | Chooser,
  { X, targets }: { readonly X: InputData['X']; readonly targets: readonly string[] | TargetLists },
  {
    options,
    labels,
    open,
  }: {
    readonly options: FitOptions;
    readonly labels: 'class' | 'number';
    readonly open: (fitted: Fitted) => Model;
  },
): Promise<TargetsModel<string, Model>> {
  const cells = collectDistinctLabels(X, targets);
  const fitted = await fitRows(model, options, { X, targets }, labels);
  return new TargetsModel(labels === 'class' ? restoreLabelTypes(fitted, cells) : fitted, open);
}
