// Checks the keys of every options object of the public API, and resolves aliases. An unknown key is an error in the
// classes of version 1.0. Elsewhere it is a warning, because existing programs must keep running. For the same reason, a
// value of the wrong type is a warning here; code that cannot use it calls `requireType`.
import { suggestOption } from '../../../models/core/options/suggest-option.ts';
import { formatExcerpt, SystemError } from '../../../base/errors.ts';
import { oneOf, optionTypes, type OptionType } from '../../../base/option-types.ts';
import { upgradeCallOptions, type ReleasedCallOption } from '../../../base/compat/functions.ts';
import type { Options as JobOptions } from '../../../jobs/options/option.ts';

/** An option's type, or the keys of a nested options object; `true` if the code that uses it checks its value. */
type KeySpec = true | keyof typeof optionTypes | OptionType | KeyTree;

/** Options by name. */
export type KeyTree = { readonly [name: string]: KeySpec };

const isKeyTree = (spec: KeySpec): spec is KeyTree =>
  typeof spec === 'object' && !Array.isArray(spec);

/** Exactly the keys of `Options`: the compiler rejects a literal with a key too many or too few. */
export type OptionKeys<Options, Alias extends string = never> = {
  readonly [Name in Exclude<keyof Options, Alias>]: KeySpec;
};

/** Exactly the keys of the nested options object `Name`. */
export type NestedKeys<Options, Name extends keyof Options> = OptionKeys<
  Extract<Options[Name], object>
>;

/**
 * The key that an alias stands for, with an optional test of its value. Releases ignored the alias, so a value that
 * only another library takes must stay a warning.
 */
type AliasTarget<Key> = Key | readonly [key: Key, accepts: (value: unknown) => boolean];

const warned = new Set<string>();

/** Emits a process warning, the first time that it occurs. */
export function warnOnce(message: string, code = 'UNKNOWN_OPTION'): void {
  if (warned.has(message)) return;
  warned.add(message);
  process.emitWarning(message, { type: 'PerpetuumWarning', code });
}

/** False for lists of labels, and for what `map` passes after an element: its index and the array. */
export const isOptionsObject = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null && !(Symbol.iterator in value || 0 in value);

/** Advice about an unknown option that only the caller can give. */
type Advise = (name: string) => string | undefined;

/** The path of each unknown key, with its fix. */
function listUnknownKeys(
  options: unknown,
  keys: KeyTree,
  advise?: Advise,
  prefix = '',
): [string, string][] {
  if (!isOptionsObject(options)) return [];
  return Object.entries(options).flatMap(([name, value]) => {
    const nested = Object.hasOwn(keys, name) ? keys[name] : undefined;
    if (value === undefined || (nested && !isKeyTree(nested))) return [];
    if (nested !== undefined) return listUnknownKeys(value, nested, undefined, `${prefix}${name}.`);
    const known = Object.keys(keys);
    const suggestion = suggestOption(name, known);
    const hint =
      suggestion === undefined
        ? `it has ${known.map((key) => prefix + key).join(', ') || 'no options'}`
        : `did you mean ${prefix}${suggestion}?`;
    return [[prefix + name, advise?.(name) ?? hint]];
  });
}

function warnOfWrongTypes(caller: string, options: unknown, keys: KeyTree, prefix = ''): void {
  if (!isOptionsObject(options)) return;
  for (const [name, value] of Object.entries(options)) {
    const spec = Object.hasOwn(keys, name) ? keys[name]! : true;
    if (spec === true || value === undefined || value === null) continue;
    if (isKeyTree(spec)) {
      warnOfWrongTypes(caller, value, spec, `${prefix}${name}.`);
      continue;
    }
    const [expected, accepts] = typeof spec === 'string' ? optionTypes[spec] : spec;
    if (accepts(value)) continue;
    const rule = `${prefix}${name} of ${caller} must be ${expected}`;
    warnOnce(`${rule}, got ${formatExcerpt(value)}`, 'INVALID_OPTION');
  }
}

let isStrict = false;

export const hasStrictKeys = (): boolean => isStrict;

/** Runs a synchronous action in which unknown keys are errors, even in released classes. */
export function withStrictKeys<Result>(action: () => Result): Result {
  const wasStrict = isStrict;
  isStrict = true;
  try {
    return action();
  } finally {
    isStrict = wasStrict;
  }
}

/** Warns once about each unknown key, and each value of the wrong type. */
export function checkKeys(caller: string, options: unknown, keys: KeyTree, advise?: Advise): void {
  if (isStrict) return rejectUnknownOptions(caller, options, keys, advise);
  for (const [name, hint] of listUnknownKeys(options, keys, advise)) {
    warnOnce(`${caller} has no option ${name}, which is ignored: ${hint}`);
  }
  warnOfWrongTypes(caller, options, keys);
}

/** @throws ERR_CONFIG with a line for each unknown key */
export function rejectUnknownOptions(
  caller: string,
  options: unknown,
  keys: KeyTree,
  advise?: Advise,
): void {
  const lines = listUnknownKeys(options, keys, advise).map(
    ([name, hint]) => `${caller} has no option ${name}: ${hint}`,
  );
  if (lines.length > 0) throw new SystemError('ERR_CONFIG', lines.join('\n'));
  warnOfWrongTypes(caller, options, keys);
}

/** `values` with the prototype of `options`, which may be an instance of a class, with callbacks as methods. */
export const copyOptions = <T extends object>(options: object, values: T): T =>
  Object.setPrototypeOf({ ...values }, Object.getPrototypeOf(options) as object | null) as T;

/**
 * Warns once about each key that is neither in `keys` nor an alias. Returns the options with each alias replaced by the
 * key that it stands for. If both are given, the key wins.
 */
export function resolveOptions<Options extends object | undefined, Alias extends string = never>(
  caller: string,
  options: Options,
  keys: NoInfer<OptionKeys<NonNullable<Options>, Alias>>,
  aliases?: Readonly<Record<Alias, NoInfer<AliasTarget<keyof NonNullable<Options> & string>>>>,
): Options {
  if (!isOptionsObject(options)) return options;
  let resolved: Readonly<Record<string, unknown>> = options;
  for (const [alias, target] of Object.entries<AliasTarget<string>>(aliases ?? {})) {
    const [name, accepts] = typeof target === 'string' ? [target] : target;
    if ((resolved[alias] ?? null) === null || accepts?.(resolved[alias]) === false) continue;
    const { [alias]: value, ...others } = resolved;
    const winner = resolved[name] ?? value;
    if (winner !== value) warnOnce(`${caller} got both ${name} and ${alias}: ${alias} is ignored`);
    resolved = copyOptions(options, { ...others, [name]: winner });
  }
  checkKeys(caller, resolved, keys);
  return resolved as Options;
}

/** Exactly the standard keys of a function's options. */
export type CallKeys<Options> = OptionKeys<Options, ReleasedCallOption>;

/** Returns the options of a function by their standard names, and warns about unknown ones. */
export function resolveCallOptions<Options extends object | undefined>(
  caller: string,
  options: Options,
  keys: NoInfer<CallKeys<NonNullable<Options>>>,
): Options {
  if (!isOptionsObject(options)) return options;
  const upgraded = copyOptions(options, upgradeCallOptions(options, keys));
  checkKeys(caller, upgraded, keys);
  return upgraded as Options;
}

/** The keys of options that are declared at run time, such as a model's hyperparameters. */
export const toKeyTree = (names: readonly string[]): KeyTree =>
  Object.fromEntries(names.map((name) => [name, true]));

/** The keys of a table of job options. Without `checksRanges`, the caller checks its numbers and choices. */
export function toOptionKeys<Table extends JobOptions>(table: Table, { checksRanges = true } = {}) {
  const keys = Object.entries(table).map(([key, { type, choices = [] }]): [string, KeySpec] => {
    if (type === 'boolean' || type === 'switch') return [key, 'boolean'];
    if (type === 'text' || !checksRanges) return [key, true];
    return [key, type === 'choice' ? oneOf(...choices) : 'number'];
  });
  return Object.fromEntries(keys) as OptionKeys<Table>;
}

/** For a function without options: warns about the keys of the objects that it got beyond its parameters. */
export function checkExtraArguments(caller: string, extra: readonly unknown[]): void {
  for (const options of extra) checkKeys(caller, options, {});
}

/** Applies `checkExtraArguments` to methods of a class. Their declared signatures stay as they are. */
export function declareNoOptions<Instance extends object>(
  { prototype }: { readonly prototype: Instance },
  names: readonly (keyof Instance & string)[],
): void {
  for (const name of names) {
    const method = prototype[name] as (...args: unknown[]) => unknown;
    Object.assign(prototype, {
      [name](...args: unknown[]) {
        checkExtraArguments(name, args.slice(method.length));
        return method.apply(this, args);
      },
    });
  }
}
