// Decides before parsing where the rows of a load are stored. A few chunks give an estimate of the number of rows.
import type { Ratings, Samples } from '../dataset.ts';
import { labelTexts, type ParseResult, type Piece } from '../tasks.ts';
import type { Probe } from '../probe/shapes.ts';
import { tasksOf, type FilePlan } from './files.ts';
import type { SpillFile } from '../spill/places.ts';
import type { Session } from './session.ts';
import { sumOf, upTo } from '../lists.ts';

/** Samples or ratings before they are parsed, by their sizes. */
export type SampleSketch = Omit<Samples, 'blocks'>;
export type RatingSketch = Omit<Ratings, 'blocks'>;
export type Sketch = SampleSketch | RatingSketch;

/** The directory of a file for the rows, and the share of them that stays in memory. */
export type FilePlace = Pick<SpillFile, 'room' | 'arrayBytes'> & {
  readonly directory: string;
  readonly kept: number;
};

export type Housing = {
  /** The option that asks for a file, as messages call it. */
  readonly option?: string;
  /** Files with less text are always read into memory. */
  readonly leastBytes: number;
  /** Undefined: the rows stay in memory. @throws ERR_LIMIT */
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

/** Number of chunks that are examined: some milliseconds each. */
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

/** True if files are so large that their rows may be kept in a file. */
export function isDecided(
  probes: readonly Pick<Probe, 'bytes'>[],
  housing: Housing | undefined,
): housing is Housing {
  return housing !== undefined && sumOf(probes, ({ bytes }) => bytes) >= housing.leastBytes;
}

/**
 * The session in which the files are parsed: with a file for the rows, if `housing` wants one on any host. Each host
 * then has a file of its own.
 */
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
