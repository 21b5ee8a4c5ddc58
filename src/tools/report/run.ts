// Runs of the report: each is a command line of perpetuum, so that anyone can repeat it.
import type { SimulatedPolicy, TrainDone } from '../../jobs/job.ts';
import type { Metrics } from '../../models/core/options/options.ts';
import type { MachineLimits } from '../profiler/rates.ts';

export type Run = {
  /** Arguments after `perpetuum`. */
  readonly args: readonly string[];
  /** Description for the progress line. */
  readonly label: string;
  /** Approximate time on one core, in seconds. */
  readonly cost: number;
  /** Set if the time of the run is measured: then nothing else runs, except a busy program if asked for. */
  readonly timed?: 'alone' | 'under CPU load';
  /** A host process is killed after each of these passes. If set, output lines get a time `sinceStart`, in seconds. */
  readonly kills?: readonly number[];
};

/** A line of the output with --json. */
export type Line = { readonly event: string; readonly [name: string]: unknown };

export const runKey = ({ args, timed, kills }: Run) =>
  `${args.join(' ')} ${timed ?? ''} ${kills?.join() ?? ''}`;

/** Results of a figure's runs. */
export type Results = {
  /** The output lines of a run. @throws the reason if the run has no result */
  of(run: Run): readonly Line[];
  /** Limits of one thread and of all threads on this machine, measured repeatedly beside the timed runs. */
  readonly machine: readonly MachineLimits[];
};

export const findTrainResult = (lines: readonly Line[]) =>
  lines.findLast(({ event }) => event === 'done') as unknown as TrainDone;

export const listProgress = (lines: readonly Line[]) =>
  lines.filter(({ event }) => event === 'clock') as unknown as readonly Metrics[];

/** The results of a simulation, by policy. */
export const listPolicies = (lines: readonly Line[]) =>
  lines.filter(({ event }) => event === 'policy') as unknown as readonly SimulatedPolicy[];

/** The result of a simulation with one policy. */
export const findPolicy = (lines: readonly Line[], consistency: string) =>
  listPolicies(lines).find((row) => row.consistency === consistency)!;
