// The two radius searches of program.ts in float64, for points with fine columns (neighbours/fine-columns.ts).
import { forEachInSteps, type Steps } from '../../base/steps.ts';
import type { Sweep } from '../neighbours/sweep.ts';
import { sweepCost } from '../neighbours/sweep-rows.ts';

type Balls = {
  readonly reach: number;
  readonly minWeight: number;
  readonly weights?: Float64Array | undefined;
};

/** Returns 1 for each core point. */
export function* markCorePoints(
  sweep: Sweep,
  { reach, minWeight, weights }: Balls,
): Steps<Uint8Array> {
  const isCore = new Uint8Array(sweep.order.length);
  yield* forEachInSteps(isCore.length, sweepCost, (row) => {
    let sum = 0;
    sweep.visitNear(sweep.readPoint(row), reach, (point) =>
      (sum += weights?.[point] ?? 1) < minWeight ? reach : -1,
    );
    isCore[row] = Number(sum >= minWeight);
  });
  return isCore;
}

/** Joins the sets of points that are within `reach` of each other. A parent precedes its child. */
export function* joinNearPoints(sweep: Sweep, reach: number, parents: Int32Array): Steps {
  const { order, keys } = sweep;
  const findRoot = (point: number) => {
    while (parents[point] !== point) point = parents[point] = parents[parents[point]!]!;
    return point;
  };
  yield* forEachInSteps(order.length, sweepCost, (place) => {
    const measure = sweep.createMeasure(sweep.readPoint(order[place]!));
    for (let next = place + 1; keys[next]! - keys[place]! <= reach; next++) {
      const [a, b] = [findRoot(order[place]!), findRoot(order[next]!)];
      if (a !== b && measure(order[next]!) <= reach) parents[Math.max(a, b)] = Math.min(a, b);
    }
  });
}
