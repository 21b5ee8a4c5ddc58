// assembly/parse/matrix.ts, counts.ts and text-flags.ts: halves of symmetric matrices, tables of counts, and text
// that parsers cannot read.
import * as assert from 'uvu/assert';
import { test } from 'uvu';
import { onEveryBuild, same } from '../helpers/lab.ts';

onEveryBuild('triples_mirror mirrors the off-diagonal entries', (lab) => {
  const state = lab.output(new Float64Array(8));
  const row = lab.output(Int32Array.of(2, 1, 3, 0, 0, 0));
  const column = lab.output(Int32Array.of(1, 1, 0, 0, 0, 0));
  const x = lab.output(Float32Array.of(5, 7, -2, 0, 0, 0));
  assert.is(lab.kernels.triples_mirror(3, -1, state, row, column, x), 5);
  same(lab.i32(row, 5), [2, 1, 3, 1, 0], 'rows');
  same(lab.i32(column, 5), [1, 1, 0, 2, 3], 'columns');
  same(lab.f32(x, 5), [5, 7, -2, -5, 2], 'values');
  same([lab.f64(state, 8)[6]!, ...lab.f32(state + 56, 2)], [-3, -5, 2], 'sum, least and largest');
  lab.check('mirror');
});

for (const skip of [0, 1]) {
  onEveryBuild(
    `f32_half_to_rows expands a triangle ${skip ? 'without' : 'with'} the diagonal`,
    (lab) => {
      const size = 5;
      const want = Array.from({ length: size }, () => new Array<number>(size).fill(0));
      const values: number[] = [];
      for (let column = 0; column < size; column++) {
        for (let row = column + skip; row < size; row++) {
          values.push(10 * column + row);
          want[row]![column] = 10 * column + row;
          want[column]![row] = row === column ? 11 * row : -(10 * column + row);
        }
      }
      const x = lab.output(new Float32Array(size * 8));
      const cut = 4;
      for (const [first, part] of [
        [0, values.slice(0, cut)],
        [cut, values.slice(cut)],
      ] as const) {
        const from = lab.input(Float32Array.from(part));
        lab.kernels.f32_half_to_rows(part.length, first, size, skip, -1, size, 8, 0, from, x);
      }
      same(
        lab.f32(x, size * 8),
        want.flatMap((row) => [...row, 0, 0, 0]),
        'rows',
      );
      lab.check('half');
    },
  );
}

onEveryBuild('parse_documents reads names, labels and nonzero counts', (lab) => {
  const text = Buffer.from('first,0,3,red,12\n\n"sec,ond", ,1,blue,0\n');
  const at = lab.output(new Uint8Array(text));
  const [state, labels] = [
    lab.output(new Uint8Array(4096)),
    lab.output(new Uint8Array(64 + 8192 * 4 + 16 * 64)),
  ];
  const [target, names, rowStart] = [lab.output(8), lab.output(16), lab.output(12)];
  const [index, counts] = [lab.output(40), lab.output(40)];
  const dates = lab.output(8);
  const range = [at, at + text.length, state] as const;
  const answer = lab.kernels.parse_documents(
    ...range,
    44,
    5,
    -1,
    3,
    -1,
    0,
    0,
    1e6,
    0,
    0,
    0,
    2,
    10,
    64,
    64,
    labels,
    target,
    dates,
    names,
    rowStart,
    index,
    counts,
  );
  assert.is(answer, 0);
  same(lab.i32(rowStart, 3), [0, 2, 3], 'rows');
  same(lab.i32(index, 3), [1, 2, 1], 'words, numbered without name and label');
  same(lab.i32(counts, 3), [3, 12, 1], 'counts');
  same(lab.i32(target, 2), [0, 1], 'labels');
  const places = lab.u32(names, 4);
  const found = [0, 2].map((i) => text.toString('utf8', places[i]! - at, places[i + 1]! - at));
  assert.equal(found, ['first', 'sec,ond']);
  lab.check('counts');
});

onEveryBuild(
  'text_oddities detects invalid UTF-8, combining accents and CR line endings',
  (lab) => {
    const cases: readonly (readonly [string | Uint8Array, number])[] = [
      [`${'plain text, '.repeat(20)}\n`, 0],
      [`${'grün und süß; '.repeat(20)}\n`, 0],
      [
        Buffer.concat([
          Buffer.from('x'.repeat(90)),
          Buffer.of(0xfc, 0x72),
          Buffer.from(`${'y'.repeat(50)}\n`),
        ]),
        1,
      ],
      [`${'y'.repeat(70)}e\u0301${'y'.repeat(70)}\n`, 2],
      [`${'a,b'.repeat(30)}\r${'c,d'.repeat(30)}\n`, 4],
      [`${'a,b'.repeat(30)}\r\n${'c,d'.repeat(30)}\r\n`, 0],
    ];
    for (const [text, want] of cases) {
      lab.reset();
      const bytes = new Uint8Array(
        Buffer.concat([Buffer.alloc(16), Buffer.from(text), Buffer.alloc(80)]),
      );
      const at = lab.input(bytes) + 16;
      const end = at + Buffer.from(text).length;
      assert.is(lab.kernels.text_oddities(at, end), want, String(text).slice(60, 100));
    }
  },
);

test.run();
