// Options, metrics and λ paths of models as data, for the command line, the library and jobs.
import { camelCase, kebabCase } from '../../../base/name-case.ts';
import {
  toOptionText,
  type QuantileLevels,
  type StructuredValue,
  type UserCode,
} from '../../../base/option-text.ts';
import { joinMessages, msg, type Message } from '../../../base/message.ts';
import { parseForm, type Form, type FormValues } from './forms.ts';

export { camelCase, kebabCase };

/** Hyperparameters by name, as results, searches and custom programs have them. */
export type ScalarOptions = Readonly<Record<string, number | string | boolean>>;

/** The hyperparameters of a model, by their command-line names. A structured value may also be given as its text. */
export type ModelOptions = Readonly<Record<string, Value>>;

/** The options that an alias or a shorthand stands for, by their names in programs. */
export type Expansion = {
  readonly sets?: Readonly<Record<string, unknown>>;
  /** Values for options that are not given, unless the option `unless` is. */
  readonly defaults?: ScalarOptions;
  readonly unless?: string;
};

/** Another library's name of an option. Its value is that of the option, unless it has `values` of its own. */
export type Alias = Omit<Expansion, 'sets'> & {
  readonly values?: Readonly<Record<string, Expansion>>;
  /** Values that other options must have, and advice if they do not. */
  readonly requires?: ScalarOptions;
  readonly hint?: string;
  /** The other library's default, which is accepted, without effect, even if `requires` does not hold. */
  readonly peerDefault?: number;
  /** On the command line, the name has another meaning. */
  readonly isLibraryOnly?: boolean;
};

/** An option of a model: how the command line reads, checks and explains it. */
export type OptionSpec = {
  /** Without dashes: `learning-rate`. A boolean `x` is also `--no-x`. */
  readonly name: string;
  /** The type of the option's value. */
  readonly type: 'number' | 'integer' | 'boolean' | 'choice' | 'text';
  /** The allowed values of a choice. */
  readonly choices?: readonly string[];
  /** Undefined: chosen from the data when training starts. */
  readonly default: number | string | boolean | undefined;
  /** The smallest allowed value. */
  readonly minimum?: number;
  /** The minimum itself is not allowed. */
  readonly exclusive?: boolean;
  /** The largest allowed value. */
  readonly maximum?: number;
  /** Another value that the option accepts: the word `auto`, or a fraction between 0 and 1. */
  readonly or?: 'auto' | 'share';
  /** Set if the option takes a list or an object. */
  readonly form?: Form;
  /** A list is the value of another `option`, and has as many items as the option `length` says. */
  readonly listAs?: Readonly<Record<'option' | 'length', string>>;
  /** The names that other libraries have for the option. */
  readonly aliases?: Readonly<Record<string, Alias>>;
  /** Values that stand for other settings. */
  readonly shorthands?: Readonly<Record<string, Expansion>>;
  /** Further words that the option accepts, with the values that they stand for. In the library, `null` is `none`. */
  readonly words?: Readonly<Record<string, number | string>>;
  /** Placeholder of the value in help: FILE, DIR, … */
  readonly placeholder?: string;
  /** Text for the default if it is not a plain value. */
  readonly defaultText?: string;
  readonly help: string;
};

type Value = number | string | boolean | StructuredValue;

/** An option without its name; the type of its value follows from its default. */
export type Option<T extends Value | undefined, Takes = never, Aliases = never> = Omit<
  OptionSpec,
  'name' | 'default'
> & {
  readonly default: T;
  /** Only a type: what else a program may write for the option, and for each of its aliases. */
  readonly types?: { readonly takes: Takes; readonly aliases: Aliases };
};

/** Words as a program writes them. */
type Spelled<Word> = Word extends 'none'
  ? null
  : Word extends 'true'
    ? true
    : Word extends 'false'
      ? false
      : Word extends `${number}${string}`
        ? never
        : Word extends string
          ? string extends Word
            ? string & {}
            : Word
          : never;

/** Options of a model by their names in programs: `learningRate`. */
export type OptionTable = Readonly<Record<string, Option<Value | undefined, unknown, unknown>>>;

/** The values of options, as the model reads them. */
export type OptionValues<O extends OptionTable> = {
  readonly [Name in keyof O]: O[Name]['default'];
};

/** Limits and default of an option. */
export type Bounds = {
  readonly min?: number;
  /** Exclusive minimum, instead of `min`. */
  readonly above?: number;
  readonly max?: number;
  /** Text for a default that depends on the data. */
  readonly defaultText?: string;
  readonly placeholder?: string;
};

function numeric(type: 'integer' | 'number') {
  function option(help: string, bounds: Bounds & { readonly default: number }): Option<number>;
  function option(help: string, bounds: Bounds): Option<number | undefined>;
  function option(
    help: string,
    bounds: Bounds & { readonly default?: number },
  ): Option<number> | Option<number | undefined> {
    const { min, above, max, default: defaultValue, ...helpFields } = bounds;
    const minimum = above ?? min;
    return {
      type,
      help,
      default: defaultValue,
      ...helpFields,
      ...(minimum !== undefined && { minimum }),
      ...(above !== undefined && { exclusive: true }),
      ...(max !== undefined && { maximum: max }),
    };
  }
  return option;
}

export const integer = numeric('integer');
export const number = numeric('number');

/** A number or a flag, or `auto`: the training chooses it. */
export const orAuto = <T extends number | boolean | undefined>(
  option: Option<T>,
): Option<T | 'auto'> => ({
  ...option,
  or: 'auto',
});

/** A number that may also be a share, such as 0.95; on the command line 95%. */
export const orShare = <T extends number | undefined>(option: Option<T>): Option<T> => ({
  ...option,
  or: 'share',
});

/** Adds words, such as other libraries' names of the choices. */
export const withWords = <
  T extends Value | undefined,
  X,
  const W extends Readonly<Record<string, number | string>>,
>(
  option: Option<T, X>,
  words: W,
): Option<T | W[keyof W], X | Spelled<keyof W>> => ({ ...option, words });

/** Adds values that stand for other settings. */
export const withShorthands = <T extends Value | undefined, X, Word extends string>(
  option: Option<T, X>,
  shorthands: Readonly<Record<Word, Expansion>>,
): Option<T, X | Word> => ({ ...option, shorthands });

/** As in scikit-learn, the value `auto` selects the default. */
export const withAutoDefault = <T extends number | undefined>(option: Option<T>) =>
  withShorthands(option, { auto: {} });

type ModulePath = `${string}.${'js' | 'mjs' | 'ts' | 'mts'}`;

type AliasTypes<Aliases, Own> = {
  readonly [Name in keyof Aliases]: Aliases[Name] extends { readonly values: infer Values }
    ? | Spelled<keyof Values>
      | Extract<keyof Values, number>
      | Extract<Exclude<Own, StructuredValue>, object | ModulePath>
    : Exclude<Own, QuantileLevels>;
};

/** Adds the names that other libraries have for the option. */
export const withAliases = <
  T extends Value | undefined,
  X,
  A extends Readonly<Record<string, Alias>>,
>(
  option: Option<T, X>,
  aliases: A,
) => ({ ...option, aliases }) as unknown as Option<T, X, AliasTypes<A, NonNullable<T> | X>>;

/** What a model reads for an option of a form, if that is not a text. */
type Parsed<T, F extends Form> = F extends 'signs' | 'groups'
  ? Exclude<T, string> | Extract<StructuredValue, Record<F, unknown>>
  : T | Extract<StructuredValue, Record<F, unknown>>;

/** Lets the option take a list or an object. */
export const withForm = <T extends Value | undefined, X, F extends Form>(
  option: Option<T, X>,
  form: F,
) => ({ ...option, form }) as Option<Parsed<T, F>, X | FormValues[F]>;

/** Lets the option take a user's function of the type `Code`, or a module that exports one. */
export const withCode =
  <Code>() =>
  <T extends Value | undefined, X>(option: Option<T, X>) =>
    ({ ...option, form: 'code' }) as Option<T | UserCode, X | Code | ModulePath | URL>;

export function flag(help: string, defaultValue: boolean): Option<boolean> {
  return { type: 'boolean', help, default: defaultValue };
}

/** A flag for scaling columns to the same spread. Its default for tables is set in src/jobs/resolve/standardize.ts. */
export function standardizeFlag(help: string): Option<boolean> {
  return { ...flag(help, false), defaultText: 'yes for tables' };
}

/** The first choice is the default. */
export function choice<const C extends string>(
  help: string,
  choices: readonly C[],
  defaultValue: C = choices[0]!,
): Option<C> {
  return { type: 'choice', choices, help, default: defaultValue };
}

/** A flag, or a choice, whose default follows from the data. */
export function dataDependent<T extends Value | undefined, X>(
  option: Option<T, X>,
  defaultText: string,
): Option<T | undefined, X> {
  return { ...option, default: undefined, defaultText };
}

export function text(
  help: string,
  helpFields: { readonly placeholder: string; readonly defaultText?: string },
): Option<string | undefined> {
  return { type: 'text', help, default: undefined, ...helpFields };
}

/** The --tol of a model that ends when passes hardly lower the objective.  */
export const improvementTolerance = (defaultValue: number) =>
  number('stop when the relative decrease of the objective in one iteration is at most this', {
    default: defaultValue,
    min: 0,
  });

/** The --tol of a model that computes a duality gap, a bound on its distance from the optimum. */
export const dualityGapTolerance = (defaultValue: number) =>
  number('stop when the duality gap, relative to the objective, is at most this', {
    default: defaultValue,
    min: 0,
  });

/** Options as a command line, such as `--lambda 0.01 --no-fit-intercept`. */
export function formatOptionFlags(options: ModelOptions): Message {
  const flags = Object.entries(options).map(([name, value]) =>
    typeof value === 'boolean'
      ? msg`--${value ? name : `no-${name}`}`
      : msg`--${name} ${toOptionText(value)}`,
  );
  return joinMessages(flags, ' ');
}

export function toOptionSpecs(table: OptionTable): readonly OptionSpec[] {
  return Object.entries(table).map(
    ([name, option]) => ({ name: kebabCase(name), ...option }) as OptionSpec,
  );
}

/** The constant defaults of options, by their names on the command line. */
export function listDefaults(specs: readonly OptionSpec[]): ScalarOptions {
  const fixed = specs.flatMap(({ name, default: defaultValue }) =>
    defaultValue === undefined ? [] : [[name, defaultValue] as const],
  );
  return Object.fromEntries(fixed);
}

/** The values of all options of a model, with defaults filled in. `options` is keyed by command-line names. */
export function resolveOptions<O extends OptionTable>(
  table: O,
  options: ModelOptions,
): OptionValues<O> {
  const values = Object.entries(table).map(([name, { form, default: fallback }]) => {
    const value = options[kebabCase(name)] ?? fallback;
    return [
      name,
      form && typeof value === 'string' ? parseForm(form, name, value) : value,
    ] as const;
  });
  return Object.fromEntries(values) as OptionValues<O>;
}

/** Converts a program's settings to options by their names on the command line. */
export function toModelOptions(table: OptionTable, settings: object): ModelOptions {
  const entries = Object.entries(settings as ModelOptions).filter(([name, value]) => {
    return Object.hasOwn(table, name) && value !== undefined;
  });
  return Object.fromEntries(entries.map(([name, value]) => [kebabCase(name), value]));
}

export type Metrics = Readonly<Record<string, number>>;

/** One point of a regularization path. */
export type PathPoint = {
  /** The regularization strength. */
  readonly lambda: number;
  /** The same, by its name in lasso and elastic net. */
  readonly alpha?: number;
  /** The value of the objective function. */
  readonly objective: number;
  /** The duality gap. */
  readonly gap: number;
  /** Number of nonzero coefficients. */
  readonly nonzeros: number;
  /** The cross-validated mean squared error. */
  readonly error?: number;
  /** The standard error of `error`. */
  readonly standardError?: number;
};

export const addAlphas = (path: readonly PathPoint[]): PathPoint[] =>
  path.map((point) => ({ alpha: point.lambda, ...point }));

/** A λ path, largest λ first, and the index of the chosen one. */
export type Path = { readonly values: readonly PathPoint[]; readonly bestIndex: number };

/** The values that a training tried for an option, in order, with their scores. A larger score is better. */
export type OptionSearch = {
  readonly option: string;
  /** Name of the score. */
  readonly metric: string;
  readonly values: readonly { readonly value: number; readonly score: number }[];
  readonly bestValue: number;
};

/** Why a solver ended early: no step lowered the objective by more than rounding errors, or the objective grew. */
export type StallReason = 'rounding' | 'divergence';
