// Rewords the command-line help of an option for TypeScript, for editors and the API reference.
//
//     with --loss huber: …; 0: no limit    ──>  With `loss: 'huber'`: …. `0`: no limit.
//     sgd: initial learning rate           ──>  With `solver: 'sgd'`: initial learning rate.
//
// `siblings` are the options that a help may refer to: those of the same model, or of `train`.

export const toCamelCase = (name) => name.replace(/-(.)/g, (_, letter) => letter.toUpperCase());

const getKey = ({ key, name }) => key ?? toCamelCase(name);
const toLiteral = (value) => (typeof value === 'string' ? `'${value}'` : String(value));
const formatValue = (value) => `\`${toLiteral(value)}\``;
const formatSetting = (key, value) => `\`${key}: ${toLiteral(value)}\``;

const formatSettings = (settings) =>
  Object.entries(settings)
    .map(([key, value]) => formatSetting(key, value))
    .join(', ');

/** Replaces matches outside code spans. */
const replaceInProse = (text, pattern, replace) =>
  text
    .split(/(`[^`]*`)/)
    .map((part, at) => (at % 2 === 0 ? part.replaceAll(pattern, replace) : part))
    .join('');

/** A flag, and up to two words that may be its values. */
const flagPattern = /--(no-)?([\w-]+)(?: (\w[\w+-]*(?:\.\d+)?)(?: or (\w[\w+-]*))?)?/g;

function spellFlags(text, siblings) {
  return text.replaceAll(flagPattern, (all, negation = '', flag, value, other) => {
    const option = siblings.find(({ name }) => name === flag);
    if (option === undefined) throw new Error(`"${text}": the library has no --${flag}`);
    const [key, rest] = [getKey(option), all.slice(`--${negation}${flag}`.length)];
    if (negation !== '') return formatSetting(key, false) + rest;
    const isChoice = (word) => option.choices?.includes(word);
    if (!isChoice(value) && !/^\d/.test(value ?? '')) return `\`${key}\`${rest}`;
    const setting = formatSetting(key, isChoice(value) ? value : Number(value));
    if (other === undefined) return setting;
    return `${setting} or ${isChoice(other) ? formatValue(other) : other}`;
  });
}

/** Quotes the option's own values, where they end a clause or are followed by their condition. */
function quoteValues(text, { choices = [], words = {}, shorthands = {}, or }) {
  const values = [...choices, ...Object.keys({ ...words, ...shorthands }), or];
  const pattern = /(?<![\w+-]|(?:\bwith|\bthe|\/) )[a-z][\w+-]*(?=[:;,)]|$| (?:for|if|or|with)\b)/g;
  // In the library, the word `none` is `null`.
  const isValue = (word) => values.includes(word) && (word !== 'none' || choices.includes(word));
  return replaceInProse(text, pattern, (word) => (isValue(word) ? formatValue(word) : word));
}

/** Names the option to which the values in a condition belong, as in "sgd: …", "with adam" and "(als, ccd)". */
function spellConditions(text, option, siblings) {
  const others = siblings.filter(({ name }) => name !== option.name && name !== 'task');
  function spell(list) {
    const [first, ...rest] = list.split(', ');
    if (option.choices?.includes(first)) return undefined;
    if (others.some(({ name, type }) => name === list && type === 'boolean'))
      return formatSetting(toCamelCase(list), true);
    const owner = others.find(({ choices }) => [first, ...rest].every((x) => choices?.includes(x)));
    return owner && [formatSetting(getKey(owner), first), ...rest.map(formatValue)].join(' or ');
  }
  const leading = text
    .replace(/^(regression|ranking): /, 'for $1: ')
    .replace(/^([\w-]+(?:, [\w-]+)*): /, (all, list) =>
      spell(list) ? `with ${spell(list)}: ` : all,
    );
  const pattern = /(?<=\bwith )[\w-]+(?=[,;]|$| or | and )|(?<=\()[\w-]+(?:, [\w-]+)*(?=[;)])/g;
  return replaceInProse(leading, pattern, (list) => spell(list) ?? list);
}

const reword = (text, option, siblings) =>
  quoteValues(spellConditions(spellFlags(text, siblings), option, siblings), option);

/** A value with its meaning becomes a sentence of its own. */
const toSentences = (text) =>
  `${text}.`
    .replaceAll(/; (\d+): /g, '; `$1`: ')
    .replaceAll(/; (?=`[^`]*`: )/g, '. ')
    .replace(/^[a-z](?=[a-zA-Z])(?![a-z]+[A-Z])/, (letter) => letter.toUpperCase());

const truthWords = { yes: 'true', on: 'true', no: 'false', off: 'false' };

/** Undefined if the option does not state its default. */
function formatDefault(option, siblings) {
  const { type, default: value, defaultText } = option;
  if (defaultText === 'yes for tables') return 'true for a table, and false for a matrix';
  if (defaultText !== undefined) {
    const text = reword(defaultText, option, siblings);
    if (type !== 'boolean') return text;
    return replaceInProse(text, /(?<=^|otherwise )(yes|on|no|off)\b/g, (word) => truthWords[word]);
  }
  if (value === undefined) return type === 'text' ? 'none' : undefined;
  if (typeof value === 'string') return formatValue(value);
  return value > 0 && value < 1e-3 ? value.toExponential() : String(value);
}

/** `texts`: an entry of texts.mjs, which replaces parts of the description. */
export function describeOption(option, siblings, texts = {}) {
  if (texts.ignored !== undefined) return describeIgnored(texts.ignored);
  const help = texts.help ?? toSentences(reword(option.help, option, siblings));
  const shown = texts.default ?? formatDefault(option, siblings);
  return [help, texts.note, shown && `Default: ${shown}.`].filter(Boolean).join(' ');
}

/** What an alias of an option stands for. */
export function describeAlias(option, name) {
  const { values, requires, defaults } = option.aliases[name];
  if (values === undefined) {
    return [
      `The same as \`${getKey(option)}\`.`,
      ...(requires ? [`It needs ${formatSettings(requires)}.`] : []),
      ...(defaults ? [`It changes the default to ${formatSettings(defaults)}.`] : []),
    ].join(' ');
  }
  const meanings = Object.entries(values).map(([text, { sets, defaults: usual }]) => {
    const value = /^(\d+|true|false)$/.test(text) ? JSON.parse(text) : text;
    const settings = formatSettings({ ...usual, ...sets });
    return `${formatValue(value)} ${settings === '' ? 'changes nothing' : `is ${settings}`}`;
  });
  return `Another way to set \`${getKey(option)}\`: ${meanings.join(', and ')}.`;
}

/** The API reference lists the options whose text begins so last. */
export const ignoredPrefix = 'Accepted and ignored';

const describeIgnored = (reason) => `${ignoredPrefix}: ${reason}.`;

/**
 * A parameter of scikit-learn or XGBoost, by its rule in src/apps/api/options/fixed-options.ts. One that takes a single
 * value needs no `reason`. Without a text, test/apps/api/hover-rules.test.ts fails.
 */
export function describeFixed([accepted, fix], reason) {
  const isSingle = accepted.length === 1 && accepted[0] !== Number;
  if (reason === undefined && !isSingle) return '';
  const ignored = describeIgnored(reason ?? 'this setting is fixed');
  if (!isSingle && fix === undefined) return ignored;
  const names = /\b(?:[a-z]+[A-Z]\w*|table\.\w+|gamma|lambda)\b/g;
  const advice = fix === undefined ? '' : `: ${fix.replaceAll(names, '`$&`')}`;
  return `${ignored} Values other than ${accepted.map(formatValue).join(' or ')} are not supported${advice}.`;
}
