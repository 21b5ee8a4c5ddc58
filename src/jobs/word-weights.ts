// Switches the words of text columns to tf-idf weights if that predicts held-out rows better than plain counts.
import { limits } from '../base/limits.ts';
import type { Dataset, Samples } from '../engine/dataset/dataset.ts';
import type { World } from '../base/world.ts';
import { formatCount } from '../models/metrics/format.ts';
import { choosePrimaryMetric, signedScore } from '../models/metrics/compare.ts';
import { weightOf } from '../models/core/sample-weights.ts';
import { pickSampleRows } from '../models/core/row-sample.ts';
import { takeSamples } from '../models/core/subset.ts';
import type { JobHost } from '../engine/supervisor/host.ts';
import { measureHoldout } from './holdout.ts';
import { createSession } from './job-host.ts';
import type { JobHooks, TrainJob } from './job.ts';
import { readTrainingData, type TrainingData } from './training-data.ts';
import type { WarmStartModel } from './saved-model.ts';
import type { LooseModel } from '../models/core/model.ts';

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
const penalties = ['lambdaRatio', 'path'];

type Trial = Parameters<typeof measureHoldout<Samples>>[1];

type WeightingContext = {
  readonly job: TrainJob;
  readonly hooks: JobHooks;
  readonly world: World;
  readonly model: LooseModel;
  readonly from: WarmStartModel | undefined;
  /** The model and request for a training on `data`. */
  createTrial(job: TrainJob, data: Samples): Omit<Trial, 'how'>;
};

/** True if the options do not fix the word weighting, and a single host can try both counts and tf-idf. */
function canTryTfIdf({ job, world }: WeightingContext, data: Dataset): data is Samples {
  if (job.alike !== true || world.size > 1 || data.kind !== 'samples') return false;
  const { input, typed = [], warmStart, checkpoint } = job;
  const isDecided =
    (input.table?.tfIdf ?? data.targets) !== undefined ||
    (warmStart ?? checkpoint) !== undefined ||
    penalties.some((name) => typed.includes(name));
  const hasWords = data.schema?.features.some(({ kind }) => kind === 'words') === true;
  const isRead = data.spill === undefined && data.labels !== 'number' && data.labels !== 'none';
  return !isDecided && hasWords && isRead && data.rows >= rowsMin && data.rows <= rowsMax;
}

/** A warm start keeps the model's tf-idf weights, and with them its penalty, unless the options set another one. */
function keepPenalty({ job, from }: WeightingContext, data: Dataset): TrainJob {
  const lambda = from?.options['lambda'];
  if (typeof lambda !== 'number' || job.alike !== true || data.kind !== 'samples') return job;
  const isTfIdf = data.schema?.features.some((feature) => 'rarity' in feature) === true;
  if (!isTfIdf || penalties.some((name) => job.typed?.includes(name) === true)) return job;
  return { ...job, options: { ...job.options, lambda } };
}

/** Returns the job and its data, switched to tf-idf if a trial shows that this is better. */
export async function chooseWordWeighting(
  host: JobHost,
  context: WeightingContext,
  read: TrainingData,
): Promise<{ readonly job: TrainJob; readonly read: TrainingData }> {
  const { job, hooks, world, model, createTrial } = context;
  const { data } = read;
  if (!canTryTfIdf(context, data)) return { job: keepPenalty(context, data), read };
  const { arena } = host;
  const count = Math.min(data.rows, trialRowsMax);
  const rows = pickSampleRows(arena, data, count);
  const split = {
    asked: false,
    ...(count < limits.crossValidationRows ? { folds: 3 } : { share: 0.2 }),
  };
  const evaluate = async (trialJob: TrainJob, all: Samples) => {
    const mark = arena.mark();
    const trial = createTrial({ ...trialJob, ...looseStopping }, takeSamples(arena, all, rows));
    const { metrics } = await measureHoldout(createSession(host, hooks, world), {
      ...trial,
      how: split,
    });
    arena.release(mark);
    return metrics;
  };
  const countMetrics = await evaluate(job, data);
  const mark = arena.mark();
  const table = { ...job.input.table, tfIdf: true };
  const options = { ...job.options, lambda: penalty / weightOf(data) };
  const tfIdfJob: TrainJob = { ...job, options, input: { ...job.input, table } };
  const quiet = { ...hooks, onEvent: () => undefined };
  const reloaded = await readTrainingData(host, model, { job: tfIdfJob, hooks: quiet, world });
  const tfIdfMetrics = await evaluate(tfIdfJob, reloaded.data as Samples);
  const metric = choosePrimaryMetric(countMetrics);
  if (!(signedScore(tfIdfMetrics, metric) > signedScore(countMetrics, metric))) {
    arena.release(mark);
    return { job, read };
  }
  const [now, before] = [tfIdfMetrics, countMetrics].map((metrics) =>
    (metrics[metric] ?? 0).toFixed(3),
  );
  const rule = `words count by their rarity (tf-idf): ${metric} ${now} instead of ${before}`;
  const text = `${rule} in a trial on ${formatCount(count)} rows; --no-tf-idf counts all alike`;
  hooks.onEvent({ kind: 'facts', text });
  return { job: tfIdfJob, read: reloaded };
}
