// The guardian owns the terminal, the deadline and the exit code of a job that runs in another process. A thread that
// runs out of heap can abort that whole process, and the user must still learn why. This file decides nothing: it feeds
// every event to the state machine (guardian-machine.ts), and carries out the outputs.
//
//   terminal, timers ──▶ guardian ──▶ machine
//                           │ ▲
//             job, stop     ▼ │   events, done | fault         (channel.ts)
//                        host process
//
// The host stays in the same process group, so Ctrl-Z and a closed terminal reach both.
import { toFault } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { isProgramPath } from '../../base/program-path.ts';
import type { Job, JobEvent } from '../job.ts';
import { Alarm } from './alarm.ts';
import type { Joined } from './join.ts';
import type { HostProcess } from './inner-host.ts';
import { headOf, HeadedLines, isOwn } from './line-head.ts';
import { forkRank, type RankListener } from './rank-process.ts';
import { tell, type Audience } from './reports.ts';
import { listenToTerminal } from './terminal.ts';
import { GuardianMachine } from './guardian-machine.ts';
import type { GuardianInput, GuardianOutput } from './guardian-machine.ts';
import type { Renderer } from './renderer.ts';
import { Informant, type Watcher } from './watcher.ts';

/** A rank of a run that another program started, as join.ts returns it. */
export type Party = Pick<Joined, 'told' | 'host' | 'launcher' | 'place' | 'announce' | 'close'>;

export type GuardianOptions = {
  readonly job: Job;
  /** Undefined if this host runs alone. */
  readonly party?: Party | undefined;
  readonly deadlineMs: number | undefined;
  readonly renderer: Renderer;
  readonly watcher?: Watcher | undefined;
  /** Starts the host process, or returns one that was started ahead and still runs. */
  readonly startHost: () => HostProcess;
  /** The guardian's streams. `out` closes when its reader ends. `err` applies backpressure to the host's output. */
  readonly streams: { readonly out: NodeJS.WriteStream; readonly err: NodeJS.WriteStream };
  readonly spread?: Audience['spread'];
};

const activities: Readonly<Record<Job['command'], string>> = {
  train: 'training',
  predict: 'predicting',
  evaluate: 'evaluating',
  recommend: 'recommending',
  topics: 'reading topics',
  explain: 'explaining',
  convert: 'converting',
  inspect: 'inspecting',
  simulate: 'simulating',
  replay: 'replaying',
};

/** The job with this host's place in its run, once that is known. */
async function placed(job: Job, party: Party | undefined): Promise<Job> {
  if (party === undefined || job.command !== 'train') return job;
  return { ...job, cluster: await party.place() };
}

/** Announces this host's port to the others; closes the meeting when all hosts have found each other. */
function meet(party: Party, event: JobEvent, refuse: (thrown: unknown) => void): void {
  if (event.kind === 'listening') party.announce(event.port).catch(refuse);
  // A host reads data only when all hosts have joined.
  if (event.kind === 'load') party.close();
}

function machineOf({ job, deadlineMs, party }: GuardianOptions): GuardianMachine {
  return new GuardianMachine({
    deadlineMs,
    silentTicksMax: limits.hostSilenceMs / limits.aliveMs,
    activity: activities[job.command],
    ownProgram: job.command === 'train' && isProgramPath(job.model),
    keepsStates: job.command === 'train' && job.checkpoint !== undefined,
    follows: (party?.told.rank ?? 0) > 0,
  });
}

/** Runs the job in a host process, to its end. Resolves to the exit code; no process is left. */
export function guard(options: GuardianOptions): Promise<number> {
  const { job, renderer, party, spread, deadlineMs, streams } = options;
  const rank = party?.told.rank ?? 0;
  const head = party ? headOf(party.told.rank, party.host) : () => '';
  const machine = machineOf(options);
  const informant = new Informant(options.watcher, rank);
  // All hosts report progress and the result, but only rank 0's reports are shown.
  const audience = { informant, renderer, job, speaks: rank === 0, head, spread };
  return new Promise((resolve) => {
    const child = options.startHost();
    const listener: RankListener = {
      message(message) {
        informant.heard(rank, message);
        feed({ kind: 'message', message });
      },
      text: (said) => renderer.foreign(party ? lines.push(said) : said),
      ended: (end) => feed({ kind: 'hostExit', ...end }),
      err: streams.err,
    };
    const host = forkRank(child, listener, 'the host process');
    const grace = new Alarm(() => feed({ kind: 'graceOver' }));
    const act = (output: GuardianOutput): void => {
      switch (output.kind) {
        case 'sendJob':
          void placed(job, party).then((own) => host.send({ kind: 'job', job: own }), refuse);
          return;
        case 'sendStop':
          return host.send({ kind: 'stop', after: output.after });
        case 'sendKeep':
          return host.send({ kind: 'keep' });
        case 'kill':
          return void child.kill('SIGKILL');
        case 'startGrace':
          return grace.set(output.ms ?? limits.killGraceMs);
        case 'endGrace':
          return grace.clear();
        case 'show':
          return show(output.event);
        case 'exit':
          unlisten();
          grace.clear();
          party?.close();
          if (party) renderer.foreign(lines.flush());
          host.release();
          void informant.end(output.code).then(() => resolve(output.code));
          return;
        case 'warn':
        case 'result':
        case 'remark':
        case 'failure':
          return tell(audience, output);
      }
    };
    const show = (event: JobEvent) => {
      if (party) meet(party, event, refuse);
      if (isOwn(event)) renderer.show(event, head());
      else if (audience.speaks) renderer.show(event);
      // The callback of an empty write runs when all earlier writes are done.
      if (event.kind === 'output') streams.out.write('', () => host.send({ kind: 'taken' }));
    };
    const feed = (input: GuardianInput) => machine.step(input).forEach(act);
    const refuse = (thrown: unknown) => feed({ kind: 'refused', fault: toFault(thrown) });
    const unlisten = listenToTerminal({ deadlineMs, out: streams.out }, (input) => {
      if (input.kind === 'tick') renderer.tick();
      const isGone = input.kind === 'tick' && party?.launcher?.isRunning() === false;
      feed(isGone ? { kind: 'orphaned', launcher: party.told.source } : input);
    });
    const lines = new HeadedLines(head);
  });
}
