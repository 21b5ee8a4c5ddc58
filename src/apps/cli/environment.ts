// The environment of the command line: main.ts passes the real one, and tests pass their own.
import type { ChildProcess } from 'node:child_process';
import type { ModelInfo } from './arguments/request.ts';
import type { Screen } from './render.ts';
import type { Streams } from './streams.ts';

export type Environment = {
  readonly models: readonly ModelInfo[];
  readonly hostEntry: URL;
  /** Starts a host process, or returns a healthy one that was started ahead. */
  readonly startHost: () => ChildProcess;
  readonly streams: Streams;
  readonly variables: NodeJS.ProcessEnv;
};

/** Detects what the terminal supports. Any non-empty NO_COLOR turns colour off (https://no-color.org). */
export function createScreen({ streams, variables }: Environment, noColor: boolean): Screen {
  const { out, err } = streams;
  const terminal = err.isTTY && variables['TERM'] !== 'dumb';
  return {
    out: (text) => void out.write(text),
    err: (text) => void err.write(text),
    terminal,
    outTerminal: out.isTTY,
    // Under npx, `perpetuum` may not be on the PATH, so suggested commands need `npx` too.
    program: variables['npm_command'] === 'exec' ? 'npx perpetuum' : undefined,
    color: terminal && !noColor && !variables['NO_COLOR'],
    columns: () => [err.columns, out.columns].find((columns) => columns > 0) ?? 80,
    nowMs: () => performance.now(),
  };
}
