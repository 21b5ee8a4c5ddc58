// Commands that wrap another command: `perpetuum launch … -- train …`.
import type { Job } from '../../../jobs/job.ts';
import type { Command, Request, ParsedArguments } from './command.ts';
import { parseOutputFlags } from './command.ts';
import type { Options } from '../../../jobs/options/option.ts';
import { toOptionList, resolveValues } from './option.ts';
import type { JobRequest } from './request.ts';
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
function checkWrappedLine({ join }: JobRequest, wrapper: string): void {
  const reserved = [
    join?.rank !== undefined && '--host-rank',
    join?.size !== undefined && '--world-size',
    join?.master !== undefined && '--master',
  ].find((name) => name !== false);
  if (reserved !== undefined) {
    throw usageError(`${reserved} is set by ${wrapper} itself`, `remove ${reserved}`);
  }
  const misplaced = [
    join?.secret !== undefined && '--secret',
    join?.insecure === true && '--insecure',
    join?.portRange !== undefined && '--port-range',
  ].find((name) => name !== false);
  if (misplaced !== undefined) {
    throw usageError(`${misplaced} is an option of ${wrapper}`, 'put it before --');
  }
}

type NamedJob<Name> = Extract<Job, { readonly command: Name }>;

/** Defines a command whose own options come before `-- train …`. */
export const defineWrapperCommand = <O extends Options, Name extends Job['command']>({
  wraps,
  options,
  verb,
  example,
  otherwise = example,
  read,
  ...about
}: Omit<Command, 'options' | 'read'> & {
  readonly options: O;
  /** The commands that may follow `--`. */
  readonly wraps: readonly Name[];
  /** Verb for messages about the wrapped command: launches, simulates. */
  readonly verb: string;
  readonly example: string;
  /** Advice for the error if the wrapped command is none of `wraps`. */
  readonly otherwise?: string;
  /** `rest`: the unparsed arguments of the wrapped command. */
  readonly read: (
    parsed: Pick<ParsedArguments<O>, 'options' | 'given'>,
    wrapped: JobRequest & { readonly job: NamedJob<Name> },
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
    const names = wraps.join(', ').replace(/, (?=\w+$)/, ' or ');
    if (first === undefined)
      throw usageError(`${context} needs a ${names} command after --`, example);
    if (!wraps.some((name) => name === first))
      throw usageError(`${context} ${verb} ${names}, got "${first}"`, otherwise);
    const parsed = parse(rest);
    if (parsed.kind !== 'job') return parsed;
    const job = parsed.job as NamedJob<Name>;
    const wrapped = { ...parsed, job, view: parseOutputFlags(given, parsed.view) };
    checkWrappedLine(wrapped, about.name);
    return read({ options: resolveValues(options, given), given }, wrapped, rest);
  },
});
