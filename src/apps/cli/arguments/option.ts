// Command options as data, keyed by camelCase name: `joinTimeout` is --join-timeout. The parser, the help and the
// types of the values are all derived from these tables.
import {
  dataDependent,
  flag,
  kebabCase,
  type Option,
  type OptionSpec,
} from '../../../models/core/options/options.ts';

export type CommandOption = Omit<OptionSpec, 'type'> & {
  /** switch: no value and no --no- form; the others are as in OptionSpec. */
  readonly type: OptionSpec['type'] | 'switch';
  /** May be given several times; its value is a list. */
  readonly repeatable?: true;
  readonly short?: string;
  /** A switch that this option turns on. */
  readonly implies?: string;
  /**
   * The value of the option if it is typed without one. A numeric option still takes the next argument if that is an
   * integer. A text option takes a value only as `--name=VALUE`.
   */
  readonly alone?: number | string;
};

/** Related options; `--help all` shows them together. */
export type OptionGroup = {
  readonly title: string;
  readonly options: readonly CommandOption[];
  readonly note?: string;
};

export type Options = Readonly<Record<string, Omit<CommandOption, 'name'>>>;

type Value = number | string | boolean | readonly string[];

/** The values that were typed, keyed by the options' command-line names. */
export type Flags = Readonly<Record<string, Value | undefined>>;

/** Values of all options: the given ones, and defaults for the others. */
export type OptionValues<O extends Options> = {
  readonly [Name in keyof O]: O[Name] extends { readonly repeatable: true }
    ? readonly string[]
    : O[Name]['default'];
};

export const resolveValues = <O extends Options>(options: O, flags: Flags): OptionValues<O> =>
  Object.fromEntries(
    Object.entries(options).map(([name, option]) => {
      return [name, flags[kebabCase(name)] ?? (option.repeatable ? [] : option.default)];
    }),
  ) as OptionValues<O>;

type ExplicitValues<O extends Options> = {
  readonly [Name in keyof O]?: Exclude<OptionValues<O>[Name], undefined>;
};

/** The values that were typed, keyed by the options' camelCase names. */
export const pickExplicit = <O extends Options>(options: O, flags: Flags): ExplicitValues<O> =>
  Object.fromEntries(
    Object.keys(options).flatMap((name) => {
      const value = flags[kebabCase(name)];
      return value === undefined ? [] : [[name, value]];
    }),
  ) as ExplicitValues<O>;

const jsonVersion: CommandOption = {
  name: 'json-version',
  type: 'choice',
  choices: ['1', '2'],
  default: '1',
  help: 'like --json; version 2 has the standard field names',
  implies: 'json',
};

/** Every --json comes with --json-version. */
export const toOptionList = (options: Options): readonly CommandOption[] =>
  Object.entries(options).flatMap(([name, option]) => [
    { name: kebabCase(name), ...option },
    ...(name === 'json' ? [jsonVersion] : []),
  ]);

/** True if an argument is an option. A negative number is a value, `-` alone is a name. */
export function isOption(argument: string): boolean {
  return /^-(-|[A-Za-z])/.test(argument);
}

/** An option without a value and without a `--no-` form. */
export const switchFlag = (help: string) => ({ ...flag(help, false), type: 'switch' as const });

/** `--x` or `--no-x`; undefined if neither is given. */
export const toggle = (help: string, defaultText: string) =>
  dataDependent(flag(help, false), defaultText);

/** Lets a text option be given several times. */
export const repeatable = (option: Option<string | undefined>) => ({
  ...option,
  repeatable: true as const,
});

export const commonOptions = toOptionList({
  quiet: switchFlag('hide progress; print only warnings, errors and the result'),
  verbose: switchFlag('show stack traces, and clocks in the progress line'),
  noColor: switchFlag('disable colors (or set NO_COLOR)'),
  help: { ...switchFlag('show this help'), short: 'h' },
  version: switchFlag('show the version'),
});

/** Options that do not exist but that users try, and the advice to give instead. */
export const unsupportedOptions: Readonly<Record<string, string>> = {
  slurm: 'under srun, perpetuum train joins the other ranks automatically',
  kubernetes: 'perpetuum launch --kubernetes N -- train … prints a manifest',
  'min-hosts':
    'it is an option of perpetuum launch, before --; srun, mpirun and torchrun start a fixed number of hosts',
};
