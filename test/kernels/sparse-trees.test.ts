// assembly/trees/sparse.ts against the rows as bytes (bins.ts, histograms.ts): the same histograms and the same bins of a column.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createPrng } from '../../src/base/prng.ts';
import { ForestJob } from '../../src/engine/memory/bindings/trees/job.ts';
import { onEveryBuild, type Lab } from '../helpers/lab.ts';

const [n, d, width, csr] = [90, 21, 24, 2];
/** Column 3 has categories, column 5 one value. */
const columnKind = (j: number) => (j === 3 ? -4 : j === 5 ? 1 : 5);
const bounds = [-1, 0.5, 1.5, 2.5];

/** `has`: the cells with a value; by default a sixth of all. */
function placeSparseRows(lab: Lab, has?: (row: number, column: number) => boolean) {
  const prng = createPrng(21);
  const rows = Array.from({ length: n }, (_unused, i) =>
    Array.from({ length: d }, (_, j) => j)
      .filter((j) => (has ? has(i, j) : prng.below(6) === 0))
      .map((j) => [j, prng.below(9) === 0 ? NaN : prng.below(5) - (j === 3 ? 0 : 2)] as const),
  );
  const directory = rows.flatMap((row) => [
    lab.input(Int32Array.from(row, ([j]) => j)),
    lab.input(Float32Array.from(row, ([, value]) => value)),
    row.length,
    0,
  ]);
  const cuts = new Float32Array(256 * d).fill(Infinity);
  for (let j = 0; j < d; j++) if (j !== 5) cuts.set(bounds, 256 * j);
  return {
    entries: rows.flat().length,
    rowStart: lab.input(
      Int32Array.from({ length: n + 1 }, (_, i) =>
        rows.slice(0, i).reduce((sum, row) => sum + row.length, 7),
      ),
    ),
    /** The rows that have a value in each column. */
    valued: Array.from({ length: d }, (_, j) =>
      rows.flatMap((row, i) => (row.some(([k]) => k === j) ? [i] : [])),
    ),
    directory: lab.input(Int32Array.from(directory)),
    kinds: lab.input(Int32Array.from({ length: d }, (_, j) => columnKind(j))),
    cuts: lab.input(cuts),
    gradients: lab.input(
      Int32Array.from({ length: 2 * n }, (_, i) =>
        i % 2 === 0 ? prng.below(1000) : prng.below(2000) - 1000,
      ),
    ),
    some: Int32Array.from(Array.from({ length: n }, (_, i) => i).filter((i) => i % 3 !== 1)),
  };
}

function both(lab: Lab, has?: (row: number, column: number) => boolean) {
  const { kernels } = lab;
  const own = placeSparseRows(lab, has);
  const bytes = lab.output(width * n + 16);
  const { directory, kinds, cuts } = own;
  const first = [csr, n, directory, d, 1, kinds, cuts] as const;
  kernels.trees_bins(...first, n, 0, width, bytes, lab.output(256));
  const [starts, usual] = [lab.output(new Int32Array(n + 1)), lab.output(d)];
  const entries = lab.output(4 * own.entries);
  kernels.sparse_starts(n, own.rowStart, starts);
  kernels.sparse_zero_bins(d, kinds, cuts, usual);
  kernels.sparse_bins(40, directory, 1, kinds, cuts, starts, entries);
  const rest = [directory + 40 * 16, 1, kinds, cuts, starts + 40 * 4] as const;
  kernels.sparse_bins(n - 40, ...rest, entries);
  return { ...own, bytes, starts, entries, usual, rows: lab.input(own.some) };
}

onEveryBuild('sparse trees: histograms match the dense ones', (lab) => {
  for (const [size, cellBytes] of [
    [8, 8],
    [256, 8],
    [8, 16],
    [128, 16],
  ] as const) {
    lab.reset();
    const { kernels } = lab;
    const { some, rows, gradients, bytes, starts, entries, usual } = both(lab);
    const starting = [0];
    for (let j = 0; j < d; j++)
      starting.push(starting[j]! + cellBytes * (Math.abs(columnKind(j)) + 1));
    const [offsets, length] = [lab.input(Int32Array.from(starting)), starting[d]!];
    const [dense, sparse] = [lab.output(length), lab.output(new Uint8Array(length))];
    const [work, padded] = [
      lab.output(36 * 1024),
      lab.output(new Uint8Array(d * size * cellBytes)),
    ];
    kernels.boost_fill(
      some.length,
      rows,
      gradients,
      d,
      n,
      width,
      bytes,
      size,
      padded,
      work,
      cellBytes,
    );
    kernels.boost_pack(d, offsets, size, padded, dense, cellBytes);
    for (const [first, last] of [
      [0, 4],
      [4, 4],
      [4, 20],
      [20, d],
    ] as const) {
      const [cells, total] = [sparse + starting[first]!, lab.output(new Uint8Array(cellBytes))];
      const later = [
        gradients,
        starts,
        entries,
        first,
        last,
        offsets,
        cells,
        total,
        cellBytes,
      ] as const;
      kernels.sparse_fill(25, rows, ...later);
      kernels.sparse_fill(some.length - 25, rows + 25 * 4, ...later);
      kernels.sparse_rest(
        last - first,
        offsets + 4 * first,
        usual + first,
        cells,
        total,
        cellBytes,
      );
    }
    lab.check('sparse histograms');
    assert.equal(lab.u8(sparse, length), lab.u8(dense, length), `${size} cells`);
  }
});

onEveryBuild('sparse trees: the bins of a column match the dense ones', (lab) => {
  lab.reset();
  const { some, rows, bytes, starts, entries, usual } = both(lab);
  const codes = lab.output(n);
  for (let j = 0; j < d; j++) {
    lab.kernels.sparse_column(some.length, rows, starts, entries, j, usual, codes);
    for (const row of some) {
      assert.is(lab.u8(codes + row, 1)[0], lab.u8(bytes + row * width + j, 1)[0], `${j}, ${row}`);
    }
  }
  lab.check('bins of columns');
});

onEveryBuild('sparse trees: entries are transposed to column order', (lab) => {
  lab.reset();
  const { valued, starts, entries, bytes } = both(lab);
  const { columnStarts, rows, bins } = turned(lab, {
    starts,
    entries,
    count: valued.flat().length,
  });
  lab.check('entries by column');
  const places = [...lab.i32(columnStarts, d + 1)];
  assert.is(places[d], valued.flat().length);
  valued.forEach((own, j) => {
    const first = places[j]!;
    assert.equal([...lab.i32(rows + 4 * first, places[j + 1]! - first)], own, `column ${j}`);
    const wanted = own.map((row) => lab.u8(bytes + row * width + j, 1)[0]);
    assert.equal([...lab.u8(bins + first, own.length)], wanted, `column ${j}`);
  });
});

/** Entries by column. */
function turned(
  lab: Lab,
  { starts, entries, count }: { starts: number; entries: number; count: number },
) {
  const [columnStarts, rows, bins] = [
    lab.output(4 * (d + 2)),
    lab.output(4 * count),
    lab.output(count),
  ];
  lab.kernels.sparse_turn(n, starts, entries, d, columnStarts, rows, bins);
  return { columnStarts, rows, bins };
}

/** Grows a tree until its leaves are pure, on bytes or on lists of entries. */
function grow(
  lab: Lab,
  {
    K,
    isListed,
    maxFeatures = d,
    seed = 5,
  }: { K: number; isListed: boolean; maxFeatures?: number; seed?: number },
  own: ReturnType<typeof both> & { labels: number },
) {
  const { kernels } = lab;
  const { directory, kinds, cuts, starts, entries, usual, valued } = own;
  const bytes = lab.output(d * n);
  kernels.trees_bins(csr, n, directory, d, 1, kinds, cuts, n, 0, 1, bytes, lab.output(256));
  const list = () => lab.output(4 * n);
  const [nodes, notes, words] = [lab.output(32 * n), lab.output(16 * n), lab.output(4 * 20 * n)];
  const job = new Int32Array(ForestJob.bytes / 4);
  job.set([
    n,
    d,
    K,
    maxFeatures,
    -1,
    isListed ? 0 : bytes,
    kinds,
    cuts,
    own.labels,
    lab.input(new Float32Array(n).fill(1)),
    list(),
    list(),
    list(),
    lab.output(12 * n),
    lab.output(1024),
    0,
    lab.output(Int32Array.from({ length: d }, (_, j) => j)),
    lab.output(12_288),
    lab.output(n),
    list(),
    lab.output(32),
    lab.output(32),
    nodes,
    notes,
    words,
    0,
    0,
  ]);
  new Float32Array(job.buffer)[27] = 1;
  job.set([seed, 7], 28);
  job[41] = lab.output(256 * d);
  if (isListed) {
    const count = valued.flat().length;
    const { columnStarts, rows, bins } = turned(lab, { starts, entries, count });
    const tallies = Uint8Array.from({ length: 8 * d }, (_, i) => Number(i % 8 === 6));
    const lists = [starts, entries, usual, columnStarts, rows, bins, list(), 0];
    job.set([...lists, lab.output(tallies), lab.output(4 * d), lab.output(4 * count + 4)], 44);
  }
  const [at, counts] = [lab.output(job), list()];
  kernels.forest_draw(
    n,
    n,
    at + 4 * 28,
    0,
    job[9]!,
    counts,
    lab.output(new Uint8Array((n + 7) >> 3)),
  );
  kernels.forest_begin(at, counts, 0);
  assert.is(kernels.forest_grow(at, 1 << 30), 0);
  const scores = lab.output(new Float32Array(n * (Math.max(K, 1) + 1)));
  const tree = [lab.input(new Int32Array(2)), nodes, words, 0, 0, 0] as const;
  const scratch = [d, lab.output(new Uint8Array(16 * d)), lab.output(3072 + 4 * d)] as const;
  kernels.trees_score_sparse(n, directory, 1, Math.max(K, 1), 1, ...tree, scores, ...scratch);
  return {
    times: [...lab.i32(counts, n)],
    isLeaf: lab.i32(nodes, 1)[0] === -1,
    gain: lab.f32(notes, 1)[0]!,
    said: [...lab.f32(scores, n * (Math.max(K, 1) + 1))],
  };
}

onEveryBuild(
  'sparse forests: the root gain matches the dense one, and in-bag rows fit exactly',
  (lab) => {
    for (const K of [2, 0]) {
      lab.reset();
      const own = both(lab);
      // What two columns say: the bins of the first are counted from that of 0.
      const truth = Array.from({ length: n }, (_, row) => {
        const bins = lab.u8(own.bytes + row * width, d);
        return K > 0 ? Number(bins[0] !== 1 || bins[7]! > 1) : bins[0]! + 3 * Number(bins[7]! > 1);
      });
      const labels = K > 0 ? Int32Array.from(truth) : Float32Array.from(truth);
      const all = { ...own, labels: lab.input(labels) };
      const [bytes, lists] = [false, true].map((isListed) => grow(lab, { K, isListed }, all));
      lab.check(`${K} classes`);
      assert.equal(lists!.times, bytes!.times);
      assert.ok(bytes!.gain > 1);
      assert.ok(
        Math.abs(lists!.gain - bytes!.gain) < 1e-5 * bytes!.gain,
        'the gain of the first split',
      );
      for (const { times, said } of [bytes!, lists!]) {
        times.forEach((count, row) => {
          if (count === 0) return;
          const found = K > 0 ? Number(said[3 * row + 1]! > 0.5) : said[2 * row]!;
          assert.is(found, truth[row], `row ${row}`);
        });
      }
    }
  },
);

onEveryBuild('sparse forests: a node becomes a leaf if no sampled feature can split it', (lab) => {
  // One column has values, in 24 rows. 5 columns are looked up one by one, 15 among those of the rows.
  for (const maxFeatures of [5, 15]) {
    const seeds = 600;
    let leaves = 0;
    for (let seed = 1; seed <= seeds; seed++) {
      lab.reset();
      const own = both(lab, (row, j) => j === 8 && row < 24);
      const all = {
        ...own,
        labels: lab.input(Int32Array.from({ length: n }, (_, row) => row % 2)),
      };
      leaves += Number(grow(lab, { K: 2, isListed: true, maxFeatures, seed }, all).isLeaf);
    }
    const wanted = 1 - maxFeatures / d;
    const error = Math.sqrt((wanted * (1 - wanted)) / seeds);
    assert.ok(
      Math.abs(leaves / seeds - wanted) < 4 * error,
      `${maxFeatures}: ${leaves} of ${seeds}`,
    );
  }
});

onEveryBuild('sparse_column: finds every entry in rows of any length', (lab) => {
  // Row i has bin j + 1 in column 2j + 1, for each j below i.
  const rows = Array.from({ length: 70 }, (_, i) => i);
  const cells = rows.flatMap((i) => rows.slice(0, i).map((j) => 256 * (2 * j + 1) + j + 1));
  const offsets = [0, ...rows.map((i) => (i * (i + 1)) / 2)];
  const [list, starts, entries] = [rows, offsets, cells].map((all) =>
    lab.input(Int32Array.from(all)),
  );
  const [zeroBins, codes] = [lab.input(new Uint8Array(140).fill(200)), lab.output(70)];
  for (let column = 0; column < 140; column++) {
    lab.kernels.sparse_column(70, list!, starts!, entries!, column, zeroBins, codes);
    const expected = rows.map((i) => (column % 2 === 1 && column < 2 * i ? (column + 1) / 2 : 200));
    assert.equal([...lab.u8(codes, 70)], expected, `column ${column}`);
  }
});

test.run();
