// Measures how long each host takes to answer during a run. The mean shows a distant host, and one that is paused again and again.
import { limits } from '../../base/limits.ts';
import { sumBy, upTo } from '../../base/lists.ts';
import type { World } from '../../base/world.ts';

/** Probes in the interval of a sample. No whole number, so that they do not keep step with a host's pauses. */
const probesPerSample = 4.25;

/** Returns a function that gives the mean round trips since its last call, by rank. A host without an answer keeps its last mean. */
export function probeHosts(
  { size, ping }: World,
  ended: Promise<unknown>,
): () => readonly number[] {
  const answers = upTo(size).map((): number[] => []);
  let means = answers.map(() => 0);
  const probe = () => {
    // The run reports a lost host.
    for (let rank = 1; rank < size; rank++)
      ping?.(rank).then(
        (ms) => answers[rank]!.push(ms),
        () => undefined,
      );
  };
  const timer = setInterval(probe, (limits.speedSampleMs * Math.ceil(size / 16)) / probesPerSample);
  const stop = () => clearInterval(timer);
  ended.then(stop, stop);
  return () => {
    const taken = answers.map((times) => times.splice(0));
    return (means = taken.map((times, rank) => sumBy(times) / times.length || means[rank]!));
  };
}
