// A host inside the monitor's own process, for small jobs that take less time than starting a process. Host and
// monitor exchange the same messages (channel.ts) as between processes.
import type { ChildProcess } from 'node:child_process';
import { EventEmitter } from 'node:events';
import type { FromHost, ToHost } from './channel.ts';
import type { HostEnvironment } from './host-process.ts';

/** The part of a host process that its monitor uses. */
export type HostProcess = Pick<
  ChildProcess,
  'pid' | 'connected' | 'stdout' | 'stderr' | 'exitCode' | 'signalCode'
> & {
  send(message: ToHost, sent: () => void): boolean;
  kill(signal: 'SIGKILL'): boolean;
  on(event: 'message', listener: (message: unknown) => void): unknown;
  on(event: 'error', listener: (error: Error) => void): unknown;
  on(event: 'exit', listener: (code: number | null, signal: string | null) => void): unknown;
  once(event: 'close', listener: () => void): unknown;
};

type Serve = (endpoints: Pick<HostEnvironment, 'channel' | 'exit'>) => Promise<void>;

/** `serve` loads the code that a host runs, and serves the monitor with it. */
export function startInProcessHost(serve: Serve): HostProcess {
  // The two ends of the channel: each emits the messages that the other sends.
  const [monitor, host] = [new EventEmitter(), new EventEmitter()];
  let connected = true;
  const sender =
    (to: EventEmitter) =>
    (message: ToHost | FromHost, sent?: () => void): boolean => {
      queueMicrotask(() => {
        to.emit('message', message);
        sent?.();
      });
      return true;
    };
  const end = (code: number | null, signal: string | null) => {
    if (!connected) return;
    connected = false;
    setImmediate(() => {
      monitor.emit('exit', code, signal);
      monitor.emit('close');
    });
  };
  const channel = Object.defineProperty(
    Object.assign(host, { send: sender(monitor) }),
    'connected',
    { get: () => connected },
  );
  // An error before the host has installed its handler counts as a failed start.
  const fail = (error: unknown) => {
    if (!host.emit('uncaughtException', error)) monitor.emit('error', error);
  };
  process.on('uncaughtException', fail);
  serve({
    channel: channel as unknown as HostEnvironment['channel'],
    exit: (code) => end(code, null),
  }).catch(fail);
  return Object.defineProperty(
    Object.assign(monitor, {
      pid: undefined,
      exitCode: null,
      signalCode: null,
      stdout: null,
      stderr: null,
      connected: true,
      send: sender(host),
      kill: (signal: 'SIGKILL') => {
        end(null, signal);
        return true;
      },
    }),
    'connected',
    { get: () => connected },
  );
}
