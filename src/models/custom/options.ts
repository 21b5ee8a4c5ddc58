// Options that a user's program declares, in the form of a model's options.
import { SystemError } from '../../base/errors.ts';
import { checkOptions } from '../core/options/check-option.ts';
import {
  toOptionSpecs,
  resolveOptions,
  type ScalarOptions,
  type Option,
} from '../core/options/options.ts';

type Value = number | string | boolean;

/** An option: its default determines its type, unless it has `integer` or `choices`. */
export type OptionDeclaration = Partial<Omit<Option<Value>, 'default' | 'help'>> & {
  /** The default value. */
  readonly default: Value;
  /** The description that `--help` shows. */
  readonly help: string;
};

export type Declarations = Readonly<Record<string, OptionDeclaration>>;

type Widened<T> = T extends number ? number : T extends boolean ? boolean : string;

/** Values that a program reads: numbers, strings and booleans. */
export type DeclaredValues<O extends Declarations> = {
  readonly [Name in keyof O]: Widened<O[Name]['default']>;
};

/** The options of a program, as its functions get them. */
export type ProgramOptions<O extends Declarations> = DeclaredValues<O> & {
  readonly passes?: number;
  readonly tolerance?: number;
};

function inferOptionType({
  type,
  choices,
  default: defaultValue,
}: OptionDeclaration): Option<Value>['type'] {
  if (type !== undefined) return type;
  if (choices !== undefined) return 'choice';
  return typeof defaultValue === 'string'
    ? 'text'
    : typeof defaultValue === 'number'
      ? 'number'
      : 'boolean';
}

/** The declarations as a table of complete options. */
export function toOptionTable(declared: Declarations): Readonly<Record<string, Option<Value>>> {
  const complete = Object.entries(declared).map(
    ([name, option]) => [name, { ...option, type: inferOptionType(option) }] as const,
  );
  return Object.fromEntries(complete);
}

const normalizeName = (name: string) => name.replaceAll('-', '').toLowerCase();

/**
 * The values of all options. `input` may have names as in the program or as on the command line. @throws ERR_CONFIG
 * for an unknown option, or for a value that violates the option's rule
 */
export function readOptions(declared: Declarations, input: ScalarOptions): ScalarOptions {
  const table = toOptionTable(declared);
  const specs = toOptionSpecs(table);
  const known = Object.entries(input).map(([name, value]) => {
    const spec = specs.find((each) => normalizeName(each.name) === normalizeName(name));
    if (spec !== undefined) return [spec.name, value] as const;
    const names = Object.keys(declared).join(', ') || 'none';
    const rule = `the program has no option "${name}"; it has ${names}`;
    const isOfTraining = ['maxiter', 'tol', 'randomstate'].includes(normalizeName(name));
    const remedy = `\n${name} is an option of the training: set it outside the program's options`;
    throw new SystemError('ERR_CONFIG', isOfTraining ? rule + remedy : rule);
  });
  const options = Object.fromEntries(known);
  checkOptions(specs, options);
  return resolveOptions(table, options);
}
