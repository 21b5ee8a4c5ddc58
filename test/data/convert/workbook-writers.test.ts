// A differential test: drawn tables, which independent programs write as workbooks, read as their CSV does.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { DAY_MS } from '../../../src/base/format-day.ts';
import { upTo } from '../../../src/base/lists.ts';
import { createPrng, type Prng } from '../../../src/base/prng.ts';
import { close, readTable } from '../../../src/index.ts';
import { installFromCondaForge } from '../../helpers/conda-forge.ts';
import { pick } from '../../helpers/drawn-tables.ts';
import { fuzzAsync } from '../../helpers/fuzz.ts';
import { longTest } from '../../helpers/long.ts';
import {
  listPythonWriters,
  npmWriters,
  type SheetCell,
  type WorkbookWriter,
} from '../../helpers/workbook-writers.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-test-'));
test.after(async () => {
  await close();
  rmSync(folder, { recursive: true });
});

type Kind = {
  readonly formats: readonly string[];
  /** A cell, and its text in CSV. */
  readonly draw: (prng: Prng) => readonly [cell: SheetCell, text: string];
};

const spell = (cell: string | number | boolean) => [cell, String(cell)] as const;
const spellDate = (date: Date, length: number) =>
  [date, date.toISOString().slice(0, length).replace('T', ' ')] as const;

/** A day of the 90 years from `year` on. */
const drawDayMs = (prng: Prng, year: number) => Date.UTC(year, 0, 1 + prng.below(90 * 365));

function drawSeconds(prng: Prng, hours: number) {
  const parts = [prng.below(hours), prng.below(60), prng.below(60)];
  const seconds = parts.reduce((sum, part) => 60 * sum + part);
  return [seconds / 86_400, parts.map((part) => String(part).padStart(2, '0')).join(':')] as const;
}

const words = [
  'north',
  'Köln',
  '東京',
  '😀',
  'R&D',
  '<b>',
  '&amp;',
  '"a"',
  "it's",
  'a,b',
  'a\nb',
  '007',
];

const kinds: Readonly<Record<string, Kind>> = {
  count: {
    formats: ['General', '0', '#,##0', '0 "days"', '[Red]0;[Blue]-0', '0\\h'],
    draw: (prng) => spell(prng.below(100_000) - 1000),
  },
  amount: {
    formats: ['General', '0.00', '0%', '0.00E+00', '#,##0.00 [$USD-409]', '_(* #,##0.0_)'],
    draw: (prng) => spell(Number(`${prng.below(2e9) - 1e9}e${prng.below(24) - 20}`)),
  },
  member: { formats: ['General'], draw: (prng) => spell(prng.below(2) === 0) },
  note: {
    formats: ['General', '@'],
    draw: (prng) => spell(`${pick(prng, words)} ${pick(prng, words)}`),
  },
  day: {
    formats: ['yyyy-mm-dd', 'mm-dd-yy', 'd-mmm', 'DD.MM.YYYY;@', '[$-411]ggge"年"m"月"d"日"'],
    draw: (prng) => spellDate(new Date(drawDayMs(prng, 1950)), 10),
  },
  founded: {
    formats: ['yyyy-mm-dd'],
    draw: (prng) => spellDate(new Date(drawDayMs(prng, 1805)), 10),
  },
  created: {
    formats: ['yyyy-mm-dd hh:mm:ss.000', 'm/d/yy h:mm', 'mm:ss.0', 'h:mm'],
    draw: (prng) => spellDate(new Date(drawDayMs(prng, 1950) + prng.below(DAY_MS)), 23),
  },
  opens: { formats: ['h:mm:ss', 'h:mm AM/PM'], draw: (prng) => drawSeconds(prng, 24) },
  worked: { formats: ['[h]:mm:ss', '[mm]:ss', 'mm:ss'], draw: (prng) => drawSeconds(prng, 500) },
};

function drawTable(prng: Prng, allNames: readonly string[]) {
  // The first column is complete, since a spreadsheet does not keep an empty row.
  const names = ['count', ...allNames.filter((name) => name !== 'count' && prng.below(4) > 0)];
  const drawRow = () =>
    names.map((name, i) =>
      i > 0 && prng.below(6) === 0 ? ([null, ''] as const) : kinds[name]!.draw(prng),
    );
  const drawn = upTo(10 + prng.below(20)).map(drawRow);
  const quote = (text: string) => (/[",\n]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text);
  const lines = [names, ...drawn.map((row) => row.map(([, text]) => quote(text)))];
  return {
    names,
    formats: names.map((name) => pick(prng, kinds[name]!.formats)),
    rows: drawn.map((row) => row.map(([cell]) => cell)),
    date1904: prng.below(3) === 0,
    hasInlineStrings: prng.below(2) === 0,
    csv: `${lines.join('\n')}\n`,
  };
}

async function readContents(name: string, contents: string | Uint8Array) {
  writeFileSync(join(folder, name), contents);
  const table = await readTable(join(folder, name), { threads: 1 });
  return { dtypes: table.dtypes, rows: [...table].map((row) => JSON.stringify(row)) };
}

/** Excel has no dates before 1900. These writers count them from 31 December 1899, and all others from the day before. */
const lacksEarlyDates = new Set(['hucre', 'XlsxWriter']);

async function compareWithCsv(name: string, write: WorkbookWriter): Promise<void> {
  const names = Object.keys(kinds).filter(
    (kind) => kind !== 'founded' || !lacksEarlyDates.has(name),
  );
  await fuzzAsync({ seeds: 12, seconds: 5 }, async (seed) => {
    const table = drawTable(createPrng(seed), names);
    const wanted = await readContents('table.csv', table.csv);
    assert.is(wanted.rows.length, table.rows.length);
    assert.equal(await readContents('table.xlsx', await write(table)), wanted, name);
  });
}

for (const [name, write] of Object.entries(npmWriters))
  test(`workbooks by ${name} read as their CSV does`, () => compareWithCsv(name, write));

function findPython(): string | undefined {
  const given = process.env['OPENPYXL_PYTHON'];
  const prefix = join(folder, 'environment');
  if (given !== undefined || !installFromCondaForge(['openpyxl', 'xlsxwriter'], prefix))
    return given;
  return join(prefix, process.platform === 'win32' ? 'python.exe' : 'bin/python');
}

longTest('workbooks by openpyxl and XlsxWriter read as their CSV does', async () => {
  const python = findPython();
  if (python === undefined)
    return void process.stdout.write(
      'SKIPPED openpyxl: set OPENPYXL_PYTHON, or put micromamba on PATH\n',
    );
  for (const [name, write] of Object.entries(listPythonWriters(python, folder)))
    await compareWithCsv(name, write);
});

test.run();
