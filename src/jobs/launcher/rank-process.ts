// How launcher and monitor control a host process: a local fork here, or over ssh in remote/remote-rank.ts.
import type { ChildProcess } from 'node:child_process';
import type { Readable } from 'node:stream';
import type { Fault } from '../../base/errors.ts';
import { msg } from '../../base/message.ts';
import { findLimitRemedy } from '../../base/system-limits.ts';
import { defaultThreads } from '../../base/threads.ts';
import { isFromHost, type FromHost, type ToHost } from './channel.ts';
import type { HostProcess } from './in-process-host.ts';
import { OutputTail } from './exit-diagnosis.ts';
import { watchOomKills } from './oom-kills.ts';
import { TempFolders } from './temp-folders.ts';
import type { RankEnd } from './monitor-machine.ts';

export type RankListener = {
  message(message: FromHost): void;
  /** Output of the process or its connection besides the messages. */
  text(text: string): void;
  /** Called once, after all other callbacks. */
  ended(end: RankEnd): void;
  /** The launcher's standard error. If its reader is slow, the hosts' output is slowed down. */
  readonly err: NodeJS.WriteStream;
};

export type RankProcess = {
  send(message: ToHost): void;
  /** Called every limits.aliveMs. */
  sendHeartbeat(): void;
  /** Kills the process. `ended` follows, unless the process cannot be reached. */
  kill(): void;
  /** Releases the launcher's resources for the process, without waiting. */
  release(): void;
  /** Number of cores that the process may use; known after its first message. */
  cores(): number;
};

/** Time to wait for a process's last output after its exit. A grandchild may keep the pipe open. */
export const outputTailMs = 200;

/**
 * Calls `ended` when the process exits. `ended` returns a callback, which runs after the process's last output, or
 * after `outputTailMs`.
 */
export function onExit(
  child: Pick<HostProcess, 'on' | 'once'>,
  ended: (code: number | null, signal: string | null) => () => void,
): void {
  child.on('exit', (code, signal) => {
    const report = ended(code, signal);
    const late = setTimeout(report, outputTailMs);
    child.once('close', () => {
      clearTimeout(late);
      report();
    });
  });
}

/** Signals a child only if it is running. A child that did not start has id 0, which would signal the process group. */
export function endChild<Signal extends 'SIGTERM' | 'SIGKILL'>(
  child: Pick<ChildProcess, 'pid' | 'exitCode' | 'signalCode'> & { kill(signal: Signal): boolean },
  signal: Signal,
): void {
  const running = child.exitCode === null && child.signalCode === null;
  if (child.pid !== undefined && running) child.kill(signal);
}

function sendTo(host: Pick<HostProcess, 'connected' | 'send'>, message: ToHost): void {
  // Send errors are ignored: the host is about to end, and its exit is reported instead.
  if (host.connected) host.send(message, () => undefined);
}

/** Copies a stream of a process to standard error, with backpressure. */
export function forwardOutput(
  source: Readable,
  tail: OutputTail,
  listener: Pick<RankListener, 'text' | 'err'>,
): void {
  const { err } = listener;
  source.setEncoding('utf8');
  source.on('data', (text: string) => {
    tail.add(text);
    listener.text(text);
    if (!err.writableNeedDrain) return;
    source.pause();
    err.once('drain', () => source.resume());
  });
  source.on('error', () => source.destroy());
}

/** A rank on this machine. `name`: what messages call the process. */
export function forkRank(host: HostProcess, listener: RankListener, name: string): RankProcess {
  const tail = new OutputTail();
  for (const stream of [host.stdout, host.stderr])
    if (stream) forwardOutput(stream, tail, listener);
  const tempFolders = new TempFolders();
  host.on('message', (message) => {
    if (!isFromHost(message)) return;
    tempFolders.onMessage(message);
    listener.message(message);
  });
  let ended = false;
  const end = (exit: Omit<RankEnd, 'outputTail'>) => {
    if (ended) return;
    ended = true;
    listener.ended({ ...exit, outputTail: tail.lines() });
  };
  const wasOomKilled = watchOomKills();
  onExit(host, (code, signal) => {
    tempFolders.remove();
    const exit = { code, signal, outOfMemory: wasOomKilled(signal) };
    return () => end(exit);
  });
  host.on('error', (error) => {
    // A host with a process id has started: the error is then only a lost message, and `exit` will follow.
    if (host.pid !== undefined) return;
    const what = `${name} could not be started: ${error.message}`;
    const remedy = findLimitRemedy(error.message);
    const fault: Fault =
      remedy === undefined
        ? { code: 'ERR_INTERNAL', message: what }
        : { code: 'ERR_LIMIT', message: msg`${what}\n${remedy}` };
    end({ code: null, signal: null, fault });
  });
  return {
    send: (message) => sendTo(host, message),
    sendHeartbeat: () => undefined,
    kill: () => endChild(host, 'SIGKILL'),
    release() {
      endChild(host, 'SIGKILL');
      tempFolders.remove();
      // A grandchild of a user's program may still hold the pipes: they are not waited for.
      host.stdout?.destroy();
      host.stderr?.destroy();
    },
    cores: () => defaultThreads(),
  };
}
