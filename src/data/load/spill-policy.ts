// Decides before parsing whether rows stay in memory or spill to a file. Their number is estimated from a few chunks.
import type { Ratings, Samples } from '../../engine/dataset/dataset.ts';
import { sampleOwnChunks, type ChunkSample } from './chunk-sample.ts';
import { countTextBytes, type Probe } from '../probe/shapes.ts';
import type { FilePlan } from './parse-tasks.ts';
import type { SpillFile } from '../../engine/dataset/spill/locations.ts';
import type { Session } from './session.ts';
import { sumBy } from '../../base/lists.ts';
import type { Message } from '../../base/message.ts';

/** A data set without its blocks: the sizes estimated before parsing. */
export type SampleSizeEstimate = Omit<Samples, 'blocks'> & {
  /** The values are all 1, and will not be stored. */
  readonly hasOnlyOnes?: boolean;
};
export type RatingSizeEstimate = Omit<Ratings, 'blocks'>;
export type SizeEstimate = SampleSizeEstimate | RatingSizeEstimate;

/** The directory of the spill file, and the share of the rows that stays in memory (`kept`). */
export type SpillLocation = Pick<SpillFile, 'budgetBytes' | 'arrayBytes'> & {
  readonly directory: string;
  readonly kept: number;
};

export type SpillPolicy = {
  /** Name of the option that requests a spill file, for messages. */
  readonly option?: Message;
  /** Files smaller than this are always read into memory. */
  readonly minBytes: number;
  /** Chooses where to spill; undefined if the rows stay in memory. @throws ERR_LIMIT */
  choose(sizeEstimate: SizeEstimate): Promise<SpillLocation | undefined>;
};

/** True if the files are large enough for spilling to be considered. */
export function maySpill(
  probes: readonly Pick<Probe, 'bytes' | 'typed'>[],
  spillPolicy: SpillPolicy | undefined,
): spillPolicy is SpillPolicy {
  return spillPolicy !== undefined && sumBy(probes, countTextBytes) >= spillPolicy.minBytes;
}

/** Returns the session to parse with. If `spillPolicy` chooses to spill on any host, every host gets its own spill file. */
export async function applySpillPolicy(
  session: Session,
  plans: readonly FilePlan[],
  spillPolicy: SpillPolicy | undefined,
  estimateSize: (sample: ChunkSample) => SizeEstimate,
): Promise<Session> {
  const probes = plans.map(({ probe }) => probe);
  if (!maySpill(probes, spillPolicy)) return session;
  const sample = await sampleOwnChunks(session, plans);
  if (sample === undefined) return session;
  const location = await spillPolicy.choose(estimateSize(sample));
  const locations = await session.comm.allGather(location ?? null);
  const chosen = location ?? locations.find((other) => other !== null);
  if (!chosen) return session;
  const { directory, ...spillOptions } = chosen;
  return { ...(await session.spillTo(directory, spillOptions)), whole: session.whole };
}
