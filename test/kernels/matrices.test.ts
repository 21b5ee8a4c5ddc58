// assembly/parse/matrices.ts
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { align } from '../../src/engine/memory/address.ts';
import { onEveryBuild } from '../helpers/lab.ts';

onEveryBuild('rows_import: rounds and pads rows, and finds a value that is not finite', (lab) => {
  for (const Floats of [Float32Array, Float64Array]) {
    for (let columns = 1; columns <= 9; columns++) {
      const stride = align(columns, 4);
      const values = new Floats(3 * columns).map((_, i) => 0.1 * i - 1);
      const run = (input: typeof values) => {
        lab.reset();
        const [size, to] = [Floats.BYTES_PER_ELEMENT, lab.output(3 * stride * 4)];
        const isFinite = lab.kernels.rows_import(3, columns, size, lab.input(input, size), to, 0);
        lab.check(`${columns} columns`);
        return { isFinite, rows: [...lab.f32(to, 3 * stride)] };
      };
      const rows = Array.from({ length: 3 * stride }, (_, i) =>
        i % stride < columns
          ? Math.fround(values[Math.floor(i / stride) * columns + (i % stride)]!)
          : 0,
      );
      assert.equal(run(values), { isFinite: 1, rows });
      for (const i of values.keys())
        assert.is(run(values.with(i, i % 2 ? NaN : -1e39)).isFinite, 0);
    }
  }
});

onEveryBuild('csr_check: accepts only ascending indices and finite values', (lab) => {
  const check = ({ starts = [0, 2, 2, 3], index = [0, 4, 1], value = [1, 0, -2] }) => {
    const [a, b] = [starts, index].map((list) => lab.input(Int32Array.from(list)));
    return lab.kernels.csr_check(3, 5, a!, b!, lab.input(Float32Array.from(value)));
  };
  assert.is(check({}), 1);
  assert.is(check({ starts: [0, 2, 1, 2] }), 0);
  assert.is(check({ starts: [0, 1e9, 2, 3] }), 0);
  assert.is(check({ index: [4, 4, 1] }), 0);
  assert.is(check({ index: [0, 5, 1] }), 0);
  assert.is(check({ index: [0, 4, -1] }), 0);
  assert.is(check({ value: [1, 0, Infinity] }), 0);
});

test.run();
