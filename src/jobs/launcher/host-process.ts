// The host's side of the channel: runs the one job that the monitor sends, and reports how it ends. The entry point is
// actors/host.ts. Tests use it with other jobs.
import { rmSync } from 'node:fs';
import { AssertionError } from '../../base/assert.ts';
import { SystemError, toFault, type ErrorCode } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { watchTempFolders } from '../../base/temp-folders.ts';
import { isProgramPath } from '../../base/program-path.ts';
import type { EarlyEnd } from '../../base/signals.ts';
import type { DistributedJob, Job, JobDone, JobEvent, JobHooks } from '../job.ts';
import type { FromHost, ToHost } from './channel.ts';

export type HostEnvironment = {
  /** The process as a channel to the monitor. */
  readonly channel: Pick<NodeJS.Process, 'on' | 'send' | 'connected'>;
  /** Ends the process and every thread in it, at once. */
  readonly exit: (code: number) => void;
  readonly runJob: (job: Job, hooks: JobHooks) => Promise<JobDone>;
  /** Rejects if this host cannot take part in the job. */
  readonly checkHost?: (job: DistributedJob, hooks: JobHooks) => Promise<unknown>;
  /** Over ssh: the folder that the code was unpacked into. The host removes it when the remote agent is gone. */
  readonly folder: string | undefined;
};

/** Minimum interval between progress reports while loading, so that they do not flood the channel. */
const loadEveryMs = 50;
/** Predictions travel in chunks of about this size, not line by line. */
const outputCharacters = 64 * 1024;

function createSender(channel: HostEnvironment['channel']) {
  return (message: FromHost, then?: () => void): void => {
    // Send errors are ignored: they mean that the monitor has ended, which 'disconnect' handles.
    if (channel.connected) channel.send?.(message, () => then?.());
    else then?.();
  };
}

/** Forwards a job's events in order. Throttles `load`, and batches `output` with backpressure. */
class EventSender {
  readonly #send: (message: FromHost) => void;
  #loadAtMs = -Infinity;
  #output: string[] = [];
  #characters = 0;
  /** Number of output chunks that were sent, but not yet acknowledged. */
  #pendingChunks = 0;
  #wake: () => void = () => undefined;

  constructor(send: (message: FromHost) => void) {
    this.#send = send;
  }

  offer(event: JobEvent, nowMs: number): void {
    if (event.kind === 'output') {
      this.#output.push(event.text);
      this.#characters += event.text.length;
      if (this.#characters >= outputCharacters) this.flush();
      return;
    }
    this.flush();
    if (event.kind === 'load' && event.bytesDone < event.bytesTotal) {
      if (nowMs - this.#loadAtMs < loadEveryMs) return;
      this.#loadAtMs = nowMs;
    }
    this.#send({ kind: 'event', event });
  }

  flush(): void {
    if (this.#output.length === 0) return;
    this.#send({ kind: 'event', event: { kind: 'output', text: this.#output.join('') } });
    this.#output = [];
    this.#characters = 0;
    this.#pendingChunks += 1;
  }

  taken(chunks: number): void {
    this.#pendingChunks -= chunks;
    this.#wake();
  }

  /** Resolves when the reader of the output has caught up. */
  async drained(): Promise<void> {
    while (this.#pendingChunks >= limits.outputChunksMax) {
      await new Promise<void>((resolve) => (this.#wake = resolve));
    }
  }
}

/** A broken invariant is a bug of this library, not of the user's program. */
function isInternalBug(thrown: unknown): boolean {
  return thrown instanceof AssertionError && thrown.message.startsWith('invariant broken');
}

/** Default code for errors that have no code. If the job trains a user's program, that program gets the blame. */
const defaultErrorCode = (job: Job): ErrorCode =>
  job.command === 'train' && isProgramPath(job.model) ? 'ERR_PROGRAM' : 'ERR_INTERNAL';

/** The monitor's requests to the running job. They may arrive before the job can handle them. */
class Requests {
  /** Handles a request to end early. Until the job sets its own handler, requests are refused with an empty reason. */
  #end: (by: EarlyEnd) => string | undefined = () => '';
  #isCheckpointRequested = false;
  #checkpoint = () => {
    this.#isCheckpointRequested = true;
  };

  #pause: (() => void) | undefined;
  #commit: (() => void) | undefined;
  readonly #send: (message: FromHost) => void;

  constructor(send: (message: FromHost) => void) {
    this.#send = send;
  }

  readonly #hooks: Pick<JobHooks, 'onCanEndEarly' | 'onCanCheckpoint' | 'onCanPause' | 'onPaused'> =
    {
      onCanPause: (handler) => {
        this.#pause = handler;
        this.#send({ kind: 'loaded' });
      },
      onPaused: () => this.#send({ kind: 'paused' }),
      onCanEndEarly: (handler) => {
        this.#end = handler;
      },
      onCanCheckpoint: (handler) => {
        this.#checkpoint = handler;
        if (this.#isCheckpointRequested) handler();
      },
    };

  /** Only a job that `launch` may restart gets `launcher`. `end` sends the last message. */
  createHooks(job: Job, end: (message: FromHost) => void): Partial<JobHooks> {
    if (!('launch' in job) || job.launch?.by !== 'launch') return this.#hooks;
    const isRankZero = (job.cluster?.rank ?? 0) === 0;
    const sync = () =>
      new Promise<void>((resolve) => {
        if (!isRankZero) return resolve();
        this.#commit = resolve;
        this.#send({ kind: 'sync' });
      });
    const launcher: JobHooks['launcher'] = {
      onInventory: (inventory) => this.#send({ kind: 'inventory', inventory }),
      onCheckpoint: (written) => this.#send({ kind: 'checkpointed', written }),
      onUnfit: (fault) => end({ kind: 'unfit', fault }),
      sync,
      requestCommit: (result) => {
        this.#send({ kind: 'result', result });
        return sync();
      },
    };
    return { ...this.#hooks, launcher };
  }

  commit(): void {
    this.#commit?.();
  }

  /** Asks for an end after the pass; returns the reason if the request is refused. */
  end(by: EarlyEnd): string | undefined {
    return this.#end(by);
  }

  /** Asks for a checkpoint. */
  keep(): void {
    this.#checkpoint();
  }

  /** Asks for a checkpoint, and to wait there. A job that is still reading its data has nothing to save. */
  pause(): void {
    if (this.#pause) this.#pause();
    else this.#send({ kind: 'paused' });
  }
}

/** Makes this process exit when the monitor ends. Returns false if the monitor is already gone. */
function exitWithMonitor({ channel, exit, folder }: Omit<HostEnvironment, 'runJob'>): boolean {
  const lost = () => {
    if (folder !== undefined) rmSync(folder, { recursive: true, force: true });
    exit(1);
  };
  channel.on('disconnect', lost);
  if (!channel.connected) lost();
  return channel.connected;
}

/** Tells the monitor that this process is ready, and from then on what happens to it besides its job. */
function startReporting(
  channel: HostEnvironment['channel'],
  send: (message: FromHost) => void,
): void {
  watchTempFolders((path) => send({ kind: 'folder', path }));
  channel.on('SIGTERM', () => send({ kind: 'notice' }));
  setInterval(() => send({ kind: 'alive' }), limits.aliveMs).unref();
  send({ kind: 'ready' });
}

/** The answer to a `check`. */
function runCheck(job: DistributedJob, { checkHost }: HostEnvironment): Promise<FromHost> {
  return new Promise((resolve) => {
    const refuse = (thrown: unknown) => resolve({ kind: 'unfit', fault: toFault(thrown) });
    const late = `it has not read the job's files within ${limits.hostCheckMs / 1000} s`;
    setTimeout(() => refuse(new SystemError('ERR_TIMEOUT', late)), limits.hostCheckMs).unref();
    const hooks = { onEvent: () => undefined, signal: new AbortController().signal };
    Promise.resolve(checkHost?.(job, hooks)).then(() => resolve({ kind: 'checked' }), refuse);
  });
}

/** Serves the monitor until the job has ended in any way. */
export function serveMonitor(environment: HostEnvironment): void {
  const { channel, exit, runJob } = environment;
  const abort = new AbortController();
  const { signal } = abort;
  let code: ErrorCode = 'ERR_INTERNAL';
  let ending = false;
  const send = createSender(channel);
  const events = new EventSender(send);
  const end = (message: FromHost) => {
    if (ending) return;
    ending = true;
    events.flush();
    send(message, () => exit(message.kind === 'done' ? 0 : 1));
  };
  const fail = (thrown: unknown) =>
    end({ kind: 'fault', fault: toFault(thrown, isInternalBug(thrown) ? 'ERR_INTERNAL' : code) });
  const requests = new Requests(send);
  /** Asks the job to finish early with its current state. Returns whether it agrees. */
  const tryEndEarly = (by: EarlyEnd): boolean => {
    const refusal = requests.end(by);
    if (refusal === undefined) send({ kind: 'ending' });
    else if (refusal !== '') events.offer({ kind: 'warning', text: refusal }, performance.now());
    return refusal === undefined;
  };
  const run = async (job: Job) => {
    code = defaultErrorCode(job);
    const onEvent = (event: JobEvent) => {
      isFinished ||= event.kind === 'finished';
      if (!ending) events.offer(event, performance.now());
    };
    try {
      const outputDrained = () => events.drained();
      const hooks = { ...requests.createHooks(job, end), onEvent, outputDrained, signal };
      end({ kind: 'done', done: await runJob(job, hooks) });
    } catch (thrown) {
      fail(thrown);
    }
  };
  let [started, isFinished] = [false, false];
  const stop = () => {
    abort.abort();
    // A stopping job does not wait for its output to be read.
    events.taken(Infinity);
    const never = new SystemError('ERR_ABORTED', 'the job was stopped before it began');
    if (!started) fail(never);
    // The job gets time to end its threads; then the process exits anyway. A job that is only saving its result
    // continues, unless the monitor kills it.
    else setTimeout(() => isFinished || exit(1), limits.hostExitMs);
  };
  channel.on('message', (message: ToHost) => {
    if (message.kind === 'stop') {
      if (message.after === undefined || !tryEndEarly(message.after)) stop();
    } else if (message.kind === 'taken') events.taken(1);
    else if (message.kind === 'check') void runCheck(message.job, environment).then(send);
    else if (message.kind !== 'job') requests[message.kind]();
    else if (!started && !signal.aborted) {
      started = true;
      void run(message.job);
    }
  });
  if (!exitWithMonitor(environment)) return;
  channel.on('uncaughtException', fail);
  channel.on('unhandledRejection', fail);
  startReporting(channel, send);
}
