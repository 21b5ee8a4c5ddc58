// Tabular data kernels: column profiling and feature encoding, on small inline inputs.
import * as assert from 'uvu/assert';
import { test } from 'uvu';
import { onEveryBuild } from '../helpers/lab.ts';
import { encodeTable, FACTS, profileTable, splitTable } from '../helpers/split-table.ts';

const zeros = (bytes: number) => new Uint8Array(bytes);
/** Lines, and room behind them: a scan reads 16 bytes at a time. */
const lines = (text: string) => Uint8Array.from(Buffer.from(text + '\0'.repeat(32)));

onEveryBuild(
  'table: cells are stored as values, or as dictionary entries if their text is needed',
  (lab) => {
    const text = '1.5,2021-03-04 12:00:00,7\n\nx,2021-03-04 00:00:00,7\n1.250,5,8\n';
    const { rows, columns, lines: numbers } = splitTable(lab, text, 3, [7, 7, 7 | 8]);
    const describe = (field: number) => {
      const [cells = 0, , entries, type] = lab.i32(columns + 32 * field, 4);
      const codes = lab.i32(cells >>> 0, 2 * rows);
      const read = (value: number, row: number) =>
        Number.isNaN(value) ? `#${codes[2 * row]}` : value;
      return [type, entries, ...[...lab.f64(cells >>> 0, rows)].map(read)];
    };
    assert.equal([0, 1, 2].map(describe), [
      [1, 1, 1.5, '#0', 1.25],
      [2, 2, 18_690.5, '#0', '#1'],
      [0, 2, '#0', '#0', '#1'],
    ]);
    assert.equal([...lab.i32(numbers, rows)], [0, 2, 3]);
    lab.check('split');
  },
);

onEveryBuild('table: selected rows and fields of a matrix become columns', (lab) => {
  for (const Type of [Float32Array, Float64Array]) {
    const x = lab.output(Type.of(1, 2, 3, 4, 5, 6, 7, 8, Infinity, 10, 11, 12));
    const [rows, selected] = [
      lab.output(Int32Array.of(0, 2, 3)),
      lab.output(Uint8Array.of(1, 0, 1)),
    ];
    const [columns, cells] = [lab.output(zeros(96)), lab.output(zeros(64))];
    lab.kernels.columns_from_matrix(
      3,
      3,
      Type.BYTES_PER_ELEMENT,
      x,
      rows,
      selected,
      8,
      columns,
      cells,
    );
    const describe = (field: number) => {
      const [at = 0, , entries, type] = lab.i32(columns + 32 * field, 4);
      return [type, entries, ...(at === 0 ? [] : lab.f64(at >>> 0, 3))].join();
    };
    assert.equal([0, 1, 2].map(describe), ['1,0,1,7,10', '0,0', '1,1,3,NaN,12']);
    lab.check('matrix');
  }
});

onEveryBuild('table: typed values become cells, and texts are trimmed', (lab) => {
  const x = lab.output(Float64Array.of(-43_200_000, Infinity, 9e15, -0));
  assert.is(lab.kernels.column_from_values(3, 1, x), 2);
  assert.is(lab.kernels.column_from_values(1, 0, x + 24), 0);
  assert.equal([...lab.f64(x, 4)].map(String), ['-0.5', 'NaN', 'NaN', '0']);
  assert.equal([lab.i32(x + 8, 1)[0], 1 / lab.f64(x + 24, 1)[0]!], [0, Infinity]);
  const at = lab.output(lines(' a b\u00a0\n'));
  const entry = lab.output(Int32Array.of(at, at + 6));
  lab.kernels.column_trim(1, entry);
  assert.equal(
    [...lab.i32(entry, 2)].map((address) => (address >>> 0) - at),
    [1, 4],
  );
});

onEveryBuild('table: dictionary codes become entries in order of first use', (lab) => {
  for (const hasValues of [0, 1]) {
    // All of these codes want the same slot.
    const codes = lab.output(Int32Array.of(15, -1, 7, 15, 1023, 7));
    const cells = lab.output(new Int32Array(12).fill(-5));
    assert.is(lab.kernels.column_from_codes(6, hasValues, codes, 8, lab.output(64), cells), 3);
    assert.equal([...lab.i32(codes, 3)], [15, 7, 1023]);
    const entries = lab.i32(cells, 12).filter((_, i) => i % 2 === 0);
    assert.equal([...entries], [1, hasValues === 1 ? -5 : 0, 2, 1, 3, 2]);
    lab.check('codes');
  }
});

onEveryBuild('table: a profile counts numbers, texts, dates and missing cells', (lab) => {
  const text = '1,a,2020-01-02,"1,5"\n2,,2020-01-03,"2,5"\r\n3,a,?,x\n';
  const { facts, texts } = profileTable(lab, splitTable(lab, text, 4));
  const cells = (column: number, from: number, count: number) => {
    return [...lab.i32(facts + column * FACTS + from, count)];
  };
  assert.equal(cells(0, 0, 2), [0, 3]);
  assert.equal(cells(0, 16, 1), [2], 'numbers that go up by 1');
  assert.equal([cells(1, 0, 1), cells(1, 24, 1), cells(1, 108, 1)], [[1], [2], [1]]);
  assert.equal([cells(2, 0, 1), cells(2, 64, 1)], [[1], [2]]);
  assert.equal(cells(3, 32, 1), [2], 'decimal commas');
  assert.equal([...lab.i32(texts, 1)], [6], 'distinct texts: a, two dates, two numbers, x');
  lab.check('profile');
});

onEveryBuild('table: a profile sketches distinct values, and skips columns', (lab) => {
  const rows = Array.from({ length: 600 }, (_, i) => `${i % 200},t${i % 200},${i % 3},x\n`);
  const sketch = (text: string) => {
    const { facts } = profileTable(lab, splitTable(lab, text, 4, [7, 7, 7, 0]), 10);
    return [0, 1, 2, 3].map((column) => [...lab.i32(facts + column * FACTS + 400, 8)]);
  };
  const all = sketch(rows.join(''));
  assert.equal(
    all,
    sketch(rows.slice(0, 200).reverse().join('')),
    'order and repeats do not matter',
  );
  const counts = all.map(
    (bitmaps) =>
      bitmaps
        .map((bits) => bits.toString(2))
        .join('')
        .replaceAll('0', '').length,
  );
  // 25 values set about log2(25) bits of a bitmap.
  assert.ok(
    counts[0]! > 30 && counts[1]! > 30 && counts[2]! <= 3 && counts[3] === 0,
    counts.join(),
  );
  lab.check('sketch');
});

onEveryBuild(
  'table: numbers of any length parse correctly, regardless of adjacent cells',
  (lab) => {
    const digits = '98765432109876543210987';
    const numbers = Array.from({ length: 22 }, (_, n) => digits.slice(0, n + 1)).flatMap((text) => [
      text,
      `-${text}`,
      `+${text}`,
      `.${text}`,
      `0.${text}`,
      `-0.${text}`,
      `${text}.`,
      `${text.slice(0, 3)}.${text}`,
      `${text}e-5`,
      `-0.${text}E+3`,
    ]);
    const text = numbers.map((number) => `x,${number},"${number}"\t,  ${number} \r\n`).join('');
    const table = splitTable(lab, text, 4);
    const { facts } = profileTable(lab, table);
    const counts = [1, 2, 3].map((column) => lab.i32(facts + column * FACTS + 4, 1)[0]);
    assert.equal(counts, [numbers.length, numbers.length, numbers.length]);
    const skip = [0, -1, 0, -1, 0, 0, 0, 0];
    const steps = [0, 1, 2].flatMap((column) => [1, column, 46, -1, 0, 0, 0, 0]);
    const { x } = encodeTable(lab, table, [...skip, ...steps]);
    const wanted = numbers.flatMap((number) => {
      const value = Math.fround(Number(number));
      return [value, value, value, 0];
    });
    assert.equal([...lab.f32(x, wanted.length)], wanted);
  },
);

onEveryBuild('table: rows are encoded as dense features with mean imputation', (lab) => {
  const { kernels } = lab;
  const table = splitTable(lab, '1,red,u\n,blue,v\n9,blue,NA\n4,red,u\n', 3);
  const header = new Int32Array((64 + 16 * 4 + 2 * 32) / 4);
  header[1] = 15;
  const known = lab.output(header);
  const words = lab.output(lines('redblue'));
  kernels.table_know(known, 1, words, 3, 2, 1);
  kernels.table_know(known, 1, words + 3, 4, 1, 1);
  const steps = [1, 0, 46, -1, 0, 0, 0, 0, 2, -1, 0, -1, 0, 0, 0, 0, 4, -1, 0, -1, 0, 0, 0, 0];
  const { target, x } = encodeTable(lab, table, steps, { known, labelled: 1 });
  assert.equal([...lab.i32(target, 3)], [0, 1, 0]);
  const means = lab.input(Float32Array.of(2.5, 0, 0, 0));
  kernels.table_fill_rows(3, 3, 4, means, x);
  const rows = [1, 0, 1, 0, 2.5, 1, 0, 0, 4, 0, 1, 0];
  assert.equal([...lab.f32(x, 12)], rows);
  const sums = lab.output(zeros(32));
  kernels.table_sums(3, 4, 0, x, sums);
  assert.equal([...lab.f64(sums, 3)], [7.5, 1, 2]);
});

onEveryBuild('table: words get L2-normalized TF-IDF weights', (lab) => {
  const rowStart = lab.input(Int32Array.of(0, 3, 4, 4));
  const index = lab.input(Int32Array.of(0, 2, 3, 0));
  const value = lab.output(Float32Array.of(9, 1, 4, 7));
  const rarity = lab.input(Float32Array.of(1.5, 2));
  lab.kernels.table_weigh(3, rowStart, index, value, 2, 2, rarity);
  const own = [1.5, 2 * (1 + Math.log(4))];
  const length = Math.hypot(...own);
  const want = [9, own[0]! / length, own[1]! / length, 7];
  lab.f32(value, 4).forEach((found, i) => assert.ok(Math.abs(found - want[i]!) < 1e-6));
  lab.check('words');
});

onEveryBuild('table: missing sparse entries are imputed with the mean', (lab) => {
  const means = lab.input(Float32Array.of(5, 6));
  const index = lab.input(Int32Array.of(1, 0, 1));
  const value = lab.output(Float32Array.of(NaN, 3, NaN));
  lab.kernels.table_fill_entries(3, means, index, value);
  assert.equal([...lab.f32(value, 3)], [6, 3, 6]);
});

onEveryBuild('table: weighted column sums agree for dense and sparse rows', (lab) => {
  // The last column has the weights: the third row has none.
  const cells = [2, NaN, 1, 0, 4, 3, 3, 0, 100, 100, NaN, 0];
  const x = lab.input(Float32Array.from(cells));
  const want = [2 + 12, 0, 9, 1, 1 + 9, 0, 4];
  const sums = lab.output(zeros(7 * 8));
  lab.kernels.table_weighted_rows(3, 3, 4, 0, x, 2, sums);
  assert.equal([...lab.f64(sums, 7)], want);
  const bytes = lab.input(Uint8Array.of(2, 5, 1, 0, 4, 3, 3, 0));
  const ofBytes = lab.output(zeros(7 * 8));
  lab.kernels.table_weighted_rows(2, 3, 4, 1, bytes, 2, ofBytes);
  assert.equal([...lab.f64(ofBytes, 7)], [14, 0, 14, 0, 10, 0, 4]);
  const rowStart = lab.input(Int32Array.of(0, 3, 6, 7));
  const index = lab.input(Int32Array.of(0, 1, 2, 0, 1, 2, 0));
  const value = lab.input(Float32Array.of(2, NaN, 1, 4, 3, 3, 100));
  const ofEntries = lab.output(zeros(7 * 8));
  lab.kernels.table_weighted_entries(3, 3, rowStart, index, value, 2, ofEntries);
  assert.equal([...lab.f64(ofEntries, 7)], want);
  lab.check('weighted sums');
});

test.run();
