// Executes untimed runs in a long-lived process. Reusing its compiled code halves the time per run.
// The other end is src/apps/cli/commands/report-runner.ts.
import { fork, type ChildProcess } from 'node:child_process';
import { fromFault, type Fault } from '../../base/errors.ts';
import { createHostEnvironment, hostFlags } from '../../jobs/launcher/fork-host.ts';

export type RunnerRequest = { readonly args: readonly string[] };
export type RunnerResponse =
  | { readonly kind: 'text'; readonly text: string }
  | { readonly kind: 'fault'; readonly fault: Fault };

const entry = new URL('./lane-actor.cjs', import.meta.url);

/** Carries out one run at a time. */
export class RunnerProcess {
  #process: ChildProcess | undefined;
  /** Ends the current run. */
  #end: (response: RunnerResponse) => void = () => undefined;

  /** Runs a command line with --json; returns its output. `signal` kills the process. @throws the run's error */
  run(args: readonly string[], signal: AbortSignal): Promise<string> {
    const child = (this.#process ??= this.#start());
    const stop = () => void child.kill('SIGKILL');
    if (signal.aborted) stop();
    signal.addEventListener('abort', stop);
    return new Promise<string>((resolve, reject) => {
      this.#end = (response) =>
        response.kind === 'text' ? resolve(response.text) : reject(fromFault(response.fault));
      child.send({ args } satisfies RunnerRequest, () => undefined);
    }).finally(() => signal.removeEventListener('abort', stop));
  }

  close(): void {
    this.#process?.kill('SIGKILL');
  }

  #start(): ChildProcess {
    const lost = (why: string) => {
      this.#process = undefined;
      this.#end({ kind: 'fault', fault: { code: 'ERR_INTERNAL', message: why } });
    };
    const stdio = ['ignore', 'ignore', 'ignore', 'ipc'] as const;
    const options = { execArgv: [...hostFlags], env: createHostEnvironment(), stdio: [...stdio] };
    return fork(entry, [], { ...options, serialization: 'advanced' })
      .on('message', (response) => this.#end(response as RunnerResponse))
      .on('error', ({ message }) => lost(message))
      .on('exit', (code, by) => lost(`its process ended with ${by ?? code}`));
  }
}
