// Builds sparse rows from unordered `row column value` entries by counting sort: one pass counts the entries of each
// row, a second scatters them. Reading the file twice keeps memory at the size of the result. Entries that are spilled
// to a file are already in row order.
import type { SampleBlock } from '../../engine/dataset/dataset.ts';
import type { MtxShape, Probe } from '../probe/shapes.ts';
import type { ParseResult, Sink } from '../tasks.ts';
import type { TripleRules } from '../parse/rules.ts';
import { parseFiles } from './files.ts';
import type { FilePlan } from './parse-tasks.ts';
import type { Session } from './session.ts';
import { positionedError } from '../parse/codes.ts';
import { SystemError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { sumBy } from '../../base/lists.ts';
import { allocateCleared } from '../../engine/memory/arena.ts';

/** Maximum number of rows in a block. A block also ends once it has about as many entries as a chunk of text. */
const BLOCK_ROWS = 1 << 17;

/** Plans the parsing of a Matrix Market coordinate file into triples. `counts`: the values must be counts. */
export function createMtxPlan(
  probe: Probe,
  counts = false,
): FilePlan & { readonly rules: TripleRules } {
  const { layout, pattern, mirror, shift, rows, columns, entries } = probe.shape as MtxShape;
  if (layout !== 'coordinate') {
    const what = counts ? 'a corpus is' : 'ratings are';
    const rule = `${what} a Matrix Market file in coordinate layout`;
    throw positionedError(probe.path, 1, 1, rule, '"array"');
  }
  return {
    probe,
    rules: {
      kind: 'triples',
      strict: shift === undefined,
      fields: pattern ? 2 : 3,
      labels: false,
      least: shift === undefined ? 1 : 0,
      userMax: rows,
      itemMax: columns,
      promised: entries,
      counts,
      ...(mirror !== undefined && { mirror }),
      ...(shift !== undefined && { shift }),
    },
  };
}

/** Returns a function that gives the number of entries before a chunk, from the results of an earlier pass. */
export function createEntryOffsets(
  { pool }: Session,
  { dataAt }: Probe,
  results: readonly ParseResult[],
): (chunk: number) => number {
  let sum = 0;
  const before = results.map(({ rows }) => (sum += rows) - rows);
  const first = Math.floor(dataAt / pool.chunkBytes);
  return (chunk) => before[chunk - first] ?? 0;
}

/** Loads rows 1 … `rows` of the plan's file. Entries beyond `columns` are dropped and counted. */
export async function loadCoordinates(
  session: Session,
  plan: FilePlan,
  { rows, columns }: { readonly rows: number; readonly columns: number },
) {
  const { arena, pool, spill } = session;
  const counts = allocateCleared(arena, rows * 4);
  const counted: Sink = { kind: 'count', counts, rows, columns };
  const {
    dropped,
    files,
    rows: entries,
  } = await parseFiles(session, [{ ...plan, sink: () => counted }]);
  // Entries are numbered as i32. The size line is within that limit, but mirror images may double them.
  if (entries > limits.rowsMax) {
    const rule = `a coordinate matrix has at most ${limits.rowsMax} entries, including mirrored ones`;
    throw new SystemError(
      'ERR_LIMIT',
      `${plan.probe.path}: ${rule}; found ${entries}\nconvert it to libsvm`,
    );
  }
  const blockEntries = Math.max(1024, pool.chunkBytes >> 3);
  const blockLimits = { counts, rows, blockRows: BLOCK_ROWS, blockEntries };
  const rowBlocks = await session.ask({ kind: 'rows', ...blockLimits });
  const total = sumBy(rowBlocks, ({ nonzeros }) => nonzeros);
  const to = {
    index: session.allocateNumbers(total * 4),
    value: session.allocateNumbers(total * 4),
  };
  const before = createEntryOffsets(session, plan.probe, files[0]!.results);
  const sink = (chunk: number): Sink =>
    spill === undefined
      ? { kind: 'scatter', cursor: counts, rows, columns, total, ...to }
      : { kind: 'entries', first: before(chunk), ...to };
  await parseFiles(session, [{ ...plan, sink }]);
  const blocks = rowBlocks.map(({ rows, first, nonzeros, rowStart }): SampleBlock => {
    const addresses = { rowStart, index: to.index + first * 4, value: to.value + first * 4 };
    return { rows, nonzeros, target: 0, x: 0, ...addresses };
  });
  return { blocks, nonzeros: total, dropped };
}
