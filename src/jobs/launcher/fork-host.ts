// Forks host processes. This file imports no other file of the library: the command line forks first, and loads its
// remaining code while the host starts.
import type { ChildProcess } from 'node:child_process';

/** True if the user started Node with the debugger on. */
const isDebugging = process.execArgv.some((option) => option.startsWith('--inspect'));

/**
 * Node options for a host process. The inspector address is unusable on purpose: otherwise a SIGUSR1 that arrives before
 * this library's handler is installed would open the debugger. `--disable-sigusr1` is no substitute: it blocks the signal
 * for good, so the handler would never run.
 */
export const hostFlags: readonly string[] = isDebugging ? [] : ['--inspect-port=0.0.0.1:9229'];

/** Under `node --watch`, this variable would make a child and its threads send messages about each file that they load. */
export const createHostEnvironment = (): NodeJS.ProcessEnv => ({
  ...process.env,
  WATCH_REPORT_DEPENDENCIES: undefined,
});

/**
 * This process's Node options plus `hostFlags`. If they include --eval or --print, only `hostFlags` is returned: the
 * child would run that script again.
 */
function nodeOptions(): string[] {
  const { execArgv } = process;
  const hasEvalFlag = execArgv.some((option) => /^(-p?e?|--eval|--print)(=|$)/.test(option));
  return [...(hasEvalFlag ? [] : execArgv), ...hostFlags];
}

/**
 * Forks a host process on this machine, with further Node options in `flags`. It stays in the process group, so Ctrl-Z
 * and a closed terminal reach both.
 */
export function forkHost(hostEntry: URL, flags: readonly string[] = []): ChildProcess {
  // Small jobs fork no process, and need not load this module.
  const { fork } = process.getBuiltinModule('node:child_process');
  return fork(hostEntry, [], {
    execArgv: [...nodeOptions(), ...flags],
    env: createHostEnvironment(),
    serialization: 'advanced',
    // stdin is inherited, since it may carry data. The host's output is piped, to keep stdout for results only.
    stdio: ['inherit', 'pipe', 'pipe', 'ipc'],
  });
}

/** Host processes that are started early, before it is known whether there is a job for them. */
export type PreforkedHosts = {
  /** The next process that was started ahead; if it has ended, a new one. */
  readonly take: () => ChildProcess;
  /** Ends the processes that were not used. */
  readonly drop: () => void;
};

export function preforkHosts(fork: () => ChildProcess, count = 1): PreforkedHosts {
  const waiting = Array.from({ length: count }, fork);
  // Ignores errors here: a process that failed to start is not used, and its replacement reports the reason.
  for (const host of waiting) host.on('error', () => undefined);
  return {
    take() {
      const host = waiting.shift();
      const isHealthy = host?.pid !== undefined && host.connected && host.exitCode === null;
      return isHealthy && host.signalCode === null ? host : fork();
    },
    drop() {
      for (const host of waiting.splice(0)) if (host.pid !== undefined) host.kill('SIGKILL');
    },
  };
}
