// JavaScript values as cells. The classes have the fields and methods of the drivers' types that they are named after.
import { runInNewContext } from 'node:vm';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { lookUpColumn, toRecord } from '../../src/data/cells/records.ts';
import { isCell, isList, isRecord, toCell } from '../../src/data/cells/values.ts';
import { Decimal, Decimal128, Long, ObjectId, toModelInstance } from '../helpers/driver-values.ts';

const foreignDate: unknown = runInNewContext('new Date(5)');

class DuckDbList {
  readonly items = [1, 2];
  toString = () => '[1, 2]';
}

const cells: readonly (readonly [string, unknown, unknown])[] = [
  ['a BigInt', 2n ** 63n, 2n ** 63n],
  ['a numeric string', '007', '007'],
  ['a decimal', new Decimal('12.50'), 12.5],
  ['a decimal that is NaN', new Decimal('NaN'), null],
  ['a Decimal128', new Decimal128('-0.25'), -0.25],
  ['a short Long', new Long(7n), 7],
  ['a long Long', new Long(9007199254740993n), '9007199254740993'],
  ['an ObjectId that looks like a number', new ObjectId('1e2'), '0000000000000000000001e2'],
  ['a Buffer of one byte', Buffer.from([1]), 1],
  ['a longer Buffer', Buffer.from('abc'), 'YWJj'],
  ['a Date of another realm', foreignDate, foreignDate],
  ['an invalid Date', new Date(NaN), null],
  ['an object with toDate', { seconds: 1, toDate: () => new Date(1000) }, new Date(1000)],
  ['boxed values', Object(false), false],
  ['a boxed number', Object(2.5), 2.5],
  ['Extended JSON', { $numberDouble: '50.5' }, 50.5],
  ['Extended JSON that is missing', { $numberDouble: 'NaN' }, null],
];

for (const [name, value, expected] of cells) {
  test(`toCell converts ${name}`, () => {
    assert.equal(toCell(value), expected);
    assert.ok(isCell(toCell(value)));
  });
}

test('toCell tells lists from records', () => {
  const lists = [[1, 2], Float32Array.of(1, 2), new Set([1, 2]), new DuckDbList()].map(toCell);
  assert.equal(
    lists.map((list) => isList(list) && [...list].join()),
    ['1,2', '1,2', '1,2', '1,2'],
  );
  const records: unknown[] = [
    runInNewContext('({ a: 1 })'),
    new Map([['a', 1]]),
    toModelInstance({ a: 1 }),
  ];
  for (const record of records) {
    assert.ok(isRecord(toCell(record)));
    assert.is(lookUpColumn({ record }, 'record.a'), 1);
  }
});

test('a class instance supplies columns through its record, getters or own fields', () => {
  class Private {
    readonly #a = 1;
    get a() {
      return this.#a;
    }
  }
  class Entity {
    readonly a = 1;
    get derived() {
      return 2;
    }
    toJSON = undefined;
  }
  class Attributes {
    readonly _attributes = { a: 1 };
    toJSON() {
      return this._attributes;
    }
  }
  for (const row of [toModelInstance({ a: 1 }), new Private(), new Attributes()]) {
    assert.equal({ ...toRecord(row) }, { a: 1 });
    assert.equal([lookUpColumn(row, 'a'), lookUpColumn(row, 'toJSON')], [1, undefined]);
  }
  assert.equal(Object.keys(toRecord(new Entity())), ['a', 'toJSON']);
});

test('looking up a column does not touch the other fields', () => {
  const row = {
    a: { b: 1 },
    get lazy(): never {
      throw new Error('not loaded');
    },
  };
  assert.equal([lookUpColumn(row, 'a.b'), lookUpColumn(row, 'c')], [1, undefined]);
});

test.run();
