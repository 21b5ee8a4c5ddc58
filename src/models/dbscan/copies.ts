// Equal core points are in one cluster, so only the first of them is linked. Each would otherwise visit all the others.
import { mix } from '../../base/mix.ts';
import { cellCost, forEachInSteps, type Steps } from '../../base/steps.ts';
import { readPoints } from '../neighbours/points.ts';
import type { PointFacts } from '../neighbours/stored.ts';
import { indexKeys } from '../splits/equal-keys.ts';
import type { Tensors } from '../store/tensors.ts';

/** Cells that describe the points, and the offset at which those of a point start. */
type PointArray = readonly [cells: Int32Array, locate: (point: number) => number];

const viewBits = ({ buffer, byteOffset, length }: Float32Array) =>
  new Int32Array(buffer, byteOffset, length);

function listArrays(facts: PointFacts, tensors: Tensors): PointArray[] {
  const { points, starts, columns } = readPoints(facts, tensors);
  const fine = tensors.floats('finePoints');
  const locate = (point: number) => starts[point] ?? point * facts.features;
  const arrays: PointArray[] = [
    [viewBits(points), locate],
    [columns, locate],
    [viewBits(fine), (point) => (point * fine.length) / facts.rows],
  ];
  return arrays.filter(([cells]) => cells.length > 0);
}

function areEqual([cells, locate]: PointArray, a: number, b: number): boolean {
  const [first, last, other] = [locate(a), locate(a + 1), locate(b)];
  if (locate(b + 1) - other !== last - first) return false;
  for (let at = first; at < last; at++) if (cells[at] !== cells[other + at - first]) return false;
  return true;
}

/** For each point, the first that equals it. After a collision of hashes, a copy may stand for itself. */
export function* findOriginals(facts: PointFacts, tensors: Tensors): Steps<Int32Array> {
  const [arrays, keys] = [listArrays(facts, tensors), new Float64Array(facts.rows)];
  const cost = cellCost * (1 + (arrays[0]?.[0].length ?? 0) / facts.rows);
  yield* forEachInSteps(facts.rows, cost, (point) => {
    let hash = 0;
    for (const [cells, locate] of arrays)
      for (let at = locate(point), end = locate(point + 1); at < end; at++)
        hash = mix(hash, cells[at]!);
    keys[point] = hash >>> 0;
  });
  const { firsts } = yield* indexKeys(keys);
  yield* forEachInSteps(facts.rows, cost, (point) => {
    const first = firsts[point]!;
    if (first < point && !arrays.every((array) => areEqual(array, point, first)))
      firsts[point] = point;
  });
  return firsts;
}
