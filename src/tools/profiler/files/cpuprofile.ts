// Writes lanes as a .cpuprofile, which Chrome's developer tools, VS Code and speedscope open. The format has only
// one thread: lanes follow each other on its time axis, each below a frame with the lane's name. Pure.
import type { Frame } from '../../../engine/runtime/meter/thread-profile.ts';
import type { Lane, Lanes } from '../lanes.ts';

type Node = {
  readonly id: number;
  readonly callFrame: {
    readonly functionName: string;
    readonly scriptId: string;
    readonly url: string;
    /** Line in the file, from 0; −1 without one. */
    readonly lineNumber: number;
    readonly columnNumber: number;
  };
  readonly hitCount: number;
  readonly children: number[];
};

/** Names with a special meaning for viewers. */
const known: Readonly<Record<string, string>> = {
  all: '(root)',
  idle: '(idle)',
  'native code': '(program)',
  'garbage collection': '(garbage collector)',
};

const callFrameOf = ([name, url, line, column]: Frame): Node['callFrame'] => ({
  functionName: known[name] ?? name,
  scriptId: '0',
  url,
  lineNumber: line - 1,
  columnNumber: column - 1,
});

/** The nodes of one lane, numbered for the file. */
function openNodes({ frames, parents, frameOf }: Lanes, nodes: Node[], { name }: Lane) {
  const add = (frame: Frame, parent: Node | undefined): Node => {
    const node = { id: nodes.length + 1, callFrame: callFrameOf(frame), hitCount: 0, children: [] };
    nodes.push(node);
    parent?.children.push(node.id);
    return node;
  };
  const own = new Map([[0, add([name, '', 0, 0], nodes[0])]]);
  const find = (at: number): Node => {
    const found = own.get(at);
    if (found !== undefined) return found;
    const made = add(frames[frameOf[at]!]!, find(parents[at]!));
    own.set(at, made);
    return made;
  };
  return (at: number) => find(at).id;
}

/** @returns the content of the file, for JSON.stringify */
export function cpuProfileOf(all: Lanes): object {
  const root: Node = {
    id: 1,
    callFrame: callFrameOf(['all', '', 0, 0]),
    hitCount: 0,
    children: [],
  };
  const nodes = [root];
  const samples: number[] = [];
  const timeDeltas: number[] = [];
  let us = 0;
  let before = 0;
  for (const lane of all.lanes) {
    const idOf = openNodes(all, nodes, lane);
    for (let i = 0; i < lane.runs.length; i += 2) {
      samples.push(idOf(lane.runs[i]!));
      timeDeltas.push(before);
      before = lane.runs[i + 1]!;
      us += before;
    }
  }
  // A sample lasts until the next one, so an extra sample is needed to end the last.
  samples.push(root.id);
  timeDeltas.push(before);
  return { nodes, startTime: 0, endTime: us, samples, timeDeltas };
}
