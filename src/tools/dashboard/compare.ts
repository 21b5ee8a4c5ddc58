// Differences between two runs: their settings, and their results. Pure.
import { formatBytes, formatMetric } from '../../base/format.ts';
import type { RunCard } from './run-card.ts';
import {
  findTimesToTarget,
  commonMetric,
  listDifferingRows,
  toComparisonRows,
  type ComparisonRow,
} from './reading/compare.ts';
import { metricName } from '../../models/metrics/progress.ts';
import type { Run } from './reading/run.ts';
import { formatTimeSpan, formatNumber } from './reading/format.ts';

export type LoggedRun = {
  readonly card: RunCard;
  readonly run: Run;
  readonly isRunning: boolean;
};

/** Job fields left out: shown elsewhere, or without effect on the model. */
const omittedFields = new Set([
  'command',
  'sources',
  'data',
  'test',
  'out',
  'watched',
  'profiled',
  'options',
]);

/** Flattens a job into [path, value] pairs. The group names `input` and `options` are left out of paths. */
function* flattenJob(value: object, path: readonly string[] = []): Generator<[string, string]> {
  for (const [name, field] of Object.entries(value) as [string, unknown][]) {
    if (path.length === 0 && omittedFields.has(name)) continue;
    const fieldPath = ['input', 'options'].includes(name) ? path : [...path, name];
    if (typeof field === 'object' && field !== null && !Array.isArray(field))
      yield* flattenJob(field, fieldPath);
    else yield [fieldPath.join(' '), typeof field === 'string' ? field : JSON.stringify(field)];
  }
}

/** The file's name, and the beginning of its hash. */
const formatFile = ({ path, sha256 }: RunCard['files'][number]) =>
  `${path.split(/[\\/]/).at(-1)}${sha256 === null ? '' : ` ${sha256.slice(0, 8)}`}`;

function listSettings({ card, run }: LoggedRun): ReadonlyMap<string, string> {
  const { version, node, platform, processor, files } = card;
  const { maxIter, randomState, ...job } = card.job;
  return new Map([
    ...flattenJob(job.options),
    ...flattenJob({ ...(maxIter && { 'max-iter': maxIter }), 'random-state': randomState, ...job }),
    ['hosts', `${run.end?.done?.hosts ?? run.hosts.length}`],
    ['data', files.map(formatFile).join(', ')],
    ...Object.entries({ version, 'Node.js': node, system: platform, processor }),
  ]);
}

/** Settings that differ. */
export const diffSettings = (runs: readonly LoggedRun[]): readonly ComparisonRow[] =>
  listDifferingRows(runs.map(listSettings));

function describeEnding({ run: { end, at }, isRunning }: LoggedRun): string {
  if (isRunning) return `still running after ${formatTimeSpan(at)}`;
  if (end === undefined) return `was killed after ${formatTimeSpan(at)}`;
  const { done, fault, exitCode } = end;
  if (done === undefined)
    return `${fault?.code ?? `exit code ${exitCode}`} after ${formatTimeSpan(at)}`;
  if (done.stoppedEarly !== undefined) return `stopped early by ${done.stoppedEarly}`;
  return done.converged === null ? 'done' : done.converged ? 'converged' : 'did not converge';
}

/** Time that each run took to reach a common target: the best value that every run has reached. */
function timeRow(runs: readonly LoggedRun[]): readonly ComparisonRow[] {
  const named = runs.map(({ run }, i) => ({ name: `${i}`, run }));
  const metric = commonMetric(named);
  if (metric === undefined) return [];
  const { value, arrivals } = findTimesToTarget(named, metric);
  const values = arrivals.map(({ at }) => formatTimeSpan(at));
  return [{ name: `time to ${metricName(metric)} ${formatNumber(value)}`, values }];
}

function listResults({ run: { end, at } }: LoggedRun): ReadonlyMap<string, string> {
  const { done } = end ?? {};
  if (done === undefined) return new Map();
  const { objective, metrics, nIter, clocks, seconds, bytesSent, modelHash } = done;
  const numbers = Object.entries({ objective, ...metrics });
  return new Map([
    ...numbers.map(([name, value]) => [name, formatMetric(name, value)] as const),
    ...Object.entries({ nIter, clocks }).map(([name, value]) => [name, `${value}`] as const),
    ['time', formatTimeSpan(at)],
    ['data loading', formatTimeSpan(seconds.load)],
    ...(bytesSent > 0 ? [['sent', formatBytes(bytesSent)] as const] : []),
    ['model', modelHash.slice(0, 12)],
  ]);
}

/** Results side by side. */
export function compareResults(runs: readonly LoggedRun[]): readonly ComparisonRow[] {
  const end = { name: 'end', values: runs.map(describeEnding) };
  return [end, ...timeRow(runs), ...toComparisonRows(runs.map(listResults))];
}
