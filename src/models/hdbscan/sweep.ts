// The minimum spanning tree of program.ts in float64, for points with fine columns (neighbours/fine-columns.ts). It is
// Borůvka's algorithm too. A point looks for edges among the points that follow and precede it in the order of the sweep.
import { forEachInSteps, type Steps } from '../../base/steps.ts';
import type { Sweep } from '../neighbours/sweep.ts';
import { sweepCost } from '../neighbours/sweep-rows.ts';
import { createSets, type SpanningTree } from './hierarchy.ts';

/** `cores`: each point's core distance. `lengths`: each edge's distance, divided by α. */
export type TreeArrays = SpanningTree & Readonly<Record<'cores' | 'lengths', Float32Array>>;

type Edge = Readonly<Record<'from' | 'to' | 'height' | 'length', number>>;

/** For each place, the next one in a direction that has another component. */
function listExits(components: Int32Array, step: 1 | -1): Int32Array {
  const exits = new Int32Array(components.length);
  for (let place = step > 0 ? exits.length - 1 : 0; place in exits; place -= step)
    exits[place] =
      components[place + step] === components[place] ? exits[place + step]! : place + step;
  return exits;
}

/** The shortest edge that leaves each component. `components`: by place. */
function* findShortestEdges(
  sweep: Sweep,
  components: Int32Array,
  cores: Float32Array,
  alpha: number,
) {
  const { order, keys } = sweep;
  const shortest = new Map<number, Edge>();
  const exits = ([1, -1] as const).map((step) => ({ step, next: listExits(components, step) }));
  // The first round tries only the adjacent points, which bounds the second.
  for (const maxTries of [1, Infinity]) {
    yield* forEachInSteps(order.length, sweepCost, (place) => {
      const [from, own] = [order[place]!, components[place]!];
      let best = shortest.get(own);
      if (best && cores[from]! > best.height) return;
      const measure = sweep.createMeasure(sweep.readPoint(from));
      for (const { step, next } of exits) {
        for (let other = next[place]!, tries = 0; other in order && tries < maxTries; tries++) {
          const gap = Math.abs(keys[other]! - keys[place]!) / alpha;
          if (best && (gap > best.height || (gap >= best.length && cores[from] === best.height)))
            break;
          const [to, length] = [order[other]!, Math.fround(measure(order[other]!) / alpha)];
          const height = Math.max(cores[from]!, cores[to]!, length);
          if (!best || (height - best.height || length - best.length) < 0)
            shortest.set(own, (best = { from, to, height, length }));
          other += step;
          if (components[other] === own) other = next[other]!;
        }
      }
    });
  }
  return shortest.values();
}

/** Fills the edges of `tree`, whose `cores` are set. */
export function* growSweptTree(sweep: Sweep, tree: TreeArrays, alpha: number): Steps {
  const { ends, heights, lengths, cores } = tree;
  const sets = createSets(cores.length);
  for (let edges = 0; edges < heights.length;) {
    const components = sweep.order.map((point) => sets.find(point));
    for (const { from, to, height, length } of yield* findShortestEdges(
      sweep,
      components,
      cores,
      alpha,
    )) {
      const [a, b] = [sets.find(from), sets.find(to)];
      // Edges of equal height may close a cycle.
      if (a === b) continue;
      sets.join(a, b);
      ends.set([from, to], 2 * edges);
      [heights[edges], lengths[edges]] = [height, length];
      edges += 1;
    }
  }
}
