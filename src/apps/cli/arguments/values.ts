// Parses arguments by a table of options: names, rules and values, but not their meaning. Every error is
// ERR_CONFIG; its first line names option, rule and value, its second line the remedy.
import { pushAll } from '../../../base/lists.ts';
import { upgradeValue } from '../../../base/stored-names/options.ts';
import { SystemError } from '../../../base/errors.ts';
import { didYouMean } from '../../../base/suggest.ts';
import {
  hasForm,
  resolveWord,
  isInRange,
  describeRange,
} from '../../../models/core/options/check-option.ts';
import { suggestOption } from '../../../models/core/options/suggest-option.ts';
import {
  hasOption,
  listRenamedFlags,
  replaceSynonyms,
  resolveSynonym,
  synonyms,
  type AliasScope,
} from './aliases.ts';
import type { CommandOption } from '../../../jobs/options/option.ts';
import { isOption, unsupportedOptions, type Flags } from './option.ts';

/** A usage error: the violated rule, and on the next line the remedy. */
export function usageError(problem: string, remedy: string): SystemError {
  return new SystemError('ERR_CONFIG', `${problem}\n${remedy}`);
}

/** The number of a percentage, as typed: `5` for `5%`. Undefined for any other word. */
export const matchPercent = (word: string): string | undefined =>
  /^(\d+(?:\.\d+)?) ?%$/.exec(word)?.[1];

function parseNumber(option: CommandOption, text: string, helpCommand: string): number {
  const percent = matchPercent(text);
  const isShare = option.or === 'share' && percent !== undefined && Number(percent) < 100;
  const value = isShare ? Number(percent) / 100 : text.trim() === '' ? NaN : Number(text);
  if (isInRange(option, value)) return value;
  const problem = `--${option.name} must be ${describeRange(option)}, got "${text}"`;
  throw usageError(problem, `${helpCommand} explains all options`);
}

export type Grammar = AliasScope & {
  /** The beginning of the command line, for messages: `perpetuum train mlr`. */
  readonly context: string;
  /** The argument that shows all options; by default `--help all`. */
  readonly help?: '--help' | '--help all';
  readonly unknownHint?: string;
  /** Options that deliberately do not exist, with the advice to show for each. */
  readonly missing?: Readonly<Record<string, string>>;
};

/** All spellings of the options: `x`, and `no-x` of a boolean x. */
function listSpellings(options: readonly CommandOption[]): readonly string[] {
  return options.flatMap(({ name, type }) => (type === 'boolean' ? [name, `no-${name}`] : [name]));
}

const formatHelpCommand = ({ context, help = '--help all' }: Grammar) => `${context} ${help}`;

/** The flag that an unknown one probably means. `renamed`: as in `listRenamedFlags`. */
function suggestFlag(name: string, grammar: Grammar, renamed: ReadonlyMap<string, string>) {
  const accepted = [...synonyms.keys()].filter((each) => resolveSynonym(each, grammar));
  const known = [...listSpellings(grammar.options), ...accepted];
  const found = suggestOption(name, [...known, ...renamed.keys()]);
  return found === undefined || known.includes(found) ? found : renamed.get(found);
}

function unknownOptionError(name: string, grammar: Grammar): SystemError {
  const spellings = listSpellings(grammar.options);
  const renamed = new Map(
    [...listRenamedFlags(grammar.model)]
      .flatMap(([old, flag]) => ['', 'no-'].map((no) => [no + old, no + flag] as const))
      .filter(([, flag]) => spellings.includes(flag)),
  );
  const missing = { ...unsupportedOptions, ...grammar.missing };
  if (Object.hasOwn(missing, name) && !renamed.has(name)) {
    return usageError(`${grammar.context} has no --${name}`, missing[name]!);
  }
  const flag = renamed.get(name) ?? suggestFlag(name, grammar, renamed);
  const suggestion = flag === undefined ? '' : `: did you mean --${flag}?`;
  const remedy = grammar.unknownHint ?? `${formatHelpCommand(grammar)} lists the options`;
  return usageError(`${grammar.context} has no option --${name}${suggestion}`, remedy);
}

function parseChoice(option: CommandOption, text: string, grammar: Grammar): string {
  const { name, choices = [] } = option;
  if (choices.includes(text)) return text;
  const { model = '' } = grammar;
  const problem = `--${name} must be one of ${choices.join(', ')}, got "${text}"`;
  const suggest = (flag: string | undefined) =>
    flag !== undefined && hasOption(grammar, flag) ? `: did you mean --${flag} ${text}?` : '';
  const suggestion =
    suggest(grammar.options.find((other) => other.choices?.includes(text) === true)?.name) ||
    didYouMean(upgradeValue(model, name, text), choices) ||
    suggest(listRenamedFlags(model).get(name));
  throw usageError(problem + suggestion, `${formatHelpCommand(grammar)} explains all options`);
}

type OptionMatch = { readonly option: CommandOption; readonly negated: boolean };

function findOption(name: string, options: readonly CommandOption[]): OptionMatch | undefined {
  const exact = options.find((option) => option.name === name);
  if (exact) return { option: exact, negated: false };
  const plain = name.startsWith('no-') ? name.slice(3) : undefined;
  const toggled = options.find(
    ({ name: optionName, type }) => optionName === plain && type === 'boolean',
  );
  return toggled && { option: toggled, negated: true };
}

/** Splits `--name=value`, and expands short options such as `-h`. The caller handles a bare `--`. */
function splitOption(argument: string, grammar: Grammar): { name: string; attached?: string } {
  if (!argument.startsWith('--')) {
    const short = grammar.options.find((option) => `-${option.short}` === argument);
    if (short) return { name: short.name };
    const remedy = `${formatHelpCommand(grammar)} lists the options`;
    throw usageError(`${grammar.context} has no option ${argument}`, remedy);
  }
  const equals = argument.indexOf('=');
  if (equals < 0) return { name: argument.slice(2) };
  return { name: argument.slice(2, equals), attached: argument.slice(equals + 1) };
}

/** True if an option has no value, judging by the next argument. */
function takesNoValue({ type, alone, or }: CommandOption, next = ''): boolean {
  // A switch that takes `auto` is easily mistaken for one that takes the other words. They are not files.
  if (type === 'switch' || type === 'boolean')
    return or !== 'auto' || !/^(auto|yes|no|true|false)$/.test(next);
  return alone !== undefined && (type === 'text' || !/^\d+$/.test(next));
}

/** Reads one option at `args[at]`; returns its value and the index of the next argument. */
function readOption(args: readonly string[], at: number, grammar: Grammar) {
  const { name, attached } = splitOption(args[at] ?? '', grammar);
  const match = findOption(name, grammar.options);
  if (!match) throw unknownOptionError(name, grammar);
  const { option, negated } = match;
  const isSwitch = option.type === 'switch' || option.type === 'boolean';
  if (attached === undefined && takesNoValue(option, args[at + 1])) {
    const value = isSwitch ? !negated : (option.alone ?? '');
    return { option, value, text: negated ? 'no' : 'yes', next: at + 1 };
  }
  const text = attached ?? args[at + 1];
  const next = at + (attached === undefined ? 2 : 1);
  if (text === 'auto' && option.or === 'auto' && !negated)
    return { option, value: text, text, next };
  if (isSwitch) {
    const instead = option.type === 'boolean' ? `--${option.name} or --no-${option.name}` : '';
    throw usageError(
      `--${name} takes no value, got "${text}"`,
      `write ${instead || `--${name} alone`}`,
    );
  }
  if (text === undefined || text === '' || (attached === undefined && isOption(text))) {
    const got = text === undefined ? 'the end of the line' : `"${text}"`;
    const placeholder = option.placeholder ?? (option.choices?.join('|') || 'N');
    throw usageError(`--${name} needs a value, got ${got}`, `write --${name} ${placeholder}`);
  }
  const numeric = option.type === 'number' || option.type === 'integer';
  const isKept = hasForm(option, text) || Object.hasOwn(option.shorthands ?? {}, text);
  const value =
    (isKept ? text : resolveWord(option, text)) ??
    (numeric
      ? parseNumber(option, text, formatHelpCommand(grammar))
      : option.type === 'choice'
        ? parseChoice(option, text, grammar)
        : text);
  return { option, value, text, next };
}

/**
 * Index of the first argument that is neither an option nor an option's value; −1 if there is none. @throws
 * ERR_CONFIG for an unknown option before it
 */
export function findFirstPositional(args: readonly string[], grammar: Grammar): number {
  for (let at = 0; at < args.length; at++) {
    const argument = args[at] ?? '';
    if (argument === '--') return at + 1 < args.length ? at + 1 : -1;
    if (!isOption(argument)) return at;
    const name = argument.replace(/^--?/, '').replace(/=.*/s, '');
    const short = grammar.options.find((option) => option.short === name);
    const known = findOption(name, grammar.options)?.option ?? short;
    if (!known && !resolveSynonym(name, grammar)) throw unknownOptionError(name, grammar);
    if (!(known && takesNoValue(known, args[at + 1])) && !argument.includes('=')) at += 1;
  }
  return -1;
}

/** Parses all arguments. `words` are the positional ones. @throws ERR_CONFIG for the first that violates a rule */
export function readArguments(line: readonly string[], grammar: Grammar) {
  const args = replaceSynonyms(line, grammar);
  const words: string[] = [];
  const flags: { [name: string]: Flags[string] } = {};
  const texts = new Map<string, string>();
  for (let at = 0; at < args.length;) {
    const argument = args[at] ?? '';
    if (argument === '--') {
      pushAll(words, args.slice(at + 1));
      break;
    }
    if (!isOption(argument)) {
      words.push(argument);
      at += 1;
      continue;
    }
    const { option, value, text, next } = readOption(args, at, grammar);
    at = next;
    const { name } = option;
    if (option.repeatable === true) {
      ((flags[name] ??= []) as string[]).push(String(value));
      continue;
    }
    const before = texts.get(name);
    if (before !== undefined && before !== text) {
      const problem = `--${name} must be given once, got ${before} and ${text}`;
      throw usageError(problem, 'remove one of them');
    }
    texts.set(name, text);
    flags[name] = value;
  }
  return { words, given: flags };
}
