// The order of the rows on a prediction page, without a browser.
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { runInNewContext } from 'node:vm';
import { build } from 'esbuild';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { packageFolder } from '../../helpers/command.ts';

// The page's code needs the types of the DOM, which the tests lack.
const { outputFiles } = await build({
  entryPoints: [join(packageFolder, 'src/models/anywhere/page/view.ts')],
  bundle: true,
  globalName: 'page',
  write: false,
});

/** The row numbers in the order in which the page renders them. */
async function renderRowNumbers(positiveClass: number): Promise<unknown[]> {
  const rendered: unknown[] = [];
  const ignore = () => undefined;
  const createElement = (tag: string) => {
    const append = (text: unknown) =>
      tag === 'th' && Number(text) > 0 && rendered.push(Number(text));
    return new Proxy<Record<string | symbol, unknown>>(
      { append, isConnected: true, rows: [], firstElementChild: undefined },
      { get: (known, key) => (key in known ? known[key] : ignore) },
    );
  };
  const model = {
    classes: ['stays', 'leaves'],
    predict: () => 'stays',
    predictProba: ({ p }: { p: string }) => [1 - Number(p), Number(p)],
  };
  const schema = { features: [], leftOut: [], decimal: '.' };
  const view = { model, positiveClass, facts: { schema }, label: 'y', columns: ['p'], pageSize: 9 };
  const table = { names: ['p'], rows: [['0.3'], ['0.05'], ['0.4'], ['0.2']] };
  const args = [view, table];
  const globals = { document: { createElement }, performance, setTimeout, TextEncoder, args };
  runInNewContext(`${outputFiles[0]!.text}; page.renderPredictions(...args)`, globals);
  for (let turn = 0; turn < 100 && rendered.length === 0; turn++) await sleep();
  return rendered;
}

test('page: rows are sorted by the probability of the positive class, if there is one', async () => {
  assert.equal(await renderRowNumbers(1), [3, 1, 4, 2]);
  assert.equal(await renderRowNumbers(0), [2, 4, 1, 3]);
  assert.equal(await renderRowNumbers(-1), [1, 2, 3, 4]);
});

test.run();
