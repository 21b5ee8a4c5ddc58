// Formats options as a table of the reference, from the texts of --help.
import { catalogue, declared, trainingOptions } from './declared-options.mjs';
import { code, formatLink, formatTable, groupDigits, joinBlocks } from './markdown.mjs';

const { describeAliases, formatDefault, formatOptionSyntax } = declared;

const allChoices = new Set(
  [...trainingOptions, ...catalogue.flatMap(({ options }) => options)].flatMap(
    (option) => option.choices ?? [],
  ),
);

const isValue = (word) => allChoices.has(word) || /^([A-Z]+\/?|\d+)$/.test(word);

/** Marks options with their values, and the given choices before a colon, as code. */
export const markCode = (text, choices = []) =>
  text
    .replaceAll(/(--(?:C\b|[a-z][\w-]*)(?:=[\w-]+)?)(?: ([\w-]+\/?))?/g, (all, flag, next) =>
      next === undefined || isValue(next) ? code(all) : `${code(flag)} ${next}`,
    )
    .replaceAll(/(?<=^|[ ;])([\w+-]+)(?=:)/g, (word) =>
      choices.includes(word) ? code(word) : word,
    );

/** Only such limits are written into the tables: limits of shares and ports are obvious, and larger ones only catch mistakes. */
const isDocumentedLimit = (limit) => limit > 1 && limit < 1e6 && limit !== 65_535;

/** The values of an option, unless its help explains them all. */
function listValues({ choices = [], shorthands = {}, help, default: defaultValue }) {
  const isExplained = (choice) => help.includes(`${choice}:`) || choice === defaultValue;
  if (choices.every(isExplained)) return [];
  return [`values: ${[...choices, ...Object.keys(shorthands)].map(code).join(', ')}`];
}

/** The help of an option, with a line for each special value and for each further fact. */
function describeOption(option) {
  const { help, choices, maximum } = option;
  return [
    ...help.split(/; (?=[\w+-]+: )/).map((clause) => markCode(clause, choices)),
    ...(isDocumentedLimit(maximum) ? [`at most ${maximum}`] : []),
    ...listValues(option),
    ...describeAliases(option).map((text) => markCode(text)),
  ].join('<br>');
}

/** A longer default with several cases moves below the table. */
const defaultLengthMax = 60;

/** The default for the table's cell, and its cases if they do not fit there. */
function describeDefault(option) {
  const { type, choices = [] } = option;
  const text = formatDefault(option) ?? (type === 'boolean' ? 'no' : '');
  const mark = (part) => (choices.includes(part) ? code(part) : markCode(part));
  const cases = text.split('; ');
  if (cases.length === 1 || text.length <= defaultLengthMax)
    return { cell: cases.map(mark).join('<br>'), cases: [] };
  const [usual] = /^[\w.]+(?=[,;] )/.exec(text) ?? [];
  return { cell: usual ? `${mark(usual)} (see below)` : 'see below', cases: cases.map(mark) };
}

/** The texts of an option's row. */
export function formatOption(option) {
  const syntax = formatOptionSyntax(
    option.type === 'choice' ? { ...option, type: 'switch' } : option,
  );
  const { cell, cases } = describeDefault(option);
  const isPort = option.name.startsWith('port');
  const group = (text) => (isPort ? text : groupDigits(text));
  return {
    name: option.name,
    syntax: syntax.replace(' [=', '[=').split(', ').map(code).join(', '),
    default: group(cell),
    cases: cases.map(group),
    description: group(describeOption(option)),
  };
}

/**
 * The lines of a table, and below it the long defaults. A row is a result of `formatOption`, with `owners` if only
 * some models have it. `links`: targets by flag. `toLibraryName`: gives the column for TypeScript, if there is one.
 */
export function formatOptionTable(rows, { links, toLibraryName }) {
  if (rows.length === 0) return [];
  const noteOwners = ({ owners }) => (owners ? ` (${owners.join(', ')})` : '');
  const table = formatTable(
    ['option', ...(toLibraryName ? ['TypeScript'] : []), 'default', 'description'],
    rows.map((row) => [
      formatLink(row.syntax, links.get(row.name)) + noteOwners(row),
      ...(toLibraryName ? [toLibraryName(row.name)] : []),
      row.default,
      row.description,
    ]),
  );
  const defaults = rows
    .filter(({ cases }) => cases.length > 0)
    .flatMap((row) => [
      `- Default of ${code(`--${row.name}`)}${noteOwners(row)}:`,
      ...row.cases.map((text) => `  - ${text}`),
    ]);
  return joinBlocks([table, defaults]);
}
