// The manual's site. Every tier checks which pages it has and where their links lead. `npm run test:all` also builds it,
// serves it below a path as GitHub Pages does, and uses it in a real Chromium.
import { spawnSync } from 'node:child_process';
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { readFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, extname, join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { splitCommands } from '../../build/vitepress/commands.mjs';
import { planSite } from '../../build/vitepress/pages.mjs';
import type { Tab } from '../helpers/browser.ts';
import { packageFolder, withFolder } from '../helpers/command.ts';
import { all, longTest } from '../helpers/long.ts';
import { listAnchors, readPages } from '../helpers/manual.ts';

const plan = planSite(packageFolder);
const manual = readPages();
const contents = manual.find(({ path }) => path === 'docs/README.md')!;
const listMatches = (text: string, pattern: RegExp) =>
  Array.from(text.matchAll(pattern), ([, match = '']) => match);

test('site: no link leads to a missing file or export, and no two pages collide', () => {
  assert.equal(plan.problems, []);
});

test('site: the sidebar has the sections of the table of contents, and every page', () => {
  const sidebar = plan.navigation.sidebar['/']!;
  const titles = sidebar.flatMap(({ text }) => text ?? []);
  assert.equal(titles, listMatches(contents.text, /^## (.*)$/gm));
  const links = sidebar.flatMap(({ items }) => items.map(({ link }) => link));
  const unlisted = manual.map(({ path }) => path).filter((path) => !links.includes(`/${path}`));
  assert.equal(unlisted.sort(), ['README.md', contents.path]);
});

test('site: each class has a page with the options that its constructor takes', () => {
  const { text } = manual.find(({ path }) => path === 'docs/reference/api.md')!;
  const constructors = [...text.matchAll(/^new (\w+)\(options\?: (\w+)\)/gm)];
  assert.ok(constructors.length > 50, `${constructors.length} constructors`);
  const missing = constructors.flatMap(([, name, type]) => {
    const page = plan.pages.get(`docs/reference/api/${name}.md`) ?? '';
    const [, entry = ''] = text.split(`\n### ${type} type\n`);
    const options = listMatches(entry.split(/^###? /m)[0]!, /^- `(\w+)\??:/gm);
    const isOfOneTask = (one: string) =>
      new RegExp(
        `^- \`${one}\\?:.*<br>(For (reg|rank|class)|Binary|Weights of|The same as)`,
        'm',
      ).test(entry);
    return options
      .filter((one) => !new RegExp(`\`${one}[?\`]`).test(page))
      .filter((one) => !(/(Classifier|Regressor|Ranker)$/.test(name!) && isOfOneTask(one)))
      .map((one) => `${name}: ${one}`);
  });
  assert.equal(missing, []);
  const forest = plan.pages.get('docs/reference/api/RandomForestClassifier.md')!;
  for (const option of ['maxDepth', 'randomState']) assert.match(forest, `### ${option} `);
});

test('site: a class has no entries for aliases, ignored options and the options of other tasks', () => {
  const read = (task: string) => plan.pages.get(`docs/reference/api/GradientBoosting${task}.md`)!;
  const select = (task: string) =>
    ['classWeight', 'threshold', 'quantile', 'top', 'learningRate', 'eta', 'booster'].filter(
      (name) => read(task).includes(`### ${name} `),
    );
  assert.equal(select('Classifier'), ['classWeight', 'threshold', 'learningRate']);
  assert.equal(select('Regressor'), ['quantile', 'learningRate']);
  assert.equal(select('Ranker'), ['top', 'learningRate']);
  assert.match(read('Regressor'), /^`learningRate\?.* Also called `eta`\.$/m);
  assert.match(read('Regressor'), /^::: details .*\n(- .*\n)*- `booster/m);
});

const reference = `# API reference

## Pipelines

### pipeline

Returns a [\`Pipeline\`](#pipeline).

### Pipeline

See [\`pipeline\`](#pipeline), [\`Step\`](#step-type).

### Step type

A step.
`;

/** The plan of a small repository with this README. */
const planReadme = (readme: string, files: Readonly<Record<string, string>> = {}) =>
  withFolder((folder) => {
    const own = { 'README.md': readme, 'docs/README.md': '', 'docs/reference/api.md': reference };
    for (const [path, text] of Object.entries({ ...own, ...files })) {
      mkdirSync(dirname(join(folder, path)), { recursive: true });
      writeFileSync(join(folder, path), text);
    }
    const { pages, ...rest } = planSite(folder);
    const listTargets = (path: string) => listMatches(pages.get(path)!, /\]\((.*?)\)/g);
    return { ...rest, pages, listTargets };
  });

test('site: links tell the class Pipeline from the function pipeline', async () => {
  const anchors = ['pipeline', 'pipeline-1', 'step-type', 'pipelines'];
  const readme = anchors.map((anchor) => `[it](docs/reference/api.md#${anchor})`).join(' ');
  const { listTargets, problems } = await planReadme(readme);
  const [topic, ofClass] = ['topics/pipelines', 'Pipeline'].map(
    (name) => `docs/reference/api/${name}.md`,
  ) as [string, string];
  const [ofFunction, ofType] = [`/${topic}#pipeline`, `/${topic}#step-type`];
  assert.equal(problems, []);
  assert.equal(listTargets('index.md'), [ofFunction, `/${ofClass}`, ofType, `/${topic}`]);
  assert.equal(listTargets(ofClass), [ofFunction, ofType]);
  assert.equal(listTargets(topic), [`/${ofClass}`, `/${ofClass}`]);
});

test('site: linked source files and folders get pages, and code is left alone', async () => {
  const code = '`a[0](b)`\n\n```\nc[1](d)\n```\n';
  const { listTargets, pages, files, problems } = await planReadme(
    `[file](lib/a.py#L1) [folder](lib/) [notes](notes)\n${code}`,
    { 'lib/a.py': 'print("```")', 'lib/b.bin': '\0', 'notes/README.md': '# Notes' },
  );
  const targets = ['/lib/a-py-source.md', '/lib/index.md', '/notes/index.md', 'b', 'd'];
  assert.equal([listTargets('index.md'), problems], [targets, []]);
  assert.equal(listTargets('lib/index.md'), ['/lib/a-py-source.md', '/lib/b-bin-source.md']);
  assert.match(pages.get('lib/a-py-source.md')!, '````py\nprint("```")\n````');
  assert.not.match(pages.get('lib/b-bin-source.md')!, '```');
  assert.equal(files, ['lib/a.py', 'lib/b.bin']);
});

test('site: dead links are reported with their page', async () => {
  const targets = ['gone.md', 'docs/reference/api.md#gone', '..'];
  const { problems } = await planReadme(targets.map((target) => `[it](${target})`).join(' '));
  assert.equal(
    problems,
    targets.map((target) => `README.md links to ${target}, which does not exist`),
  );
});

test('site: commands are copied without prompts, output and explanations', () => {
  for (const [block = '', copied] of [
    ['$ perpetuum train \\\n    --out a\nDone\n$ ls\na\n', 'perpetuum train \\\n    --out a\nls\n'],
    ['npm start      builds\nnpm test       tests\n', 'npm start\nnpm test'],
    ['name    score\n\na       1\n', 'name    score\n\na       1'],
  ]) {
    const parts = splitCommands(block);
    const concat = (some: typeof parts) => some.map(({ text }) => text).join('');
    assert.is(concat(parts), block.trimEnd());
    assert.is(concat(parts.filter(({ kind }) => kind !== 'ignored')), copied);
  }
});

const base = '/perpetuum/';
const desktop = { width: 1600, height: 900 };
const phone = { width: 375, height: 700 };
const types: Readonly<Record<string, string>> = {
  '.html': 'text/html',
  '.js': 'text/javascript',
  '.css': 'text/css',
  '.svg': 'image/svg+xml',
};

const folder = all ? mkdtempSync(join(tmpdir(), 'perpetuum-site-')) : '';
if (all) test.after(() => rmSync(folder, { recursive: true, force: true }));

const buildSite = (out: string) =>
  spawnSync(process.execPath, ['build/site.mjs', '--base', base, '--out', out], {
    cwd: packageFolder,
    encoding: 'utf8',
  });

longTest('site: the build leaves a folder with other files alone', () =>
  withFolder((other) => {
    writeFileSync(join(other, 'notes.txt'), '');
    assert.is(buildSite(other).status, 2);
    assert.equal(readdirSync(other), ['notes.txt']);
  }),
);

longTest('site: it builds, and only once', () => {
  const { status, stdout, stderr } = buildSite(folder);
  assert.is(status, 0, stdout + stderr);
  const readTime = () => statSync(join(folder, 'index.html')).mtimeMs;
  const built = readTime();
  assert.equal([buildSite(folder).status, readTime()], [0, built]);
});

/** Opens a page of the site, and waits until Vue has hydrated it. */
type Visit = (path: string, size?: Parameters<Tab['open']>[1]) => Promise<void>;

/** A long test of the built site, which also fails on any error in the console, and on a request to another server. */
function browserTest(name: string, body: (tab: Tab, visit: Visit) => Promise<void>): void {
  longTest(name, async () => {
    // Loading Playwright takes longer than all quick tests.
    const { findBrowser, withBrowser } = await import('../helpers/browser.ts');
    const browser = findBrowser();
    if (browser === undefined) return void process.stdout.write('SKIPPED: no Chromium here\n');
    const server = createServer(({ url = '' }, answer) => {
      const path = new URL(url, 'file:///').pathname.replace(/\/$/, '/index.html');
      if (!path.startsWith(base)) return void answer.writeHead(404).end();
      const headers = { 'content-type': types[extname(path)] ?? 'application/octet-stream' };
      readFile(join(folder, path.slice(base.length))).then(
        (bytes) => answer.writeHead(200, headers).end(bytes),
        () => answer.writeHead(404).end(),
      );
    });
    await new Promise<void>((ready) => server.listen(0, '127.0.0.1', ready));
    const origin = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    try {
      await withBrowser(browser, async (tab) => {
        await body(tab, async (path, size = desktop) => {
          await tab.open(origin + base + path, size);
          await tab.until("document.querySelector('#app').__vue_app__");
          assert.equal(tab.complaints, [], path);
        });
        const foreign = tab.requests.filter((url) => !url.startsWith(origin) && /^http/.test(url));
        assert.equal([tab.complaints, foreign], [[], []]);
      });
    } finally {
      server.close();
    }
  });
}

const toAddress = (path: string) =>
  path.replace(/(^|\/)(README|index)\.md$/, '$1').replace(/\.md$/, '.html');
const select = (selector: string) => `document.querySelector(${JSON.stringify(selector)})`;
const selectAll = (selector: string) =>
  `[...document.querySelectorAll(${JSON.stringify(selector)})]`;
const click = (tab: Tab, selector: string) => tab.evaluate(`${select(selector)}.click()`);
const untilTitle = (tab: Tab, title: string) =>
  tab.until(`${select('h1')}?.textContent.startsWith('${title}')`);

/** Types into the search, and returns the addresses of the results. */
async function search(tab: Tab, query: string): Promise<readonly string[]> {
  // The box would open with the results of the last query.
  await tab.evaluate('sessionStorage.clear()');
  await click(tab, '.VPNavBarSearch button');
  await tab.until("document.activeElement.id === 'localsearch-input'");
  await tab.evaluate(`document.execCommand('insertText', false, '${query}')`);
  await tab.until(select('.result mark, .no-results'));
  return tab.evaluate(
    `${selectAll('.result')}.map((link) => link.getAttribute('href').slice(${base.length}))`,
  );
}

browserTest(
  'site: the search finds classes, options and guides, best first',
  async (tab, visit) => {
    const wrong: string[] = [];
    for (const [query, expected, among] of [
      ['GradientBoostingClassifier', /api\/GradientBoostingClassifier\.html/, 1],
      ['GradientBoostingClasifier', /api\/GradientBoostingClassifier\.html/, 1],
      ['minSamplesLeaf', /options-minsamplesleaf$/, 1],
      ['min_samples_leaf', /options-minsamplesleaf$/, 1],
      ['n_jobs', /multicore-training\.html/, 1],
      ['time series', /tutorials\/forecasting\.html/, 1],
      ['outliers', /reference\/isolation-forest\.html/, 1],
      ['predictProba', /api\/ClassificationModel\.html#predictproba$/, 1],
      ['ERR_PEER_LOST', /errors\.html|fault-tolerance\.html/, 3],
      ['RandomForestClassifier maxDepth', /api\/RandomForestClassifier\.html/, 1],
      ['Pipeline', /api\/Pipeline\.html/, 5],
      ['checkpoint', /distributed\/fault-tolerance\.html/, 3],
      ['ColumnTransformer', /guide\/pipelines\.html/, 3],
      ['memory-bound', /profiling\.html/, 3],
      ['host dies', /distributed\/fault-tolerance\.html/, 3],
      ['add machine to running job', /distributed\/elastic-training\.html/, 3],
      ['which host is slow', /slow-hosts\.html#which-host-is-slow/, 3],
      ['ports', /docs\/distributed\//, 1],
      ['early stopping', /docs\/guide\/.*early-stopping/, 3],
    ] as const) {
      await visit('');
      const found = (await search(tab, query)).slice(0, among);
      if (!found.some((address) => expected.test(address))) wrong.push(`${query}: ${found.join()}`);
    }
    assert.equal(wrong, []);

    await visit('');
    await search(tab, 'KMeans');
    await tab.press('Enter');
    await untilTitle(tab, 'KMeans');
  },
);

const addresses = [...plan.pages.keys()].map(toAddress);

browserTest('site: every page hydrates without errors, and fits a phone', async (tab, visit) => {
  const wide: string[] = [];
  for (const address of addresses) {
    await visit(address, phone);
    const width = await tab.evaluate<number>('document.documentElement.scrollWidth');
    if (width > phone.width) wide.push(`${address}: ${width} pixels`);
  }
  assert.equal(wide, []);
});

browserTest('site: no code is cut off on a laptop', async (tab, visit) => {
  const cut: string[] = [];
  const wide = `${selectAll('.vp-doc pre')}.filter((code) => code.scrollWidth > code.clientWidth)`;
  for (const address of addresses.filter((one) => !/\/api\/[A-Z]|-source\.html/.test(one))) {
    await visit(address, { width: 1280, height: 800 });
    if (await tab.evaluate<number>(`${wide}.length`)) cut.push(address);
  }
  assert.equal(cut, []);
  await visit('docs/getting-started/quickstart.html', { width: 1280, height: 800 });
  assert.ok(await tab.evaluate(`${select('.VPLocalNavOutlineDropdown')}.checkVisibility()`));
});

/** The ids of a page and the targets of its internal links and images, as the browser parses them. */
const readPage = (tab: Tab, path: string) =>
  tab.evaluate<{ ids: string[]; links: string[] }>(`(async () => {
    const response = await fetch('${path}');
    const document = new DOMParser().parseFromString(await response.text(), 'text/html');
    return {
      ids: ${selectAll('[id]')}.map(({ id }) => id),
      links: ${selectAll('a[href], img')}
        .map((one) => new URL(one.getAttribute('href') ?? one.getAttribute('src'), response.url))
        .filter((url) => url.origin === location.origin)
        .map((url) => url.pathname + url.hash),
    };
  })()`);

browserTest("site: every link works, and headings have GitHub's anchors", async (tab, visit) => {
  const ids = new Map<string, readonly string[]>();
  const links = new Map<string, string>();
  const wrong: string[] = [];
  await visit('');
  for (const address of addresses) {
    const page = await readPage(tab, base + address);
    ids.set(base + address, page.ids);
    for (const link of page.links) links.set(decodeURI(link), address);
    for (const id of page.ids.filter((one, i) => page.ids.indexOf(one) < i))
      wrong.push(`${address} has #${id} twice`);
  }
  assert.ok(links.size > 2000, `${links.size} links`);
  const built = readdirSync(folder, { recursive: true, encoding: 'utf8' });
  const files = new Set(built.map((path) => base + path.replaceAll('\\', '/')));
  for (const [link, from] of links) {
    const [path = '', anchor] = link.replace(/\/index\.html/, '/').split('#');
    const exists = anchor
      ? ids.get(path)?.includes(anchor)
      : files.has(path.replace(/\/$/, '/index.html'));
    if (!exists) wrong.push(`${from} links to ${link}`);
  }
  for (const { path, text } of manual.filter(({ path }) => path !== 'docs/reference/api.md')) {
    const anchors = listAnchors({ path, text: text.replaceAll(/^```[^]*?^```$/gm, '') });
    for (const anchor of anchors.filter((one) => !ids.get(base + toAddress(path))!.includes(one)))
      wrong.push(`${path} lacks GitHub's #${anchor}`);
  }
  assert.equal(wrong, []);
});

browserTest('site: an address in the one-file reference leads to its entry', async (tab, visit) => {
  await visit('docs/reference/api.html#randomforestclassifier');
  await untilTitle(tab, 'RandomForestClassifier');
});

browserTest(
  'site: a line break between a code span and a link stays a space',
  async (tab, visit) => {
    await visit('docs/guide/hyperparameter-tuning.html');
    assert.match(
      await tab.evaluate<string>(`${select('main')}.textContent`),
      '--checkpoint DIR resumes',
    );
  },
);

const quickstart = 'docs/getting-started/quickstart.html';

browserTest('site: code is highlighted, and a button copies commands', async (tab, visit) => {
  await visit(quickstart);
  for (const block of ['.language-js', '.language-']) {
    const spans = selectAll(`${block} .line span`);
    const colors = `new Set(${spans}.map((span) => getComputedStyle(span).color)).size`;
    assert.ok((await tab.evaluate<number>(colors)) > 2, block);
  }
  await tab.evaluate('navigator.clipboard.writeText = async (text) => (window.copied = text)');
  await click(tab, '.language-:has(.vp-copy-ignore) button.copy');
  assert.match(await tab.evaluate<string>('copied'), /^((npx|npm|perpetuum) .*\n?)+$/);
});

browserTest('site: a page has its contents, a next page and a sidebar', async (tab, visit) => {
  await visit(quickstart);
  const source = readFileSync(join(packageFolder, quickstart.replace('.html', '.md')), 'utf8');
  const outline = selectAll('.VPDocAsideOutline .outline-link');
  await tab.until(`${outline}.length === ${listMatches(source, /^###? (.*)/gm).length}`);

  const listed = listMatches(contents.text, /^ *- \[.+?\]\((.+?)\.md\)/gm);
  const next = listed[listed.indexOf('getting-started/quickstart') + 1]!;
  await click(tab, '.pager-link.next');
  await tab.until(`${select(`.VPSidebarItem.is-active a[href$="/${next}.html"]`)}`);

  const closed = `${selectAll('.VPSidebarItem.collapsed')}.length`;
  const before = await tab.evaluate<number>(closed);
  await click(tab, '.VPSidebarItem.collapsed .caret');
  await tab.until(`${closed} === ${before - 1}`);
});

browserTest('site: pictures follow the color scheme, and its switch', async (tab, visit) => {
  const shown = `${selectAll('.vp-doc img')}.filter((image) => image.width > 0 && image.checkVisibility())`;
  const untilShown = (isDark: boolean) =>
    tab.until(
      `${shown}.length > 0 && ${shown}.every(({ src }) => src.includes('-dark.') === ${isDark})`,
    );
  await visit('docs/tutorials/classification.html', { ...desktop, dark: true });
  await untilShown(true);
  await click(tab, '.VPSwitchAppearance');
  await untilShown(false);
});

browserTest(
  'site: on a phone the text comes first, with a menu and a search',
  async (tab, visit) => {
    await visit(quickstart, phone);
    const box = (selector: string) => `${select(selector)}.getBoundingClientRect()`;
    assert.ok(await tab.evaluate(`${box('h1')}.top < 200 && ${box('.VPSidebar')}.right <= 0`));
    await click(tab, '.VPLocalNav .menu');
    await tab.until(`${box('.VPSidebar')}.left === 0`);
    await click(tab, '.VPSidebar a[href$="/installation.html"]');
    await untilTitle(tab, 'Installation');
    await tab.until(`${box('.VPSidebar')}.right <= 0`);
    assert.ok(await tab.evaluate(`${select('.VPNavBarSearch button')}.checkVisibility()`));
    assert.ok((await search(tab, 'checkpoint')).length > 0);
  },
);

test.run();
