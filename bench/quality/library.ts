// Fits a job through the public interface of a built project, which may be an earlier release.
import { writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import type * as perpetuum from '../../src/index.ts';
import type { Job } from './job.ts';
import type { Options } from './models.ts';
import { labelColumn, weightColumn, type Row } from './table.ts';

export type Library = typeof perpetuum;

/** What the sweep uses of the models. */
export type Fitted = Pick<
  perpetuum.RegressionModel,
  'oobScore' | 'predictIntervals' | 'featureNamesIn' | 'save'
> &
  Pick<perpetuum.GaussianMixtureModel, 'scoreSamples' | 'scoreSampleOne'> &
  Pick<perpetuum.FactorModel, 'columns' | 'transform' | 'transformOne' | 'inverseTransform'> &
  Pick<perpetuum.UMAPModel, 'embedding' | 'params'> &
  Pick<perpetuum.NearestNeighborsModel, 'kneighbors' | 'kneighborsOne'> & {
    readonly classes?: readonly string[];
    predict(rows: readonly Row[]): Promise<ArrayLike<number | string>>;
    predictOne(row: Row): number | string;
    predictProba(rows: readonly Row[]): Promise<number[][]>;
    predictProbaOne(row: Row): number[];
    shapValues(rows: readonly Row[], options?: object): Promise<perpetuum.ShapValues>;
  };

type Estimator = { fit(rows: readonly Row[], label?: string): Promise<Fitted> };

/** A job, and a folder for its files. */
export type Trial = Job & { readonly library: Library; readonly folder: string };

const fitLimitMs = 120_000;

export const importLibrary = async (project: string) =>
  (await import(pathToFileURL(resolve(project, 'build/dist/index.js')).href)) as Library;

export const describeError = (error: unknown) =>
  `error: ${String(error).split('\n')[0]!.slice(0, 200)}`;

export const readsFiles = ({ spec }: Job): boolean => /^[a-z]/.test(spec.name);

const listOptions = ({ options, isWeighted }: Job) => ({
  ...options,
  ...(isWeighted && { sampleWeight: weightColumn }),
});

function listTableOptions({ spec, table }: Job) {
  const named = table.columns.filter(({ kind }) => kind === 'text' || kind === 'tags');
  const isTold = spec.isToldColumns === true && named.length > 0;
  return isTold && { table: Object.fromEntries(named.map(({ kind, name }) => [kind, [name]])) };
}

export function createEstimator(trial: Trial, more: Options = {}): Estimator {
  const classes = trial.library as unknown as Record<string, new (options: Options) => Estimator>;
  const signal = AbortSignal.timeout(fitLimitMs);
  return new classes[trial.spec.name]!({
    ...listOptions(trial),
    ...listTableOptions(trial),
    threads: 1,
    signal,
    ...more,
  });
}

/** Writes the rows as CSV, and trains on that file. */
export function trainOnFile(trial: Trial, rows: readonly Row[], more: Options) {
  const names = Object.keys(rows[0]!);
  const lines = [names, ...rows.map((row) => names.map((name) => row[name]))].map((cells) =>
    cells.map((cell) => (typeof cell === 'string' ? `"${cell.replaceAll('"', '""')}"` : cell)),
  );
  const data = join(trial.folder, 'rows.csv');
  writeFileSync(data, `${lines.join('\n')}\n`);
  const signal = AbortSignal.timeout(fitLimitMs);
  const call = { model: trial.spec.name, data, label: labelColumn, threads: 1, signal };
  return trial.library.train({
    ...call,
    ...listTableOptions(trial),
    options: listOptions(trial),
    ...more,
  });
}

/** `from`: the model of a warm start. */
export async function fit(
  trial: Trial,
  rows: readonly Row[],
  from?: Fitted,
  more: Options = {},
): Promise<Fitted> {
  if (!readsFiles(trial)) {
    const label = trial.spec.target === 'none' ? undefined : labelColumn;
    return createEstimator(trial, { ...(from && { warmStart: from }), ...more }).fit(rows, label);
  }
  const [warmStart, out] = [join(trial.folder, 'start'), join(trial.folder, 'trained')];
  await from?.save(warmStart);
  await trainOnFile(trial, rows, { out, ...(from && { warmStart }) });
  return loadModel(trial, out);
}

export async function loadModel({ library, spec }: Trial, folder: string): Promise<Fitted> {
  const loading =
    spec.target === 'none'
      ? library.load(folder, library[spec.name as 'KMeans'])
      : library.load(folder);
  return (await loading) as unknown as Fitted;
}
