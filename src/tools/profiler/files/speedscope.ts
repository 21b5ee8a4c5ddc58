// Writes lanes in speedscope's file format (https://www.speedscope.app): a profile for each thread. Pure.
import type { Frame } from '../../../engine/runtime/meter/thread-profile.ts';
import type { Lane, Lanes } from '../lanes.ts';

const frameOf = ([name, file, line, column]: Frame) => ({
  name,
  ...(file !== '' && { file }),
  ...(line > 0 && { line, col: column }),
});

function profileOf({ parents, frameOf: frames }: Lanes, { name, beganUs, runs }: Lane) {
  const stacks = new Map<number, readonly number[]>([[0, []]]);
  const stackOf = (node: number): readonly number[] => {
    const known = stacks.get(node);
    if (known !== undefined) return known;
    const stack = [...stackOf(parents[node]!), frames[node]!];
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
    samples: runs.filter((_, i) => i % 2 === 0).map(stackOf),
    weights,
  };
}

/** @returns the content of the file, for JSON.stringify */
export function speedscopeOf(all: Lanes, name: string, exporter: string): object {
  return {
    $schema: 'https://www.speedscope.app/file-format-schema.json',
    name,
    exporter,
    activeProfileIndex: 0,
    shared: { frames: all.frames.map(frameOf) },
    profiles: all.lanes.map((lane) => profileOf(all, lane)),
  };
}
