// Commands that wrap a training command: `perpetuum launch … -- train …`.
import type { Command, Request, Typed } from './command.ts';
import { viewOf } from './command.ts';
import { named, valuesOf, type Options } from './option.ts';
import type { TrainingRequest } from './request.ts';
import { firstPositional, readArguments, usage, type Grammar } from './values.ts';

/**
 * Splits the arguments at `--`; `rest` is the command after it. Without `--`, `rest` begins at the first
 * positional argument, because PowerShell strips `--` when it runs a command that npm installed. @throws ERR_CONFIG
 */
function split(args: readonly string[], grammar: Grammar) {
  const dashes = args.indexOf('--');
  const end = dashes < 0 ? firstPositional(args, grammar) : dashes;
  if (end < 0) return { before: args, rest: [] };
  return { before: args.slice(0, end), rest: args.slice(dashes < 0 ? end : dashes + 1) };
}

/** Options that the wrapping command `by` sets must not be given again after `--`. @throws ERR_CONFIG */
function checkTrainLine({ join }: TrainingRequest, by: string): void {
  const given = [
    join?.rank !== undefined && '--host-rank',
    join?.size !== undefined && '--world-size',
    join?.master !== undefined && '--master',
  ].find((name) => name !== false);
  if (given !== undefined) {
    throw usage(`${given} is given by ${by} itself`, `leave out ${given}`);
  }
  const moved = join?.secret !== undefined ? '--secret' : join?.insecure ? '--insecure' : undefined;
  if (moved !== undefined) {
    throw usage(`${moved} is an option of ${by}`, `write it before --`);
  }
}

/** Defines a command whose own options come before `-- train …`. */
export const commandBefore = <O extends Options>({
  options,
  verb,
  example,
  otherwise = example,
  read,
  ...about
}: Omit<Command, 'options' | 'read'> & {
  readonly options: O;
  /** Verb for messages about the training: launches, simulates. */
  readonly verb: string;
  readonly example: string;
  /** Advice for the error if the wrapped command is not `train`. */
  readonly otherwise?: string;
  /** `rest`: the unparsed arguments of the training command. */
  readonly read: (
    typed: Pick<Typed<O>, 'options' | 'given'>,
    train: TrainingRequest,
    rest: readonly string[],
  ) => Request;
}): Command => ({
  ...about,
  options: named(options),
  read(args, { grammar, parse }) {
    const { context } = grammar;
    const { before, rest } = split(args, grammar);
    const { words, given } = readArguments(before, grammar);
    const [extra] = words;
    if (extra !== undefined) {
      throw usage(`${context} takes no arguments before --, got "${extra}"`, example);
    }
    const [first] = rest;
    if (first === undefined) throw usage(`${context} needs a train line behind --`, example);
    if (first !== 'train') throw usage(`${context} ${verb} train, got "${first}"`, otherwise);
    const typed = parse(rest);
    if (typed.kind !== 'job' || typed.job.command !== 'train') return typed;
    const train = { ...typed, job: typed.job, view: viewOf(given, typed.view) };
    checkTrainLine(train, about.name);
    return read({ options: valuesOf(options, given), given }, train, rest);
  },
});
