// The model that an ensemble's `fit` returns: a classifier or a regressor, which also has its members.
import { omitUndefined } from '../../../base/optional-fields.ts';
import { upTo } from '../../../base/lists.ts';
import type { EnsembleFacts } from '../../../models/ensemble/stored.ts';
import { ClassificationModel } from '../fitted/classification-model.ts';
import { addMembers } from '../fitted/fitted-model.ts';
import type { Fitted } from '../fitted/fitted.ts';
import { RegressionModel } from '../fitted/regression-model.ts';
import { withCapturedRows } from '../inputs/row-list.ts';
import type { AnyData } from '../inputs/rows.ts';
import { readAbortOptions, type AbortOptions } from '../options/abort-options.ts';
import { handleInvalidKeys, type InvalidRowOptions } from '../options/handle-invalid.ts';
import type { WithNulls } from '../options/predict-options.ts';
import type { PipelineModel } from '../pipelines/pipeline-model.ts';
import { computeOutputColumns, type MemberOutput } from './member-outputs.ts';
import { runCooperatively } from '../../../base/run-cooperatively.ts';
import { cellCost, mapInSteps } from '../../../base/steps.ts';
import { runMethod } from '../calls/life-cycle.ts';

/** A fitted member of an ensemble. `instanceof` gives its class. */
export type MemberModel = ClassificationModel | RegressionModel | PipelineModel;

/** What a fitted voting or stacking ensemble has beyond a classifier or a regressor. */
export interface EnsembleMembers {
  /** The fitted members by name, without those that are dropped. `estimators` lists them in order. */
  readonly namedEstimators: Readonly<Record<string, MemberModel>>;
  /** With `handleInvalid: 'null'`, a row that a member cannot read gets null. */
  transform(X: AnyData, options: WithNulls<AbortOptions>): Promise<(number[] | null)[]>;
  /**
   * The outputs of all members for every row, side by side. Voting: their probabilities if it is soft, and else their numbers
   * or the indices of their classes. Stacking: the columns that the final estimator gets from them.
   */
  transform(X: AnyData, options?: AbortOptions): Promise<number[][]>;
}

/** What a fitted stack has beyond `EnsembleMembers`. */
export interface StackMembers extends EnsembleMembers {
  /** The fitted final estimator. With `passthrough`, the members' outputs follow the columns of the data. */
  readonly finalEstimator: MemberModel;
}

/** Joins the columns of several outputs, row by row. A row that is null in one of them is null. */
export const joinColumns = (outputs: readonly (readonly ArrayLike<number>[])[]) =>
  mapInSteps(
    outputs[0]!.length,
    4 * cellCost * outputs.length,
    (row) =>
      (outputs.every((columns) => columns[row])
        ? outputs.flatMap((columns) => Array.from(columns[row]!))
        : null) as number[],
  );

function listOutputs({ combiner, members, classes }: EnsembleFacts): readonly MemberOutput[] {
  if (combiner === 'final') return members.at(-1)!.inputs as readonly MemberOutput[];
  const isSoft = combiner === 'mean' && classes.length > 0;
  return members.map(() => ({ output: isSoft ? 'probabilities' : 'prediction' }));
}

async function transformRows(
  facts: EnsembleFacts,
  models: readonly object[],
  call: { readonly X: unknown } & AbortOptions & InvalidRowOptions,
) {
  const { combiner, classes } = facts;
  const outputs: ArrayLike<number>[][] = [];
  for (const [m, output] of listOutputs(facts).entries()) {
    const columns = await computeOutputColumns(models[m]!, output, { ...call, classes });
    // A vote shows both probabilities of two classes.
    const lacksFirst = combiner === 'mean' && classes.length === 2;
    outputs.push(lacksFirst ? columns.map((row) => row && [1 - row[0]!, row[0]!]) : columns);
  }
  return runCooperatively(joinColumns(outputs), call.signal);
}

/** `models`: the fitted members, in the order of the stored ones; empty if the card does not describe them. */
export function openEnsembleModel(
  fitted: Fitted,
  models: readonly object[],
  options: { readonly threads?: number | undefined },
): object {
  const facts = fitted.facts as EnsembleFacts;
  const Model = facts.classes.length > 0 ? ClassificationModel : RegressionModel;
  const model = new Model(fitted, omitUndefined(options));
  if (models.length === 0) return model;
  const isStack = facts.combiner === 'final';
  const estimators = Object.freeze(isStack ? models.slice(0, -1) : [...models]);
  if (facts.members[0]!.calibration) return addMembers(model, { estimators });
  const named = upTo(estimators.length).map((m) => [facts.members[m]!.name, models[m]] as const);
  return addMembers(model, {
    estimators,
    namedEstimators: Object.freeze(Object.fromEntries(named)),
    ...(isStack && { finalEstimator: models.at(-1) }),
    transform: (...args: unknown[]) =>
      runMethod(args, ([X, ...extra]) => {
        const { signal, handleInvalid = 'error' }: AbortOptions & InvalidRowOptions =
          readAbortOptions('transform', extra, handleInvalidKeys);
        return withCapturedRows({}, { X, y: undefined, signal }, (rows) =>
          transformRows(facts, models, { X: rows, signal, handleInvalid }),
        );
      }),
  });
}
