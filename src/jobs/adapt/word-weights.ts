// Switches the words of text columns to tf-idf weights if that predicts held-out rows better than plain counts.
import { limits } from '../../base/limits.ts';
import { msg } from '../../base/message.ts';
import type { Dataset, Samples } from '../../engine/dataset/dataset.ts';
import { formatCount } from '../../models/metrics/format.ts';
import { choosePrimaryMetric, signedScore } from '../../models/metrics/compare.ts';
import { weightOf } from '../../models/core/prepare/sample-weights.ts';
import { pickSampleRows } from '../../models/core/holdout/row-sample.ts';
import { takeSamples } from '../../models/core/holdout/subset.ts';
import type { DefaultsContext, TrainingSetup } from './data-defaults-types.ts';
import { measureHoldout } from '../evaluate/holdout.ts';
import type { Model } from '../../models/core/model.ts';
import type { ModelOptions } from '../../models/core/options/options.ts';

/** Range of row counts for the trial. Fewer rows tell too little; more take too long to read a second time. */
const [rowsMin, rowsMax] = [200, 50_000];
/** Maximum number of rows in a trial. */
const trialRowsMax = 4000;
/** Loose stopping rules for a trial: predictions settle long before the objective converges. */
const looseStopping = { tolerance: 0.01, passes: 40 };
/**
 * The penalty for tf-idf, as λ × rows. It is weak because tf-idf values are small and need large weights. On held-out
 * posts of 20 Newsgroups, 0.01 gave a lower log loss than the λ used for counts.
 */
const penalty = 0.01;
/** Options by which the user sets a penalty. */
const penalties = ['lambda-ratio', 'path'];

type WithData = { readonly data: Dataset };

const hasPenalty = ({ typed }: DefaultsContext<unknown>) =>
  penalties.some((name) => typed.includes(name));

/** True if the options do not fix the word weighting, and a single host can try both counts and tf-idf. */
function canTryTfIdf(
  context: DefaultsContext<unknown>,
  { table }: TrainingSetup<unknown>,
  data: Dataset,
): data is Samples {
  const { alike, session, request, hasCheckpoint = false } = context;
  if (!alike || session.world.size > 1 || data.kind !== 'samples') return false;
  const isDecided =
    (table?.tfIdf ?? data.targets ?? request.from) !== undefined ||
    hasCheckpoint ||
    hasPenalty(context);
  const hasWords = data.schema?.features.some(({ kind }) => kind === 'words') === true;
  const isRead = data.spill === undefined && data.labels !== 'number' && data.labels !== 'none';
  return !isDecided && hasWords && isRead && data.rows >= rowsMin && data.rows <= rowsMax;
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
  const { session, request } = context;
  const { data } = counts.read;
  if (!canTryTfIdf(context, counts, data))
    return { ...counts, options: keepPenalty(context, counts) };
  const { arena } = session.host;
  const count = Math.min(data.rows, trialRowsMax);
  const rows = pickSampleRows(arena, data, count);
  const split = {
    asked: false,
    isTuning: true as const,
    ...(count < limits.crossValidationRows ? { folds: 3 } : { share: 0.2 }),
  };
  const evaluate = async ({ options, read }: TrainingSetup<Read>) => {
    const mark = arena.mark();
    const sample = takeSamples(arena, read.data as Samples, rows);
    const { metrics } = await measureHoldout(session, {
      model: context.model as unknown as Model<Samples>,
      request: { ...request, ...looseStopping, options, data: sample },
      how: split,
    });
    arena.release(mark);
    return metrics;
  };
  const countMetrics = await evaluate(counts);
  const mark = arena.mark();
  const settings = {
    table: { ...counts.table, tfIdf: true },
    options: { ...counts.options, lambda: penalty / weightOf(data) },
  };
  const tfIdf = { ...settings, read: await context.reload(settings) };
  const tfIdfMetrics = await evaluate(tfIdf);
  const metric = choosePrimaryMetric(countMetrics);
  if (!(signedScore(tfIdfMetrics, metric) > signedScore(countMetrics, metric))) {
    arena.release(mark);
    return counts;
  }
  const [now, before] = [tfIdfMetrics, countMetrics].map((metrics) =>
    (metrics[metric] ?? 0).toFixed(3),
  );
  const rule = `using TF-IDF weighting: ${metric} ${now} instead of ${before}`;
  const note = msg`${rule} in a trial on ${formatCount(count)} rows; --no-tf-idf disables it`;
  return { ...tfIdf, note };
}
