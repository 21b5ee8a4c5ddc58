// A row that the model cannot read costs only its own prediction: in every output format, and on several hosts.
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { limits } from '../../src/base/limits.ts';
import { close, readTable } from '../../src/index.ts';
import { runCommandHere } from '../helpers/command-in-process.ts';
import { perpetuum } from '../helpers/command.ts';
import { formatEvents, readParts, toArguments } from '../helpers/part-folders.ts';

const folder = mkdtempSync(join(tmpdir(), 'invalid-rows-'));
const run = (line: string) => runCommandHere(toArguments(line));

/** The events with a word in place of the age, in these rows. */
const spoil = (csv: string, rows: readonly number[]) =>
  csv
    .split('\n')
    .map((line, i) => (rows.includes(i - 1) ? line.replace(/,\d+/, ',TBD') : line))
    .join('\n');

const [count, invalid] = [3000, [0, 1, 1499, 1500, 2999]];

test.before(async () => {
  process.chdir(folder);
  writeFileSync('clean.csv', formatEvents(0, count));
  writeFileSync('dirty.csv', spoil(formatEvents(0, count), invalid));
  assert.is((await run('train logistic clean.csv --C 1 --out model')).code, 0);
});

test.after(async () => {
  await close();
  process.chdir(tmpdir());
  rmSync(folder, { recursive: true });
});

/** The output for clean.csv, with `blank` applied to the lines of the invalid rows. */
async function expectLines(options: string, blank: (line: string) => string) {
  const lines = (await run(`predict model clean.csv ${options}`.trim())).out.split('\n');
  const first = lines.length - 1 - count;
  return lines.map((line, i) => (invalid.includes(i - first) ? blank(line) : line)).join('\n');
}

const blankCsv = (line: string) => line.replace(/,[^,]*/g, ',');

test('an invalid row keeps its line and its ID in every text format', async () => {
  const formats: Record<string, (line: string) => string> = {
    '': () => '',
    '--probabilities': () => '\t\t',
    '--as csv --keep event_id': blankCsv,
    '--as jsonl --keep event_id': (line) => line.replace(/"(label|no|yes)":[^,}]+/g, '"$1":null'),
  };
  for (const [options, blank] of Object.entries(formats)) {
    const { code, out, err } = await run(`predict model dirty.csv ${options}`.trim());
    assert.is(code, 3);
    assert.is(out, await expectLines(options, blank), options);
    assert.match(err, 'ERR_DATA 5 of 3000 rows have no prediction');
    assert.equal(
      err.match(/(?<=dirty.csv:)\d+/g)?.map(Number),
      invalid.map((row) => row + 2),
    );
    assert.not.match(err, 'treated as missing');
  }
});

test('an invalid row has nulls in Parquet and Arrow', async () => {
  for (const format of ['parquet', 'arrow']) {
    const read = async (name: string) => {
      await run(`predict model ${name}.csv --keep event_id --out ${name}.${format}`);
      return (await readTable(`${name}.${format}`)).toArray();
    };
    const expected = (await read('clean')).map((row, i) =>
      invalid.includes(i) ? { ...row, label: null, no: null, yes: null } : row,
    );
    assert.equal(await read('dirty'), expected);
  }
});

test('the report is bounded, and --json has it without the cells', async () => {
  const rows = Array.from({ length: limits.rowErrorsListed + 1 }, (_, i) => 2 * i);
  writeFileSync('many.csv', spoil(formatEvents(0, 100), rows));
  const { out, err } = await run('predict model many.csv --out many.txt --json');
  assert.is(err.match(/many.csv:\d+:/g)?.length, limits.rowErrorsListed);
  assert.match(err, 'and 1 more');
  const { invalidRows, exitCode } = JSON.parse(out);
  assert.equal(
    [invalidRows.count, invalidRows.errors.length, exitCode],
    [rows.length, limits.rowErrorsListed, 3],
  );
  assert.not.match(out, 'TBD');
});

test('a file without a valid row is an error, and leaves no output', async () => {
  writeFileSync('bad.csv', spoil(formatEvents(0, 2), [0, 1]));
  for (const out of ['bad.txt', 'bad/']) {
    const { code, err } = await run(`predict model bad.csv --out ${out}`);
    assert.is(code, 3);
    assert.match(err, 'bad.csv:2:1: column "age" must be a number');
    assert.not.ok(existsSync('bad.txt') || existsSync('bad/_SUCCESS'));
  }
});

test('several hosts write and report the same rows, from one file or from parts', async () => {
  const [header, ...lines] = readFileSync('dirty.csv', 'utf8').split(/(?<=\n)/);
  mkdirSync('parts');
  for (const part of [0, 1, 2])
    writeFileSync(
      `parts/part-${part}.csv`,
      header! + lines.slice(1000 * part, 1000 * part + 1000).join(''),
    );
  const options = '--as csv --keep event_id';
  const expected = (await expectLines(options, blankCsv)).split('\n').sort();
  for (const [i, input] of ['dirty.csv', 'parts'].entries()) {
    const line = `predict model ${input} ${options} --out out-${i}/`;
    const { code, err } = await perpetuum(toArguments(line, 2), folder);
    assert.is(code, 3, err);
    assert.equal(readParts(`out-${i}`).split('\n').sort(), expected);
    assert.match(err, '5 of 3000 rows have no prediction');
    assert.is(err.match(/must be a number/g)?.length, invalid.length);
  }
});

test.run();
