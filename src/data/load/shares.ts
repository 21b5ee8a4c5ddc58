// Splits a load among hosts. Each host runs a range of the parse tasks. The data stays where it is parsed, so results
// are small: every host receives all of them and continues as if it had run every task. A host keeps the rows of its
// workers' partitions. Blocks are parsed whole, and those at the ends of a share are trimmed by adjusting offsets.
import { fromFault, SystemError } from '../../base/errors.ts';
import { rangeOf, type Range } from '../../base/ranges.ts';
import { partitionsOf } from '../../base/world.ts';
import type { DataFile, SampleBlock, Samples } from '../dataset.ts';
import { takeBytes, type SpillFile } from '../spill/places.ts';
import { cutSamples } from '../rows/cut.ts';
import { parseFiles, requireRows, type Parsed, type PlacedPiece, type FilePlan } from './files.ts';
import type { Session } from './session.ts';
import { deserialize, serialize } from 'node:v8';
import { assert } from '../../base/assert.ts';
import type { Failure, ParseResult, ParseTask } from '../tasks.ts';
import { leastOf, sumOf, upTo, where } from '../lists.ts';

type Answer = ParseResult | Failure;

export const isBroken = (answer: Answer): boolean =>
  answer.kind === 'failure' || answer.violation !== undefined;

/** Assigns each task to a host, so that a host's share of the bytes matches its share of the partitions. */
function holdersOf({ world, partitions }: Session, weights: readonly number[]): number[] {
  const ends = world.threads.map((_, rank) => partitionsOf(world, partitions, rank).last);
  const total = sumOf(weights);
  let before = 0;
  return weights.map((weight) => {
    const middle = ((before + weight / 2) / total) * partitions;
    before += weight;
    const rank = ends.findIndex((end) => middle < end);
    return rank < 0 ? world.size - 1 : rank;
  });
}

/**
 * Runs `tasks` on all hosts; hosts that hold all rows run all tasks. Returns the answers up to the first failure or
 * violation, and for each task whether this host ran it and holds its blocks.
 */
export async function askShared(session: Session, tasks: readonly ParseTask[]) {
  const { world, whole, talk } = session;
  const weights = tasks.map(({ source: { endsAt, chunkBytes }, chunk }) =>
    Math.min(endsAt - chunk * chunkBytes, chunkBytes),
  );
  const holders = holdersOf(session, weights);
  const here = holders.map((rank) => whole || rank === world.rank);
  const mine = where(here, Boolean);
  session.expect(sumOf(mine, (i) => weights[i]!));
  const found = await session.askAll(
    tasks.filter((_, i) => here[i]),
    isBroken,
  );
  const own = found.map((answer, i) => [mine[i]!, answer] as const);
  // A report is a few hundred bytes per MiB of text, plus the row names.
  const told = own.filter(([i, answer]) => isBroken(answer) || holders[i] === world.rank);
  // Copy first: deserialized arrays would otherwise be views into the buffer that the hosts share.
  const reports = (await talk.gather(serialize(told))).flatMap(
    (bytes) => deserialize(Uint8Array.from(bytes)) as typeof own,
  );
  // Precedence for each task: a failure, then this host's own answer, then another host's.
  const broken = reports.filter(([, answer]) => isBroken(answer));
  const byTask = new Map([...reports, ...own, ...broken.reverse()]);
  const count = Math.min(tasks.length, leastOf(broken, ([i]) => i) + 1);
  const answers = upTo(count).map((i) => byTask.get(i)!);
  assert(answers.every(Boolean), 'tasks before the first that failed have answers');
  return { answers, here };
}

/** The range of rows that this host holds, out of `rows` in total. */
export function rowsHere({ world, partitions, whole }: Session, rows: number): Range {
  if (whole) return { first: 0, last: rows };
  const { first, last } = partitionsOf(world, partitions, world.rank);
  const at = (partition: number) => rangeOf(rows, partitions, partition).first;
  return { first: at(first), last: at(last) };
}

/** Gathers a value from each host, for summing. If every host holds all rows, returns only this host's value. */
export async function ofOwnRows<T>({ world, talk, whole }: Session, own: T): Promise<readonly T[]> {
  return world.size === 1 || whole ? [own] : talk.exchange(own);
}

/** The pieces that hold rows of this host and were parsed elsewhere. */
function missing(pieces: readonly PlacedPiece[], range: Range): PlacedPiece[] {
  let first = 0;
  return pieces.filter(({ rows, here }) => {
    first += rows;
    return !here && first > range.first && first - rows < range.last;
  });
}

/** Parses locally the blocks that contain rows of this host but were assigned to another host. */
async function fetchRows(session: Session, parsed: Parsed): Promise<Parsed> {
  const lacking = missing(parsed.pieces, rowsHere(session, parsed.rows));
  const wanted = new Map<number, { first: number; last: number }>();
  for (const { task, nth } of lacking) {
    const { first } = wanted.get(task) ?? { first: nth };
    wanted.set(task, { first, last: nth + 1 });
  }
  const numbers = [...wanted.keys()];
  const tasks = [...wanted].map(([number, keep]) => ({ ...parsed.tasks[number]!, keep }));
  const answers = await session.askAll(tasks, isBroken);
  const fresh = new Map(answers.map((answer, i) => [numbers[i], answer]));
  const pieces = parsed.pieces.map((piece): PlacedPiece => {
    const answer = fresh.get(piece.task);
    if (answer === undefined || piece.here) return piece;
    if (answer.kind === 'failure') throw fromFault(answer);
    const found = answer.pieces[piece.nth];
    if (found?.rows !== piece.rows || found.nonzeros !== piece.nonzeros) {
      throw new SystemError('ERR_DATA', `${piece.path}: the file changed while it was read`);
    }
    return found.kept ? { ...piece, ...found, here: true } : piece;
  });
  return { ...parsed, pieces };
}

/** Parses files so that this host has the blocks with its rows. @throws ERR_DATA also for files without rows */
export async function parseShare(session: Session, plans: readonly FilePlan[]): Promise<Parsed> {
  return shareOf(session, plans, await parseFiles(session, plans, 'shared'));
}

/** The second half of `parseShare`, for readers that look at the answers first. */
export function shareOf(session: Session, plans: readonly FilePlan[], parsed: Parsed) {
  requireRows(parsed.rows, plans[0]?.probe.path ?? '');
  return fetchRows(session, parsed);
}

/** Describes a finished spill file for its readers. */
export const completed = ({ path, descriptor, end }: SpillFile): DataFile => ({
  path,
  ...(descriptor !== undefined && { descriptor }),
  bytes: takeBytes({ end }, 0),
});

/** This host's part of all blocks, and the number of its first row. */
export function ownRows(
  session: Session,
  blocks: readonly SampleBlock[],
  { rows, ...data }: Pick<Samples, 'rows' | 'stride' | 'storage'>,
): Pick<Samples, 'first' | 'blocks' | 'spill'> {
  const { arena, spill: file } = session;
  const range = rowsHere(session, rows);
  const all = { ...data, first: 0, blocks };
  return {
    first: range.first,
    blocks: cutSamples(arena, all, range),
    ...(file && { spill: completed(file) }),
  };
}
