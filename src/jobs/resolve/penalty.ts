// Tunes the default penalty of a table with few rows per column on held-out rows.
import { upTo } from '../../base/lists.ts';
import { msg } from '../../base/message.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import { planCounts } from '../../models/core/holdout/divide-counts.ts';
import { formatOptionFlags, type ModelOptions } from '../../models/core/options/options.ts';
import { runTrial } from '../../models/core/settings/trial.ts';
import { measureGain } from '../../models/core/settings/winner.ts';
import { applyChoice } from './choice.ts';
import type { DefaultsContext, TrainingSetup } from './data-defaults-types.ts';
import {
  canRunTrial,
  createScorer,
  formatGain,
  type Losses,
  type Scorer,
  type WithData,
} from './scorer.ts';
import { isFixed } from '../../models/core/settings/sources.ts';

/**
 * The penalty is multiplied by this factor while the loss falls. A weaker one is not tried: duplicate rows and separable
 * classes would always favour it.
 */
const [stepFactor, maxSteps] = [4, 10];
/** The steps are too coarse to gain from more. */
const folds = 3;

/** The candidates are changes of the options; the first is empty. None has a score if the model refuses the data. */
export const tunePenalty = (
  context: DefaultsContext<unknown>,
  score: Scorer,
  { data, options }: { readonly data: Samples; readonly options: ModelOptions },
) =>
  runTrial<ModelOptions, Losses>(context.session, {
    name: 'penalty',
    *candidates(standings) {
      yield {};
      for (let step = 1; step <= maxSteps; step++) {
        const last = standings.scored[step - 1];
        // An error rate is too noisy to stop at its first rise.
        if (last === undefined || !(measureGain(last.score, standings.best!.score) > -1)) return;
        const change = scalePenalty(context, { data, options }, stepFactor ** step);
        if (change !== undefined) yield change;
      }
    },
    score: (_, change) => score(data, { ...options, ...change }),
  });

function scalePenalty(
  { classRules, model, request, sources }: DefaultsContext<unknown>,
  training: { readonly data: Samples; readonly options: ModelOptions },
  factor: number,
): ModelOptions | undefined {
  const rule = classRules?.scalePenalty ?? model.scalePenalty;
  const change = rule?.({ ...training, isWarmStart: request.from !== undefined }, factor);
  return Object.entries(change ?? {}).some(
    ([name, value]) => value !== undefined && isFixed(sources, name),
  )
    ? undefined
    : change;
}

export const needsPenaltyTrial = (
  context: DefaultsContext<unknown>,
  data: Samples,
  options: ModelOptions,
): boolean => scalePenalty(context, { data, options }, 1) !== undefined;

function formatPenalty(change: ModelOptions) {
  const rounded = Object.entries(change).map(
    ([name, value]) => [name, Number(Number(value).toPrecision(3))] as const,
  );
  return formatOptionFlags(Object.fromEntries(rounded));
}

export async function choosePenalty<Read extends WithData>(
  context: DefaultsContext<Read>,
  setup: TrainingSetup<Read>,
): Promise<TrainingSetup<Read>> {
  const { options, read } = setup;
  const { data } = read;
  if (!canRunTrial(context, data) || !needsPenaltyTrial(context, data, options)) return setup;
  const plan = await planCounts(context.session, { ...context.request, data });
  const score = createScorer(context, { rows: Int32Array.from(upTo(data.rows)), plan }, folds);
  const standings = await tunePenalty(context, score, { data, options });
  const gain = formatGain(standings);
  if (gain === undefined) return setup;
  const change = standings.best!.candidate;
  // An update that gives the batch only its share keeps the saved penalty.
  const scope = context.request.from ? ' for a fit to the batch alone' : '';
  const note = msg`using ${formatPenalty(change)}${scope}: ${gain}`;
  return applyChoice(setup, { source: 'trial', by: 'penalty', options: change, note });
}
