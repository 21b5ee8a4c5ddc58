// Runs a user-defined program on the caller's data.
//
//     const model = await run(program, { data: rows, target: 'price' });        // in this thread
//     const model = await run('./ridge.mjs', { data: rows, target: 'price' });  // on all cores
//     model.tables.w[0];  model.sums.loss;  await model.predict(others);
import { isUint8Array, isUrl } from '../../base/built-ins.ts';
import { collectWarnings } from '../../engine/program/module.ts';
import { fileURLToPath } from 'node:url';
import { SystemError, throwConfigError } from '../../base/errors.ts';
import { evaluateModel, predictRows } from '../../models/core/evaluate/evaluate.ts';
import { loadModel } from '../../models/store/saved.ts';
import type { Model, Session, TrainedModel } from '../../models/core/model.ts';
import type { Metrics, ScalarOptions } from '../../models/core/options/options.ts';
import { createProgramModel } from '../../jobs/custom/custom-model.ts';
import { preloadTables } from '../../jobs/memory/preload-tables.ts';
import { checkPredicts } from '../../jobs/predict/predict.ts';
import { openProgram } from '../../jobs/custom/user-program.ts';
import { getDeclaration } from '../../models/custom/declared.ts';
import { onDiskRowList, rowList, type TrainedTables } from '../../models/custom/row-list.ts';
import { readIdMaps, type Id, type IdMaps } from '../../models/factors/mf/ids.ts';
import type { AnyProgram } from '../../engine/program/program.ts';
import { stepSingleHost } from '../../engine/simulator/job-hosts.ts';
import type { JobHost } from '../../engine/supervisor/host.ts';
import { readClassLabels } from '../../models/anywhere/labels.ts';
import { createLabelMetadata } from '../../models/core/save/label-types.ts';
import type { AnyLabel } from './inputs/labels.ts';
import {
  takeSession,
  fitOptionKeys,
  predictionOptions,
  type FitOptions,
} from './estimators/estimator.ts';
import { fitInMemory } from './estimators/fit-in-memory.ts';
import {
  loadFitted,
  registerFitted,
  copyModelToHost,
  saveFitted,
  createTrainRequest,
  type Fitted,
  type FitSummary,
} from './fitted/fitted.ts';
import {
  captureProgramInput,
  loadProgramData,
  type ProgramInput,
  type ProgramData,
  type Target,
} from './inputs/program-data.ts';
import { resolveOptions, rejectConflicts } from './options/resolve-options.ts';
import { synonyms, resolveSynonyms } from './options/option-values.ts';
import { addSignal, type AbortOptions } from './options/abort-options.ts';
import { runCooperatively } from '../../base/run-cooperatively.ts';
import { mapInSteps, cellCost, runToCompletion } from '../../base/steps.ts';
import { isShort } from './inputs/row-list.ts';
import { upTo } from '../../base/lists.ts';
import type { RecommendOptions } from './estimators/mf.ts';
import {
  checkCounts,
  listExcludedItems,
  listIds,
  listKeys,
  type Recommendation,
} from './fitted/recommend-all.ts';
import type { AnyId } from './inputs/rating-rows.ts';
import { mapIdsToRows, buildIdLookups } from './inputs/ratings.ts';
import { withExitStack } from '../../base/exit-stack.ts';
import { whenReady } from './hosts/core-queue.ts';
import { attempt } from '../../base/attempt.ts';
import { isPromise } from '../../base/built-ins.ts';
import { declareCalls } from './calls/declare-calls.ts';
import { metadataKeys } from './inputs/roles.ts';
import { runCall } from './calls/life-cycle.ts';
import { estimateDataBytes, measureFileBytes } from './hosts/data-size.ts';

/** Options of `run`. */
export type RunOptions = Omit<FitOptions, 'checkpoint' | 'settings'> & {
  /** Not available here: `train` writes checkpoints of a program. */
  readonly checkpoint?: never;
  /** Not available here: a program has no rules or trials, so pass its `options` again. */
  readonly settings?: never;
  /** The path of a file, or data in memory: rows as objects, rows of numbers, ratings or texts. */
  readonly data: ProgramData;
  /** A list of labels, or the name of the label column. For rows as objects and rows of numbers. */
  readonly target?: Target;
  /** The program's options by their names. */
  readonly options?: ScalarOptions;
};

/** A program, or the location of its module: a path, or a URL such as `new URL('ridge.mjs', import.meta.url)`. */
export type ProgramOrModule = AnyProgram | string | URL;

type Runnable = {
  readonly model: Model<never>;
  /** True if the program is an object. It runs in the caller's thread, since functions cannot be sent to others. */
  readonly here: boolean;
};

async function createRunnable(program: ProgramOrModule): Promise<Runnable> {
  if (typeof program === 'string' || isUrl(program)) {
    const path = typeof program === 'string' ? program : fileURLToPath(program);
    return { model: createProgramModel(await openProgram(path)) as Model<never>, here: false };
  }
  const origin = { source: { url: '' }, userKernels: undefined, path: '', hash: '' };
  const input = getDeclaration(program).input ?? 'samples';
  const opened = { program, warnings: collectWarnings(program), origin, input };
  return { model: createProgramModel(opened) as Model<never>, here: true };
}

/**
 * The same host, except that runs are carried out in the caller's thread. Predictions run in time slices. Fits do not,
 * since two of them may share the variables of a program.
 */
function createInlineHost({ host, signal }: Session, job: 'fit' | 'predict'): JobHost {
  return {
    ...host,
    threads: 1,
    run(program, request, hooks = {}) {
      const inlineRun = { rank: 0, arena: host.arena, program, request, hooks };
      const steps = stepSingleHost(inlineRun, host.module, 1);
      return job === 'fit'
        ? Promise.resolve(runToCompletion(steps))
        : runCooperatively(steps, signal);
    },
  };
}

/** Runs `body` with a host for the program. */
function withProgramHost<T>(
  job: 'fit' | 'predict',
  { here }: Runnable,
  { options, input }: { readonly options: FitOptions; readonly input: ProgramInput },
  body: (session: Session, input: ProgramInput) => Promise<T>,
): Promise<T> {
  const hostOptions = {
    ...options,
    dataBytes:
      typeof input.data === 'string'
        ? measureFileBytes([input.data])
        : estimateDataBytes(input.data),
    isCustomProgram: !here,
    ...(here && { threads: 1 }),
  };
  // Arrays are captured already. Row objects are read only when the job starts; a copy of many would take long.
  const hasRows = Array.isArray(input.data) && isShort(input.data) && options.copy !== false;
  return withExitStack(async (exits) => {
    const taken = takeSession(exits, job, hostOptions);
    // Proxies, such as the reactive state of UI frameworks, cannot be cloned.
    const rows = (hasRows && isPromise(taken) && attempt(() => structuredClone(input))) || input;
    return whenReady(taken, (session) =>
      body(here ? { ...session, host: createInlineHost(session, job) } : session, rows),
    );
  });
}

/**
 * A model that a custom algorithm has trained, as `run` returns it. `tables` has its parameters.
 *
 * Manual: Custom algorithms, in `perpetuum/docs/distributed/custom-algorithms.md`.
 */
export class ProgramModel {
  /** Results of the training: objective, metrics, convergence and notes. */
  readonly summary: FitSummary;
  /** Tables by name, each a list of its rows. */
  readonly tables: TrainedTables;
  readonly #runnable: Runnable;
  readonly #fitted: Fitted;
  readonly #options: FitOptions;
  #idMaps: IdMaps | undefined;
  readonly #ids: { users?: readonly Id[]; items?: readonly Id[] } = {};

  constructor(runnable: Runnable, fitted: Fitted, options: FitOptions) {
    this.summary = fitted.summary;
    this.tables = extractTables(fitted);
    this.#runnable = runnable;
    this.#fitted = registerFitted(this, fitted);
    this.#options = predictionOptions(options);
  }

  /** Sums of the last pass, from `ctx.sum`. */
  get sums(): Metrics {
    return this.summary.metrics;
  }

  /** The `metadata` that the program's `prepare` returned; undefined without it. */
  get metadata(): unknown {
    return this.#fitted.facts.programMetadata;
  }

  /** For a program of ratings, the id of each user index; otherwise empty. Integer ids may include unused ones. */
  get userIds(): readonly Id[] {
    return this.#listIds('users');
  }

  /** For a program of ratings, the id of each item index; otherwise empty. Integer ids may include unused ones. */
  get itemIds(): readonly Id[] {
    return this.#listIds('items');
  }

  /** For a program of documents or tokens, the word of each word index; empty if the data have no vocabulary. */
  get vocabulary(): readonly string[] {
    return (this.#fitted.facts.vocabulary as readonly string[] | undefined) ?? [];
  }

  #listIds(side: keyof IdMaps): readonly Id[] {
    if (this.#runnable.model.input !== 'ratings') return [];
    const ids = (this.#idMaps ??= readIdMaps(this.#fitted))[side];
    return (this.#ids[side] ??= ids.texts ?? upTo(ids.size).map((row) => row + ids.base));
  }

  /** Labels of the classes, in the order of their indices; empty for a regressor. */
  get classes(): readonly AnyLabel[] {
    const { facts } = this.#fitted;
    return 'classes' in facts ? (readClassLabels(facts) as AnyLabel[]) : [];
  }

  /** Predictions of the program for each row: a number, or a label. */
  async predict(data: ProgramData, options: AbortOptions = {}): Promise<AnyLabel[]> {
    if (Array.isArray(data) && data.length === 0) return [];
    return this.#withData({ data }, options, async (session, trained, loaded) => {
      const predictions = await predictRows(session, this.#runnable.model, trained, loaded, {
        probabilities: false,
      });
      if (predictions.kind === 'numbers') return Array.from(predictions.values);
      const { classes } = this;
      return predictions.kind === 'classes' ? Array.from(predictions.best, (i) => classes[i]!) : [];
    });
  }

  /**
   * Class probabilities of each row, in the order of `classes`.
   * @throws ERR_CONFIG unless the program declares `probabilities: true`
   */
  async predictProba(data: ProgramData, options: AbortOptions = {}): Promise<number[][]> {
    const { model } = this.#runnable;
    if (typeof model.noProbabilities === 'string') {
      throw new SystemError(
        'ERR_CONFIG',
        `the model has no probabilities: ${model.noProbabilities}`,
      );
    }
    if (Array.isArray(data) && data.length === 0) return [];
    return this.#withData({ data }, options, async (session, trained, loaded) => {
      const predictions = await model.predict(session, trained, loaded, { probabilities: true });
      if (predictions.kind !== 'classes') return [];
      const { best, probabilities, classes } = predictions;
      const readRow = (row: number) =>
        classes.map((_, k) => probabilities![row * classes.length + k]!);
      return runCooperatively(
        mapInSteps(best.length, cellCost * classes.length, readRow),
        session.signal,
      );
    });
  }

  /** Evaluates the model on labelled rows: rmse and r2, or accuracy. With probabilities, also log loss and ROC AUC. */
  score(data: ProgramData, target?: Target, options: AbortOptions = {}): Promise<Metrics> {
    const { model } = this.#runnable;
    return this.#withData(
      { data, target, compared: true },
      options,
      async (session, trained, loaded) => {
        if ((loaded as { readonly areEvents?: boolean }).areEvents === true) {
          const remedy = 'for ranking metrics, run perpetuum evaluate with the training pairs';
          throw new SystemError('ERR_DATA', `score needs ratings, but got pairs\n${remedy}`);
        }
        return model.noProbabilities === undefined
          ? (await evaluateModel(session, model, trained, loaded)).metrics
          : model.evaluate(session, trained, loaded);
      },
    );
  }

  /**
   * For a program of ratings: the items that `predict` scores highest for a user, best first, computed in the caller's
   * thread. An unknown user gets the items with the most ratings. @throws ERR_CONFIG for any other program
   */
  async recommend(user: AnyId, options: RecommendOptions = {}): Promise<Recommendation[]> {
    const { top = 10, minRatings = 1, signal } = resolveOptions('recommend', options, listKeys);
    checkCounts({ top, minRatings });
    const { model } = this.#runnable;
    if (model.recommend === undefined)
      throw new SystemError(
        'ERR_CONFIG',
        'recommend needs a program of ratings that has a predict',
      );
    const given = { ...options, exclude: listIds(options.exclude) };
    const { users, items } = (this.#idMaps ??= readIdMaps(this.#fitted));
    await runCooperatively(buildIdLookups(this.#idMaps), signal);
    const [row = -1] = mapIdsToRows([user], users, 'user');
    const excluded = await listExcludedItems(items, given);
    const request = { users: [{ user: row, known: [] }], top, leastRatings: minRatings, excluded };
    // Threads would load the program again for each call, which takes far longer than one user's list.
    const call = { input: { data: [] }, signal, here: true };
    const [list] = await this.#withModel(call, (session, trained) =>
      model.recommend!(session, trained, request),
    );
    return list!.items.map(({ item, score }) => ({ item: items.idOf(item) as Id, score }));
  }

  /** Saves the model in a directory, as `--out` does on the command line. */
  save(directory: string | URL, options: AbortOptions = {}): Promise<void> {
    return saveFitted(directory, this.#fitted, options);
  }

  #withModel<T>(
    { input, signal, here }: AbortOptions & Pick<Runnable, 'here'> & { input: ProgramInput },
    body: (session: Session, trained: TrainedModel, input: ProgramInput) => Promise<T>,
  ): Promise<T> {
    const call = {
      options: addSignal(this.#options, signal),
      input: captureProgramInput(input, this.#options),
    };
    return withProgramHost(
      'predict',
      { ...this.#runnable, here },
      call,
      async (session, snapshot) => {
        const trained = await runCooperatively(
          copyModelToHost(session.host, this.#fitted),
          session.signal,
        );
        checkPredicts(this.#runnable.model, trained);
        return body(session, trained, snapshot);
      },
    );
  }

  #withData<T>(
    input: ProgramInput,
    { signal }: AbortOptions,
    body: (session: Session, trained: TrainedModel, data: never) => Promise<T>,
  ): Promise<T> {
    const { model, here } = this.#runnable;
    return this.#withModel({ input, signal, here }, async (session, trained, snapshot) => {
      const known = { fitted: this.#fitted, trained };
      const { data } = await loadProgramData({ session, model }, { ...snapshot, known });
      return body(session, await preloadTables(session, { trained, data }), data as never);
    });
  }
}

declareCalls(ProgramModel, {
  predict: {},
  predictProba: {},
  score: metadataKeys,
  save: {},
  recommend: true,
});

function extractTables({ tensors }: Fitted): TrainedTables {
  const tables = tensors.flatMap(({ values, ...tensor }) => {
    const { name, shape, files } = tensor;
    const [rows = 0, columns = 0] = shape;
    if (files !== undefined) return [[name, onDiskRowList({ ...tensor, files, at: 0 })] as const];
    if (isUint8Array(values)) return [];
    const row = (r: number) => values.subarray(r * columns, (r + 1) * columns);
    return [[name, rowList(rows, row)] as const];
  });
  return Object.fromEntries(tables);
}

/**
 * Trains a program on data. A program that is an object runs in the caller's thread and blocks it, because
 * functions cannot be sent to threads. A program that is named by its module runs on all cores; each thread loads
 * the module. The result is the same. @throws ERR_CONFIG for invalid data or options; errors of the program
 */
export function run(program: ProgramOrModule, runOptions: RunOptions): Promise<ProgramModel> {
  return runCall(runOptions, (options) => trainProgram(program, options));
}

async function trainProgram(
  program: ProgramOrModule,
  runOptions: RunOptions,
): Promise<ProgramModel> {
  const {
    data,
    target,
    options = {},
    ...others
  } = resolveOptions('run', runOptions, {
    ...fitOptionKeys,
    data: true,
    target: true,
    options: true,
  });
  rejectConflicts('run', others, synonyms);
  const { checkpoint, ...fit } = resolveSynonyms(others);
  // A checkpoint could not tell whether a program in memory has changed.
  if (checkpoint !== undefined) throwConfigError('run has no option checkpoint: use train');
  const call = { options: fit, input: captureProgramInput({ data, target }, fit) };
  const runnable = await createRunnable(program);
  const { model } = runnable;
  return withProgramHost('fit', runnable, call, async (session, input) => {
    const { host } = session;
    const common = createTrainRequest(host, fit);
    const loaded = await loadProgramData(
      { session, model },
      { ...input, table: fit.table, from: common.from },
    );
    const fitted = await fitInMemory(session, {
      model,
      params: fit,
      options,
      loaded,
      request: common,
    });
    const { labels } = loaded;
    const facts = {
      ...fitted.facts,
      ...(labels && createLabelMetadata(labels, fitted.facts.classes!)),
    };
    return new ProgramModel(runnable, { ...fitted, facts }, fit);
  });
}

/** Reads a saved model of a user's program. @throws ERR_CHECKPOINT */
export async function loadProgramModel(
  directory: string,
  program: ProgramOrModule,
  signal: AbortSignal | undefined,
): Promise<ProgramModel> {
  return new ProgramModel(
    await createRunnable(program),
    await loadFitted(directory, signal, (path, arena) =>
      loadModel(path, arena, undefined, { isLongLived: true, signal }),
    ),
    {},
  );
}
