// Tunes the default penalty of a table with few rows per column on held-out rows.
import { upTo } from '../../base/lists.ts';
import { msg } from '../../base/message.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import {
  camelCase,
  formatOptionFlags,
  type ModelOptions,
} from '../../models/core/options/options.ts';
import { runTrial } from '../../models/core/settings/trial.ts';
import { measureGain } from '../../models/core/settings/winner.ts';
import { findAbsentCategories } from '../../models/core/warm-start/absent-categories.ts';
import { findSavedOption } from '../../models/core/warm-start/saved-options.ts';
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
  { classRules, model, request, typed }: DefaultsContext<unknown>,
  training: { readonly data: Samples; readonly options: ModelOptions },
  factor: number,
): ModelOptions | undefined {
  const rule = classRules?.scalePenalty ?? model.scalePenalty;
  const change = rule?.({ ...training, isWarmStart: request.from !== undefined }, factor);
  return typed.some((name) => change?.[name] !== undefined) ? undefined : change;
}

export const needsPenaltyTrial = (
  context: DefaultsContext<unknown>,
  data: Samples,
  options: ModelOptions,
): boolean => scalePenalty(context, { data, options }, 1) !== undefined;

/**
 * If the batch of a warm start lacks a category, a penalty that was tuned for the saved model is kept. The category's
 * weight stays as it is, so another penalty would put the refitted weights out of proportion to it.
 */
async function keepTunedPenalty<Read extends WithData>(
  context: DefaultsContext<Read>,
  setup: TrainingSetup<Read>,
  data: Samples,
): Promise<TrainingSetup<Read> | undefined> {
  const rule = { source: 'rule', by: 'penalty-warm-start' } as const;
  const { from } = context.request;
  const [name] = Object.keys(scalePenalty(context, { data, options: setup.options }, 1)!);
  const saved = from?.settings?.options[camelCase(name!)];
  if (saved?.by !== 'penalty' && saved?.by !== rule.by) return undefined;
  // A penalty is in the units of the scaled columns.
  if (findSavedOption(from!, 'standardize') !== setup.options['standardize']) return undefined;
  if ((await findAbsentCategories(context.session, data)).length === 0) return undefined;
  const options = { [name!]: Number(saved.value) };
  const note = msg`using the saved model's ${formatPenalty(options)}, because the batch lacks a category`;
  return applyChoice(setup, { ...rule, options, note });
}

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
  const kept = await keepTunedPenalty(context, setup, data);
  if (kept !== undefined) return kept;
  const score = createScorer(context, Int32Array.from(upTo(data.rows)), folds);
  const standings = await tunePenalty(context, score, { data, options });
  const gain = formatGain(standings);
  if (gain === undefined) return setup;
  const change = standings.best!.candidate;
  const note = msg`using ${formatPenalty(change)}: ${gain}`;
  return applyChoice(setup, { source: 'trial', by: 'penalty', options: change, note });
}
