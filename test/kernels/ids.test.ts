// assembly/parse/ids.ts and named-ratings.ts: tables of ids, and ratings that name them.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { parseErrorCode } from '../../src/data/parse/codes.ts';
import { IdTable } from '../../src/engine/memory/bindings/parse/ids.ts';
import { onEveryBuild, type Lab } from '../helpers/lab.ts';

const ROOM = 64;
const toBytes = (text: string) => new Uint8Array(Buffer.from(text));

/** A table with room for ROOM ids and `slots` slots at first; texts are copied when it is shared. */
function makeTable(lab: Lab, { slots = 128, shared = false } = {}) {
  const entries = lab.output(ROOM * 12);
  const place = lab.output(ROOM * 2 * 4);
  const texts = shared ? lab.output(new Uint8Array(ROOM * 16)) : 0;
  const table = lab.output(new Int32Array(16));
  const set = ({ offset }: { offset: number }, value: number) =>
    lab.kernels.i32_fill(1, value, table + offset);
  set(IdTable.fields.entries, entries);
  set(IdTable.fields.text, texts);
  lab.kernels.ids_slots(table, place, slots);
  const cell = ({ offset }: { offset: number }) => lab.i32(table + offset, 1)[0] ?? 0;
  return { table, set, cell };
}

/** Puts lines into a table; returns the result for each. */
function enter(lab: Lab, table: number, lines: readonly string[]): number[] {
  const bytes = toBytes(lines.map((line) => `${line}\n`).join(''));
  const at = lab.input(bytes, 3);
  const numbers = lab.output(lines.length * 4);
  lab.kernels.ids_lines(at, at + bytes.length, table, numbers);
  return [...lab.i32(numbers, lines.length)];
}

function readTexts(lab: Lab, { table, cell }: ReturnType<typeof makeTable>): string {
  const room = cell(IdTable.fields.count);
  const to = lab.output(cell(IdTable.fields.bytes) + room);
  const bytes = lab.kernels.ids_texts(table, lab.output(room * 4), to);
  return Buffer.from(lab.u8(to, bytes)).toString();
}

const ids = ['a', 'b', '', '12345678', '123456789', 'é', 'a', '12345678', 'b b'];

onEveryBuild('ids: lines get their entries across the groups that are prefetched', (lab) => {
  for (const count of [63, 64, 65, 200]) {
    lab.reset();
    const { table } = makeTable(lab, { shared: true });
    const entries = Array.from({ length: count }, (_, i) => i % 40);
    const lines = entries.map((entry) => 'x'.repeat(entry % 3 ? 0 : 17) + entry);
    for (const _ of [1, 2]) assert.equal(enter(lab, table, lines), entries);
  }
});

onEveryBuild('ids: equal strings of any length share one entry', (lab) => {
  lab.reset();
  const made = makeTable(lab, { shared: true });
  assert.equal(enter(lab, made.table, ids), [0, 1, 2, 3, 4, 5, 0, 3, 6]);
  assert.is(readTexts(lab, made), 'a\nb\n\n12345678\n123456789\né\nb b\n');
  made.set(IdTable.fields.isComplete, 1);
  assert.equal(enter(lab, made.table, ['b', 'c', '1234567']), [1, -1, -1]);
  lab.check('ids');
});

onEveryBuild('ids: integer IDs are detected and keep their numeric order', (lab) => {
  for (const [lines, whole] of [
    [['12', '7', '2147483646'], 1],
    [['12', '2147483647'], 0],
    [['99999999999999999999'], 0],
    [['07'], 0],
    [['0', '5'], 1],
    [['5', ''], 0],
    [['1.5'], 0],
  ] as const) {
    lab.reset();
    const made = makeTable(lab, { shared: true });
    enter(lab, made.table, lines);
    assert.is(lab.kernels.ids_integers(made.table), whole, lines.join());
    const extent = [made.cell(IdTable.fields.lowest), made.cell(IdTable.fields.highest)];
    if (whole === 1)
      assert.equal(extent, [Math.min(...lines.map(Number)), Math.max(...lines.map(Number))]);
    const numbers = lab.output(lines.length * 4);
    made.set(IdTable.fields.numbers, numbers);
    lab.kernels.ids_values(made.table, 5, 8);
    const wanted = lines.map((line) => (/^\d+$/.test(line) ? Number(line) - 5 : -1));
    const inside = wanted.map((number) => (number >= 0 && number < 8 ? number : -1));
    const found = [...lab.i32(numbers, lines.length)];
    assert.equal(
      found.map((number) => Math.max(-1, number)),
      inside,
      lines.join(),
    );
    // Unknown ids stay distinct.
    assert.is(
      new Set(found).size,
      new Set(lines.map((line) => (/^\d+$/.test(line) ? Number(line) : line))).size,
    );
    lab.check(lines.join());
  }
});

onEveryBuild('ids: entries are numbered in order of first appearance', (lab) => {
  lab.reset();
  const made = makeTable(lab, { shared: true });
  enter(lab, made.table, ['late', 'first', 'unused', 'second']);
  made.set(IdTable.fields.numbers, lab.output(new Int32Array(4).fill(-1)));
  const columns = [
    [1, 3, 1],
    [0, 3],
  ].map((column) => lab.output(Int32Array.from(column)));
  lab.kernels.ids_number(3, made.table, columns[0]!);
  lab.kernels.ids_number(2, made.table, columns[1]!);
  assert.equal([...lab.i32(columns[0]!, 3)], [0, 1, 0]);
  assert.equal([...lab.i32(columns[1]!, 2)], [2, 1]);
  assert.is(readTexts(lab, made), 'first\nsecond\nlate\n');
  const text = lab.input(toBytes('first\nsecond\n\nlate\n'));
  const places = lab.output(3 * 8);
  lab.kernels.ids_places(text, 3, lab.input(Int32Array.from([0, 2, 3])), places);
  assert.equal(
    [...lab.u32(places, 6)].map((at) => at - text),
    [0, 5, 13, 13, 14, 18],
  );
  lab.check('numbers');
});

onEveryBuild('i32_count counts the occurrences of a value', (lab) => {
  assert.is(lab.kernels.i32_count(4, -1, lab.input(Int32Array.of(3, -1, 4, 5))), 1);
});

type Rules = readonly [
  delimiter: string,
  fields: number,
  user: number,
  item: number,
  rating: number,
];

/** Triples as texts, or the code, line and byte of the first violation. */
function parse(lab: Lab, text: string, [delimiter, fields, user, item, rating]: Rules) {
  lab.reset();
  // One slot at first: the block's tables double as they fill.
  const [users, items] = [makeTable(lab, { slots: 2 }), makeTable(lab, { slots: 2 })];
  // Quotes are taken out in place.
  const bytes = toBytes(text);
  const at = lab.output(bytes);
  const state = lab.output(new Uint8Array(128));
  const [u = 0, i = 0, x = 0] = [0, 1, 2].map(() => lab.output(ROOM * 4));
  const sign = delimiter.charCodeAt(0);
  const answer = lab.kernels.parse_named_ratings(
    at,
    at + bytes.length,
    state,
    sign,
    35,
    fields,
    user,
    item,
    rating,
    -1,
    0,
    0,
    ROOM,
    users.table,
    items.table,
    u,
    i,
    x,
    0,
    0,
    0,
  );
  lab.check(text);
  const [found = 0, place = 0, line = 0, rows = 0] = lab.i32(state, 4);
  if (answer !== 0) return [found, line, (place >>> 0) - at];
  const names = [users, items].map((side) => {
    const shared = makeTable(lab, { shared: true });
    const numbers = lab.output(ROOM * 4);
    lab.kernels.ids_merge(side.table, shared.table, numbers);
    return readTexts(lab, shared).split('\n');
  });
  const [us, is, xs] = [lab.i32(u, rows), lab.i32(i, rows), lab.f32(x, rows)];
  return [...xs].map((value, row) => `${names[0]![us[row]!]} ${names[1]![is[row]!]} ${value}`);
}

const plain: Rules = [',', 3, 0, 1, 2];
const good: readonly (readonly [string, Rules, readonly string[]])[] = [
  ['a,b,3\nc,b,4.5\na,b,1\n', plain, ['a b 3', 'c b 4.5', 'a b 1']],
  ['"a, ""x""",b,"3"\n', plain, ['a, "x" b 3']],
  ['"Weird" Al,"open,3\n', plain, ['"Weird" Al "open 3']],
  ['  a , b ,3 \r\n\n , , \n# note\n7.0,1.5,2,\n', plain, ['a b 3', '7 1.5 2']],
  ['3,5;x;a;b\n', [';', 4, 2, 3, 0], ['a b 3.5']],
  ['a  b\t3 9\n"c d" e 4 9\r\n', [' ', 4, 0, 1, 2], ['a b 3', 'c d e 4']],
  ['a:b::c::3::99\n', [':', 4, 0, 1, 2], ['a:b c 3']],
  ['a\tb c\t\n', ['\t', 3, 0, 1, -1], ['a b c 1']],
];
const bad: readonly (readonly [
  string,
  Rules,
  readonly [code: number, line: number, at: number],
])[] = [
  ['a,b,3\n,b,3\n', plain, [parseErrorCode.EMPTY_FIELD, 1, 6]],
  ['a,b\n', plain, [parseErrorCode.EMPTY_FIELD, 0, 3]],
  ['a,b,x\n', plain, [parseErrorCode.BAD_NUMBER, 0, 4]],
  ['a,b,1e99\n', plain, [parseErrorCode.LARGE_NUMBER, 0, 4]],
  ['a,b,"1,250"\n', plain, [parseErrorCode.AMBIGUOUS_NUMBER, 0, 4]],
  ['a,b,3,4\n', plain, [parseErrorCode.MANY_FIELDS, 0, 6]],
];

onEveryBuild(
  'the ratings parser handles string IDs, column order, quotes, spaces and comments',
  (lab) => {
    for (const [text, rules, wanted] of good) assert.equal(parse(lab, text, rules), wanted, text);
    for (const [text, rules, wanted] of bad) assert.equal(parse(lab, text, rules), wanted, text);
    const many = Array.from({ length: ROOM }, (_, k) => `u${k} i${k % 3} 1`);
    assert.equal(parse(lab, `${many.join('\n')}\n`, [' ', 3, 0, 1, 2]), many);
  },
);

test.run();
