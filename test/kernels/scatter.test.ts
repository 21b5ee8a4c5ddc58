// assembly/wire/scatter.ts: steps that add up the slots of an element in the order of a tree, and copy them back.
import * as assert from 'uvu/assert';
import { test } from 'uvu';
import { onEveryBuild } from '../helpers/lab.ts';

onEveryBuild(
  'scatter_count and scatter_plan plan tree-ordered sums of the owned elements',
  (lab) => {
    // Source c has partitions 2 and 3. No source has elements 2 and 3.
    const marks = lab.input(Int32Array.of(0b00001, 0, 0b10011, 0, 0b10000, 0, 0b00001, 1));
    const listSources = () => lab.output(Int32Array.of(0, 1, 0, 10, 1, 2, 1, 20, 2, 4, 1, 30));
    const counted = listSources();
    assert.is(lab.kernels.scatter_count(0, 2, 2, 1, 3, marks, counted), 4);
    assert.equal(
      [...lab.i32(counted, 12)].filter((_, i) => i % 4 === 3),
      [11, 23, 33],
    );
    for (const [isCompact, positions] of [
      [1, [5, 6, 7, 8]],
      [0, [5, 6, 9, 37]],
    ] as const) {
      const [merges, results, sources] = [lab.output(3 * 8), lab.output(4 * 8), listSources()];
      const initial = new Int32Array(4 + 2 * 33);
      initial.set([merges, results, 5]);
      const state = lab.output(initial);
      for (const word of [0, 1])
        lab.kernels.scatter_plan(word, word + 1, 2, 1, 3, isCompact, marks, sources, state);
      assert.equal([...lab.i32(merges, 6)], [10, 20, 10, 30, 22, 31]);
      assert.equal(
        [...lab.i32(results, 8)],
        [10, 21, 22, 32].flatMap((slot, i) => [positions[i], slot]),
      );
    }
    lab.check('planned');
  },
);

onEveryBuild(
  'scatter_add, scatter_collect, scatter_spread: run chained steps at any width',
  (lab) => {
    for (const width of [1, 2, 5]) {
      for (const round of [(value: number) => value, Math.fround]) {
        lab.reset();
        const isF32 = Number(round === Math.fround);
        const x = Float64Array.from({ length: 3 * width }, (_, i) => 1 / (3 + i));
        const [a, b, c] = [0, 1, 2].map((slot) => [
          ...x.subarray(slot * width, (slot + 1) * width),
        ]);
        const steps = lab.input(Int32Array.of(1, 2, 0, 1));
        const [added, collected, spread] = [lab.output(x), lab.output(x), lab.output(x)];
        lab.kernels.scatter_add(2, width, isF32, 0.5, steps, added, added);
        const inner = b!.map((value, k) => round(value + 0.5 * c![k]!));
        const outer = a!.map((value, k) => round(value + 0.5 * inner[k]!));
        assert.equal([...lab.f64(added, x.length)], [...outer, ...inner, ...c!]);
        lab.kernels.scatter_collect(2, width, steps, collected);
        assert.equal([...lab.f64(collected, x.length)], [...c!, ...c!, ...c!]);
        lab.kernels.scatter_spread(2, width, isF32, steps, spread, spread);
        assert.equal([...lab.f64(spread, x.length)], [...a!, ...a!.map(round), ...a!.map(round)]);
        lab.check(`width ${width}`);
      }
    }
  },
);

onEveryBuild('scatter_drain adds a vector to another, and clears it', (lab) => {
  for (const length of [0, 1, 2, 5]) {
    for (const round of [(value: number) => value, Math.fround]) {
      lab.reset();
      const create = (first: number) => Float64Array.from({ length }, (_, i) => 1 / (first + i));
      const [x, y] = [create(3), create(11)];
      const [from, to] = [lab.output(x), lab.output(y)];
      lab.kernels.scatter_drain(length, Number(round === Math.fround), from, to);
      assert.equal(
        [...lab.f64(to, length)],
        [...y.map((own, i) => round(round(own) + round(x[i]!)))],
      );
      assert.ok(lab.f64(from, length).every((value) => value === 0));
      lab.check(`length ${length}`);
    }
  }
});

test.run();
