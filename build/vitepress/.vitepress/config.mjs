// VitePress's settings. It builds the pages in ../generated, which build/site.mjs writes first.
import { readFileSync } from 'node:fs';
import { slug } from 'github-slugger';
import { defineConfig } from 'vitepress';
import { idDelimiters } from '../api-pages.mjs';
import { splitCommands } from '../commands.mjs';

const { base, navigation, searchTexts } = JSON.parse(
  readFileSync(new URL('../generated/site.json', import.meta.url), 'utf8'),
);

/** In blocks of terminal text, highlights the commands as shell code, and keeps the rest from being copied. */
function highlightCommands(md) {
  const { highlight } = md.options;
  const split = (html) => /^([^]*?<code>)([^]*)(<\/code>[^]*)$/.exec(html).slice(1);
  const formats = {
    command: (text) => split(highlight(text, 'sh', ''))[1],
    ignored: (text) => `<span class="vp-copy-ignore">${md.utils.escapeHtml(text)}</span>`,
    text: md.utils.escapeHtml,
  };
  md.options.highlight = (code, language, attributes) => {
    const isTerminal = language === '' || (/^(sh|text)$/.test(language) && /^\$ /m.test(code));
    if (!isTerminal) return highlight(code, language, attributes);
    const [open, , close] = split(highlight('', 'sh', ''));
    const parts = splitCommands(code).map(({ kind, text }) => formats[kind](text));
    return open + parts.join('') + close;
  };
}

/** Vue would evaluate `{{ … }}` in a code span. */
function protectCodeSpans(md) {
  const render = md.renderer.rules.code_inline;
  md.renderer.rules.code_inline = (tokens, i, ...rest) => {
    if (tokens[i].content.includes('{{')) tokens[i].attrSet('v-pre', '');
    return render(tokens, i, ...rest);
  };
}

// VitePress sends the functions under `miniSearch` to the browser as text, so they can use nothing outside themselves.
const search = {
  detailedView: true,
  // The index drops tags, which would join the words around a line break.
  _render: (source, env, md) =>
    md.render(searchTexts[env.relativePath] ?? source, env).replaceAll('<br>', ' '),
  miniSearch: {
    options: {
      // A lowercase name in snake case is one word, so scikit-learn's n_jobs finds nJobs.
      tokenize: (text) => text.replace(/(?<=[a-z])_(?=[a-z])/g, '').match(/[\p{L}\p{N}]+/gu) ?? [],
      // Drops the filler words of a question, and the s of a plural.
      processTerm(term) {
        const word = term.toLowerCase();
        if (/^(an?|are|can|do|does|how|i|in|is|my|of|the|to|what|which)$/.test(word)) return null;
        return word.replace(/(?<=\w\w[^su])s$/, '');
      },
    },
    searchOptions: {
      // A short word is one typo away from many others, and the start of many: port, part, portable.
      fuzzy: (term) => (term.length > 6 ? 0.15 : false),
      weights: { fuzzy: 0.2, prefix: 0.2 },
      // A page about a topic ranks above a section, explanations above lists of members, and those above the project's own
      // records. Many classes have the same members: those of the two kinds of model that most fits return come first.
      boostDocument(id, _term, { titles }) {
        if (/\/(CHANGELOG|CONTRIBUTING|ARCHITECTURE)\.html|\/bench\//.test(id)) return 0.3;
        if (!id.includes('/docs/reference/api/')) return titles.length === 0 ? 2 : 1;
        if (titles.length === 0) return 1.5;
        return /\/(Classification|Regression)Model\.html/.test(id) ? 0.8 : 0.5;
      },
    },
  },
};

export default defineConfig({
  title: 'Perpetuum',
  description: 'Multicore and distributed machine learning for Node.js and TypeScript',
  base,
  srcDir: 'generated',
  srcExclude: ['public/**'],
  // Without an icon, browsers ask the server for one.
  head: [['link', { rel: 'icon', href: 'data:,' }]],
  // The sidebars and the table of pages go into one script, not into each page.
  metaChunk: true,
  // The manual names the addresses of local dashboards.
  ignoreDeadLinks: 'localhostLinks',
  markdown: {
    anchor: { slugify: (title) => slug(title) },
    attrs: idDelimiters,
    config(md) {
      md.disable('emoji');
      // Vue drops a line break between two elements, such as a code span and a link.
      md.renderer.rules.softbreak = () => ' ';
      md.use(highlightCommands).use(protectCodeSpans);
    },
  },
  // The search index is one large chunk, which loads when the search opens.
  vite: { build: { chunkSizeWarningLimit: 3000 } },
  themeConfig: { ...navigation, outline: [2, 3], search: { provider: 'local', options: search } },
});
