// Gives each host the rows of its workers' partitions. Hosts divide the parse tasks by bytes, so a few of a host's rows
// are in blocks of its neighbours, which it parses again. Blocks at the ends of a share are trimmed by adjusting offsets.
import { splitRange, type Range } from '../../base/ranges.ts';
import { hostPartitions, numberWorkers } from '../../base/assignment.ts';
import type { DataFile, SampleBlock, Samples } from '../../engine/dataset/dataset.ts';
import { reserveFileBytes, type SpillFile } from '../../engine/dataset/spill/locations.ts';
import { sliceSamples } from '../../engine/dataset/rows/slice.ts';
import type { ParsedBlock } from '../tasks.ts';
import { parseFiles, requireRows, type ParsedFiles } from './files.ts';
import type { FilePlan } from './parse-tasks.ts';
import { isSharded, type Session } from './session.ts';
import { fetchBlocks } from '#node/data/load/shared-tasks';
import { sumBy } from '../../base/lists.ts';
import { checkRowLimit, checkRowCounts, type RowCounts } from '../../base/row-counts.ts';

/** The range of rows that each host holds, out of `rows` in total. */
function listRowRanges(session: Session, rows: number): readonly Range[] {
  const partitions = session.partitionRule?.count ?? session.partitions;
  const hosts = numberWorkers(session.world.threads, session.world.shares);
  const firstRow = (partition: number) => splitRange(rows, partitions, partition).first;
  return hosts.map((_, rank) => {
    const { first, last } = hostPartitions(hosts, partitions, rank);
    return { first: firstRow(first), last: firstRow(last) };
  });
}

export const localRowRange = (session: Session, rows: number): Range =>
  session.whole ? { first: 0, last: rows } : listRowRanges(session, rows)[session.world.rank]!;

/** Checks the counts of a load against the rows in the blocks of all hosts. `blockRows`: those of this host. */
export function checkLoadedRows(
  session: Session,
  path: string,
  counts: RowCounts,
  blockRows: number,
): void {
  checkRowLimit(path, counts.used);
  checkRowCounts(path, counts, counts.used);
  session.gatherAtEnd(blockRows, (all) => checkRowCounts(path, counts, sumBy(all)));
}

/** `local`: the blocks that have rows of this host, and the number of their first row. */
export type ParsedShare = ParsedFiles & {
  readonly local: { readonly first: number; readonly blocks: readonly ParsedBlock[] };
};

/** Parses files so that this host has the blocks with its rows. @throws ERR_DATA also for files without rows */
export async function parseShare(
  session: Session,
  plans: readonly FilePlan[],
): Promise<ParsedShare> {
  return completeShare(session, plans, await parseFiles(session, plans, 'shared'));
}

/** Like `parseShare`, for callers that have already parsed the files because they need to inspect the results. `width`: the columns of a table. */
export async function completeShare(
  session: Session,
  plans: readonly FilePlan[],
  parsed: ParsedFiles & { readonly width?: number },
): Promise<ParsedShare> {
  const { rows, pieces, extent, width: columns = Math.max(extent.highest, 1) } = parsed;
  requireRows(rows, plans[0]?.probe.path ?? '', parsed.rowCounts);
  const entries = parsed.isSparse ? parsed.nonzeros : rows * columns;
  const rule = session.partitionRule;
  if (rule) rule.count ??= rule.choose({ entries, columns });
  const local = isSharded(session)
    ? await fetchBlocks(session, { plans, parsed }, listRowRanges(session, rows))
    : { first: 0, blocks: pieces.filter((piece) => piece.rows > 0) };
  return { ...parsed, local };
}

export const describeSpillFile = ({ path, descriptor, end }: SpillFile): DataFile => ({
  path,
  ...(descriptor !== undefined && { descriptor }),
  bytes: reserveFileBytes({ end }, 0),
});

/** Trims blocks that begin at row `first` to this host's rows. Also returns the index of the host's first row. */
export function selectLocalRows(
  session: Session,
  blocks: readonly SampleBlock[],
  { rows, ...data }: Pick<Samples, 'rows' | 'stride' | 'storage'>,
  first = 0,
): Pick<Samples, 'first' | 'blocks' | 'spill'> {
  const { arena, spill: file } = session;
  const range = localRowRange(session, rows);
  const all = { ...data, first, blocks };
  let end = first;
  const isCut = blocks.some((block) => end < range.first && (end += block.rows) > range.first);
  return {
    first: range.first,
    blocks: sliceSamples(arena, all, range).map((block, i) =>
      isCut && i === 0 ? { ...block, continues: true } : block,
    ),
    ...(file && { spill: describeSpillFile(file) }),
  };
}
