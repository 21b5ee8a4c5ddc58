// Splits the API reference, which is one file in the repository, into the pages of the site. Pure.
//
//   api.md                  an index; each name in it keeps the anchor that it has in the one file
//   api/NAME.md             a class, with its members and its options
//   api/topics/SECTION.md   the functions and types of a section
//
// Only classes have files of their own, so `Pipeline` and `pipeline` cannot collide.
import { memberPattern, selectOptions } from './class-options.mjs';

export const apiPath = 'docs/reference/api.md';
export const apiFolder = 'docs/reference/api';

/** Around the id of a heading. The usual braces would also match the text of the manual. */
export const idDelimiters = { leftDelimiter: '%{', rightDelimiter: '}%' };

export const formatHeading = (level, text, id) => `${'#'.repeat(level)} ${text} %{#${id}}%`;
const joinBlocks = (blocks) => `${blocks.filter(Boolean).join('\n\n')}\n`;

/** GitHub's anchor of a heading in ASCII. */
export const slug = (title) =>
  title
    .toLowerCase()
    .replaceAll(/[^\w -]/g, '')
    .replaceAll(' ', '-');

/** Names the headings of one page, and numbers repeated ones as GitHub does. */
function createAnchors(reserved = []) {
  const taken = new Set(reserved);
  return (title) => {
    let anchor = slug(title);
    for (let i = 1; taken.has(anchor); i++) anchor = `${slug(title)}-${i}`;
    taken.add(anchor);
    return anchor;
  };
}

/** The text before the first heading of this level, and the parts that the headings begin. */
function splitAtHeadings(text, level) {
  const [lead, ...rest] = text.split(new RegExp(`^#{${level}} (.+)\n`, 'm'));
  const parts = [];
  for (let i = 0; i < rest.length; i += 2) parts.push({ title: rest[i], text: rest[i + 1].trim() });
  return { lead: lead.trim(), parts };
}

function parseReference(text) {
  const nameAnchor = createAnchors();
  const { lead, parts } = splitAtHeadings(text, 2);
  const sections = parts.map((part) => {
    const anchor = nameAnchor(part.title);
    const path = `${apiFolder}/topics/${anchor}.md`;
    const inner = splitAtHeadings(part.text, 3);
    const entries = inner.parts.map((entry) => {
      const [name] = entry.title.split(' ');
      const isType = entry.title.endsWith(' type');
      const kind = isType ? 'type' : /^[A-Z]/.test(name) ? 'class' : 'function';
      const home = kind === 'class' ? `${apiFolder}/${name}.md` : path;
      return { ...entry, name, kind, anchor: nameAnchor(entry.title), path: home };
    });
    return { title: part.title, text: inner.lead, anchor, path, entries };
  });
  // The index replaces the table of contents.
  return { introduction: lead.replaceAll(/^\|.*\n?/gm, '').trim(), sections };
}

/** A bold sentence that introduces a group of members. */
const groupPattern = /^\*\*(.+?)\.\*\* ?(?=.*\n\n- `)/gm;

/** Gives each member a heading, and with it a permalink, a line in the contents and an entry in the search. */
function formatMembers(text, nameAnchor) {
  const format = (title) => `\n${formatHeading(3, title, nameAnchor(title))}\n\n`;
  return text
    .replaceAll(groupPattern, (_, title) => format(title))
    .replaceAll(memberPattern, (_, item, name) => `${format(name)}${item}\n`);
}

/** The option types that a class names outside its members, followed by the types that those include. */
function findOptionTypes(entry, types) {
  const findTypes = (text, pattern) =>
    (text.match(pattern) ?? []).flatMap((name) => types.get(name) ?? []);
  const found = new Set(findTypes(entry.text.replaceAll(memberPattern, ''), /\b\w+Options\b/g));
  for (const { text } of found) {
    const [bases = ''] = /^Includes .*/m.exec(text) ?? [];
    for (const base of findTypes(bases, /(?<=\[`)\w+/g)) found.add(base);
  }
  return [...found];
}

/** Options that only keep ported code running are folded away, and have no headings. */
const formatIgnored = (lines) =>
  lines.length > 0 &&
  `::: details Options that are accepted, but have no effect\n${lines.join('\n')}\n:::`;

function createClassPage(entry, types) {
  const optionTypes = findOptionTypes(entry, types).flatMap((type) => {
    const options = selectOptions(entry.name, type.text);
    return options ? { ...type, ...options } : [];
  });
  const anchors = [entry, ...optionTypes].map(({ anchor }) => anchor);
  const nameAnchor = createAnchors(anchors);
  const firstMember = entry.text.search(memberPattern);
  const lead = firstMember < 0 ? entry.text : entry.text.slice(0, firstMember);
  const members = entry.text.slice(lead.length);
  const title = formatHeading(1, entry.name, entry.anchor);
  const formatTitle = ({ name, anchor }, i) =>
    formatHeading(2, i === 0 ? 'Options' : `Options from ${name}`, anchor);
  const options = optionTypes.flatMap((type, i) => [
    formatTitle(type, i),
    formatMembers(type.lines.join('\n'), nameAnchor),
    formatIgnored(type.ignored),
  ]);
  const memberBlocks = members
    ? [formatHeading(2, 'Members', nameAnchor('Members')), formatMembers(members, nameAnchor)]
    : [];
  // Classes share options. The search has their text once, under their type, and here only their names.
  const optionNames = optionTypes
    .flatMap(({ lines }) =>
      Array.from(lines.join('\n').matchAll(memberPattern), ([, , name]) => name),
    )
    .join(' ');
  const searchedOptions = optionNames ? [formatTitle(optionTypes[0], 0), optionNames] : [];
  return {
    path: entry.path,
    anchors,
    frontmatter: { pageClass: 'members' },
    text: joinBlocks([title, lead, ...options, ...memberBlocks]),
    searchText: joinBlocks([title, lead, ...searchedOptions, ...memberBlocks]),
  };
}

const selectKind = ({ entries }, kind) => entries.filter((entry) => entry.kind === kind);

function createSectionPage(section) {
  const entries = section.entries.filter(({ kind }) => kind !== 'class');
  const anchors = [section, ...entries].map(({ anchor }) => anchor);
  const nameAnchor = createAnchors(anchors);
  const title = formatHeading(1, section.title, section.anchor);
  const classes = selectKind(section, 'class').map(({ name, path }) => `[\`${name}\`](/${path})`);
  const classList = classes.length > 0 && `**Classes:** ${classes.join(', ')}`;
  const blocks = entries.flatMap((entry) => [
    formatHeading(2, entry.title, entry.anchor),
    formatMembers(entry.text, (name) => nameAnchor(`${entry.name}-${name}`)),
  ]);
  return {
    path: section.path,
    anchors,
    frontmatter: { outline: 2 },
    text: joinBlocks([title, section.text, classList, ...blocks]),
    searchText: joinBlocks([title, section.text, ...blocks]),
  };
}

const formatTarget = ({ kind, path, anchor }) =>
  kind === 'function' || kind === 'type' ? `/${path}#${anchor}` : `/${path}`;

/** The theme follows the link that an address such as api.html#kmeans names. */
function createIndexPage({ introduction, sections }) {
  const kinds = { class: 'Classes', function: 'Functions', type: 'Types' };
  const formatLink = (entry) => {
    const label = entry.title.replace(entry.name, '`$&`').replace(/ (type|class|function)$/, '');
    return `[${label}](${formatTarget(entry)})%{#${entry.anchor} .export}%`;
  };
  const blocks = sections.flatMap((section) => [
    formatHeading(2, section.title, section.anchor),
    ...Object.entries(kinds).map(([kind, label]) => {
      const links = selectKind(section, kind).map(formatLink);
      return links.length > 0 && `**${label}:** ${links.join(', ')}`;
    }),
  ]);
  const text = joinBlocks([introduction, ...blocks]);
  return { path: apiPath, anchors: [], text, searchText: introduction };
}

/**
 * The pages of the reference, and their sidebar. The pages' links are still those of the one file: `locate` gives the new
 * target of an anchor, or undefined. The link's `label` decides between names that differ only in case.
 */
export function splitReference(text) {
  const reference = parseReference(text);
  const { sections } = reference;
  const entries = sections.flatMap((section) => section.entries);
  const types = new Map(selectKind({ entries }, 'type').map((entry) => [entry.name, entry]));
  const pages = [
    createIndexPage(reference),
    ...sections.map(createSectionPage),
    ...selectKind({ entries }, 'class').map((entry) => createClassPage(entry, types)),
  ];
  const sidebar = sections.map((section) => ({
    text: section.title,
    collapsed: true,
    items: [
      { text: 'Functions and types', docFooterText: section.title, link: `/${section.path}` },
      ...selectKind(section, 'class').map(({ name, path }) => ({ text: name, link: `/${path}` })),
    ],
  }));
  const byAnchor = new Map([...sections, ...entries].map((item) => [item.anchor, item]));
  function locate(anchor, label) {
    const named = entries.find(({ name, title }) => name === label && slug(title) === anchor);
    const found = named ?? byAnchor.get(anchor);
    return found && { anchor: found.anchor, target: formatTarget(found) };
  }
  return { pages, sidebar, locate };
}
