// Parses arguments by a table of options: names, rules and values, but not their meaning. Every error is
// ERR_CONFIG; its first line names option, rule and value, its second line the remedy.
import { SystemError } from '../../../base/errors.ts';
import { didYouMean } from '../../../base/suggest.ts';
import { isInRange, rangeText } from '../../../models/core/check-option.ts';
import { takenBy, type CommandOption, type Given } from './option.ts';

/** A usage error: the violated rule, and on the next line the remedy. */
export function usage(wrong: string, next: string): SystemError {
  return new SystemError('ERR_CONFIG', `${wrong}\n${next}`);
}

/** The number of a percentage, as typed: `5` for `5%`. Undefined for any other word. */
export const percentIn = (word: string): string | undefined =>
  /^(\d+(?:\.\d+)?) ?%$/.exec(word)?.[1];

function numberOf(option: CommandOption, given: string, helpCommand: string): number | 'auto' {
  if (given === 'auto' && option.or === 'auto') return given;
  const percent = percentIn(given);
  const isShare = option.or === 'share' && percent !== undefined && Number(percent) < 100;
  const value = isShare ? Number(percent) / 100 : given.trim() === '' ? NaN : Number(given);
  if (isInRange(option, value)) return value;
  const wrong = `--${option.name} must be ${rangeText(option)}, got "${given}"`;
  throw usage(wrong, `${helpCommand} explains all options`);
}

export type Grammar = {
  readonly options: readonly CommandOption[];
  /** The beginning of the command line, for messages: `perpetuum train mlr`. */
  readonly context: string;
  /** The argument that shows all options; by default `--help all`. */
  readonly help?: '--help' | '--help all';
  readonly unknownHint?: string;
  /** Options that deliberately do not exist, with the advice to show for each. */
  readonly missing?: Readonly<Record<string, string>>;
};

/** All spellings of the options: `x`, and `no-x` of a boolean x. */
function spellings(options: readonly CommandOption[]): readonly string[] {
  return options.flatMap(({ name, type }) => (type === 'boolean' ? [name, `no-${name}`] : [name]));
}

const helpOf = ({ context, help = '--help all' }: Grammar) => `${context} ${help}`;

function unknownOption(name: string, grammar: Grammar): SystemError {
  const missing = { ...takenBy, ...grammar.missing };
  if (Object.hasOwn(missing, name)) {
    return usage(`${grammar.context} has no --${name}`, missing[name]!);
  }
  const guess = didYouMean(name, spellings(grammar.options), '--');
  const next = grammar.unknownHint ?? `${helpOf(grammar)} lists the options`;
  return usage(`${grammar.context} has no option --${name}${guess}`, next);
}

function choiceOf(option: CommandOption, given: string, grammar: Grammar): string {
  const { name, choices = [] } = option;
  if (choices.includes(given)) return given;
  const wrong = `--${name} must be one of ${choices.join(', ')}, got "${given}"`;
  const other = grammar.options.find((own) => own.choices?.includes(given) === true);
  const guess = other ? `: did you mean --${other.name} ${given}?` : didYouMean(given, choices);
  throw usage(wrong + guess, `${helpOf(grammar)} explains all options`);
}

type Found = { readonly option: CommandOption; readonly negated: boolean };

function find(name: string, options: readonly CommandOption[]): Found | undefined {
  const exact = options.find((option) => option.name === name);
  if (exact) return { option: exact, negated: false };
  const plain = name.startsWith('no-') ? name.slice(3) : undefined;
  const toggled = options.find(({ name: own, type }) => own === plain && type === 'boolean');
  return toggled && { option: toggled, negated: true };
}

/** True if an argument is an option. A negative number is a value, `-` alone is a name. */
export function isOption(argument: string): boolean {
  return /^-(-|[A-Za-z])/.test(argument);
}

/** Splits `--name=value`, and expands short options such as `-h`. The caller handles a bare `--`. */
function split(argument: string, grammar: Grammar): { name: string; attached?: string } {
  if (!argument.startsWith('--')) {
    const short = grammar.options.find((option) => `-${option.short}` === argument);
    if (short) return { name: short.name };
    const next = `${helpOf(grammar)} lists the options`;
    throw usage(`${grammar.context} has no option ${argument}`, next);
  }
  const equals = argument.indexOf('=');
  if (equals < 0) return { name: argument.slice(2) };
  return { name: argument.slice(2, equals), attached: argument.slice(equals + 1) };
}

/** True if an option has no value, judging by the next argument. */
function standsAlone({ type, alone }: CommandOption, next: string | undefined): boolean {
  if (type === 'switch' || type === 'boolean') return true;
  return alone !== undefined && (type === 'text' || !/^\d+$/.test(next ?? ''));
}

/** Reads one option at `args[at]`; returns its value and the index of the next argument. */
function take(args: readonly string[], at: number, grammar: Grammar) {
  const { name, attached } = split(args[at] ?? '', grammar);
  const found = find(name, grammar.options);
  if (!found) throw unknownOption(name, grammar);
  const { option, negated } = found;
  if (option.type === 'switch' || option.type === 'boolean') {
    if (attached !== undefined) {
      const instead = option.type === 'boolean' ? `--${option.name} or --no-${option.name}` : '';
      const next = `write ${instead || `--${name} alone`}`;
      throw usage(`--${name} takes no value, got "${attached}"`, next);
    }
    return { option, value: !negated, text: negated ? 'no' : 'yes', next: at + 1 };
  }
  if (attached === undefined && standsAlone(option, args[at + 1])) {
    return { option, value: option.alone ?? '', text: 'yes', next: at + 1 };
  }
  const text = attached ?? args[at + 1];
  if (text === undefined || text === '' || (attached === undefined && isOption(text))) {
    const got = text === undefined ? 'the end of the line' : `"${text}"`;
    const wanted = option.placeholder ?? (option.choices?.join('|') || 'N');
    throw usage(`--${name} needs a value, got ${got}`, `write --${name} ${wanted}`);
  }
  const numeric = option.type === 'number' || option.type === 'integer';
  const value = numeric
    ? numberOf(option, text, helpOf(grammar))
    : option.type === 'choice'
      ? choiceOf(option, text, grammar)
      : text;
  return { option, value, text, next: at + (attached === undefined ? 2 : 1) };
}

/**
 * Index of the first argument that is neither an option nor an option's value; −1 if there is none. @throws
 * ERR_CONFIG for an unknown option before it
 */
export function firstPositional(args: readonly string[], grammar: Grammar): number {
  for (let at = 0; at < args.length; at++) {
    const argument = args[at] ?? '';
    if (argument === '--') return at + 1 < args.length ? at + 1 : -1;
    if (!isOption(argument)) return at;
    const name = argument.replace(/^--?/, '').replace(/=.*/s, '');
    const short = grammar.options.find((option) => option.short === name);
    const known = find(name, grammar.options)?.option ?? short;
    if (known === undefined) throw unknownOption(name, grammar);
    if (!standsAlone(known, args[at + 1]) && !argument.includes('=')) at += 1;
  }
  return -1;
}

/** Parses all arguments. `words` are the positional ones. @throws ERR_CONFIG for the first that violates a rule */
export function readArguments(args: readonly string[], grammar: Grammar) {
  const words: string[] = [];
  const given: { [name: string]: Given[string] } = {};
  const texts = new Map<string, string>();
  for (let at = 0; at < args.length;) {
    const argument = args[at] ?? '';
    if (argument === '--') {
      words.push(...args.slice(at + 1));
      break;
    }
    if (!isOption(argument)) {
      words.push(argument);
      at += 1;
      continue;
    }
    const { option, value, text, next } = take(args, at, grammar);
    at = next;
    const { name } = option;
    if (option.repeatable === true) {
      given[name] = [...((given[name] as readonly string[]) ?? []), String(value)];
      continue;
    }
    const before = texts.get(name);
    if (before !== undefined && before !== text) {
      const wrong = `--${name} must be given once, got ${before} and ${text}`;
      throw usage(wrong, 'leave one of them out');
    }
    texts.set(name, text);
    given[name] = value;
  }
  return { words, given };
}

type Present<T> = { readonly [Name in keyof T]?: Exclude<T[Name], undefined> };

/** `{ [name]: fields }` without the undefined fields, or `{}` if all are undefined. */
export function partOf<K extends string, T extends object>(
  name: K,
  fields: T,
): { readonly [Name in K]?: Present<T> } {
  const given = Object.entries(fields).filter(([, value]) => value !== undefined);
  const part = given.length === 0 ? {} : { [name]: Object.fromEntries(given) };
  return part as { readonly [Name in K]?: Present<T> };
}
