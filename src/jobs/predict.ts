// The predict and evaluate jobs: apply a saved model to new data.
import { basename, dirname, resolve } from 'node:path';
import { SystemError } from '../base/errors.ts';
import { countOf, type Dataset, type Ratings, type Samples } from '../engine/dataset/dataset.ts';
import { partsOf } from '../engine/dataset/rows/parts.ts';
import { writeFailure } from '../base/files/failure.ts';
import { makeFolder, writeWhole } from '../base/files/file.ts';
import { predictRows, evaluateModel, type Drawn } from '../models/core/evaluate.ts';
import type { Codes, Model, Session, TrainedModel } from '../models/core/model.ts';
import { restoreUnits, type CodePredictions } from '../models/core/predictions.ts';
import { requireOne } from '../models/core/targets.ts';
import { loadModels } from '../models/registry.ts';
import { readFiles, withModel, type AppliedModel } from './applied-model.ts';
import { openGlance } from './glance.ts';
import { readRatings, readSamples, withLoaders, type Reading } from './input.ts';
import type { EvaluateJob, JobDone, JobHooks, PredictJob } from './job.ts';
import { rankingRoom, scoredHousing } from './memory/scored.ts';
import { withOutput } from './output.ts';
import { predictionLines, type PredictionForm, type RowNames } from './predictions.ts';
import { termsOf } from './reading.ts';
import { predictsByRows } from './saved-model.ts';
import { lastUse } from './spill.ts';
import { extractPreprocessing, type Preprocessing } from '../data/preprocessing.ts';

/** The model and the data of a job. The kind of data is known only at run time, so it is typed `never`. */
type Scored = Omit<AppliedModel, 'model'> & {
  readonly model: Model<never>;
  readonly data: never;
};

type HowRead = Omit<Reading, 'host' | 'pool' | 'input'>;

/** Reads the rows of a job, and hands them to `use` with the model. */
async function withRows<T>(
  job: PredictJob | EvaluateJob,
  applied: AppliedModel,
  how: HowRead,
  use: (scored: Scored) => Promise<T>,
): Promise<T> {
  const { host, session, model } = applied;
  const housing = scoredHousing({ ...applied, job });
  const reading = { host, input: job.input, ...(housing && { housing }), ...how };
  const read = async () => {
    if (!('inverse' in job) || job.inverse !== true) return readFiles(reading, job.data, applied);
    const facts = await codeFacts(applied);
    return withLoaders(
      host,
      (pool) => readSamples({ ...reading, pool, labels: 'none' }, job.data, facts),
      job.data,
    );
  };
  const data = await read();
  const scored = { ...applied, model: model as unknown as Model<never>, data: data as never };
  return lastUse(data, session.warn, () => use(scored));
}

/** @throws ERR_CONFIG if a saved model cannot predict. Checked early, before the data is read. */
export function checkPredicts(
  { noPredictions }: Pick<Model<never>, 'noPredictions'>,
  { facts }: TrainedModel,
): void {
  const why = noPredictions?.(facts);
  if (why !== undefined) throw new SystemError('ERR_CONFIG', why);
}

function checkProbabilities(
  { probabilities }: PredictJob,
  { name, noProbabilities: why }: Pick<Model<never>, 'name' | 'noProbabilities'>,
  { facts }: TrainedModel,
): void {
  const found = typeof why === 'function' ? why(facts) : why;
  if (!probabilities || found === undefined) return;
  const rule = `${name} gives no probabilities: ${found}`;
  throw new SystemError('ERR_CONFIG', `${rule}; leave --probabilities out`);
}

/** True for implicit-feedback models, whose data needs only a user and an item, no rating. */
const isImplicit = ({ facts }: TrainedModel) =>
  ((facts['fit'] as { readonly confidence?: number } | undefined)?.confidence ?? 0) > 0;

/** Reads the ratings that the model was trained on. @throws ERR_CONFIG if it is not a model of ratings */
async function seenRatings(
  job: EvaluateJob,
  { host, trained, model }: AppliedModel,
  hooks: JobHooks,
): Promise<Ratings | undefined> {
  const { ranking, modelDirectory, input } = job;
  if (model.ranking === undefined) {
    if (ranking === undefined) return undefined;
    const rule = `--exclude-known is for models of ratings, and ${modelDirectory} is one of ${trained.model}`;
    throw new SystemError('ERR_CONFIG', `${rule}; leave it out`);
  }
  if (ranking === undefined) {
    const text =
      'with --exclude-known DATA, the ratings it was trained on, this also says how well it recommends';
    hooks.onEvent({ kind: 'facts', text });
    return undefined;
  }
  const { seen } = ranking;
  const quiet = { ...hooks, onEvent: () => undefined };
  const housing = scoredHousing({ model, trained, host, job });
  const reading = {
    host,
    hooks: quiet,
    input,
    values: 'ignored',
    ...(housing && { housing }),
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
    const rule = `${path} has none of the columns that the model predicts, ${named.join(', ')}`;
    throw new SystemError('ERR_DATA', `${rule}: use perpetuum predict`);
  }
  if (data.image !== undefined && data.ids !== undefined) {
    const rule = 'images to compare with are in a subfolder for each class';
    throw new SystemError('ERR_DATA', `${path}: ${rule}; use perpetuum predict for others`);
  }
  const label = data.schema?.label?.name ?? '';
  const column = label === '' ? 'label column' : `column "${label}"`;
  const remedy = 'name it with --label, or use perpetuum predict';
  throw new SystemError('ERR_DATA', `${path} has no ${column} to compare with: ${remedy}`);
}

/** Warns if the model is evaluated on files that it was trained on. Files are compared by path. */
function warnOfLearnt({ data }: EvaluateJob, { card, session }: AppliedModel): void {
  const learnt = card.training['data'];
  const known = data.filter((path) => Array.isArray(learnt) && learnt.includes(path));
  if (known.length === 0) return;
  const files = known.join(', ');
  session.warn(`the model was trained on ${files}: how good it is there says little of new rows`);
}

export function evaluateJob(job: EvaluateJob, hooks: JobHooks): Promise<JobDone> {
  const evaluate = async (applied: AppliedModel): Promise<JobDone> => {
    const { host, session, trained } = applied;
    checkPredicts(applied.model, trained);
    const terms = termsOf(applied.model, trained.facts);
    const isLabelled = terms.labels !== 'none';
    if (isLabelled) warnOfLearnt(job, applied);
    const values = isImplicit(trained) ? ('optional' as const) : ('needed' as const);
    const how = { hooks, values, compared: true, ...terms };
    return withRows(job, applied, how, async ({ model, data }) => {
      const seen = await seenRatings(job, applied, hooks);
      return lastUse(seen, session.warn, async () => {
        if (isLabelled) requireLabels(job, data);
        if (job.page) requireOne(trained.facts, '--page');
        const rows = countOf(data);
        let drawn: Drawn | undefined;
        const hears = {
          room: rankingRoom(host, job, rows),
          ...(job.page && { onDrawn: (found: Drawn) => (drawn = found) }),
        };
        const evaluation = await evaluateModel(session, model, trained, data, hears);
        if (job.page) await writePage(job, job.page, { model: trained.model, drawn });
        const { top = 10 } = job.ranking ?? {};
        const ranked =
          seen && (await model.ranking?.(session, trained, { data, seen: seen as never, top }));
        const metrics = { ...evaluation.metrics, ...ranked };
        const page = job.page && { page: job.page.file };
        return { command: 'evaluate', model: trained.model, rows, ...evaluation, metrics, ...page };
      });
    });
  };
  return withModel(job, hooks, evaluate, predictsByRows);
}

/** @throws ERR_CONFIG for a model without charts, and if the file cannot be written */
async function writePage(
  { modelDirectory, data }: EvaluateJob,
  { file, command }: NonNullable<EvaluateJob['page']>,
  { model, drawn }: { readonly model: string; readonly drawn: Drawn | undefined },
): Promise<void> {
  const what = `--page ${file}`;
  if (drawn === undefined) {
    const rule = `${what} needs predicted classes or numbers, and ${model} gives neither here`;
    throw new SystemError('ERR_CONFIG', `${rule}\nleave --page out`);
  }
  const about = `${basename(modelDirectory)} (${model}) on ${data.map((path) => basename(path)).join(', ')}`;
  // Imported lazily, because the module includes the page's script.
  const { judgedPage } = await import('../models/metrics/page/html.ts');
  try {
    await makeFolder(dirname(resolve(file)));
    await writeWhole(file, what, [judgedPage({ about, command, ...drawn })]);
  } catch (cause) {
    throw writeFailure(what, cause);
  }
}

/** Returns a lookup from row index to row name. Rows must be requested in ascending order. */
function openNames(parts: NonNullable<Samples['ids']>['parts']): (row: number) => string {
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
function namesOf(data: Dataset, first: number): RowNames | undefined {
  if (data.kind === 'samples' && data.ids !== undefined) {
    const { column, parts, always } = data.ids;
    const nameOf = openNames(parts);
    return { columns: [column], of: (row) => [nameOf(first + row)], ...(always && { always }) };
  }
  if (data.kind !== 'corpus' || data.names.length === 0) return undefined;
  const { names } = data;
  return { columns: ['document'], of: (row) => [names[first + row] ?? ''] };
}

/** A model that turns rows into codes, which `--inverse` reads. */
type Coded = { readonly model: Pick<Model<never>, 'codes'>; readonly trained: TrainedModel };

/** @throws ERR_CONFIG for a model without codes */
async function codesOf({ model, trained }: Coded): Promise<Codes<Samples>> {
  const { codes } = model;
  if (codes !== undefined) return codes;
  const able = (await loadModels()).filter((one) => one.codes !== undefined);
  const names = able.map(({ name }) => name).join(', ');
  const rule = `--inverse is for models that turn rows into codes: ${names}`;
  throw new SystemError('ERR_CONFIG', `${rule}; got ${trained.model}`);
}

/** The schema of a file of codes, with the column names that `predict --as csv` writes. */
async function codeFacts(applied: Coded): Promise<Preprocessing<'samples'>> {
  const { name = 'code', columns } = (await codesOf(applied)).of(applied.trained.facts);
  const features = Array.from({ length: columns }, (_, at) => {
    return { kind: 'number', name: `${name}${at}`, at, to: at, mean: 0 } as const;
  });
  const table = { named: true, fields: columns, features, leftOut: [], label: null } as const;
  const schema = { ...table, decimal: '.', dayFirst: false } as const;
  return { storage: 'f32', columns, base: 0, classes: [], scale: 1, schema };
}

/** Reconstructs rows from their codes, and names their columns. */
async function restoreRows(
  session: Session,
  applied: Coded,
  data: Samples,
): Promise<CodePredictions> {
  const { trained } = applied;
  const found = await (await codesOf(applied)).restore(session, trained, data);
  const { columnNames, base } = trained.facts as Pick<Samples, 'columnNames' | 'base'>;
  const names = Array.from({ length: found.columns }, (_, j) => columnNames[j] ?? `${j + base}`);
  return { ...restoreUnits(found, trained.facts), names };
}

/** Warns if a spreadsheet would not open the output file as the user expects. */
function tellOfSpreadsheets({ out, as }: PredictJob, data: Dataset, { warn }: Session): void {
  if (out === undefined) return;
  if (/\.(xlsx?|ods)$/i.test(out)) {
    warn(`${out} will be plain text, not a workbook: spreadsheets open --as csv --out FILE.csv`);
  } else if (as === 'csv' && data.kind === 'samples' && data.schema?.decimal === ',') {
    const remedy = 'the page of predict --page FILE.html saves them with semicolons';
    warn(`${out} will have decimal points, and commas between cells: ${remedy}`);
  }
}

/** Overrides a model's `groupBy`: predicting needs no group column. */
const groupBy = () => undefined;

export const predictJob = (job: PredictJob, hooks: JobHooks): Promise<JobDone> =>
  withOutput(job.out, hooks, (give) =>
    withModel(
      job,
      hooks,
      async (applied) => {
        const { session, trained } = applied;
        checkPredicts(applied.model, trained);
        checkProbabilities(job, applied.model, trained);
        const { as = 'lines', raw = false, probabilities, inverse, glance: most } = job;
        const glance = most === undefined ? undefined : openGlance(most, trained);
        const ids = as !== 'lines' || glance !== undefined;
        const terms = termsOf({ ...applied.model, groupBy }, trained.facts);
        const how = { hooks, ids, values: 'ignored' as const, everyLine: true, ...terms };
        return withRows(job, applied, how, async ({ model, data }) => {
          const all = data as Dataset;
          tellOfSpreadsheets(job, all, session);
          const parts = all.kind === 'corpus' ? [[0, all] as const] : partsOf(session.host, all);
          for (const [first, part] of parts) {
            const predictions =
              inverse === true
                ? await restoreRows(session, { model, trained }, part as Samples)
                : await predictRows(session, model, trained, part as never, {
                    probabilities: probabilities || ids,
                  });
            const names = namesOf(all, first);
            const form: PredictionForm = {
              as,
              raw,
              probabilities,
              follows: first > 0,
            };
            if (glance === undefined) await give(predictionLines(predictions, form, names));
            else glance.add(predictions, names, first);
          }
          const shown = glance && { glance: glance.end() };
          return { command: 'predict', rows: countOf(all), out: job.out ?? null, ...shown };
        });
      },
      predictsByRows,
    ),
  );
