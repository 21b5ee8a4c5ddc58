// Scores the candidates of this stage's trials by the loss of the same held-out rows. It runs on one host, with the rows in memory.
import { SystemError } from '../../base/errors.ts';
import { sumBy } from '../../base/lists.ts';
import { roundToDigits } from '../../base/decimal.ts';
import { limits } from '../../base/limits.ts';
import type { Dataset, Samples } from '../../engine/dataset/dataset.ts';
import { createRowLoss } from '../../models/core/evaluate/row-losses.ts';
import { applyCountPlan, type CountPlan } from '../../models/core/holdout/divide-counts.ts';
import { takeSamples } from '../../models/core/holdout/subset.ts';
import type { Model } from '../../models/core/model.ts';
import { resolveOptions, type ModelOptions } from '../../models/core/options/options.ts';
import { joinPredictions } from '../../models/core/predict/predictions.ts';
import {
  classWeightOptions,
  resolveClassWeights,
} from '../../models/core/prepare/class-weights.ts';
import { balancedWeights } from '../../models/core/prepare/row-columns.ts';
import type { Standings } from '../../models/core/settings/trial.ts';
import type { Score } from '../../models/core/settings/winner.ts';
import type { FoldPredictions } from '../evaluate/fold-predictions.ts';
import { predictFolds } from '../evaluate/holdout.ts';
import type { DefaultsContext } from './data-defaults-types.ts';
import { isFixed } from '../../models/core/settings/sources.ts';

export type WithData = { readonly data: Dataset };

/** The loss of each held-out row, times its share of the weight. `name`: of the loss. */
export type Losses = Score & { readonly name: string };

/** Fewer rows tell too little. */
const minRows = 20;
/** A table that is too large for folds has this share held out. */
const share = 0.2;
/** Loose stopping rules: predictions settle long before the objective converges. */
const quickTraining = { tol: 1e-3, maxIter: undefined, isTrial: true } as const;

/** True for a new training on a labelled table in memory, unless it replays choices. */
export const suitsTrial = (
  { isResumed, request }: DefaultsContext<unknown>,
  data: Dataset,
): data is Samples =>
  isResumed !== true &&
  (request.replayed === undefined || 'isOpen' in request.replayed) &&
  data.kind === 'samples' &&
  data.schema !== undefined &&
  (data.spill ?? data.targets) === undefined &&
  data.labels !== 'none' &&
  data.rows >= minRows;

export const canRunTrial = (context: DefaultsContext<unknown>, data: Dataset): data is Samples =>
  context.session.world.size === 1 && suitsTrial(context, data);

/** Held-out rows get the class weights of the training. Otherwise any setting that undoes these would seem to help. */
function weighHeldOutRows(
  parts: readonly FoldPredictions[],
  data: Samples,
  options: ModelOptions,
): readonly FoldPredictions[] {
  if (data.labels !== 'class') return parts;
  const given = resolveClassWeights(resolveOptions(classWeightOptions, options), data);
  const totals = data.classes.map(() => 0);
  for (const { truth, weights } of parts)
    truth.forEach((k, i) => (totals[k]! += weights?.[i] ?? 1));
  const factors = given === 'balanced' ? balancedWeights(totals) : given;
  return parts.map((part) => ({
    ...part,
    weights: Float64Array.from(part.truth, (k, i) => factors[k]! * (part.weights?.[i] ?? 1)),
  }));
}

function listLosses(parts: readonly FoldPredictions[], isMedian: boolean): Losses {
  const total = sumBy(
    parts,
    ({ weights, truth }) => weights?.reduce((a, b) => a + b, 0) ?? truth.length,
  );
  const losses = parts.map(({ predictions, truth }) =>
    createRowLoss(joinPredictions(predictions)!, truth, isMedian),
  );
  const rowLosses = parts.flatMap((part, fold) => {
    const { of } = losses[fold]!;
    return Array.from(part.truth, (_, i) => (of(i) * (part.weights?.[i] ?? 1)) / total);
  });
  return { name: losses[0]!.name, loss: sumBy(rowLosses), rowLosses };
}

/** Runs a part of a trial. Settings that the model or the reader refuses are no candidates. */
export const unlessRefused = <T>(attempt: Promise<T>): Promise<T | undefined> =>
  attempt.catch((error: unknown) => {
    const refusals = ['ERR_CONFIG', 'ERR_DATA', 'ERR_LIMIT', 'ERR_NOT_FINITE'];
    if (error instanceof SystemError && refusals.includes(error.code)) return undefined;
    throw error;
  });

/** Measures options on data that has the rows of the trial. Undefined if the model refuses them. */
export type Scorer = (data: Samples, options: ModelOptions) => Promise<Losses | undefined>;

/** `plan`: that of an aggregated table. It applies if the trial has all rows. */
export type TrialRows = { readonly rows: Int32Array; readonly plan: CountPlan | undefined };

export function createScorer(
  context: DefaultsContext<unknown>,
  { rows, plan }: TrialRows,
  folds: number,
): Scorer {
  const { session, classRules } = context;
  const { arena } = session.host;
  const count = rows.length;
  const split = count < limits.crossValidationRows ? { folds } : { share };
  const trainingRows = count * (split.folds ? 1 - 1 / folds : 1 - share);
  const { from: _, validation: __, ...request } = context.request;
  return async (data, given) => {
    const mark = arena.mark();
    const { interval: _interval, validation: _validation, ...options } = given;
    // A candidate's C is meant for all rows, so a fold keeps its penalty per row.
    if (typeof options['C'] === 'number' && !isFixed(context.sources, 'C'))
      Object.assign(options, { C: (options['C'] * data.rows) / trainingRows });
    const derived = { ...options, ...classRules?.deriveOptions?.(data, options) };
    const sample =
      count < data.rows
        ? takeSamples(arena, data, rows)
        : await applyCountPlan(
            session,
            { model: {}, request: { ...request, data, options } },
            plan,
          );
    const parts = await unlessRefused(
      predictFolds(session, {
        model: context.model as unknown as Model<Samples>,
        request: { ...request, ...quickTraining, options: derived, data: sample },
        how: { asked: false, isTuning: true, ...split },
      }),
    );
    arena.release(mark);
    if (parts === undefined) return undefined;
    const isMedian = context.model.predictsMedian?.(options) === true;
    return listLosses(weighHeldOutRows(parts.flat(), data, derived), isMedian);
  };
}

/** Such as `log loss 0.21 instead of 0.56 on validation rows`. Undefined if the first candidate has won. */
export function formatGain({ best, scored: [first] }: Standings<unknown, Losses>) {
  if (best?.candidate === first?.candidate) return undefined;
  const [now, before] = [best!, first!].map(({ score }) => roundToDigits(score.loss, 3));
  return `${best!.score.name} ${now} instead of ${before} on validation rows`;
}
