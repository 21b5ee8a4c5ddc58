// Differences between two runs: their settings, and their results. Pure.
import { bytesText, metricText } from '../../base/format.ts';
import type { RunCard } from './run-card.ts';
import { arrivalsOf, commonMetric, differing, rowsOf, type Row } from './reading/compare.ts';
import { metricName } from './reading/progress.ts';
import type { Run } from './reading/run.ts';
import { duration, short } from './reading/words.ts';

export type Logged = {
  readonly card: RunCard;
  readonly run: Run;
  /** True if the run is still going on. */
  readonly goesOn: boolean;
};

/** Job fields left out: shown elsewhere, or without effect on the model. */
const untold = new Set(['command', 'data', 'test', 'out', 'watched', 'profiled', 'options']);

/** Flattens a job into [path, value] pairs. The group names `input` and `options` are left out of paths. */
function* leaves(value: object, path: readonly string[] = []): Generator<[string, string]> {
  for (const [name, own] of Object.entries(value) as [string, unknown][]) {
    if (path.length === 0 && untold.has(name)) continue;
    const place = ['input', 'options'].includes(name) ? path : [...path, name];
    if (typeof own === 'object' && own !== null && !Array.isArray(own)) yield* leaves(own, place);
    else yield [place.join(' '), typeof own === 'string' ? own : JSON.stringify(own)];
  }
}

/** The file's name, and the beginning of its hash. */
const fileText = ({ path, sha256 }: RunCard['files'][number]) =>
  `${path.split(/[\\/]/).at(-1)}${sha256 === null ? '' : ` ${sha256.slice(0, 8)}`}`;

function askedOf({ card, run }: Logged): ReadonlyMap<string, string> {
  const { version, node, platform, processor, job, files } = card;
  return new Map([
    ...leaves(job.options),
    ...leaves(job),
    ['hosts', `${run.end?.done?.hosts ?? run.hosts.length}`],
    ['data', files.map(fileText).join(', ')],
    ...Object.entries({ version, 'Node.js': node, system: platform, processor }),
  ]);
}

/** Settings that differ. */
export const differences = (runs: readonly Logged[]): readonly Row[] =>
  differing(runs.map(askedOf));

function endingOf({ run: { end, at }, goesOn }: Logged): string {
  if (goesOn) return `still runs, for ${duration(at)} so far`;
  if (end === undefined) return `was killed after ${duration(at)}`;
  const { done, fault, exitCode } = end;
  if (done === undefined) return `${fault?.code ?? `exit code ${exitCode}`} after ${duration(at)}`;
  if (done.stoppedEarly !== undefined) return `ended early by ${done.stoppedEarly}`;
  return done.converged === null ? 'done' : done.converged ? 'converged' : 'did not converge';
}

/** Time that each run took to reach a common target: the best value that every run has reached. */
function timeRow(runs: readonly Logged[]): readonly Row[] {
  const named = runs.map(({ run }, i) => ({ name: `${i}`, run }));
  const metric = commonMetric(named);
  if (metric === undefined) return [];
  const { value, arrivals } = arrivalsOf(named, metric);
  const values = arrivals.map(({ at }) => duration(at));
  return [{ name: `time to ${metricName(metric)} ${short(value)}`, values }];
}

function foundOf({ run: { end, at } }: Logged): ReadonlyMap<string, string> {
  const { done } = end ?? {};
  if (done === undefined) return new Map();
  const { objective, metrics, passes, clocks, seconds, bytesSent, modelHash } = done;
  const numbers = Object.entries({ objective, ...metrics });
  return new Map([
    ...numbers.map(([name, value]) => [name, metricText(name, value)] as const),
    ...Object.entries({ passes, clocks }).map(([name, value]) => [name, `${value}`] as const),
    ['time', duration(at)],
    ['of it loading', duration(seconds.load)],
    ...(bytesSent > 0 ? [['sent', bytesText(bytesSent)] as const] : []),
    ['model', modelHash.slice(0, 12)],
  ]);
}

/** Results side by side. */
export function results(runs: readonly Logged[]): readonly Row[] {
  const end = { name: 'end', values: runs.map(endingOf) };
  return [end, ...timeRow(runs), ...rowsOf(runs.map(foundOf))];
}
