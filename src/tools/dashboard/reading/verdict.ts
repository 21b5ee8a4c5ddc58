// The sentences at the top of the page: whether the run converges, the cause of delays, and which host is slow.
import type { TrainDone } from '../../../jobs/job.ts';
import type { EndLine } from '../log-line.ts';
import { pace, waitOf, type Accounts } from './accounts.ts';
import { isBetterHigh, isSign, metricName, metricsOf, trendOf, type Trend } from './progress.ts';
import { resultSentence } from './result.ts';
import type { HostTrack, Run } from './run.ts';
import { notable, suspectOf, type Suspect } from './suspect.ts';
import { bytes, duration, fileName, share, short, whole } from './words.ts';
import type { Part, Sentence } from './sentence.ts';

export type Verdict = {
  /** Quality of the model. */
  readonly result?: Sentence | undefined;
  readonly state: 'loading' | 'training' | 'done' | 'stopped' | 'failed' | Silence;
  readonly progress: Sentence;
  /** The main cause of delay; for a failed run, the remedy. */
  readonly hindrance: Sentence | undefined;
};

export const textOf = (sentence: Sentence): string =>
  sentence.map((part) => (typeof part === 'string' ? part : part.text)).join('');

const good = (text: string): Part => ({ text, tone: 'good' });
const bad = (text: string): Part => ({ text, tone: 'bad' });
const slow = (text: string): Part => ({ text, tone: 'slow' });

/** In a clock shorter than this, synchronisation takes about as long as the work. */
const shortClockMs = 5;
/** Delays are not reported for trainings shorter than this. */
const shortRunSeconds = 10;

const valueText = ({ name, value }: Trend) => `${metricName(name)} ${short(value)}`;

const changeText = ({ rate, per }: Trend) => `${share(rate)} a ${per}`;

const moves = ({ name, going }: Trend) =>
  (going === 'better') === isBetterHigh(name) ? 'rises' : 'falls';

/** Describes the trend of a run that is still going. */
function trendSentence(trend: Trend): Sentence {
  const from = trend.best === undefined ? '' : `, after ${short(trend.best)} at its best`;
  switch (trend.going) {
    case 'better':
      return [good('Converging'), `: ${valueText(trend)}, ${moves(trend)} ${changeText(trend)}.`];
    case 'worse':
      return [
        bad('Getting worse'),
        `: ${valueText(trend)}, ${moves(trend)} ${changeText(trend)}${from}.`,
      ];
    case 'level':
      return ['Levelled off', `: ${valueText(trend)} hardly changes any more.`];
    case 'diverged':
      return [bad('Not a finite number'), `: ${valueText(trend)}${from}.`];
    case 'unknown':
      return [`Training: ${valueText(trend)} so far.`];
  }
}

function mainTrend({ steps }: Run): Trend | undefined {
  const [name] = metricsOf(steps);
  return name === undefined ? undefined : trendOf(steps, name);
}

function endSentence(done: TrainDone, at: number, trend: Trend | undefined): Sentence {
  const { converged, passes, clocks } = done;
  const [count, noun] = passes > 0 ? [passes, 'pass'] : [clocks, 'clock'];
  const plural = noun === 'pass' ? 'passes' : 'clocks';
  const after = `after ${whole(count)} ${count === 1 ? noun : plural}`;
  const found = `: objective ${short(done.objective)} ${after}`;
  const time = `, in ${duration(at)}.`;
  if (converged === true) return [good('Converged'), found + time];
  const goesOn = trend?.going === 'better' && trend.rate >= 0.005 && !isSign(trend.name);
  const what = trend?.name === 'objective' ? 'it' : metricName(trend?.name ?? '');
  const more = goesOn ? `; ${what} still ${moves(trend)} ${changeText(trend)}.` : time;
  const head = done.stoppedEarly
    ? 'Ended early'
    : converged === false
      ? 'Not converged'
      : 'Finished';
  return [converged === false ? bad(head) : head, found + more];
}

const filesOf = ({ begin }: Run) => begin?.data.map(fileName).join(', ') ?? 'the data';

function loadingSentence(run: Run): Sentence | undefined {
  const loads = run.hosts.flatMap(({ loading }) => loading ?? []);
  const [done, total] = (['bytesDone', 'bytesTotal'] as const).map((name) =>
    loads.reduce((sum, load) => sum + load[name], 0),
  ) as [number, number];
  if (done < total) return [`Reading ${filesOf(run)}: ${bytes(done)} of ${bytes(total)}.`];
  if (run.hosts.some(({ status }) => status !== undefined)) return undefined;
  const next = total === 0 ? `reads ${filesOf(run)}` : `trains on ${bytes(total)}`;
  return [`Starting; then it ${next}.`];
}

const nounOf = ({ byWorker }: Accounts) => (byWorker ? 'worker' : 'host');

/** Names the slow party, and the cost to the others. */
function suspectSentence(accounts: Accounts, suspect: Suspect, past: boolean): Sentence {
  const noun = nounOf(accounts);
  const name = slow(`${noun[0]!.toUpperCase()}${noun.slice(1)} ${suspect.party}`);
  const [hold, wait, waits, take] = past
    ? ['held', 'waited', 'waited', 'took']
    : ['holds', 'wait', 'waits', 'takes'];
  if (suspect.waited < notable) {
    const times = `${suspect.times.toFixed(1)} times as long for a clock`;
    return [name, ` ${take} ${times}, but the others hardly ${wait} for it.`];
  }
  const others = accounts.parties.filter(([party]) => party !== suspect.party);
  const [only] = others.length === 1 ? others : [];
  const much = `${share(suspect.waited)} of`;
  return [
    name,
    only
      ? ` ${hold} ${noun} ${only[0]} back, which ${waits} ${much} its time for it.`
      : ` ${hold} the others back: they ${wait} ${much} their time for it.`,
  ];
}

/** Describes parties that wait for each other about equally. */
function exchangeSentence(accounts: Accounts, past: boolean): Sentence {
  const { total } = accounts;
  const much = `${share(total.waited / total.time)} of their time`;
  const head = `Workers ${past ? 'waited' : 'wait'} ${much} for each other`;
  const ms = pace(total) ?? Infinity;
  if (ms >= shortClockMs) return [`${head}.`];
  return [`${head}: a clock has only ${duration(ms / 1000)} of work.`];
}

/** A host counts as silent after this long: a running one reports several times a second. */
const silentSeconds = 1;

/** True for a host that has stopped reporting: its last status may be out of date. */
export const isSilent = ({ at }: Run, { status, heardAt }: HostTrack): boolean =>
  status !== undefined && at - heardAt >= silentSeconds;

/** Names a host that has stopped reporting, if there is one. */
function silentSentence(run: Run): Sentence | undefined {
  const { hosts, at } = run;
  const silent = hosts.find((host) => isSilent(run, host));
  if (silent === undefined) return undefined;
  const name = slow(`Host ${silent.rank}`);
  const since = `has said nothing for ${duration(at - silent.heardAt)}`;
  return [name, ` (${silent.host}) ${since}: is its process stopped, or its machine gone?`];
}

/** The main cause of delay. */
function delayOf({ accounts: { all, now }, end }: Run, past: boolean): Sentence | undefined {
  const { seconds } = end?.done ?? {};
  if (seconds !== undefined && seconds.load + seconds.train < shortRunSeconds) return undefined;
  if (seconds !== undefined && seconds.load > seconds.train) {
    const train = `training ${duration(seconds.train)}`;
    return [`Reading the data took ${duration(seconds.load)}, ${train}.`];
  }
  const accounts = past ? all : now;
  const { total } = accounts;
  const { time, waited, idle, clocks } = total;
  // Threads start one after the other, so waiting before the end of the first clock means nothing.
  if (clocks === 0) return undefined;
  const forWork = waitOf(total, 'scheduler');
  if (forWork >= notable) {
    const much = `${share(forWork)} of their time`;
    return [
      slow('The scheduler'),
      ` ${past ? 'held' : 'holds'} workers back: they ${past ? 'waited' : 'wait'} ${much} for it.`,
    ];
  }
  const suspect = suspectOf(accounts);
  if (suspect) return suspectSentence(accounts, suspect, past);
  if (waited >= notable * time) return exchangeSentence(accounts, past);
  if (idle >= notable * time) {
    return [`Workers ${past ? 'had' : 'have'} no work ${share(idle / time)} of their time.`];
  }
  const computed = `${share(1 - (waited + idle) / time)} of their time`;
  const [held, compute] = past ? ['held', 'computed'] : ['holds', 'compute'];
  return [`Nothing ${held} it back: workers ${compute} ${computed}.`];
}

/** Why no more lines arrive for a run that has no `end` line. */
export type Silence = 'lost' | 'unfinished';

function goneSentence({ at }: Run, over: Silence, trend: Trend | undefined): Sentence {
  const last = trend === undefined ? '' : ` Last reported: ${valueText(trend)}.`;
  const [head, why] = {
    lost: ['Connection lost', 'the run was killed, or cannot be reached from here'],
    unfinished: ['No end', 'the run was killed, or still goes on'],
  }[over] as [string, string];
  return [bad(head), ` after ${duration(at)}: ${why}.${last}`];
}

/** The verdict of a failed run. The remedy takes the place of the cause of delay. */
function faultSentences({ fault, exitCode }: EndLine): Verdict {
  const { code, message = `it ended with exit code ${exitCode}` } = fault ?? {};
  const [first = '', advice] = message.split('\n');
  const isStopped = code === 'ERR_ABORTED' || code === 'ERR_DEADLINE';
  const [state, head] = isStopped
    ? (['stopped', 'Stopped'] as const)
    : (['failed', 'Failed'] as const);
  return { state, progress: [bad(head), `: ${first}`], hindrance: advice ? [advice] : undefined };
}

/** `over`: no more lines will come, for this reason. */
export function verdictOf(run: Run, over?: Silence): Verdict {
  const { end } = run;
  const trend = mainTrend(run);
  const past = end !== undefined || over !== undefined;
  const hindrance = (past ? undefined : silentSentence(run)) ?? delayOf(run, past);
  if (end?.done !== undefined) {
    const own = { result: resultSentence(run), hindrance };
    return { state: 'done', progress: endSentence(end.done, run.at, trend), ...own };
  }
  if (end !== undefined) return faultSentences(end);
  if (over) return { state: over, progress: goneSentence(run, over, trend), hindrance };
  const loading = loadingSentence(run);
  if (trend === undefined && loading) return { state: 'loading', progress: loading, hindrance };
  const begun: Sentence = ['Training has begun; no pass is over yet.'];
  return { state: 'training', progress: trend ? trendSentence(trend) : begun, hindrance };
}
