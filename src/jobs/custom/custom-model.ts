// Wraps a user's program as a model, so that it is trained, evaluated and saved like the built-in ones.
// The metrics of a short-form program come from its sums; for other programs, from the last progress report.
import { basename } from 'node:path';
import { SystemError, throwConfigError } from '../../base/errors.ts';
import { msg, type Message } from '../../base/message.ts';
import type { Dataset, Samples } from '../../engine/dataset/dataset.ts';
import { defaultPartitionCount } from '../../base/world.ts';
import { checkStableIndices } from '../../models/core/warm-start/extend-model.ts';
import { withSavedTables } from '../../models/custom/warm-start.ts';
import { datasetMetadata, idTensors } from '../../models/core/save/metadata.ts';
import { auditMetrics, type Model, type Session } from '../../models/core/model.ts';
import type { TrainedModel, TrainOutcome, TrainRequest } from '../../models/core/model.ts';
import {
  toOptionSpecs,
  type ModelOptions,
  type ScalarOptions,
} from '../../models/core/options/options.ts';
import { createCheckpointHooks } from '../../models/core/train/checkpoint-hooks.ts';
import { withDataPartitions } from '../../models/core/parallel/partition-count.ts';
import { reportAudit } from '../../models/core/train/run.ts';
import { isShardedModel } from '../../models/store/windows.ts';
import { getDeclaration } from '../../models/custom/declared.ts';
import { withFittingScorers, withFittingThreads } from '../../models/core/train/fit-threads.ts';
import { addShuffling } from '../../models/core/prepare/shuffling.ts';
import { isShortForm, defaultProgramName } from '../../models/custom/define.ts';
import { readOptions, toOptionTable } from '../../models/custom/options.ts';
import { hasProbabilities } from '../../models/custom/scorer.ts';
import { toTrainedTables } from '../../models/custom/row-list.ts';
import { describeRatings } from '../../models/custom/recommend.ts';
import type { AnyProgram } from '../../engine/program/program.ts';
import type { RunResult } from '../../engine/supervisor/host.ts';
import { runWithCheckpoints } from '../../engine/supervisor/checkpoint-barrier.ts';
import { runCooperatively } from '../../base/run-cooperatively.ts';
import {
  summarizeRun,
  evaluateProgram,
  computeLoss,
  createProgramRecommender,
  predictWithProgram,
  runProgramReader,
  type ProgramWithOrigin,
} from './custom-runs.ts';
import { checkTableFields } from '../../models/custom/unused-fields.ts';
import { addFeatureUses } from './custom-uses.ts';
import { warnAboutLabels, warnAboutRun, tablesToTensors } from './program-result.ts';
import { withDivergenceHint, withErrorLocation } from './program-errors.ts';

/** A loaded program, and likely mistakes in it. */
export type LoadedProgram = ProgramWithOrigin & {
  readonly input: Dataset['kind'];
  readonly warnings: readonly string[];
};

/** Initialises the program's tables from a trained model, if there is one. @throws ERR_CONFIG */
function applyWarmStart(
  { host }: Session,
  program: AnyProgram,
  { from, data }: TrainRequest<Dataset>,
): AnyProgram {
  if (from === undefined) return program;
  const unsaved = isShortForm(program) ? program.model.unsavedState : undefined;
  if (unsaved !== undefined)
    throwConfigError(msg`${unsaved}, which a model does not store\nremove --warm-start`);
  // A sampler would add its new assignments to the counts of the old ones.
  if (program.local !== undefined && program.canResetLocal !== true) {
    const rule = 'this program keeps state in ctx.local, which a model does not store';
    const remedy = 'if its tables do not depend on that state, give it canResetLocal: true';
    throwConfigError(msg`${rule}\nremove --warm-start; or, ${remedy}`);
  }
  checkStableIndices(from, data);
  return withSavedTables(program, toTrainedTables(host.arena, from.tensors));
}

/** A warm start copies rows by their numbers, which may mean something else with other metadata. @throws ERR_CONFIG */
function checkMetadata(data: Dataset, from: TrainedModel | undefined): void {
  const saved = from?.facts.programMetadata;
  if (saved === undefined || JSON.stringify(saved) === JSON.stringify((data as Samples).metadata))
    return;
  const rule =
    "prepare's metadata differs from that of the warm start, whose table rows would not match the data";
  throwConfigError(msg`${rule}\nlet prepare return the same metadata, or remove --warm-start`);
}

/** Fills in defaults if the program declares options; otherwise returns `values` unchanged. */
function resolveOptions({ program }: ProgramWithOrigin, values: ModelOptions): ModelOptions {
  const { options } = getDeclaration(program);
  return options === undefined ? values : readOptions(options, values as ScalarOptions);
}

type RunOutcome = Pick<TrainOutcome, 'objective' | 'converged' | 'nIter' | 'metrics' | 'stalled'>;

/** True if the program reads the files itself. */
const readsOwnFiles = (data: Dataset): data is Samples =>
  data.kind === 'samples' && data.files !== undefined;

/** Runs the program, and says how its training ended. */
async function runProgram(
  session: Session,
  custom: ProgramWithOrigin,
  { request, options }: { readonly request: TrainRequest<Dataset>; readonly options: ModelOptions },
): Promise<RunOutcome & { readonly run: RunResult }> {
  const { program, origin } = custom;
  const { policy, randomState, audit, tol } = request;
  const { maxIter = getDeclaration(program).maxIter } = request;
  const checkpointing = await createCheckpointHooks(session, program);
  const partitions = request.partitions ?? defaultPartitionCount(session.world);
  const data = readsOwnFiles(request.data)
    ? await runProgramReader(session, custom, {
        data: request.data,
        partitions,
        programOptions: options,
      })
    : request.data;
  checkMetadata(data, request.from);
  // Programs know the run's options by these names.
  const limits = { passes: maxIter, tolerance: tol };
  const setup = { data, seed: randomState, partitions, options: { ...options, ...limits } };
  const counted = await addFeatureUses(session, program, setup);
  let last: Readonly<Record<string, number>> = {};
  const run = await withDivergenceHint(request.options, () =>
    runWithCheckpoints(
      session,
      applyWarmStart(session, checkTableFields(counted), request),
      {
        program: origin.source,
        userKernels: origin.userKernels,
        canary: undefined,
        ...setup,
        policy,
        stalenessCap: request.stalenessCap,
        audit,
        ...checkpointing.request,
      },
      {
        ...checkpointing.hooks,
        signal: session.signal,
        onEvent(event, thread) {
          if (event.kind === 'progress') last = { ...last, ...event.values };
          session.onEvent(event, thread);
        },
        ...(isShortForm(program) &&
          program.model.once && {
            objective: (tables: RunResult['plan']['tables']) =>
              computeLoss(session, { program, origin }, { data, options }, tables),
          }),
      },
    ),
  );
  reportAudit(session, run);
  if (isShortForm(program)) return { ...summarizeRun(session, program, run), run };
  const { objective = NaN, ...metrics } = last;
  return { objective, metrics, converged: null, nIter: maxIter ?? 0, run };
}

/** The reason why --test cannot be scored; undefined if it can. */
function findUnscoredReason(
  { program }: ProgramWithOrigin,
  isSharded: boolean,
): Message | undefined {
  if (program.scorer === undefined) return msg`--test is not scored: the program has no predict`;
  return isSharded
    ? msg`--test is not scored: with cacheRows no host has all rows; use evaluate`
    : undefined;
}

/** Scores a test set. Pairs without ratings have only ranking metrics. */
async function testProgram(
  session: Session,
  custom: ProgramWithOrigin,
  { trained, data, test }: { trained: TrainedModel; data: Dataset; test: Dataset },
) {
  const errors = await evaluateProgram(session, custom, { trained, data: test });
  if (data.kind !== 'ratings' || test.kind !== 'ratings') return errors;
  const request = { data: test, seen: data, top: 10 };
  return {
    ...errors,
    ...(await createProgramRecommender(custom).ranking(session, trained, request)),
  };
}

async function train(
  session: Session,
  custom: ProgramWithOrigin,
  request: TrainRequest<Dataset>,
): Promise<TrainOutcome> {
  const { program, origin } = custom;
  const { data, test } = request;
  const options = resolveOptions(custom, request.options);
  warnAboutLabels(session, data, getDeclaration(program).labels);
  const isSharded = session.world.size > 1 && hasCachedTable(custom, data, request.options);
  const earlyReason = findUnscoredReason(custom, isSharded);
  if (test !== undefined && earlyReason !== undefined) session.warn(earlyReason);
  const { run, metrics, ...end } = await runProgram(session, custom, { request, options });
  const { metadata } = run.plan.data as Samples;
  await runCooperatively(warnAboutRun(session, run), session.signal);
  const tables = await runCooperatively(tablesToTensors(session, run), session.signal);
  const trained = {
    model: resolveName(custom),
    facts: {
      ...datasetMetadata(data),
      ...(data.kind === 'ratings' && (await describeRatings(session, data, request.from))),
      options,
      program: origin.path,
      programHash: origin.hash,
      ...(metadata !== undefined && { programMetadata: metadata }),
    },
    tensors: [...tables, ...(data.kind === 'ratings' ? idTensors(data) : [])],
  };
  // Checks again: a table's cacheRows may depend on rows that the program read during the run.
  const unscored = findUnscoredReason(custom, isShardedModel(trained));
  if (test !== undefined && unscored !== undefined && earlyReason === undefined)
    session.warn(unscored);
  const isTested = test !== undefined && unscored === undefined;
  const tested = isTested ? await testProgram(session, custom, { trained, data, test }) : {};
  return {
    trained,
    ...end,
    gap: null,
    tol: null,
    metrics: { ...metrics, ...auditMetrics(run), ...tested },
    clocks: run.clocks,
    stalenessHistogram: run.stalenessHistogram,
    policy: run.plan.policy,
    workers: run.plan.workers,
  };
}

/** The program's name, or its file's name. */
const resolveName = ({ program, origin }: ProgramWithOrigin) =>
  program.name === defaultProgramName ? basename(origin.path).replace(/\.\w+$/, '') : program.name;

/** Why a saved model of the program cannot predict. */
function findNoPredictReason({ program, origin }: ProgramWithOrigin, facts: TrainedModel['facts']) {
  if (program.scorer === undefined) {
    return `${origin.path} has no predict\nwrite predict: ({ w }, row) => row.dot(w[0])`;
  }
  if ('operatingPoint' in facts && !hasProbabilities(program)) {
    return `its decision threshold needs probabilities\nrestore probabilities: true in ${origin.path}`;
  }
  if ('programHash' in facts) return undefined;
  return `it was saved without its column schema\nretrain ${origin.path}`;
}

/** True if a table of the program has `cacheRows`, and so may be too large for one host. */
function hasCachedTable(custom: ProgramWithOrigin, data: Dataset, values: ModelOptions): boolean {
  const singleWorker = { workers: 1, hosts: [{ first: 0, last: 1 }], partitions: 1, seed: 1 };
  try {
    const tables = custom.program.tables({
      ...singleWorker,
      data,
      options: resolveOptions(custom, values),
    });
    return tables.some(({ cacheRows }) => cacheRows !== undefined);
  } catch {
    // The tables may depend on rows that the program has not read yet.
    return false;
  }
}

export function createProgramModel({ warnings, input, ...custom }: LoadedProgram): Model<Dataset> {
  const { program } = custom;
  const { labels, options, maxIter } = getDeclaration(program);
  if (hasProbabilities(program) && (labels ?? 'class') !== 'class') {
    const rule = `probabilities: true needs labels: 'class', got '${labels}'`;
    throw new SystemError('ERR_PROGRAM', `${rule}\nremove probabilities`);
  }
  const fit = withFittingThreads(train);
  const model: Model<Dataset> = {
    name: resolveName(custom),
    summary: `a custom algorithm, for ${input === 'corpus' ? 'documents' : input}`,
    input,
    needsOrigin: 'a custom algorithm receives the values unchanged',
    ...(labels !== undefined && { labels }),
    whole: program.sharded !== true || input === 'ratings',
    spreads: (data, values) => hasCachedTable(custom, data, values),
    skipsTest: (data, values, hosts) =>
      findUnscoredReason(custom, hosts > 1 && hasCachedTable(custom, data, values)) !== undefined,
    readsFiles: isShortForm(program) && program.model.loads,
    ...(isShortForm(program) && program.model.shuffle === true && { shuffles: () => true }),
    ...(isShortForm(program) &&
      program.model.countPartitions && { countPartitions: program.model.countPartitions }),
    options: toOptionSpecs(toOptionTable(options ?? {})),
    defaultMaxIter: maxIter ?? 1,
    ...(!hasProbabilities(program) && {
      noProbabilities: 'its program does not declare probabilities: true',
    }),
    noPredictions: (facts) => findNoPredictReason(custom, facts),
    train(session, request) {
      const unused = isShortForm(program) ? program.model.warnings : undefined;
      const [mistake] = [...warnings, ...(unused ?? [])];
      if (mistake !== undefined) throwConfigError(mistake);
      const partitioned = withDataPartitions(session, model, request);
      return withErrorLocation(custom.origin, () => fit(partitioned, custom, request));
    },
    evaluate: (session, trained, data) => evaluateProgram(session, custom, { trained, data }),
    predict: (session, trained, data, { probabilities }) =>
      predictWithProgram(session, custom, { trained, data, probabilities }),
    ...(input === 'ratings' && program.recommender && createProgramRecommender(custom)),
  };
  // A program may call its own kernels, and round their sums, block by block.
  return withFittingScorers(addShuffling(model, { keepsBlocks: true }));
}
