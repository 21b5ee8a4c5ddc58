// Wraps a user's program as a model, so that it is trained, evaluated and saved like the built-in ones.
// The metrics of a short-form program come from its sums; for other programs, from the last progress report.
import { basename } from 'node:path';
import type { Dataset, Samples } from '../engine/dataset/dataset.ts';
import { partitionsFor } from '../base/world.ts';
import { checkPlaces } from '../models/core/extend-model.ts';
import { beginningWith } from '../models/store/first-rows.ts';
import { factsOf, idTensors } from '../models/core/facts.ts';
import { auditMetrics, type Model, type Session } from '../models/core/model.ts';
import type { TrainedModel, TrainOutcome, TrainRequest } from '../models/core/model.ts';
import { specsOf, type ModelOptions } from '../models/core/options.ts';
import { keepingOf } from '../models/core/keeping.ts';
import { isSpread } from '../models/store/windows.ts';
import { declaredBy } from '../models/custom/declared.ts';
import { addShuffling } from '../models/core/shuffling.ts';
import { isOwn, unnamed } from '../models/custom/define.ts';
import { readOptions, tableOf } from '../models/custom/options.ts';
import { tablesOf } from '../models/custom/scorer.ts';
import type { AnyProgram } from '../engine/program/program.ts';
import type { RunResult } from '../engine/supervisor/host.ts';
import { runWithRests } from '../engine/supervisor/rests.ts';
import { unhurried } from '../base/unhurried.ts';
import { endOf, evaluate, lossAt, predict, readRows, type Own } from './own-runs.ts';
import { remarkOnLabels, remarkOnRun, tellCause, tensorsOf } from './program-result.ts';

/** A loaded program, and likely mistakes in it. */
export type Opened = Own & {
  readonly input: Dataset['kind'];
  readonly remarks: readonly string[];
};

/** Initialises the program's tables from a trained model, if there is one. */
function goingOn(
  { host }: Session,
  program: AnyProgram,
  { from, data }: TrainRequest<Dataset>,
): AnyProgram {
  if (from === undefined) return program;
  checkPlaces(from, data);
  const tables = Object.entries(tablesOf(host.arena, from.tensors));
  const first = tables.map(([name, rows]) => [name, (row: number) => rows[row] ?? []] as const);
  return beginningWith(program, Object.fromEntries(first));
}

/** Fills in defaults if the program declares options; otherwise returns `given` unchanged. */
function optionsOf({ program }: Own, given: ModelOptions): ModelOptions {
  const { options } = declaredBy(program);
  return options === undefined ? given : readOptions(options, given);
}

type Trained = Pick<TrainOutcome, 'objective' | 'converged' | 'passes' | 'metrics' | 'stalled'>;

/** True if the program reads the files itself. */
const isReading = (data: Dataset): data is Samples =>
  data.kind === 'samples' && data.files !== undefined;

/** Runs the program, and says how its training ended. */
async function runOwn(
  session: Session,
  own: Own,
  { request, options }: { readonly request: TrainRequest<Dataset>; readonly options: ModelOptions },
): Promise<Trained & { readonly run: RunResult }> {
  const { program, origin } = own;
  const { policy, seed, audit, tolerance } = request;
  const { passes = declaredBy(program).passes } = request;
  const kept = await keepingOf(session, program);
  const partitions = request.partitions ?? partitionsFor(session.world);
  const data = isReading(request.data)
    ? await readRows(session, own, { data: request.data, partitions })
    : request.data;
  let last: Readonly<Record<string, number>> = {};
  const run = await tellCause(request.options, () =>
    runWithRests(
      session,
      goingOn(session, program, request),
      {
        program: origin.source,
        userKernels: origin.userKernels,
        canary: undefined,
        data,
        policy,
        seed,
        audit,
        partitions,
        options: { ...options, passes, tolerance },
        ...kept.request,
      },
      {
        ...kept.hooks,
        signal: session.signal,
        onEvent(event, thread) {
          if (event.kind === 'progress') last = { ...last, ...event.values };
          session.onEvent(event, thread);
        },
        ...(isOwn(program) && {
          objective: (tables: RunResult['plan']['tables']) =>
            lossAt(session, { program, origin }, { data, options }, tables),
        }),
      },
    ),
  );
  if (isOwn(program)) return { ...endOf(session, program, run), run };
  const { objective = NaN, ...metrics } = last;
  return { objective, metrics, converged: null, passes: passes ?? 0, run };
}

/** The reason why --test cannot be scored; undefined if it can. */
function whyUnscored({ program }: Own, isShared: boolean): string | undefined {
  if (program.scorer === undefined) return '--test is not scored: the program has no predict';
  return isShared
    ? '--test is not scored: with cacheRows no host has all rows; use evaluate'
    : undefined;
}

async function train(
  session: Session,
  own: Own,
  request: TrainRequest<Dataset>,
): Promise<TrainOutcome> {
  const { program, origin } = own;
  const { data, test } = request;
  const options = optionsOf(own, request.options);
  remarkOnLabels(session, data, declaredBy(program).labels);
  const isShared = session.world.size > 1 && hasCachedTable(own, data, request.options);
  const known = whyUnscored(own, isShared);
  if (test !== undefined && known !== undefined) session.warn(known);
  const { run, metrics, ...end } = await runOwn(session, own, { request, options });
  await unhurried(remarkOnRun(session, run), session.signal);
  const tables = await unhurried(tensorsOf(session, run), session.signal);
  const trained = {
    model: nameOf(own),
    facts: { ...factsOf(data), options, program: origin.path, programHash: origin.hash },
    tensors: [...tables, ...(data.kind === 'ratings' ? idTensors(data) : [])],
  };
  // Checks again: a table's cacheRows may depend on rows that the program read during the run.
  const unscored = whyUnscored(own, isSpread(trained));
  if (test !== undefined && unscored !== undefined && unscored !== known) session.warn(unscored);
  const isTested = test !== undefined && unscored === undefined;
  const tested = isTested ? await evaluate(session, own, { trained, data: test }) : {};
  return {
    trained,
    ...end,
    gap: null,
    tolerance: null,
    metrics: { ...metrics, ...auditMetrics(run), ...tested },
    clocks: run.clocks,
    stalenessHistogram: run.stalenessHistogram,
    policy: run.plan.policy,
    workers: run.plan.workers,
  };
}

/** The program's name, or its file's name. */
const nameOf = ({ program, origin }: Own) =>
  program.name === unnamed ? basename(origin.path).replace(/\.\w+$/, '') : program.name;

/** Why a saved model of the program cannot predict. */
function whyNoPredictions({ program, origin }: Own, facts: TrainedModel['facts']) {
  if (program.scorer === undefined) {
    return `${origin.path} has no predict\nwrite predict: ({ w }, row) => row.dot(w[0])`;
  }
  if ('programHash' in facts) return undefined;
  return `it was saved without the columns that it was trained on\ntrain ${origin.path} again`;
}

/** True if a table of the program has `cacheRows`, and so may be too large for one host. */
function hasCachedTable(own: Own, data: Dataset, given: ModelOptions): boolean {
  const alone = { workers: 1, hosts: [{ first: 0, last: 1 }], partitions: 1, seed: 1 };
  try {
    const tables = own.program.tables({ ...alone, data, options: optionsOf(own, given) });
    return tables.some(({ cacheRows }) => cacheRows !== undefined);
  } catch {
    // The tables may depend on rows that the program has not read yet.
    return false;
  }
}

export function programModel({ remarks, input, ...own }: Opened): Model<Dataset> {
  const { program } = own;
  const { labels, options, passes } = declaredBy(program);
  return addShuffling({
    name: nameOf(own),
    summary: `a program of your own, for ${input === 'corpus' ? 'documents' : input}`,
    input,
    needsOrigin: 'a program of your own gets the numbers as they are',
    ...(labels !== undefined && { labels }),
    whole: program.spread !== true || input === 'ratings',
    spreads: (data, given) => hasCachedTable(own, data, given),
    skipsTest: (data, given, hosts) =>
      whyUnscored(own, hosts > 1 && hasCachedTable(own, data, given)) !== undefined,
    readsFiles: isOwn(program) && program.model.loads,
    ...(isOwn(program) && program.model.shuffle === true && { shuffles: () => true }),
    options: specsOf(tableOf(options ?? {})),
    defaultPasses: passes ?? 1,
    noProbabilities: 'its program says which class, and no probabilities',
    noPredictions: (facts) => whyNoPredictions(own, facts),
    train(session, request) {
      remarks.forEach(session.warn);
      return train(session, own, request);
    },
    evaluate: (session, trained, data) => evaluate(session, own, { trained, data }),
    predict: (session, trained, data) => predict(session, own, { trained, data }),
  });
}
