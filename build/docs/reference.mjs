// Writes options, errors and limits into the manual, from the code. `npm run build` writes it into the pages, and so
// does `node build/docs/reference.mjs`. With --check it only names the pages that would change, the commands and
// options that no page has, and wrong TypeScript names in the other tables of the reference.
//
//   <!-- options MODEL…: NAME… -->       a table of these options of models, by the texts of --help
//   <!-- options MODEL… -->              a table of all other options, which no table of the page names
//   <!-- formula MODEL -->               its objective
//   <!-- commands -->                    a table of all commands
//   <!-- command NAME -->                its usage, help and options
//   <!-- group TITLE -->                 a table of a group of options in `train --help all`
//   <!-- errors -->                      a table of all error codes
//   <!-- host-limits -->                 a table of the options that several hosts cannot carry out together
//   <!-- end -->
//   64 <!-- workersMax -->               a number of src/base/limits.ts
//
// Existing links on the name of an option or an error code are preserved.
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../setup.mjs';
import {
  commandLines,
  commandListLines,
  findMissingCommands,
  groupLines,
} from './command-reference.mjs';
import { declared } from './declared-options.mjs';
import { hostLimits } from './host-limits.mjs';
import { findWrongNames } from './library-names.mjs';
import { code, formatLink, formatTable, groupDigits } from './markdown.mjs';
import { findMissingModelOptions, formulaLines, modelOptionLines } from './model-reference.mjs';
import { markCode } from './option-tables.mjs';

const { errorMeanings, exitCodeOf, limits } = declared;

const errorLines = ({ links }) =>
  formatTable(
    ['code', 'exit code', 'when', 'what to do'],
    Object.entries(errorMeanings).map(([name, { when, remedy }]) => [
      formatLink(code(name), links.get(name)),
      String(exitCodeOf(name)),
      markCode(when),
      markCode(remedy),
    ]),
  );

function hostLimitLines() {
  const outcomes = { alone: 'rank 0 trains alone', refused: code('ERR_CONFIG') };
  return formatTable(
    ['option', 'models', 'on several hosts', 'reason'],
    hostLimits.map(({ options, models, outcome, reason }) => [
      code(options),
      models.map(code).join(', '),
      outcomes[outcome],
      reason,
    ]),
  );
}

const writers = {
  options: modelOptionLines,
  formula: formulaLines,
  commands: commandListLines,
  command: commandLines,
  group: groupLines,
  errors: errorLines,
  'host-limits': hostLimitLines,
};

/** A marker, the generated text, and `<!-- end -->`. */
const markerPattern = new RegExp(
  `^<!-- (${Object.keys(writers).join('|')})(?: ([^:\\n]+?))?(?:: (.+?))? -->\\n([^]*?)^<!-- end -->$`,
  'gm',
);

const splitWords = (text = '') => text.split(' ').filter(Boolean);

/** Links on names in the first column of a table. */
function parseLinks(rows) {
  const matches = rows.matchAll(/^\| \[`(?:--)?([\w-]+).*?`\]\(([^)]*)\)/gm);
  return new Map(Array.from(matches, ([, name, target]) => [name, target]));
}

const parseMarker = ([, kind, subjects, names, before]) => ({
  kind,
  subjects: splitWords(subjects),
  names: splitWords(names),
  links: parseLinks(before),
});

const listMarkers = (page) => Array.from(page.matchAll(markerPattern), parseMarker);

/** Replaces the contents of all markers in a page. */
function fillMarkers(page) {
  const markers = listMarkers(page);
  return page.replaceAll(markerPattern, (...match) => {
    const [head] = match[0].split('\n', 1);
    const marker = parseMarker(match);
    return [head, '', ...writers[marker.kind](marker, markers), '', '<!-- end -->'].join('\n');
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

const folder = join(root, 'docs');

const readPages = (below = folder) =>
  readdirSync(below, { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.md'))
    .map((name) => ({ name, page: readFileSync(join(below, name), 'utf8') }));

/** Returns the names of the pages whose tables have changed, and rewrites these pages unless `check` is set. */
export function writeReference({ check = false } = {}) {
  return readPages().flatMap(({ name, page }) => {
    const text = fillLimits(fillMarkers(page));
    if (text !== page && !check) writeFileSync(join(folder, name), text);
    return text === page ? [] : name;
  });
}

/** Problems of the reference that rewriting its blocks does not solve. */
function findProblems() {
  const pages = readPages(join(folder, 'reference'));
  const markers = pages.flatMap(({ page }) => listMarkers(page));
  return [
    ...findMissingCommands(markers),
    ...findMissingModelOptions(markers),
    ...pages.flatMap(({ name, page }) =>
      findWrongNames(page.replaceAll(markerPattern, '')).map((problem) => `${name}: ${problem}`),
    ),
  ];
}

if (process.argv[1] === import.meta.filename) {
  const check = process.argv.includes('--check');
  const lines = [...writeReference({ check }).map((name) => `docs/${name}`), ...findProblems()];
  for (const line of lines) console.log(line);
  if (check && lines.length > 0) process.exitCode = 1;
}
