// The host's side of the channel: runs the one job that the monitor sends, and reports how it ends. The entry point is
// actors/host.ts. Tests use it with other jobs.
import { rmSync } from 'node:fs';
import { AssertionError } from '../../base/assert.ts';
import { SystemError, toFault, type ErrorCode } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { watchTempFolders } from '../../base/temp-folders.ts';
import { isProgramPath } from '../../base/program-path.ts';
import type { EarlyEnd } from '../../base/signals.ts';
import type { Job, JobDone, JobEvent, JobHooks } from '../job.ts';
import type { FromHost, ToHost } from './channel.ts';

export type HostEnvironment = {
  /** The process as a channel to the monitor. */
  readonly channel: Pick<NodeJS.Process, 'on' | 'send' | 'connected'>;
  /** Ends the process and every thread in it, at once. */
  readonly exit: (code: number) => void;
  readonly runJob: (job: Job, hooks: JobHooks) => Promise<JobDone>;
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
  readonly #send: (message: FromHost) => void;

  constructor(send: (message: FromHost) => void) {
    this.#send = send;
  }

  readonly hooks: Pick<JobHooks, 'onCanEndEarly' | 'onCanCheckpoint' | 'onCanPause' | 'onPaused'> =
    {
      onCanPause: (handler) => {
        this.#pause = handler;
        this.#send({ kind: 'loaded' });
      },
      onPaused: () => this.#send({ kind: 'paused', hasCheckpoint: true }),
      onCanEndEarly: (handler) => {
        this.#end = handler;
      },
      onCanCheckpoint: (handler) => {
        this.#checkpoint = handler;
        if (this.#isCheckpointRequested) handler();
      },
    };

  /** Asks for an end after the pass; returns the reason if the request is refused. */
  end(by: EarlyEnd): string | undefined {
    return this.#end(by);
  }

  /** Asks for a checkpoint. */
  checkpoint(): void {
    this.#checkpoint();
  }

  /** Asks for a checkpoint, and to wait there. A job that is still reading its data has nothing to save. */
  pause(): void {
    if (this.#pause) this.#pause();
    else this.#send({ kind: 'paused', hasCheckpoint: false });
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

/** Serves the monitor until the job has ended in any way. */
export function serveMonitor({ channel, exit, runJob, folder }: HostEnvironment): void {
  const abort = new AbortController();
  let defaultCode: ErrorCode = 'ERR_INTERNAL';
  let ending = false;
  const send = createSender(channel);
  const events = new EventSender(send);
  const end = (message: FromHost, code: number) => {
    if (ending) return;
    ending = true;
    events.flush();
    send(message, () => exit(code));
  };
  const fail = (thrown: unknown) => {
    const fault = toFault(thrown, isInternalBug(thrown) ? 'ERR_INTERNAL' : defaultCode);
    end({ kind: 'fault', fault }, 1);
  };
  const requests = new Requests(send);
  /** Asks the job to finish early with its current state. Returns whether it agrees. */
  const tryEndEarly = (by: EarlyEnd): boolean => {
    const refusal = requests.end(by);
    if (refusal === undefined) send({ kind: 'ending' });
    else if (refusal !== '') events.offer({ kind: 'warning', text: refusal }, performance.now());
    return refusal === undefined;
  };
  const run = async (job: Job) => {
    defaultCode = defaultErrorCode(job);
    const onEvent = (event: JobEvent) => {
      isFinished ||= event.kind === 'finished';
      if (!ending) events.offer(event, performance.now());
    };
    try {
      const outputDrained = () => events.drained();
      const hooks = { onEvent, outputDrained, signal: abort.signal, ...requests.hooks };
      const done = await runJob(job, hooks);
      end({ kind: 'done', done }, 0);
    } catch (thrown) {
      fail(thrown);
    }
  };
  let started = false;
  let isFinished = false;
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
    } else if (message.kind === 'keep') {
      requests.checkpoint();
    } else if (message.kind === 'pause') {
      requests.pause();
    } else if (message.kind === 'taken') {
      events.taken(1);
    } else if (!started && !abort.signal.aborted) {
      started = true;
      void run(message.job);
    }
  });
  if (!exitWithMonitor({ channel, exit, folder })) return;
  channel.on('uncaughtException', fail);
  channel.on('unhandledRejection', fail);
  startReporting(channel, send);
}
