// Options, metrics and λ paths of models as data, for the command line, the library and jobs.
import { camelCase, kebabCase } from '../../../base/name-case.ts';

export { camelCase, kebabCase };

/** The hyperparameters of a model, by name. */
export type ModelOptions = Readonly<Record<string, number | string | boolean>>;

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
  /** Another value that the option accepts: the word `auto`, a fraction between 0 and 1, or pairs such as `a=1,b=2`. */
  readonly or?: 'auto' | 'share' | 'pairs';
  /** Further words that the option accepts, with the values that they stand for. In the library, `null` is `none`. */
  readonly words?: Readonly<Record<string, number | string>>;
  /** Placeholder of the value in help: FILE, DIR, … */
  readonly placeholder?: string;
  /** Text for the default if it is not a plain value. */
  readonly defaultText?: string;
  readonly help: string;
};

type Value = number | string | boolean;

/** An option without its name; the type of its value follows from its default. */
export type Option<T extends Value | undefined> = Omit<OptionSpec, 'name' | 'default'> & {
  readonly default: T;
};

/** Options of a model by their names in programs: `learningRate`. */
export type OptionTable = Readonly<Record<string, Option<Value | undefined>>>;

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
export const withWords = <T extends Value | undefined, const W extends number | string>(
  option: Option<T>,
  words: Readonly<Record<string, W>>,
): Option<T | W> => ({ ...option, words });

export function flag(help: string, defaultValue: boolean): Option<boolean> {
  return { type: 'boolean', help, default: defaultValue };
}

/** A flag for scaling columns to the same spread. Its default for tables is set in src/jobs/adapt/standardize.ts. */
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
export function dataDependent<T extends Value | undefined>(
  option: Option<T>,
  defaultText: string,
): Option<T | undefined> {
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
export function formatOptionFlags(options: ModelOptions): string {
  const flags = Object.entries(options).map(([name, value]) =>
    typeof value === 'boolean' ? `--${value ? '' : 'no-'}${name}` : `--${name} ${value}`,
  );
  return flags.join(' ');
}

export function toOptionSpecs(table: OptionTable): readonly OptionSpec[] {
  return Object.entries(table).map(([name, option]) => ({ name: kebabCase(name), ...option }));
}

/** The constant defaults of options, by their names on the command line. */
export function listDefaults(specs: readonly OptionSpec[]): ModelOptions {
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
  const values = Object.entries(table).map(([name, option]) => {
    return [name, options[kebabCase(name)] ?? option.default] as const;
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
