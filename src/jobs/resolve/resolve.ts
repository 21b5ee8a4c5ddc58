// The stage of a fit between reading and training: settles the model and the options that depend on the data. Files and
// a program's data take this same way, so that a table gives one model from any source.
import type { Samples } from '../../engine/dataset/dataset.ts';
import type { Choice, Chooser } from '../../models/auto/model.ts';
import { applyCountPlan, planCounts } from '../../models/core/holdout/divide-counts.ts';
import type { TestSplits } from '../../models/core/holdout/nested-choice.ts';
import type { Model, TrialReport } from '../../models/core/model.ts';
import { listDefaults } from '../../models/core/options/options.ts';
import type { Checkpoint } from '../checkpoint/checkpoint.ts';
import type { TrialSite } from '../search/auto-trials.ts';
import { listUnusedWarnings } from '../options/unused-warnings.ts';
import type { Trainable } from '../read/training-data.ts';
import type { DefaultsContext, TrainingSetup } from './data-defaults-types.ts';
import { findLeakageWarnings } from './leakage.ts';
import type { WithData } from './scorer.ts';
import type { Message } from '../../base/message.ts';
import { describeWinner } from './collect-settings.ts';
import { listReplayWarnings, type ReplaySource } from './replay.ts';
import { keepSavedOptions } from './warm-start.ts';
import { runCooperatively } from '../../base/run-cooperatively.ts';

export type ResolveContext<Read> = Omit<DefaultsContext<Read>, 'model' | 'reload'> & {
  readonly model: Trainable | Chooser;
  /** Absent for data that is used as it is, such as a program's matrix. */
  readonly reload?: DefaultsContext<Read>['reload'] | undefined;
  /** For `auto`: reads the data again for a model that takes categories and missing cells as they are, or needs all rows. */
  readCoded?(model: Model<Samples>, table: TrainingSetup<Read>['table']): Promise<Read>;
  /** For `auto`: the splits of the evaluation that follows it. */
  reserveTestRows?(data: Samples): Promise<TestSplits>;
  /** For `auto`: where its trials run. */
  readonly trialSite: Omit<TrialSite, 'checkpoint'>;
  /** For `auto`: opens the checkpoint of its trials, which is that of the final training too. */
  openCheckpoint?(setup: TrainingSetup<Read>): Promise<Checkpoint | undefined>;
  warnOfUnused(text: Message): void;
  /** The call has validation rows, in place of the file that the option `validation` names. */
  readonly hasValidationRows?: boolean;
  /** In a replay: what the other model was trained on. */
  readonly template?: ReplaySource['template'] | undefined;
};

/** `chosen`: set if `auto` has selected the model. `checkpoint`: set if it has opened one. */
export type ResolvedTraining<Read> = TrainingSetup<Read> & {
  readonly model: Trainable;
  readonly chosen?: Choice;
  readonly checkpoint?: Checkpoint | undefined;
  readonly trials: readonly TrialReport[];
};

async function warnOfInput<Read extends WithData>(
  context: ResolveContext<Read>,
  { options: own, read }: TrainingSetup<Read>,
): Promise<void> {
  const { session, model, sources, request, template, warnOfUnused } = context;
  const options = context.hasValidationRows ? { ...own, validation: 'rows' } : own;
  // TypeScript cannot know that the data has the kind that the model reads.
  const usage = { sources, options, data: read.data as Samples, ...request.policy };
  listUnusedWarnings(model, usage).forEach((text) => warnOfUnused(text));
  if (template) listReplayWarnings(template, read.data).forEach((text) => session.warn(text));
  if (session.world.size > 1) return;
  const leaks = findLeakageWarnings(session.host.arena, read.data);
  (await runCooperatively(leaks, session.signal)).forEach((text) => session.warn(text));
}

/** The columns, their scaling, the penalty and the word weighting, as far as the model has rules or trials for them. */
async function resolveDataDefaults<Read extends WithData>(
  context: DefaultsContext<Read>,
  initial: TrainingSetup<Read>,
): Promise<TrainingSetup<Read>> {
  const { columnJudge, scalePenalty, weighsWords } = context.model;
  if ((columnJudge ?? scalePenalty ?? weighsWords) !== undefined)
    return (await import('./run-trials.ts')).runTrials(context, initial);
  if (initial.options['standardize'] !== false) return initial;
  return (await import('./standardize.ts')).withScaling(context, initial);
}

/** Data that is used as it is has no trials, and one rule. */
async function resolveMatrixDefaults<Read extends WithData>(
  context: ResolveContext<Read>,
  initial: TrainingSetup<Read>,
): Promise<TrainingSetup<Read>> {
  const { scalePenalty, hasRelativePenalty }: DefaultsContext<Read>['model'] = context.model;
  if (!(scalePenalty ?? hasRelativePenalty) || initial.options['standardize'] !== false)
    return initial;
  return (await import('./standardize.ts')).withMatrixScaling(context, initial);
}

/** Picks the model that suits the data best, and continues as if it had been requested. */
async function selectModel<Read extends WithData>(
  { session, request, readCoded, trialSite, openCheckpoint, reserveTestRows }: ResolveContext<Read>,
  { choose }: Chooser,
  setup: TrainingSetup<Read>,
): Promise<Omit<ResolvedTraining<Read>, 'trials'>> {
  const given = { ...request, options: setup.options, data: setup.read.data as Samples };
  const plan = await planCounts(session, given);
  const data = await applyCountPlan(session, { model: {}, request: given }, plan);
  const divided = new Map([[setup.read, Promise.resolve(data)]]);
  const readings = new Map<string, Promise<Read>>();
  const readFor = (model: Model<Samples>) => {
    const isCoded = model.coded === true && data.schema !== undefined;
    const isGathered = model.whole === true && session.world.size > 1;
    if (!(isCoded || isGathered) || !readCoded) return setup.read;
    const form = `${isCoded} ${isGathered}`;
    if (!readings.has(form)) readings.set(form, readCoded(model, setup.table));
    return readings.get(form)!;
  };
  const rowsFor = async (model: Model<Samples>) => {
    const read = await readFor(model);
    const own = { ...given, data: read.data as Samples, options: listDefaults(model.options) };
    if (!divided.has(read))
      divided.set(read, applyCountPlan(session, { model, request: own }, plan));
    return divided.get(read)!;
  };
  const { createTrialRunner } = await import('../search/auto-trials.ts');
  const testSplits = (await reserveTestRows?.(data)) ?? { splits: [], choosesOnAllRows: true };
  const checkpoint = await openCheckpoint?.(setup);
  const chosen = await choose(session, {
    ...request,
    data,
    options: setup.options,
    testSplits,
    rowsFor,
    runTrials: createTrialRunner(session, { ...trialSite, checkpoint }),
  }).catch(async (thrown: unknown) => {
    await checkpoint?.suspend();
    throw thrown;
  });
  const { model } = chosen;
  const isWhole = plan !== undefined && chosen.data.rows === data.rows;
  const options = { ...listDefaults(model.options), ...chosen.options };
  return {
    ...setup,
    model,
    options,
    chosen,
    checkpoint,
    settings: { ...setup.settings, ...describeWinner('auto', chosen.options) },
    // The winner divides the counts of all rows itself.
    read: { ...(await readFor(model)), ...(!isWhole && { data: chosen.data }) },
  };
}

export async function resolveTraining<Read extends WithData>(
  outer: ResolveContext<Read>,
  initial: TrainingSetup<Read>,
): Promise<ResolvedTraining<Read>> {
  const trials: TrialReport[] = [];
  const onTrial = (trial: TrialReport) => void trials.push(trial);
  const context = { ...outer, session: { ...outer.session, onTrial } };
  const { model, reload } = context;
  await warnOfInput(context, initial);
  const setup = reload
    ? await resolveDataDefaults({ ...context, reload }, initial)
    : await resolveMatrixDefaults(context, initial);
  const chosen =
    'choose' in model
      ? await selectModel(context, model, setup)
      : { ...keepSavedOptions({ ...context, model }, setup), model };
  return { ...chosen, trials };
}
