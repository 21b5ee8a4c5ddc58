// Drawn tables, whose true cells are known, lose no row and no value in readTable, train and predict --keep, in any
// format and on one to three hosts. The files of a failed draw are left in place.
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { inspect, isDeepStrictEqual } from 'node:util';
import { tableFromIPC } from '@uwdata/flechette';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { readTable } from '../../src/apps/api/tables/read-table.ts';
import { upTo } from '../../src/base/lists.ts';
import { createPrng, type Prng } from '../../src/base/prng.ts';
import {
  addKeptColumns,
  computeFee,
  drawTable,
  pick,
  type Cell,
  type Column,
} from '../helpers/drawn-tables.ts';
import { spellCell, writeTable, type Format } from '../helpers/drawn-files.ts';
import { fuzzAsync } from '../helpers/fuzz.ts';
import { runInProcess } from '../helpers/jobs-in-process.ts';

type Draw = {
  readonly table: readonly Column[];
  readonly format: Format;
  readonly path: string;
  readonly folder: string;
  readonly hosts: number;
  readonly seed: number;
};

/** The random numbers of the writer: the files to train on and to predict have the same format. */
const FILE_STREAM = 9;

const isText = (format: Format) => format === 'csv' || format === 'xlsx';
const findCells = ({ table }: Draw, wanted: string) =>
  table.find(({ name }) => name === wanted)!.cells;
/** JSON that omits its nulls has no trace of an empty column. */
const listFilled = ({ table }: Draw) =>
  table.filter(({ cells }) => cells.some((cell) => cell !== null));

/** In text, a line break is read as a space, padding may be trimmed, and an empty string may be missing. */
function listSpellings(text: string): Cell[] {
  const line = text.replaceAll('\n', ' ');
  return [line, line.trim() || null];
}

/** Text declares no types, so a string may also be read as the number, date or missing value that it spells. */
function listInferredValues(text: string): unknown[] {
  if (/^(NA|N\/A|null)$/i.test(text)) return [null];
  if (/^\d{16,}$/.test(text)) return [BigInt(text)];
  if (/^[1-9]\d*(\.\d+|e\d)?$/i.test(text)) return [Number(text)];
  return /^\d+\/\d+\/\d+$/.test(text) ? [new Date(`${text} UTC`)] : [];
}

function assertSame(actual: unknown, expected: unknown, what: string) {
  assertAllowed(actual, [expected], what);
}

function assertAllowed(actual: unknown, allowed: readonly unknown[], what: string) {
  if (allowed.some((value) => isDeepStrictEqual(value, actual))) return;
  throw new Error(`${what}: expected ${inspect(allowed[0])}, got ${inspect(actual)}`);
}

async function checkReadTable(draw: Draw, prng: Prng) {
  const { format, path } = draw;
  const strings = listFilled(draw).filter(({ type }) => type === 'string');
  const isDeclared = isText(format) && prng.below(2) === 0;
  const read = await readTable(path, {
    threads: 1,
    ...(isDeclared && { stringColumns: strings.map(({ name }) => name) }),
  });
  const listAllowed = (cell: Cell) => {
    if (format === 'json' && cell instanceof Date) return [cell.toISOString()];
    if (!isText(format) || typeof cell !== 'string') return [cell];
    return [...listSpellings(cell), ...(isDeclared ? [] : listInferredValues(cell))];
  };
  assertSame(read.shape[0], findCells(draw, 'id').length, 'rows');
  for (const { name, cells } of listFilled(draw)) {
    const values = read.column(name);
    cells.forEach((cell, row) => assertAllowed(values[row], listAllowed(cell), `${name}[${row}]`));
  }
}

async function checkTrain(draw: Draw, prng: Prng) {
  const { path, folder, hosts } = draw;
  const features = pick(prng, [[], ['--drop', 'id'], ['--columns', 'weight']]);
  const options = ['--label', 'fee', '--alpha', '0.5', '--out', join(folder, 'model')];
  const { done } = await runInProcess(['train', 'lasso', path, ...options, ...features], hosts);
  assert.ok(done.command === 'train');
  const used = findCells(draw, 'fee').filter((fee) => fee !== null).length;
  assertSame(done.result.training?.rows, used, 'rows');
  const read = findCells(draw, 'id').length;
  const skipped = read > used ? { missingLabel: read - used } : {};
  assertSame(done.result.rowCounts, { read, used, skipped }, 'row counts');
}

/** The JSON text of the value that a file has for a cell. Text has no types. */
function spellLiteral(cell: Cell, { isLiteral }: Column, format: Format): string {
  if (cell === null || (format === 'json' && isLiteral)) return String(cell);
  const isSpelled = format === 'csv' || (cell instanceof Date && format !== 'json');
  return JSON.stringify(isSpelled ? spellCell(cell) : cell);
}

const toText = (literal: string) =>
  literal.startsWith('"') ? (JSON.parse(literal) as string) : literal;

/** For each output format: the rows of a file, and what it has for the JSON text of a value. */
const outputs = {
  jsonl: {
    read(bytes: Buffer, names: readonly string[]) {
      const pattern = new RegExp(
        `^\\{${[...names, 'prediction'].map((name) => `"${name.replace(/\W/g, '.')}":(.*?)`).join()}\\}$`,
      );
      return bytes
        .toString()
        .split('\n')
        .slice(0, -1)
        .map((line) => pattern.exec(line)!.slice(1));
    },
    expect: (literal: string) => literal,
  },
  csv: {
    read(bytes: Buffer, { length }: readonly string[]) {
      const cells = Array.from(
        bytes.toString().matchAll(/("(?:[^"]|"")*"|[^,\n]*)[,\n]/g),
        ([, cell]) =>
          cell!.startsWith('"') ? cell!.slice(1, -1).replaceAll('""', '"') : cell || null,
      );
      const width = length + 1;
      return upTo(cells.length / width - 1).map((row) =>
        cells.slice(width * (row + 1), width * (row + 2)),
      );
    },
    expect: (literal: string) => (literal === 'null' ? null : toText(literal)),
  },
  arrow: {
    read(bytes: Buffer) {
      const options = { useBigInt: true, useDate: true, useDecimalInt: true };
      const { children, schema, numRows } = tableFromIPC(bytes, options);
      const spell = (value: unknown, field: number) => {
        const isJson = schema.fields[field]!.metadata?.get('ARROW:extension:name') === 'arrow.json';
        if (isJson || typeof value === 'bigint') return String(value);
        return JSON.stringify(value instanceof Date ? spellCell(value) : value);
      };
      return upTo(numRows).map((row) => children.map((column, i) => spell(column.at(row), i)));
    },
    expect: (literal: string) => literal,
  },
};

async function checkPredict(draw: Draw, prng: Prng) {
  const { folder, hosts, seed } = draw;
  const [model, out, input] = [join(folder, 'model'), join(folder, 'scores/'), join(folder, 'new')];
  // The training has reported its failure.
  if (!existsSync(model)) return;
  mkdirSync(input);
  const table = addKeptColumns(prng, draw.table);
  const { format, path } = writeTable(createPrng(seed, FILE_STREAM), table, input);
  const kept = listFilled({ ...draw, table }).filter(
    (column) =>
      column.name === 'id' ||
      !draw.table.includes(column) ||
      (column.name !== 'fee' && prng.below(2) === 0),
  );
  const names = kept.map(({ name }) => name);
  const as = pick(prng, ['jsonl', 'jsonl', 'csv', 'arrow'] as const);
  const options = ['--keep', names.join(), '--as', as, ...(as === 'csv' ? ['--raw'] : [])];
  const { done } = await runInProcess(['predict', model, path, ...options, '--out', out], hosts);
  const [marker, ...parts] = readdirSync(out).sort();
  assertSame(marker, '_SUCCESS', 'the marker');
  const { read, expect } = outputs[as];
  const files = parts.map((name) => readFileSync(join(out, name)));
  const rows = files.flatMap((bytes): (string | null)[][] => read(bytes, names));
  for (const bytes of as === 'arrow' ? files : [])
    assertSame(tableFromIPC(bytes).schema, tableFromIPC(files[0]!).schema, 'the schema of a part');
  const listAllowed = (literal: string) => {
    // Without quotes, text has no empty string, and a workbook no cell of white space.
    const isBlank =
      isText(format) && (literal === '""' || (format === 'xlsx' && !toText(literal).trim()));
    return (isBlank ? [literal, 'null'] : [literal]).map(expect);
  };
  const weights = findCells(draw, 'weight') as readonly number[];
  assertSame(rows.length, weights.length, 'rows');
  assert.ok(done.command === 'predict');
  assertSame(done.rowCounts, { read: rows.length, used: rows.length, skipped: {} }, 'row counts');
  for (const [row, values] of rows.entries()) {
    for (const [i, column] of kept.entries()) {
      const allowed = listAllowed(spellLiteral(column.cells[row]!, column, format));
      assertAllowed(values[i], allowed, `${as}: ${column.name}[${row}]`);
    }
    const [predicted, fee] = [Number(values.at(-1)), computeFee(weights[row]!)];
    assert.ok(
      Math.abs(predicted - fee) < 3,
      `prediction ${row}: expected ${fee}, got ${predicted}`,
    );
  }
}

const routes = { readTable: checkReadTable, train: checkTrain, predict: checkPredict };

/** Returns a line for each route that fails. */
async function checkDraw(seed: number): Promise<string[]> {
  const prng = createPrng(seed);
  const folder = mkdtempSync(join(tmpdir(), 'perpetuum-drawn-'));
  const table = drawTable(prng);
  const draw = {
    table,
    folder,
    seed,
    ...writeTable(createPrng(seed, FILE_STREAM), table, folder),
    hosts: pick(prng, [1, 1, 2, 3]),
  };
  const failures: string[] = [];
  for (const [stream, [route, check]] of Object.entries(routes).entries()) {
    await check(draw, createPrng(seed, 1 + stream)).catch(({ message }: Error) => {
      const place = `seed ${seed}, ${draw.format}, ${draw.hosts} hosts, ${draw.path}`;
      failures.push(`${place}: ${route}: ${message.replaceAll(folder, '.').replaceAll('\n', ' ')}`);
    });
  }
  if (failures.length === 0) rmSync(folder, { recursive: true });
  return failures;
}

test('every row and value of a drawn table arrives in readTable, train and predict --keep', async () => {
  let failures = 0;
  // The quick seeds draw every format, files and folders, and one to three hosts.
  await fuzzAsync({ seeds: 30, quickSeeds: 10, seconds: 60 }, async (seed) => {
    for (const line of await checkDraw(seed)) {
      process.stdout.write(`${line}\n`);
      failures += 1;
    }
  });
  assert.is(failures, 0);
});

test.run();
