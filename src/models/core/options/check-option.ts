// Checks the values of options by the same rules for the command line and the library.
import { parseForm } from './forms.ts';
import { toMetricKey } from './metrics.ts';
import { formatExcerpt, SystemError } from '../../../base/errors.ts';
import { camelCase, kebabCase, type ModelOptions, type OptionSpec } from './options.ts';

type Range = Pick<OptionSpec, 'minimum' | 'maximum' | 'exclusive' | 'or' | 'words'> & {
  readonly type: string;
};

/** Formats large bounds as 1e15 rather than 1000000000000000. */
function formatBound(value: number): string {
  const [plain, short] = [String(value), value.toExponential().replace('e+', 'e')];
  return value >= 1e9 && short.length < plain.length ? short : plain;
}

/** The rule for a number as text: `an integer from 1 to 64`, `a number > 0`. */
export function describeRange(option: Range): string {
  const { or } = option;
  const more = or === undefined ? '' : or === 'auto' ? ', or auto' : ', or a share such as 95%';
  const words = Object.keys(option.words ?? {}).filter((word) => /^[a-z]/.test(word));
  return describeBounds(option) + more + (words.length > 0 ? `, or ${words.join(', ')}` : '');
}

function describeBounds(option: Range): string {
  const { minimum, maximum, exclusive } = option;
  const noun = option.type === 'integer' ? 'an integer' : 'a number';
  const above = exclusive === true ? '>' : '>=';
  if (minimum === undefined)
    return maximum === undefined ? noun : `${noun} <= ${formatBound(maximum)}`;
  if (maximum === undefined) return `${noun} ${above} ${formatBound(minimum)}`;
  const from =
    exclusive === true
      ? `above ${formatBound(minimum)}, at most`
      : `from ${formatBound(minimum)} to`;
  return `${noun} ${from} ${formatBound(maximum)}`;
}

export function isInRange(option: Range, value: number): boolean {
  const { minimum = -Infinity, maximum = Infinity, exclusive, or } = option;
  if (or === 'share' && value > 0 && value < 1) return true;
  const kind = option.type === 'integer' ? Number.isSafeInteger(value) : Number.isFinite(value);
  return kind && (exclusive === true ? value > minimum : value >= minimum) && value <= maximum;
}

/** The value of a word that the option accepts beside its numbers or choices; undefined for any other word. */
export function resolveWord(
  { or, words = {} }: Pick<OptionSpec, 'or' | 'words'>,
  word: string,
): number | string | undefined {
  if (or === 'auto' && word === 'auto') return word;
  const key = [word, toMetricKey(word)].find((spelling) => Object.hasOwn(words, spelling));
  return key && words[key];
}

/** True for a structured value of the option's form, or its text. @throws ERR_CONFIG for a malformed text */
export function hasForm(
  { name, form }: Pick<OptionSpec, 'name' | 'form'>,
  value: unknown,
): boolean {
  if (form === undefined) return false;
  const parsed = typeof value === 'string' ? parseForm(form, name, value) : value;
  return typeof parsed === 'object' && parsed !== null && form in parsed;
}

/** The rule that an option's value violates; undefined if it is valid. */
export function findViolatedRule(option: OptionSpec, value: unknown): string | undefined {
  if (hasForm(option, value)) return undefined;
  if (typeof value === 'string' && resolveWord(option, value) === value) return undefined;
  switch (option.type) {
    case 'number':
    case 'integer': {
      const isNumber = typeof value === 'number' && isInRange(option, value);
      return isNumber ? undefined : describeRange(option);
    }
    case 'boolean':
      return typeof value === 'boolean' ? undefined : 'true or false';
    case 'choice': {
      const { choices = [] } = option;
      const isChoice = typeof value === 'string' && choices.includes(value);
      return isChoice ? undefined : `one of ${choices.join(', ')}`;
    }
    case 'text':
      return typeof value === 'string' ? undefined : 'a text';
  }
}

/** Checks the options listed in `specs`, and ignores others. @throws ERR_CONFIG for the first invalid value */
export function checkOptions(specs: readonly OptionSpec[], options: object): void {
  for (const [name, value] of Object.entries(options as Partial<ModelOptions>)) {
    const flagName = kebabCase(name);
    const spec = specs.find((option) => option.name === name || option.name === flagName);
    if (spec === undefined || value === undefined) continue;
    const rule = findViolatedRule(spec, value);
    if (rule === undefined) continue;
    const actual =
      typeof value === 'string' ? `"${formatExcerpt(value).slice(1, -1)}"` : formatExcerpt(value);
    throw new SystemError('ERR_CONFIG', `${camelCase(name)} must be ${rule}, got ${actual}`);
  }
}
