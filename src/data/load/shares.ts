// Splits a load among hosts. Each host runs a range of the parse tasks. The data stays where it is parsed, so results
// are small: every host receives all of them and continues as if it had run every task. A host keeps the rows of its
// workers' partitions. Blocks are parsed whole, and those at the ends of a share are trimmed by adjusting offsets.
import { fromFault, SystemError } from '../../base/errors.ts';
import { rangeOf, type Range } from '../../base/ranges.ts';
import { partitionsOf } from '../../base/world.ts';
import type { DataFile, SampleBlock, Samples } from '../../engine/dataset/dataset.ts';
import { takeBytes, type SpillFile } from '../../engine/dataset/spill/places.ts';
import { cutSamples } from '../../engine/dataset/rows/cut.ts';
import { parseFiles, requireRows, type Parsed, type PlacedPiece, type FilePlan } from './files.ts';
import type { Session } from './session.ts';
import { isBroken } from './shared-tasks.ts';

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

/** Like `parseShare`, for callers that have already parsed the files because they need to inspect the results. */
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

/** Trims the blocks to this host's rows. Also returns the index of the host's first row. */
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
