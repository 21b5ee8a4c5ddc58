// Ordinary tables and ratings must not trigger the heuristics for baskets, layouts or headers.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../src/base/lists.ts';
import { createPrng } from '../../src/base/prng.ts';
import type { CsvShape, RatingsShape } from '../../src/data/probe/shapes.ts';
import { probeWithLayout } from '../../src/data/probe/probe.ts';

type Rows = readonly (readonly string[])[];
type Speller = (value: number) => string;

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-plain-'));
const path = join(folder, 'table');
test.after(() => rmSync(folder, { recursive: true }));

function formatRows(rows: Rows, delimiter: string): string {
  const quote = (cell: string) => (cell.includes(delimiter) ? `"${cell}"` : cell);
  return rows.map((cells) => `${cells.map(quote).join(delimiter)}\n`).join('');
}

/** Probes the rows, and asserts that they are read as they stand. */
function probeRows(rows: Rows, delimiter: string, purpose: 'samples' | 'ratings') {
  const content = formatRows(rows, delimiter);
  writeFileSync(path, content);
  const probe = probeWithLayout({ kind: 'probe', path, purpose, known: 0 });
  const start = content.slice(0, 150);
  assert.ok('format' in probe && probe.layout === undefined, `a special rule claims\n${start}`);
  const shape = probe.shape as CsvShape | RatingsShape;
  assert.is(String.fromCharCode(shape.delimiter), delimiter, start);
  return { shape, line: probe.dataLine, start };
}

const delimiters = [',', ';', '\t', '|'];
const words = ['The', 'Night', 'of', 'a', 'Long', 'River', 'Song'];
const decimalComma: Speller = (value) => value.toFixed(1).replace('.', ',');

const users: readonly Speller[] = [String, (user) => `u${user}`];
const items: readonly Speller[] = [
  String,
  (item) => `${['garden', 'kitchen', 'bath'][item % 3]}/${words[item % 7]}`,
  (item) =>
    upTo(1 + (item % 5))
      .map((i) => words[(item + 2 * i) % 7])
      .join(' '),
];
const scores: readonly (Speller | undefined)[] = [
  undefined,
  String,
  decimalComma,
  (score) => String(score).replace('.', ','),
  (score) => `${Math.ceil(score)}/5`,
  (score) => `${decimalComma(score)} out of 5 stars`,
];
/** Columns after the rating: none, a time, or genres. */
const extras: readonly (Speller | undefined)[] = [
  undefined,
  (line) => String(978_300_000 + line),
  (line) =>
    upTo(2 + (line % 2))
      .map((i) => words[(line + i) % 7])
      .join('/'),
];

test('ratings and user-item pairs are not mistaken for baskets', () => {
  const prng = createPrng(1);
  for (const delimiter of delimiters) {
    for (const [item, score] of items.flatMap((a) => scores.map((b) => [a, b] as const))) {
      for (const extra of score === undefined ? [undefined] : extras) {
        const user = users[prng.below(users.length)]!;
        const rows = upTo(40).map((line) => [
          user(1 + (line >> 2)),
          item(1 + ((line * 5) % 21)),
          ...(score ? [score(1 + prng.below(9) / 2)] : []),
          ...(extra ? [extra(line)] : []),
        ]);
        const header = ['user', 'item', 'rating', 'more'].slice(0, rows[0]!.length);
        for (const lines of [rows, [header, ...rows]]) {
          const { shape, line, start } = probeRows(lines, delimiter, 'ratings');
          const { columns } = shape as RatingsShape;
          assert.equal(columns, { user: 0, item: 1, rating: score ? 2 : -1 }, start);
          assert.is(line, lines === rows ? 1 : 2, start);
        }
      }
    }
  }
});

/** Kinds of columns, each as the cell for a random number. */
const kinds: readonly Speller[] = [
  (n) => String(n % 90),
  (n) => decimalComma(n / 7),
  (n) => `2024-03-${10 + (n % 19)}`,
  (n) => ['gold', 'basic', 'trial'][n % 3]!,
  (n) => (n % 2 === 0 ? 'yes' : 'no'),
  (n) => `${words[n % 7]} ${words[n % 5]}son`,
];

test('the header is detected with or without a group header above it', () => {
  const prng = createPrng(2);
  const header = ['joined', 'town', 'plan', 'visits', 'renewed'];
  for (let round = 0; round < 60; round++) {
    const delimiter = delimiters[round % 4]!;
    const columns = [...upTo(4).map(() => kinds[prng.below(kinds.length)]!), kinds[4]!];
    const rows = upTo(30).map(() => columns.map((spell) => spell(prng.below(1000))));
    const unnamed = header.with(1, '').with(2, '');
    for (const [top, names] of [
      [[header], header],
      [[['Details', '', '', 'Values', ''], header], header],
      [[['', 'Details', '', 'Values', ''], header], header],
      ...(/^\d/.test(rows[0]![0]!) ? [[[unnamed], unnamed] as const] : []),
    ] as const) {
      const { shape, line, start } = probeRows([...top, ...rows], delimiter, 'samples');
      assert.equal([shape.names, line], [names, top.length + 1], start);
    }
  }
});

test.run();
