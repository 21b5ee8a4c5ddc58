// npm run site: README.md, ARCHITECTURE.md and the pages of docs as one static folder, build/site, to put on any server or to
// open from a disk. Its tree is that of the repository, so that links between pages hold as they are written.
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, dirname, relative } from 'node:path/posix';

/** The sections of the table of contents, each with its list of pages. */
const sections = readFileSync('docs/README.md', 'utf8')
  .split(/^## /m)
  .slice(1)
  .map((section) => ({
    title: section.slice(0, section.indexOf('\n')),
    pages: Array.from(section.matchAll(/^- \[(.+?)\]\((.+?)\.md\)/gm), ([, title, path]) => ({
      title,
      url: `docs/${path}.html`,
    })),
  }));

/** The page that learns from a table of its reader. `npm run build` writes it. */
const demo = 'build/page/index.html';

/** Files besides pages that pages link to. */
const copied = ['docs/images', 'docs/site/*.{css,js}', 'examples', 'LICENSE', 'NOTICE'];

const titleOf = (path) =>
  /^# (.+)$/m.exec(readFileSync(path, 'utf8'))?.[1] ?? basename(path, '.md');
const slug = (heading) =>
  heading
    .toLowerCase()
    .replaceAll(/<[^>]+>|&\w+;/g, '')
    .replaceAll(/[^\p{L}\p{N}\s_-]/gu, '')
    .replaceAll(' ', '-');

/** Headings get the names that links of Markdown use, links to pages their new ending, tables room to scroll. */
const finished = (html) =>
  html
    .replaceAll(
      /<h([1-4])>(.*?)<\/h\1>/g,
      (_, level, text) => `<h${level} id="${slug(text)}">${text}</h${level}>`,
    )
    .replaceAll(
      /href="(?!https?:)([^"#]+)\.md(#[^"]*)?"/g,
      (_, path, anchor = '') => `href="${path.replace(/README$/, 'index')}.html${anchor}"`,
    )
    .replaceAll('<table>', '<div class="table"><table>')
    .replaceAll('</table>', '</table></div>');

const textOf = (html) =>
  html
    .replaceAll(/<[^>]+>/g, ' ')
    .replaceAll(
      /&(lt|gt|amp|quot|#39);/g,
      (_, name) => ({ lt: '<', gt: '>', amp: '&', quot: '"', '#39': "'" })[name],
    )
    .replaceAll(/\s+/g, ' ');

/** Parts of a page for the search: what stands below a heading. */
function partsOf({ url, content }) {
  const [, main = ''] = /<main id="main">([^]*)<\/main>/.exec(content) ?? [];
  return main.split(/(?=<h[1-3] )/).flatMap((part) => {
    const [, id, heading] = /^<h\d id="([^"]*)">(.*?)<\/h\d>/.exec(part) ?? [];
    const text = textOf(part);
    return id === undefined ? [] : [{ id: `${url.slice(1)}#${id}`, title: textOf(heading), text }];
  });
}

export default function configure(site) {
  for (const folder of ['build', 'template', 'test', 'assembly', 'src']) {
    site.ignores.add(`${folder}/**/*.md`);
  }
  for (const path of copied) site.addPassthroughCopy(path);
  if (existsSync(demo)) site.addPassthroughCopy(demo);
  site.addPassthroughCopy({
    'test/node_modules/minisearch/dist/umd/index.js': 'docs/site/minisearch.js',
  });

  site.addGlobalData('layout', 'page.njk');
  site.addGlobalData('sections', sections);
  site.addGlobalData('demo', existsSync(demo) ? demo : '');
  site.addGlobalData(
    'permalink',
    () =>
      ({ page }) =>
        `${page.filePathStem.replace(/README$/, 'index')}.html`,
  );
  site.addGlobalData('eleventyComputed', {
    title: ({ page }) => titleOf(page.inputPath),
    root: ({ page }) => relative(dirname(page.filePathStem), '/') || '.',
  });
  site.amendLibrary('md', (library) => library.set({ html: true }));
  site.addFilter('finished', finished);

  site.on('eleventy.after', ({ directories: { output }, results }) => {
    const parts = results.flatMap(partsOf);
    writeFileSync(
      `${output}/docs/site/search-data.js`,
      `globalThis.manualParts = ${JSON.stringify(parts)};\n`,
    );
  });

  return {
    dir: { input: '.', includes: 'docs/site/layouts', output: 'build/site' },
    templateFormats: ['md'],
    markdownTemplateEngine: false,
  };
}
