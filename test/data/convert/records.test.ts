// JSON records as tables: column order, numeric precision and nesting depth.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { limits } from '../../../src/base/limits.ts';
import { openAsText, openFailure } from '../../helpers/opened.ts';

const json = { wrapping: 'json' } as const;
const openLines = (...records: readonly string[]) => openAsText(`${records.join('\n')}\n`, json);
const readHeader = async (...records: readonly string[]) => (await openLines(...records)).lines[0];

const y = '"y": 1';
const orders: readonly (readonly [what: string, columns: string, records: readonly string[]])[] = [
  [
    'a key missing from the first record is placed between its neighbors',
    'a,b,y',
    [`{"a": 1, ${y}}`, `{"a": 1, "b": 2, ${y}}`],
  ],
  [
    'columns are ordered even if no record has every key',
    'a,b,c,y',
    [`{"a": 1, ${y}}`, `{"b": 1, "c": 2, ${y}}`, '{"a": 1, "b": 3}', '{"a": 2, "c": 4}'],
  ],
  [
    'the label may be missing from the first record',
    'a,b,y',
    ['{"a": 1, "b": 2}', `{"a": 1, ${y}}`, `{"b": 1, ${y}}`],
  ],
  [
    'the most complete record determines the column order',
    'a,b,c,y',
    [`{"a": 1, ${y}}`, `{"a": 1, "c": 2, ${y}}`, `{"a": 1, "b": 2, "c": 3, ${y}}`],
  ],
  ['numeric keys keep their positions', 'x,2019,2020', ['{"x": 5, "2019": 1, "2020": "a"}']],
  [
    'nested values take the position of their key',
    'v.0,v.1,s.b,s.2,y',
    [`{"v": null, "s": {"b": 1}, ${y}}`, `{"v": [1, 2], "s": {"b": 1, "2": 0}, ${y}}`],
  ],
  [
    'a rare key order is ignored',
    'a,b,y',
    [...Array<string>(20).fill(`{"a":1,"b":2,${y}}`), `{${y},"a":1}`],
  ],
];
for (const [what, columns, records] of orders) {
  test(`records: ${what}`, async () => {
    const { lines, notes } = await openLines(...records);
    assert.is(lines[0], columns);
    assert.equal(notes, []);
    const list = await openAsText(`[${records.join(',\n')}]`, json);
    assert.equal(list.lines, lines);
  });
}

test('records: the key of a one-hot "output" object becomes the class', async () => {
  const { lines } = await openLines(
    '{"input": {"r": 0.5, "g": 1}, "output": {"black": 1}}',
    '{"input": {"r": 0.1, "g": 0}, "output": {"0": 1}}',
  );
  assert.equal(lines.slice(0, 3), ['input.r,input.g,output', '0.5,1,black', '0.1,0,0']);
});

test('records: warns if the last column is ambiguous', async () => {
  const { lines, notes } = await openLines(
    '{"a": 1, "b": 2}',
    '{"a": 1, "c": 2}',
    '{"a": 2, "c": 3}',
  );
  assert.is(lines[0], 'a,b,c');
  assert.match(notes.join(), /"c" as the last column, not "b"; choose the target with --label/);
});

test('records: numeric keys are read in the JSON layouts of pandas', async () => {
  const wanted = ['x,2019,2020', 'a,1,2', 'b,3,4'];
  const forms = [
    '{"x": {"0": "a", "1": "b"}, "2019": {"0": 1, "1": 3}, "2020": {"0": 2, "1": 4}}',
    '{"0": {"x": "a", "2019": 1, "2020": 2}, "1": {"x": "b", "2019": 3, "2020": 4}}',
    '{"columns": ["x", 2019, 2020], "index": [0, 1], "data": [["a", 1, 2], ["b", 3, 4]]}',
    '{"rows": [{"x": "a", "2019": 1, "2020": 2}, {"x": "b", "2019": 3, "2020": 4}]}',
  ];
  for (const form of forms) assert.equal((await openAsText(form, json)).lines, wanted, form);
});

test('records: numbers keep their value, and ids their digits', async () => {
  const numbers = [
    '0.30000000000000004',
    '0.8414709848078965',
    '-12.345678901234567',
    '1e-7',
    '-0',
    '1E+300',
    '1234567890123456.5',
    '9007199254740993',
    '-12345678901234567890',
    '0.1234567890123456789',
  ];
  const text = (column: string) =>
    JSON.stringify(`0.1234567890123456 ${column} \\"1234567890123456789`);
  const record = `{${numbers.map((n, i) => `"c${i}": ${n}`).join(', ')}, "s": ${text('s')}}`;
  const wanted = numbers.map((n) => (/^-?\d{16,}$/.test(n) ? n : String(Number(n))));
  for (const form of [record, `[${record}]`, `{"rows": [${record}]}`, `{"0": ${record}}`]) {
    const { lines } = await openAsText(form, json);
    assert.equal(lines[1]?.split(',').slice(0, numbers.length), wanted, form.slice(0, 20));
  }
  const { lines } = await openLines('[0.30000000000000004, NaN, 1]', '[1, 2, -Infinity]');
  assert.equal(lines, ['0.30000000000000004,,1', '1,2,-Infinity']);
});

test('records: too many distinct keys are rejected', async () => {
  const keys = (from: number) => Array.from({ length: 60_000 }, (_, i) => `"k${from + i}":1`);
  const text = [0, 60_000].map((from) => `{${keys(from).join()}}`).join('\n');
  assert.match(
    await openFailure(text, json),
    /^ERR_DATA FILE: records can have at most 100000 distinct keys/,
  );
});

test('records: values may be nested up to a limit', async () => {
  const nested = (levels: number) => `${'{"a":'.repeat(levels)}1${'}'.repeat(levels)}`;
  const most = limits.nestingMax;
  assert.is(await readHeader(nested(most), nested(most)), Array<string>(most).fill('a').join('.'));
  const rule = new RegExp(
    `^ERR_DATA FILE:2:${5 * most + 1}: .* ${most} levels deep; .* level ${most + 1}$`,
  );
  for (const levels of [most + 1, 6000]) {
    assert.match(await openFailure(`{"a": 1}\n${nested(levels)}\n`, json), rule);
  }
  const lists = `${'['.repeat(20_000)}${']'.repeat(20_000)}`;
  assert.match(await openFailure(lists, json), /^ERR_DATA FILE:1:\d+: .* levels deep/);
});

test.run();
