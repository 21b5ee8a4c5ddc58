// Writes tracks in speedscope's file format (https://www.speedscope.app): a profile for each thread. Pure.
import type { Frame } from '../../../engine/runtime/meter/thread-profile.ts';
import type { Track, Tracks } from '../tracks.ts';

const toFrame = ([name, file, line, column]: Frame) => ({
  name,
  ...(file !== '' && { file }),
  ...(line > 0 && { line, col: column }),
});

function toProfile({ parents, nodeFrames: frames }: Tracks, { name, beganUs, runs }: Track) {
  const stacks = new Map<number, readonly number[]>([[0, []]]);
  const getStack = (node: number): readonly number[] => {
    const cached = stacks.get(node);
    if (cached !== undefined) return cached;
    const stack = [...getStack(parents[node]!), frames[node]!];
    stacks.set(node, stack);
    return stack;
  };
  const weights = runs.filter((_, i) => i % 2 === 1);
  return {
    type: 'sampled',
    name,
    unit: 'microseconds',
    startValue: beganUs,
    endValue: weights.reduce((sum, us) => sum + us, beganUs),
    samples: runs.filter((_, i) => i % 2 === 0).map(getStack),
    weights,
  };
}

/** @returns the content of the file, for JSON.stringify */
export function toSpeedscope(all: Tracks, name: string, exporter: string): object {
  return {
    $schema: 'https://www.speedscope.app/file-format-schema.json',
    name,
    exporter,
    activeProfileIndex: 0,
    shared: { frames: all.frames.map(toFrame) },
    profiles: all.lanes.map((track) => toProfile(all, track)),
  };
}
