// Folds the frames of Perpetuum and Node.js out of stacks, so that the user's code comes first. Pure.
//
//   run → runLoop → steps → PUSH → locateChecked → locate → rows_locate     PUSH → locateChecked → rows_locate
//   run → runLoop → steps → endClock → fold → f32_add                       Perpetuum → f32_add
//   run → runLoop → steps → endClock → setClock                             Perpetuum → setClock
import type { Frame } from '../../../engine/runtime/meter/thread-profile.ts';
import { anonymous, Tree, type Tracks } from '../tracks.ts';
import { classifyFrame, libraryName } from './kinds.ts';

const groups: Readonly<Record<'script' | 'engine', Frame>> = {
  script: [libraryName, '', 0, 0],
  engine: ['Node.js', '', 0, 0],
};

const isUserCode = (frame: Frame) => classifyFrame(frame) === 'user';
const isLibraryCode = (frame: Frame) => classifyFrame(frame) === 'script';
const isFoldable = (frame: Frame) => isLibraryCode(frame) || classifyFrame(frame) === 'engine';
const isNamed = ([name]: Frame) => name !== anonymous && !name.startsWith('function at ');

/** Kernels, waits and the user's frames stay. Of the rest, at most one tells where the time went. */
function foldStack(stack: readonly Frame[]): readonly Frame[] {
  // Such as an activity that was not sampled.
  if (stack.length <= 1 && stack.every(([, file]) => file === '')) return stack;
  const last = stack.findLastIndex(isUserCode);
  const kept = (frames: readonly Frame[]) => frames.filter((frame) => !isFoldable(frame));
  const [callers, callees] = [kept(stack.slice(0, last + 1)), stack.slice(last + 1)];
  const [folded, leaves] = [callees.filter(isFoldable), kept(callees)];
  if (folded.length === 0) return [...callers, ...leaves];
  const library = folded.filter(isLibraryCode);
  const group = library.length > 0 ? groups.script : groups.engine;
  const named = (library.length > 0 ? library : folded).filter(isNamed);
  // Below the user's code, the function that it called. Elsewhere, the function that was running.
  if (last >= 0) return [...callers, named[0] ?? group, ...leaves];
  return [group, ...(leaves.length > 0 ? leaves : named.slice(-1))];
}

export function foldLibrary({ frames, parents, nodeFrames, lanes }: Tracks): Tracks {
  const tree = new Tree();
  const foldedNodes = new Map<number, number>();
  const foldNode = (top: number): number => {
    if (!foldedNodes.has(top)) {
      const stack: Frame[] = [];
      for (let node = top; node > 0; node = parents[node]!) stack.push(frames[nodeFrames[node]!]!);
      foldedNodes.set(top, tree.add(foldStack(stack.reverse())));
    }
    return foldedNodes.get(top)!;
  };
  const folded = lanes.map((track) => {
    return {
      ...track,
      runs: track.runs.map((value, i) => (i % 2 === 0 ? foldNode(value) : value)),
    };
  });
  return { frames: tree.frames, parents: tree.parents, nodeFrames: tree.frameOf, lanes: folded };
}
