// External events for the monitor and the launcher: signals, the deadline, closed output, and timer ticks.
import { limits } from '../../base/limits.ts';
import { stopSignals, warningSignals } from '../../base/signals.ts';
import type { StopSignal, WarningSignal } from '../../base/signals.ts';

export type TerminalInput =
  | { readonly kind: 'signal'; readonly name: StopSignal }
  | { readonly kind: 'deadline' }
  /** A batch scheduler warns that a time limit is near. */
  | { readonly kind: 'warned'; readonly name: WarningSignal }
  /** The process that started this one as a rank of its run is gone. */
  | { readonly kind: 'orphaned'; readonly launcher: string }
  /** Nobody reads our standard output any more. */
  | { readonly kind: 'outputClosed' }
  /** Every limits.aliveMs. Silence is counted in ticks, not time, so a suspended machine does not seem lost. */
  | { readonly kind: 'tick' };

export type Terminal = {
  readonly deadlineMs: number | undefined;
  readonly out: NodeJS.WriteStream;
};

/**
 * Forwards a signal, but drops an immediate duplicate. A closed terminal sends SIGHUP through both shell and kernel,
 * and `timeout` signals a process and then its group.
 */
function onSignal(name: StopSignal, feed: (input: TerminalInput) => void): () => void {
  let lastSignalMs = -Infinity;
  return () => {
    const nowMs = performance.now();
    if (name !== 'SIGINT' && nowMs - lastSignalMs < limits.signalEchoMs) return;
    lastSignalMs = nowMs;
    feed({ kind: 'signal', name });
  };
}

/** Passes events to `feed`. Returns a function that stops listening. */
export function listenToTerminal(
  { deadlineMs, out }: Terminal,
  feed: (input: TerminalInput) => void,
): () => void {
  const names = Object.keys(stopSignals) as StopSignal[];
  const onSignals = [
    ...names.map((name) => [name, onSignal(name, feed)] as const),
    ...warningSignals.map((name) => [name, () => feed({ kind: 'warned', name })] as const),
  ];
  for (const [name, handler] of onSignals) process.on(name, handler);
  const onOutput = () => feed({ kind: 'outputClosed' });
  out.on('error', onOutput);
  const deadline =
    deadlineMs === undefined ? undefined : setTimeout(() => feed({ kind: 'deadline' }), deadlineMs);
  const ticks = setInterval(() => feed({ kind: 'tick' }), limits.aliveMs);
  return () => {
    for (const [name, handler] of onSignals) process.off(name, handler);
    out.off('error', onOutput);
    clearTimeout(deadline);
    clearInterval(ticks);
  };
}
