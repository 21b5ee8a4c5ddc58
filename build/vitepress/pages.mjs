// Turns the repository's Markdown into the pages that VitePress builds. The site has the repository's tree, except that
// a README is its folder's index, the API reference is split, and each linked source file or folder gets a page.
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { join, posix } from 'node:path';
import { apiFolder, apiPath, formatHeading, slug, splitReference } from './api-pages.mjs';

const contentsPath = 'docs/README.md';
const projectPages = {
  Changelog: 'CHANGELOG.md',
  Architecture: 'ARCHITECTURE.md',
  Contributing: 'CONTRIBUTING.md',
};

/** Every Markdown file in these folders is a page. Any other is one if a page links to it. */
const pageFolders = ['docs', 'bench', 'examples'];

/** The page that trains on a dropped table. `npm run build` writes it. */
const demoPath = 'build/page/index.html';

/** Files and folders that are published as they are, if they exist. So is every linked file. */
const alwaysCopied = ['examples', 'LICENSE', 'NOTICE', demoPath];

/** A larger file is offered for download only. */
const shownBytesMax = 100_000;
const languages = new Set('c css html js json mjs mts py sh ts yaml yml'.split(' '));

const toPagePath = (path) => path.replace(/(^|\/)README\.md$/, '$1index.md');
const isExternal = (target) => /^([a-z]+:|\/)/i.test(target);

/** Code, which stays as it is, or else a link, an image, a link definition or a <picture>. */
const markupPattern = new RegExp(
  [
    /^ *(?<fence>`{3,})[^]*?^ *\k<fence>$/,
    /(?<ticks>`+)[^\n]*?\k<ticks>/,
    /(?<bang>!?)\[(?<label>(?:`[^`\n]*`|[^[\]`])*)\]\((?<target>[^)\s]+)/,
    /^(?<definition>\[[^\]\n]+\]: +)(?<defined>\S+)/,
    /(?<html><picture>[^]*?<\/picture>|<img [^>]*>)/,
  ]
    .map(({ source }) => source)
    .join('|'),
  'gm',
);

/** A <picture> follows the system's color scheme. Two images can follow the site's switch. */
function formatPicture(html, locateImage) {
  const [image] = /<img [^>]*>/.exec(html);
  const [, light] = / src="([^"]+)"/.exec(image);
  const [, dark] = /prefers-color-scheme: dark\)" srcset="([^"]+)"/.exec(html) ?? [];
  const format = (source, scheme) =>
    image.replace(/ src="[^"]+"/, ` class="${scheme}" src="${locateImage(source)}"`);
  if (dark === undefined) return format(light, 'any-scheme');
  return `<p>${format(light, 'light-only')}${format(dark, 'dark-only')}</p>`;
}

function rewriteLinks(text, locateLink, locateImage) {
  return text.replaceAll(markupPattern, (whole, ...rest) => {
    const { bang, label, target, definition, defined, html } = rest.at(-1);
    if (html) return formatPicture(html, locateImage);
    if (definition) return definition + locateLink(defined, '');
    if (target === undefined) return whole;
    const located = bang ? locateImage(target) : locateLink(target, label.replaceAll('`', ''));
    return `${bang}[${label}](${located}`;
  });
}

/** The sections of the table of contents, each with its pages. */
function readSections(contents) {
  const [, ...sections] = contents.split(/^## /m);
  return sections.map((section) => ({
    text: section.slice(0, section.indexOf('\n')),
    collapsed: true,
    items: Array.from(section.matchAll(/^ *- \[(.+?)\]\((.+?)\)/gm), ([, text, target]) => ({
      text: text.replaceAll('`', ''),
      link: isExternal(target) ? target : `/${toPagePath(posix.join('docs', target))}`,
    })),
  }));
}

/** What the table of contents says after the link of a page, by the page's path. */
const readTopics = (contents) =>
  new Map(
    Array.from(contents.matchAll(/^ *- \[.+?\]\((.+?)\): (.+)/gm), ([, target, topics]) => [
      toPagePath(posix.join('docs', target)),
      topics,
    ]),
  );

/** The heading keeps its anchor. */
const addTopics = (text, topics) =>
  text.replace(/^# (.+)/, (_, title) => formatHeading(1, `${title}: ${topics}`, slug(title)));

function createNavigation(contents, apiSidebar, hasDemo) {
  const manual = { text: 'Documentation', link: `/${toPagePath(contentsPath)}` };
  const api = { text: 'API reference', link: `/${apiPath}` };
  const project = Object.entries(projectPages).map(([text, path]) => ({ text, link: `/${path}` }));
  // With a target, VitePress leaves the link to the browser.
  const demo = { text: 'Train on your own file', link: `/${demoPath}`, target: '_self' };
  return {
    nav: [manual, api, { text: 'Project', items: [...project, ...(hasDemo ? [demo] : [])] }],
    sidebar: {
      '/': [{ items: [{ text: 'Overview', link: '/' }, manual] }, ...readSections(contents)],
      [`/${apiFolder}/`]: [{ items: [manual, api] }, ...apiSidebar],
    },
  };
}

/** A server would offer a source file for download, or not know its type: this page shows it. */
function formatSourcePage(path, bytes) {
  const name = posix.basename(path);
  const head = `# \`${path}\`\n\n<p><a href="./${name}" download>Download ${name}</a></p>\n`;
  if (bytes.length > shownBytesMax || bytes.includes(0)) return head;
  const code = bytes.toString('utf8').trimEnd();
  const fence = '`'.repeat(Math.max(2, ...(code.match(/`+/g) ?? []).map((run) => run.length)) + 1);
  const extension = posix.extname(name).slice(1);
  return `${head}\n${fence}${languages.has(extension) ? extension : 'txt'}\n${code}\n${fence}\n`;
}

/** Subfolders are not linked, or one link would publish the whole source tree. */
function formatFolderPage(path, entries) {
  const items = entries.map((entry) =>
    entry.isDirectory() ? `- \`${entry.name}/\`` : `- [\`${entry.name}\`](${entry.name})`,
  );
  return `# \`${path}\`\n\n${items.join('\n')}\n`;
}

const formatFrontmatter = (fields) => `---\n${JSON.stringify(fields)}\n---\n\n`;

/** Plans the site of the repository in `root`, and writes nothing. See pages.d.mts. */
export function planSite(root) {
  const read = (path) => readFileSync(join(root, path), 'utf8');
  const exists = (path) => existsSync(join(root, path));
  const reference = splitReference(read(apiPath));
  const navigation = createNavigation(read(contentsPath), reference.sidebar, exists(demoPath));
  const files = new Set(alwaysCopied.filter(exists));
  const problems = [];

  /** Pages by their paths in the site. Their links are relative to `source`. It grows as links are followed. */
  const drafts = new Map(reference.pages.map((page) => [page.path, { ...page, source: apiPath }]));
  function addDraft(path, create) {
    if (!drafts.has(path)) drafts.set(path, create());
    return `/${path}`;
  }

  function addPage(path) {
    if (path.endsWith('.md'))
      return addDraft(toPagePath(path), () => ({ source: path, text: read(path) }));
    const frontmatter = { aside: false };
    if (statSync(join(root, path)).isDirectory()) {
      const source = posix.join(path, 'README.md');
      if (exists(source)) return addPage(source);
      const text = formatFolderPage(path, readdirSync(join(root, path), { withFileTypes: true }));
      return addDraft(toPagePath(source), () => ({ source, text, frontmatter, searchText: '' }));
    }
    files.add(path);
    // The router takes a dot for the start of an extension.
    const name = `${posix.basename(path).replaceAll('.', '-')}-source.md`;
    return addDraft(posix.join(posix.dirname(path), name), () => {
      const text = formatSourcePage(path, readFileSync(join(root, path)));
      return { source: path, text, frontmatter, searchText: '' };
    });
  }

  /** Makes the links of a draft absolute, and adds what they lead to. */
  function resolveLinks(text, { source, anchors = [] }) {
    const resolve = (file) => (file ? posix.join(posix.dirname(source), decodeURI(file)) : source);
    const isInside = (path) => !path.startsWith('..') && exists(path);
    function reportDead(target) {
      problems.push(`${source} links to ${target}, which does not exist`);
      return target;
    }
    function locateLink(target, label) {
      if (isExternal(target)) return target;
      const [file, anchor] = target.split('#');
      const path = resolve(file);
      if (!isInside(path)) return reportDead(target);
      if (path !== apiPath || !anchor) {
        const page = addPage(path);
        return anchor && path.endsWith('.md') ? `${file && page}#${anchor}` : page;
      }
      const found = reference.locate(anchor, label);
      if (found === undefined) return reportDead(target);
      return anchors.includes(found.anchor) ? `#${found.anchor}` : found.target;
    }
    function locateImage(target) {
      if (isExternal(target)) return target;
      const path = resolve(target);
      if (!isInside(path)) return reportDead(target);
      files.add(path);
      return `/${path}`;
    }
    return rewriteLinks(text, locateLink, locateImage);
  }

  const listMarkdown = (folder) =>
    readdirSync(join(root, folder), { recursive: true })
      .map((name) => `${folder}/${name.replaceAll('\\', '/')}`)
      .filter((path) => path.endsWith('.md') && !path.includes('/node_modules/'));
  const starts = ['README.md', ...Object.values(projectPages)].filter(exists);
  for (const path of [...starts, ...pageFolders.filter(exists).flatMap(listMarkdown)])
    addPage(path);

  const inSidebar = Object.values(navigation.sidebar)
    .flat()
    .flatMap(({ items }) => items.map(({ link }) => (link === '/' ? '/index.md' : link)));
  const pages = new Map();
  const searchTexts = {};
  const topics = readTopics(read(contentsPath));
  for (const [path, draft] of drafts) {
    // VitePress would offer the sidebar's first page as the next one.
    const pager = inSidebar.includes(`/${path}`) ? {} : { prev: false, next: false };
    const frontmatter = formatFrontmatter({ ...draft.frontmatter, ...pager });
    pages.set(path, frontmatter + resolveLinks(draft.text, draft));
    if (draft.searchText !== undefined) searchTexts[path] = draft.searchText;
    // Readers search for a topic in their own words, which the title may lack.
    else if (topics.has(path)) searchTexts[path] = addTopics(draft.text, topics.get(path));
  }
  const lowerCase = [...pages.keys()].map((path) => path.toLowerCase());
  for (const path of lowerCase.filter((each, i) => lowerCase.indexOf(each) < i))
    problems.push(`two pages are named ${path}, apart from case`);
  return { pages, files: [...files], navigation, searchTexts, problems: [...new Set(problems)] };
}
