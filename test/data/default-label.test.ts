// The default target is the last column, unless its values make it implausible.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { put, loadPlainSamples, startHost } from '../helpers/loading.ts';
import { captureRefusal } from '../helpers/refusal.ts';
import type { SamplesOptions } from '../../src/data/load/sample-options.ts';

const host = startHost(1);
test.after(() => host.close());

const ROWS = 60;
/** Cells of a column by its name: those of the last one are what a case is about. */
const cells: Readonly<Record<string, (i: number) => string | number>> = {
  age: (i) => 20 + ((i * 7) % 41),
  city: (i) => ['Oslo', 'Rome', 'Paris'][i % 3]!,
  churn: (i) => ['no', 'yes'][(i >> 1) % 2]!,
  price: (i) => 100 + ((i * 37) % 59),
  max_price: (i) => 200 + ((i * 37) % 59),
  year: (i) => 1990 + (i % 17),
  latitude: (i) => 38 + ((i * 37) % 59) / 100,
  longitude: (i) => -121 + ((i * 31) % 59) / 100,
  pickup_lng: (i) => -73 + ((i * 31) % 59) / 100,
  how_long: (i) => 1 + ((i * 31) % 59) / 10,
  class: (i) => i % 2,
  Attrition: (i) => ['No', 'Yes'][(i >> 1) % 2]!,
  Diagnosis: (i) => ['B', 'M'][(i >> 1) % 2]!,
  Species: (i) => ['setosa', 'virginica'][i % 2]!,
  id: (i) => 1000 + ((i * 37) % ROWS),
  customer_id: (i) => `C${1000 + i}`,
  event_id: (i) => 7000 + ((i * 37) % ROWS),
  target: (i) => i + 1,
  row: (i) => i + 1,
  notes: (i) => `called about invoice ${i * 13} and asked for another one`,
  seen: (i) => `2024-03-${String(1 + (i % 28)).padStart(2, '0')}`,
  timestamp: (i) => 874_724_710 + ((i * 7919) % 1_000_000),
  createdAt: (i) => 1_600_000_000_000 + ((i * 7919) % 1_000_000),
  bought_at: (i) => 1000 + ((i * 7919) % 5000),
  sold_year: (i) => 1700 + ((i * 37) % 300),
  date: (i) => (2000 + i / 12).toFixed(3),
  subject: (i) => 301 + (i % 12),
  Kundennummer: (i) => 4001 + (i % 12),
  patient_no: (i) => `P${10 + (i % 12)}`,
  customer: (i) => i % 2,
  class_id: (i) => i % 5,
  year_score: (i) => (i * 37) % 300,
  Comments: (i) => (i % 4 === 0 ? ['No blood sample', 'Nest not seen'][(i >> 2) % 2]! : ''),
  version: () => 3,
  source: () => 'web',
  checked: (i) => (i % 3 === 0 ? 'x' : ''),
  level: (i) => (i % 3 === 0 ? 4 : ''),
  w: (i) => 1 + (i % 3),
};

async function chosen(header: string, options: SamplesOptions = {}) {
  const names = header.split(',');
  const rows = Array.from({ length: ROWS }, (_, i) => names.map((name) => cells[name]!(i)).join());
  const got = await loadPlainSamples(host, [put(host, `${header}\n${rows.join('\n')}\n`)], options);
  return { name: got.label?.name, notLast: got.label?.notLast, told: got.warnings.join('\n') };
}

const passed: readonly (readonly [header: string, label: string, why: RegExp, SamplesOptions?])[] =
  [
    [
      'age,churn,city,id',
      'churn',
      /"id", is a row ID, so the target is "churn"; override with --label id/,
    ],
    ['churn,age,city,customer_id', 'churn', /is a row ID/],
    ['age,price,row', 'price', /is a row ID|is a row index/],
    ['class,age,notes', 'class', /has free text/],
    ['Species,age,w,notes', 'Species', /has free text/],
    ['age,price,seen', 'price', /has dates/],
    ['age,price,timestamp', 'price', /has dates/],
    ['age,churn,createdAt', 'churn', /has dates/],
    ['age,price,date', 'price', /has times/],
    ['age,price,subject', 'price', /"subject", has personal names, so the target is "price"/],
    ['age,churn,patient_no', 'churn', /has personal names/],
    ['age,price,Kundennummer', 'price', /has personal names/],
    ['Species,age,city,year', 'Species', /has years/],
    ['age,price,sold_year', 'price', /has years/],
    ['city,price,latitude,longitude', 'price', /has coordinates/],
    ['age,price,pickup_lng', 'price', /has coordinates/],
    ['age,churn,Comments', 'churn', /has remarks/],
    ['age,churn,version', 'churn', /is constant/],
    ['age,churn,source', 'churn', /is constant/],
    ['age,churn,checked', 'churn', /is constant/],
    ['age,churn,level', 'churn', /is constant/],
    ['price,churn,age,id', 'churn', /is a row ID/],
    ['age,price,max_price,id', 'price', /is a row ID/],
    ['w,year,id', 'w', /is a row ID/],
    ['age,churn,event_id', 'churn', /is a row ID/],
    ['age,w,city,notes', 'city', /so the target is "city"/],
    ['age,churn,w', 'churn', /is used by --sample-weight/, { rowColumns: { weights: 'w' } }],
    ['age,churn,w', 'churn', /is used by --drop/, { table: { drop: ['w'] } }],
  ];

for (const [header, label, why, options] of passed) {
  test(`an implausible last column is skipped as the default target: ${header}${options ? ', by options' : ''}`, async () => {
    const { name, notLast, told } = await chosen(header, options);
    assert.is(name, label);
    assert.is(notLast, true);
    assert.match(told, why);
  });
}

test('regression and classification choose the same default target', async () => {
  for (const header of ['age,price,id', 'age,price,version', 'price,age,row']) {
    assert.is((await chosen(header, { labels: 'number' })).name, 'price', header);
  }
});

test('a plausible last column is the default target, regardless of other names', async () => {
  for (const header of [
    'churn,age,city',
    'price,class,age',
    'id,price,Species',
    'age,notes,w',
    'price,age,target',
    'price,age,bought_at',
    'price,age,year_score',
    'age,city,year',
    'age,latitude,longitude',
    'age,price,how_long',
    'age,price,customer',
    'age,price,class_id',
  ]) {
    const { name, notLast } = await chosen(header);
    assert.is(name, header.split(',').at(-1));
    assert.is(notLast, undefined);
  }
  for (const usual of ['churn', 'Attrition', 'Diagnosis']) {
    const { told } = await chosen(`${usual},age,price`);
    assert.match(told, new RegExp(`to predict "${usual}" instead, add --label ${usual}`));
  }
});

test('a last column that is one of several measurements needs --label beside a single column of names', async () => {
  const load = (
    header: string,
    formatLast: (i: number) => number,
    options: SamplesOptions = {},
  ) => {
    const rows = Array.from({ length: ROWS }, (_, i) =>
      ['ABC'[i % 3], ...[3, 5, 7].map((step) => (i * step) % 16), formatLast(i)].join(),
    );
    const path = put(host, `${header}${rows.join('\n')}\n`);
    return captureRefusal(() => loadPlainSamples(host, [path], options));
  };
  const measure = (i: number) => (i * 11) % 16;
  assert.match(await load('', measure), /^ERR_CONFIG .*--label 0 or --label 4/);
  assert.match(await load('letter,a,b,c,d\n', measure), /--label letter or --label d/);
  assert.is(await load('letter,a,b,c,grade\n', measure), 'nothing');
  assert.is(await load('', (i) => (i >> 1) % 3), 'nothing');
  for (const options of [{ label: '4' }, { labels: 'number' }] as const)
    assert.is(await load('', measure, options), 'nothing');
});

test('an explicit label is used even if it is an ID column', async () => {
  const { name, told } = await chosen('age,churn,id', { label: 'id' });
  assert.is(name, 'id');
  assert.not.match(told, /so "churn"/);
});

test.run();
