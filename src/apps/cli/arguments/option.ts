// The values of a command's options, and their types, derived from its option tables.
import {
  flattenTable,
  switchFlag,
  toFlag,
  type CommandOption,
  type Options,
} from '../../../jobs/options/option.ts';

/** Related options; `--help all` shows them together. */
export type OptionGroup = {
  readonly title: string;
  readonly options: readonly CommandOption[];
  readonly note?: string;
};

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
      return [name, flags[toFlag(name, option)] ?? (option.repeatable ? [] : option.default)];
    }),
  ) as OptionValues<O>;

type ExplicitValues<O extends Options> = {
  readonly [Name in keyof O]?: O[Name] extends { readonly parse: (text: string) => infer Parsed }
    ? Parsed
    : Exclude<OptionValues<O>[Name], undefined>;
};

/** The values that were typed, keyed by the options' camelCase names. @throws ERR_CONFIG from a parser */
export const pickExplicit = <O extends Options>(options: O, flags: Flags): ExplicitValues<O> =>
  Object.fromEntries(
    Object.entries(options).flatMap(([name, option]) => {
      const value = flags[toFlag(name, option)];
      return value === undefined ? [] : [[name, option.parse?.(String(value)) ?? value]];
    }),
  ) as ExplicitValues<O>;

/** Aliases are replaced before a line is parsed: see aliases.ts. */
export const toOptionList = (options: Options): readonly CommandOption[] =>
  flattenTable(options).map(({ aliases: _, ...option }) => option);

/** True if an argument is an option. A negative number is a value, `-` alone is a name. */
export function isOption(argument: string): boolean {
  return /^-(-|[A-Za-z])/.test(argument);
}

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
