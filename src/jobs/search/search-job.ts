// `train --search`: finds the best hyperparameters, and continues the job as if they had been requested.
//
//   every host   reads all the data once, and runs the trials that rank 0 hands it
//   rank 0       trains the best candidate on all rows, as a single host would
//
// The rows that will test a winner take no part in its search (models/core/holdout/nested-choice.ts).
import { runToCompletion } from '../../base/steps.ts';
import { downgradeName } from '../../base/stored-names/options.ts';
import { collective } from '../../base/collective.ts';
import { SystemError } from '../../base/errors.ts';
import { msg, type Message } from '../../base/message.ts';
import type { World } from '../../base/world.ts';
import type { Dataset, Samples } from '../../engine/dataset/dataset.ts';
import type { JobHost } from '../../engine/supervisor/host.ts';
import { divideCounts } from '../../models/core/holdout/divide-counts.ts';
import { createDivision } from '../../models/core/holdout/fold-model.ts';
import type { LooseModel, Model, Session } from '../../models/core/model.ts';
import { formatOptionFlags, type ScalarOptions } from '../../models/core/options/options.ts';
import { explainOrigin } from '../../models/core/prepare/origin.ts';
import {
  chooseForSplits,
  type ChoiceScope,
  type ChosenFold,
  type TestSplits,
} from '../../models/core/holdout/nested-choice.ts';
import { reserveTestRows } from '../evaluate/holdout-evaluation.ts';
import { listIndices } from '../../base/lists.ts';
import { createSplitUnits } from '../../models/core/holdout/subset.ts';
import { listSearchCandidates } from '../../models/search/space.ts';
import { runTrial } from '../../models/search/trial.ts';
import {
  tune,
  type CandidateResult,
  type SearchSummary,
  type TrialResult,
} from '../../models/search/tune.ts';
import { choosePrimaryMetric } from '../../models/metrics/compare.ts';
import { formatMetric } from '../../base/format.ts';
import { metricName } from '../../models/metrics/progress.ts';
import { createSession } from '../host/job-host.ts';
import type { JobHooks, TrainDone, TrainJob } from '../job.ts';
import { runOnRankZero } from '../host/rank-zero.ts';
import type { LoadedTraining } from '../save/train-result.ts';
import { selectTableOptions } from '../read/training-data.ts';
import type { ResumeInfo } from '../checkpoint/checkpoint.ts';
import { openSearchCheckpoint, type SearchCheckpoint } from '#node/jobs/search/checkpoint';
import { poolLanes, type LanePool } from './lane-pool.ts';
import { openLanes } from './lanes.ts';
import type { SearchSpec } from './spec.ts';
import {
  createCrossValidationSplits,
  createFeasibleSplits,
  splitWithin,
} from '../../models/splits/splitter.ts';
import type { Split } from '../../models/splits/attributes.ts';
import { describeWinner } from '../resolve/collect-settings.ts';
import { createTrainingRequest } from '../prepare/resolve-context.ts';

export type SearchContext = {
  readonly job: TrainJob & { readonly search: SearchSpec };
  readonly model: LooseModel;
  readonly world: World;
  readonly hooks: JobHooks;
  readonly resumed: ResumeInfo | undefined;
  /** Reads all the data on this host alone. */
  load(job: TrainJob): Promise<LoadedTraining>;
  train(loaded: LoadedTraining): Promise<TrainDone>;
};

const createRequest = ({ data, validation, ...loaded }: LoadedTraining) =>
  createTrainingRequest(loaded, { data, validation, test: undefined, from: undefined });

/** The job with a candidate's values. --max-iter and --tol are fields of the job, unless the model has such options. */
function applyCandidate(
  job: TrainJob,
  model: Pick<Model<never>, 'options'>,
  candidate: ScalarOptions,
): TrainJob {
  const [options, limits] = [{ ...job.options }, { maxIter: job.maxIter, tol: job.tol }];
  for (const [name, value] of Object.entries(candidate)) {
    if (model.options.some((option) => option.name === name)) options[name] = value;
    else limits[name === 'tol' ? 'tol' : 'maxIter'] = Number(value);
  }
  return { ...job, ...limits, options };
}

/** The launcher keeps the result in case rank 0 is lost after saving, so that must be complete. */
function addToCommit(hooks: JobHooks, more: Partial<TrainDone>): JobHooks {
  const { launcher } = hooks;
  if (launcher === undefined) return hooks;
  const requestCommit = (result: Partial<TrainDone>) =>
    launcher.requestCommit({ ...result, ...more });
  return { ...hooks, launcher: { ...launcher, requestCommit } };
}

/** @throws ERR_CONFIG for options that a search cannot honour */
function checkSearchJob({ job, model }: SearchContext, candidates: readonly ScalarOptions[]): void {
  const conflicts = { 'warm-start': job.warmStart, record: job.record };
  const [conflict] = Object.entries(conflicts).find(([, value]) => value !== undefined) ?? [];
  if (conflict !== undefined) {
    const remedy = 'search first, then train with the best values';
    throw new SystemError(
      'ERR_CONFIG',
      msg`--search cannot be combined with --${conflict}\n${remedy}`,
    );
  }
  const readings = candidates.map((candidate) => {
    const { options } = applyCandidate(job, model, candidate);
    return JSON.stringify([selectTableOptions(model, options), model.takesPairs?.(options)]);
  });
  const other = readings.findIndex((reading) => reading !== readings[0]);
  if (other < 0) return;
  const [one, two] = [0, other].map((index) => formatOptionFlags(candidates[index]!));
  const rule = msg`--search reads the data once, but ${one} and ${two} read it differently`;
  throw new SystemError('ERR_CONFIG', msg`${rule}\nset --task, or search them separately`);
}

/** Returns the folds of a search on some of the rows, which may have too few groups or times for all of them. */
function openFolds({ host: { arena }, data, job }: LoadedTraining, folds: number) {
  // Samples are stratified by their labels.
  const { facts } =
    data.kind === 'samples' ? createSplitUnits(arena, data) : createDivision(arena, data);
  const options = { folds, gap: job.holdout?.gap, randomState: job.randomState };
  const known = new Map<ChoiceScope['rows'], readonly Split[]>();
  known.set(undefined, runToCompletion(createCrossValidationSplits(facts, options)));
  return (rows: ChoiceScope['rows']): readonly Split[] => {
    if (!known.has(rows))
      known.set(
        rows,
        runToCompletion(splitWithin(facts, rows, (own) => createFeasibleSplits(own, options))),
      );
    return known.get(rows)!;
  };
}

function formatProgress(result: CandidateResult<ScalarOptions>, by: string | undefined): Message {
  const { params, metrics, folds, error } = result;
  if (error !== undefined) return msg`diverged  ${formatOptionFlags(params)}`;
  const metric = by ?? (choosePrimaryMetric(metrics) || Object.keys(metrics)[0]!);
  const score = `${metricName(metric)} ${formatMetric(metric, metrics[metric] ?? NaN)}`;
  const count = `${folds.length} ${folds.length === 1 ? 'fold' : 'folds'}`;
  return msg`${score} (${count})  ${formatOptionFlags(params)}`;
}

/** `split`: the one whose test rows take no part; −1 for none. */
type Trial = { readonly candidate: ScalarOptions; readonly split: number; readonly fold: number };

type Search = TestSplits & {
  readonly candidates: readonly ScalarOptions[];
  readonly checkpoint: SearchCheckpoint | undefined;
};

/** Only rank 0 gets the summaries. */
async function searchLoaded(
  { job: { search }, world }: SearchContext,
  loaded: LoadedTraining,
  { candidates, checkpoint, ...tests }: Search,
) {
  const { job, host, hooks, data } = loaded;
  const session = { ...createSession(host, hooks, loaded.world), byWork: job.byWork };
  const listFolds = openFolds(loaded, search.folds);
  const lanes = openLanes(session, { job, data, trials: candidates.length * search.folds });
  // TypeScript cannot know that the data has the kind that the model reads.
  const model = loaded.model as unknown as Model<Dataset>;
  // Implicit feedback has no ratings whose errors could be compared.
  const isImplicit =
    data.kind === 'ratings' &&
    ((job.options['implicit'] ?? data.areEvents) === true || data.minimum === data.maximum);
  const { by = isImplicit ? 'ndcg10' : undefined } = search;
  const run = ({ candidate, split, fold }: Trial, lane: number, signal: AbortSignal) =>
    lanes.run(lane, async (laneSession) => {
      const request = createRequest({ ...loaded, job: applyCandidate(job, model, candidate) });
      const take = (rows: ArrayLike<number>) =>
        runToCompletion(createDivision(laneSession.host.arena, data).take(rows));
      const own = { ...listFolds(tests.splits[split]?.train)[fold]!, take };
      return (await runTrial({ ...laneSession, signal }, { model, request }, own)).metrics;
    });
  let state = checkpoint?.resume;
  const choose = (
    pool: LanePool<Trial, TrialResult>,
    own: Session,
    { number, rows }: ChoiceScope,
  ) => {
    const split = tests.splits.findIndex(({ train }) => train === rows);
    const folds = listFolds(rows).length;
    return tune(candidates, {
      ...search,
      folds,
      by,
      byOption: msg`--scoring`,
      lanes: pool.count,
      resume: number === 0 ? state : state?.nested?.[number],
      onState(latest) {
        const nested = { ...state?.nested, ...(number > 0 && { [number]: latest }) };
        state = { ...(number === 0 ? latest : state!), nested };
        checkpoint?.save(state);
      },
      runTrial: (candidate, fold, lane) => pool.run({ candidate, split, fold }, lane),
      onResult(result) {
        const isDone = result.error !== undefined || result.folds.length === folds;
        if (isDone || search.method === 'halving') own.say?.(formatProgress(result, by));
      },
    });
  };
  try {
    return await poolLanes(world, { count: lanes.count, run, signal: hooks.signal }, (pool) =>
      chooseForSplits(session, tests, (own, scope) => choose(pool, own, scope)),
    );
  } finally {
    await lanes.close();
  }
}

/** The training with data that can be split. */
async function divideLoaded({ resumed }: SearchContext, loaded: LoadedTraining) {
  if (resumed?.upgrade.keepsCounts) return loaded;
  const { host, hooks, world, model } = loaded;
  const request = { ...createRequest(loaded), data: loaded.data };
  const { data } = await divideCounts(createSession(host, hooks, world), model, request);
  return { ...loaded, data };
}

/** The splits of the evaluation. */
async function reserveRows(
  { resumed }: SearchContext,
  loaded: LoadedTraining,
): Promise<TestSplits> {
  const { host, hooks, world, job, model } = loaded;
  const training = { model, request: createRequest(loaded) };
  return {
    splits: await reserveTestRows(createSession(host, hooks, world), job, training),
    choosesOnAllRows: resumed?.upgrade.choosesOnAllRows === true,
  };
}

/** Each split with its own winner. */
function listChosenFolds(
  loaded: LoadedTraining,
  {
    splits,
    winners,
  }: Pick<TestSplits, 'splits'> & { winners: readonly SearchSummary<ScalarOptions>[] },
) {
  const { host, job, model } = loaded;
  const { take: takeLoaded, facts } = createDivision(host.arena, loaded.data);
  // The refit of mf reorders its ratings.
  const mustCopy = loaded.data.kind === 'ratings' && splits.length > 0;
  const data = mustCopy ? runToCompletion(takeLoaded(listIndices(facts.rows))) : loaded.data;
  const take = (rows: Int32Array) => runToCompletion(createDivision(host.arena, data).take(rows));
  return splits.map((split, i) => {
    const changes = createRequest({
      ...loaded,
      job: applyCandidate(job, model, winners[i]!.bestParams),
    });
    // TypeScript cannot know that the data has the kind that the model reads.
    return { ...split, take, model, changes } as unknown as ChosenFold<Samples>;
  });
}

/** Runs a train job that has a search. All hosts of `world` must call this, and all get the result. */
export async function trainWithSearch(host: JobHost, context: SearchContext): Promise<TrainDone> {
  const { model, world, hooks, load, train } = context;
  // The checkpoint holds finished trials. No single training is saved, including the refit.
  const { checkpoint: _checkpoint, ...job } = context.job;
  const candidates = listSearchCandidates(job.search.space, {
    ...job.search,
    randomState: job.randomState,
    // A seed draws the candidates that it drew before options were renamed.
    toStreamName: (name) => downgradeName(job.model, name),
  });
  checkSearchJob(context, candidates);
  const needsOrigin = candidates
    .map((candidate) => explainOrigin(model, applyCandidate(job, model, candidate).options))
    .find((reason) => reason !== undefined);
  const takesMany = candidates.every((candidate) =>
    model.takesManyCategories?.(applyCandidate(job, model, candidate).options),
  );
  const reading = {
    ...job.reading,
    ...(needsOrigin && { needsOrigin }),
    ...(!takesMany && { manyCategories: false }),
  };
  const workAlone = <T>(body: () => Promise<T>) =>
    world.size === 1 ? body() : host.workAlone!(body);
  const [loaded, divided, tests, checkpoint] = await collective(world, 'search data', async () => {
    const read = await workAlone(() =>
      load({ ...applyCandidate(job, model, candidates[0]!), reading }),
    );
    const sliced = await workAlone(() => divideLoaded(context, read));
    return [
      read,
      sliced,
      await workAlone(() => reserveRows(context, sliced)),
      world.rank === 0 && context.resumed ? await openSearchCheckpoint(context, read) : undefined,
    ] as const;
  });
  let isComplete = false;
  try {
    const found = await workAlone(() =>
      searchLoaded(context, divided, { ...tests, candidates, checkpoint }),
    );
    const refit = async (): Promise<TrainDone> => {
      const { best: summary, winners } = found!;
      // The shares of the time would describe the refit alone.
      const { timeShares: _, ...done } = await train({
        ...loaded,
        allHooks: addToCommit(loaded.allHooks, { search: summary }),
        job: applyCandidate(loaded.job, model, summary.bestParams),
        chosenFolds: listChosenFolds(divided, { ...tests, winners }),
        sources: {
          ...loaded.sources,
          resolved: {
            ...loaded.sources.resolved,
            ...describeWinner('search', summary.bestParams),
          },
        },
      });
      return { ...done, search: summary };
    };
    const done = await (world.size === 1 ? refit() : runOnRankZero(host, { world, hooks }, refit));
    isComplete = done.stoppedEarly === undefined;
    return done;
  } finally {
    await checkpoint?.end(isComplete);
  }
}
