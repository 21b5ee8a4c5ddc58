// The sentence about what slows a run down: a silent or slow host, a slow worker, the scheduler, or short clocks.
import { msPerClock, waitShare, type TimeAccounts } from './accounts.ts';
import { formatPercent, formatTimeSpan } from './format.ts';
import type { HostTrack, Run } from './run.ts';
import type { Part, Sentence } from './sentence.ts';
import { findStraggler, minWaitShare, type Straggler } from './straggler.ts';

const slow = (text: string): Part => ({ text, tone: 'slow' });

/** In a clock shorter than this, synchronisation takes about as long as the work. */
const shortClockMs = 5;
/** Delays are not reported for trainings shorter than this. */
const shortRunSeconds = 10;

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

/** The main cause of delay, and what to do about it. */
type Delay = { readonly bottleneck: Sentence | undefined; readonly advice?: Sentence };

const stragglerAdvice = {
  worker:
    'More --partitions even out the work. Use fewer --threads if other programs share the cores.',
  host: 'Check what else runs on that host, or train without it.',
};

function describeWaits(accounts: TimeAccounts, past: boolean): Delay {
  const { total } = accounts;
  const { time, waited, idle, clocks } = total;
  // Threads start one after the other, so waiting before the end of the first clock means nothing.
  if (clocks === 0) return { bottleneck: undefined };
  const forWork = waitShare(total, 'scheduler');
  if (forWork >= minWaitShare) {
    const waits = `workers ${past ? 'waited' : 'wait'} for it ${formatPercent(forWork)} of the time`;
    const bottleneck = [slow('The scheduler'), ` ${past ? 'was' : 'is'} the bottleneck: ${waits}.`];
    return { bottleneck, advice: ['Schedule more work in each phase, or use fewer workers.'] };
  }
  const straggler = findStraggler(accounts);
  if (straggler) {
    const bottleneck = stragglerSentence(accounts, straggler, past);
    if (straggler.waitShare < minWaitShare) return { bottleneck };
    return { bottleneck, advice: [stragglerAdvice[participantNoun(accounts)]] };
  }
  if (waited >= minWaitShare * time) {
    const advice = [
      'Give each clock more work, for example by a larger batch, or use fewer workers.',
    ];
    return { bottleneck: exchangeSentence(accounts, past), advice };
  }
  if (idle >= minWaitShare * time) {
    const share = formatPercent(idle / time);
    return { bottleneck: [`Workers ${past ? 'were' : 'are'} idle ${share} of their time.`] };
  }
  const computed = `${formatPercent(1 - (waited + idle) / time)} of the time`;
  return { bottleneck: [`No bottleneck: workers ${past ? 'computed' : 'compute'} ${computed}.`] };
}

/** `past`: the run is over, so its whole time counts instead of the last seconds. */
export function describeDelay(run: Run, past: boolean): Delay {
  const silent = past ? undefined : silentSentence(run);
  if (silent !== undefined) return { bottleneck: silent };
  const { seconds } = run.end?.done ?? {};
  if (seconds !== undefined && seconds.load + seconds.train < shortRunSeconds)
    return { bottleneck: undefined };
  if (seconds !== undefined && seconds.load > seconds.train) {
    const train = `training ${formatTimeSpan(seconds.train)}`;
    return { bottleneck: [`Data loading took ${formatTimeSpan(seconds.load)}, ${train}.`] };
  }
  return describeWaits(past ? run.accounts.all : run.accounts.now, past);
}
