// The page of a map: its colours, its pixels, and with `npm run test:all` its use in a browser.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../../src/base/lists.ts';
import type { RowColumn } from '../../../src/data/load-vectors.ts';
import { createPageData, shortenText } from '../../../src/jobs/map/page-data.ts';
import { listRowColors, noColor, scaleStops } from '../../../src/jobs/map/page/colors.ts';
import { renderMapPage } from '../../../src/jobs/map/page/html.ts';
import { drawScatter, findNearestRow } from '../../../src/jobs/map/page/scatter.ts';
import { createRowSelector } from '../../../src/jobs/map/page/selection.ts';
import { panBy, toScreen, zoomBy } from '../../../src/jobs/map/page/viewport.ts';
import { findBrowser, withBrowser } from '../../helpers/browser.ts';
import { withFolder } from '../../helpers/command.ts';
import { all } from '../../helpers/long.ts';

const toColumn = (name: string, values: RowColumn['values']) => ({
  name,
  values,
  isCategorical: false,
});

/** A square grid of rows. Its left half is cluster 0, its right half cluster 1, and its middle noise. */
function createGrid(side: number, colors: readonly RowColumn[]) {
  const rows = upTo(side * side);
  const positions = Float32Array.from(rows.flatMap((row) => [row % side, Math.floor(row / side)]));
  const labels = Int32Array.from(
    rows,
    (row) => [0, -1, 1][Math.sign((row % side) - (side >> 1)) + 1]!,
  );
  const clusters = [0, side - 1].map((typical) => ({ rows: side * (side >> 1), typical }));
  const map = { positions, labels, clusters, strengths: new Float32Array(), settings: {} };
  const texts = rows.map((row) => `<img src=x> text ${row}`);
  return createPageData(map, { text: toColumn('text', texts), colors }, false);
}

test('map page: few integers are categories; other numbers and dates get a scale without outliers', () => {
  const columns: Readonly<Record<string, (row: number) => RowColumn['values'][number]>> = {
    digit: (row) => (row === 0 ? null : 10 - (row % 3)),
    price: (row) => (row === 0 ? null : row === 1 ? 1e9 : row),
    day: (row) => new Date(row % 2),
  };
  const colors = Object.entries(columns).map(([name, read]) => toColumn(name, upTo(225).map(read)));
  const [, digit, price, day] = createGrid(15, colors).colorings;
  assert.ok(digit?.kind === 'categories' && price?.kind === 'scale' && day?.kind === 'scale');
  assert.equal(digit.categories.map(({ label }) => label).join(), '8,9,10');
  assert.equal(digit.codes.slice(0, 4), [-1, 1, 0, 2]);
  assert.equal([price.from, price.to, price.isDate, day.isDate], [4, 223, false, true]);
  assert.equal([...listRowColors(price).slice(0, 3)], [noColor, scaleStops.at(-1), scaleStops[0]]);
});

test('map page: a long text is cut between characters', () => {
  assert.equal([shortenText(' a\n b '), shortenText('ab😀cd', 4)], ['a b', 'ab…']);
});

test('map page: after any zoom and pan, a point is drawn and found at its screen position', () => {
  const scene = {
    x: Float32Array.of(-0.25, 0.125),
    y: Float32Array.of(0, 0.125),
    rows: Int32Array.of(7, 3),
    colors: Int32Array.of(0x102030, 0x405060),
    background: 0xfffefd,
  };
  const whole = { width: 100, height: 80, extent: { x: 1, y: 1 }, center: { x: 0, y: 0 }, zoom: 1 };
  const point = { x: 0.125, y: 0.125 };
  const before = toScreen(whole, point);
  const moved = panBy(zoomBy(whole, 8, before), { x: -10, y: 5 });
  const [x, y] = [before.x - 10, before.y + 5];
  const image = { width: 200, height: 160, data: new Uint8ClampedArray(4 * 200 * 160) };
  drawScatter(image, scene, moved);
  const readPixel = (left: number) => {
    const at = 4 * (Math.floor(2 * y) * 200 + Math.floor(2 * left));
    return Buffer.from(image.data.subarray(at, at + 4)).toString('hex');
  };
  assert.equal([readPixel(x), readPixel(x + 8)], ['405060ff', 'fffefdff']);
  const find = (left: number) => findNearestRow(scene, moved, { x: left, y, reach: 12 });
  assert.equal([find(x + 11), find(x + 13)], [3, undefined]);
});

test('map page: a search needs all its words, in any case, and narrows the selected cluster', () => {
  const data = createGrid(5, [
    toColumn(
      'town',
      upTo(25).map((row) => (row % 2 ? 'Köln' : 'Bonn')),
    ),
  ]);
  const selectRows = createRowSelector(data);
  const select = (query: string, code?: number) =>
    selectRows({ query, code, coloring: data.colorings[0] });
  assert.is(select(' '), undefined);
  assert.equal(select('', -1), [2, 7, 12, 17, 22]);
  assert.equal(select('KOLN', -1), [7, 17]);
  assert.equal(select('bonn 24'), [24]);
  assert.equal(select('Paris'), []);
});

const browser = all ? findBrowser() : undefined;
if (browser === undefined) {
  process.stdout.write('SKIPPED the page of a map in a browser: npm run test:all\n');
} else {
  test('in a browser: a map is accessible, shows rows as text, and moves and recolours', () =>
    withFolder((folder) =>
      withBrowser(browser, async (tab) => {
        const file = join(folder, 'map.html');
        const data = createGrid(21, [toColumn('<b>size', upTo(441))]);
        const page = { title: '<i>a', command: 'perpetuum map a', contents: 'texts', data };
        writeFileSync(file, renderMapPage(page));
        const url = pathToFileURL(file).href;
        const tip = 'document.getElementById("tip").textContent';
        const focus = (selector: string) =>
          tab.evaluate(`document.querySelector("${selector}").focus()`);
        const showMiddle = async (text: string) => {
          await focus('canvas');
          await tab.press('Enter');
          assert.match(await tab.evaluate<string>(tip), text);
        };
        for (const [width, dark] of [
          [360, false],
          [1280, true],
        ] as const) {
          await tab.open(url, { width, height: 800, dark });
          await tab.until('document.querySelector("canvas").width !== 300');
          assert.is(await tab.evaluate('document.documentElement.scrollWidth'), width);
          await showMiddle('<img src=x> text 220cluster: none');
          await focus('#legend li:nth-child(2) button');
          await tab.press('Enter');
          await showMiddle('text 221cluster: 1');
          assert.equal(await tab.barriers(), [], `${width} px, dark: ${dark}`);
        }
        assert.equal(await tab.read('#count'), ['210 rows with cluster: 1']);
        await tab.click('Show more rows');
        assert.is((await tab.read('#rows li')).length, 200);
        await tab.fill('Search', 'TEXT 439');
        assert.equal(await tab.read('#rows small'), ['<img src=x> text 439']);
        await focus('#rows button');
        assert.match(await tab.evaluate<string>(tip), 'text 439cluster: 1');
        await showMiddle('text 439');
        await tab.fill('Search', '');
        await focus('select');
        await tab.press('ArrowDown');
        await tab.until('document.querySelector(".ends")?.textContent === "≤ 4≥ 436"');
        await tab.evaluate(`{
          const canvas = document.querySelector('canvas');
          const { x, y, width, height } = canvas.getBoundingClientRect();
          const at = { clientX: x + width / 2, clientY: y + height / 2 };
          canvas.dispatchEvent(new PointerEvent('pointermove', at));
        }`);
        assert.match(await tab.evaluate<string>(tip), '<b>size: 220');
        await focus('canvas');
        for (const key of ['+', '+', 'ArrowLeft']) await tab.press(key);
        await showMiddle('text 219');
        assert.equal([await tab.barriers(), tab.complaints], [[], []]);
        assert.equal(new Set(tab.requests), new Set([url]));
        assert.is(await tab.evaluate('document.querySelectorAll("img, h1 *").length'), 0);
      }),
    ));
}

test.run();
