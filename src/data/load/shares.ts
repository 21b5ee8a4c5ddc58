// Splits a load among hosts. Each host runs a range of the parse tasks. The data stays where it is parsed, so results
// are small: every host receives all of them and continues as if it had run every task. A host keeps the rows of its
// workers' partitions. Blocks are parsed whole, and those at the ends of a share are trimmed by adjusting offsets.
import { fromFault, SystemError } from '../../base/errors.ts';
import { splitRange, type Range } from '../../base/ranges.ts';
import { hostPartitionRange } from '../../base/world.ts';
import type { DataFile, SampleBlock, Samples } from '../../engine/dataset/dataset.ts';
import { reserveFileBytes, type SpillFile } from '../../engine/dataset/spill/locations.ts';
import { sliceSamples } from '../../engine/dataset/rows/slice.ts';
import {
  parseFiles,
  requireRows,
  type ParsedFiles,
  type LocatedBlock,
  type FilePlan,
} from './files.ts';
import type { Session } from './session.ts';
import { isFailedParse } from './shared-tasks.ts';
import { maxBy, sumBy } from '../../base/lists.ts';
import { checkRowLimit, checkRowCounts, type RowCounts } from '../../base/row-counts.ts';

/** The range of rows that this host holds, out of `rows` in total. */
export function localRowRange(session: Session, rows: number): Range {
  const { world, whole } = session;
  const partitions = session.partitionRule?.count ?? session.partitions;
  if (whole) return { first: 0, last: rows };
  const { first, last } = hostPartitionRange(world, partitions, world.rank);
  const firstRow = (partition: number) => splitRange(rows, partitions, partition).first;
  return { first: firstRow(first), last: firstRow(last) };
}

/** True if each host holds only its share of the data. */
export const isSharded = ({ world, whole }: Session): boolean => world.size > 1 && !whole;

/** Gathers a value from each host, for summing. If every host holds all rows, returns only this host's value. */
export async function gatherShards<T>(session: Session, local: T): Promise<readonly T[]> {
  return isSharded(session) ? session.comm.allGather(local) : [local];
}

/** Checks the counts of a load against the rows in the blocks of all hosts. `blockRows`: those of this host. */
export async function checkLoadedRows(
  session: Session,
  path: string,
  counts: RowCounts,
  blockRows: number,
): Promise<void> {
  checkRowLimit(path, counts.used);
  checkRowCounts(path, counts, counts.used);
  checkRowCounts(path, counts, sumBy(await gatherShards(session, blockRows)));
}

/** The blocks that hold rows of this host and were parsed elsewhere. */
function findMissingBlocks(pieces: readonly LocatedBlock[], range: Range): LocatedBlock[] {
  let first = 0;
  return pieces.filter(({ rows, isLocal }) => {
    first += rows;
    return !isLocal && first > range.first && first - rows < range.last;
  });
}

/** Parses locally the blocks that contain rows of this host but were assigned to another host. */
async function fetchRows(session: Session, parsed: ParsedFiles): Promise<ParsedFiles> {
  const lacking = findMissingBlocks(parsed.pieces, localRowRange(session, parsed.rows));
  const rangeByTask = new Map<number, { first: number; last: number }>();
  for (const { task, indexInTask } of lacking) {
    const { first } = rangeByTask.get(task) ?? { first: indexInTask };
    rangeByTask.set(task, { first, last: indexInTask + 1 });
  }
  const numbers = [...rangeByTask.keys()];
  const tasks = [...rangeByTask].map(([number, keep]) => ({ ...parsed.tasks[number]!, keep }));
  const results = await session.askAll(tasks, isFailedParse);
  const fresh = new Map(results.map((result, i) => [numbers[i], result]));
  const pieces = parsed.pieces.map((block): LocatedBlock => {
    const result = fresh.get(block.task);
    if (result === undefined || block.isLocal) return block;
    if (result.kind === 'failure') throw fromFault(result);
    const reparsed = result.pieces[block.indexInTask];
    if (reparsed?.rows !== block.rows || reparsed.nonzeros !== block.nonzeros) {
      throw new SystemError('ERR_DATA', `${block.path}: the file changed while it was being read`);
    }
    return reparsed.isStored ? { ...block, ...reparsed, isLocal: true } : block;
  });
  return { ...parsed, pieces };
}

/** Parses files so that this host has the blocks with its rows. @throws ERR_DATA also for files without rows */
export async function parseShare(
  session: Session,
  plans: readonly FilePlan[],
): Promise<ParsedFiles> {
  return completeShare(session, plans, await parseFiles(session, plans, 'shared'));
}

/** Like `parseShare`, for callers that have already parsed the files because they need to inspect the results. `width`: the columns of a table. */
export function completeShare(
  session: Session,
  plans: readonly FilePlan[],
  parsed: ParsedFiles & { readonly width?: number },
) {
  const { rows, pieces, width: columns = maxBy(pieces, ({ highest }) => highest, 1) } = parsed;
  requireRows(rows, plans[0]?.probe.path ?? '');
  const entries = sumBy(pieces, (piece) =>
    piece.storage === 'csr' ? piece.nonzeros : piece.rows * columns,
  );
  const rule = session.partitionRule;
  if (rule) rule.count ??= rule.choose({ entries, columns });
  return fetchRows(session, parsed);
}

export const describeSpillFile = ({ path, descriptor, end }: SpillFile): DataFile => ({
  path,
  ...(descriptor !== undefined && { descriptor }),
  bytes: reserveFileBytes({ end }, 0),
});

/** Trims the blocks to this host's rows. Also returns the index of the host's first row. */
export function selectLocalRows(
  session: Session,
  blocks: readonly SampleBlock[],
  { rows, ...data }: Pick<Samples, 'rows' | 'stride' | 'storage'>,
): Pick<Samples, 'first' | 'blocks' | 'spill'> {
  const { arena, spill: file } = session;
  const range = localRowRange(session, rows);
  const all = { ...data, first: 0, blocks };
  return {
    first: range.first,
    blocks: sliceSamples(arena, all, range),
    ...(file && { spill: describeSpillFile(file) }),
  };
}
