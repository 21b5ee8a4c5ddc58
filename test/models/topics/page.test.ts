// The page of topics: its contents, and its display in a real browser if there is one.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import * as assert from 'uvu/assert';
import { test } from 'uvu';
import { buildPageData } from '../../../src/models/topics/shared/report/page-data.ts';
import { topicsPage } from '../../../src/models/topics/shared/page/html.ts';
import { layOutCircles } from '../../../src/models/topics/shared/page/map.ts';
import {
  findMostChangedTopic,
  chooseCircleLabel,
  labelFont,
  rankTopicWords,
} from '../../../src/models/topics/shared/page/queries.ts';
import { mapHeight, type PageData } from '../../../src/models/topics/shared/page/types.ts';
import { loadTopics } from '../../../src/models/topics/shared/arena-topics.ts';
import { findBrowser, withBrowser, type Tab } from '../../helpers/browser.ts';
import { withHost } from '../../helpers/hosts.ts';
import { createTestPrng } from '../../helpers/lab.ts';
import { toWordTopics, plantedCounts, toDocTopics } from '../../helpers/topics.ts';
import { all } from '../../helpers/long.ts';

/** Words that would be markup or code in a careless page. */
const hostile = [
  '</script><script>window.hacked=1</script>',
  '<img src=x onerror="window.hacked=1">',
  `"'&amp;\`\${window.hacked=1}`,
  '<!--',
  '\u2028]]>',
];

/** A name of a document that is too long, of characters that take two places in a string. */
const fleet = '🚢'.repeat(100);

/** Planted topics whose topic k dominates the documents of decade k; topic sizes fall with k. */
function planted(topics: number, vocabulary: readonly string[] = []): Promise<PageData> {
  return withHost(1, (host) => {
    // A last word that all topics use often.
    const counts = [...plantedCounts(topics, 4000), new Array<number>(topics).fill(700)];
    const model = toWordTopics(counts, new Array<number>(topics).fill(0.1), 0.01);
    const prng = createTestPrng(topics);
    const count = 8 * topics;
    const documents = toDocTopics(
      Array.from({ length: count }, (_, d) => {
        const [main, other] = [d % topics, prng.below(topics)];
        const rest = other === main ? [] : [[other, 60 + prng.below(100)] as const];
        return [[main, 400 + prng.below(100)] as const, ...rest].sort(([a], [b]) => a - b);
      }),
    );
    const names = Array.from({ length: count }, (_, d) => {
      return hostile[d] ?? (d === hostile.length ? fleet : `Letter ${d} to a friend`);
    });
    const dates = Float64Array.from({ length: count }, (_, d) => 1800 + 10 * (d % topics));
    const words = Array.from({ length: model.words }, (_, w) => {
      return vocabulary[w] ?? hostile[w] ?? `term${String.fromCharCode(97 + (w % 26))}${w}`;
    });
    const placed = loadTopics(host, model);
    const source = { title: 'Letters & <b>more</b>', placed, vocabulary: words, documents };
    return buildPageData(host, { ...source, names, dates }).then(({ page }) => page);
  });
}

/** The page with a text for each document. */
const withTexts = (data: PageData): PageData => ({
  ...data,
  documents: data.documents.map(([name, year], i) => [name, year, hostile[i] ?? `Dear ${name}`]),
});

test('page data lists topics by size, with words for each λ, documents, neighbors and dates', async () => {
  const data = await planted(12);
  const totals = data.topics.map(({ total }) => total);
  assert.equal(
    totals,
    [...totals].sort((a, b) => b - a),
  );
  assert.is(data.topicCount, 12);
  const [topic] = data.topics;
  const words = rankTopicWords(data, topic!, 1).map(({ word }) => word);
  const name = (w: number) => hostile[w] ?? `term${String.fromCharCode(97 + (w % 26))}${w}`;
  const own = 5 * topic!.id;
  assert.equal(words.slice(0, 3), [name(own), name(own + 1), name(60)]);
  assert.is(data.documents[topic!.documents[0]!]![1], 1800 + 10 * topic!.id);
  assert.is(topic!.near.length, 4);
  assert.not(topic!.near.includes(0));
  const peak = Math.max(...topic!.time);
  const { first, years } = data.periods;
  assert.is(first + topic!.time.indexOf(peak) * years, 1800 + 10 * topic!.id);
  const [, total, place, percent] = data.words[topic!.words[0]!]!;
  assert.is(place, 0, 'where the word mostly is');
  assert.ok(percent! > 80 && total > 0);
  assert.ok(data.documents.some(([text]) => text === `${'🚢'.repeat(89)}…`));
  assert.equal(await planted(12), data, 'the same input gives the same page');
});

test('page: every circle has a word that fits, and the topic that changed most is found', async () => {
  const data = await planted(20);
  for (const topic of data.topics) {
    const { word, size, isBeside = false } = chooseCircleLabel(data, topic);
    assert.ok(rankTopicWords(data, topic, 0.6).some((own) => own.word === word));
    assert.ok(isBeside || size * labelFont.width * word.length <= 2 * topic.at[2] + 1e-9, word);
  }
  const small = { ...data.topics[0]!, at: [500, 300, 20] as const };
  assert.is(chooseCircleLabel(data, small).isBeside, true);
  const time = (topic: number) =>
    data.periods.documents.map((_, p) => (topic === 5 ? 100 * p : 500));
  const topics = data.topics.map((topic, place) => ({ ...topic, time: time(place) }));
  assert.is(findMostChangedTopic({ ...data, topics }), 5);
  assert.is(
    findMostChangedTopic({ ...data, periods: { first: 0, years: 1, documents: [] } }),
    undefined,
  );
});

test('page: words, names and titles are escaped, and the data round-trips', async () => {
  const data = withTexts(await planted(6));
  const page = topicsPage(data);
  assert.is(page.match(/<\/script>/g)?.length, 2, 'data and script');
  assert.is(page.match(/<script/g)?.length, 2);
  assert.not.match(page, /<img|<b>more|<!--/);
  assert.match(page, '<h1>Letters &amp; &lt;b&gt;more&lt;/b&gt;</h1>');
  const json = /<script type="application\/json" id="data">(.*?)<\/script>/s.exec(page)?.[1] ?? '';
  assert.equal(JSON.parse(json), data);
});

test('page: 100 topics are at most 200 kB', async () => {
  const data = await planted(100);
  assert.is(data.topics.length, 100);
  // The planted topics share few words: lists of full length, of words of usual length.
  const bytes = Buffer.byteLength(topicsPage(data));
  assert.ok(bytes < 200_000, `${bytes} bytes`);
  const words = data.topics.map((topic) => topic.words.length / 2);
  assert.ok(Math.min(...words) >= 15, `${Math.min(...words)} words`);
});

test('topic map: circles scale with topic size, stay in bounds and barely overlap', () => {
  const prng = createTestPrng(3);
  const shares = Array.from({ length: 60 }, () => prng.uniform());
  const sum = shares.reduce((a, b) => a + b);
  const points = shares.map(() => ({ x: prng.uniform() ** 2, y: prng.uniform() }));
  const circles = layOutCircles(
    points,
    shares.map((share) => share / sum),
  );
  for (const { x, y, radius } of circles) {
    assert.ok(x >= radius && x <= 1000 - radius && y >= radius && y <= mapHeight - radius);
  }
  const areas = circles.map(({ radius }) => radius ** 2);
  assert.ok(Math.abs(areas[0]! / areas[1]! - shares[0]! / shares[1]!) < 1e-9);
  const deepest = circles.flatMap((a, i) =>
    circles.slice(i + 1).map((b) => {
      return (
        (a.radius + b.radius - Math.hypot(a.x - b.x, a.y - b.y)) / Math.min(a.radius, b.radius)
      );
    }),
  );
  assert.ok(Math.max(...deepest) < 0.25, `overlap ${Math.max(...deepest)}`);
  assert.equal(layOutCircles([{ x: 0, y: 0 }], [1]).length, 1);
});

const browser = all ? findBrowser() : undefined;
if (browser === undefined) {
  process.stdout.write('SKIPPED the page in a browser: npm run test:all, with a chromium\n');
}

/** A test in a tab that has the page of `data` open, on a wide screen. */
function inBrowser(name: string, topics: number, body: (tab: Tab, url: string) => Promise<void>) {
  if (browser === undefined) return;
  test(`in a browser: ${name}`, async () => {
    const folder = mkdtempSync(join(tmpdir(), 'perpetuum-page-'));
    try {
      const file = join(folder, 'topics.html');
      writeFileSync(file, topicsPage(withTexts(await planted(topics))));
      const url = pathToFileURL(file).href;
      await withBrowser(browser, async (tab) => {
        await tab.open(url, { width: 1280, height: 900 });
        await body(tab, url);
        assert.equal(tab.complaints, []);
        assert.equal(
          [...new Set(tab.requests)].filter((asked) => !asked.startsWith(url)),
          [],
        );
        assert.is(await tab.evaluate('typeof window.hacked'), 'undefined', 'no word ran');
      });
    } finally {
      rmSync(folder, { recursive: true, force: true });
    }
  });
}

const texts = (selector: string) =>
  `[...document.querySelectorAll('${selector}')].map((found) => found.textContent)`;

inBrowser('every topic is listed and drawn, and markup in words is escaped', 6, async (tab) => {
  const rows = await tab.evaluate<string[]>(texts('#topics .name'));
  assert.is(rows.length, 6);
  assert.is(await tab.evaluate('document.querySelectorAll("#map circle").length'), 6);
  const all = await tab.evaluate<string>('document.body.innerText');
  for (const word of hostile.slice(0, 4)) assert.ok(all.includes(word), word);
  const begins = await tab.evaluate<string[]>(texts('#documents p'));
  assert.ok(begins.length > 0 && begins.some((text) => text.startsWith('Dear Letter')));
  assert.is(await tab.evaluate('document.querySelectorAll("img").length'), 0);
});

inBrowser('a topic can be selected by click, keyboard or URL, and Back works', 8, async (tab) => {
  const title = () => tab.evaluate<string>('document.querySelector("#name").textContent');
  const names = await tab.evaluate<string[]>(texts('#topics .name'));
  assert.ok(names.includes(await title()));
  const stops = '#topics button:not([tabindex="-1"])';
  assert.is(await tab.evaluate(`document.querySelectorAll('${stops}').length`), 1, 'one Tab stop');
  await tab.evaluate('document.querySelectorAll("#topics button")[2].click()');
  await tab.evaluate('new Promise((done) => setTimeout(done))');
  assert.is(await title(), names[2]);
  assert.is(await tab.evaluate('document.querySelectorAll("#topics [aria-current]").length'), 1);
  await tab.evaluate('document.querySelectorAll("#topics button")[2].focus()');
  await tab.press('ArrowDown');
  await tab.press('ArrowDown');
  await tab.press('Enter');
  await tab.evaluate('new Promise((done) => setTimeout(done))');
  assert.is(await title(), names[4]);
  await tab.evaluate(
    'new Promise((done) => { addEventListener("hashchange", done); history.back(); })',
  );
  assert.is(await title(), names[2]);
  await tab.evaluate('document.querySelector("#near button").click()');
  await tab.evaluate('new Promise((done) => setTimeout(done))');
  assert.ok(names.includes(await title()) && (await title()) !== names[2]);
});

inBrowser('the relevance slider moves from frequent to distinctive words', 8, async (tab) => {
  const shown = (value: number) =>
    tab.evaluate<string[]>(
      `(() => { const slider = document.querySelector('#lambda'); slider.value = ${value};
        slider.dispatchEvent(new Event('input')); return ${texts('#words .word')}; })()`,
    );
  const [used, typical] = [await shown(100), await shown(0)];
  assert.is(used.length, 15);
  const common = 'termo40'; // used by all topics alike
  assert.is(used.indexOf(common), 2);
  assert.ok(typical.indexOf(common) >= 5, 'after the words that only this topic uses');
});

inBrowser('searching for a word, or clicking it, shows its topics', 8, async (tab) => {
  await tab.press('/');
  for (const key of 'terml') await tab.press(key);
  const found = await tab.evaluate<string[]>(texts('#found li p b'));
  assert.ok(found.length > 0 && found.every((word) => word.startsWith('terml')), found.join());
  await tab.evaluate('document.querySelector("#found .chip").click()');
  await tab.evaluate('new Promise((done) => setTimeout(done))');
  const words = await tab.evaluate<string[]>(texts('#words .word'));
  assert.ok(words.includes(found[0]!));
  await tab.press('/');
  await tab.press('Escape');
  assert.is(await tab.evaluate('document.querySelector("#found").hidden'), true);
  await tab.evaluate('document.querySelector("#words .word").click()');
  assert.is(await tab.evaluate('document.querySelector("#search").value'), words[0]);
});

inBrowser('the page supports narrow screens, dark mode and printing', 40, async (tab, url) => {
  const wider = `[...document.querySelectorAll('body *')].filter((found) => {
    const box = found.getBoundingClientRect();
    return box.width > 0 && (box.right > innerWidth + 0.5 || box.left < -0.5);
  }).map((found) => found.tagName + '.' + found.className)`;
  const background = 'getComputedStyle(document.body).backgroundColor';
  const light = await tab.evaluate<string>(background);
  for (const width of [360, 600, 800, 1000, 1280]) {
    await tab.open('about:blank', { width, height: 800 });
    await tab.open(url, { width, height: 800 });
    assert.equal(await tab.evaluate(wider), [], `${width} px`);
    assert.is(await tab.evaluate('document.documentElement.scrollWidth'), width);
  }
  await tab.open(url, { width: 800, height: 800, dark: true });
  const dark = await tab.evaluate<string>(background);
  assert.is.not(dark, light);
  await tab.open(url, { width: 800, height: 800, print: true });
  assert.is(
    await tab.evaluate('getComputedStyle(document.querySelector("#find")).display'),
    'none',
  );
  const list = 'document.querySelector("#topics")';
  assert.ok(
    await tab.evaluate(`${list}.scrollHeight <= ${list}.clientHeight + 1`),
    'no row is hidden',
  );
});

test.run();
