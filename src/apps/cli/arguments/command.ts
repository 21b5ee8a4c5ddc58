// A command as a value, from which parsing, help, docs/reference and execution are derived. commands.ts lists them.
import { redactArgument } from '../../../base/files/address.ts';
import { quoteForShell } from '../../../base/format.ts';
import { formatMessage } from '../../../base/message.ts';
import type { Job } from '../../../jobs/job.ts';
import { formatFlagList } from '../../../models/core/options/unused.ts';
import type { Environment } from '../environment.ts';
import type { CommandOption, Options } from '../../../jobs/options/option.ts';
import {
  toOptionList,
  resolveValues,
  type Flags,
  type OptionGroup,
  type OptionValues,
} from './option.ts';
import type { JobRequest, LaunchRequest, ModelInfo, OutputFlags } from './request.ts';
import { readArguments, usageError, type Grammar } from './values.ts';

export type HelpTopic = {
  readonly models: readonly ModelInfo[];
  readonly command?: Command;
  readonly model?: ModelInfo;
  /** Shows all options, not only common ones. */
  readonly all: boolean;
};

/** Returns the exit code. */
type Run = (environment: Environment) => Promise<number>;

export type Request =
  | { readonly kind: 'help'; readonly topic: HelpTopic }
  | { readonly kind: 'version' }
  | { readonly kind: 'own'; readonly asked: object; readonly run: Run }
  | LaunchRequest
  | JobRequest;

export type Command = {
  readonly name: string;
  readonly summary: string;
  /** Forms of the command, without `perpetuum`. */
  readonly usage: readonly string[];
  /** Paragraphs. */
  readonly about?: readonly string[];
  /** The options that are shown, in this order; the others need --help all. Without this field, all are shown. */
  readonly everyday?: readonly string[];
  /** Explanatory paragraphs, shown below the options. */
  readonly notes?: readonly string[];
  readonly examples?: readonly string[];
  readonly options: readonly CommandOption[];
  /** Further options, by purpose: for reading files, or for a training. */
  readonly groups?: readonly OptionGroup[];
  /** Reads the arguments after the command. @throws ERR_CONFIG for the first violated rule */
  readonly read: (args: readonly string[], line: ParseContext) => Request;
};

export type ParseContext = {
  /** The command's own options, plus the options common to all commands. */
  readonly grammar: Grammar;
  readonly models: readonly ModelInfo[];
  /** Reads another command line, such as the one after `--`. */
  readonly parse: (argv: readonly string[]) => Request;
};

/** A command line, parsed with its command's options. */
export type ParsedArguments<O extends Options = Options> = {
  /** Positional arguments: files, folders, names. */
  readonly words: readonly string[];
  /** Values of the command's own options, with their defaults. */
  readonly options: OptionValues<O>;
  /** The values that the user typed, without defaults. Includes the options of the command's groups. */
  readonly given: Flags;
  /** Beginning of the command line, for messages: `perpetuum predict`. */
  readonly context: string;
  /** The whole line, quoted for a shell, and without the secrets of URLs. */
  readonly line: string;
};

/** Defines a command whose options and positional arguments may come in any order. */
export const defineCommand = <O extends Options>({
  options,
  read,
  ...about
}: Omit<Command, 'options' | 'read'> & {
  readonly options: O;
  readonly read: (parsed: ParsedArguments<O>) => Request;
}): Command => ({
  ...about,
  options: toOptionList(options),
  read(args, { grammar }) {
    const { context } = grammar;
    const line = [context, ...args.map(redactArgument).map(quoteForShell)].join(' ');
    const { words, given: flags } = readArguments(args, grammar);
    return read({ words, given: flags, options: resolveValues(options, flags), context, line });
  },
});

/** The only argument. `what`: its name in messages. @throws ERR_CONFIG for none and for several */
export function requireOneArgument(
  { words, context }: Pick<ParsedArguments, 'words' | 'context'>,
  what: string,
  remedy: string,
): string {
  const [argument] = words;
  if (argument !== undefined && words.length === 1) return argument;
  throw usageError(`${context} needs one ${what}, got ${words.length}`, remedy);
}

/** @throws ERR_CONFIG for an argument of a command that takes options alone */
export function requireNoArguments(
  { words: [extra], context }: Pick<ParsedArguments, 'words' | 'context'>,
  remedy = `write ${context}`,
): void {
  if (extra !== undefined)
    throw usageError(`${context} takes no arguments, got "${extra}"`, remedy);
}

/** The request of a command that runs by itself, without a job. `load`: loads its code. */
export const createStandaloneRequest = <Args extends object>(
  args: Args,
  load: () => Promise<(args: Args, environment: Environment) => Promise<number>>,
): Request => ({
  kind: 'own',
  asked: args,
  run: async (environment) => (await load())(args, environment),
});

/** The request of a command that writes files, and prints their names. */
export const createWriteRequest = <Args extends object>(
  {
    given: flags,
    warning,
  }: Pick<ParsedArguments, 'given'> & { readonly warning?: string | undefined },
  args: Args,
  load: () => Promise<(args: Args, warn: (text: string) => void) => string | Promise<string>>,
): Request =>
  createStandaloneRequest(args, async () => {
    const write = await load();
    return async (_, { streams }) => {
      const warn = (line: string) => void streams.err.write(`perpetuum: warning: ${line}\n`);
      const text = await write(args, warn);
      if (warning !== undefined) warn(warning);
      if (flags['quiet'] !== true) streams.out.write(text);
      return 0;
    };
  });

/** The output flags. `train`: the flags of the train command after `--`, which apply too. */
export function parseOutputFlags(flags: Flags, train?: OutputFlags): OutputFlags {
  const has = (name: string) => flags[name] === true;
  return {
    json: has('json') || train?.json === true,
    details: has('details') || train?.details === true,
    quiet: has('quiet') || train?.quiet === true,
    verbose: has('verbose') || train?.verbose === true,
    noColor: has('no-color') || train?.noColor === true,
  };
}

/** Converts an option's seconds to milliseconds. */
export const secondsToMs = (seconds: Flags[string]): number | undefined =>
  typeof seconds === 'number' ? seconds * 1000 : undefined;

/** A warning that the typed options among `names` have no effect. `reason` is a phrase such as `without --page`. */
export function listNoEffectWarnings(
  flags: Flags,
  names: readonly string[],
  reason: string,
): readonly string[] {
  const ignored = names.filter((name) => flags[name] !== undefined);
  return ignored.length === 0
    ? []
    : [
        `${formatMessage(formatFlagList(ignored))} ${ignored.length > 1 ? 'have' : 'has'} no effect ${reason}`,
      ];
}

export const createJobRequest = (
  flags: Flags,
  job: Job,
  warnings: readonly string[] = [],
): JobRequest => ({
  kind: 'job',
  job,
  ...(warnings.length > 0 && { warnings }),
  deadlineMs: secondsToMs(flags['deadline']),
  view: parseOutputFlags(flags),
  threads: typeof flags['threads'] === 'number' ? flags['threads'] : undefined,
});
