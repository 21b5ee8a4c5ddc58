// Switches the words of text columns to tf-idf weights if that predicts held-out rows better than plain counts.
import { limits } from '../base/limits.ts';
import type { Dataset, Samples } from '../engine/dataset/dataset.ts';
import type { World } from '../base/world.ts';
import { countText } from '../models/metrics/words.ts';
import { decisiveOf, worthOf } from '../models/metrics/worth.ts';
import { weightOf } from '../models/core/weighing.ts';
import { pickSampleRows } from '../models/core/row-sample.ts';
import { takeSamples } from '../models/core/subset.ts';
import type { JobHost } from '../engine/supervisor/host.ts';
import { measureTraining } from './held-back.ts';
import { openSession } from './housing.ts';
import type { JobHooks, TrainJob } from './job.ts';
import { readFor, type Read } from './reading.ts';
import type { FirstModel } from './saved-model.ts';
import type { LooseModel } from '../models/core/model.ts';

/** Range of row counts for the trial. Fewer rows tell too little; more take too long to read a second time. */
const [rowsMin, rowsMax] = [200, 50_000];
/** Maximum number of rows in a trial. */
const triedMax = 4000;
/** Loose stopping rules for a trial: predictions settle long before the objective converges. */
const rough = { tolerance: 0.01, passes: 40 };
/**
 * The penalty for tf-idf, as λ × rows. It is weak because tf-idf values are small and need large weights. On held-out
 * posts of 20 Newsgroups, 0.01 gave a lower log loss than the λ used for counts.
 */
const penalty = 0.01;
/** Options by which the user sets a penalty. */
const penalties = ['lambdaRatio', 'path'];

type Trial = Parameters<typeof measureTraining<Samples>>[1];

type Loading = {
  readonly job: TrainJob;
  readonly hooks: JobHooks;
  readonly world: World;
  readonly model: LooseModel;
  readonly from: FirstModel | undefined;
  /** The model and request for a training on `data`. */
  trialOf(job: TrainJob, data: Samples): Omit<Trial, 'how'>;
};

/** True if the options do not fix the word weighting, and a single host can try both counts and tf-idf. */
function isOpen({ job, world }: Loading, data: Dataset): data is Samples {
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
function keepPenalty({ job, from }: Loading, data: Dataset): TrainJob {
  const lambda = from?.options['lambda'];
  if (typeof lambda !== 'number' || job.alike !== true || data.kind !== 'samples') return job;
  const isTfIdf = data.schema?.features.some((feature) => 'rarity' in feature) === true;
  if (!isTfIdf || penalties.some((name) => job.typed?.includes(name) === true)) return job;
  return { ...job, options: { ...job.options, lambda } };
}

/** Returns the job and its data, switched to tf-idf if a trial shows that this is better. */
export async function withWeighedWords(
  host: JobHost,
  loading: Loading,
  read: Read,
): Promise<{ readonly job: TrainJob; readonly read: Read }> {
  const { job, hooks, world, model, trialOf } = loading;
  const { data } = read;
  if (!isOpen(loading, data)) return { job: keepPenalty(loading, data), read };
  const { arena } = host;
  const count = Math.min(data.rows, triedMax);
  const rows = pickSampleRows(arena, data, count);
  const how = { asked: false, ...(count < limits.crossedRows ? { folds: 3 } : { share: 0.2 }) };
  const judge = async (by: TrainJob, all: Samples) => {
    const mark = arena.mark();
    const trial = trialOf({ ...by, ...rough }, takeSamples(arena, all, rows));
    const { metrics } = await measureTraining(openSession(host, hooks, world), { ...trial, how });
    arena.release(mark);
    return metrics;
  };
  const plain = await judge(job, data);
  const mark = arena.mark();
  const table = { ...job.input.table, tfIdf: true };
  const options = { ...job.options, lambda: penalty / weightOf(data) };
  const weighed: TrainJob = { ...job, options, input: { ...job.input, table } };
  const quiet = { ...hooks, onEvent: () => undefined };
  const again = await readFor(host, model, { job: weighed, hooks: quiet, world });
  const rare = await judge(weighed, again.data as Samples);
  const by = decisiveOf(plain);
  if (!(worthOf(rare, by) > worthOf(plain, by))) {
    arena.release(mark);
    return { job, read };
  }
  const [now, before] = [rare, plain].map((metrics) => (metrics[by] ?? 0).toFixed(3));
  const rule = `words count by their rarity (tf-idf): ${by} ${now} instead of ${before}`;
  const text = `${rule} in a trial on ${countText(count)} rows; --no-tf-idf counts all alike`;
  hooks.onEvent({ kind: 'facts', text });
  return { job: weighed, read: again };
}
