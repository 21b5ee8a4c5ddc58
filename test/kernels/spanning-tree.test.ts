// The kernels of HDBSCAN: the rounds of Borůvka's algorithm, its two searches, and the cost of a medoid.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { sumBy, upTo } from '../../src/base/lists.ts';
import { treeWorkBytes } from '../../src/engine/memory/bindings/models/near-tree.ts';
import { LINK_ENTRIES, SpanningForest } from '../../src/engine/memory/bindings/models/span-link.ts';
import { spanCellBytes } from '../../src/engine/memory/bindings/models/span-tree.ts';
import { metricCodes } from '../../src/models/neighbours/metric.ts';
import { close, createTestPrng, onEveryBuild, same, type Lab } from '../helpers/lab.ts';
import { packStruct } from '../helpers/structs.ts';
import { fitHdbscan } from '../oracle/hdbscan.ts';
import { distances } from '../oracle/neighbourhoods.ts';

type Edge = Readonly<Record<'p' | 'q' | 'height' | 'length', number>>;
type Problem = ReturnType<typeof createProblem>;
type Forest = ReturnType<typeof startForest>;

const settings = [
  { metric: 'euclidean', d: 2, alpha: 1, minSamples: 3, k: 5 },
  { metric: 'manhattan', d: 3, alpha: 0.5, minSamples: 4, k: 4 },
  { metric: 'euclidean', d: 3, alpha: 2, minSamples: 1, k: 2 },
] as const;

const compareEdges = (a: Omit<Edge, 'p' | 'q'>, b: Omit<Edge, 'p' | 'q'>) =>
  a.height - b.height || a.length - b.length;
const toKey = (edge?: Edge) => (edge ? [edge.length, edge.height].map(Math.fround) : []);

/** Four blobs that no list leaves. Small integer coordinates give ties, and sums that are exact in float32. */
function createProblem(rows: number, setting: (typeof settings)[number]) {
  const { metric, d, alpha, minSamples, k } = setting;
  const prng = createTestPrng(rows + k);
  const points = upTo(rows).map((row) =>
    upTo(d).map((j) => (90 + 20 * j) * ((row >> j) & 1) * Number(j < 2) + prng.below(30)),
  );
  // Math.hypot may round two equal distances differently.
  const measure = (p: number[], q: number[]) =>
    metric === 'manhattan'
      ? distances.manhattan(p, q)
      : Math.sqrt(sumBy(p.map((x, j) => (x - q[j]!) ** 2)));
  const matrix = points.map((p) => points.map((q) => measure(p, q)));
  const lists = matrix.map((row) =>
    upTo(rows)
      .sort((a, b) => row[a]! - row[b]!)
      .slice(0, k),
  );
  const cores = lists.map((list, p) => matrix[p]![list[minSamples - 1]!]!);
  const toEdge = (p: number, q: number): Edge => {
    const length = matrix[p]![q]!;
    return { p, q, length, height: Math.max(cores[p]!, cores[q]!, length / alpha) };
  };
  /** All pairs, the lowest first. Ties go to the lower rows. */
  const edges = upTo(rows)
    .flatMap((p) => upTo(p).map((q) => toEdge(p, q)))
    .sort(compareEdges);
  return { ...setting, rows, points, matrix, lists, cores, toEdge, edges };
}

/** Kruskal's algorithm on sorted edges. A component has the number of its first row. */
function joinRows(rows: number, edges: readonly Edge[]) {
  let components = upTo(rows);
  const tree = edges.filter(({ p, q }) => {
    const [a, b] = [components[p]!, components[q]!];
    if (a !== b) components = components.map((c) => (c === Math.max(a, b) ? Math.min(a, b) : c));
    return a !== b;
  });
  return { tree, components };
}

const findExit = (edges: readonly Edge[], components: Int32Array, component: number) =>
  edges.find(({ p, q }) => (components[p] === component) !== (components[q] === component));

function startForest(lab: Lab, { rows, k, alpha, metric, minSamples, lists, matrix }: Problem) {
  lab.reset();
  const allocate = (bytes: number) => lab.output(bytes * rows);
  const fields = {
    distances: lab.input(
      Float32Array.from(lists.flatMap((list, p) => list.map((q) => matrix[p]![q]!))),
    ),
    indices: lab.input(Int32Array.from(lists.flat())),
    cores: allocate(4),
    components: allocate(4),
    bounds: allocate(8),
    targets: allocate(4),
    areOuter: allocate(1),
    keys: allocate(8),
    pairs: allocate(8),
    counts: allocate(4),
    ends: lab.output(8 * (rows - 1)),
    heights: lab.output(4 * (rows - 1)),
    lengths: lab.output(4 * (rows - 1)),
  };
  const state = { rows, k, alpha, metric: metricCodes[metric], largest: -1, edges: 0 };
  const at = lab.output(packStruct(SpanningForest, { ...fields, ...state }));
  lab.kernels.span_start(at, 7, rows, minSamples);
  lab.kernels.span_start(at, 0, 7, minSamples);
  return { ...fields, at, open: allocate(4) };
}

/** The length and height in a key; nothing for the key of no edge. */
const readKey = (lab: Lab, keys: number, i: number) =>
  [...lab.f32(keys + 8 * i, 2)].filter((x) => !Number.isNaN(x));

const readLargest = (lab: Lab, { at }: Forest) =>
  lab.i32(at + SpanningForest.fields.largest.offset, 1)[0]!;

/** Reads the first edges of the tree, and checks that they have the heights and lengths of their rows. */
function readEdges(lab: Lab, problem: Problem, forest: Forest, count: number): Edge[] {
  const edges = upTo(count).map((i) => {
    const [q, p] = lab.i32(forest.ends + 8 * i, 2);
    return problem.toEdge(p!, q!);
  });
  const pick = (name: keyof Edge) => Float32Array.from(edges, (edge) => edge[name]);
  same(lab.f32(forest.heights, count), pick('height'), 'heights');
  same(lab.f32(forest.lengths, count), pick('length'), 'lengths');
  return edges;
}

/** Grows the whole tree with a search of the open rows, and compares it with those of Kruskal and Prim. */
function checkTree(lab: Lab, problem: Problem, forest: Forest, search: (count: number) => void) {
  const [{ kernels }, { rows }, { at, open }] = [lab, problem, forest];
  let count = 0;
  while (count < rows - 1) {
    kernels.span_offer(at, 0, rows, 0);
    for (const isSample of [1, 0]) {
      const searched = kernels.span_list_open(at, isSample, open);
      search(searched);
      kernels.span_offer_links(at, searched, open);
    }
    const components = lab.i32(forest.components, rows);
    for (const component of new Set(components)) {
      if (component === readLargest(lab, forest)) continue;
      const exit = findExit(problem.edges, components, component);
      same(readKey(lab, forest.keys, component), toKey(exit), `edge of component ${component}`);
    }
    kernels.span_offer(at, 0, rows, 1);
    const before = count;
    count = kernels.span_merge(at);
    assert.ok(count > before, 'a round adds edges');
  }
  const edges = readEdges(lab, problem, forest, count).sort(compareEdges);
  assert.is(joinRows(rows, edges).tree.length, rows - 1, 'the edges connect all rows');
  // All minimum spanning trees have the same sorted keys.
  same(edges.flatMap(toKey), joinRows(rows, problem.edges).tree.flatMap(toKey), 'Kruskal');
  const { heights } = fitHdbscan(problem.matrix, { ...problem, minClusterSize: 5 });
  same([...new Set([0, ...edges.map(({ height }) => height)])], heights, 'Prim');
  lab.check('spanning tree');
}

onEveryBuild('span_start: a row is a component, bounded by its last neighbour', (lab) => {
  for (const setting of settings) {
    const problem = createProblem(24, setting);
    const { rows, cores, lists, matrix, alpha } = problem;
    const forest = startForest(lab, problem);
    same(lab.f32(forest.cores, rows), Float32Array.from(cores), 'cores');
    same(lab.i32(forest.components, rows), upTo(rows), 'components');
    for (const [row, list] of lists.entries()) {
      const length = matrix[row]![list[problem.k - 1]!]!;
      const bound = Float32Array.of(length, Math.max(cores[row]!, length / alpha));
      same(readKey(lab, forest.bounds, row), bound, `bound of row ${row}`);
      same(readKey(lab, forest.keys, row), [], `edge of row ${row}`);
    }
    lab.check('span_start');
  }
});

onEveryBuild('span_offer, span_merge: components take their lowest listed edges', (lab) => {
  for (const setting of settings) {
    const problem = createProblem(60, setting);
    const { rows, lists } = problem;
    const forest = startForest(lab, problem);
    const listed = problem.edges.filter(
      ({ p, q }) => lists[p]!.includes(q) || lists[q]!.includes(p),
    );
    const chosen: Edge[] = [];
    for (let round = 0; round < 4; round++) {
      for (const isNaming of [0, 1]) {
        lab.kernels.span_offer(forest.at, 11, rows, isNaming);
        lab.kernels.span_offer(forest.at, 0, 11, isNaming);
      }
      const before = lab.i32(forest.components, rows);
      for (const component of new Set(before)) {
        const exit = findExit(listed, before, component);
        same(readKey(lab, forest.keys, component), toKey(exit), `key of ${component}`);
        const pair = lab.i32(forest.pairs + 8 * component, 2);
        same(pair, [exit?.q ?? -1, exit?.p ?? -1], `pair of ${component}`);
        if (exit && component !== readLargest(lab, forest)) chosen.push(exit);
      }
      const { tree, components } = joinRows(rows, chosen);
      const count = lab.kernels.span_merge(forest.at);
      assert.equal(readEdges(lab, problem, forest, count), tree);
      same(lab.i32(forest.components, rows), components, 'components');
      const sizes = upTo(rows).map((row) => sumBy(components, (c) => Number(c === row)));
      assert.is(sizes[readLargest(lab, forest)], Math.max(...sizes), 'the largest component');
    }
    lab.check('span_merge');
  }
});

onEveryBuild('span_list_open: the rows whose unlisted edges may be lower, or a sample', (lab) => {
  const problem = createProblem(60, settings[0]);
  const { rows, lists, matrix } = problem;
  const forest = startForest(lab, problem);
  const listed = problem.edges.filter(({ p, q }) => lists[p]!.includes(q) || lists[q]!.includes(p));
  let unsampled = 0;
  for (let round = 0; round < 4; round++) {
    for (const isNaming of [0, 1]) lab.kernels.span_offer(forest.at, 0, rows, isNaming);
    const components = lab.i32(forest.components, rows);
    const open = upTo(rows).filter((row) => {
      if (components[row] === readLargest(lab, forest)) return false;
      const exit = findExit(listed, components, components[row]!);
      const length = matrix[row]![lists[row]![problem.k - 1]!]!;
      return !exit || compareEdges({ height: length, length }, exit) < 0;
    });
    const sample = open.filter((row) => {
      const rank = open.filter((other) => components[other] === components[row]).indexOf(row) + 1;
      return Number.isInteger(Math.sqrt(rank));
    });
    for (const [isSample, expected] of [open, sample].entries()) {
      const count = lab.kernels.span_list_open(forest.at, isSample, forest.open);
      same(lab.i32(forest.open, count), expected, `round ${round}, sample ${isSample}`);
    }
    unsampled += open.length - sample.length;
    lab.kernels.span_merge(forest.at);
  }
  assert.ok(unsampled > 0, 'a sample has left out rows');
  lab.check('span_list_open');
});

onEveryBuild('span_open_links, span_close_links: a scan finds the lowest edge of a row', (lab) => {
  for (const setting of settings) {
    const problem = createProblem(40, setting);
    const { rows, d, points, edges } = problem;
    const forest = startForest(lab, problem);
    const [{ kernels }, metric] = [lab, metricCodes[setting.metric]];
    const stored = lab.input(Float32Array.from(points.flat()));
    checkTree(lab, problem, forest, (count) => {
      if (count === 0) return;
      const open = [...lab.i32(forest.open, count)];
      const queries = lab.input(Float32Array.from(open.flatMap((row) => points[row]!)));
      const links = lab.output(8 * LINK_ENTRIES * count);
      const work = lab.output(treeWorkBytes(count, d, rows));
      kernels.span_open_links(forest.at, count, forest.open, links);
      kernels.near_search_tree(
        count,
        d,
        metric,
        queries,
        0,
        rows,
        stored,
        0,
        LINK_ENTRIES,
        links,
        work,
      );
      kernels.span_close_links(count, forest.open, links);
      const components = lab.i32(forest.components, rows);
      for (const row of open) {
        const own = edges.filter(({ p, q }) => p === row || q === row);
        const exit = findExit(own, components, components[row]!)!;
        same(readKey(lab, forest.bounds, row), toKey(exit), `edge of row ${row}`);
        same(lab.i32(forest.targets + 4 * row, 1), [exit.p + exit.q - row], `target of row ${row}`);
      }
    });
  }
});

onEveryBuild('span_search_tree: the k-d tree leads to a minimum spanning tree', (lab) => {
  for (const setting of settings) {
    // A leaf has up to 96 points, so these need two levels of splits.
    const problem = createProblem(220, setting);
    const [{ kernels }, { rows, d }, leaves] = [lab, problem, 8];
    const forest = startForest(lab, problem);
    const points = lab.input(Float32Array.from(problem.points.flat()));
    const tree = lab.output(treeWorkBytes(leaves, d, rows));
    const cells = lab.output(2 * leaves * spanCellBytes(d));
    const [work, link] = [lab.output(treeWorkBytes(0, d, 0)), lab.output(8 * LINK_ENTRIES)];
    const root = cells + spanCellBytes(d);
    kernels.span_build_tree(forest.at, leaves, d, points, tree, cells);
    const columns = upTo(d).map((j) => problem.points.map((point) => point[j]!));
    const box = [Math.min, Math.max].flatMap((pick) => columns.map((xs) => pick(...xs)));
    const expected = Float32Array.of(Math.min(...problem.cores), ...box);
    same(lab.f32(root + 4, 1 + 2 * d), expected, 'the core distance and box of the root');
    checkTree(lab, problem, forest, (count) => {
      kernels.span_label_tree(forest.at, tree, cells);
      same(lab.i32(root, 1), [-1], 'the root has several components');
      kernels.span_search_tree(forest.at, count, forest.open, tree, cells, work, link);
    });
    kernels.span_label_tree(forest.at, tree, cells);
    same(lab.i32(root, 1), [0], 'the root has one component');
  }
});

onEveryBuild('medoid_cost: the weighted distances of the members, dense and sparse', (lab) => {
  const [rows, members, prng] = [7, [5, 0, 2, 6], createTestPrng(4)];
  for (const metric of ['euclidean', 'manhattan', 'cosine'] as const) {
    for (const d of [1, 3, 4, 9]) {
      const points = upTo(rows).map((row) => {
        const x = upTo(d).map((j) => (j === row % d || prng.below(2) ? prng.uniform() - 0.5 : 0));
        return x.map((value) => Math.fround(value / (metric === 'cosine' ? Math.hypot(...x) : 1)));
      });
      const weights = Float32Array.from(points, () => 0.5 + prng.uniform());
      const used = points.map((x) => upTo(d).filter((j) => x[j] !== 0));
      const dense = [lab.input(Float32Array.from(points.flat())), 0, 0] as const;
      const sparse = [
        lab.input(Float32Array.from(points.flat().filter((x) => x !== 0))),
        lab.input(Int32Array.from(upTo(rows + 1), (row) => used.slice(0, row).flat().length)),
        lab.input(Int32Array.from(used.flat())),
      ] as const;
      const cluster = [
        members.length,
        lab.input(Int32Array.from(members)),
        lab.input(weights),
      ] as const;
      for (const [row, x] of points.entries()) {
        const expected = sumBy(members, (j) => weights[j]! * distances[metric](x, points[j]!));
        for (const [values, starts, columns] of [dense, sparse]) {
          const cost = lab.kernels.medoid_cost(
            row,
            ...cluster,
            d,
            metricCodes[metric],
            values,
            starts,
            columns,
          );
          close(cost, expected, 1e-6 * (1 + expected), `${metric}, d = ${d}, row ${row}`);
        }
      }
    }
  }
  lab.check('medoid_cost');
});

test.run();
