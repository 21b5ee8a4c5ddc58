// Makes every node of the bottom layer reachable from the entry's first link. A node loses its last incoming link if all its neighbours have
// nearer ones, as outliers do, and rows among many equally distant ones. No query could return it then.
import { forEachInSteps, type Steps } from '../../../base/steps.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import type { Space } from './searcher.ts';

type Cells = Pick<Arena, 'i32'>;

const REACHED = 255;

/** The first list of a point in the bottom layer: the nearest first, and then −1. That of a copy is empty. */
export function viewLinks({ i32 }: Cells, { links, lists, m }: Space, point: number): Int32Array {
  const first = links / 4 + point * lists * 2 * m;
  return i32.subarray(first, first + 2 * m);
}

/** Adds a link in a free place, or else in the last one. Returns the link that it has replaced, or −1. */
export function addLink(list: Int32Array, link: number): number {
  const place = list.includes(-1) ? list.indexOf(-1) : list.length - 1;
  const replaced = list[place]!;
  list[place] = link;
  return replaced;
}

/** `marks`: a byte for each point, which is overwritten. A point whose byte is not 0 is deleted: no path leads through it, and no new link to it. */
export function* connectNodes(
  arena: Cells,
  space: Space,
  marks = new Uint8Array(space.count),
): Steps {
  const [{ i32 }, { count, entry, links, lists, m }] = [arena, space];
  const queue = new Int32Array(count);
  let [first, last] = [0, 0];
  const reach = (node: number) => {
    if (node < 0 || marks[node] !== 0) return;
    marks[node] = REACHED;
    queue[last++] = node;
  };
  function* spread(): Steps {
    while (first < last) {
      yield* forEachInSteps(last - first, 4 * lists * m, () => {
        const start = links / 4 + queue[first++]! * lists * 2 * m;
        for (let at = start; at < start + lists * 2 * m; at++) reach(i32[at]!);
      });
    }
  }
  // The entry itself may have no incoming link.
  reach(viewLinks(arena, space, entry).find((link) => marks[link] === 0) ?? entry);
  yield* spread();
  for (let node = 0; node < count; node++) {
    if (marks[node] !== 0) continue;
    yield;
    const own = viewLinks(arena, space, node);
    if (own[0]! < 0) continue;
    const near = Array.from(own).filter((link) => marks[link] === REACHED);
    const owner = near.find((link) => viewLinks(arena, space, link).includes(-1)) ?? near[0];
    // The path to a replaced link now leads through the node.
    const replaced = addLink(viewLinks(arena, space, owner ?? queue[last - 1]!), node);
    if (marks[replaced] === REACHED && !own.includes(replaced)) addLink(own, replaced);
    reach(node);
    yield* spread();
  }
}
