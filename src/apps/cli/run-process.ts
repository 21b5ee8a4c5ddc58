// Runs the command line with the real models and the process's own streams, until the process exits.
import type { PreforkedHosts } from '../../jobs/launcher/fork-host.ts';
import { catalogue as models } from '../../models/catalogue.ts';
import { runCommandLine } from './command-line.ts';
import { endProcess, createSafeStreams } from './streams.ts';

/** `closeDebugger` waits this long, so that short commands never load node:inspector, which takes milliseconds. */
const debuggerCloseDelayMs = 1000;

/**
 * Closes Node's debugger, unless the process was started with --inspect. The debugger opens by accident if SIGUSR1
 * arrives during startup, before any of our code runs.
 */
function closeDebugger({ NODE_OPTIONS = '' }: NodeJS.ProcessEnv): void {
  if ([NODE_OPTIONS, ...process.execArgv].some((flag) => flag.includes('--inspect'))) return;
  const close = async () => {
    const inspector = await import('node:inspector');
    if (inspector.url() !== undefined) inspector.close();
  };
  setTimeout(() => void close(), debuggerCloseDelayMs).unref();
}

export type ProcessOptions = {
  readonly argv: readonly string[];
  readonly hostEntry: URL;
  readonly ahead: PreforkedHosts;
  readonly variables: NodeJS.ProcessEnv;
};

export async function runProcess(options: ProcessOptions): Promise<void> {
  const { argv, ahead, ...base } = options;
  const streams = createSafeStreams();
  closeDebugger(base.variables);
  const code = await runCommandLine(argv, { ...base, models, startHost: ahead.take, streams });
  ahead.drop();
  endProcess(code, streams);
}
