// The standalone prediction page (`perpetuum predict MODELDIR --page FILE`): input formats,
// predictions, and browser tests.
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { gzipSync } from 'node:zlib';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { isInvalidText } from '../../../src/base/text-decoder.ts';
import { openPageModel } from '../../../src/models/anywhere/page/model.ts';
import { findTable } from '../../../src/models/anywhere/page/table.ts';
import {
  predictionHeaders,
  formatPredictionsCsv,
  findLateDates,
  predictRow,
  toRowObject,
  findUnknownCategories,
} from '../../../src/models/anywhere/page/predictions.ts';
import { readLines } from '../../../src/models/anywhere/page/read-table.ts';
import type { Schema } from '../../../src/engine/dataset/schema.ts';
import type { Explanation } from '../../../src/models/explain/explanation.ts';
import { formatContribution } from '../../../src/models/explain/format.ts';
import { createWorkbook } from '../../helpers/archives.ts';
import { findBrowser, withBrowser } from '../../helpers/browser.ts';
import { packageFolder, perpetuum } from '../../helpers/command.ts';
import { all } from '../../helpers/long.ts';
import { answerTo } from '../../helpers/transcript.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-page-'));
test.before(async () => {
  process.chdir(folder);
  cpSync(join(packageFolder, 'examples/data/customers.csv'), 'customers.csv');
  await answerTo('$ perpetuum train logistic customers.csv --label churned --out churn');
});
test.after(() => {
  // Windows removes no folder that a process is in.
  process.chdir(packageFolder);
  rmSync(folder, { recursive: true });
});

/** The schema of a table of these columns; the last is the label. */
function createSchema(headings: readonly string[], named = true): Schema {
  const all = headings.map((heading, at) => {
    const name = heading && headings.indexOf(heading) < at ? `${heading}.1` : heading;
    return { kind: 'number', name, heading, at, to: at } as const;
  });
  const [features, label] = [all.slice(0, -1), all[all.length - 1]!];
  return { named, fields: all.length, features, label, leftOut: [], decimal: '.', dayFirst: false };
}

const columns = ['plan', 'months'];
const plans = createSchema([...columns, 'churned']);
const readTable = async (text: string, schema: Schema) =>
  findTable(await readLines({ name: 'table', bytes: toBytes(text) }, schema), schema);

test('page: parses cells with quotes, delimiters and line breaks', async () => {
  const { rows } = await readTable('plan,months\r\na,"b ""c"", d"\r\n"1\n2",\r\n\n3,4', plans);
  assert.equal(rows, [
    ['a', 'b "c", d'],
    ['1 2', ''],
    ['3', '4'],
  ]);
  assert.match(await readTable('plan;months\na;"no end', plans).catch(String), 'is not closed');
});

test('page: columns get the names that they had in training', async () => {
  const cases = [
    ['v,v,y', 'v,v\n1,2\n', 'v,v.1'],
    ['v,v,y', 'v,v.1,y\n1,2,3\n', 'v,v.1,y'],
    ['x,,,y', 'y,x,,\n1,2,3,4\n', 'y,x,column 1,column 2'],
    ['a,b,y', 'a  b\n1  2\n3 4\n', 'a,b'],
    ['a,b,y', '"a" "b"\n"1" 5.5 6\n"2" 7.5 8\n', ',a,b'],
    [',,', '1,2\n3,4\n', 'column 0,column 1'],
  ] as const;
  for (const [header, text, names] of cases) {
    const table = await readTable(text, createSchema(header.split(','), header !== ',,'));
    assert.equal([table.names.join(), table.rows[0]!.length], [names, table.names.length], text);
  }
});

const toBytes = (text: string, encoding: BufferEncoding = 'utf8') =>
  new Uint8Array(Buffer.from(text, encoding));
const cell = (text: string) => `<c t="inlineStr"><is><t>${text}</t></is></c>`;
const files: Readonly<Record<string, Uint8Array>> = {
  'a text that begins like a workbook': toBytes('PK 7\n\nplan;months\nfrée;2\n'),
  'semicolons, with a title': toBytes('Our customers\n\nplan;months\nfrée;2\n'),
  'UTF-16 with tabs': toBytes('\ufeffplan\tmonths\nfrée\t2\n', 'utf16le'),
  'UTF-16, big-endian': toBytes('\ufeffplan\tmonths\nfrée\t2\n', 'utf16le').map(
    (_, at, all) => all[at ^ 1]!,
  ),
  'Macintosh format': toBytes('plan,months\rfrée,2\r'),
  'different case and punctuation': toBytes('PLAN,Months \nfrée,2\n'),
  JSON: toBytes('[{"plan": "frée", "months": 2}]'),
  gzip: gzipSync('plan,months\nfrée,2\n'),
  'JSON lines': toBytes('{"plan": "frée", "months": 2}\n'),
  'a web service response': toBytes('{"count": 1, "rows": [{"plan": "frée", "months": 2}]}'),
  'a workbook': createWorkbook({
    Sheet: [
      `<row>${cell('plan')}${cell('months')}</row>`,
      `<row>${cell('frée')}<c><v>2</v></c></row>`,
    ].join(''),
  }),
};
for (const [name, bytes] of Object.entries(files)) {
  test(`page: reads a table (${name})`, async () => {
    const table = findTable(await readLines({ name: 'table', bytes }, plans), plans);
    assert.equal(table, { names: columns, rows: [['frée', '2']] });
  });
}

test('page: a code page is read only when it is chosen', async () => {
  const file = { name: 'table', bytes: gzipSync(toBytes('plan,months\r\nfrée,2\r\n', 'latin1')) };
  const error: unknown = await readLines(file, plans).catch((thrown) => thrown);
  assert.ok(isInvalidText(error));
  assert.match(String(error), 'table:2: this line is not valid UTF-8');
  const lines = await readLines({ ...file, encoding: 'windows-1251' }, plans);
  assert.equal(lines[1], ['frйe', '2']);
});

test('page: skips a totals row at the end of a table', () => {
  const rows = Array.from({ length: 5 }, (_, i) => ['free', `${i + 1}`]);
  const lines = [columns, ...rows, ['Summe', '15']];
  assert.equal(findTable(lines, plans).rows, rows);
});

test('page: a table that lacks a column is refused', () => {
  const wrong = () => findTable([['plan', 'age']], plans);
  assert.throws(wrong, /lacks the column "months"\. It has "plan", "age"/);
});

test('page: categories that the model does not know are reported', () => {
  const { facts } = JSON.parse(readFileSync('churn/model.json', 'utf8')) as {
    facts: { schema: Schema };
  };
  const rows = ['free', 'FREE', 'FREE', '', 'gold'].map((plan) => [plan]);
  assert.equal(findUnknownCategories({ names: ['plan'], rows }, facts.schema), [
    { column: 'plan', cell: 'FREE', rows: 2 },
    { column: 'plan', cell: 'gold', rows: 1 },
  ]);
});

test('page: reports dates beyond the training range', () => {
  const feature = { kind: 'date', name: 'last order', at: 0, to: 0, last: 20_361 } as const;
  const facts = { named: true, fields: 1, features: [feature], leftOut: [], label: null } as const;
  const schema = { ...facts, decimal: ',', dayFirst: true } as const;
  const late = (cell: string) =>
    findLateDates({ names: ['last order'], rows: [[''], [cell]] }, schema);
  assert.equal(late('30.09.2025'), []);
  assert.equal(late('01.10.2025'), [{ column: 'last order', last: '2025-09-30' }]);
});

test('page: produces predictions and a spreadsheet download', () => {
  const card = JSON.parse(readFileSync('churn/model.json', 'utf8')) as never;
  const asked = openPageModel(card, readFileSync('churn/weights.safetensors'));
  const { model } = asked;
  const table = {
    names: ['=id', 'plan', 'months', 'tickets', 'last_login_days'],
    rows: [['=1+1', 'free', '2', '3', '40']],
  };
  const row = toRowObject(table, table.rows[0]!);
  const said = predictRow(asked, row);
  assert.is(said.text, 'yes');
  const headers = predictionHeaders(table, asked, 'churned');
  const how = { headers, order: [0], decimal: ['.', '.'] } as const;
  const [head, line] = formatPredictionsCsv(table, [said], how).split('\r\n');
  assert.is(head, "'=id,plan,months,tickets,last_login_days,churned,chance of yes");
  assert.match(line ?? '', /^'=1\+1,free,2,3,40,yes,0\.\d+$/);
  const cells = {
    names: ['plz', 'price', 'from', 'note'],
    rows: [['01067', '2.5', '1.2.24', 'a;b']],
  };
  const german = formatPredictionsCsv(cells, [said], { ...how, decimal: ['.', ','] }).split('\r\n');
  assert.match(german[1]!, /^01067;2,5;1\.2\.24;"a;b";yes;0,\d+$/);
  assert.is(predictRow(asked, { plan: 'free' }).isError, true);
  // The chance is that of the class that one asks about, whatever is predicted.
  const loyal = { ...row, months: '50', last_login_days: '1', tickets: '0' };
  assert.is(predictRow(asked, loyal).text, 'no');
  assert.is(predictRow(asked, loyal).probability, model.predictProba(loyal)[1]);
  assert.is(
    predictRow({ ...asked, positiveClass: -1 }, loyal).probability,
    model.predictProba(loyal)[0],
  );
  const known = { ...table, names: [...table.names, 'churned'] };
  assert.equal(predictionHeaders(known, asked, 'churned'), [
    'churned (predicted)',
    'chance of yes',
  ]);
});

test('page: saves interval bounds next to the prediction', async () => {
  await answerTo('$ perpetuum train lasso customers.csv --label months --interval 90 --out stay');
  const card = JSON.parse(readFileSync('stay/model.json', 'utf8')) as never;
  const asked = openPageModel(card, readFileSync('stay/weights.safetensors'));
  const table = {
    names: ['plan', 'tickets', 'last_login_days', 'churned'],
    rows: [['free', '3', '40', 'yes']],
  };
  const said = predictRow(asked, toRowObject(table, table.rows[0]!));
  const how = {
    headers: predictionHeaders(table, asked, 'months'),
    order: [0],
    decimal: ['.', '.'],
  } as const;
  const [head = '', line = ''] = formatPredictionsCsv(table, [said], how).split('\r\n');
  assert.match(head, /,months,months low,months high$/);
  const [value = 0, low = 0, high = 0] = line.replaceAll("'", '').split(',').slice(-3).map(Number);
  assert.ok(low < value && value < high, line);
});

test('predict warns if a spreadsheet would misread its output file', async () => {
  const lines = Array.from({ length: 20 }, (_, i) => `${i},5;${2 * i},25`);
  writeFileSync('german.csv', `size;price\n${lines.join('\n')}\n`);
  await answerTo('$ perpetuum train lasso german.csv --out german');
  const warningFor = async (line: string) =>
    (await perpetuum(['predict', ...line.split(' ')], folder)).err;
  assert.match(await warningFor('german german.csv --as csv --out all.csv'), 'with semicolons');
  assert.match(
    await warningFor('churn customers.csv --out all.xlsx'),
    'plain text, not a workbook',
  );
  assert.not.match(await warningFor('churn customers.csv --as csv --out all.csv'), 'will have');
});

test('page: a model that embeds training rows requires --yes', async () => {
  await answerTo('$ perpetuum train neighbours customers.csv --label churned --out near');
  const { code, err } = await perpetuum([
    'predict',
    join(folder, 'near'),
    '--page',
    join(folder, 'near.html'),
  ]);
  assert.is(code, 2);
  assert.match(err, /contains training rows/);
  await answerTo('$ perpetuum predict near --page near.html --yes');
  assert.match(readFileSync('near.html', 'utf8'), 'This file contains rows of the training set');
});

test('page: reveals no details of the local machine', async () => {
  await answerTo('$ perpetuum predict churn --page churn.html');
  const page = readFileSync('churn.html', 'utf8');
  assert.not.match(page, 'customers.csv');
  assert.match(page, "default-src 'none'");
});

const browser = all ? findBrowser() : undefined;
if (browser !== undefined) {
  test('page: a browser predicts pasted cells without network requests', async () => {
    await answerTo('$ perpetuum predict churn --page churn.html');
    await withBrowser(
      browser,
      async ({ open: show, paste, evaluate, until, barriers, requests, complaints }) => {
        await show(pathToFileURL(join(folder, 'churn.html')).href, { width: 390, height: 800 });
        await paste('plan\tmonths\ttickets\tlast_login_days\nfree\t2\t3\t40\npro\t50\t0\t1');
        await until("document.querySelectorAll('tbody tr').length === 2");
        assert.match(
          await evaluate<string>("document.querySelector('.summary').textContent"),
          /^2 rows: 1 /,
        );
        const plans = () =>
          evaluate<string[]>(
            `[...document.querySelectorAll('tbody tr')].map((row) => row.cells[4].textContent)`,
          );
        const press = (name: string) =>
          evaluate(
            `[...document.querySelectorAll('th button')].find((one) => one.textContent === '${name}').click()`,
          );
        assert.equal(await plans(), ['free', 'pro'], 'the likeliest to leave is first');
        await press('months');
        assert.equal(await plans(), ['pro', 'free'], 'the largest number is first');
        await press('plan');
        assert.equal(await plans(), ['free', 'pro'], 'texts begin with A');
        await press('plan');
        assert.equal(await plans(), ['pro', 'free']);
        assert.equal(await barriers(), []);
        assert.equal([complaints, requests.length], [[], 1]);
      },
    );
  });

  test('page: a browser predicts a typed row, with the reasons of explain', async () => {
    const diamonds = readFileSync(join(packageFolder, 'examples/data/diamonds.csv'), 'utf8');
    writeFileSync('diamonds.csv', `${diamonds.split('\n', 600).join('\n')}\n`);
    await answerTo('$ perpetuum train boosting diamonds.csv --max-iter 30 --out price');
    await answerTo('$ perpetuum predict price --page price.html');
    const explained = await answerTo('$ perpetuum explain price diamonds.csv --row 1 --json');
    const { row } = JSON.parse(explained.split('\n').at(-1) ?? '') as Explanation;
    await withBrowser(browser, async (tab) => {
      await tab.open(pathToFileURL(join(folder, 'price.html')).href, { width: 390, height: 800 });
      const [names = [], cells = []] = diamonds.split('\n', 2).map((line) => line.split(','));
      for (const [i, name] of names.slice(0, -1).entries()) await tab.fill(name, cells[i]!);
      await tab.click('Predict');
      await tab.until("document.querySelectorAll('.reasons li').length > 1");
      const [, reason = ''] = await tab.read('.reasons li');
      const { value } = row!.shapValues[0]!;
      assert.ok(value < 0, 'a small diamond is cheap');
      assert.is(reason, `carat 0.41 (${formatContribution('number', value)})`);
      const [answer = ''] = await tab.read('.answer');
      await tab.choose('#file', join(folder, 'diamonds.csv'));
      await tab.until("document.querySelector('.why')?.textContent.startsWith('carat')");
      assert.is(answer, `price: ${(await tab.read('td.said'))[0]}`);
      await tab.fill('carat', 'big');
      assert.equal(await tab.read('.one-row .wrong'), [
        'carat must be a number, or empty, got "big"',
      ]);
      assert.equal([await tab.barriers(), tab.complaints], [[], []]);
    });
  });
}

test.run();
