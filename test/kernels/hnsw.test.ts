// The kernels of the graph index, against brute force. The points are small integers, so that all distances are exact.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../src/base/lists.ts';
import { choiceBytes } from '../../src/engine/memory/bindings/hnsw/insert.ts';
import { ALLOWED, LIVE, REFUSED, RETIRED } from '../../src/engine/memory/bindings/hnsw/search.ts';
import { ARRIVED, GAVE_UP } from '../../src/engine/memory/bindings/hnsw/walk.ts';
import {
  createSearcher,
  describeGoal,
  type SearchMemory,
} from '../../src/models/neighbours/hnsw/searcher.ts';
import { metricCodes } from '../../src/models/neighbours/metric.ts';
import { createTestPrng, onEveryBuild, type Lab } from '../helpers/lab.ts';

const [count, m, batchNodes] = [40, 3, 16];
/** Every fourth point is also in layer 1. */
const findTop = (point: number) => Number(point % 4 === 0);

function drawPoints(d: number): number[][] {
  const prng = createTestPrng(d);
  return upTo(count).map(() => upTo(d).map(() => prng.below(200) - 100));
}

const measure = (x: number[], y: number[]) => x.reduce((sum, a, j) => sum + (a - y[j]!) ** 2, 0);
const sortByDistance = (points: number[][], x: number[], indices: number[]) =>
  indices.toSorted((a, b) => measure(x, points[a]!) - measure(x, points[b]!) || a - b);

/** The lists of a layer, if every search finds all earlier nodes. */
function linkByBruteForce(points: number[][], layer: number, size: number): number[][] {
  const choose = (owner: number, candidates: number[], most: number) => {
    const chosen: number[] = [];
    for (const node of sortByDistance(points, points[owner]!, candidates)) {
      const distanceTo = (other: number) => measure(points[node]!, points[other]!);
      if (chosen.every((other) => distanceTo(other) >= distanceTo(owner))) chosen.push(node);
    }
    return chosen.slice(0, most);
  };
  const [nodes, lists] = [upTo(count).filter((i) => findTop(i) >= layer), new Map()];
  nodes.forEach((node, i) => {
    lists.set(node, choose(node, nodes.slice(0, i), m));
    for (const other of lists.get(node)) {
      const longer = [...lists.get(other), node];
      lists.set(other, longer.length > size ? choose(other, longer, size) : longer);
    }
  });
  return [...lists.values()].map((list) => upTo(size).map((j) => list[j] ?? -1));
}

function openSearch(lab: Lab, points: number[][]) {
  const unlinked = (length: number) => lab.output(new Int32Array(length).fill(-1));
  const space = {
    ...{ metric: metricCodes.euclidean, d: points[0]!.length, count, starts: 0, columns: 0 },
    ...{
      m,
      lists: 1,
      entry: -1,
      nodes: count,
      points: lab.input(Float32Array.from(points.flat())),
    },
    links: unlinked(2 * m * count),
    upperLinks: unlinked((m * count) / 4),
    upperStarts: lab.input(Int32Array.from(upTo(count + 1), (i) => Math.ceil(i / 4))),
    copies: unlinked(count),
  };
  const memory = {
    i32: new Int32Array(lab.buffer),
    u32: new Uint32Array(lab.buffer),
    f32: new Float32Array(lab.buffer),
    allocate: (bytes: number) => lab.output(bytes),
  } as unknown as SearchMemory;
  return { space, search: createSearcher(memory, space, { found: count, nearest: count }) };
}

function buildGraph(lab: Lab, points: number[][], parts: number) {
  const { space, search } = openSearch(lab, points);
  const choices = lab.output(batchNodes * choiceBytes(m));
  for (let first = 0; first < count; first += batchNodes) {
    const nodes = Int32Array.from(upTo(count).slice(first, first + batchNodes));
    const batch = lab.input(nodes);
    search.set({ entry: first === 0 ? -1 : 0, ef: count });
    for (const i of upTo(nodes.length).reverse())
      lab.kernels.hnsw_link(i, batch, choices, search.at);
    for (const part of upTo(parts)) {
      nodes.forEach((node, i) =>
        lab.kernels.hnsw_link_back(node, part, parts, choices + i * choiceBytes(m), search.at),
      );
    }
  }
  return { space, search };
}

onEveryBuild('hnsw_chain: equal points form chains, also where one has −0', (lab) => {
  const points = drawPoints(5).map((point) => point.with(2, 0));
  [points[7], points[30], points[31]] = [points[3]!, points[3]!.with(2, -0), points[12]!];
  const { space, search } = openSearch(lab, points);
  const [hashes, nodes] = [lab.output(4 * count), lab.output(4 * count)];
  const table = lab.output(new Int32Array(64).fill(-1));
  lab.kernels.hnsw_hash(0, count, hashes, search.at);
  assert.is(new Set(lab.i32(hashes, count)).size, count - 3);
  const added = lab.kernels.hnsw_chain(0, count, 5, 64, table, hashes, nodes, search.at);
  const expected = upTo(count).filter((i) => i >= 5 && ![7, 30, 31].includes(i));
  assert.equal([...lab.i32(nodes, added)], expected);
  const next: Record<number, number> = { 3: 7, 7: 30, 12: 31 };
  const chains = upTo(count).map((i) => next[i] ?? -1);
  assert.equal([...lab.i32(space.copies, count)], chains);
  lab.check('hnsw_chain');
});

onEveryBuild('hnsw_equal: only equal points are equal', (lab) => {
  const points = drawPoints(5);
  [points[7], points[8]] = [points[3]!, points[3]!.with(4, 500)];
  const { search } = openSearch(lab, points);
  const equal = upTo(count).filter((i) => lab.kernels.hnsw_equal(3, i, search.at));
  assert.equal(equal, [3, 7]);
});

onEveryBuild('hnsw_repair: links to deleted nodes are replaced, and the others stay', (lab) => {
  const { space, search } = buildGraph(lab, drawPoints(5), 1);
  const isLive = (i: number) => i % 5 !== 2;
  const states = Uint8Array.from(upTo(count), (i) => (isLive(i) ? LIVE : RETIRED));
  search.set({ states: lab.input(states) });
  const readLinks = (i: number) =>
    [...lab.i32(space.links + 8 * m * i, 2 * m)].filter((link) => link >= 0);
  const live = upTo(count).filter(isLive);
  const before = upTo(count).map(readLinks);
  assert.not.ok(live.every((i) => before[i]!.every(isLive)));
  for (const i of live) lab.kernels.hnsw_repair(i, search.at);
  for (const i of live) {
    const links = readLinks(i);
    assert.ok(links.every(isLive) && links.length >= before[i]!.length, `${i}`);
    assert.ok(
      before[i]!.filter(isLive).every((link) => links.includes(link)),
      `${i}`,
    );
  }
  lab.check('hnsw_repair');
});

onEveryBuild('hnsw_link: the links of the diversity heuristic, in any division', (lab) => {
  for (const d of [3, 4, 5, 17]) {
    lab.reset();
    const points = drawPoints(d);
    const { space } = buildGraph(lab, points, 1 + (d % 3));
    const [bottom, upper] = [linkByBruteForce(points, 0, 2 * m), linkByBruteForce(points, 1, m)];
    assert.equal([...lab.i32(space.links, 2 * m * count)], bottom.flat(), `d = ${d}`);
    assert.equal([...lab.i32(space.upperLinks, (m * count) / 4)], upper.flat(), `d = ${d}`);
    lab.check('hnsw_link');
  }
});

onEveryBuild('hnsw_walk and hnsw_scan: the nearest allowed points, with distances', (lab) => {
  for (const d of [3, 4, 5, 17]) {
    lab.reset();
    const [points, x] = [drawPoints(d), upTo(d).map((j) => 7 * j - 20)];
    const [{ search }, { kernels }] = [buildGraph(lab, points, 1), lab];
    search.set({ ...describeGoal({ k: 4, efSearch: count }), x: lab.input(Float32Array.from(x)) });
    for (const [step, ending] of [
      [1, ARRIVED],
      [7, GAVE_UP],
    ] as const) {
      const filter = Uint8Array.from(upTo(count), (i) => (i % step === 0 ? ALLOWED : REFUSED));
      search.set({ filter: lab.input(filter) });
      kernels.hnsw_begin(search.at);
      assert.is(kernels.hnsw_walk(search.at), ending);
      if (ending === GAVE_UP) kernels.hnsw_scan(count, 0, search.at);
      // In steps, as a long list is finished.
      if (d % 2)
        assert.equal(
          [3, 3].map((keys) => kernels.hnsw_finish_farthest(keys, search.at)),
          [1, 0],
        );
      else assert.is(kernels.hnsw_finish(search.at), 4);
      const [ranks, cells] = [lab.f32(search.get('found'), 8), lab.i32(search.get('found'), 8)];
      const allowed = upTo(count).filter((i) => i % step === 0);
      const nearest = sortByDistance(points, x, allowed).slice(0, 4);
      assert.equal(
        upTo(4).map((i) => [ranks[2 * i], cells[2 * i + 1]]),
        nearest.map((i) => [measure(x, points[i]!), i]),
      );
    }
    lab.check('hnsw_walk');
  }
});

test.run();
