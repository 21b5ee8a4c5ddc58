// Large matrices and ratings are read in time slices: the event loop turns while they are, and changes are noticed.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { limits } from '../../../src/base/limits.ts';
import { close, Lasso, MatrixFactorization } from '../../../src/index.ts';
import { captureRefusal } from '../../helpers/refusal.ts';

const rows = limits.capturedNumbers / 16;
const createMatrix = () => ({
  data: Float64Array.from({ length: 3 * rows }, (_, i) => (i * 7919) % 101),
  shape: [rows, 3] as const,
});
const lasso = new Lasso({ threads: 2, alpha: 1e-6, tol: 1e-9 });

test('a large matrix: rows without a label are left out, and predictions keep their order', async () => {
  const X = createMatrix();
  const predict = (row: number) => 2 * X.data[3 * row]! - X.data[3 * row + 2]!;
  const y = Array.from({ length: rows }, (_, row) => (row % 3 === 0 ? null : predict(row)));
  const model = await lasso.fit(X, y);
  assert.match(model.summary.notes.join(), `dropped ${Math.ceil(rows / 3)} rows with no label`);
  const twice = { data: Float64Array.from([...X.data, ...X.data]), shape: [2 * rows, 3] as const };
  const predictions = await model.predict(twice);
  assert.is(predictions.length, 2 * rows);
  assert.ok(predictions.every((value, row) => Math.abs(value - predict(row % rows)) < 0.01));
});

test('reading a large matrix yields to the event loop and can be aborted', async () => {
  let reads = 0;
  const stop = new AbortController();
  const y = new Proxy(new Array<number>(20 * rows), {
    get: (list, key) => (key in list ? (Reflect.get(list, key) as unknown) : reads++),
  });
  setImmediate(() => stop.abort());
  const X = { data: new Uint8Array(y.length), shape: [y.length, 1] as const };
  assert.match(
    await captureRefusal(() => lasso.clone({ signal: stop.signal, copy: false }).fit(X, y)),
    /^ERR_ABORTED/,
  );
  assert.ok(reads < y.length / 2, `${reads} labels were read`);
});

test('with copy: false, arrays that change before they are read are refused', async () => {
  const X = createMatrix();
  const ids = Int32Array.from({ length: limits.capturedNumbers }, (_, i) => i % 50);
  const fits = [
    lasso.clone({ copy: false }).fit(X, X.data.slice(0, rows)),
    new MatrixFactorization({ threads: 1, copy: false }).fit({ users: ids, items: ids }),
  ].map((fit) => captureRefusal(() => fit));
  X.data.fill(0);
  ids.fill(0);
  for (const refusal of await Promise.all(fits))
    assert.match(refusal, /^ERR_CONFIG the data must not change/);
});

test.after(close);
test.run();
