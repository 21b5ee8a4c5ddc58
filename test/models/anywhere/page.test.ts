// The standalone prediction page (`perpetuum predict MODELDIR --page FILE`): input formats,
// explanations, and browser tests.
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { gzipSync } from 'node:zlib';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { isInvalidText } from '../../../src/base/text-decoder.ts';
import { openAny } from '../../../src/models/anywhere/all-models.ts';
import {
  predictionHeaders,
  formatPredictionsCsv,
  findLateDates,
  predictRow,
  findTopEffects,
  toRowObject,
  findTable,
  findUnknownCategories,
} from '../../../src/models/anywhere/page/predictions.ts';
import { parseDelimited, readLines } from '../../../src/models/anywhere/page/read-table.ts';
import type { Schema } from '../../../src/engine/dataset/schema.ts';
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

test('page: parses cells with quotes, delimiters and line breaks', () => {
  assert.equal(parseDelimited('a,"b ""c"", d"\r\n"1\n2",\r\n\n3,4', ','), [
    ['a', 'b "c", d'],
    ['1\n2', ''],
    ['3', '4'],
  ]);
  assert.equal(parseDelimited('a;"no end', ';'), [['a', 'no end']]);
});

const columns = ['plan', 'months'];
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
    const table = findTable(await readLines({ name: 'table', bytes }, new Set(columns)), columns);
    assert.equal(table, { names: columns, rows: [['frée', '2']] });
  });
}

test('page: a code page is read only when it is chosen', async () => {
  const file = { name: 'table', bytes: gzipSync(toBytes('plan,months\r\nfrée,2\r\n', 'latin1')) };
  const error: unknown = await readLines(file, new Set(columns)).catch((thrown) => thrown);
  assert.ok(isInvalidText(error));
  assert.match(String(error), 'table:2: this line is not valid UTF-8');
  const lines = await readLines({ ...file, encoding: 'windows-1251' }, new Set(columns));
  assert.equal(lines[1], ['frйe', '2']);
});

test('page: skips a totals row at the end of a table', () => {
  const rows = Array.from({ length: 5 }, (_, i) => ['free', `${i + 1}`]);
  const lines = [columns, ...rows, ['Summe', '15']];
  assert.equal(findTable(lines, columns).rows, rows);
});

test('page: a table that lacks a column is refused', () => {
  const wrong = () => findTable([['plan', 'age']], columns);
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

test('page: produces predictions, explanations and a spreadsheet download', () => {
  const card = JSON.parse(readFileSync('churn/model.json', 'utf8')) as object;
  const model = openAny(card, readFileSync('churn/weights.safetensors'));
  const table = {
    names: ['=id', 'plan', 'months', 'tickets', 'last_login_days'],
    rows: [['=1+1', 'free', '2', '3', '40']],
  };
  const row = toRowObject(table, table.rows[0]!);
  const asked = { model, positiveClass: 1 };
  const said = predictRow(asked, row);
  assert.is(said.text, 'yes');
  const [first] = findTopEffects(asked, row, table.names);
  assert.is(first?.column, 'last_login_days');
  const without = model.predictProba({ ...row, last_login_days: null })[1]!;
  assert.ok(Math.abs(first!.effect - (said.probability! - without)) < 1e-9);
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
    predictRow({ model, positiveClass: -1 }, loyal).probability,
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
  const card = JSON.parse(readFileSync('stay/model.json', 'utf8')) as object;
  const asked = {
    model: openAny(card, readFileSync('stay/weights.safetensors')),
    positiveClass: -1,
  };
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
    writeFileSync('rows.txt', '');
    await withBrowser(
      browser,
      async ({ open: show, evaluate, until, barriers, requests, complaints }) => {
        await show(pathToFileURL(join(folder, 'churn.html')).href, { width: 390, height: 800 });
        const rows =
          'plan\\tmonths\\ttickets\\tlast_login_days\\nfree\\t2\\t3\\t40\\npro\\t50\\t0\\t1';
        await evaluate(`(() => {
        const clipboardData = new DataTransfer();
        clipboardData.setData('text', '${rows}');
        document.dispatchEvent(new ClipboardEvent('paste', { clipboardData }));
      })()`);
        await until("document.querySelectorAll('tbody tr').length === 2");
        assert.match(
          await evaluate<string>("document.getElementById('said').textContent"),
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
}

test.run();
