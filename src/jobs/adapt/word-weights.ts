// Switches the words of text columns to tf-idf weights if that predicts held-out rows better than plain counts.
import { msg } from '../../base/message.ts';
import type { Dataset, Samples } from '../../engine/dataset/dataset.ts';
import { weightOf } from '../../models/core/prepare/sample-weights.ts';
import { pickSampleRows } from '../../models/core/holdout/row-sample.ts';
import type { DefaultsContext, TrainingSetup } from './data-defaults-types.ts';
import type { ModelOptions } from '../../models/core/options/options.ts';
import {
  canRunTrial,
  createTrial,
  formatGain,
  measureGain,
  unlessRefused,
  type WithData,
} from './trial.ts';

/** Range of row counts for the trial. Fewer rows tell too little; more take too long to read a second time. */
const [rowsMin, rowsMax] = [200, 50_000];
/** Maximum number of rows in a trial. */
const trialRowsMax = 4000;
/**
 * The penalty for tf-idf, as λ × rows. It is weak because tf-idf values are small and need large weights. On held-out
 * posts of 20 Newsgroups, 0.01 gave a lower log loss than the λ used for counts.
 */
const penalty = 0.01;
/** Options by which the user sets a penalty. */
const penalties = ['lambda-ratio', 'path'];

const hasPenalty = ({ typed }: DefaultsContext<unknown>) =>
  penalties.some((name) => typed.includes(name));

/** True if the options do not fix the word weighting, and a single host can try both counts and tf-idf. */
function canTryTfIdf(
  context: DefaultsContext<unknown>,
  { table }: TrainingSetup<unknown>,
  data: Dataset,
): data is Samples {
  if (!context.alike || !canRunTrial(context, data)) return false;
  const isDecided = (table?.tfIdf ?? context.request.from) !== undefined || hasPenalty(context);
  const hasWords = data.schema!.features.some(({ kind }) => kind === 'words');
  return !isDecided && hasWords && data.rows >= rowsMin && data.rows <= rowsMax;
}

/** A warm start keeps the model's tf-idf weights, and with them its penalty, unless the options set another one. */
function keepPenalty(
  context: DefaultsContext<unknown>,
  { options, read: { data } }: TrainingSetup<WithData>,
): ModelOptions {
  const lambda = context.request.from?.options?.['lambda'];
  if (typeof lambda !== 'number' || !context.alike || data.kind !== 'samples') return options;
  const isTfIdf = data.schema?.features.some((feature) => 'rarity' in feature) === true;
  return isTfIdf && !hasPenalty(context) ? { ...options, lambda } : options;
}

/** Returns the settings and the data, switched to tf-idf if a trial shows that this is better. */
export async function chooseWordWeighting<Read extends WithData>(
  context: DefaultsContext<Read>,
  counts: TrainingSetup<Read>,
): Promise<TrainingSetup<Read>> {
  const { data } = counts.read;
  if (!canTryTfIdf(context, counts, data))
    return { ...counts, options: keepPenalty(context, counts) };
  const { arena } = context.session.host;
  const rows = pickSampleRows(arena, data, Math.min(data.rows, trialRowsMax));
  const measure = createTrial(context, rows, 3);
  const before = await measure(data, counts.options);
  const mark = arena.mark();
  const settings = {
    table: { ...counts.table, tfIdf: true },
    options: { ...counts.options, lambda: penalty / weightOf(data) },
  };
  const read = before && (await unlessRefused(context.reload(settings)));
  const after = read && (await measure(read.data as Samples, settings.options));
  if (after === undefined || !(measureGain(after, before!) > 0)) {
    arena.release(mark);
    return counts;
  }
  const note = msg`using TF-IDF weighting with its own regularization: ${formatGain(after, before!)}; --no-tf-idf disables it`;
  return { ...settings, read: read!, notes: [...(counts.notes ?? []), note] };
}
