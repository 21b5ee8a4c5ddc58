// Carries out the runs of the report by their command lines: timed ones one after the other, as a user would start
// them; the others in parallel, one per core.
import { spawn } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { SystemError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { measureLimits } from '../profiler/limits.ts';
import { runAsTyped } from './killer.ts';
import { Lane } from './lane.ts';
import { keyOf, type Line, type Results, type Run } from './run.ts';
import type { MachineLimits } from '../profiler/rates.ts';

type RunnerOptions = {
  /** Number of simultaneous runs. */
  readonly lanes: number;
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

const linesIn = (text: string) =>
  text.split('\n').flatMap((line) => (line.startsWith('{') ? [JSON.parse(line) as Line] : []));

const wordsOf = (args: readonly string[]) => [fileURLToPath(cli), ...args, '--json', '--quiet'];

async function linesOf(
  { args, kills }: Run,
  lane: Lane | undefined,
  signal: AbortSignal,
): Promise<readonly Line[]> {
  const late = AbortSignal.timeout(limits.reportRunMs);
  try {
    const either = AbortSignal.any([signal, late]);
    if (lane !== undefined && kills === undefined) return linesIn(await lane.run(args, either));
    return await runAsTyped(wordsOf(args), kills, either);
  } catch (thrown) {
    const command = `perpetuum ${args.join(' ')}`;
    if (signal.aborted) throw new SystemError('ERR_ABORTED', `${command}: stopped`);
    const tooLong = `took more than ${limits.reportRunMs / 1000} s`;
    const why = late.aborted ? tooLong : (thrown as Error).message;
    throw new SystemError(late.aborted ? 'ERR_TIMEOUT' : 'ERR_INTERNAL', `${command}: ${why}`);
  }
}

/** Carries out the runs, which must be distinct. Never rejects: reading a missing result throws the reason. */
export async function carryOut(
  runs: readonly Run[],
  { lanes, signal, onRun }: RunnerOptions,
): Promise<Results> {
  const outcomes = new Map<string, readonly Line[] | Error>();
  const machine: MachineLimits[] = [];
  const begin = async (run: Run, lane?: Lane) => {
    onRun(run, false);
    const rest = new AbortController();
    if (run.timed === 'beside a busy program') {
      const options = { signal: rest.signal, stdio: 'ignore' } as const;
      spawn(process.execPath, ['-e', busyProgram], options).on('error', () => undefined);
    }
    const outcome = await linesOf(run, lane, signal).catch((error: Error) => error);
    rest.abort();
    outcomes.set(keyOf(run), outcome);
    onRun(run, true);
  };
  const waiting = runs.filter(({ timed }) => timed === undefined);
  const inLane = async () => {
    const lane = new Lane();
    for (let run = waiting.shift(); run !== undefined; run = waiting.shift())
      await begin(run, lane);
    lane.close();
  };
  await Promise.all(Array.from({ length: lanes }, inLane));
  for (const [i, run] of runs.filter(({ timed }) => timed !== undefined).entries()) {
    if (i % runsBetween === 0 && !signal.aborted) {
      // Ignore a failure here: a figure that needs the measurement reports that it is missing.
      const found = await measureLimits().catch(() => undefined);
      if (found) machine.push(found);
    }
    await begin(run);
  }
  return {
    machine,
    of(run) {
      const outcome = outcomes.get(keyOf(run));
      if (outcome === undefined) {
        throw new SystemError('ERR_INTERNAL', 'the run was not asked for');
      }
      if (outcome instanceof Error) throw outcome;
      return outcome;
    },
  };
}
