// The search of a profile's page. Pure.
import type { Frame } from '../../../engine/runtime/meter/thread-profile.ts';
import { formatTimeSpan } from '../../dashboard/reading/format.ts';
import type { KernelRow } from '../kernel-rows.ts';
import type { Tracks } from '../tracks.ts';

/** The data of the page. */
export type ProfileData = Tracks & {
  readonly kernels: readonly Pick<KernelRow, 'name' | 'seconds'>[];
};

export const includesQuery = (text: string, query: string): boolean =>
  text.toLowerCase().includes(query.trim().toLowerCase());

export const matchesFrame = ([name, file]: Frame, query: string): boolean =>
  includesQuery(`${name} ${file}`, query);

/** The microseconds in matching frames. Nested matches count once. `totals`: those of each node. */
function sumMatches(
  { parents, frames, nodeFrames }: Tracks,
  totals: readonly number[],
  query: string,
) {
  const inside = [false];
  let us = 0;
  for (let node = 1; node < parents.length; node++) {
    const isInside = inside[parents[node]!]!;
    const isMatch = matchesFrame(frames[nodeFrames[node]!]!, query);
    if (isMatch && !isInside) us += totals[node]!;
    inside.push(isInside || isMatch);
  }
  return us;
}

/** Samples can miss a short kernel, so the matching kernels of the table, which are timed, are given as well. */
export function describeMatches(
  profile: ProfileData,
  totals: readonly number[],
  query: string,
): string {
  const us = sumMatches(profile, totals, query);
  const share = ((100 * us) / (totals[0]! || 1)).toFixed(1);
  const inFrames = us > 0 ? [`${formatTimeSpan(us / 1e6)} in matching frames, ${share}%`] : [];
  const kernels = profile.kernels.filter(({ name }) => includesQuery(name, query));
  const time = formatTimeSpan(kernels.reduce((sum, { seconds }) => sum + seconds, 0));
  const which = kernels.length === 1 ? kernels[0]!.name : `${kernels.length} kernels`;
  const inKernels = kernels.length > 0 ? [`${time} timed in ${which}, on all threads`] : [];
  return [...inFrames, ...inKernels].join('; ') || 'No matching frame or kernel';
}
