// The kernels of UMAP: its graph, its spectral start, its layout, and the places of new rows.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { sumBy, upTo } from '../../src/base/lists.ts';
import {
  padWeights,
  umap_link,
  umap_unite,
  umap_visit,
  umap_weigh,
} from '../../src/engine/memory/bindings/models/umap-graph.ts';
import {
  padSteps,
  umap_draw,
  umap_step,
} from '../../src/engine/memory/bindings/models/umap-layout.ts';
import { PLACE_SMOOTHING, umap_place } from '../../src/engine/memory/bindings/models/umap-place.ts';
import {
  umap_degrees,
  umap_gram,
  umap_multiply,
  umap_normalize,
  umap_rotate,
} from '../../src/engine/memory/bindings/models/umap-spectral.ts';
import {
  allClose,
  close,
  createTestPrng,
  floats,
  onEveryBuild,
  same,
  type Lab,
} from '../helpers/lab.ts';
import { attract, measureSquare, repel, uniteLists, weighDistances } from '../oracle/umap.ts';

type Matrix = readonly (readonly number[])[];

/** Neighbour lists of random points in the plane, each followed by an entry that is not to be read. */
function createLists(lab: Lab, rows: number, k: number) {
  const prng = createTestPrng(k);
  const points = upTo(rows).map(() => [prng.uniform(), prng.uniform()]);
  const lists = points.map((p, own) =>
    points
      .map((q, row) => ({ row, distance: Math.sqrt(measureSquare(p, q)) }))
      .filter(({ row }) => row !== own)
      .sort((a, b) => a.distance - b.distance)
      .slice(0, k),
  );
  const neighbours = lists.map((list) => list.map(({ row }) => row));
  const indices = lab.input(Int32Array.from(neighbours.flatMap((list) => [...list, 0])));
  /** A value for each entry of the lists, in the layout of weights. */
  const pad = (get: (row: number, other: number, j: number) => number) =>
    Float32Array.from(
      neighbours.flatMap((list, row) =>
        upTo(padWeights(k)).map((j) => (j < k ? get(row, list[j]!, j) : 0)),
      ),
    );
  const padPairs = (matrix: Matrix) =>
    pad((row, other) => (neighbours[other]!.includes(row) ? 1 : -1) * matrix[row]![other]!);
  return { lists, pad, padPairs, operands: { k, stride: k + 1, indices } };
}

/** The non-zero entries of a matrix, in CSR form. */
function storeGraph(lab: Lab, matrix: Matrix) {
  const tails = matrix.map((row) => upTo(row.length).filter((j) => row[j] !== 0));
  const starts = upTo(matrix.length + 1).map((row) => tails.slice(0, row).flat().length);
  return {
    starts: lab.input(Int32Array.from(starts)),
    tails: lab.input(Int32Array.from(tails.flat())),
    frequencies: lab.input(Float32Array.from(matrix.flat().filter((x) => x !== 0))),
  };
}

/** The components are {0, 2, 3, 5, 6}, {1, 7} and {4}. */
const adjacency: Matrix = [
  [0, 0, 0, 0.5, 0, 1, 0, 0],
  [0, 0, 0, 0, 0, 0, 0, 0.75],
  [0, 0, 0, 0, 0, 0, 0.125, 0],
  [0.5, 0, 0, 0, 0, 0.25, 0.875, 0],
  [0, 0, 0, 0, 0, 0, 0, 0],
  [1, 0, 0, 0.25, 0, 0, 0.375, 0],
  [0, 0, 0.125, 0.875, 0, 0.375, 0, 0],
  [0, 0.75, 0, 0, 0, 0, 0, 0],
];

/** Two blocks with a row for each row of `adjacency`, and some of these rows. */
function createBlocks(lab: Lab, width: number) {
  const [prng, listed] = [createTestPrng(width), [6, 0, 4, 3, 2]];
  const [x, z] = [floats(8 * width, prng), floats(8 * width, prng)];
  const rows = lab.input(Int32Array.from(listed));
  const operands = { count: listed.length, width, rows, X: lab.input(x) };
  /** z, with other values in the listed rows. */
  const replace = (get: (row: number, j: number) => number) =>
    Array.from(z, (old, i) => {
      const row = Math.floor(i / width);
      return listed.includes(row) ? get(row, i % width) : old;
    });
  return { x, z, listed, operands, replace };
}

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
    const lastTails = new Set();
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
      lastTails.add(cells[section + count - 1]);
      for (const [i, head] of cells.subarray(0, count).entries()) {
        taken[head * rows + cells[section + i]!]! += 1;
        for (const j of upTo(negatives)) drawn[head * rows + cells[(2 + j) * section + i]!]! += 1;
      }
    }
    for (const { head, tail, steps } of edges)
      assert.is(taken[head * rows + tail], head < 2 ? 0 : steps);
    assert.ok(lastTails.size >= rows - 3, 'the edges of a row take turns to be its last');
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

onEveryBuild('umap_unite: the fuzzy union of two weights, negative if one is missing', (lab) => {
  const rows = 12;
  for (const [k, mix] of [
    [1, 1],
    [3, 1],
    [4, 0.25],
    [6, 0],
  ] as const) {
    const { lists, pad, padPairs, operands } = createLists(lab, rows, k);
    const directed = lists.map((list) =>
      weighDistances(
        list.map(({ distance }) => distance),
        Math.log2(k + 1),
      ),
    );
    const weights = lab.input(pad((row, _, j) => directed[row]![j]!));
    const expected = padPairs(uniteLists(lists, { connectivity: 1, mix }));
    const pairs = lab.output(new Float32Array(expected.length));
    for (const [first, last] of [
      [5, rows],
      [0, 5],
    ] as const) {
      const largest = umap_unite(lab.kernels, { ...operands, first, last, mix, weights, pairs });
      const part = expected.subarray(first * padWeights(k), last * padWeights(k));
      close(largest, Math.max(...part.map(Math.abs)), 1e-6, `k = ${k}, largest`);
    }
    allClose(lab.f32(pairs, expected.length), expected, 1e-6, `k = ${k}, mix ${mix}`);
  }
  lab.check('umap_unite');
});

onEveryBuild('umap_link: counts and writes each frequent edge once in each direction', (lab) => {
  const [rows, largest] = [12, 2];
  for (const [k, least] of [
    [3, 0.001],
    [5, 0.2],
    [4, 0.5],
  ] as const) {
    const { lists, padPairs, operands } = createLists(lab, rows, k);
    const matrix = uniteLists(lists, { connectivity: 1, mix: 1 }).map((row) =>
      row.map(Math.fround),
    );
    const expected = matrix.map((row) =>
      row
        .map((w, tail) => [tail, w / largest] as const)
        .filter(([, frequency]) => frequency >= least),
    );
    const starts = upTo(rows + 1).map((row) => expected.slice(0, row).flat().length);
    const pairs = lab.input(padPairs(matrix));
    const link = (graph: Record<'next' | 'tails' | 'frequencies', number>) => {
      for (const [first, last] of [
        [0, 5],
        [5, rows],
      ] as const)
        umap_link(lab.kernels, { ...operands, ...graph, first, last, largest, least, pairs });
      return lab.i32(graph.next, rows);
    };
    const counts = link({ next: lab.output(new Int32Array(rows)), tails: 0, frequencies: 0 });
    same(
      counts,
      expected.map(({ length }) => length),
      `k = ${k}, counts`,
    );
    const [tails, frequencies] = [lab.output(4 * starts[rows]!), lab.output(4 * starts[rows]!)];
    const next = lab.output(Int32Array.from(starts.slice(0, rows)));
    same(link({ next, tails, frequencies }), starts.slice(1), `k = ${k}, ends`);
    for (const [row, edges] of expected.entries()) {
      const values = lab.f32(frequencies + 4 * starts[row]!, edges.length);
      const got = Array.from(lab.i32(tails + 4 * starts[row]!, edges.length), (tail, i) => [
        tail,
        values[i]!,
      ]);
      same(got.sort((a, b) => a[0]! - b[0]!).flat(), edges.flat(), `k = ${k}, row ${row}`);
    }
  }
  lab.check('umap_link');
});

onEveryBuild('umap_visit: each call appends the next level of a breadth-first search', (lab) => {
  const { starts, tails } = storeGraph(lab, adjacency);
  for (const levels of [[[0], [3, 5], [6], [2]], [[7], [1]], [[4]]]) {
    const order = levels.flat();
    const seen = lab.output(Uint8Array.from(upTo(8), (row) => Number(row === order[0])));
    const queue = lab.output(Int32Array.from(order, (row, i) => (i === 0 ? row : -1)));
    let [first, last] = [0, 1];
    for (const level of levels) {
      same(lab.i32(queue + 4 * first, last - first), level, `from row ${order[0]}`);
      const operands = { first, last, length: last, starts, tails, seen, queue };
      [first, last] = [last, umap_visit(lab.kernels, operands)];
    }
    assert.is(last, order.length);
    same(
      lab.u8(seen, 8),
      upTo(8).map((row) => Number(order.includes(row))),
      'seen',
    );
  }
  lab.check('umap_visit');
});

onEveryBuild('umap_degrees, umap_normalize: D^−½ W D^−½, with a row without edges', (lab) => {
  const [graph, degrees] = [storeGraph(lab, adjacency), adjacency.map((row) => sumBy(row))];
  const expected = adjacency.flatMap((row, i) =>
    row.flatMap((w, j) => (w === 0 ? [] : [w / Math.sqrt(degrees[i]! * degrees[j]!)])),
  );
  const [scales, entries] = [lab.output(4 * 8), lab.output(4 * expected.length)];
  const parts = [
    { first: 3, last: 8 },
    { first: 0, last: 3 },
  ];
  for (const part of parts) umap_degrees(lab.kernels, { ...graph, ...part, scales });
  allClose(
    lab.f32(scales, 8),
    degrees.map((degree) => degree && degree ** -0.5),
    1e-6,
    'scales',
  );
  for (const part of parts) umap_normalize(lab.kernels, { ...graph, ...part, scales, entries });
  allClose(lab.f32(entries, expected.length), expected, 1e-6, 'entries');
  lab.check('umap_normalize');
});

onEveryBuild('umap_multiply: Z ← scale · N X + shift · X + keep · Z in the listed rows', (lab) => {
  const { starts, tails, frequencies: entries } = storeGraph(lab, adjacency);
  const [scale, shift, keep] = [1.5, -0.25, -0.75];
  for (const width of [4, 8, 12, 16]) {
    const { x, z, operands, replace } = createBlocks(lab, width);
    const Z = lab.output(z);
    umap_multiply(lab.kernels, { ...operands, scale, shift, keep, starts, tails, entries, Z });
    const expected = replace((row, j) => {
      const product = sumBy(adjacency[row]!.map((w, other) => w * x[other * width + j]!));
      return scale * product + shift * x[row * width + j]! + keep * z[row * width + j]!;
    });
    allClose(lab.f32(Z, z.length), expected, 1e-6, `width ${width}`);
  }
  lab.check('umap_multiply');
});

onEveryBuild('umap_gram: adds Xᵀ Z of the listed rows, in float64', (lab) => {
  for (const width of [4, 8, 12]) {
    const { x, z, listed, operands } = createBlocks(lab, width);
    const before = Float64Array.from(upTo(width * width), (i) => i / 100);
    const G = lab.output(before);
    umap_gram(lab.kernels, { ...operands, Z: lab.input(z), G });
    const expected = before.map((old, at) => {
      const [i, j] = [Math.floor(at / width), at % width];
      return old + sumBy(listed, (row) => x[row * width + i]! * z[row * width + j]!);
    });
    allClose(lab.f64(G, before.length), expected, 1e-14, `width ${width}`);
  }
  lab.check('umap_gram');
});

onEveryBuild('umap_rotate: Z ← X M in the listed rows', (lab) => {
  for (const width of [4, 8, 12]) {
    const { x, z, operands, replace } = createBlocks(lab, width);
    const [m, Z] = [floats(width * width, createTestPrng(5)), lab.output(z)];
    umap_rotate(lab.kernels, { ...operands, M: lab.input(m), Z });
    const expected = replace((row, j) =>
      sumBy(upTo(width), (t) => x[row * width + t]! * m[t * width + j]!),
    );
    allClose(lab.f32(Z, z.length), expected, 1e-6, `width ${width}`);
  }
  lab.check('umap_rotate');
});

onEveryBuild(
  'umap_place: a new row minimizes the attraction, and a copy lands on its point',
  (lab) => {
    const [a, b, prng] = [1.577, 0.895, createTestPrng(6)];
    const lists = [
      [4, 0, 2],
      [1, 5, 3],
      [3, 2, 0],
    ];
    const weights = [
      [1, 0.75, 0.5],
      [1, 0.5, 0.25],
      [1, 0.875, 0.625],
    ];
    for (const dimensions of [1, 2, 5]) {
      // The attraction is nearly quadratic among points as close as these, so it has one minimum.
      const points = upTo(6).map(() =>
        upTo(dimensions).map(() => Math.fround(0.3 * prng.uniform())),
      );
      const out = lab.output(4 * 3 * dimensions);
      umap_place(lab.kernels, {
        count: 3,
        k: 3,
        dimensions,
        a,
        b,
        distances: lab.input(Float32Array.of(1, 2, 3, 1e-7, 1, 2, 1e-5, 1, 2)),
        indices: lab.input(Int32Array.from(lists.flat())),
        weights: lab.input(Float32Array.from(weights.flatMap((row) => [...row, NaN]))),
        embedding: lab.input(Float32Array.from(points.flat())),
        sums: lab.output(8 * dimensions),
        out,
      });
      const read = (row: number) => lab.f32(out + 4 * row * dimensions, dimensions);
      same(read(1), points[1]!, 'the copy');
      for (const row of [0, 2]) {
        const measureAttraction = (y: readonly number[]) =>
          sumBy(upTo(3), (j) => {
            const s = measureSquare(y, points[lists[row]![j]!]!) + PLACE_SMOOTHING;
            return weights[row]![j]! * Math.log1p(a * s ** b);
          });
        // Gradient descent with central differences.
        let y = points[lists[row]![0]!]!;
        for (let step = 0; step < 300; step++) {
          const from = y;
          const probe = (t: number, by: number) => measureAttraction(from.with(t, from[t]! + by));
          y = from.map((x, t) => x - (0.05 * (probe(t, 1e-6) - probe(t, -1e-6))) / 2e-6);
        }
        allClose(read(row), y, 1e-6, `${dimensions} dimensions, row ${row}`);
      }
    }
    lab.check('umap_place');
  },
);

test.run();
