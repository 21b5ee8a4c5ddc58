// Random tables in every dialect: training, prediction,
// inspect and single-row encoding must agree.
import { gzipSync } from 'node:zlib';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createRowEncoder } from '../../src/models/anywhere/rows.ts';
import { createPrng, type Prng } from '../../src/base/prng.ts';
import { inspectFile } from '../../src/data/inspect.ts';
import { toDenseRows, put, loadPlainSamples, startHost } from '../helpers/loading.ts';
import { fuzzAsync } from '../helpers/fuzz.ts';

const host = startHost(1);
test.after(() => host.close());

const SEEDS = 4;
const towns = ['Köln', 'Paris, Texas', 'Oslo', 'Düsseldorf'];
const day = (prng: Prng) => new Date(Date.UTC(2023, 0, 1 + prng.below(400))).toISOString();

/** Cells by the kind of their column; numbers are written with the decimal sign of the file. */
const kinds: Readonly<Record<string, (prng: Prng, row: number) => string | number>> = {
  size: (prng) => 20 + prng.below(400) / 4,
  rooms: (prng) => 1 + prng.below(30),
  town: (prng) => towns[prng.below(towns.length)]!,
  member: (prng) => (prng.below(2) === 0 ? 'yes' : 'no'),
  sold: (prng) => day(prng).slice(0, 10),
  price: (prng) => `$${100 + prng.below(800)}`,
  BP: (prng) => `${110 + prng.below(47)}/${60 + prng.below(31)}`,
  customer_id: (_, row) => `C${1000 + 13 * row}`,
  note: (_, row) => `said "fine" of visit ${row},\nwill come again`,
};

type Table = readonly Readonly<Record<string, string | number | null>>[];

function drawTable(prng: Prng): Table {
  const some = Object.entries(kinds).filter((_, i) => i < 2 || prng.below(3) > 0);
  const gaps = some.map(() => prng.below(2) * 0.1);
  return Array.from({ length: 50 + prng.below(30) }, (_, row) => {
    const cells = some.map(([name, cell], i) => {
      return [name, prng.below(100) < 100 * gaps[i]! ? null : cell(prng, row)] as const;
    });
    return { ...Object.fromEntries(cells), churned: row % 3 === 0 ? 'left' : 'stayed' };
  });
}

function separated(table: Table, { by = ',', end = '\n', missing = '', quotesAll = false } = {}) {
  const text = (cell: string | number | null) => {
    const own = typeof cell === 'number' && by === ';' ? String(cell).replace('.', ',') : cell;
    const plain = String(own ?? missing);
    const isQuoted = quotesAll || /["\n]/.test(plain) || plain.includes(by);
    return isQuoted ? `"${plain.replaceAll('"', '""')}"` : plain;
  };
  const lines = [Object.keys(table[0]!), ...table.map((row) => Object.values(row))];
  return lines.map((cells) => cells.map(text).join(by) + end).join('');
}

const writings: Readonly<Record<string, (table: Table) => string | Uint8Array>> = {
  commas: separated,
  'semicolons and decimal commas': (table) => separated(table, { by: ';', end: '\r\n' }),
  'all cells in quotes': (table) => separated(table, { quotesAll: true }),
  'NA for missing cells': (table) => separated(table, { missing: 'NA' }),
  'a title above': (table) => `Customers of March\n\n${separated(table)}`,
  'no final newline': (table) => separated(table).slice(0, -1),
  'a byte order mark': (table) => `\ufeff${separated(table)}`,
  'decomposed letters': (table) => separated(table).normalize('NFD'),
  'Windows-1252': (table) => Buffer.from(separated(table, { by: ';' }), 'latin1'),
  'tabs in UTF-16': (table) => Buffer.from(`\ufeff${separated(table, { by: '\t' })}`, 'utf16le'),
  gzip: (table) => gzipSync(separated(table)),
  'JSON lines': (table) => table.map((row) => `${JSON.stringify(row)}\n`).join(''),
};

for (const [name, write] of Object.entries(writings)) {
  test(`training, prediction and inspect agree on random tables (${name})`, async () => {
    await fuzzAsync({ seeds: SEEDS, quickSeeds: 2, seconds: 1 }, async (seed) => {
      const table = drawTable(createPrng(seed));
      const path = put(host, write(table));
      const opening = name === 'Windows-1252' ? { encoding: name } : {};
      const train = await loadPlainSamples(host, [path], opening);
      const schema = train.schema!;
      const later = await loadPlainSamples(host, [path], {
        ...opening,
        labels: 'none',
        like: train,
      });
      const { rows, columns = [] } = await inspectFile(path, opening, host);
      assert.equal([train.rows, later.rows, rows], Array(3).fill(table.length), `seed ${seed}`);

      const findRole = (at: number) =>
        at === schema.label?.at
          ? 'label'
          : schema.features.some((own) => own.at === at)
            ? 'feature'
            : 'out';
      const expected = Object.keys(table[0]!).map((column, at) => {
        return [column, findRole(at), table.filter((row) => row[column] === null).length];
      });
      const seen = columns.map((column) => [column.name, column.role, column.missing]);
      assert.equal(seen, expected, `seed ${seed}: inspect`);

      const readRow = createRowEncoder(schema, train.columns);
      const alone = table.map((row) => [...readRow(row)]);
      assert.equal(toDenseRows(later), alone, `seed ${seed}: rows of a file, and alone`);
      const plain = await loadPlainSamples(host, [put(host, separated(table))]);
      assert.equal(toDenseRows(train), toDenseRows(plain), `seed ${seed}: as with commas`);
    });
  });
}

test.run();
