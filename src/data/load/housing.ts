// Decides before parsing whether rows stay in memory or spill to a file. Their number is estimated from a few chunks.
import type { Ratings, Samples } from '../../engine/dataset/dataset.ts';
import { labelTexts, type ParseResult, type Piece } from '../tasks.ts';
import type { Probe } from '../probe/shapes.ts';
import { tasksOf, type FilePlan } from './files.ts';
import type { SpillFile } from '../../engine/dataset/spill/places.ts';
import type { Session } from './session.ts';
import { sumOf, upTo } from '../../base/lists.ts';

/** A data set without its blocks: the sizes estimated before parsing. */
export type SampleSketch = Omit<Samples, 'blocks'>;
export type RatingSketch = Omit<Ratings, 'blocks'>;
export type Sketch = SampleSketch | RatingSketch;

/** The directory of the spill file, and the share of the rows that stays in memory (`kept`). */
export type FilePlace = Pick<SpillFile, 'room' | 'arrayBytes'> & {
  readonly directory: string;
  readonly kept: number;
};

export type Housing = {
  /** Name of the option that requests a spill file, for messages. */
  readonly option?: string;
  /** Files smaller than this are always read into memory. */
  readonly leastBytes: number;
  /** Chooses where to spill; undefined if the rows stay in memory. @throws ERR_LIMIT */
  choose(sketch: Sketch): Promise<FilePlace | undefined>;
};

/** The blocks of some chunks, and their totals scaled up to all chunks. */
export type Sampled = {
  readonly pieces: readonly Piece[];
  readonly rows: number;
  readonly nonzeros: number;
  readonly bytesOnly: boolean;
  readonly classes: readonly string[];
};

/** Number of chunks sampled; each takes a few milliseconds. */
const sampledChunks = 16;

function add(results: readonly ParseResult[], times: number): Sampled {
  const pieces = results.flatMap((result) => result.pieces);
  return {
    pieces,
    rows: Math.ceil(times * sumOf(pieces, ({ rows }) => rows)),
    nonzeros: Math.ceil(times * sumOf(pieces, ({ nonzeros }) => nonzeros)),
    bytesOnly: results.every((result) => result.bytesOnly),
    classes: [...new Set(pieces.flatMap(({ labels }) => labelTexts(labels)))],
  };
}

/** True if the files are large enough for spilling to be considered. */
export function isDecided(
  probes: readonly Pick<Probe, 'bytes'>[],
  housing: Housing | undefined,
): housing is Housing {
  return housing !== undefined && sumOf(probes, ({ bytes }) => bytes) >= housing.leastBytes;
}

/** Returns the session to parse with. If `housing` chooses to spill on any host, every host gets its own spill file. */
export async function houseRows(
  session: Session,
  plans: readonly FilePlan[],
  housing: Housing | undefined,
  sketch: (found: Sampled) => Sketch,
): Promise<Session> {
  const probes = plans.map(({ probe }) => probe);
  if (!isDecided(probes, housing)) return session;
  const tasks = plans.flatMap((plan) => tasksOf(session, { ...plan, measured: true }));
  const count = Math.min(tasks.length, sampledChunks);
  const some = upTo(count).map((i) => tasks[Math.floor((i * tasks.length) / count)]!);
  const found = add(await session.askEach(some), tasks.length / count);
  const place = await housing.choose(sketch(found));
  const places = await session.talk.exchange(place ?? null);
  const own = place ?? places.find((other) => other !== null);
  if (!own) return session;
  const { directory, ...how } = own;
  return session.spilling(directory, how);
}
