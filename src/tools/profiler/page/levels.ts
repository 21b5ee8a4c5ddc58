// Stacks as boxes, a row for each depth, for flame graphs. Pure.
//
//   depth 0   │ all                       │     boxes of one depth are sorted and never overlap
//   depth 1   │ push          │ idle  │
//   depth 2   │ mlr_gradient │
import type { Track, Tracks } from '../tracks.ts';
import { classifyFrame } from './kinds.ts';

/** Boxes of one depth: beginning, end and node of each. */
export type Level = {
  readonly from: readonly number[];
  readonly to: readonly number[];
  readonly nodes: readonly number[];
};

type MutableLevel = { from: number[]; to: number[]; nodes: number[] };

function addBox(
  levels: MutableLevel[],
  depth: number,
  box: readonly [number, number, number],
): void {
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

/** A track's boxes over time, in microseconds since the first track began. `pathTo` gives a stack's nodes to draw. */
function buildBoxes({ beganUs, runs }: Track, pathTo: (node: number) => readonly number[]) {
  const levels: MutableLevel[] = [];
  let at = beganUs;
  for (let i = 0; i < runs.length; i += 2) {
    const end = at + runs[i + 1]!;
    pathTo(runs[i]!).forEach((node, depth) => addBox(levels, depth, [at, end, node]));
    at = end;
  }
  return levels;
}

export const overTime = ({ parents }: Tracks, track: Track): readonly Level[] =>
  buildBoxes(track, (top) => {
    const path: number[] = [];
    for (let node = top; node > 0; node = parents[node]!) path.push(node);
    return path.reverse();
  });

/** Only the top frame of each stack. */
export const topOverTime = (track: Track): readonly Level[] => buildBoxes(track, (top) => [top]);

/** Total time of every node, including its descendants, summed over `tracks`. */
export function sumNodeTimes(
  { parents }: Tracks,
  tracks: readonly Track[],
  isCounted: (node: number) => boolean,
): readonly number[] {
  const totals = parents.map(() => 0);
  for (const { runs } of tracks) {
    for (let i = 0; i < runs.length; i += 2) {
      if (isCounted(runs[i]!)) totals[runs[i]!]! += runs[i + 1]!;
    }
  }
  // Parents come before their children.
  for (let node = parents.length - 1; node > 0; node--) totals[parents[node]!]! += totals[node]!;
  return totals;
}

/**
 * One flame graph of all tracks. Equal stacks merge into one box. Siblings are sorted by time, largest first, but the
 * stacks that begin in the user's code come before all others.
 */
export function mergeStacks(
  { parents, frames, nodeFrames }: Tracks,
  totals: readonly number[],
): readonly Level[] {
  const isUserRoot = (node: number) =>
    Number(parents[node] === 0 && classifyFrame(frames[nodeFrames[node]!]!) === 'user');
  const compare = (a: number, b: number) =>
    isUserRoot(b) - isUserRoot(a) || totals[b]! - totals[a]!;
  const children = parents.map((): number[] => []);
  for (let node = 1; node < parents.length; node++) {
    if (totals[node]! > 0) children[parents[node]!]!.push(node);
  }
  const levels: MutableLevel[] = [];
  let row = [{ node: 0, from: 0 }];
  for (let depth = 0; row.length > 0; depth++) {
    const next: typeof row = [];
    for (const { node, from } of row) {
      addBox(levels, depth, [from, from + totals[node]!, node]);
      let at = from;
      for (const child of children[node]!.sort(compare)) {
        next.push({ node: child, from: at });
        at += totals[child]!;
      }
    }
    row = next;
  }
  return levels;
}
