// The sentences at the top of the page: the run's state, and whether it converges. delay.ts adds what slows it down.
import { traits } from '../../../models/traits/by-model.ts';
import type { TrainDone } from '../../../jobs/job.ts';
import type { RunEndLine } from '../log-line.ts';
import { describeDelay } from './delay.ts';
import { isHigherBetter, isConvergenceMetric, listMetrics, listTrials } from './progress.ts';
import { computeTrend, type Trend } from './trend.ts';
import { getStepUnit, metricName } from '../../../models/metrics/progress.ts';
import { resultSentence } from './result.ts';
import type { Run } from './run.ts';
import {
  formatByteSize,
  formatTimeSpan,
  fileName,
  formatPercent,
  formatNumber,
  formatInteger,
} from './format.ts';
import type { Part, Sentence } from './sentence.ts';
import { readValidationCurve, type ValidationCurve } from './validation.ts';
import { readIteration } from '../../../engine/program/progress.ts';

export type Verdict = {
  /** Quality of the model. */
  readonly result?: Sentence | undefined;
  readonly state: 'loading' | 'training' | 'done' | 'stopped' | 'failed' | Silence;
  readonly progress: Sentence;
  /** The main cause of delay; for a failed run, the remedy. */
  readonly bottleneck: Sentence | undefined;
  /** What to do about that delay. */
  readonly advice?: Sentence | undefined;
};

export const toPlainText = (sentence: Sentence): string =>
  sentence.map((part) => (typeof part === 'string' ? part : part.text)).join('');

const good = (text: string): Part => ({ text, tone: 'good' });
const bad = (text: string): Part => ({ text, tone: 'bad' });

const valueText = ({ name, value }: Trend) => `${metricName(name)} ${formatNumber(value)}`;

/** A slow change is given for as many steps as make it visible. */
function changeText({ rate, per }: Trend): string {
  const steps = 10 ** Math.max(0, Math.ceil(Math.log10(1e-4 / rate)));
  const unit =
    steps === 1 ? per : `${formatInteger(steps)} ${per === 'pass' ? 'passes' : 'clocks'}`;
  return `${formatPercent(rate * steps)} per ${unit}`;
}

const trendVerb = ({ name, direction }: Trend) =>
  (direction === 'better') === isHigherBetter(name) ? 'rises' : 'falls';

/** Describes the trend of a run that is still going. */
function trendSentence(trend: Trend): Sentence {
  const from = trend.best === undefined ? '' : ` (best: ${formatNumber(trend.best)})`;
  switch (trend.direction) {
    case 'better':
      return [
        good('Converging'),
        `: ${valueText(trend)}, ${trendVerb(trend)} ${changeText(trend)}.`,
      ];
    case 'worse':
      return [
        bad('Getting worse'),
        `: ${valueText(trend)}, ${trendVerb(trend)} ${changeText(trend)}${from}.`,
      ];
    case 'level':
      return ['Plateaued', `: ${valueText(trend)} has stopped changing.`];
    case 'diverged':
      return [bad('Diverged'), `: ${valueText(trend)}${from}.`];
    case 'unknown':
      return [`Training: ${valueText(trend)} so far.`];
  }
}

function overfittingSentence({ begin }: Run, { name, points, best }: ValidationCurve): Sentence {
  const round = `${getStepUnit(begin?.model)} ${formatInteger(readIteration(best.values)!)}`;
  const [lowest, last] = [best.values[name]!, points.at(-1)![1]].map((loss) => formatNumber(loss));
  const rise = `the validation loss has risen from ${lowest} to ${last}`;
  return [bad('Overfitting'), ` after ${round}: ${rise}, while the training loss has fallen.`];
}

function mainTrend({ steps }: Run): Trend | undefined {
  const [name] = listMetrics(steps);
  return name === undefined ? undefined : computeTrend(steps, name);
}

function endSentence(done: TrainDone, at: number, trend: Trend | undefined): Sentence {
  const { converged, nIter, clocks } = done;
  const [count, noun] =
    nIter > 0 ? [nIter, getStepUnit(done.bestModel?.model ?? done.model)] : [clocks, 'clock'];
  const after = `after ${formatInteger(count)} ${noun}${count === 1 ? '' : 's'}`;
  const summary = traits[done.model]?.hasNoObjective
    ? ` ${after}`
    : `: objective ${formatNumber(done.objective)} ${after}`;
  const time = `, in ${formatTimeSpan(at)}.`;
  if (converged === true && !done.stoppedEarly) return [good('Converged'), summary + time];
  const isImproving =
    trend?.direction === 'better' && trend.rate >= 0.005 && !isConvergenceMetric(trend.name);
  const what = trend?.name === 'objective' ? 'it' : metricName(trend?.name ?? '');
  const more = isImproving ? `; ${what} still ${trendVerb(trend)} ${changeText(trend)}.` : time;
  const head = done.stoppedEarly
    ? `Stopped by ${done.stoppedEarly === 'deadline' ? 'the deadline' : done.stoppedEarly}`
    : converged === false
      ? 'Not converged'
      : 'Finished';
  return [converged === false || done.stoppedEarly ? bad(head) : head, summary + more];
}

const listFiles = ({ begin }: Run) => begin?.data.map(fileName).join(', ') ?? 'the data';

function loadingSentence(run: Run): Sentence | undefined {
  const loads = run.hosts.flatMap(({ loading }) => loading ?? []);
  const [done, total] = (['bytesDone', 'bytesTotal'] as const).map((name) =>
    loads.reduce((sum, load) => sum + load[name], 0),
  ) as [number, number];
  if (done < total)
    return [`Reading ${listFiles(run)}: ${formatByteSize(done)} of ${formatByteSize(total)}.`];
  if (run.hosts.some(({ status }) => status !== undefined)) return undefined;
  const next = total === 0 ? `reads ${listFiles(run)}` : `trains on ${formatByteSize(total)}`;
  return [`Starting up: next it ${next}.`];
}

/** Why no more lines arrive for a run that has no `end` line. */
export type Silence = 'lost' | 'unfinished';

function goneSentence({ at }: Run, silence: Silence, trend: Trend | undefined): Sentence {
  const last = trend === undefined ? '' : ` Last reported: ${valueText(trend)}.`;
  const [head, why] = {
    lost: ['Connection lost', 'the run was killed, or cannot be reached from here'],
    unfinished: ['Unfinished', 'the run was killed, or is still running'],
  }[silence] as [string, string];
  return [bad(head), ` after ${formatTimeSpan(at)}: ${why}.${last}`];
}

/** The verdict of a failed run. The remedy takes the place of the cause of delay. */
function faultSentences({ fault, exitCode }: RunEndLine): Verdict {
  const { code, message = `it exited with code ${exitCode}` } = fault ?? {};
  const [first = '', advice] = message.split('\n');
  const isStopped = code === 'ERR_ABORTED' || code === 'ERR_DEADLINE';
  const [state, head] = isStopped
    ? (['stopped', 'Stopped'] as const)
    : (['failed', 'Failed'] as const);
  return { state, progress: [bad(head), `: ${first}`], bottleneck: advice ? [advice] : undefined };
}

/** The latest loss of a host, and what followed; undefined if there was none. */
export function describeRestart({ restarts: { at, text } }: Run): Sentence | undefined {
  if (text === '') return undefined;
  return [bad('Restarted'), ` after ${formatTimeSpan(at)}: ${text.replace('\n', '; ')}.`];
}

/** `silence`: the reason why no more lines will come. */
export function buildVerdict(run: Run, silence?: Silence): Verdict {
  const { end } = run;
  const trend = mainTrend(run);
  const past = end !== undefined || silence !== undefined;
  const delay = describeDelay(run, past);
  const validation = readValidationCurve(run.steps);
  const overfitting = validation?.isOverfitting ? overfittingSentence(run, validation) : undefined;
  if (end?.done !== undefined) {
    const details = { result: resultSentence(run), ...delay };
    // If trials chose the number of rounds, a falling training loss is no reason for more.
    const finalTrend = listTrials(run.steps).length > 0 ? undefined : trend;
    const ended = endSentence(end.done, run.at, overfitting ? undefined : finalTrend);
    const kept =
      end.done.nIter === readIteration(validation?.best.values)
        ? ' The saved model is the best one.'
        : '';
    const progress = overfitting ? [...ended, ' ', ...overfitting, kept] : ended;
    return { state: end.done.stoppedEarly ? 'stopped' : 'done', progress, ...details };
  }
  if (end !== undefined) return faultSentences(end);
  if (silence) return { state: silence, progress: goneSentence(run, silence, trend), ...delay };
  const loading = loadingSentence(run);
  if (trend === undefined && loading) return { state: 'loading', progress: loading, ...delay };
  const justStarted: Sentence = ['Training has started; the first pass is in progress.'];
  const progress = overfitting ?? (trend ? trendSentence(trend) : justStarted);
  return { state: 'training', progress, ...delay };
}
