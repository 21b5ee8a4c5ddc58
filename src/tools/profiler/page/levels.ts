// Stacks as boxes, a row for each depth, for flame graphs. Pure.
//
//   depth 0   │ all                       │     boxes of one depth are sorted and never overlap
//   depth 1   │ push          │ idle  │
//   depth 2   │ mlr_gradient │
import type { Lane, Lanes } from '../lanes.ts';

/** Boxes of one depth: beginning, end and node of each. */
export type Level = {
  readonly from: readonly number[];
  readonly to: readonly number[];
  readonly nodes: readonly number[];
};

type Growing = { from: number[]; to: number[]; nodes: number[] };

function boxAt(levels: Growing[], depth: number, box: readonly [number, number, number]): void {
  levels[depth] ??= { from: [], to: [], nodes: [] };
  const { from, to, nodes } = levels[depth];
  const [begin, end, node] = box;
  // The same frame continues, so its box grows.
  if (nodes.at(-1) === node && to.at(-1) === begin) to[to.length - 1] = end;
  else {
    from.push(begin);
    to.push(end);
    nodes.push(node);
  }
}

/** A lane's boxes over time, in microseconds since the first lane began. `pathTo` gives a stack's nodes to draw. */
function boxesOf({ beganUs, runs }: Lane, pathTo: (node: number) => readonly number[]) {
  const levels: Growing[] = [];
  let at = beganUs;
  for (let i = 0; i < runs.length; i += 2) {
    const end = at + runs[i + 1]!;
    pathTo(runs[i]!).forEach((node, depth) => boxAt(levels, depth, [at, end, node]));
    at = end;
  }
  return levels;
}

export const overTime = ({ parents }: Lanes, lane: Lane): readonly Level[] =>
  boxesOf(lane, (top) => {
    const path: number[] = [];
    for (let node = top; node > 0; node = parents[node]!) path.push(node);
    return path.reverse();
  });

/** Only the top frame of each stack. */
export const topOverTime = (lane: Lane): readonly Level[] => boxesOf(lane, (top) => [top]);

/** Total time of every node, including its descendants, summed over `lanes`. */
export function totalsOf(
  { parents }: Lanes,
  lanes: readonly Lane[],
  counts: (node: number) => boolean,
): readonly number[] {
  const totals = parents.map(() => 0);
  for (const { runs } of lanes) {
    for (let i = 0; i < runs.length; i += 2) {
      if (counts(runs[i]!)) totals[runs[i]!]! += runs[i + 1]!;
    }
  }
  // Parents come before their children.
  for (let node = parents.length - 1; node > 0; node--) totals[parents[node]!]! += totals[node]!;
  return totals;
}

/** One flame graph of all lanes. Equal stacks merge into one box; siblings are sorted by time, largest first. */
export function merged({ parents }: Lanes, totals: readonly number[]): readonly Level[] {
  const children = parents.map((): number[] => []);
  for (let node = 1; node < parents.length; node++) {
    if (totals[node]! > 0) children[parents[node]!]!.push(node);
  }
  const levels: Growing[] = [];
  let row = [{ node: 0, from: 0 }];
  for (let depth = 0; row.length > 0; depth++) {
    const next: typeof row = [];
    for (const { node, from } of row) {
      boxAt(levels, depth, [from, from + totals[node]!, node]);
      let at = from;
      for (const child of children[node]!.sort((a, b) => totals[b]! - totals[a]!)) {
        next.push({ node: child, from: at });
        at += totals[child]!;
      }
    }
    row = next;
  }
  return levels;
}
