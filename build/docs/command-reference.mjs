// The generated blocks of docs/reference/cli.md. reference.mjs lists their markers.
import { isDeepStrictEqual } from 'node:util';
import { declared } from './declared-options.mjs';
import { hasTrainKeys, nameInTrain } from './library-names.mjs';
import { code, formatLink, formatTable, joinBlocks, toAnchor } from './markdown.mjs';
import { formatOption, formatOptionTable, markCode } from './option-tables.mjs';

const { commandEntries, commands, commonOptions } = declared;

function findCommand(name) {
  const command = commands.find((each) => each.name === name);
  if (command === undefined) throw new Error(`there is no command ${name}`);
  return command;
}

const globalGroup = { title: 'Global options', options: commonOptions };

/** Groups of options that have a section of their own, with their title as its heading. */
const sections = [globalGroup, ...findCommand('train').groups];

const findSection = (title) => sections.find((section) => section.title === title);

const hasSection = ({ title, options }) =>
  isDeepStrictEqual(findSection(title)?.options.map(formatOption), options.map(formatOption));

const formatOptions = (options, command, links) =>
  formatOptionTable(options.map(formatOption), {
    links,
    toLibraryName: hasTrainKeys(command) ? (flag) => nameInTrain(command, flag) : undefined,
  });

/** Commands in the prose of a help text, which marks no code. */
const commandPattern =
  /(`[^`]*`|perpetuum (?:train|status)(?:(?: [a-z]+)? --[a-z]+(?: [A-Z]+\b)?)?|^profile kernels?|-H \S+|npm install && npm run \w+)/;

const markCommands = (text) =>
  text
    .split(commandPattern)
    .map((part, i) => (i % 2 === 0 ? markCode(part) : code(part.replaceAll(/`|^perpetuum /g, ''))))
    .join('');

/** Each text as a block of lines. */
const toParagraphs = (texts = []) => texts.map((text) => [markCommands(text)]);

export const commandListLines = () =>
  formatTable(
    ['command', 'description'],
    commandEntries.map(([usage, summary], i) => [
      formatLink(code(usage), toAnchor(commands[i].name)),
      summary,
    ]),
  );

/** The usage of a command, its help and its options. Groups that have a section are only linked. */
export function commandLines({ subjects: [name], links }) {
  const { usage, about, notes, options, groups = [] } = findCommand(name);
  const linked = groups.filter(hasSection);
  const listed = groups.filter((group) => !linked.includes(group));
  const targets = linked.map(({ title }) => formatLink(title.toLowerCase(), toAnchor(title)));
  const lead = options.length > 0 ? 'More options' : 'Options';
  return joinBlocks([
    ['```text', ...usage.map((line) => `perpetuum ${line}`), '```'],
    ...toParagraphs(about),
    formatOptions([...options, ...listed.flatMap((group) => group.options)], name, links),
    ...toParagraphs(notes),
    linked.length > 0 ? [`${lead}: ${targets.join(', ')}.`] : [],
  ]);
}

export function groupLines({ subjects, links }) {
  const section = findSection(subjects.join(' '));
  if (section === undefined) throw new Error(`train has no group ${subjects.join(' ')}`);
  return formatOptions(section.options, section === globalGroup ? '' : 'train', links);
}

/** A line for each command and each group of options that the markers leave out. */
export function findMissingCommands(markers) {
  const present = new Set(markers.map(({ kind, subjects }) => [kind, ...subjects].join(' ')));
  return [
    ...commands.map(({ name }) => `command ${name}`),
    ...sections.map(({ title }) => `group ${title}`),
  ].flatMap((marker) => (present.has(marker) ? [] : `no page has <!-- ${marker} -->`));
}
