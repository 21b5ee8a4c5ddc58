// Draws tables with ordinary but awkward content. Every row is data: there is no title, comment or total.
import { upTo } from '../../src/base/lists.ts';
import type { Prng } from '../../src/base/prng.ts';

export type Cell = string | number | boolean | Date | null;

export type Column = {
  /** A name with a dot is a struct member in the formats that have structs. */
  readonly name: string;
  readonly type: 'string' | 'number' | 'boolean' | 'date';
  readonly cells: readonly Cell[];
  /** The strings are JSON texts, which a JSON file has as values. */
  readonly isLiteral?: true;
};

export const pick = <T>(prng: Prng, choices: readonly T[]): T =>
  choices[prng.below(choices.length)]!;

export const shuffle = <T>(prng: Prng, items: readonly T[]): T[] =>
  items
    .map((item) => ({ item, key: prng.uniform() }))
    .sort((a, b) => a.key - b.key)
    .map(({ item }) => item);

type DrawCell = (prng: Prng, row: number) => Cell;

const idStyles: readonly DrawCell[] = [
  (_, row) => `#${1000 + row}`,
  (prng, row) => `${pick(prng, ['#', 'W', 'W', 'W'])}${1000 + row}`,
  (prng, row) => `${pick(prng, ['%', '//', '*', '@', 'A-', 'A-'])}${row}x`,
  (_, row) => String(row + 1).padStart(6, '0'),
  (_, row) => String(2n ** 60n + BigInt(row)),
  (prng, row) => `${pick(prng, ['-', '_', 'k', 'Z'])}${prng.uint32().toString(36)}_${row}`,
  (_, row) => `ORD/2024/${row}`,
  (_, row) => `user${row}@example.org`,
];

const vocabularies: Readonly<Record<string, readonly string[]>> = {
  plan: ['Basic', 'Protect', 'Protect', 'Total Protect'],
  brand: ['Shell', 'Esso', 'Aral', 'Colgate', 'Colgate', 'Colgate Total', 'Total'],
  grade: ['good', 'good', 'poor', 'poor', 'average', 'mean'],
  contact: ['Ada', 'Max', 'Min', 'Suma', "O'Brien", 'Zoë', 'Müller, Jörg', 'Null'],
  product: [
    'Monitor 27"',
    '"Classic" tee',
    'Notes',
    'Source cable',
    'nuts; bolts',
    'A|B',
    '#2 pencil',
  ],
  channel: ['#general', '#random', '# of seats', 'direct', '% off'],
  unit: ['kg', 'm', '°C', 'µg', '%', 'unit'],
  remark: [
    'Note: call first',
    'ok',
    'line one\nline two',
    'a\tb',
    'C:\\temp\\',
    ' padded ',
    '---',
    '',
  ],
  country: ['NA', 'DE', 'NO', 'US'],
  version: ['1.1', '1.10', '1.2', '1.20'],
  zip: ['00420', '01067', '90210', '10115'],
  sku: ['12E3', '1e5', '0x1F', '7-11', 'SEPT2', 'N/A'],
  'app.version': ['1.1', '1.10', '2.0'],
  'app.region': ['NA', 'EU', 'null'],
};

const drawDay = (prng: Prng) => new Date(Date.UTC(2024, 0, 1 + prng.below(700)));

const kinds: readonly (readonly [name: string, Column['type'], DrawCell])[] = [
  ...Object.entries(vocabularies).map(
    ([name, words]) => [name, 'string', (prng: Prng) => pick(prng, words)] as const,
  ),
  [
    'address',
    'string',
    (prng) => `${1 + prng.below(200)} Mill Lane, ${pick(prng, ['Leeds', 'Apt #4, York'])}`,
  ],
  ['phone', 'string', (prng) => `+44 20 7946 0${100 + prng.below(900)}`],
  ['shipped', 'string', (prng) => `11/${2 + prng.below(7)}/2024`],
  ['quantity', 'number', (prng) => prng.below(6)],
  ['total', 'number', (prng) => prng.below(50_000) / 100],
  ['2024', 'number', (prng) => prng.below(2000) - 999],
  ['Temperature (°C)', 'number', (prng) => (prng.below(500) - 100) / 10],
  ['size.width', 'number', (prng) => prng.uniform()],
  ['paid', 'boolean', (prng) => prng.below(2) === 1],
  ['ordered', 'date', drawDay],
];

/** Leaves the cells as they are, sorts them, or empties some: at random, in one long run, or nearly all. */
function arrange(prng: Prng, cells: readonly Cell[]): readonly Cell[] {
  const cut = 1 + prng.below(cells.length - 1);
  const empty = (isEmpty: (row: number) => boolean) => () =>
    cells.map((cell, row) => (isEmpty(row) ? null : cell));
  if (prng.below(3) === 0) return cells;
  return pick(prng, [
    () => cells.toSorted((a, b) => (a! < b! ? -1 : Number(a! > b!))),
    empty(() => prng.below(8) === 0),
    empty((row) => row < cut),
    empty((row) => row >= cut),
    empty((row) => row > 0 && prng.below(5) > 0),
  ])();
}

/** The target `fee` of a row with this `weight`, so that a prediction identifies its row. */
export const computeFee = (weight: number): number => 2 * weight + 5;

/** A table with a unique `id`, a `weight` below 100, a `fee` that may be missing, and up to five other columns. */
export function drawTable(prng: Prng): readonly Column[] {
  const rows = upTo(20 + prng.below(pick(prng, [10, 60, 60, 300, 300, 3000])));
  const drawId = pick(prng, idStyles);
  const weights = rows.map(() => prng.below(400) / 4);
  const unlabeled = pick(prng, [0, 0, 0.1]);
  const id: Column = { name: 'id', type: 'string', cells: rows.map((row) => drawId(prng, row)) };
  const others = shuffle(prng, kinds)
    .slice(0, prng.below(6))
    .map(([name, type, draw]) => ({
      name,
      type,
      cells: arrange(
        prng,
        rows.map((row) => draw(prng, row)),
      ),
    }));
  const numbers: Column[] = [
    { name: 'weight', type: 'number', cells: weights },
    {
      name: 'fee',
      type: 'number',
      cells: weights.map((weight) => (prng.uniform() < unlabeled ? null : computeFee(weight))),
    },
  ];
  const usual = [id, ...others, ...numbers];
  return pick(prng, [usual, [...others, id, ...numbers], shuffle(prng, usual)]);
}

const keptTexts: Readonly<Record<string, readonly string[]>> = {
  street: [
    '1 Main St\nLeeds',
    'two\r\n\r\nbreaks',
    'old\rMac',
    'say "hi"\nthen go',
    'one line',
    '\n',
  ],
  file: [
    'cafe\u0301.jpg',
    'caf\u00e9.jpg',
    '\u212b',
    '\u1112\u1161\u11ab',
    ' e\u0301 ',
    'a, e\u0301\nb',
  ],
  formula: ['=1+1', '@home', '  ', 'trailing ', 'plain'],
};

const keptLiterals: Readonly<Record<string, readonly string[]>> = {
  serial: ['7', '-3', '9007199254740993', '-9223372036854775808'],
  token: ['18446744073709551615', '1'],
  amount: ['0.5', '2', '-1.25'],
  anything: ['"7"', '7', '7.0', 'true', '"true"', '0.1234567890123456789012', '""', '"a\\nb"'],
  meta: ['{"a":{"b":[1,9007199254740993]},"2":null}', '{"a":{"b":[]},"2":"x, y"}', '{}'],
  items: ['["a b","c"]', '[]', '["]"]'],
};

/** Adds columns that no model reads, and whose values are easily changed on their way through `--keep`. */
export function addKeptColumns(prng: Prng, table: readonly Column[]): readonly Column[] {
  const added = shuffle(prng, Object.entries({ ...keptTexts, ...keptLiterals }))
    .slice(0, 4)
    .map(([name, texts]): Column => {
      const cells = table[0]!.cells.map(() => pick(prng, texts));
      const isLiteral = name in keptLiterals && { isLiteral: true as const };
      return { name, type: 'string', cells: arrange(prng, cells), ...isLiteral };
    });
  return table.toSpliced(1, 0, ...added);
}
