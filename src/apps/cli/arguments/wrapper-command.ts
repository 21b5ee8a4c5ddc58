// Commands that wrap a training command: `perpetuum launch … -- train …`.
import type { Command, Request, ParsedArguments } from './command.ts';
import { parseOutputFlags } from './command.ts';
import { toOptionList, resolveValues, type Options } from './option.ts';
import type { TrainingRequest } from './request.ts';
import { findFirstPositional, readArguments, usageError, type Grammar } from './values.ts';

/**
 * Splits the arguments at `--`; `rest` is the command after it. Without `--`, `rest` begins at the first
 * positional argument, because PowerShell strips `--` when it runs a command that npm installed. @throws ERR_CONFIG
 */
function splitAtDashes(args: readonly string[], grammar: Grammar) {
  const dashes = args.indexOf('--');
  const end = dashes < 0 ? findFirstPositional(args, grammar) : dashes;
  if (end < 0) return { before: args, rest: [] };
  return { before: args.slice(0, end), rest: args.slice(dashes < 0 ? end : dashes + 1) };
}

/** Options that the wrapping command sets must not be given again after `--`. @throws ERR_CONFIG */
function checkTrainLine({ join }: TrainingRequest, wrapper: string): void {
  const reserved = [
    join?.rank !== undefined && '--host-rank',
    join?.size !== undefined && '--world-size',
    join?.master !== undefined && '--master',
  ].find((name) => name !== false);
  if (reserved !== undefined) {
    throw usageError(`${reserved} is set by ${wrapper} itself`, `remove ${reserved}`);
  }
  const misplaced =
    join?.secret !== undefined ? '--secret' : join?.insecure ? '--insecure' : undefined;
  if (misplaced !== undefined) {
    throw usageError(`${misplaced} is an option of ${wrapper}`, 'put it before --');
  }
}

/** Defines a command whose own options come before `-- train …`. */
export const defineWrapperCommand = <O extends Options>({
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
    parsed: Pick<ParsedArguments<O>, 'options' | 'given'>,
    train: TrainingRequest,
    rest: readonly string[],
  ) => Request;
}): Command => ({
  ...about,
  options: toOptionList(options),
  read(args, { grammar, parse }) {
    const { context } = grammar;
    const { before, rest } = splitAtDashes(args, grammar);
    const { words, given } = readArguments(before, grammar);
    const [extra] = words;
    if (extra !== undefined) {
      throw usageError(`${context} takes no arguments before --, got "${extra}"`, example);
    }
    const [first] = rest;
    if (first === undefined) throw usageError(`${context} needs a train command after --`, example);
    if (first !== 'train') throw usageError(`${context} ${verb} train, got "${first}"`, otherwise);
    const parsed = parse(rest);
    if (parsed.kind !== 'job' || parsed.job.command !== 'train') return parsed;
    const train = { ...parsed, job: parsed.job, view: parseOutputFlags(given, parsed.view) };
    checkTrainLine(train, about.name);
    return read({ options: resolveValues(options, given), given }, train, rest);
  },
});
