// A model stores the format of each column, so a row is encoded
// identically in a large file, alone, and through the API.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createRowEncoder } from '../../src/models/anywhere/rows.ts';
import { createPrng } from '../../src/base/prng.ts';
import { inspectFile } from '../../src/data/inspect.ts';
import { formatCsvRow } from '../../src/data/convert/tables/cells.ts';
import type { ColumnStats } from '../../src/data/table/column-stats.ts';
import { mayHaveCode } from '../../src/data/table/sentinels.ts';
import { sourceColumnName, uniqueBySourceColumn } from '../../src/engine/dataset/schema.ts';
import {
  toDenseRows,
  put,
  loadPlainSamples,
  startHost,
  type PlainLoad,
} from '../helpers/loading.ts';
import type { SamplesOptions } from '../../src/data/load/sample-options.ts';
import { captureRefusal } from '../helpers/refusal.ts';

const host = startHost(2);
test.after(() => host.close());

const read = (text: string, options: SamplesOptions = {}) =>
  loadPlainSamples(host, [put(host, text)], { labels: 'none', header: true, ...options });
const table = (names: readonly string[], rows: readonly (readonly string[])[]) =>
  `${[names, ...rows].map((cells) => formatCsvRow(cells)).join('\n')}\n`;

/** Rows of a table as the numbers of a model, each read by the reader of single rows. */
function encodeSingleRows(train: PlainLoad, rows: readonly (readonly string[])[]): number[][] {
  const { schema, columns } = train;
  assert.ok(schema);
  const read = createRowEncoder(schema, columns);
  return rows.map((cells) => [
    ...read(
      Object.fromEntries(schema.features.map((own) => [sourceColumnName(own), cells[own.at]])),
    ),
  ]);
}

const two = (n: number) => String(Math.floor(n)).padStart(2, '0');
const thousands = (n: number, sign: string) => String(n).replace(/\B(?=(\d{3})+$)/g, sign);

/** Ways to write a column: the cell of a random number between 0 and 1. */
const ways: Readonly<Record<string, (x: number, i: number) => string>> = {
  points: (x) => (x * 10).toFixed(3),
  'decimal commas': (x) => (x * 10).toFixed(3).replace('.', ','),
  'thousands with points': (x) => `${thousands(Math.floor(x * 1e6), '.')},${two(x * 90)}`,
  'thousands with commas': (x) => `${thousands(Math.floor(x * 1e6), ',')}.${two(x * 90)}`,
  'the day first': (x) => `${two(1 + x * 27)}.${two(1 + x * 11)}.2021`,
  'the month first': (x, i) => `${two(1 + ((i * 5) % 12))}/${two(1 + x * 27)}/2021`,
  'years of two digits': (x) => `${two(1 + x * 27)}.${two(1 + x * 11)}.${two(x * 99)}`,
  'years first': (x, i) => (i % 40 === 7 ? '4 Mar 2021' : `2021-${two(1 + x * 11)}-03`),
  'short years first': (x, i) =>
    `${two(i % 9 === 0 ? 95 : x * 29)}/${two(1 + x * 11)}/${two(1 + x * 27)}`,
  units: (x) => `${(x * 90).toFixed(1)} kg`,
  currencies: (x) => `CHF ${(x * 90).toFixed(2)}`,
  times: (x) => `${two(x * 23)}:${two(x * 59)}`,
  durations: (x) =>
    x < 0.5 ? `${two(x * 118)}:${two(x * 59)}` : `1:${two(x * 59)}:${two(x * 40)}`,
  'names of months': (x) =>
    `${1 + Math.floor(x * 27)}. ${['März', 'Mai', 'Dezember'][Math.floor(x * 3)]} 2021`,
  'about a number': (x) => (x < 0.5 ? `ca. ${(x * 90).toFixed(1)}` : `${(x * 90).toFixed(1)}*`),
  'errors and footnotes': (x) =>
    x < 0.5 ? `${(x * 90).toFixed(1)} ± ${(x * 5).toFixed(1)}` : `${(x * 90).toFixed(1)} [a]`,
  formulas: (x) => `="${(x * 90).toFixed(1)}"`,
  limits: (x) => (x < 0.2 ? '<0.2' : x.toFixed(3)),
  marks: (x) => (x < 0.3 ? '..' : (x * 100).toFixed(2)),
  accounts: (x) => (x < 0.3 ? `$ (${(x * 900).toFixed(2)})` : `$ ${(x * 900).toFixed(2)}`),
  fractions: (x) => `${Math.floor(x * 20)}${x < 0.5 ? ' 1/2' : ''}`,
  powers: (x) => `${(x * 9).toFixed(2)}×10³`,
  'dates of a database': (x, i) => `${two(1 + x * 27)}-MAR-21 0${1 + (i % 9)}.30.05.000 PM`,
  quarters: (x) => `202${Math.floor(x * 9)}Q${1 + Math.floor(x * 4)}`,
  'another language': (x) =>
    `${1 + Math.floor(x * 27)} ${['мая', 'июня'][Math.floor(x * 2)]} 2021 г.`,
};

test('a row is encoded identically in a full file, a one-row file and the API', async () => {
  const random = createPrng(7);
  for (let turn = 0; turn < 4; turn++) {
    const names = Object.keys(ways).filter(() => random.uniform() < 0.7);
    const rows = Array.from({ length: 60 }, (_, i) => {
      return names.map((name) => ways[name]!(random.uniform(), i));
    });
    const train = await read(table(names, rows));
    assert.equal(uniqueBySourceColumn(train.schema!.features).map(sourceColumnName), names);
    const wanted = toDenseRows(train);
    assert.equal(toDenseRows(await read(table(names, rows), { like: train })), wanted, 'the file');
    encodeSingleRows(train, rows).forEach((row, i) => {
      const wrong = row.findIndex((x, column) => !Object.is(x, wanted[i]![column]));
      const found = `row ${i}, ${train.columnNames[wrong]}: ${row[wrong]}, not ${wanted[i]![wrong]}`;
      assert.is(wrong, -1, found);
    });
    for (const i of [0, 7, 20]) {
      const alone = await read(table(names, [rows[i]!]), { like: train });
      assert.equal(toDenseRows(alone), [wanted[i]], `row ${i} in a file`);
    }
  }
});

/** Texts that a column has each in several rows, and their numbers. */
const columns: readonly (readonly [string, readonly string[], readonly number[]])[] = [
  ['a unit', ['8.2 kg', '1,200 kg', '3kg', '0.5 kgs'], [8.2, 1200, 3, 0.5]],
  ['a unit with symbols', ['120 m²', '7.5m²', '1e3 m²'], [120, 7.5, 1000]],
  [
    'a unit after a non-breaking space',
    ['8.2\u00a0kg', '1\u202f200\u00a0kg', '3\u202fkg'],
    [8.2, 1200, 3],
  ],
  ['a unit and thousands separators', ['1’234 kg', '12 kg', '2’000’000 kg'], [1234, 12, 2e6]],
  ['a currency in front', ['CHF 70', 'CHF 1,200.50', '35 CHF'], [70, 1200.5, 35]],
  ['errors', ['120 ± 5', '7.5±0.25', '1,200 +/- 40', '3 ± 1'], [120, 7.5, 1200, 3]],
  ['errors and a unit', ['120 ± 5 kg', '7.5 ± 0.2 kg', '80 kg'], [120, 7.5, 80]],
  ['footnotes', ['120 [a]', '8,336,817[12]', '45†', '7 * [b]'], [120, 8336817, 45, 7]],
  ['degrees', ['15 °C', '-3.5 °C', '0 °C'], [15, -3.5, 0]],
  ['units in capitals', ['30 MINS', '45 MINS', '5 MINS'], [30, 45, 5]],
  ['miles', ['5 MI', '12 MI', '3 MI'], [5, 12, 3]],
  ['years', ['1 year', '12 years', '3 years'], [1, 12, 3]],
  [
    'limits of detection',
    ['<0.1', '> 100', '≤ 5', '<=3', '1', '2.5', '7', '8', '9', '11', '12', '13'],
    [0.1, 100, 5, 3, 1, 2.5, 7],
  ],
  ['times of day', ['14:30', '9:15', '00:00'], [14.5, 9.25, 0]],
  ['AM and PM', ['2:30 PM', '12:15 am', '12:00 PM', '9 am'], [14.5, 0.25, 12, 9]],
  ['seconds', ['09:00:36', '36:10:30.0', '-0:30:00'], [9.01, 36.175, -0.5]],
  ['minutes and seconds', ['59:30', '1:02:15', '48:00'], [59.5 / 60, 1.0375, 0.8]],
  ['named units of time', ['1h 30m', '45 min', '2 hours', '1d'], [1.5, 0.75, 2, 24]],
  ['ISO 8601', ['PT1H30M', 'PT45M', 'P1DT2H'], [1.5, 0.75, 26]],
  ['pandas', ['0 days 01:30:00', '2 days 00:15:00'], [1.5, 48.25]],
  ['a unit in some cells', ['8.2 kg', '1200', '3', '0.5'], [8.2, 1200, 3, 0.5]],
  ['shares', ['0,125', '0,5', '2,25'], [0.125, 0.5, 2.25]],
  ['currency amounts without cents', ['CHF 70.-', "CHF 1'200.-", 'CHF 35.--'], [70, 1200, 35]],
  ['thousands beside hundreds', ['¥1,040', '¥950', '¥12,300'], [1040, 950, 12300]],
  ['lakhs and crores', ['3,05,111.5', '12,34,56,789', '45,000'], [305111.5, 123456789, 45000]],
  ['debits and credits', ['12.50 S', '1,200.00 H', '3.00 S'], [-12.5, 1200, -3]],
  ['west and east in Romance languages', ["2°30'O", "1°15'E"], [-2.5, 1.25]],
  ['east in German', ["2°30'W", "1°15'O"], [-2.5, 1.25]],
  ['paces', ['4:30 /km', '5:15 min/km'], [4.5, 5.25]],
  ['ages', ['2 years', '3 weeks', '1 month'], [17_532, 504, 730.5]],
  ['hours with a letter', ['1h30', '45 min', '2 h'], [1.5, 0.75, 2]],
  ['a thousands suffix', ['305.1k', '305100', '12k'], [305100, 305100, 12000]],
];

for (const [name, texts, numbers] of columns) {
  test(`formatted numbers are parsed: ${name}`, async () => {
    const rows = Array.from({ length: 12 }, (_, i) => [texts[i % texts.length]!, `${i % 2}`]);
    const got = await read(table(['size', 'side'], rows));
    assert.equal(got.columnNames, ['size', 'side']);
    numbers.forEach((x, i) => assert.is(got.data[i]?.values[0], Math.fround(x), texts[i]));
    const later = await read(table(['size', 'side'], rows), { like: got });
    assert.equal(toDenseRows(later), toDenseRows(got));
  });
}

test('strings that only resemble numbers stay categorical', async () => {
  for (const texts of [
    ['A4', 'A5', 'B2'],
    ['R1', 'R2', 'R3'],
    ['1st', '2nd', '3rd'],
    ['5 kg', '300 g', '2 lb'],
    ['12', '12a', '14'],
    ['1', '2', '3 or more'],
    ['<=50K', '>50K', '>50K'],
    ['12,34,56', '1,234,56,789', '123,45,678'],
    ['<18', '18', '>18'],
    ['1', '1/2', '2/3'],
    ["'02134", "'12135", "'32136"],
    ['Delhi - Mumbai', 'Mumbai - Delhi', 'Delhi'],
  ]) {
    const rows = Array.from({ length: 12 }, (_, i) => [texts[i % 3]!, `${i % 2}`]);
    const got = await read(table(['size', 'side'], rows));
    assert.equal(got.columnNames, [
      ...[...new Set(texts)].sort().map((text) => `size=${text}`),
      'side',
    ]);
  }
});

test('codes such as R1 are not parsed as South African rand', async () => {
  const rows = Array.from({ length: 40 }, (_, i) => [i === 9 ? 'other' : `R${i % 4}`, `${i % 3}`]);
  const got = await read(table(['zone', 'side'], rows));
  assert.equal(got.columnNames.slice(0, 2), ['zone=R0', 'zone=R1']);
});

test('mixed percentages, currencies or decimal separators raise a warning', async () => {
  const loadWarnings = async (write: (i: number) => string) => {
    const rows = Array.from({ length: 40 }, (_, i) => [write(i), `${i % 3}.5`]);
    return (await read(table(['size', 'side'], rows))).warnings.join();
  };
  const percent = (i: number) => (i % 2 ? `${1 + i}%` : `0.${10 + i}`);
  assert.match(await loadWarnings(percent), /"size": "2%" appears next to fractions up to 0.48/);
  assert.match(
    await loadWarnings((i) => `${'$€'[i % 2]} ${i}`),
    /"size": amounts in \$ and € are read without currency conversion/,
  );
  const either = (i: number) => `${i % 4}${i < 20 ? '.' : ','}${125 + i}`;
  assert.match(await loadWarnings(either), /"size": some cells have a decimal point and others/);
  for (const write of [
    (i: number) => `${i}%`,
    (i: number) => (i % 2 ? `${i} %` : `${i}.5`),
    (i: number) => `$ ${i},125.50`,
    (i: number) => `${i % 4},${125 + i}`,
    (i: number) => `${i % 4}.${125 + i}`,
  ]) {
    assert.not.match(await loadWarnings(write), /use one format for all cells/, write(1));
  }
});

test('missing-value markers and unparsable cells are reported with their position', async () => {
  const rows = Array.from({ length: 40 }, (_, i) => {
    return [i % 4 === 1 ? '..' : String(i * 1.5), `2021-03-${two(1 + (i % 28))}`, `${i % 3}`];
  });
  const train = await read(table(['rain', 'day', 'x'], rows));
  assert.match(train.notes?.join() ?? '', /column "rain": 10 cells are missing, as ".." says/);
  assert.equal(train.warnings, []);
  const later = [
    ['..', '2021-03-04', '1'],
    ['unknown', 'soon', '2'],
    ['7', 'soon', ''],
  ];
  const text = table(['rain', 'day', 'x'], later);
  assert.match(
    await captureRefusal(() => read(text, { like: train })),
    /:3:1: column "day".*"soon"/,
  );
  const { warnings } = await read(text, { like: train, compared: true });
  assert.is(warnings.length, 2);
  assert.match(warnings[0]!, /:3: column "rain": 1 cell is not a number.*, such as "unknown"/);
  assert.match(warnings[1]!, /:3: column "day": 2 cells are not dates.*, such as "soon"/);
});

test('missing-value codes apply to all columns, also at prediction time', async () => {
  const rows = Array.from({ length: 40 }, (_, i) => {
    const code = i % 5 === 2;
    return [code ? '-999' : `${20 + i}`, i % 4 === 1 ? 'refused' : ['a', 'b'][i % 2]!, `${i % 3}`];
  });
  const options = { table: { missingValues: ['-999,refused'] } };
  const train = await read(table(['age', 'side', 'x'], rows), options);
  assert.equal(train.columnNames, ['age', 'side=a', 'side=b', 'side missing', 'x']);
  const known = rows.map(([age]) => Number(age)).filter((age) => age > 0);
  const mean = Math.fround(known.reduce((sum, age) => sum + age, 0) / known.length);
  assert.is(train.data[2]?.values[0], mean);
  const later = [
    ['-999.0', 'refused', '1'],
    ['30', 'a', '2'],
  ];
  const wanted = [
    [mean, 0, 0, 1, 1],
    [30, 1, 0, 0, 2],
  ];
  const got = await read(table(['age', 'side', 'x'], later), { like: train });
  assert.equal([toDenseRows(got), got.warnings], [wanted, []]);
  assert.equal(encodeSingleRows(train, later), wanted);
});

test('inspect flags outliers that look like missing-value codes', async () => {
  const rows = Array.from({ length: 60 }, (_, i) => {
    return [
      i % 9 === 0 ? '999' : `${18 + i}`,
      i % 7 === 0 ? '-1' : `${i % 30}`,
      `${(i * 7) % 100}`,
    ];
  });
  const { warnings } = await inspectFile(
    put(host, table(['age', 'visits', 'share'], rows)),
    {},
    host,
  );
  assert.is(warnings.length, 2);
  assert.match(warnings[0]!, /"age": 7 cells have the outlier 999; use --missing-values=999/);
  assert.match(warnings[1]!, /"visits": 9 cells have the outlier -1/);
});

test('a column is rescanned for sentinels only if an extreme may be an outlier', () => {
  const mayHave = (numbers: readonly number[]) => {
    const numberBits = new Uint8Array(32);
    [...new Set(numbers)].forEach((_, i) => (numberBits[i >> 3]! |= 1 << (i & 7)));
    const range = { sum: 0, least: Infinity, largest: -Infinity };
    const plain = {
      sum: numbers.reduce((sum, x) => sum + x, 0),
      least: Math.min(...numbers),
      largest: Math.max(...numbers),
    };
    return mayHaveCode({ numberBits, plain, grouped: range } as unknown as ColumnStats);
  };
  const from18 = (last: number) => Array.from({ length: last - 17 }, (_, i) => 18 + i);
  assert.is(mayHave(from18(99)), false);
  assert.is(mayHave([...from18(58), 99]), true);
  assert.is(mayHave([...from18(90), 999]), true);
  assert.is(mayHave([...from18(90), -99]), true);
});

test('a period is a thousands separator only if every value in the column allows it', async () => {
  for (const [least, largest] of [
    [0.2, 3],
    [800, 1300],
  ] as const) {
    const numbers = Array.from({ length: 80 }, (_, i) => {
      return (least + ((largest - least) * ((i * 37) % 80)) / 80).toFixed(3);
    });
    const lines = numbers.map((x, i) => `${x};${'ab'[i % 2]}`);
    const got = await read(`size;side\n${lines.join('\n')}\n`);
    assert.equal(
      got.data.map(({ values }) => values[0]),
      numbers.map((x) => Math.fround(Number(x))),
    );
    assert.equal(got.warnings, []);
  }
  const rows = Array.from({ length: 30 }, (_, i) => `${1 + (i % 9)}.${100 + i};${i % 7}`);
  const text = `size;side\n${rows.join('\n')}\n`;
  const thousands = await read(text);
  assert.is(thousands.data[1]?.values[0], 2101);
  assert.match(
    thousands.warnings.join(),
    /"size": .* a thousands separator; override with --decimal "."/,
  );
  const points = await read(text, { table: { decimal: '.' } });
  assert.is(points.data[1]?.values[0], Math.fround(2.101));
  assert.equal(points.warnings, []);
});

test('a file formatted differently from the training data is refused, unless an option decides', async () => {
  const names = ['area', 'income', 'built'];
  const createRows = (cells: (i: number) => readonly string[]) =>
    table(
      names,
      Array.from({ length: 30 }, (_, i) => cells(i)),
    );
  const plain = (i: number) => [
    (20 + i / 8).toFixed(3),
    `${5000 + i * 37}`,
    `2021-${two(1 + (i % 12))}-${two(1 + (i % 28))}`,
  ];
  const train = await read(createRows(plain));
  const loadLater = async (cells: (i: number) => readonly string[], options: SamplesOptions = {}) =>
    read(createRows(cells), { like: train, ...options });
  assert.equal((await loadLater(plain)).warnings, []);

  // Only the first column shows that a point separates thousands.
  const german = (i: number) => [`${20 + i},5`, thousands(5000 + i * 37, '.'), plain(i)[2]!];
  const commas = await captureRefusal(() => loadLater(german));
  assert.match(commas, /^ERR_DATA .*"income" is read with decimal points.*--decimal ","/);
  const kept = await loadLater(german, { table: { decimal: '.' } });
  assert.is(kept.data[0]?.values[1], 5);
  const asked = await loadLater(german, { table: { decimal: ',' } });
  assert.equal(asked.warnings, []);
  assert.is(asked.data[0]?.values[1], 5000);

  const american = (i: number) => {
    return [...plain(i).slice(0, 2), `${1 + (i % 12)}/${1 + (i % 28)}/2021`];
  };
  const months = await captureRefusal(() => loadLater(american));
  assert.match(months, /^ERR_DATA .*"built" is read with the day first.*--no-day-first/);
  const { recordsStrays: _, ...schema } = train.schema!;
  const older = await loadLater(american, { like: { ...train, schema } });
  assert.match(older.warnings.join(), /"built" is read with the day first.*--no-day-first/);
  const told = await loadLater(american, { table: { dayFirst: false } });
  assert.equal(told.warnings, []);
  assert.is(told.data[1]?.values[2], Date.UTC(2021, 1, 2) / 86_400_000);
});

test('a model without column formats falls back to table-level conventions', async () => {
  const rows = Array.from({ length: 20 }, (_, i) => [`${i}.5`, `2021-03-${two(1 + i)}`]);
  const { blockRows: _, data: __, ...train } = await read(table(['a', 'day'], rows));
  const features = train.schema!.features.map((feature) => {
    const { form: ___, ...old } = feature as typeof feature & { readonly form?: unknown };
    return old;
  });
  const old = { ...train, schema: { ...train.schema!, features } };
  const later = await read(table(['a', 'day'], [['1,5', '4 Mar 2021'], ...rows]), { like: old });
  assert.equal(toDenseRows(later)[0], [1.5, Date.UTC(2021, 2, 4) / 86_400_000]);
});

test('numbers with mixed units raise a warning that lists the units', async () => {
  const loadWarnings = async (units: readonly string[]) => {
    const rows = Array.from({ length: 40 }, (_, i) => `${1 + (i % 9)}${units[i % 2]},${i % 7}`);
    const found = await inspectFile(put(host, `size,y\n${rows.join('\n')}\n`), {}, host);
    return found.warnings.join('\n');
  };
  assert.match(await loadWarnings([' kg', ' g']), /"size" has numbers in kg and in g.*one unit/);
  for (const units of [
    ['a', 'b'],
    ['st', 'nd'],
    [' kg', ' kg'],
  ]) {
    assert.not.match(await loadWarnings(units), /numbers in/, units.join());
  }
});

test.run();
