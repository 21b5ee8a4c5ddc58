// Signals that end a run, with their numbers: the exit code is 128 plus the number.
export const stopSignals = { SIGHUP: 1, SIGINT: 2, SIGTERM: 15 } as const;
export type StopSignal = keyof typeof stopSignals;

/** Batch systems send these before a time limit. Unhandled, SIGUSR1 opens Node's debugger and SIGUSR2 ends Node. */
export const warningSignals = ['SIGUSR1', 'SIGUSR2'] as const;
export type WarningSignal = (typeof warningSignals)[number];

/** Exit codes of a training that a signal or the deadline ends early, after its current pass. */
export const earlyEndCodes = { SIGHUP: 129, SIGTERM: 143, deadline: 124 } as const;
export type EarlyEnd = keyof typeof earlyEndCodes;

/** The signal or deadline that this exit code stands for. */
export function findEarlyEnd(code: number): EarlyEnd | undefined {
  return (Object.keys(earlyEndCodes) as EarlyEnd[]).find((cause) => earlyEndCodes[cause] === code);
}

/** Exit code of a program whose output was closed. */
export const brokenPipeCode = 128 + 13;
