// assembly/linear/non-empty.ts: columns that occur are numbered in their order, for any number of words.
import * as assert from 'uvu/assert';
import { test } from 'uvu';
import { integers, onEveryBuild, createTestPrng, same } from '../helpers/lab.ts';

onEveryBuild('non-empty columns are marked, counted, listed and renumbered', (lab) => {
  const { kernels } = lab;
  for (const columns of [1, 31, 32, 33, 64, 1000]) {
    lab.reset();
    const words = Math.ceil(columns / 32);
    const entries = integers(Math.ceil(columns / 3), columns, createTestPrng(columns));
    const wanted = [...new Set(entries)].sort((a, b) => a - b);
    const [marks, before] = [lab.output(new Int32Array(words)), lab.output(words * 4)];
    const index = lab.output(entries);
    kernels.occurring_mark(entries.length, index, marks);
    assert.is(kernels.occurring_count(words, marks, before), wanted.length);
    const list = lab.output(wanted.length * 4);
    kernels.occurring_list(words, 0, marks, list);
    same(lab.i32(list, wanted.length), Int32Array.from(wanted), `${columns} columns: list`);
    kernels.occurring_number(entries.length, index, marks, before);
    const numbers = entries.map((column) => wanted.indexOf(column));
    same(lab.i32(index, entries.length), numbers, `${columns} columns: numbers`);
    lab.check(`${columns} columns`);
  }
});

onEveryBuild('occurring_weighed marks the columns with nonzero weights', (lab) => {
  const weights = Float32Array.of(0, 0, 0, 3, 0, 0, -1, 0);
  const [marks, at] = [lab.output(new Int32Array(1)), lab.input(weights)];
  lab.kernels.occurring_weighed(4, 2, at, marks);
  assert.is(lab.i32(marks, 1)[0], 0b1010);
});

test.run();
