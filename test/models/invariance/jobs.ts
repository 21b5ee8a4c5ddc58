// Runs the jobs of the command line in this process, without threads: train, predict and evaluate.
import { createHash } from 'node:crypto';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import { parseCommandLine } from '../../../src/apps/cli/arguments/parse.ts';
import type { Job, JobEvent, JobHooks, TrainDone, TrainJob } from '../../../src/jobs/job.ts';
import { runJob } from '../../../src/jobs/run-job.ts';
import { chooseVariant } from '../../../src/engine/memory/kernels.ts';
import type { Metrics } from '../../../src/models/core/options/options.ts';
import { createPooledHost } from '../../helpers/pooled-hosts.ts';
import { trainable } from '../../helpers/registry.ts';
import { parseTrainJob, trainOnSite } from '../../helpers/resumed.ts';
import { makeHost } from '../../helpers/threadless.ts';
import { drawTrainingRows, formatRows, type Row } from './datasets.ts';
import { hasOption, isClassifier, isImplicit, mergeOptions, type Variant } from './variants.ts';
import { formatMessage } from '../../../src/base/message.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-invariance-'));
test.after(() => rmSync(folder, { recursive: true }));

let paths = 0;
export const createPath = () => join(folder, `path-${paths++}`);

/** Predictions use the library's kernels, because other rounding can end an iterative encoder a pass earlier. */
const predictionVariant = chooseVariant({ reproducible: false });
export const quietHooks: JobHooks = {
  signal: new AbortController().signal,
  onEvent: () => undefined,
  makeHost,
};

/** Writes the rows to a file that is named by its content, and returns the path. */
export function writeRows(variant: Variant, rows: readonly Row[]): string {
  const { extension, text } = formatRows(variant, rows);
  const path = join(
    folder,
    `${createHash('sha1').update(text).digest('hex').slice(0, 12)}.${extension}`,
  );
  if (!existsSync(path)) writeFileSync(path, text);
  return path;
}

export type Training = { readonly rows: readonly Row[]; readonly options?: string };

export type Fit = {
  readonly variant: Variant;
  /** Folder of the saved model. */
  readonly directory: string;
  readonly result: TrainDone;
  readonly warnings?: readonly string[];
};

export const readCard = (directory: string) =>
  JSON.parse(readFileSync(join(directory, 'model.json'), 'utf8')) as {
    facts: { features: number; lambda?: number; alpha?: number };
  };

/** The tolerance of solvers with a duality gap, at most: their distance from the optimum is about its square root. */
const gapMax = 1e-5;

export function findGapTolerance({ model: { tol } }: Variant): number | undefined {
  return tol?.help.includes('gap') ? Math.min(gapMax, tol.default) : undefined;
}

/** The arguments of `perpetuum train`, without `--out`. */
export function formatTraining(variant: Variant, { rows, options = '' }: Training): string {
  const { model, task, layout } = variant;
  const isLabelled = task !== 'unsupervised' && layout !== 'ratings' && layout !== 'sparse';
  const gap = variant.options.includes('--solver sgd') ? undefined : findGapTolerance(variant);
  const implied = [
    isLabelled && '--label y',
    layout === 'mixed' && '--text note',
    // nmf takes no missing cells beside texts.
    layout === 'mixed' && model.name === 'nmf' && '--missing mean',
    hasOption(variant, 'task') &&
      `--task ${isClassifier(variant) ? 'classification' : 'regression'}`,
    gap !== undefined && `--tol ${gap}`,
  ].filter((option) => option !== false);
  return `${model.name} ${writeRows(variant, rows)} ${mergeOptions(...implied, variant.options, options)}`;
}

export function parseJob(line: string): Job {
  const words = (line.match(/"[^"]*"|\S+/g) ?? []).map((word) => word.replaceAll('"', ''));
  const request = parseCommandLine(words, trainable);
  if (request.kind !== 'job') throw new Error(`not a job: ${line}`);
  return request.job;
}

const fits = new Map<string, Promise<Fit>>();

/** Trains on one host with one worker, and saves the model. Equal trainings run once. */
export function fit(variant: Variant, training: Training): Promise<Fit> {
  const line = formatTraining(variant, training);
  const train = async () => {
    const [directory, warnings] = [createPath(), [] as string[]];
    const whole = `${line} --out ${directory}`;
    // `parseTrainJob` leaves out the evaluation on held-out rows.
    const job = line.includes('--cross-validate')
      ? (parseJob(`train ${whole}`) as TrainJob)
      : parseTrainJob(whole);
    const onEvent = (event: JobEvent) =>
      void (event.kind === 'warning' && warnings.push(formatMessage(event.text)));
    const result = await trainOnSite(job, { threads: [1], makeHost }, () => ({ onEvent }));
    return { variant, directory, result, warnings };
  };
  if (!fits.has(line)) fits.set(line, train());
  return fits.get(line)!;
}

/** The numbers that a model gives for a row: `value`, `low` and `high`, or one for each class, code or topic. */
export type Prediction = Readonly<Record<string, number>>;

/** A line of `predict --as jsonl`. */
type Line = {
  readonly prediction?: number;
  readonly low?: number;
  readonly high?: number;
  readonly label?: string;
  readonly score?: number;
  readonly code?: readonly number[];
  readonly probabilities?: Readonly<Record<string, unknown>>;
  readonly intervals?: Readonly<Record<string, readonly number[]>>;
};

function fromLine({ prediction, low, high, label, score, code, probabilities }: Line): Prediction {
  if (score !== undefined) return { score };
  if (code !== undefined) return Object.fromEntries(code.entries());
  if (probabilities !== undefined) return probabilities as Prediction;
  if (prediction === undefined) return { [String(label)]: 1 };
  return { value: prediction, ...(low !== undefined && { low, high: high! }) };
}

/** The part of a line of several targets that is about one of them. */
function selectTarget(line: Line, target: string): Line {
  const value = (line as Readonly<Record<string, unknown>>)[target];
  // `neighbours` has its distance and the names of its nearest rows in this field.
  const ends = line.intervals?.[target] ?? [];
  const [low, high] = typeof ends[1] === 'number' ? ends : [];
  if (typeof value === 'number')
    return { prediction: value, ...(low !== undefined && { low, high: high! }) };
  const probabilities = line.probabilities?.[target] as Line['probabilities'];
  return { label: String(value), ...(probabilities && { probabilities }) };
}

/** `perpetuum predict`. `target`: the one to return, of a model with several. */
export async function predict(
  { variant, directory }: Fit,
  rows: readonly Row[],
  target?: string,
): Promise<readonly Prediction[]> {
  let text = '';
  const onEvent = (event: JobEvent) => void (event.kind === 'output' && (text += event.text));
  const job = parseJob(`predict ${directory} ${writeRows(variant, rows)} --as jsonl --threads 1`);
  await runJob(job, {
    ...quietHooks,
    onEvent,
    makeHost: (options) => createPooledHost({ ...options, variant: predictionVariant }),
  });
  const lines = text
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line) as Line);
  return lines.map((line) => fromLine(target === undefined ? line : selectTarget(line, target)));
}

const evaluations = new Map<string, Metrics>();

/** `perpetuum evaluate`. Equal evaluations run once. */
export async function evaluate(
  { variant, directory }: Fit,
  rows: readonly Row[],
): Promise<Metrics> {
  const known = isImplicit(variant)
    ? `--exclude-known ${writeRows(variant, drawTrainingRows(variant))}`
    : '';
  const line = `evaluate ${directory} ${writeRows(variant, rows)} ${known} --threads 1`;
  if (!evaluations.has(line)) {
    const done = await runJob(parseJob(line), quietHooks);
    evaluations.set(line, done.command === 'evaluate' ? done.metrics : {});
  }
  return evaluations.get(line)!;
}

/** Every property asks about every variant, and parsing is slow. */
const parsedOptions = new Map<string, ReturnType<typeof parseTrainJob>['options']>();

function parseOptions(variant: Variant) {
  const line = `${variant.model.name} rows.csv ${variant.options}`;
  if (!parsedOptions.has(line)) parsedOptions.set(line, parseTrainJob(line).options);
  return parsedOptions.get(line)!;
}

export const takesWarmStart = (variant: Variant): boolean =>
  variant.model.refuseWarmStart?.(parseOptions(variant)) === undefined;

export const canSpill = (variant: Variant): boolean =>
  variant.model.mustNotSpill !== undefined &&
  variant.model.mustNotSpill(parseOptions(variant)) === undefined;

/** The options that update a model. A forest counts the model's trees in --n-estimators. */
export const formatWarmStart = ({ variant, directory }: Fit): string =>
  `--warm-start ${directory}${/-(forest|trees)$/.test(variant.model.name) ? ' --n-estimators 40' : ''}`;
