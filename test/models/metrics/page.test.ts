// The page of an evaluated model in a real browser: it fits any screen, is accessible, and shows the selected
// class.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { computeClassCurves } from '../../../src/models/metrics/curves.ts';
import { renderEvaluationPage } from '../../../src/models/metrics/page/html.ts';
import { findBrowser, withBrowser } from '../../helpers/browser.ts';
import { all } from '../../helpers/long.ts';
import { evaluateAllClasses } from '../../helpers/evaluate-classes.ts';

const classes = ['small', 'medium', 'large'];
const truth = Int32Array.from({ length: 90 }, (_, row) => row % 3);
const probabilities = Float32Array.from({ length: 270 }, (_, at) => {
  const [row, one] = [Math.floor(at / 3), at % 3];
  return one === (row % 7 === 0 ? (row + 1) % 3 : row % 3) ? 0.6 : 0.2;
});
const best = truth.map((label, row) => (row % 7 === 0 ? (label + 1) % 3 : label));

test('the evaluation page has curves for every class, and shows one class at a time', () => {
  const judged = { classes, truth, best, probabilities };
  const report = evaluateAllClasses(judged)!;
  const page = renderEvaluationPage({
    description: 'a',
    report,
    curves: computeClassCurves(judged, report),
  });
  assert.is(page.match(/class="curves"/g)?.length, 3);
  assert.is(page.match(/class="curves"[^>]* hidden/g)?.length, 2);
});

const browser = all ? findBrowser() : undefined;
if (browser === undefined) {
  process.stdout.write('SKIPPED the page of a judged model in a browser: npm run test:all\n');
} else {
  test('in a browser: the page is accessible at any size, and shows the selected class', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'perpetuum-judged-'));
    try {
      const file = join(folder, 'report.html');
      const judged = { classes, truth, best, probabilities };
      const report = evaluateAllClasses(judged)!;
      const curves = computeClassCurves(judged, report);
      writeFileSync(
        file,
        renderEvaluationPage({ description: 'a', command: 'perpetuum b', report, curves }),
      );
      await withBrowser(browser, async (tab) => {
        for (const [width, dark] of [
          [360, false],
          [1280, true],
          [2560, false],
        ] as const) {
          await tab.open(pathToFileURL(file).href, { width, height: 800, dark });
          assert.is(await tab.evaluate('document.documentElement.scrollWidth'), width);
          assert.equal(await tab.barriers(), [], `${width} px, dark: ${dark}`);
        }
        const shown =
          '[...document.querySelectorAll(".curves:not([hidden])")].map((one) => one.id)';
        assert.equal(await tab.evaluate(shown), ['class-0']);
        await tab.evaluate('document.querySelector("select").focus()');
        await tab.press('ArrowDown');
        await tab.until(`${shown}.join() === "class-1"`);
        assert.equal(tab.complaints, []);
      });
    } finally {
      rmSync(folder, { recursive: true, force: true });
    }
  });
}

test.run();
