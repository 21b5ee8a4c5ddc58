// Carries out the runs of the report by their command lines: timed ones one after the other, as a user would start
// them; the others in parallel, one per core.
import { spawn } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { isError } from '../../base/built-ins.ts';
import { SystemError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { measureLimits } from '../profiler/limits.ts';
import { runCommand } from './run-command.ts';
import { RunnerProcess } from './runner-process.ts';
import { runKey, type Line, type Results, type Run } from './run.ts';
import type { MachineLimits } from '../profiler/rates.ts';

type RunnerOptions = {
  /** Number of simultaneous runs. */
  readonly concurrency: number;
  /** Ends all runs; unfinished ones have no result. */
  readonly signal: AbortSignal;
  /** Called when a run begins, and when it is `done`. */
  onRun(run: Run, done: boolean): void;
};

/** The machine's performance limits are measured again after this many timed runs. */
const runsBetween = 6;

const cli = new URL('./cli.js', import.meta.url);

/** A script that keeps a core busy until it is killed. The time limit ends it if its parent has died. */
const busyProgram = `const end = Date.now() + ${limits.reportRunMs}; while (Date.now() < end);`;

const parseLines = (text: string) =>
  text.split('\n').flatMap((line) => (line.startsWith('{') ? [JSON.parse(line) as Line] : []));

const toCliArgs = (args: readonly string[]) => [fileURLToPath(cli), ...args, '--json', '--quiet'];

async function executeRun(
  { args, kills }: Run,
  runner: RunnerProcess | undefined,
  signal: AbortSignal,
): Promise<readonly Line[]> {
  const late = AbortSignal.timeout(limits.reportRunMs);
  try {
    const either = AbortSignal.any([signal, late]);
    if (runner !== undefined && kills === undefined)
      return parseLines(await runner.run(args, either));
    return await runCommand(toCliArgs(args), kills, either);
  } catch (thrown) {
    const command = `perpetuum ${args.join(' ')}`;
    if (signal.aborted) throw new SystemError('ERR_ABORTED', `${command}: stopped`);
    const tooLong = `took more than ${limits.reportRunMs / 1000} s`;
    const why = late.aborted ? tooLong : (thrown as Error).message;
    throw new SystemError(late.aborted ? 'ERR_TIMEOUT' : 'ERR_INTERNAL', `${command}: ${why}`);
  }
}

/** Carries out the runs, which must be distinct. Never rejects: reading a missing result throws the reason. */
export async function executeRuns(
  runs: readonly Run[],
  { concurrency, signal, onRun }: RunnerOptions,
): Promise<Results> {
  const outcomes = new Map<string, readonly Line[] | Error>();
  const machine: MachineLimits[] = [];
  const begin = async (run: Run, runner?: RunnerProcess) => {
    onRun(run, false);
    const stopBusy = new AbortController();
    if (run.timed === 'under CPU load') {
      const options = { signal: stopBusy.signal, stdio: 'ignore' } as const;
      spawn(process.execPath, ['-e', busyProgram], options).on('error', () => undefined);
    }
    const outcome = await executeRun(run, runner, signal).catch((error: Error) => error);
    stopBusy.abort();
    outcomes.set(runKey(run), outcome);
    onRun(run, true);
  };
  const waiting = runs.filter(({ timed }) => timed === undefined);
  const drainQueue = async () => {
    const runner = new RunnerProcess();
    for (let run = waiting.shift(); run !== undefined; run = waiting.shift())
      await begin(run, runner);
    runner.close();
  };
  await Promise.all(Array.from({ length: concurrency }, drainQueue));
  for (const [i, run] of runs.filter(({ timed }) => timed !== undefined).entries()) {
    if (i % runsBetween === 0 && !signal.aborted) {
      // Ignore a failure here: a figure that needs the measurement reports that it is missing.
      const measured = await measureLimits().catch(() => undefined);
      if (measured) machine.push(measured);
    }
    await begin(run);
  }
  return {
    machine,
    of(run) {
      const outcome = outcomes.get(runKey(run));
      if (outcome === undefined) {
        throw new SystemError('ERR_INTERNAL', 'the run was not asked for');
      }
      if (isError(outcome)) throw outcome;
      return outcome;
    },
  };
}
