// The page "drop your table, get a model": its worker without a browser, its zip file, and all of it in Chromium, where
// there is one.
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { readZipArchive } from '../../../src/models/anywhere/page/archive.ts';
import { load, train } from '../../../src/index.ts';
import { renderModelPage } from '../../../src/jobs/apply/model-page.ts';
import { parseCard } from '../../../src/models/store/card.ts';
import type { WorkerMessage, PageData, Task } from '../../../src/apps/tab/page/messages.ts';
import { createZip } from '../../../src/base/zip.ts';
import { createWorkbook } from '../../helpers/archives.ts';
import { findBrowser, withBrowser } from '../../helpers/browser.ts';
import { packageFolder } from '../../helpers/command.ts';
import { createTestPrng } from '../../helpers/lab.ts';
import { all, longTest } from '../../helpers/long.ts';
import { createWebContext } from '../../helpers/web-context.ts';
import { runToCompletion } from '../../../src/base/steps.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-table-page-'));
const path = join(packageFolder, 'build/page/index.html');
const page = readFileSync(path, 'utf8');
const [, island = ''] =
  /<script type="application\/json" id="data">(.*)<\/script>/.exec(page) ?? [];
const { worker, sample } = JSON.parse(island) as PageData;

type Listener = (event: { readonly data: Task }) => void;
let listener: Listener = () => undefined;
let hear: (answer: WorkerMessage) => void = () => undefined;
const context = createWebContext(worker, {
  addEventListener: (_: 'message', own: Listener) => (listener = own),
  postMessage: (answer: WorkerMessage) => hear(answer),
});
test.after(() => {
  context.close();
  rmSync(folder, { recursive: true });
});

/** Gives the worker a task; returns its last answer, with those before it. */
function learn(name: string, table: string | Uint8Array, without: readonly string[] = []) {
  const bytes = typeof table === 'string' ? new TextEncoder().encode(table) : table;
  const before: WorkerMessage[] = [];
  return new Promise<{ last: WorkerMessage; before: readonly WorkerMessage[] }>((resolve) => {
    hear = (answer) => {
      if (answer.kind === 'done' || answer.kind === 'failed') resolve({ last: answer, before });
      else before.push(answer);
    };
    listener({ data: { name, bytes, label: undefined, without, predicts: 'auto' } });
  });
}

const few = `${sample.split('\n').slice(0, 161).join('\n')}\n`;

test('table page: the CSP blocks all requests, and allows one script by hash', () => {
  const [, policy = ''] = /Content-Security-Policy" content="([^"]*)"/.exec(page) ?? [];
  assert.match(policy, /^default-src 'none'; .*connect-src 'none'; base-uri 'none'$/);
  assert.match(policy, /script-src 'sha256-[^']+' 'wasm-unsafe-eval'; worker-src blob:;/);
});

test('table page: the worker trains and describes the same model as `perpetuum train auto`', async () => {
  const { last, before } = await learn('customers.csv', few);
  assert.ok(last.kind === 'done', JSON.stringify(last));
  const { found, guess, about, cardsHtml, files } = last.outcome;
  assert.match(found, /^Accuracy [\d.]+% ±\s[\d.]+ on \d+ rows of the test set$/);
  assert.match(guess, /^baseline [\d.]+% \(always predict "no"\)$/);
  assert.is(about, 'Feature importance for churned = yes');
  assert.match(cardsHtml, '<h3>last_login_days</h3>');
  const [table] = before;
  assert.ok(table?.kind === 'table' && table.table.rows === 160);
  const data = join(folder, 'customers.csv');
  writeFileSync(data, few);
  const own = await train({ model: 'auto', data, consistency: 'bsp' });
  const { card } = parseCard('model.json', files['model.json']);
  const { text: handed, hasRows } = last.outcome.page!;
  assert.is(handed, renderModelPage(card, files['weights.safetensors']));
  assert.is(hasRows, card.model === 'neighbours');
  assert.equal([card.model, card.modelHash], [own.bestModel?.model, own.modelHash]);
  assert.is(last.outcome.selected.name, own.bestModel?.model);
  assert.match(cardsHtml, 'class="steps importance"');
});

longTest('table page: shows the same warnings as the CLI, without mentioning flags', async () => {
  const prng = createTestPrng(5);
  let stock = 500;
  const days = Array.from({ length: 300 }, (_, i) => {
    stock += prng.below(41) - 20;
    return `${new Date(Date.UTC(2021, 0, 1 + i)).toISOString().slice(0, 10)},${stock}.5`;
  });
  const later = await learn('stock.csv', `date,stock\n${days.join('\n')}\n`);
  assert.ok(later.last.kind === 'done', JSON.stringify(later.last));
  const { doubts, isAtBaseline } = later.last.outcome;
  assert.match(
    doubts.join(),
    /^A split by time \("date"\) scores worse .*: MAE .* on future rows\.$/,
  );
  assert.is(isAtBaseline, false);
  const coins = Array.from({ length: 300 }, () => `${prng.below(99)},${'ab'[prng.below(2)]}`);
  const chance = await learn('coins.csv', `age,side\n${coins.join('\n')}\n`);
  assert.ok(chance.last.kind === 'done', JSON.stringify(chance.last));
  assert.match(chance.last.outcome.doubts.join(), 'does not beat the baseline');
  assert.is(chance.last.outcome.isAtBaseline, true);
});

longTest('table page: a column that leaks the label can be left out', async () => {
  const prng = createTestPrng(7);
  const rows = Array.from({ length: 200 }, () => {
    const left = prng.below(3) === 0;
    return `${prng.below(40) + (left ? 20 : 0)},${left ? 0 : 5 + prng.below(90)},${left ? 'yes' : 'no'}`;
  });
  const text = `days,sales_after,left\n${rows.join('\n')}\n`;
  const warningsWithout = async (without: readonly string[]) => {
    const { last } = await learn('customers.csv', text, without);
    assert.ok(last.kind === 'done', JSON.stringify(last));
    return last.outcome.doubts.join();
  };
  assert.match(await warningsWithout([]), /almost perfect.*clear its box/);
  assert.is(await warningsWithout(['1']), '');
});

test('table page: reports unusable data with the same messages as the CLI', async () => {
  const cases: readonly (readonly [string | Uint8Array, RegExp])[] = [
    ['a,b\n1,"x\n', /^bad:2:3: a quoted field begins here and is not closed/],
    ['a,b\n', /^bad:1:1: the file has no rows/],
    ['a,b\n'.repeat(50_002), /^training in a browser supports up to 50000 rows, got 5000\d;/],
    [Uint8Array.of(0x50, 0x4b, 3, 4), /the file is truncated/],
    [new TextEncoder().encode('PAR1\x15\x04'), /^bad is in parquet format, .* export it as CSV/],
    [Uint8Array.from({ length: 99 }, (_, i) => i), /^bad/],
  ];
  for (const [table, words] of cases) {
    const { last } = await learn('bad', table);
    assert.ok(last.kind === 'failed', JSON.stringify(last).slice(0, 200));
    assert.match(last.message, words);
  }
});

const cell = (text: string) =>
  Number.isNaN(Number(text))
    ? `<c t="inlineStr"><is><t>${text}</t></is></c>`
    : `<c><v>${text}</v></c>`;
const lines = [
  'size;place',
  ...Array.from({ length: 12 }, (_, i) => `${40 + 7 * i};${'ab'[i % 2]}`),
];
const sheet = lines.map((line) => `<row>${line.split(';').map(cell).join('')}</row>`).join('');
test('table page: text that is not UTF-8 asks for its encoding', async () => {
  const { last } = await learn('a.csv', Buffer.from('size;place\n1;Köln\n', 'latin1'));
  assert.ok(last.kind === 'failed' && last.isInvalidText);
  assert.match(last.message, /^a.csv:2: /);
});

const tables: Readonly<Record<string, string | Uint8Array>> = {
  'a workbook': createWorkbook({ Sheet: sheet }),
  'UTF-16': new Uint8Array(Buffer.from(`\ufeff${lines.join('\r\n')}`, 'utf16le')),
  JSON: JSON.stringify(
    lines.slice(1).map((line) => ({ size: +line.split(';')[0]!, place: line.split(';')[1] })),
  ),
  'a text with line breaks in quotes': lines.join('\n').replace(';a', ';"a\n"'),
};
for (const [name, table] of Object.entries(tables)) {
  test(`table page: it reads ${name}`, async () => {
    const { before } = await learn(name, table);
    const [first] = before;
    assert.ok(first?.kind === 'table');
    const { rows, columns = [] } = first.table;
    const found = Array.from(columns, (column) => [column.name, column.kind]);
    assert.equal(
      [rows, found],
      [
        12,
        [
          ['size', 'numbers'],
          ['place', 'categories'],
        ],
      ],
    );
  });
}

/** Forty rows whose label is `offset` + 3 a − b. */
function createLines(delimiter: string, offset = 0): string {
  const { below } = createTestPrng(3);
  const cells = Array.from({ length: 40 }, () => [below(900) / 10, below(900) / 10] as const);
  return cells
    .map(([a, b]) => `${[a, b, (offset + 3 * a - b).toFixed(1)].join(delimiter)}\n`)
    .join('');
}

test('table page: the worker returns the rows as the training has read them', async () => {
  const { last } = await learn('a.txt', `Our data\n\nv v y\n${createLines('  ')}7 8 NA\n`);
  assert.ok(last.kind === 'done', JSON.stringify(last));
  const { table, found } = last.outcome;
  const rows = `${createLines(',')}7,8,NA`.split('\n').map((line) => line.split(','));
  assert.equal(JSON.stringify(table), JSON.stringify({ names: ['v', 'v.1', 'y'], rows }));
  // On a slow machine, the time budget leaves only one fold.
  assert.match(found, /on (\d\d rows in cross-validation|8 rows of the test set)$/);
});

test('table page: a zip file has the files of the model', async () => {
  const files = { 'ä/model.json': '{}', 'ä/weights.safetensors': Uint8Array.of(1, 2, 3) };
  const archive = readZipArchive(runToCompletion(createZip(files)));
  assert.equal(archive.names, Object.keys(files));
  const pieces: Uint8Array[] = [];
  for await (const piece of archive.read('ä/weights.safetensors')) pieces.push(piece);
  assert.equal(pieces.map((piece) => [...piece]).flat(), [1, 2, 3]);
});

const browser = all ? findBrowser() : undefined;
if (browser !== undefined) {
  const done =
    "document.querySelector('.quality') && document.getElementById('said').textContent === ''";

  test('table page: a browser trains on the sample, and saves the same model as Node', () =>
    withBrowser(
      browser,
      async ({ open, evaluate, until, press, barriers, requests, complaints }) => {
        await open(pathToFileURL(path).href, { width: 390, height: 800 });
        // By keyboard alone: the field for a file comes first.
        for (const key of ['Tab', 'Tab', 'Enter']) await press(key);
        await until(done);
        const text = await evaluate<string>('document.body.innerText');
        assert.match(text, /Accuracy 80\.0% ±\s4\.2 on 400 rows of the test set/);
        assert.match(text, /Selected model: [a-z-]+, \w+/);
        assert.match(text, /baseline 74\.5% \(always predict "no"\)/);
        assert.equal(await barriers(), []);
        const zip = await evaluate<number[]>(`(async () => {
        let saved;
        const own = URL.createObjectURL;
        URL.createObjectURL = (blob) => own.call(URL, (saved = blob));
        for (const button of document.querySelectorAll('button'))
          if (button.textContent === 'Download the model') button.click();
        return [...new Uint8Array(await saved.arrayBuffer())];
      })()`);
        const archive = readZipArchive(Uint8Array.from(zip));
        for (const name of archive.names) {
          mkdirSync(dirname(join(folder, name)), { recursive: true });
          const pieces: Uint8Array[] = [];
          for await (const piece of archive.read(name)) pieces.push(piece);
          writeFileSync(join(folder, name), Buffer.concat(pieces));
        }
        const data = join(folder, 'customers.csv');
        writeFileSync(data, sample);
        const own = await train({
          model: 'auto',
          data,
          out: join(folder, 'own'),
          consistency: 'bsp',
        });
        const card = readFileSync(join(folder, 'churned/model.json'), 'utf8');
        assert.match(card, own.modelHash);
        const customer = { plan: 'free', months: 2, tickets: 3, last_login_days: 40 };
        assert.is((await load(join(folder, 'churned'))).predictOne(customer), 'yes');
        // The page and its worker.
        assert.equal([complaints, requests.length], [[], 2]);
      },
    ));

  test('table page: handles an invalid table, a change of target, and a switch to regression', () =>
    withBrowser(browser, async ({ open, paste, evaluate, until, barriers, complaints }) => {
      await open(pathToFileURL(path).href, { width: 1200, height: 800, dark: true });
      const text = () => evaluate<string>('document.body.innerText');
      await paste('a,b\n1,"x\n');
      await until("document.querySelector('#said.wrong')");
      const stars = Array.from({ length: 100 }, (_, i) => `${i % 5},${1 + (i % 5)},${i % 7}`);
      await paste(`service,stars,day\n${stars.join('\n')}\n`);
      await until(done);
      assert.match(await text(), 'Feature importance for day');
      await evaluate(`(() => {
        const select = document.getElementById('label');
        select.value = '1';
        select.dispatchEvent(new Event('change'));
      })()`);
      await until(done);
      assert.match(await text(), /Accuracy [\d.]+%/);
      await evaluate("document.querySelector('.selected button').click()");
      await until(done);
      assert.match(await text(), /MAE [\d.e-]+ ±\s[\d.e-]+ on /);
      assert.equal([await barriers(), complaints], [[], []]);
    }));

  const predicted = `${done} && /^\\w+ .*\\(/.test(document.querySelector('.why')?.textContent)`;
  const size = { width: 1200, height: 800 };
  function write(name: string, text: string): string {
    writeFileSync(join(folder, name), text);
    return join(folder, name);
  }

  test('table page: a browser predicts every table that it trains on, with all digits', () =>
    withBrowser(browser, async (tab) => {
      await tab.open(pathToFileURL(path).href, size);
      const texts = [
        `v,v,y\n${createLines(',')}`,
        `x,,y\n${createLines(',')}`,
        `a b y\n${createLines(' ')}`,
        createLines(','),
        `a,b,y\n${createLines(',', 5e7)}`,
      ];
      for (const [i, text] of texts.entries()) {
        const file = write(`${i}.csv`, text);
        for (const input of ['#file', '#rows']) {
          await tab.choose(input, file);
          const sign = input === '#file' ? `${i}.csv: 40 rows` : `Predictions for ${i}.csv`;
          await tab.until(`document.body.innerText.includes('${sign}') && ${predicted}`);
          const [said, actual] = [
            await tab.read('td.said'),
            await tab.read('td.why ~ :last-child'),
          ];
          assert.is(said.length, 10);
          assert.ok(
            said.every((x, row) => Math.abs(+x - +actual[row]!) < 3),
            `${said.join()} ${actual.join()}`,
          );
        }
        assert.not.match((await tab.read('main')).join(), /--[a-z]|40 rows of the test set/);
      }
      assert.equal(tab.complaints, []);
    }));

  test('table page: a browser shows only the model that was asked for', () =>
    withBrowser(browser, async (tab) => {
      await tab.open(pathToFileURL(path).href, size);
      await tab.choose('#file', write('a.csv', 'a,b\n1,"x\n'));
      await tab.until("document.querySelector('#said.wrong')");
      await tab.choose('#file', write('a.csv', few));
      await tab.until(`document.body.innerText.includes('a.csv: 160 rows') && ${done}`);
      // The target changes while the rows are being predicted, and two features before any worker answers.
      await tab.evaluate(`new Promise((resolve) => {
        const observer = new MutationObserver(() => {
          if (!document.querySelector('.quality')) return;
          observer.disconnect();
          Object.assign(label, { value: '2' }).dispatchEvent(new Event('change'));
          resolve();
        });
        observer.observe(result, { childList: true });
        for (const id of ['feature-1', 'feature-3']) document.getElementById(id).click();
      })`);
      await tab.until(predicted);
      assert.equal(await tab.read('.fields label'), ['last_login_days', 'churned']);
      assert.match((await tab.read('#result thead')).join(), 'months (predicted)');
      const unticked =
        "[...document.querySelectorAll('[type=checkbox]:not(:checked)')].map(({ id }) => id)";
      assert.equal(await tab.evaluate(unticked), ['feature-1', 'feature-3']);
      assert.equal(tab.complaints, []);
    }));

  test('table page: a browser predicts typed and pasted rows, and trains again only if asked', () =>
    withBrowser(browser, async (tab) => {
      await tab.open(pathToFileURL(path).href, size);
      await tab.paste(`a,b,y\n${createLines(',')}`);
      await tab.until(predicted);
      await tab.fill('a', '10');
      await tab.fill('b', '5');
      await tab.press('Enter');
      const [answer = ''] = await tab.read('.answer');
      assert.ok(Math.abs(Number(answer.slice('y: '.length)) - 25) < 3, answer);
      await tab.paste('b\ta\n5\t10\n');
      await tab.until("document.querySelector('.summary').textContent.startsWith('1 row,')");
      assert.equal([`y: ${(await tab.read('td.said')).join()}`], await tab.read('.answer'));
      await tab.paste(`c,d,z\n${createLines(',')}`);
      await tab.until("document.querySelector('.summary.wrong')");
      assert.match(
        (await tab.read('#result')).join(),
        /importance for y.*lacks the columns "a", "b"/s,
      );
      assert.equal(await tab.barriers(), []);
      await tab.click('Train a new model on this table');
      await tab.until("document.body.innerText.includes('Feature importance for z')");
      assert.equal(tab.complaints, []);
    }));
}

test.run();
