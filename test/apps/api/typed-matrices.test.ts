// Typed arrays are copied in bulk. They must give the results and errors of plain arrays, which are read value by value.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../../src/base/lists.ts';
import { close, crossValidate, Lasso } from '../../../src/index.ts';
import { captureRefusal } from '../../helpers/refusal.ts';

// Several steps of the copy.
const rows = 7001;
const lasso = new Lasso({ threads: 1, alpha: 1e-3 });
const createCells = (columns: number) => upTo(rows * columns).map((i) => (i * i) % 101);
const y = upTo(rows).map((row) => (row * row) % 101);

/** The plain form first. */
function listDenseForms(cells: number[]) {
  const unaligned = Float32Array.from([0, ...cells]).subarray(1);
  const shape = [rows, cells.length / rows] as const;
  return [cells, Float32Array.from(cells), unaligned, Float64Array.from(cells)].map((data) => ({
    data,
    shape,
  }));
}

function listSparseForms(value: number[]) {
  const columns = value.length / rows;
  const rowStart = upTo(rows + 1).map((row) => row * columns);
  const index = value.map((_, i) => i % columns);
  const typed = { columns, rowStart: Int32Array.from(rowStart), index: Uint32Array.from(index) };
  return [
    { columns, rowStart, index, value },
    { ...typed, value: Float32Array.from(value) },
  ];
}

for (const [name, listForms] of Object.entries({
  dense: listDenseForms,
  sparse: listSparseForms,
})) {
  type Form = ReturnType<typeof listForms>[number];
  const compare = async (cells: number[], use: (X: Form) => Promise<unknown>) => {
    const [plain, ...typed] = listForms(cells);
    const expected = await use(plain!);
    for (const X of typed) assert.equal(await use(X), expected);
  };

  test(`typed and plain arrays give the same model, with offsets and missing labels (${name})`, async () => {
    const fit = (labels: ArrayLike<number> & object) => async (X: Form) =>
      (await lasso.fit(X, labels)).coef;
    await compare(createCells(4), fit(y));
    await compare(createCells(5), fit(Float32Array.from(y).with(5, NaN)));
    await compare(
      createCells(3).map((x, i) => (i % 3 ? x : x + 1e7)),
      fit(y),
    );
  });

  test(`typed matrices: an error names the invalid value (${name})`, async () => {
    const cells = createCells(5).with(5 * rows - 900, Infinity);
    await compare(cells, (X) => captureRefusal(() => lasso.fit(X, y)));
  });

  test(`typed and plain arrays give the same cross-validation scores (${name})`, async () => {
    const options = { cv: 2, sampleWeight: y.map((label) => 1 + (label % 3)) };
    await compare(createCells(5), (X) => crossValidate(lasso, X, Int32Array.from(y), options));
  });
}

test('a typed matrix may be overwritten right after the call, even if the job is queued', async () => {
  const [plain, X] = listDenseForms(createCells(5));
  const onAllCores = new Lasso({ alpha: 1e-3 });
  const fits = [X!, X!, plain!].map((matrix) => onAllCores.fit(matrix, y));
  X!.data.fill(NaN);
  const [started, queued, expected] = (await Promise.all(fits)).map((model) => model.coef);
  assert.equal([started, queued], [expected, expected]);
});

test('typed and plain arrays give the same cross-validation scores on wide rows', async () => {
  const [cells, labels] = [y.slice(0, 7000), y.slice(0, 70)];
  const score = (data: ArrayLike<number>) =>
    crossValidate(lasso.clone({ alpha: 10 }), { data, shape: [70, 100] }, labels, { cv: 2 });
  assert.equal(await score(Float32Array.from(cells)), await score(cells));
});

test.after(close);
test('a typed sparse matrix is read at the call, also if unlabelled rows are left out', async () => {
  // Too large to be loaded before the call returns.
  const rows = 300_000;
  const plain = {
    columns: 5,
    rowStart: Array.from({ length: rows + 1 }, (_, i) => 2 * i),
    index: Array.from({ length: 2 * rows }, (_, at) => (at % 2 ? 2 + (at % 3) : (at >> 1) % 2)),
    value: Array.from({ length: 2 * rows }, (_, at) => 1 + (at % 7)),
  };
  const y = Array.from({ length: rows }, (_, i) => (i % 9 === 0 ? NaN : i % 7));
  const expected = await lasso.fit(plain, y);
  const typed = {
    ...plain,
    index: Int32Array.from(plain.index),
    value: Float32Array.from(plain.value),
  };
  const fitting = lasso.fit(typed, y);
  typed.value.fill(0);
  assert.equal((await fitting).coef, expected.coef);
});

test.run();
