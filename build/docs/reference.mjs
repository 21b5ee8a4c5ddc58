// Writes options, errors and limits into the manual, from the code. `npm run build` writes it into the pages, and so
// does `node build/docs/reference.mjs`; with --check it only names the pages that would change.
//
//   <!-- options SUBJECT…: NAME… -->     a table of these options of models or of a command, by the texts of --help
//   <!-- options SUBJECT… -->            a table of all other options, which no table of the page names
//   <!-- formula MODEL -->               its objective
//   <!-- commands -->                    a table of all commands
//   <!-- errors -->                      a table of all error codes
//   <!-- host-limits -->                 a table of the options that several hosts cannot carry out together
//   <!-- end -->
//   64 <!-- workersMax -->               a number of src/base/limits.ts
//
// Existing links on the name of an option or command are preserved.
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { readCatalogue } from '../bundles/catalogue.mjs';
import { skipDynamicImports, importSource } from '../bundles/import-source.mjs';
import { root } from '../setup.mjs';
import { hostLimits } from './host-limits.mjs';

const sources = [
  'src/apps/cli/arguments/commands.ts',
  'src/apps/cli/arguments/help.ts',
  'src/apps/cli/arguments/error-meanings.ts',
  'src/base/errors.ts',
  'src/base/limits.ts',
];
const modules = await Promise.all(
  sources.map((path) => importSource(join(root, path), {}, [skipDynamicImports])),
);
const exported = Object.assign({}, ...modules);
const catalogue = await readCatalogue();
const { formatDefault, errorMeanings, commandEntries, exitCodeOf, limits } = exported;
const { describeAliases, specializeOption, listCommandOptions, formatOptionSyntax } = exported;
const training = listCommandOptions('train');
const choices = new Set(
  [...training, ...catalogue.flatMap(({ options }) => options)].flatMap(
    (option) => option.choices ?? [],
  ),
);

const code = (text) => `\`${text}\``;
/** Writes 100000 as 100,000, but leaves dates and fractions unchanged. */
const groupDigits = (text) =>
  text.replaceAll(/(?<![\d./-])\d{4,}/g, (digits) => Number(digits).toLocaleString('en-US'));

/** Only such limits are written into the tables: limits of shares are obvious, and larger ones only catch mistakes. */
const isDocumentedLimit = (limit) => limit > 1 && limit < 1e6;

/** Choices that the help does not explain. */
function listUnexplainedChoices({ choices: optionChoices = [], help, default: defaultValue }) {
  const explained = optionChoices.filter(
    (each) => help.includes(`${each}:`) || each === defaultValue,
  );
  return explained.length === optionChoices.length ? [] : [optionChoices.map(code).join(', ')];
}

/** Marks options with their values, and choices before a colon, as code. */
const markCode = (text, optionChoices = []) =>
  text
    .replaceAll(/--[a-z][\w-]*(?: ([\w-]+))?/g, (all, next) =>
      next === undefined || choices.has(next) ? code(all) : `${code(all.split(' ')[0])} ${next}`,
    )
    .replaceAll(/(?<=^|[ ;])([\w+-]+)(?=:)/g, (word) =>
      optionChoices.includes(word) ? code(word) : word,
    );

function formatCells(option) {
  const { type, help, choices: optionChoices } = option;
  const name = formatOptionSyntax(type === 'choice' ? { ...option, type: 'switch' } : option);
  const defaultValue = formatDefault(option) ?? (type === 'boolean' ? 'no' : '');
  const maxNote = isDocumentedLimit(option.maximum) ? [`at most ${option.maximum}`] : [];
  const notes = [
    ...maxNote,
    ...listUnexplainedChoices(option),
    ...describeAliases(option).map((text) => markCode(text)),
  ].map((fact) => ` (${fact})`);
  return [
    name.split(', ').map(code).join(', '),
    optionChoices?.includes(defaultValue) ? code(defaultValue) : markCode(defaultValue),
    markCode(help, optionChoices) + notes.join(''),
  ].map(groupDigits);
}

/** Options by name, of a model or a command. */
function indexOptions(subject) {
  const model = catalogue.find(({ name }) => name === subject);
  const options = model
    ? [...model.options, ...training.map((option) => specializeOption(model, option))]
    : listCommandOptions(subject);
  return new Map(options.toReversed().map((option) => [option.name, option]));
}

/** Names of all options of a subject that no table of the page names. */
function listUnlistedOptions(subject, named) {
  const model = catalogue.find(({ name }) => name === subject);
  const optionNames = (model ? model.options : listCommandOptions(subject)).map(({ name }) => name);
  const hasPasses = model?.tolerance !== undefined || model?.everyday?.includes('max-iter');
  const ends = [...(hasPasses ? ['max-iter'] : []), ...(model?.tolerance ? ['tol'] : [])];
  return [...optionNames, ...ends].filter((name) => !named.has(name));
}

/** Links on names in the first column of a table. */
function parseLinks(rows) {
  const matches = rows.matchAll(/^\| \[`(?:--)?([\w-]+).*?`\]\(([^)]*)\)/gm);
  return new Map(Array.from(matches, ([, name, target]) => [name, target]));
}

const formatLink = (title, target) => (target === undefined ? title : `[${title}](${target})`);

/** Rows of an option: one, unless it differs between the subjects. */
function formatRows(name, subjects, links) {
  const owners = new Map();
  for (const subject of subjects) {
    const option = indexOptions(subject).get(name);
    if (option === undefined) continue;
    const key = JSON.stringify(formatCells(option));
    owners.set(key, [...(owners.get(key) ?? []), subject]);
  }
  if (owners.size === 0) throw new Error(`${subjects.join(', ')} have no option ${name}`);
  return Array.from(owners, ([key, owningSubjects]) => {
    const [title, ...rest] = JSON.parse(key);
    const ownerNote =
      owningSubjects.length < subjects.length ? ` (${owningSubjects.join(', ')})` : '';
    const cells = [formatLink(title, links.get(name)) + ownerNote, ...rest];
    const line = cells.map((cell) => cell.replaceAll('|', '\\|')).join(' | ');
    return `| ${line} |`.replaceAll('|  |', '| |');
  });
}

const splitWords = (text = '') => text.split(' ').filter(Boolean);

/** Markers in a page: `<!-- options SUBJECT…: NAME… -->`, the generated text, `<!-- end -->`. */
const markerPattern =
  /^<!-- (options|formula|commands|errors|host-limits)(?: ([^:\n]+?))?(?:: (.+?))? -->\n([^]*?)^<!-- end -->$/gm;

function optionLines({ subjects, names, links, named }) {
  const others = subjects.flatMap((subject) => listUnlistedOptions(subject, named.get(subject)));
  const listed = names.length > 0 ? names : [...new Set(others)];
  const lines = listed.flatMap((name) => formatRows(name, subjects, links));
  return ['| option | default | |', '|---|---|---|', ...lines];
}

function formulaLines({ subjects: [name] }) {
  const { formula } = catalogue.find((model) => model.name === name);
  return formula.split('\n').map((line) => `    ${line}`);
}

function commandLines({ links }) {
  const lines = commandEntries.map(([usage, text]) => {
    return `| ${formatLink(code(usage), links.get(usage.split(' ')[0]))} | ${text} |`;
  });
  return ['| command | |', '|---|---|', ...lines];
}

function errorLines() {
  const lines = Object.entries(errorMeanings).map(([name, { when, remedy }]) =>
    `| ${code(name)} | ${exitCodeOf(name)} | ${markCode(when)} | ${markCode(remedy)} |`.replace(
      '|  |',
      '| |',
    ),
  );
  return ['| code | exit | when | what to do |', '|---|---|---|---|', ...lines];
}

function hostLimitLines() {
  const outcomes = { alone: 'rank 0 trains alone', refused: code('ERR_CONFIG') };
  const lines = hostLimits.map(({ options, models, outcome, reason }) => {
    return `| ${code(options)} | ${models.map(code).join(', ')} | ${outcomes[outcome]} | ${reason} |`;
  });
  return ['| option | models | on several hosts | reason |', '|---|---|---|---|', ...lines];
}

const writers = {
  options: optionLines,
  formula: formulaLines,
  commands: commandLines,
  errors: errorLines,
  'host-limits': hostLimitLines,
};

/** Replaces the contents of all markers in a page. */
function fillMarkers(page) {
  const named = new Map();
  for (const [, , subjects, names] of page.matchAll(markerPattern)) {
    for (const subject of splitWords(subjects)) {
      named.set(subject, new Set([...(named.get(subject) ?? []), ...splitWords(names)]));
    }
  }
  return page.replaceAll(markerPattern, (all, kind, subjects, names, before) => {
    const request = {
      subjects: splitWords(subjects),
      names: splitWords(names),
      links: parseLinks(before),
      named,
    };
    const head = all.slice(0, all.indexOf('\n'));
    return [head, '', ...writers[kind](request), '', '<!-- end -->'].join('\n');
  });
}

const sizes = [
  ['GiB', 2 ** 30],
  ['MiB', 2 ** 20],
  ['KiB', 2 ** 10],
  ['bytes', 1],
];

/** Formats a limit with its unit, which is the suffix of its name. */
function limitText(name) {
  const value = limits[name];
  if (value === undefined) throw new Error(`src/base/limits.ts has no ${name}`);
  if (name.endsWith('Ms')) return `${value / 1000} s`;
  if (!/Bytes(Max)?$/.test(name)) return groupDigits(String(value));
  const [unit, size] = sizes.find(([, bytes]) => value >= bytes);
  return `${value / size} ${unit}`;
}

const fillLimits = (page) =>
  page.replaceAll(/[\d.,]+(?: (?:[GMK]iB|bytes|s))?(?= <!-- (\w+) -->)/g, (_, name) =>
    limitText(name),
  );

/** Returns the names of the pages whose tables have changed, and rewrites these pages unless `check` is set. */
export function writeReference({ check = false } = {}) {
  const folder = join(root, 'docs');
  const pages = readdirSync(folder, { recursive: true }).filter((name) => name.endsWith('.md'));
  return pages.filter((name) => {
    const path = join(folder, name);
    const page = readFileSync(path, 'utf8');
    const text = fillLimits(fillMarkers(page));
    if (text !== page && !check) writeFileSync(path, text);
    return text !== page;
  });
}

if (process.argv[1] === import.meta.filename) {
  const check = process.argv.includes('--check');
  const names = writeReference({ check });
  for (const name of names) console.log(`docs/${name}`);
  if (check && names.length > 0) process.exitCode = 1;
}
