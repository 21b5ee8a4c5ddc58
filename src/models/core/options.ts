// Options, metrics and λ paths of models as data, for the command line, the library and jobs.
export type ModelOptions = Readonly<Record<string, number | string | boolean>>;

/** An option of a model: how the command line reads, checks and explains it. */
export type OptionSpec = {
  /** Without dashes: `learning-rate`. A boolean `x` is also `--no-x`. */
  readonly name: string;
  readonly type: 'number' | 'integer' | 'boolean' | 'choice' | 'text';
  readonly choices?: readonly string[];
  /** Undefined: chosen from the data when training starts. */
  readonly default: number | string | boolean | undefined;
  readonly minimum?: number;
  /** The minimum itself is not allowed. */
  readonly exclusive?: boolean;
  readonly maximum?: number;
  /** Another value that an integer option accepts: the word `auto`, or a fraction between 0 and 1. */
  readonly or?: 'auto' | 'share';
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
export type ValuesOf<O extends OptionTable> = { readonly [Name in keyof O]: O[Name]['default'] };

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
  function option(help: string, given: Bounds & { readonly default: number }): Option<number>;
  function option(help: string, given: Bounds): Option<number | undefined>;
  function option(
    help: string,
    given: Bounds & { readonly default?: number },
  ): Option<number> | Option<number | undefined> {
    const { min, above, max, default: usual, ...words } = given;
    const minimum = above ?? min;
    return {
      type,
      help,
      default: usual,
      ...words,
      ...(minimum !== undefined && { minimum }),
      ...(above !== undefined && { exclusive: true }),
      ...(max !== undefined && { maximum: max }),
    };
  }
  return option;
}

export const integer = numeric('integer');
export const number = numeric('number');

/** A number, or `auto`: the training chooses it. */
export const orAuto = <T extends number | undefined>(option: Option<T>): Option<T | 'auto'> => ({
  ...option,
  or: 'auto',
});

/** A number that may also be a share, such as 0.95; on the command line 95%. */
export const orShare = <T extends number | undefined>(option: Option<T>): Option<T> => ({
  ...option,
  or: 'share',
});

export function flag(help: string, usual: boolean): Option<boolean> {
  return { type: 'boolean', help, default: usual };
}

/** A flag for scaling columns to the same spread. Its command-line default is set in src/jobs/alike.ts. */
export function alikeFlag(help: string): Option<boolean> {
  return { ...flag(help, false), defaultText: 'no; on the command line yes for tables' };
}

/** The first choice is the default. */
export function choice<const C extends string>(
  help: string,
  choices: readonly C[],
  usual: C = choices[0]!,
): Option<C> {
  return { type: 'choice', choices, help, default: usual };
}

/** A flag, or a choice, whose default follows from the data. */
export function byData<T extends Value | undefined>(
  option: Option<T>,
  defaultText: string,
): Option<T | undefined> {
  return { ...option, default: undefined, defaultText };
}

export function text(
  help: string,
  words: { readonly placeholder: string; readonly defaultText?: string },
): Option<string | undefined> {
  return { type: 'text', help, default: undefined, ...words };
}

/** The --tolerance of a model that ends when passes hardly lower the objective. `usual`: its default. */
export const leastFall = (usual: number) =>
  number('stop when a pass lowers the objective by at most this share of it', {
    default: usual,
    min: 0,
  });

/** The --tolerance of a model that computes a duality gap, a bound on its distance from the optimum. */
export const largestGap = (usual: number) =>
  number('stop when the duality gap is at most this share of the objective', {
    default: usual,
    min: 0,
  });

/** The options of a model as the TypeScript API takes them: camelCase, all optional. */
export type Settings<M extends { readonly table: OptionTable }> = {
  readonly [Name in keyof M['table']]?: NonNullable<M['table'][Name]['default']>;
};

/** Converts `learningRate` to its name on the command line, `learning-rate`. */
export const onCommandLine = (name: string) =>
  name.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);

/** Converts `learning-rate` to its name in programs, `learningRate`. */
export const camelCase = (name: string) =>
  name.replace(/-([a-z0-9])/g, (_, letter: string) => letter.toUpperCase());

export function specsOf(table: OptionTable): readonly OptionSpec[] {
  return Object.entries(table).map(([name, option]) => ({ name: onCommandLine(name), ...option }));
}

/** The constant defaults of options, by their names on the command line. */
export function defaultsOf(specs: readonly OptionSpec[]): ModelOptions {
  const fixed = specs.flatMap(({ name, default: usual }) =>
    usual === undefined ? [] : [[name, usual] as const],
  );
  return Object.fromEntries(fixed);
}

/** The values of all options of a model, with defaults filled in. `given` is keyed by command-line names. */
export function valuesOf<O extends OptionTable>(table: O, given: ModelOptions): ValuesOf<O> {
  const values = Object.entries(table).map(([name, option]) => {
    return [name, given[onCommandLine(name)] ?? option.default] as const;
  });
  return Object.fromEntries(values) as ValuesOf<O>;
}

/** Converts a program's settings to options by their names on the command line. */
export function givenTo(table: OptionTable, settings: object): ModelOptions {
  const given = Object.entries(settings as ModelOptions).filter(([name, value]) => {
    return Object.hasOwn(table, name) && value !== undefined;
  });
  return Object.fromEntries(given.map(([name, value]) => [onCommandLine(name), value]));
}

export type Metrics = Readonly<Record<string, number>>;

/** Result for one λ of a path. */
export type PathPoint = {
  readonly lambda: number;
  readonly objective: number;
  readonly gap: number;
  readonly nonzeros: number;
  /** Mean squared error over the folds of the cross-validation, and its standard error. */
  readonly error?: number;
  readonly standardError?: number;
};

/** A λ path, largest λ first, and the index of the chosen one. */
export type Path = { readonly values: readonly PathPoint[]; readonly chosen: number };

/** The values that a training tried for an option, in order, with their scores. A larger score is better. */
export type Tried = {
  readonly option: string;
  /** Name of the score. */
  readonly measure: string;
  readonly values: readonly { readonly value: number; readonly score: number }[];
  readonly chosen: number;
};

/** Why a solver ended early: no step lowered the objective by more than rounding errors, or the objective grew. */
export type Stall = 'rounding' | 'divergence';
