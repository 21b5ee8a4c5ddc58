// Writes options, errors and limits into docs/reference, from the code. `npm run build` writes it into the pages, and so
// does `node build/reference.mjs`; with --check it only names the pages that would change.
//
//   <!-- options SUBJECT…: NAME… -->     a table of these options of models or of a command, by the texts of --help
//   <!-- options SUBJECT… -->            a table of all other options, which no table of the page names
//   <!-- formula MODEL -->               its objective
//   <!-- commands -->                    a table of all commands
//   <!-- errors -->                      a table of all error codes
//   <!-- end -->
//   64 <!-- workersMax -->               a number of src/base/limits.ts
//
// A link that a page has on the name of an option or command stays.
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { readCatalogue } from './catalogue.mjs';
import { atOnce, importSource } from './import-source.mjs';
import { root } from './setup.mjs';

const sources = [
  'src/apps/cli/arguments/commands.ts',
  'src/apps/cli/arguments/help.ts',
  'src/apps/cli/arguments/error-meanings.ts',
  'src/base/errors.ts',
  'src/base/limits.ts',
];
const modules = await Promise.all(
  sources.map((path) => importSource(join(root, path), {}, [atOnce])),
);
const exported = Object.assign({}, ...modules);
const catalogue = await readCatalogue();
const { defaultOf, errorMeanings, everyCommand, exitCodeOf, limits } = exported;
const { optionOf, optionsOf, spelling } = exported;
const training = optionsOf('train');
const choices = new Set(
  [...training, ...catalogue.flatMap(({ options }) => options)].flatMap(
    (option) => option.choices ?? [],
  ),
);

const code = (text) => `\`${text}\``;
/** Writes 100000 as 100,000, but leaves dates and fractions unchanged. */
const grouped = (text) =>
  text.replaceAll(/(?<![\d./-])\d{4,}/g, (digits) => Number(digits).toLocaleString('en-US'));

/** Only such limits are written into the tables: limits of shares are obvious, and larger ones only catch mistakes. */
const isTold = (limit) => limit > 1 && limit < 1e6;

/** Choices that the help does not explain. */
function choicesOf({ choices: own = [], help, default: usual }) {
  const explained = own.filter((each) => help.includes(`${each}:`) || each === usual);
  return explained.length === own.length ? [] : [own.map(code).join(', ')];
}

/** Marks options with their values, and choices before a colon, as code. */
const marked = (text, own = []) =>
  text
    .replaceAll(/--[a-z][\w-]*(?: ([\w-]+))?/g, (all, next) =>
      next === undefined || choices.has(next) ? code(all) : `${code(all.split(' ')[0])} ${next}`,
    )
    .replaceAll(/(?<=^|[ ;])([\w+-]+)(?=:)/g, (word) => (own.includes(word) ? code(word) : word));

function cellsOf(option) {
  const { type, help, choices: own } = option;
  const name = spelling(type === 'choice' ? { ...option, type: 'switch' } : option);
  const usual = defaultOf(option) ?? (type === 'boolean' ? 'no' : '');
  const most = isTold(option.maximum) ? [`at most ${option.maximum}`] : [];
  const facts = [...most, ...choicesOf(option)].map((fact) => ` (${fact})`);
  return [
    name.split(', ').map(code).join(', '),
    own?.includes(usual) ? code(usual) : marked(usual),
    marked(help, own) + facts.join(''),
  ].map(grouped);
}

/** Options by name, of a model or a command. */
function optionsBy(subject) {
  const model = catalogue.find(({ name }) => name === subject);
  const options = model
    ? [...model.options, ...training.map((option) => optionOf(model, option))]
    : optionsOf(subject);
  return new Map(options.toReversed().map((option) => [option.name, option]));
}

/** Names of all options of a subject that no table of the page names. */
function othersOf(subject, named) {
  const model = catalogue.find(({ name }) => name === subject);
  const own = (model ? model.options : optionsOf(subject)).map(({ name }) => name);
  const hasPasses = model?.tolerance !== undefined || model?.everyday?.includes('passes');
  const ends = [...(hasPasses ? ['passes'] : []), ...(model?.tolerance ? ['tolerance'] : [])];
  return [...own, ...ends].filter((name) => !named.has(name));
}

/** Links on names in the first column of a table. */
function linksIn(rows) {
  const found = rows.matchAll(/^\| \[`(?:--)?([\w-]+).*?`\]\(([^)]*)\)/gm);
  return new Map(Array.from(found, ([, name, target]) => [name, target]));
}

const linked = (title, target) => (target === undefined ? title : `[${title}](${target})`);

/** Rows of an option: one, unless it differs between the subjects. */
function rowsOf(name, subjects, links) {
  const owners = new Map();
  for (const subject of subjects) {
    const option = optionsBy(subject).get(name);
    if (option === undefined) continue;
    const key = JSON.stringify(cellsOf(option));
    owners.set(key, [...(owners.get(key) ?? []), subject]);
  }
  if (owners.size === 0) throw new Error(`${subjects.join(', ')} have no option ${name}`);
  return Array.from(owners, ([key, own]) => {
    const [title, ...rest] = JSON.parse(key);
    const whose = own.length < subjects.length ? ` (${own.join(', ')})` : '';
    const cells = [linked(title, links.get(name)) + whose, ...rest];
    const line = cells.map((cell) => cell.replaceAll('|', '\\|')).join(' | ');
    return `| ${line} |`.replaceAll('|  |', '| |');
  });
}

const words = (text = '') => text.split(' ').filter(Boolean);

/** Marks of a page: `<!-- options SUBJECT…: NAME… -->`, what is written below, `<!-- end -->`. */
const mark =
  /^<!-- (options|formula|commands|errors)(?: ([^:\n]+?))?(?:: (.+?))? -->\n([^]*?)^<!-- end -->$/gm;

function optionLines({ subjects, names, links, named }) {
  const others = subjects.flatMap((subject) => othersOf(subject, named.get(subject)));
  const listed = names.length > 0 ? names : [...new Set(others)];
  const lines = listed.flatMap((name) => rowsOf(name, subjects, links));
  return ['| option | default | |', '|---|---|---|', ...lines];
}

function formulaLines({ subjects: [name] }) {
  const { formula } = catalogue.find((model) => model.name === name);
  return formula.split('\n').map((line) => `    ${line}`);
}

function commandLines({ links }) {
  const lines = everyCommand.map(([usage, text]) => {
    return `| ${linked(code(usage), links.get(usage.split(' ')[0]))} | ${text} |`;
  });
  return ['| command | |', '|---|---|', ...lines];
}

function errorLines() {
  const lines = Object.entries(errorMeanings).map(([name, { when, remedy }]) =>
    `| ${code(name)} | ${exitCodeOf(name)} | ${marked(when)} | ${marked(remedy)} |`.replace(
      '|  |',
      '| |',
    ),
  );
  return ['| code | exit | when | what to do |', '|---|---|---|---|', ...lines];
}

const writers = {
  options: optionLines,
  formula: formulaLines,
  commands: commandLines,
  errors: errorLines,
};

/** Replaces the contents of all marks in a page. */
function withMarked(page) {
  const named = new Map();
  for (const [, , subjects, names] of page.matchAll(mark)) {
    for (const subject of words(subjects)) {
      named.set(subject, new Set([...(named.get(subject) ?? []), ...words(names)]));
    }
  }
  return page.replaceAll(mark, (all, kind, subjects, names, before) => {
    const asked = { subjects: words(subjects), names: words(names), links: linksIn(before), named };
    const head = all.slice(0, all.indexOf('\n'));
    return [head, '', ...writers[kind](asked), '', '<!-- end -->'].join('\n');
  });
}

const sizes = [
  ['GiB', 2 ** 30],
  ['MiB', 2 ** 20],
  ['KiB', 2 ** 10],
  ['bytes', 1],
];

/** A limit with its unit, which its name ends with. */
function limitText(name) {
  const value = limits[name];
  if (value === undefined) throw new Error(`src/base/limits.ts has no ${name}`);
  if (name.endsWith('Ms')) return `${value / 1000} s`;
  if (!/Bytes(Max)?$/.test(name)) return grouped(String(value));
  const [unit, size] = sizes.find(([, bytes]) => value >= bytes);
  return `${value / size} ${unit}`;
}

const withNumbers = (page) =>
  page.replaceAll(/[\d.,]+(?: (?:[GMK]iB|bytes|s))?(?= <!-- (\w+) -->)/g, (_, name) =>
    limitText(name),
  );

/** Returns the names of the pages whose tables have changed, and rewrites these pages unless `check` is set. */
export function writeReference({ check = false } = {}) {
  const folder = join(root, 'docs/reference');
  return readdirSync(folder).filter((name) => {
    const path = join(folder, name);
    const page = readFileSync(path, 'utf8');
    const text = withNumbers(withMarked(page));
    if (text !== page && !check) writeFileSync(path, text);
    return text !== page;
  });
}

if (process.argv[1] === import.meta.filename) {
  const check = process.argv.includes('--check');
  const names = writeReference({ check });
  for (const name of names) console.log(`docs/reference/${name}`);
  if (check && names.length > 0) process.exitCode = 1;
}
