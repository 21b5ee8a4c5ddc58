// The neighbour graph against all pairs of rows.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../src/base/lists.ts';
import { createPrng } from '../../src/base/prng.ts';
import type { Arena } from '../../src/engine/memory/arena.ts';
import {
  buildNeighbourGraph,
  findNeighbourLists,
  type NeighbourLists,
} from '../../src/models/neighbours/graph.ts';
import { withHost } from '../helpers/hosts.ts';
import { allClose } from '../helpers/lab.ts';
import { createTestSession, placeSamples } from '../helpers/models.ts';
import { distances } from '../oracle/neighbourhoods.ts';

const { below } = createPrng(3);
const drawRows = (count: number) => upTo(count).map(() => upTo(14).map(() => 1 + below(200)));

const placeRows = (arena: Arena, values: number[][]) =>
  placeSamples(arena, {
    storage: 'f32',
    values,
    targets: values.map(() => 0),
    columns: values[0]!.length,
    classes: 0,
    scale: 1,
  });

function readList({ f32, i32 }: Arena, lists: NeighbourLists, row: number) {
  const read = (cells: Float32Array | Int32Array, at: number) => [
    ...cells.subarray(at / 4 + row * lists.k, at / 4 + (row + 1) * lists.k),
  ];
  return { found: read(f32, lists.distances), indices: read(i32, lists.indices) };
}

for (const algorithm of ['exact', 'approximate'] as const) {
  for (const metric of ['euclidean', 'manhattan', 'cosine'] as const) {
    test(`neighbour graph: a row comes first, then its nearest rows (${algorithm}, ${metric})`, () =>
      withHost(2, async (host) => {
        const [session, { arena }] = [createTestSession(host), host];
        for (const distinct of [drawRows(3), drawRows(90)]) {
          const rows =
            distinct.length < 6 ? distinct : [...distinct, ...upTo(9).map(() => distinct[0]!)];
          const options = { k: 6, metric, algorithm, randomState: 1, standardize: false };
          const graph = await buildNeighbourGraph(session, placeRows(arena, rows), options);
          const check = (lists: NeighbourLists, row: number[], i: number) => {
            const { found, indices } = readList(arena, lists, i);
            const all = rows.map((other) => distances[metric](row, other));
            const tolerance = 1e-5 * Math.max(...all);
            assert.is(new Set(indices).size, Math.min(6, rows.length));
            allClose(found, all.toSorted((a, b) => a - b).slice(0, 6), tolerance, metric);
            allClose(
              found,
              indices.map((point) => all[point]!),
              tolerance,
              metric,
            );
            return indices[0];
          };
          rows.forEach((row, i) => assert.is(check(graph.lists, row, i), i));
          const fresh = drawRows(7);
          const query = { data: placeRows(arena, fresh), k: 6 };
          const lists = await findNeighbourLists(session, graph, query);
          fresh.forEach((row, i) => check(lists, row, i));
        }
      }));
  }
}

test.run();
