// DuckDB's values as features. These stand-ins have the names and fields of its classes; the long tier uses the real ones.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { toFeatureCell } from '../../src/data/cells/typed-values.ts';

function createValue(type: string, fields: object, text = ''): object {
  const prototype = { constructor: { name: `DuckDB${type}Value` }, toString: () => text };
  return Object.assign(Object.create(prototype) as object, fields);
}

const timestamp = createValue('Timestamp', { micros: 1_000_000n }, '1970-01-01 00:00:01');

test('DuckDB values: a timestamp is its text, and in a list a date', () => {
  assert.is(toFeatureCell(timestamp), '1970-01-01 00:00:01');
  const items = [timestamp, createValue('Date', { days: 2 })];
  assert.equal(toFeatureCell(createValue('List', { items })), [
    new Date(1000),
    new Date('1970-01-03'),
  ]);
});

test('DuckDB values: maps and structs are records, also in lists', () => {
  const price = createValue('Decimal', { value: 1250n, scale: 2 });
  const items = [
    createValue('Struct', { entries: { price } }),
    createValue('Map', { entries: [{ key: 'count', value: 3 }] }),
  ];
  assert.equal(toFeatureCell(createValue('List', { items })), [{ price: 12.5 }, { count: 3 }]);
});

test.run();
