// Tunes the default penalty of a table with few rows per column on held-out rows.
import { upTo } from '../../base/lists.ts';
import { msg } from '../../base/message.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import { formatOptionFlags, type ModelOptions } from '../../models/core/options/options.ts';
import type { DefaultsContext, TrainingSetup } from './data-defaults-types.ts';
import {
  canRunTrial,
  createTrial,
  formatGain,
  measureGain,
  type Losses,
  type Trial,
  type WithData,
} from './trial.ts';

/**
 * The penalty is multiplied by this factor while the loss falls. A weaker one is not tried: duplicate rows and separable
 * classes would always favour it.
 */
const [stepFactor, maxSteps] = [4, 10];
/** The steps are too coarse to gain from more. */
const folds = 3;

/** The losses of the default options, and the best change of them. Undefined if the model refuses the data. */
export async function tunePenalty(
  context: DefaultsContext<unknown>,
  measure: Trial,
  { data, options }: { readonly data: Samples; readonly options: ModelOptions },
) {
  const losses = await measure(data, options);
  if (losses === undefined) return undefined;
  let best: { readonly change: ModelOptions; readonly losses: Losses } | undefined;
  for (let step = 1; step <= maxSteps; step++) {
    const change = scalePenalty(context, { data, options }, stepFactor ** step);
    const tried = change && (await measure(data, { ...options, ...change }));
    if (tried === undefined) break;
    const gain = measureGain(tried, best?.losses ?? losses);
    if (gain > 0) best = { change: change!, losses: tried };
    // An error rate is too noisy to stop at its first rise.
    else if (!(gain > -1)) break;
  }
  return { losses, best };
}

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

export async function choosePenalty<Read extends WithData>(
  context: DefaultsContext<Read>,
  setup: TrainingSetup<Read>,
): Promise<TrainingSetup<Read>> {
  const {
    options,
    notes = [],
    read: { data },
  } = setup;
  if (!canRunTrial(context, data) || !needsPenaltyTrial(context, data, options)) return setup;
  const trial = createTrial(context, Int32Array.from(upTo(data.rows)), folds);
  const { losses, best } = (await tunePenalty(context, trial, { data, options })) ?? {};
  if (best === undefined) return setup;
  const rounded = Object.entries(best.change).map(
    ([name, value]) => [name, Number(Number(value).toPrecision(3))] as const,
  );
  const note = msg`using ${formatOptionFlags(Object.fromEntries(rounded))}: ${formatGain(best.losses, losses!)}`;
  return { ...setup, options: { ...options, ...best.change }, notes: [...notes, note] };
}
