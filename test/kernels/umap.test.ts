// The kernels of UMAP's layout. test/models/oracles/maps.test.ts covers those of its graph and its start.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../src/base/lists.ts';
import { padWeights, umap_weigh } from '../../src/engine/memory/bindings/models/umap-graph.ts';
import {
  padSteps,
  umap_draw,
  umap_step,
} from '../../src/engine/memory/bindings/models/umap-layout.ts';
import { allClose, close, createTestPrng, onEveryBuild } from '../helpers/lab.ts';
import { attract, repel, weighDistances } from '../oracle/umap.ts';

onEveryBuild('umap_weigh: the weights of the definition, in any unit and with copies', (lab) => {
  const prng = createTestPrng(1);
  for (const k of [1, 2, 3, 4, 5, 8, 14, 33]) {
    for (const [connectivity, zeros, unit] of [
      [1, 0, 1],
      [0, 0, 1e-9],
      [2.5, 1, 1e9],
      [1, k, 1],
      [0.5, 2, 1],
    ] as const) {
      const distances = Float32Array.from(upTo(k), (j) =>
        j < zeros ? 0 : unit * (0.2 + prng.uniform()),
      ).sort();
      const [target, weights] = [Math.log2(k + 1), lab.output(4 * padWeights(k))];
      umap_weigh(lab.kernels, {
        count: 1,
        k,
        stride: k,
        connectivity,
        target,
        distances: lab.input(distances),
        weights,
      });
      // σ is exact to 1e-6, and the sum that decides it to k roundings.
      const expected = weighDistances([...distances], target, connectivity);
      allClose(lab.f32(weights, k), expected, 1e-5, `k = ${k}, connectivity ${connectivity}`);
    }
  }
  lab.check('umap_weigh');
});

onEveryBuild(
  'umap_draw: an edge is due at its frequency, and negative samples are uniform over the other rows',
  (lab) => {
    const [rows, epochs, negatives, prng] = [10, 64, 3, createTestPrng(2)];
    // Row i has an edge to each earlier row.
    const edges = upTo(rows).flatMap((head) =>
      upTo(head).map((tail) => ({ head, tail, steps: 1 + prng.below(epochs) })),
    );
    const graph = {
      starts: lab.input(Int32Array.from(upTo(rows + 1), (i) => (i * (i - 1)) / 2)),
      tails: lab.input(Int32Array.from(edges, ({ tail }) => tail)),
      frequencies: lab.input(Float32Array.from(edges, ({ steps }) => steps / epochs)),
    };
    const room = 4 * (edges.length + 16);
    const [spare, list] = [lab.output(room), lab.output((2 + negatives) * room)];
    const [taken, drawn] = [new Int32Array(rows * rows), new Int32Array(rows * rows)];
    for (let epoch = 1; epoch <= epochs; epoch++) {
      const operands = {
        first: 2,
        last: rows,
        rows,
        epoch,
        negatives,
        seed: prng.uint32(),
        spare,
        list,
      };
      const count = umap_draw(lab.kernels, { ...graph, ...operands });
      const section = padSteps(count);
      const cells = lab.i32(list, (2 + negatives) * section);
      assert.ok(
        cells.every((row) => row >= 0 && row < rows),
        'the padding is rows too',
      );
      for (const [i, head] of cells.subarray(0, count).entries()) {
        taken[head * rows + cells[section + i]!]! += 1;
        for (const j of upTo(negatives)) drawn[head * rows + cells[(2 + j) * section + i]!]! += 1;
      }
    }
    for (const { head, tail, steps } of edges)
      assert.is(taken[head * rows + tail], head < 2 ? 0 : steps);
    for (let head = 2; head < rows; head++) {
      const counts = drawn.subarray(head * rows, (head + 1) * rows);
      const mean = counts.reduce((sum, n) => sum + n) / (rows - 1);
      counts.forEach((n, row) =>
        row === head ? assert.is(n, 0) : close(n, mean, 4 * Math.sqrt(mean), `${head}, ${row}`),
      );
    }
    lab.check('umap_draw');
  },
);

onEveryBuild(
  'umap_step: a head takes the steps of the definition, and no other row moves',
  (lab) => {
    const [negatives, repulsion, rate, prng] = [2, 1.5, 0.125, createTestPrng(3)];
    for (const dimensions of [1, 2, 3, 4, 5, 10]) {
      for (const [count, a, b] of [
        [1, 1.577, 0.895],
        [16, 0.115, 1.93],
        [37, 2, 0.5],
      ] as const) {
        lab.reset();
        const [width, section] = [4 * Math.ceil(dimensions / 4), padSteps(count)];
        const store = (point: readonly number[]) =>
          Float32Array.from(upTo(width), (t) => point[t] ?? 0);
        // Edge 1 has all its rows at one place, and edge 2 so close together that forces are clipped.
        const draw = (edge: number) =>
          upTo(dimensions).map(() => Math.fround(([3, 0, 0.1][edge] ?? 3) * prng.uniform()));
        const edges = upTo(count).map((edge) => upTo(2 + negatives).map(() => draw(edge)));
        const addresses = edges.map((points) =>
          points.map((point, j) => (j === 0 ? lab.output(store(point)) : lab.input(store(point)))),
        );
        const cells = upTo(2 + negatives).flatMap((j) =>
          upTo(section).map((i) => addresses[i < count ? i : 0]![j]!),
        );
        const list = lab.input(Int32Array.from(cells));
        umap_step(lab.kernels, { count, dimensions, negatives, a, b, repulsion, rate, list });
        for (const [i, [head, tail, ...others]] of edges.entries()) {
          let y = head!;
          const move = (force: readonly number[]) => (y = y.map((x, t) => x + rate * force[t]!));
          move(attract(y, tail!, { a, b }));
          const pulled = move(attract(y, tail!, { a, b }));
          for (const other of others)
            move(repel(dimensions <= 2 ? pulled : y, other, { a, b }, repulsion));
          // Each of the forces is at most 4, and has the relative error of the power.
          const bound = (2 + negatives) * 4 * rate * 8e-5 * (1 + b);
          allClose(
            lab.f32(addresses[i]![0]!, width),
            store(y),
            bound,
            `${dimensions} dimensions, edge ${i} of ${count}`,
          );
        }
        lab.check('umap_step');
      }
    }
  },
);

test.run();
