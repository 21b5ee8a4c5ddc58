// Collects the outputs of members for the rows that their models were not trained on.
import { throwConfigError } from '../../../base/errors.ts';
import { runCooperatively } from '../../../base/run-cooperatively.ts';
import { cellCost, forEachInSteps, mapInSteps } from '../../../base/steps.ts';
import { sortListInSteps } from '../../../base/sort-in-steps.ts';
import { runEvaluation } from '../inputs/evaluation.ts';
import { joinColumns } from './ensemble-model.ts';
import { computeOutputColumns, type MemberOutput } from './member-outputs.ts';
import type { HeldOutFold, PredictMember } from './training.ts';

/** The numbers of rows that have a label and a weight, ascending, the outputs of all members for each, and their `HeldOutFold.counts`. */
export type HeldOutOutputs = {
  readonly rows: Int32Array;
  readonly columns: readonly number[][];
  readonly counts: readonly (number | undefined)[];
};

type OutputPlan = {
  /** The output of each member. */
  readonly outputs: readonly MemberOutput[];
  readonly classes: readonly string[];
  /** NaN for the rows to leave out. */
  readonly targets: Float64Array;
  readonly signal: AbortSignal | undefined;
};

export const createPredictor =
  ({ outputs, classes }: Pick<OutputPlan, 'outputs' | 'classes'>): PredictMember =>
  (model, m, rows) =>
    runEvaluation(() => computeOutputColumns(model, outputs[m]!, { ...rows, classes }));

/** A row that several folds hold out is listed once for each. */
export async function collectOutputs(
  folds: AsyncIterable<HeldOutFold> | Iterable<HeldOutFold>,
  plan: OutputPlan,
): Promise<HeldOutOutputs> {
  const [{ targets, signal }, predict] = [plan, createPredictor(plan)];
  const [rows, columns, cases]: [number[], number[][], (number | undefined)[]] = [[], [], []];
  for await (const { models, X, metadata, rows: held, counts, outputs } of folds) {
    const own: ArrayLike<number>[][] = [];
    for (const [m, model] of models.entries())
      own.push(outputs?.[m] ?? (await predict(model, m, { X, metadata, signal })));
    const joined = await runCooperatively(joinColumns(own), signal);
    if (joined.length !== held.length)
      throwConfigError(`a member predicts ${joined.length} of ${held.length} rows`);
    const adding = forEachInSteps(held.length, cellCost, (i) => {
      if (Number.isNaN(targets[held[i]!])) return;
      rows.push(held[i]!);
      columns.push(joined[i]!);
      cases.push(counts?.[i]);
    });
    await runCooperatively(adding, signal);
  }
  const positions = await runCooperatively(
    mapInSteps(rows.length, cellCost, (i) => i),
    signal,
  );
  const order = await runCooperatively(
    sortListInSteps(positions, (a, b) => rows[a]! - rows[b]!),
    signal,
  );
  const reorder = <T>(list: readonly T[]) =>
    runCooperatively(
      mapInSteps(order.length, cellCost, (i) => list[order[i]!] as T),
      signal,
    );
  return {
    rows: new Int32Array(await reorder(rows)),
    counts: await reorder(cases),
    columns: await reorder(columns),
  };
}

/** @throws ERR_CONFIG if no row is left to learn from */
export const throwNoRows = (): never =>
  throwConfigError('the folds must hold out a row with a label and a positive weight, got none');
