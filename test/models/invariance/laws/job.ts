// A drawn job, and the calls that fit it and read its model alike for every kind of estimator.
import type { Library } from '../../../../bench/quality/library.ts';
import type { Random } from '../../../../bench/quality/random.ts';
import {
  labelColumn,
  weightColumn,
  type Row,
  type Table,
} from '../../../../bench/quality/table.ts';
import type { Exports, Options, Subject } from './exports.ts';
import type { Sizes } from './features.ts';

/** The laws call whatever an estimator or a model has. */
export type Duck = Record<string, (...parts: unknown[]) => Promise<never>>;

export type Context = {
  readonly library: Library;
  readonly exports: Exports;
  readonly folder: string;
};

export type Job = Context & {
  readonly subject: Subject;
  readonly options: Options;
  readonly table: Table;
  readonly random: Random;
};

/** A job with its model of the training rows. */
export type FittedJob = Job & { readonly model: Duck };

export type Law = {
  readonly name: string;
  applies(subject: Subject): boolean;
  /** Features that all of its draws have, if they suit the estimator. */
  readonly requires?: readonly string[];
  /** Features that half of its draws have one of. */
  readonly favours?: readonly string[];
  /** Features, and names of options, about which the law says nothing. */
  readonly excludes?: readonly string[];
  /** Default: 100 to 400 training rows, and 100 test rows. */
  drawSizes?(subject: Subject, random: Random): Sizes;
  /** Options that the law is about. */
  drawOptions?(subject: Subject, random: Random, features: readonly string[]): Options;
  /** @throws if the law is broken */
  check(job: FittedJob): Promise<void>;
};

export const has = ({ table }: Job, feature: string) => table.traits.includes(feature);

export const isRefusal = (error: unknown) => Reflect.get(Object(error), 'code') === 'ERR_CONFIG';

/** The result of a call, or undefined if the library refuses it. */
export async function unlessRefused<T>(call: () => T | Promise<T>): Promise<T | undefined> {
  try {
    return await call();
  } catch (error) {
    if (isRefusal(error)) return undefined;
    throw error;
  }
}

export function toFeatures(job: Job, rows: readonly Row[]): unknown[] {
  const { subject, table } = job;
  if (subject.role === 'texts') return rows.map((row) => row['review']);
  if (subject.role === 'ratings')
    return rows.map(({ user, item, [labelColumn]: rating }) => ({ user, item, rating }));
  if (has(job, 'matrix'))
    return rows.map((row) => table.columns.map(({ name }) => row[name] ?? NaN));
  const toCell = (cell: unknown) =>
    has(job, 'numbers as strings') && typeof cell === 'number' ? String(cell) : cell;
  return rows.map((row, i) => ({
    ...Object.fromEntries(table.columns.map(({ name }) => [name, toCell(row[name])])),
    ...(subject.role === 'ranker' && { qid: row['qid'] ?? `q${Math.floor(i / 10)}` }),
  }));
}

export const toLabels = ({ subject }: Job, rows: readonly Row[]) =>
  ['unsupervised', 'texts', 'ratings'].includes(subject.role)
    ? undefined
    : rows.map((row) => row[labelColumn]);

export const toWeights = (rows: readonly Row[]) =>
  weightColumn in rows[0]! ? { sampleWeight: rows.map((row) => row[weightColumn]) } : undefined;

/** The arguments of `fit`. */
export function toArguments(job: Job, rows: readonly Row[]): unknown[] {
  const parts = [toFeatures(job, rows), toLabels(job, rows), toWeights(rows)];
  return parts.slice(0, parts.findLastIndex(Boolean) + 1);
}

/** Trees and networks drop text and tags unless they are named. */
export function nameTextColumns({ subject, table }: Job) {
  const named = table.columns.filter(({ kind }) => kind === 'text' || kind === 'tags');
  if (named.length === 0 || subject.role === 'texts') return {};
  return { table: Object.fromEntries(named.map(({ kind, name }) => [kind, [name]])) };
}

export function createEstimator(job: Job, changes: Options = {}): Duck {
  const { library, subject, options } = job;
  const all = { threads: 1, ...nameTextColumns(job), ...options, ...changes };
  const estimator = subject.create(all);
  return has(job, 'pipeline')
    ? library.makePipeline(new library.StandardScaler(), estimator as never)
    : (estimator as Duck);
}

export const fit = (job: Job, rows: readonly Row[], changes?: Options): Promise<Duck> =>
  createEstimator(job, changes).fit(...toArguments(job, rows));

const toMatrix = (values: readonly (number | ArrayLike<number>)[]) =>
  Array.from(values, (row) => (typeof row === 'number' ? [row] : Array.from(row)));

/** Whether a row is noise, and whether it shares its cluster with each of the first rows. Clusters have no fixed order. */
const toMemberships = (clusters: readonly number[]) =>
  clusters.map((own) => [own < 0, ...clusters.slice(0, 30).map((k) => k === own)].map(Number));

/** The most informative numbers that a model gives for each row. */
export async function respond(job: Job, model: Duck, rows = job.table.test): Promise<number[][]> {
  const X = toFeatures(job, rows);
  if (job.subject.role === 'classifier') {
    const scores = await unlessRefused(() => model.predictProba(X));
    const margins = scores ?? (await unlessRefused(() => model.decisionFunction(X)));
    if (margins !== undefined) return toMatrix(margins);
    // A vote has only its labels.
    const labels: unknown[] = await model.predict(X);
    return labels.map((label) =>
      Array.from(model.classes as never, (one) => Number(one === label)),
    );
  }
  const call = (method: string): Promise<number[]> => model[method](X);
  if ('kneighbors' in model) return toMatrix(Reflect.get(await call('kneighbors'), 'distances'));
  if (!('predict' in model)) return toMatrix(await call('transform'));
  if (job.subject.role !== 'unsupervised') return toMatrix(await call('predict'));
  if ('scoreSamples' in model) return toMatrix(await call('scoreSamples'));
  return toMemberships(Array.from(await call('predict')));
}
