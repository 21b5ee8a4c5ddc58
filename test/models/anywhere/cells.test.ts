// Cells of single rows have the same meaning as in a file: random ones are read by the kernels and in TypeScript.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createRowEncoder } from '../../../src/models/anywhere/rows.ts';
import { createPrng, type Prng } from '../../../src/base/prng.ts';
import { formatCsvRow } from '../../../src/data/convert/tables/cells.ts';
import type { CellFormat, FeatureColumn, Schema } from '../../../src/engine/dataset/schema.ts';
import { put, loadPlainSamples, startHost } from '../../helpers/loading.ts';

const host = startHost(1);
test.after(() => host.close());

const forms: readonly (readonly ['number' | 'date', CellFormat])[] = [
  ['number', { decimal: '.' }],
  ['number', { decimal: ',' }],
  ['number', { decimal: '.', unit: 'kg' }],
  ['number', { decimal: ',', unit: '°C' }],
  ['number', { times: 'hours' }],
  ['number', { times: 'minutes' }],
  ['date', { dayFirst: true }],
  ['date', { dayFirst: false }],
];
const features: readonly FeatureColumn[] = [
  ...forms.map(([kind, form], at) => ({ kind, form, at, to: at, name: `${kind} ${at}`, mean: -7 })),
  { kind: 'truth', name: 'truth', at: 8, to: 8, missing: 9, mean: 0.5 },
  { kind: 'category', name: 'kind', at: 9, to: 10, missing: 12, categories: ['NA', 'Été'] },
];
const schema: Schema = {
  named: true,
  fields: features.length,
  features,
  leftOut: [],
  label: null,
  missingValues: ['99'],
  decimal: '.',
  dayFirst: true,
};
const like = { storage: 'f32', columns: 13, base: 0, classes: [], scale: 1, schema } as const;

/** Parts of random cells. */
const pieces = [
  '1',
  '12',
  '04',
  '31',
  '99',
  '2021',
  '1999',
  '123',
  '000',
  '0',
  '7',
  '59',
  '60',
  '25',
  '1e5',
  '36954',
  '.',
  ',',
  '-',
  '/',
  ':',
  ' ',
  ' ',
  "'",
  '’',
  '\u00a0',
  '(',
  ')',
  '+',
  '−',
  '<',
  '≤ ',
  '>=',
  '$',
  '€',
  '%',
  'CHF ',
  'kg',
  ' kg',
  '\u00a0kg',
  'kgs',
  'KG',
  'KGS.',
  'US',
  ' usd',
  '°C',
  'e',
  'E-2',
  'T',
  'Z',
  'am',
  ' PM',
  'p.m.',
  'März',
  'août',
  'juil.',
  'de ',
  ' del ',
  'ca. ',
  'about ',
  '~',
  '≈',
  '*',
  '="',
  '"',
  '±',
  ' ± ',
  '+/-',
  '+-',
  '†',
  '[a]',
  '[',
  ']',
  'Mar',
  'March',
  'Sept',
  'mai',
  'Mon',
  'Sunday, ',
  'th',
  'h',
  ' min',
  's',
  ' days ',
  'P',
  'PT',
  '٣',
  '۴',
  '１',
  '،',
  '٬',
  '٫',
  '₹',
  '฿',
  '￥',
  '（',
  '年',
  '月',
  '日',
  '時',
  '분 ',
  '오후 ',
  '午前',
  '\u200e',
  '\ufeff',
  '\u3000',
  ',-',
  '.-',
  ',--',
  'Rs.',
  'GMT+1',
  ' (CET)',
  ' Uhr',
  ' um ',
  ' at ',
  'Jan-',
  '. ',
  '+01:00',
  ' UTC',
  ' est',
  'NA',
  'n/a',
  'null',
  'yes',
  'True',
  'nein',
  'Été',
  'é',
];
/** Cells that mean something; some of their signs change. */
const patterns = [
  '1,234.50',
  '1.234,50',
  '$ 12',
  '(5)',
  '5-',
  '8.2 kg',
  '1\u202f200\u00a0kg',
  '<0.1',
  'ca. 120',
  '~ 5 kg',
  '≈1,5',
  '="12.5"',
  '="0125"',
  '123*',
  '<ca. 3',
  'about 5*',
  '120 ± 5',
  '12.5 +/- 0.3 kg',
  '3+-1',
  '<5 ± 2 %',
  '120 [a]',
  '8,336,817[12]†',
  '5 *[b] ‡',
  '1 234 567',
  '0,125',
  '-3.5e-3',
  '14:30',
  '2:30 PM',
  '36:10:00.5',
  '1h 20m',
  'PT1H20M',
  '2 days 03:00:00',
  '-1 day, 23:00:00',
  '-1 days +23:00:00',
  'P-1DT2H',
  '59:30',
  '1:02:15',
  '2021-03-04',
  '04.03.2021',
  '03/13/2021',
  '13/03/2021',
  '2021-03-04T12:30:05Z',
  '20210304T1230',
  '4 Mar 2021',
  '4. März 2021',
  '4 de marzo de 2021',
  '1er août 2021',
  'mardi 4 mai 2021',
  'Mar 4, 2021',
  'Thu Mar 4 12:30:00 +0100 2021',
  'March 2021',
  '03/2021',
  '983664000',
  '2021年3月4日',
  '2021년 3월 4일',
  '2021. 3. 4. 오후 2:30',
  '４/３/２０２１',
  '4. 3. 2021',
  '2021/03/04 9:00:00 AM GMT+1',
  '04.03.2021, 09:00 Uhr',
  'Mar-21',
  'Thu Mar 04 2021 09:00:00 GMT+0100 (Central European Time)',
  '\u200e4/\u200e3/\u200e2021',
  '1.299,-',
  '1’299.–',
  '۱۲۳۴٫۵',
  '१२,३४५',
  '₹12,34,567',
  'R$ 1.299,50',
];

function cellFrom(random: Prng): string {
  const pick = (texts: readonly string[]) => texts[Math.floor(random.uniform() * texts.length)]!;
  if (random.uniform() < 0.4) {
    return Array.from({ length: 1 + Math.floor(random.uniform() * 6) }, () => pick(pieces)).join(
      '',
    );
  }
  const signs = [...pick(patterns)];
  for (let change = Math.floor(random.uniform() * 3); change > 0; change--) {
    signs.splice(
      Math.floor(random.uniform() * signs.length),
      random.uniform() < 0.5 ? 1 : 0,
      pick(pieces),
    );
  }
  return signs.join('');
}

test('random cells parse to the same values in a row object as in a file', async () => {
  const random = createPrng(3);
  const all = Array.from({ length: 3000 }, () => cellFrom(random));
  // Numbers beyond the range of floats end the reading of a file.
  const cells = all.filter((cell) => !/e[+-]?\d\d/i.test(cell));
  const lines = [
    features.map(({ name }) => name),
    ...cells.map((cell) => features.map(() => cell)),
  ];
  const text = `${lines.map((line) => formatCsvRow(line)).join('\n')}\n`;
  const { data } = await loadPlainSamples(host, [put(host, text)], {
    labels: 'none',
    header: true,
    like,
  });
  const read = createRowEncoder(schema, like.columns);
  const wrong = cells.flatMap((cell, i) => {
    const own = read(Object.fromEntries(features.map(({ name }) => [name, cell])));
    const wanted = data[i]!.values;
    return features
      .filter(({ to }) => !(Math.abs(own[to]! - wanted[to]!) <= 1e-6 * Math.abs(wanted[to]!)))
      .map(
        ({ name, to }) => `${JSON.stringify(cell)} as ${name}: ${own[to]}, in a file ${wanted[to]}`,
      );
  });
  assert.equal(wrong, []);
});

test.run();
