// Checks every options object of the public API, and resolves aliases. An unknown key, a value of the wrong type and an
// option with two values under two names are errors.
import { suggestOption } from '../../../models/core/options/suggest-option.ts';
import { configError, formatExcerpt, throwConfigError } from '../../../base/errors.ts';
import { oneOf, optionTypes, type OptionType } from '../../../base/option-types.ts';
import type { Options as JobOptions } from '../../../jobs/options/option.ts';
import { findHarmlessOption } from './harmless-options.ts';

/** An option that is an object with these keys, or else has this type. */
type KeysOrType = readonly [...OptionType, keys: KeyTree];

/** An option's type, or the keys of a nested options object; `true` if the code that uses it checks its value. */
type KeySpec = true | keyof typeof optionTypes | OptionType | KeyTree | KeysOrType;

/** Options by name. */
export type KeyTree = { readonly [name: string]: KeySpec };

/** The keys of an option that may be an object. */
const findNestedKeys = (spec: KeySpec): KeyTree | undefined =>
  typeof spec !== 'object'
    ? undefined
    : Array.isArray(spec)
      ? (spec as KeysOrType)[2]
      : (spec as KeyTree);

/** Exactly the keys of `Options`: the compiler rejects a literal with a key too many or too few. `runCall` takes `onWarning` out. */
export type OptionKeys<Options, Alias extends string = never> = {
  readonly [Name in Exclude<keyof Options, Alias | 'onWarning'>]: KeySpec;
};

/** Exactly the keys of the nested options object `Name`. */
export type NestedKeys<Options, Name extends keyof Options> = OptionKeys<
  Extract<Options[Name], object>
>;

/** False for lists, such as labels. */
export const isOptionsObject = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null && !(Symbol.iterator in value || 0 in value);

/** The kind of a value that cannot hold options, such as a list, or a signal that was meant as `{ signal }`. */
function describeNonOptions(value: unknown): string | undefined {
  if (typeof value !== 'object') return `the ${typeof value} ${formatExcerpt(value)}`;
  if (!isOptionsObject(value)) return 'a list';
  const kind = Reflect.get(value, Symbol.toStringTag) as string | undefined;
  return kind === undefined || kind === 'Module' ? undefined : `an instance of ${kind}`;
}

export const optionsObject: OptionType = ['an object', (value) => !describeNonOptions(value)];

/** Advice about an unknown option that only the caller can give. */
type Advise = (name: string) => string | undefined;

type Level = {
  readonly caller: string;
  readonly prefix: string;
  readonly advise?: Advise | undefined;
  /** The object has the options of a call, and is no part of them. */
  readonly isCall?: boolean;
};

function describeUnknownKey(
  name: string,
  keys: KeyTree,
  { caller, prefix, advise }: Level,
): string {
  const known = Object.keys(keys);
  const suggestion = suggestOption(name, known);
  const hint =
    suggestion === undefined
      ? `it has ${known.map((key) => prefix + key).join(', ') || 'no options'}`
      : `did you mean ${prefix}${suggestion}?`;
  return `${caller} has no option ${prefix}${name}: ${advise?.(name) ?? hint}`;
}

/** A line for each unknown key, and for each value of the wrong type. */
function listProblems(options: object, keys: KeyTree, level: Level): string[] {
  const { caller, prefix } = level;
  return Object.entries(options).flatMap(([name, value]: [string, unknown]) => {
    if (value === undefined) return [];
    const harmless = level.isCall ? findHarmlessOption(caller, name) : undefined;
    const spec = Object.hasOwn(keys, name) ? keys[name] : harmless;
    if (spec === undefined) return describeUnknownKey(name, keys, level);
    if (spec === true || value === null) return [];
    const nested = findNestedKeys(spec);
    if (nested && describeNonOptions(value) === undefined)
      return listProblems(value, nested, { caller, prefix: `${prefix}${name}.` });
    const [expected, accepts] = (
      typeof spec === 'string' ? optionTypes[spec] : nested === spec ? optionsObject : spec
    ) as OptionType;
    if (accepts(value)) return [];
    return `${prefix}${name} of ${caller} must be ${expected}, got ${formatExcerpt(value)}`;
  });
}

/** @throws ERR_CONFIG unless `options` is an object or absent */
export function requireOptionsObject(caller: string, options: unknown, keys: KeyTree): void {
  const kind = options === undefined || options === null ? undefined : describeNonOptions(options);
  if (kind === undefined) return;
  const names = Object.keys(keys);
  if (names.length === 0) throwConfigError(`${caller} takes no further argument, got ${kind}`);
  const rule = `${caller} takes its options by name, in one object`;
  if (kind === 'a list' && 'sampleWeight' in keys)
    throwConfigError(`${rule}, got a list: did you mean { sampleWeight }?`);
  throw configError(`${rule}, as in { ${names.slice(0, 3).join(', ')} }`, kind);
}

/** @throws ERR_CONFIG with a line for each unknown key that is not harmless, and for each value of the wrong type */
export function rejectUnknownOptions(
  caller: string,
  options: unknown,
  keys: KeyTree,
  advise?: Advise,
): void {
  if (options === undefined || options === null) return;
  requireOptionsObject(caller, options, keys);
  const lines = listProblems(options, keys, { caller, prefix: '', advise, isCall: true });
  if (lines.length > 0) throwConfigError(lines.join('\n'));
}

/** The same for an object that is no call's options, such as hyperparameters. No other key is harmless there. */
export function rejectUnknownKeys(
  ...[owner, values, keys, advise]: Parameters<typeof rejectUnknownOptions>
): void {
  requireOptionsObject(owner, values, keys);
  const lines = listProblems(values ?? {}, keys, { caller: owner, prefix: '', advise });
  if (lines.length > 0) throwConfigError(lines.join('\n'));
}

/** Alias → the option that it stands for. */
type Aliases = Readonly<Record<string, string>>;

/** @throws ERR_CONFIG for an option that has different values under its standard name and an alias */
export function rejectConflicts(caller: string, options: unknown, aliases: Aliases): void {
  if (!isOptionsObject(options)) return;
  const names = new Map<string, string>();
  for (const [other, standard] of Object.entries(aliases)) {
    if ((options[other] ?? null) === null) continue;
    const first = names.get(standard) ?? standard;
    if ((options[first] ?? options[other]) !== options[other]) throwConflict(caller, first, other);
    names.set(standard, other);
  }
}

export const throwConflict = (caller: string, name: string, other: string): never =>
  throwConfigError(
    `${caller} got both ${name} and ${other}, which set the same option: remove one`,
  );

/** Replaces each alias by its option. @throws ERR_CONFIG as `rejectConflicts` */
function replaceAliases<Options>(caller: string, options: Options, aliases: Aliases): Options {
  if (!isOptionsObject(options)) return options;
  rejectConflicts(caller, options, aliases);
  const replaced: Record<string, unknown> = { ...options };
  for (const [alias, name] of Object.entries(aliases)) {
    if (options[alias] !== undefined) replaced[name] ??= options[alias];
    delete replaced[alias];
  }
  return copyOptions(options, replaced) as Options;
}

/** `values` with the prototype of `options`, which may be an instance of a class, with callbacks as methods. */
export const copyOptions = <T extends object>(options: object, values: T): T =>
  Object.setPrototypeOf({ ...values }, Object.getPrototypeOf(options) as object | null) as T;

/** Returns the options with each alias replaced by the key that it stands for. @throws ERR_CONFIG */
export function resolveOptions<Options extends object | undefined, Alias extends string = never>(
  caller: string,
  options: Options,
  keys: NoInfer<OptionKeys<NonNullable<Options>, Alias>>,
  aliases?: Readonly<Record<Alias, NoInfer<keyof NonNullable<Options> & string>>>,
): Options {
  const resolved = aliases ? replaceAliases(caller, options, aliases) : options;
  rejectUnknownOptions(caller, resolved, keys);
  return resolved;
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

/** The arguments beyond a function's parameters, without the index and the list that `map` passes to its callback. */
export const dropMapArguments = (extra: readonly unknown[]): readonly unknown[] =>
  extra.length === 2 && typeof extra[0] === 'number' && Array.isArray(extra[1]) ? [] : extra;

/** The second argument of an unsupervised `fit` or `score`, unless it is labels. They are ignored, as in scikit-learn. */
export const dropLabels = (second: unknown): unknown =>
  typeof second === 'string' || (typeof second === 'object' && !isOptionsObject(second))
    ? undefined
    : second;

/** The options of a method for one row. A number is the index that `rows.map` passes. */
export const dropRowIndex = <Options>(options: Options | number): Options | undefined =>
  typeof options === 'number' ? undefined : options;

/** For a function without options. @throws ERR_CONFIG for an argument beyond its parameters */
export function checkExtraArguments(caller: string, extra: readonly unknown[]): void {
  for (const options of dropMapArguments(extra)) rejectUnknownOptions(caller, options, {});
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
        const extra = args.slice(method.length);
        if (!name.endsWith('One') || typeof extra[0] !== 'number') checkExtraArguments(name, extra);
        return method.apply(this, args);
      },
    });
  }
}
