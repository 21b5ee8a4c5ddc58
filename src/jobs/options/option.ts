// Declarations of the options of jobs and commands. They extend those of models' options, and are keyed likewise by
// their names in the library: `joinTimeout` is --join-timeout.
import {
  dataDependent,
  flag,
  kebabCase,
  type Option,
  type OptionSpec,
} from '../../models/core/options/options.ts';

export type CommandOption = Omit<OptionSpec, 'type'> & {
  /** switch: no value and no --no- form; the others are as in OptionSpec. */
  readonly type: OptionSpec['type'] | 'switch';
  /** May be given several times; its value is a list. */
  readonly repeatable?: true;
  readonly short?: string;
  /**
   * The value of the option if it is typed without one. A numeric option still takes the next argument if that is an
   * integer. A text option takes a value only as `--name=VALUE`.
   */
  readonly alone?: number | string;
  /** Converts the text of the command line to the value that the library takes. @throws ERR_CONFIG */
  readonly parse?: (text: string) => unknown;
  /** Custom algorithms could declare this name before `train` had it. The algorithm's own meaning prevails. */
  readonly isOverridable?: true;
};

/** An entry has a `name` if its flag is not its key in kebab case. */
export type Options = Readonly<
  Record<string, Omit<CommandOption, 'name'> & { readonly name?: string }>
>;

/** A text option, for which the library also takes values of the type `Takes`. */
export type TextOption<Takes> = Option<string | undefined, Takes>;

export const toFlag = (key: string, { name }: Options[string]): string => name ?? kebabCase(key);

/** The options of a table, with their flags as names. `prefix`: the path of a nested table in the library. */
export const flattenTable = (table: Options, prefix = '') =>
  Object.entries(table).map(([key, option]) => ({
    ...option,
    name: toFlag(key, option),
    key: prefix + key,
  }));

/** An option without a value and without a `--no-` form. */
export const switchFlag = (
  help: string,
): Omit<Option<boolean>, 'type'> & { readonly type: 'switch' } => ({
  ...flag(help, false),
  type: 'switch',
});

/** `--x` or `--no-x`; undefined if neither is given. */
export const toggle = (help: string, defaultText: string) =>
  dataDependent(flag(help, false), defaultText);

/** Lets a text option be given several times. */
export const repeatable = <O extends TextOption<unknown>>(
  option: O,
): O & { readonly repeatable: true } => ({ ...option, repeatable: true });

/** An option that is a text on the command line, and the parsed value in the library. */
export const withParser = <Value>(
  option: TextOption<never>,
  parse: (text: string) => Value,
): Option<undefined, Value> & { readonly parse: typeof parse } => ({
  ...option,
  default: undefined,
  parse,
});

export const withFlag = <O extends Options[string]>(name: string, option: O): O => ({
  ...option,
  name,
});

/** Every new option of `train` needs this: see `isOverridable`. */
export const overridable = <O extends Options[string]>(option: O): O => ({
  ...option,
  isOverridable: true,
});
