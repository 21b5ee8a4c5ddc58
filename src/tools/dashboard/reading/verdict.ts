// The sentences at the top of the page: whether the run converges, the cause of delays, and which host is slow.
import { traits } from '../../../models/traits/by-model.ts';
import type { TrainDone } from '../../../jobs/job.ts';
import type { RunEndLine } from '../log-line.ts';
import { msPerClock, waitShare, type TimeAccounts } from './accounts.ts';
import {
  isHigherBetter,
  isConvergenceMetric,
  listMetrics,
  listTrials,
  computeTrend,
  type Trend,
} from './progress.ts';
import { getStepUnit, metricName } from '../../../models/metrics/progress.ts';
import { resultSentence } from './result.ts';
import type { HostTrack, Run } from './run.ts';
import { minWaitShare, findStraggler, type Straggler } from './straggler.ts';
import {
  formatByteSize,
  formatTimeSpan,
  fileName,
  formatPercent,
  formatNumber,
  formatInteger,
} from './format.ts';
import type { Part, Sentence } from './sentence.ts';

export type Verdict = {
  /** Quality of the model. */
  readonly result?: Sentence | undefined;
  readonly state: 'loading' | 'training' | 'done' | 'stopped' | 'failed' | Silence;
  readonly progress: Sentence;
  /** The main cause of delay; for a failed run, the remedy. */
  readonly bottleneck: Sentence | undefined;
};

export const toPlainText = (sentence: Sentence): string =>
  sentence.map((part) => (typeof part === 'string' ? part : part.text)).join('');

const good = (text: string): Part => ({ text, tone: 'good' });
const bad = (text: string): Part => ({ text, tone: 'bad' });
const slow = (text: string): Part => ({ text, tone: 'slow' });

/** In a clock shorter than this, synchronisation takes about as long as the work. */
const shortClockMs = 5;
/** Delays are not reported for trainings shorter than this. */
const shortRunSeconds = 10;

const valueText = ({ name, value }: Trend) => `${metricName(name)} ${formatNumber(value)}`;

const changeText = ({ rate, per }: Trend) => `${formatPercent(rate)} per ${per}`;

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

function mainTrend({ steps }: Run): Trend | undefined {
  const [name] = listMetrics(steps);
  return name === undefined ? undefined : computeTrend(steps, name);
}

function endSentence(done: TrainDone, at: number, trend: Trend | undefined): Sentence {
  const { converged, passes, clocks } = done;
  const [count, noun] =
    passes > 0 ? [passes, getStepUnit(done.bestModel?.model ?? done.model)] : [clocks, 'clock'];
  const after = `after ${formatInteger(count)} ${noun}${count === 1 ? '' : 's'}`;
  const summary = traits[done.model]?.hasNoObjective
    ? ` ${after}`
    : `: objective ${formatNumber(done.objective)} ${after}`;
  const time = `, in ${formatTimeSpan(at)}.`;
  if (converged === true) return [good('Converged'), summary + time];
  const isImproving =
    trend?.direction === 'better' && trend.rate >= 0.005 && !isConvergenceMetric(trend.name);
  const what = trend?.name === 'objective' ? 'it' : metricName(trend?.name ?? '');
  const more = isImproving ? `; ${what} still ${trendVerb(trend)} ${changeText(trend)}.` : time;
  const head = done.stoppedEarly
    ? 'Stopped early'
    : converged === false
      ? 'Not converged'
      : 'Finished';
  return [converged === false ? bad(head) : head, summary + more];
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

const participantNoun = ({ byWorker }: TimeAccounts) => (byWorker ? 'worker' : 'host');

/** Names the straggler, and the cost to the others. */
function stragglerSentence(accounts: TimeAccounts, straggler: Straggler, past: boolean): Sentence {
  const noun = participantNoun(accounts);
  const name = slow(`${noun[0]!.toUpperCase()}${noun.slice(1)} ${straggler.participant}`);
  const [is, wait, waits, take] = past
    ? ['was', 'waited', 'waited', 'took']
    : ['is', 'wait', 'waits', 'takes'];
  if (straggler.waitShare < minWaitShare) {
    const times = `${straggler.slowdown.toFixed(1)} times as long per clock`;
    return [name, ` ${take} ${times}, but the others barely ${wait} for it.`];
  }
  const others = accounts.participants.filter(
    ([participant]) => participant !== straggler.participant,
  );
  const [only] = others.length === 1 ? others : [];
  const shareText = `${formatPercent(straggler.waitShare)} of`;
  return [
    name,
    only
      ? ` ${is} a straggler: ${noun} ${only[0]} ${waits} for it ${shareText} the time.`
      : ` ${is} a straggler: the others ${wait} for it ${shareText} the time.`,
  ];
}

/** Describes participants that wait for each other about equally. */
function exchangeSentence(accounts: TimeAccounts, past: boolean): Sentence {
  const { total } = accounts;
  const shareText = `${formatPercent(total.waited / total.time)} of the time`;
  const head = `Workers ${past ? 'waited' : 'wait'} for each other ${shareText}`;
  const ms = msPerClock(total) ?? Infinity;
  if (ms >= shortClockMs) return [`${head}.`];
  return [`${head}: a clock has only ${formatTimeSpan(ms / 1000)} of work.`];
}

/** A host counts as silent after this long: a running one reports several times a second. */
const silentSeconds = 1;

/** True for a host that has stopped reporting: its last status may be out of date. */
export const isSilent = ({ at }: Run, { status, lastLineAt }: HostTrack): boolean =>
  status !== undefined && at - lastLineAt >= silentSeconds;

/** Names a host that has stopped reporting, if there is one. */
function silentSentence(run: Run): Sentence | undefined {
  const { hosts, at } = run;
  const silent = hosts.find((host) => isSilent(run, host));
  if (silent === undefined) return undefined;
  const name = slow(`Host ${silent.rank}`);
  const since = `has been silent for ${formatTimeSpan(at - silent.lastLineAt)}`;
  return [name, ` (${silent.host}) ${since}: its process may be suspended or its machine down.`];
}

/** The main cause of delay. */
function describeDelay({ accounts: { all, now }, end }: Run, past: boolean): Sentence | undefined {
  const { seconds } = end?.done ?? {};
  if (seconds !== undefined && seconds.load + seconds.train < shortRunSeconds) return undefined;
  if (seconds !== undefined && seconds.load > seconds.train) {
    const train = `training ${formatTimeSpan(seconds.train)}`;
    return [`Data loading took ${formatTimeSpan(seconds.load)}, ${train}.`];
  }
  const accounts = past ? all : now;
  const { total } = accounts;
  const { time, waited, idle, clocks } = total;
  // Threads start one after the other, so waiting before the end of the first clock means nothing.
  if (clocks === 0) return undefined;
  const forWork = waitShare(total, 'scheduler');
  if (forWork >= minWaitShare) {
    const shareText = `${formatPercent(forWork)} of the time`;
    return [
      slow('The scheduler'),
      ` ${past ? 'was' : 'is'} the bottleneck: workers ${past ? 'waited' : 'wait'} for it ${shareText}.`,
    ];
  }
  const straggler = findStraggler(accounts);
  if (straggler) return stragglerSentence(accounts, straggler, past);
  if (waited >= minWaitShare * time) return exchangeSentence(accounts, past);
  if (idle >= minWaitShare * time) {
    return [`Workers ${past ? 'were' : 'are'} idle ${formatPercent(idle / time)} of their time.`];
  }
  const computed = `${formatPercent(1 - (waited + idle) / time)} of the time`;
  return [`No bottleneck: workers ${past ? 'computed' : 'compute'} ${computed}.`];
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

/** `silence`: the reason why no more lines will come. */
export function buildVerdict(run: Run, silence?: Silence): Verdict {
  const { end } = run;
  const trend = mainTrend(run);
  const past = end !== undefined || silence !== undefined;
  const bottleneck = (past ? undefined : silentSentence(run)) ?? describeDelay(run, past);
  if (end?.done !== undefined) {
    const details = { result: resultSentence(run), bottleneck };
    // If trials chose the number of rounds, a falling training loss is no reason for more.
    const finalTrend = listTrials(run.steps).length > 0 ? undefined : trend;
    return { state: 'done', progress: endSentence(end.done, run.at, finalTrend), ...details };
  }
  if (end !== undefined) return faultSentences(end);
  if (silence) return { state: silence, progress: goneSentence(run, silence, trend), bottleneck };
  const loading = loadingSentence(run);
  if (trend === undefined && loading) return { state: 'loading', progress: loading, bottleneck };
  const justStarted: Sentence = ['Training has started; the first pass is in progress.'];
  return { state: 'training', progress: trend ? trendSentence(trend) : justStarted, bottleneck };
}
