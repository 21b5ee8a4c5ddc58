// The predict and evaluate jobs: apply a saved model to new data.
import { basename, dirname, resolve } from 'node:path';
import { broadcast } from '../../base/collective.ts';
import type { WatchEscapes } from '../../base/files/csv.ts';
import { isFolderPath } from '../../base/files/folder-path.ts';
import { sumBy } from '../../base/lists.ts';
import { SystemError } from '../../base/errors.ts';
import { msg, type Message } from '../../base/message.ts';
import {
  countRecords,
  type Dataset,
  type Ratings,
  type Samples,
} from '../../engine/dataset/dataset.ts';
import { iterateParts } from '../../engine/dataset/rows/parts.ts';
import { toWriteError } from '../../base/files/failure.ts';
import { makeFolder, writeFileAtomic } from '../../base/files/atomic-file.ts';
import { predictRows, evaluateModel, hasReport } from '../../models/core/evaluate/evaluate.ts';
import type { ReportWithCurves } from '../../models/core/evaluate/evaluator.ts';
import type { Codes, Model, Session, TrainedModel, ColumnFacts } from '../../models/core/model.ts';
import { restoreUnits, type CodePredictions } from '../../models/core/predict/predictions.ts';
import { requireSingleTarget } from '../../models/core/save/targets.ts';
import { loadModels } from '../../models/registry.ts';
import {
  applyAlone,
  readFilesForModel,
  withModel,
  type AppliedModel,
} from '../apply/applied-model.ts';
import { createPreviewCollector } from './preview.ts';
import { readRatings, readSamples, withLoaders, type ReadContext } from '../read/input.ts';
import type { EvaluateJob, JobDone, JobHooks, PredictJob } from '../job.ts';
import { computeRankingBudget, createScoringSpillPolicy } from '../memory/scoring.ts';
import { preloadTables } from '../memory/preload-tables.ts';
import { isBinaryFormat, parseOutputName } from '../../base/files/output-formats.ts';
import { openTableWriter, withTableWriter } from '../writers/table-writer.ts';
import { createEscapeWatcher } from './escape-warning.ts';
import { filterHooks } from '../host/job-host.ts';
import type { ReadRows, Share } from '../parts/predict-parts.ts';
import { checkSomeValid, flagInvalidRows, pickInvalidRows, reportInvalid } from './invalid-rows.ts';
import { withOutput } from '../writers/output.ts';
import { countPredictions } from './prediction-columns.ts';
import { layOutPredictions, type RowNames } from './predictions.ts';
import { selectTableOptions } from '../read/training-data.ts';
import { predictsByRows } from '../apply/saved-model.ts';
import { withSpillCleanup } from '../read/spill.ts';
import { extractPreprocessing, type Preprocessing } from '../../data/preprocessing.ts';
import { checkRowCounts, pickRowCounts } from '../../base/row-counts.ts';

/** The model and the data of a job. The kind of data is known only at run time, so it is typed `never`. */
type Scored = Omit<AppliedModel, 'model'> & {
  readonly model: Model<never>;
  readonly data: never;
};

type ReadOptions = Omit<ReadContext, 'host' | 'pool' | 'input'>;

/** Reads the rows of a job, and hands them to `use` with the model. */
async function withRows<T>(
  job: PredictJob | EvaluateJob,
  applied: AppliedModel,
  readOptions: ReadOptions,
  use: (scored: Scored) => Promise<T>,
): Promise<T> {
  const { host, session, model } = applied;
  const spillPolicy = createScoringSpillPolicy({ ...applied, job });
  const reading = {
    host,
    world: session.world,
    input: job.input,
    ...(spillPolicy && { spillPolicy }),
    ...readOptions,
  };
  const read = async () => {
    if (!('inverse' in job) || job.inverse !== true)
      return readFilesForModel(reading, job.data, applied);
    const preprocessing = await createCodeSchema(applied);
    return withLoaders(
      host,
      (pool) => readSamples({ ...reading, pool, labels: 'none' }, job.data, preprocessing),
      job.data,
    );
  };
  const data = await read();
  const scored = { ...applied, model: model as unknown as Model<never>, data: data as never };
  return withSpillCleanup(data, session.warn, () => use(scored));
}

/** @throws ERR_CONFIG if a saved model cannot predict. Checked early, before the data is read. */
export function checkPredicts(
  { noPredictions }: Pick<Model<never>, 'noPredictions'>,
  { facts }: TrainedModel,
): void {
  const reason = noPredictions?.(facts);
  if (reason !== undefined) throw new SystemError('ERR_CONFIG', reason);
}

function checkProbabilities(
  { probabilities }: PredictJob,
  { name, noProbabilities: why }: Pick<Model<never>, 'name' | 'noProbabilities'>,
  { facts }: TrainedModel,
): void {
  const reason = typeof why === 'function' ? why(facts) : why;
  if (!probabilities || reason === undefined) return;
  const rule = msg`${name} has no probabilities: ${reason}`;
  throw new SystemError('ERR_CONFIG', msg`${rule}; remove --probabilities`);
}

/** True for implicit-feedback models, whose data needs only a user and an item, no rating. */
const isImplicit = ({ facts }: TrainedModel) =>
  facts['areEvents'] === true ||
  ((facts['fit'] as { readonly confidence?: number } | undefined)?.confidence ?? 0) > 0;

/** Reads the ratings that the model was trained on. @throws ERR_CONFIG if it is not a model of ratings */
async function readTrainingRatings(
  job: EvaluateJob,
  { host, session, trained, model }: AppliedModel,
  hooks: JobHooks,
): Promise<Ratings | undefined> {
  const { ranking, modelDirectory, input } = job;
  if (model.ranking === undefined) {
    if (ranking === undefined) return undefined;
    const rule = msg`--exclude-known is for recommendation models, but ${modelDirectory} is a ${trained.model} model`;
    throw new SystemError('ERR_CONFIG', msg`${rule}; remove it`);
  }
  if (ranking === undefined) {
    const goal =
      isImplicit(trained) && !('program' in trained.facts)
        ? 'to leave out known items'
        : 'for ranking metrics';
    const text = msg`${goal}, pass the training ratings with --exclude-known DATA`;
    hooks.onEvent({ kind: 'facts', text });
    return undefined;
  }
  const { seen } = ranking;
  const quiet = { ...hooks, onEvent: () => undefined };
  const spillPolicy = createScoringSpillPolicy({ model, trained, host, session, job });
  const reading = {
    host,
    world: session.world,
    hooks: quiet,
    input,
    values: 'ignored',
    ...(spillPolicy && { spillPolicy }),
  } as const;
  return withLoaders(
    host,
    (pool) => readRatings({ ...reading, pool }, seen, extractPreprocessing('ratings', trained)),
    seen,
  );
}

/** @throws ERR_DATA if the rows have no labels to compare the predictions with */
function requireLabels({ data: [path] }: EvaluateJob, data: Dataset): void {
  if (data.kind !== 'samples' || data.unlabelled !== true) return;
  if (data.targets !== undefined) {
    const named = (data.schema?.targets ?? []).map(({ name, at }) => name || `column ${at}`);
    const rule = `${path} has none of the model's targets, ${named.join(', ')}`;
    throw new SystemError('ERR_DATA', `${rule}: use perpetuum predict`);
  }
  if (data.image !== undefined && data.ids !== undefined) {
    const rule = 'labeled images must be in one subfolder per class';
    throw new SystemError(
      'ERR_DATA',
      `${path}: ${rule}; use perpetuum predict for unlabeled images`,
    );
  }
  const label = data.schema?.label?.name ?? '';
  const column = label === '' ? 'label column' : `column "${label}"`;
  const remedy = msg`name it with --label, or use perpetuum predict`;
  throw new SystemError('ERR_DATA', msg`${path} has no ${column} to evaluate against: ${remedy}`);
}

/** @throws ERR_CONFIG if --sample-weight cannot be applied */
function requireWeights(
  { weights, data: [path] }: EvaluateJob,
  data: Dataset,
  isRanking: boolean,
): void {
  if (weights === undefined) return;
  if (isRanking || data.kind !== 'samples') {
    throw new SystemError(
      'ERR_CONFIG',
      msg`--sample-weight is not for rankings, ratings or documents: remove it`,
    );
  }
  if (data.weights !== undefined) return;
  const rule = msg`--sample-weight must name a column of ${path} with non-negative numbers`;
  throw new SystemError('ERR_CONFIG', msg`${rule}, got "${weights}"`);
}

/** Warns if the model is evaluated on files that it was trained on. Files are compared by path. */
function warnIfTrainingData({ data }: EvaluateJob, { card, session }: AppliedModel): void {
  const trainingFiles = card.training['data'];
  const overlap = data.filter(
    (path) => Array.isArray(trainingFiles) && trainingFiles.includes(path),
  );
  if (overlap.length === 0) return;
  const files = overlap.join(', ');
  session.warn(`the model was trained on ${files}, so these scores are optimistic`);
}

/** The reason why an evaluation needs all rows on one host, if it does. */
function explainSingleHost(
  job: EvaluateJob,
  { model, trained }: AppliedModel,
): Message | undefined {
  if (job.page) return msg`--page draws its curves from all rows`;
  if (model.input !== 'samples') return undefined;
  if (model.purpose !== 'patterns' && hasReport(model, trained.facts, { kind: 'samples' }))
    return undefined;
  if (model.whole === true) return `${model.name} compares the rows with each other`;
  return job.weights && msg`${model.name} applies --sample-weight by resampling all rows`;
}

export function evaluateJob(job: EvaluateJob, allHooks: JobHooks): Promise<JobDone> {
  const evaluate = async (applied: AppliedModel): Promise<JobDone> => {
    const { host, session, trained } = applied;
    const reason = session.world.size > 1 ? explainSingleHost(job, applied) : undefined;
    if (reason !== undefined) {
      session.say?.(msg`${reason}: rank 0 evaluates alone`);
      return broadcast(session.world, () => applyAlone(applied, evaluate));
    }
    const hooks = filterHooks(session.world, allHooks);
    checkPredicts(applied.model, trained);
    const tableOptions = selectTableOptions(applied.model, trained.facts);
    const isLabelled = tableOptions.labels !== 'none';
    if (isLabelled) warnIfTrainingData(job, applied);
    const values = isImplicit(trained) ? ('optional' as const) : ('needed' as const);
    const rowColumns = job.weights === undefined ? undefined : { weights: job.weights };
    const readOptions = { hooks, values, compared: true, rowColumns, ...tableOptions };
    return withRows(job, applied, readOptions, async ({ model, data }) => {
      const seen = await readTrainingRatings(job, applied, hooks);
      return withSpillCleanup(seen, session.warn, async () => {
        if (isLabelled) requireLabels(job, data);
        requireWeights(job, data, tableOptions.group !== undefined);
        if (job.page) requireSingleTarget(trained.facts, msg`--page`);
        const rows = countRecords(data);
        const loaded = await preloadTables(session, { trained, data, memory: job.memory });
        let report: ReportWithCurves | undefined;
        const listeners = {
          isShown: true,
          maxBytes: computeRankingBudget(host, job, rows),
          ...(job.page && { onCurves: (charts: ReportWithCurves) => (report = charts) }),
        };
        const evaluation = await evaluateModel(session, model, loaded, data, listeners);
        if (job.page) await writePage(job, job.page, { model: trained.model, report });
        const { top = 10 } = job.ranking ?? {};
        // Without errors to report, a recommender is ranked with nothing excluded.
        const isRanked = seen !== undefined || !('rmse' in evaluation.metrics);
        const ranked =
          isRanked && (await model.ranking?.(session, trained, { data, seen: seen as never, top }));
        const metrics = { ...evaluation.metrics, ...ranked };
        const page = job.page && { page: job.page.file };
        return {
          command: 'evaluate',
          model: trained.model,
          rows,
          ...pickRowCounts(data),
          ...evaluation,
          metrics,
          ...('recency' in trained.facts && { hasTrends: true }),
          ...page,
        };
      });
    });
  };
  return withModel(job, allHooks, evaluate, predictsByRows);
}

/** @throws ERR_CONFIG for a model without charts, and if the file cannot be written */
async function writePage(
  { modelDirectory, data }: EvaluateJob,
  { file, command }: NonNullable<EvaluateJob['page']>,
  { model, report }: { readonly model: string; readonly report: ReportWithCurves | undefined },
): Promise<void> {
  const what = msg`--page ${file}`;
  if (report === undefined) {
    const rule = msg`${what} needs a classifier or a regressor, and ${model} is neither here`;
    throw new SystemError('ERR_CONFIG', msg`${rule}\nremove --page`);
  }
  const description = `${basename(modelDirectory)} (${model}) on ${data.map((path) => basename(path)).join(', ')}`;
  // Imported lazily, because the module includes the page's script.
  const { renderEvaluationPage } = await import('../../models/metrics/page/html.ts');
  try {
    await makeFolder(dirname(resolve(file)));
    await writeFileAtomic(file, what, [renderEvaluationPage({ description, command, ...report })]);
  } catch (cause) {
    throw toWriteError(what, cause);
  }
}

/** Returns a lookup from row index to row name. Rows must be requested in ascending order. */
function createNameLookup(parts: NonNullable<Samples['ids']>['parts']): (row: number) => string {
  let [at, first] = [0, 0];
  let names: readonly string[] | undefined;
  return (row) => {
    for (; row >= first + (parts[at]?.rows ?? Infinity); at++) {
      first += parts[at]!.rows;
      names = undefined;
    }
    const { rows = 0, lines = '' } = parts[at] ?? {};
    // A single name is not split: it may be a file name, which can contain a line break.
    names ??= rows === 1 ? [lines] : lines.split('\n');
    return names[row - first] ?? '';
  };
}

/** The names that the rows have in their file, if these were read. */
function findRowNames({ data, first: shareAt }: Share, partAt: number): RowNames | undefined {
  if (data.kind === 'samples' && data.ids !== undefined) {
    const { column, parts, always } = data.ids;
    // Every host has the ids of a whole table, but only the names of its own images.
    const first = partAt + (sumBy(parts, ({ rows }) => rows) > data.rows ? shareAt : 0);
    const lookupName = createNameLookup(parts);
    return {
      columns: [column],
      readCells: (row) => [lookupName(first + row)],
      ...(always && { always }),
    };
  }
  if (data.kind !== 'corpus' || data.names.length === 0) return undefined;
  const { names } = data;
  return { columns: ['document'], readCells: (row) => [names[partAt + row] ?? ''] };
}

/** A model that turns rows into codes, which `--inverse` reads. */
type CodedModel = { readonly model: Pick<Model<never>, 'codes'>; readonly trained: TrainedModel };

/** @throws ERR_CONFIG for a model without codes */
async function requireCodes({ model, trained }: CodedModel): Promise<Codes<Samples>> {
  const { codes } = model;
  if (codes !== undefined) return codes;
  const supported = (await loadModels()).filter((candidate) => candidate.codes !== undefined);
  const names = supported.map(({ name }) => name).join(', ');
  const rule = msg`--inverse is for models that encode rows: ${names}`;
  throw new SystemError('ERR_CONFIG', msg`${rule}; got ${trained.model}`);
}

/** The schema of a file of codes, with the column names that `predict --as csv` writes. */
async function createCodeSchema(applied: CodedModel): Promise<Preprocessing<'samples'>> {
  const { name = 'code', columns } = (await requireCodes(applied)).of(applied.trained.facts);
  const features = Array.from({ length: columns }, (_, at) => {
    return { kind: 'number', name: `${name}${at}`, at, to: at, mean: 0 } as const;
  });
  const table = { named: true, fields: columns, features, leftOut: [], label: null } as const;
  const schema = { ...table, recordsStrays: true, decimal: '.', dayFirst: false } as const;
  return { storage: 'f32', columns, base: 0, classes: [], scale: 1, schema };
}

/** Reconstructs rows from their codes, and names their columns. */
async function restoreRows(
  session: Session,
  applied: CodedModel,
  data: Samples,
): Promise<CodePredictions> {
  const { trained } = applied;
  const restored = await (await requireCodes(applied)).restore(session, trained, data);
  const { columnNames, base } = trained.facts as ColumnFacts;
  const names = Array.from({ length: restored.columns }, (_, j) => columnNames[j] ?? `${j + base}`);
  return { ...restoreUnits(restored, trained.facts), names };
}

/** Warns if a spreadsheet would not open the output file as the user expects. */
function warnAboutSpreadsheets({ out, as }: PredictJob, data: Dataset, { warn }: Session): void {
  if (out === undefined) return;
  if (/\.(xlsx?|ods)$/i.test(out)) {
    warn(
      msg`${out} will be plain text, not a workbook: for spreadsheets, use --as csv --out FILE.csv`,
    );
  } else if (as === 'csv' && data.kind === 'samples' && data.schema?.decimal === ',') {
    const remedy = msg`the page of predict --page FILE.html saves them with semicolons`;
    warn(msg`${out} will use decimal points and comma delimiters: ${remedy}`);
  }
}

/** Overrides a model's `groupBy`: predicting needs no group column. */
const groupBy = () => undefined;

/** True if the output has the names of the rows, and all probabilities. */
const isDetailed = ({ as, previewRows }: PredictJob) => (as ?? previewRows) !== undefined;

/** Predicts a part of the rows at a time. */
async function* iteratePredictions(job: PredictJob, applied: AppliedModel, share: Share) {
  const { session, trained } = applied;
  const model = applied.model as unknown as Model<never>;
  const { data } = share;
  const loaded = await preloadTables(session, { trained, data, memory: job.memory });
  const parts = data.kind === 'corpus' ? [[0, data] as const] : iterateParts(session.host, data);
  const probabilities = job.probabilities || isDetailed(job);
  for (const [first, part] of parts) {
    const predictions =
      job.inverse === true
        ? await restoreRows(session, { model, trained }, part as Samples)
        : await predictRows(session, model, loaded, part as never, { probabilities });
    const blanks = flagInvalidRows(data, share.first + first, countPredictions(predictions));
    yield { predictions, names: findRowNames(share, first), first, blanks };
  }
}

const createRowReader =
  (watch: WatchEscapes | undefined): ReadRows =>
  async (job, { applied, hooks, tableStart }, use) => {
    const copier =
      (job.keep ?? (job.as && applied.trained.facts.schema)) &&
      (await import('../../data/copy/copier.ts')).createColumnCopier(
        { names: [], ...job.keep, isTyped: isBinaryFormat(job.as) },
        applied.host.module,
      );
    const { session, trained, host } = applied;
    const { as = 'lines', raw = false, probabilities } = job;
    const readOptions = {
      hooks,
      ids: isDetailed(job) && !job.keep,
      observer: copier?.observer,
      tableStart,
      values: 'ignored' as const,
      everyLine: true,
      keepsInvalidRows: true,
      ...selectTableOptions({ ...applied.model, groupBy }, trained.facts),
    };
    return withRows(job, applied, readOptions, async ({ data }) => {
      const [path, rows] = [job.data[0]!, countRecords(data)];
      const { ids } = data as Partial<Samples>;
      const readKept = await (job.keep
        ? copier?.open(path, rows)
        : ids && copier?.openIds(path, rows, ids.column));
      if (!isFolderPath(job.out)) warnAboutSpreadsheets(job, data, session);
      const result = await use(data, async (own, share, sink) => {
        const format = { as, gzip: parseOutputName(job.out).gzip, threads: host.threads } as const;
        const layout = layOutPredictions({ as, raw, watch, probabilities });
        const writer = await openTableWriter(layout, format, sink);
        await withTableWriter(writer, async (write) => {
          const offset = share.data.kind === 'corpus' ? share.data.first : share.first;
          for await (const part of iteratePredictions(job, own, share)) {
            if (readKept === undefined) await write(part);
            else
              for await (const kept of readKept(
                offset + part.first,
                countPredictions(part.predictions),
              ))
                await write({ ...part, names: { kept } });
          }
        });
        return writer.countRows();
      });
      if (readKept) await copier?.finish();
      return result;
    }).finally(copier?.close);
  };

export function predictJob(job: PredictJob, hooks: JobHooks): Promise<JobDone> {
  const { out, previewRows } = job;
  const done = { command: 'predict', out: out ?? null } as const;
  const readRows = createRowReader(createEscapeWatcher(job, hooks));
  const withPredictor = (use: (applied: AppliedModel) => Promise<JobDone>) => {
    const checkAndUse = (applied: AppliedModel) => {
      checkPredicts(applied.model, applied.trained);
      checkProbabilities(job, applied.model, applied.trained);
      return use(applied);
    };
    return withModel(job, hooks, checkAndUse, predictsByRows);
  };
  if (out !== undefined && isFolderPath(out)) {
    return withPredictor(async (applied) => {
      const { predictParts } = await import('../parts/predict-parts.ts');
      const { rowCounts, invalid } = await predictParts(
        { ...job, out },
        { applied, hooks, read: readRows },
      );
      return { ...done, rows: rowCounts.used, rowCounts, ...pickInvalidRows(invalid) };
    });
  }
  return withOutput(out, hooks, (sink) =>
    withPredictor((applied) =>
      readRows(job, { applied, hooks }, async (data, write) => {
        const [share, rows] = [{ data, first: 0 }, countRecords(data)];
        const invalid = reportInvalid(data);
        checkSomeValid(invalid, rows);
        const result = { ...done, rows, ...pickInvalidRows(invalid) };
        if (previewRows === undefined) {
          const written = await write(applied, share, sink);
          return { ...result, rowCounts: checkRowCounts(job.data[0]!, data.rowCounts!, written) };
        }
        const preview = createPreviewCollector(previewRows, applied.trained);
        for await (const part of iteratePredictions(job, applied, share))
          preview.add(part.predictions, part.names, part);
        return { ...result, ...pickRowCounts(data), preview: preview.end() };
      }),
    ),
  );
}
