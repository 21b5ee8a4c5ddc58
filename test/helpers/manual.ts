// README.md and the pages below docs/ as their testable parts: commands, programs, options and links.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { all } from './long.ts';
import { root } from './source-tree.ts';

export type Page = {
  /** From the root, with forward slashes. */
  readonly path: string;
  readonly text: string;
};

export type Command = {
  /** The literal text, without comments. */
  readonly line: string;
  readonly words: readonly string[];
  /** Output of the program, if the page shows it. */
  readonly prints: string;
  /** True if it reads the output of another command. */
  readonly piped: boolean;
};

const names = readdirSync(join(root, 'docs'), { recursive: true, encoding: 'utf8' });
const pages = ['README.md', ...names.map((name) => `docs/${name.replaceAll('\\', '/')}`)];

export function readPages(): readonly Page[] {
  return pages
    .filter((path) => path.endsWith('.md'))
    .map((path) => ({ path, text: readFileSync(join(root, path), 'utf8') }));
}

/** Blocks of code in one of `languages`; '' has no name. */
function findCodeBlocks({ text }: Page, languages: readonly string[]): readonly string[] {
  const blocks = [...text.matchAll(/^```(\w*)\n([^]*?)^```$/gm)];
  return blocks.flatMap(([, language = '', code = '']) =>
    languages.includes(language) ? [code] : [],
  );
}

/** Programs of a page: those whose first line is `// NAME.mjs` are there for its commands. */
export function findPrograms(page: Page, languages: readonly string[] = ['js']) {
  const name = /^\/\/ (\S+\.mjs)\n/;
  const blocks = findCodeBlocks(page, languages);
  const named = blocks.flatMap((code) => {
    const [, path] = name.exec(code) ?? [];
    return path === undefined ? [] : [{ path, code }];
  });
  return { named, others: blocks.filter((code) => !name.test(code)) };
}

/** Words of a shell: quotes hold blanks together. */
const splitShellWords = (line: string) =>
  [...line.matchAll(/(?:"[^"]*"|'[^']*'|[^\s"'])+/g)].map(([word]) => word.replace(/["']/g, ''));

/**
 * The command in a line of code. Three blanks or a # begin an explanation, and another program may
 * stand before it: `srun … perpetuum train …`.
 */
function parseCommand(code: string, prints = ''): Command[] {
  const line = code.replace(/^npx (?=perpetuum )/, '').replace(/ {3,}.*$| # .*$/, '');
  const at = /(?:^|(?:^|\s)(?:srun|mpi\w+|torchrun|unzip) .*?)(?=\bperpetuum )/.exec(line);
  if (at === null || line.includes('…')) return [];
  const own = line.slice(at.index + at[0].length);
  return [{ line, words: splitShellWords(own).slice(1), prints, piped: at[0].includes('| ') }];
}

/** Commands of a block: each line, or, if some begin with a $, these and their output behind them. */
function parseCommands(block: string): Command[] {
  const code = block.replaceAll(/ *\\\n */g, ' ');
  if (!/^\$ /m.test(code)) return code.split('\n').flatMap((line) => parseCommand(line));
  return code.split(/^\$ /m).flatMap((part) => {
    const [line = '', ...printed] = part.split('\n');
    return parseCommand(line, printed.join('\n').trimEnd());
  });
}

/** Guides whose examples use stand-in files, as the reference does. */
const guidesWithoutData =
  /\/(typescript-api|browsers-and-edge|training-in-a-browser|import-and-export)\.md$/;

/** Pages that are run as typed on the example data, and must print what they show. With the long cases, all pages are. */
export const mustMatchOutput = ({ path }: Page) =>
  all ||
  (/^(README|docs\/(getting-started\/quickstart|tutorials\/|guide\/))/.test(path) &&
    !guidesWithoutData.test(path));

/**
 * Outputs that a page shows without their commands, in the parts between its \u2026. The long cases add the `text` blocks
 * that directly follow a program.
 */
export function findOutputs(page: Page): readonly string[] {
  const ofCommands = findCodeBlocks(page, ['']).filter(
    (block) => !/^(\$ )?(npx )?(perpetuum|npm) /m.test(block),
  );
  const pairs = page.text.matchAll(/^```js\n(?:(?!```).*\n)*```\n+```text\n([^]*?)^```$/gm);
  const ofPrograms = all ? Array.from(pairs, ([, output = '']) => output) : [];
  return [...ofCommands, ...ofPrograms]
    .flatMap((block) => block.trimEnd().split(/^ *\u2026$/m))
    .filter(Boolean);
}

/** Commands in blocks, which are run, and those that the text shows. */
export function findCommands(page: Page) {
  const prose = page.text.replaceAll(/^```[^]*?^```$/gm, '');
  const shown = [...prose.matchAll(/`([^`\n]+)`/g)].map(([, code = '']) => code);
  const isWhole = ({ words: [name = '', ...rest] }: Command) =>
    /[a-z]/.test(name) && rest.length > 0;
  return {
    inBlocks: findCodeBlocks(page, ['', 'sh']).flatMap(parseCommands),
    // `perpetuum train` is the name of a command.
    inText: shown.flatMap((code) => parseCommand(code)).filter(isWhole),
  };
}

/** Targets of links and pictures: paths from the root, with the part after #. */
export function findLinks({ path, text }: Page): readonly string[] {
  const folder = path.includes('/') ? path.slice(0, path.lastIndexOf('/') + 1) : '';
  const targets = /(?:\]\(|src(?:set)?=")(?!https?:)([^)\s"]+)[)"]/g;
  return [...text.matchAll(targets)].map(([, to = '']) => {
    if (to.startsWith('#')) return path + to;
    return new URL(folder + to, 'file:///').href.slice('file:///'.length);
  });
}

/** Headings as links name them. */
export function listAnchors({ text }: Page): readonly string[] {
  return [...text.matchAll(/^#+ (.+)$/gm)].map(([, title = '']) =>
    title
      .toLowerCase()
      .replaceAll(/[^\p{L}\p{N}\s_-]/gu, '')
      .replaceAll(' ', '-'),
  );
}
