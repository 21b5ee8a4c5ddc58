// `train --search`: finds the best hyperparameters, and continues the job as if they had been requested.
//
//   every host   reads all the data once, and runs the trials that rank 0 hands it
//   rank 0       trains the best candidate on all rows, as a single host would
import { runToCompletion } from '../../base/steps.ts';
import { downgradeName, upgradeRunName } from '../../base/compat/options.ts';
import { collective } from '../../base/collective.ts';
import { SystemError } from '../../base/errors.ts';
import { msg, type Message } from '../../base/message.ts';
import type { World } from '../../base/world.ts';
import type { Dataset } from '../../engine/dataset/dataset.ts';
import type { Arena } from '../../engine/memory/arena.ts';
import type { JobHost } from '../../engine/supervisor/host.ts';
import { createDivision } from '../../models/core/holdout/fold-model.ts';
import type { LooseModel, Model, TrainRequest } from '../../models/core/model.ts';
import { formatOptionFlags, type ScalarOptions } from '../../models/core/options/options.ts';
import { explainOrigin } from '../../models/core/prepare/origin.ts';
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
import { createCrossValidationSplits, createHoldoutSplit } from '../../models/splits/splitter.ts';
import { groupCopies } from '../../models/splits/copies.ts';
import { selectAttributes, type Split } from '../../models/splits/attributes.ts';
import { describeWinner } from '../resolve/collect-settings.ts';

export type SearchContext = {
  readonly job: TrainJob & { readonly search: SearchSpec };
  readonly model: LooseModel;
  readonly world: World;
  readonly hooks: JobHooks;
  readonly resumed: ResumeInfo | undefined;
  /** Reads all the data on this host alone. */
  load(job: TrainJob): Promise<LoadedTraining>;
  createRequest(loaded: LoadedTraining): TrainRequest<never>;
  train(loaded: LoadedTraining): Promise<TrainDone>;
};

/** The job with a candidate's values. --max-iter and --tol are fields of the job, unless the model has such options. */
function applyCandidate(
  job: TrainJob,
  model: Pick<Model<never>, 'options'>,
  candidate: ScalarOptions,
): TrainJob {
  const [options, limits] = [{ ...job.options }, { maxIter: job.maxIter, tol: job.tol }];
  for (const [name, value] of Object.entries(candidate)) {
    if (model.options.some((option) => option.name === name)) options[name] = value;
    else limits[upgradeRunName(name) === 'tol' ? 'tol' : 'maxIter'] = Number(value);
  }
  return { ...job, ...limits, options };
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

/** Stratifies samples by their labels. */
const divideData = (arena: Arena, data: Dataset) =>
  data.kind === 'samples' ? createSplitUnits(arena, data) : createDivision(arena, data);

/** The folds of the search. They leave out the rows of `--test N%`, so that its evaluation is not biased. */
function createFolds({ host, data, job }: LoadedTraining, folds: number): readonly Split[] {
  const facts = runToCompletion(groupCopies(divideData(host.arena, data).facts));
  const { randomState, heldBack } = job;
  const { share, gap } = heldBack ?? {};
  if (share === undefined)
    return runToCompletion(createCrossValidationSplits(facts, { folds, gap, randomState }));
  const { train: rows } = runToCompletion(createHoldoutSplit(facts, { share, gap, randomState }));
  const splits = runToCompletion(
    createCrossValidationSplits(selectAttributes(facts, rows), { folds, gap, randomState }),
  );
  return splits.map(({ train, holdout }) => {
    return { train: train.map((i) => rows[i]!), holdout: holdout.map((i) => rows[i]!) };
  });
}

function formatProgress(result: CandidateResult<ScalarOptions>, by: string | undefined): Message {
  const { params, metrics, folds, error } = result;
  if (error !== undefined) return msg`diverged  ${formatOptionFlags(params)}`;
  const metric = by ?? (choosePrimaryMetric(metrics) || Object.keys(metrics)[0]!);
  const score = `${metricName(metric)} ${formatMetric(metric, metrics[metric] ?? NaN)}`;
  const count = `${folds.length} ${folds.length === 1 ? 'fold' : 'folds'}`;
  return msg`${score} (${count})  ${formatOptionFlags(params)}`;
}

type Trial = { readonly candidate: ScalarOptions; readonly fold: number };

/** Only rank 0 gets the summary. */
async function searchLoaded(
  { job: { search }, world, createRequest }: SearchContext,
  loaded: LoadedTraining,
  {
    candidates,
    checkpoint,
  }: {
    readonly candidates: readonly ScalarOptions[];
    readonly checkpoint: SearchCheckpoint | undefined;
  },
): Promise<SearchSummary<ScalarOptions> | undefined> {
  const { job, host, hooks, data } = loaded;
  const session = { ...createSession(host, hooks, loaded.world), byWork: job.byWork };
  const splits = createFolds(loaded, search.folds);
  const lanes = openLanes(session, { job, data, trials: candidates.length * splits.length });
  // TypeScript cannot know that the data has the kind that the model reads.
  const model = loaded.model as unknown as Model<Dataset>;
  // Implicit feedback has no ratings whose errors could be compared.
  const isImplicit =
    data.kind === 'ratings' &&
    ((job.options['implicit'] ?? data.areEvents) === true || data.minimum === data.maximum);
  const { by = isImplicit ? 'ndcg10' : undefined } = search;
  const run = ({ candidate, fold }: Trial, lane: number, signal: AbortSignal) =>
    lanes.run(lane, async (laneSession) => {
      const request = createRequest({ ...loaded, job: applyCandidate(job, model, candidate) });
      const take = (rows: ArrayLike<number>) =>
        runToCompletion(createDivision(laneSession.host.arena, data).take(rows));
      const split = { ...splits[fold]!, take };
      return (await runTrial({ ...laneSession, signal }, { model, request }, split)).metrics;
    });
  const coordinate = (pool: LanePool<Trial, TrialResult>) =>
    tune(candidates, {
      ...search,
      folds: splits.length,
      by,
      byOption: msg`--scoring`,
      lanes: pool.count,
      resume: checkpoint?.resume,
      onState: checkpoint?.save,
      runTrial: (candidate, fold, lane) => pool.run({ candidate, fold }, lane),
      onResult(result) {
        const isDone = result.error !== undefined || result.folds.length === splits.length;
        if (isDone || search.method === 'halving') session.say?.(formatProgress(result, by));
      },
    });
  try {
    return await poolLanes(world, { count: lanes.count, run, signal: hooks.signal }, coordinate);
  } finally {
    await lanes.close();
  }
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
  const [loaded, checkpoint] = await collective(world, 'search data', async () => {
    const read = await workAlone(() =>
      load({ ...applyCandidate(job, model, candidates[0]!), reading }),
    );
    return [
      read,
      world.rank === 0 && context.resumed ? await openSearchCheckpoint(context, read) : undefined,
    ] as const;
  });
  let isComplete = false;
  try {
    const summary = await workAlone(() =>
      searchLoaded(context, loaded, { candidates, checkpoint }),
    );
    const refit = async (): Promise<TrainDone> => {
      // The shares of the time would describe the refit alone.
      const { timeShares: _, ...done } = await train({
        ...loaded,
        job: applyCandidate(loaded.job, model, summary!.bestParams),
        sources: {
          ...loaded.sources,
          resolved: {
            ...loaded.sources.resolved,
            ...describeWinner('search', summary!.bestParams),
          },
        },
      });
      return { ...done, search: summary! };
    };
    const done = await (world.size === 1 ? refit() : runOnRankZero(host, { world, hooks }, refit));
    isComplete = done.stoppedEarly === undefined;
    return done;
  } finally {
    await checkpoint?.end(isComplete);
  }
}
