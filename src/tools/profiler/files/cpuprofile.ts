// Writes tracks as a .cpuprofile, which Chrome's developer tools, VS Code and speedscope open. The format has only
// one thread: tracks follow each other on its time axis, each below a frame with the track's name. Pure.
import type { Frame } from '../../../engine/runtime/meter/thread-profile.ts';
import type { Track, Tracks } from '../tracks.ts';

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
const specialNames: Readonly<Record<string, string>> = {
  all: '(root)',
  idle: '(idle)',
  'native code': '(program)',
  'garbage collection': '(garbage collector)',
};

const toCallFrame = ([name, url, line, column]: Frame): Node['callFrame'] => ({
  functionName: specialNames[name] ?? name,
  scriptId: '0',
  url,
  lineNumber: line - 1,
  columnNumber: column - 1,
});

/** The nodes of one track, numbered for the file. */
function createNodeMapper({ frames, parents, nodeFrames }: Tracks, nodes: Node[], { name }: Track) {
  const add = (frame: Frame, parent: Node | undefined): Node => {
    const node = { id: nodes.length + 1, callFrame: toCallFrame(frame), hitCount: 0, children: [] };
    nodes.push(node);
    parent?.children.push(node.id);
    return node;
  };
  const mapped = new Map([[0, add([name, '', 0, 0], nodes[0])]]);
  const find = (at: number): Node => {
    const cached = mapped.get(at);
    if (cached !== undefined) return cached;
    const created = add(frames[nodeFrames[at]!]!, find(parents[at]!));
    mapped.set(at, created);
    return created;
  };
  return (at: number) => find(at).id;
}

/** @returns the content of the file, for JSON.stringify */
export function toCpuProfile(all: Tracks): object {
  const root: Node = {
    id: 1,
    callFrame: toCallFrame(['all', '', 0, 0]),
    hitCount: 0,
    children: [],
  };
  const nodes = [root];
  const samples: number[] = [];
  const timeDeltas: number[] = [];
  let us = 0;
  let before = 0;
  for (const track of all.lanes) {
    const getNodeId = createNodeMapper(all, nodes, track);
    for (let i = 0; i < track.runs.length; i += 2) {
      samples.push(getNodeId(track.runs[i]!));
      timeDeltas.push(before);
      before = track.runs[i + 1]!;
      us += before;
    }
  }
  // A sample lasts until the next one, so an extra sample is needed to end the last.
  samples.push(root.id);
  timeDeltas.push(before);
  return { nodes, startTime: 0, endTime: us, samples, timeDeltas };
}
