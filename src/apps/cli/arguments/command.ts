// A command as a value, from which parsing, help, docs/reference and execution are derived. commands.ts lists them.
import { shellText } from '../../../base/format.ts';
import type { Job } from '../../../jobs/job.ts';
import { listed } from '../../../models/core/unused.ts';
import type { Environment } from '../environment.ts';
import { named, valuesOf } from './option.ts';
import type { CommandOption, Given, OptionGroup, Options, ValuesOf } from './option.ts';
import type { JobRequest, LaunchRequest, ModelInfo, View } from './request.ts';
import { readArguments, usage, type Grammar } from './values.ts';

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
  readonly read: (args: readonly string[], line: Line) => Request;
};

export type Line = {
  /** The command's own options, plus the options common to all commands. */
  readonly grammar: Grammar;
  readonly models: readonly ModelInfo[];
  /** Reads another command line, such as the one after `--`. */
  readonly parse: (argv: readonly string[]) => Request;
};

/** A command line, parsed with its command's options. */
export type Typed<O extends Options = Options> = {
  /** Positional arguments: files, folders, names. */
  readonly words: readonly string[];
  /** Values of the command's own options, with their defaults. */
  readonly options: ValuesOf<O>;
  /** The values that the user typed, without defaults. Includes the options of the command's groups. */
  readonly given: Given;
  /** Beginning of the command line, for messages: `perpetuum predict`. */
  readonly context: string;
  /** The whole line in a form that can be typed again. */
  readonly line: string;
};

/** Defines a command whose options and positional arguments may come in any order. */
export const command = <O extends Options>({
  options,
  read,
  ...about
}: Omit<Command, 'options' | 'read'> & {
  readonly options: O;
  readonly read: (typed: Typed<O>) => Request;
}): Command => ({
  ...about,
  options: named(options),
  read(args, { grammar }) {
    const { context } = grammar;
    const line = [context, ...args.map(shellText)].join(' ');
    const { words, given } = readArguments(args, grammar);
    return read({ words, given, options: valuesOf(options, given), context, line });
  },
});

/** The only argument. `what`: its name in messages. @throws ERR_CONFIG for none and for several */
export function onlyWord(
  { words, context }: Pick<Typed, 'words' | 'context'>,
  what: string,
  next: string,
): string {
  const [word] = words;
  if (word !== undefined && words.length === 1) return word;
  throw usage(`${context} needs one ${what}, got ${words.length}`, next);
}

/** @throws ERR_CONFIG for an argument of a command that takes options alone */
export function noWords(
  { words: [extra], context }: Pick<Typed, 'words' | 'context'>,
  next = `write ${context}`,
): void {
  if (extra !== undefined) throw usage(`${context} takes no arguments, got "${extra}"`, next);
}

/** The request of a command that runs by itself, without a job. `load`: loads its code. */
export const own = <Asked extends object>(
  asked: Asked,
  load: () => Promise<(asked: Asked, environment: Environment) => Promise<number>>,
): Request => ({
  kind: 'own',
  asked,
  run: async (environment) => (await load())(asked, environment),
});

/** The request of a command that writes files, and prints their names. */
export const writing = <Asked extends object>(
  { given, warning }: Pick<Typed, 'given'> & { readonly warning?: string | undefined },
  asked: Asked,
  load: () => Promise<(asked: Asked) => string | Promise<string>>,
): Request =>
  own(asked, async () => {
    const write = await load();
    return async (_, { streams }) => {
      const text = await write(asked);
      if (warning !== undefined) streams.err.write(`perpetuum: warning: ${warning}\n`);
      if (given['quiet'] !== true) streams.out.write(text);
      return 0;
    };
  });

/** The output flags. `train`: the flags of the train command after `--`, which apply too. */
export function viewOf(given: Given, train?: View): View {
  const has = (name: string) => given[name] === true;
  return {
    json: has('json') || train?.json === true,
    details: has('details') || train?.details === true,
    quiet: has('quiet') || train?.quiet === true,
    verbose: has('verbose') || train?.verbose === true,
    noColor: has('no-color') || train?.noColor === true,
  };
}

/** Converts an option's seconds to milliseconds. */
export const msOf = (seconds: Given[string]): number | undefined =>
  typeof seconds === 'number' ? seconds * 1000 : undefined;

/** A warning that the typed options among `names` have no effect. `why`: the reason, such as `without --page`. */
export function idleTexts(given: Given, names: readonly string[], why: string): readonly string[] {
  const idle = names.filter((name) => given[name] !== undefined);
  return idle.length === 0
    ? []
    : [`${listed(idle)} ${idle.length > 1 ? 'have' : 'has'} no effect ${why}`];
}

export const jobRequest = (
  given: Given,
  job: Job,
  warnings: readonly string[] = [],
): JobRequest => ({
  kind: 'job',
  job,
  ...(warnings.length > 0 && { warnings }),
  deadlineMs: msOf(given['deadline']),
  view: viewOf(given),
  threads: typeof given['threads'] === 'number' ? given['threads'] : undefined,
});
