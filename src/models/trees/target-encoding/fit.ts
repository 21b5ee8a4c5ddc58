// Fits the encodings of all columns. The workers compute (program.ts), each for one column at a time. This thread
// exchanges the results with the other hosts, which takes time by the categories and not by the rows.
import { maxBy, pushAll, upTo } from '../../../base/lists.ts';
import { splitRange } from '../../../base/ranges.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { allocateCleared } from '../../../engine/memory/arena.ts';
import type { Session } from '../../core/model.ts';
import { chooseGrids, reduceGroups } from '../../core/parallel/group-sums.ts';
import { concatHosts } from '../../core/parallel/host-scan.ts';
import { runLocal } from '../../core/train/run.ts';
import type { Encoding } from '../encodings.ts';
import { encodingProgram, type EncodedRows, type EncodingTask, type Terms } from './program.ts';
import { storeNumbers } from './responses.ts';
import { centerSums, computePrior, foldCount, type BinStyle, type Fit } from './statistics.ts';

type Context = { readonly session: Session; readonly data: Samples; readonly rows: EncodedRows };

/** Bytes of the sums of the columns that are fitted at the same time, unless one column needs more. */
const batchBytes = 128 * 2 ** 20;

export async function runTasks(
  { session, data, rows }: Context,
  tasks: readonly EncodingTask[],
): Promise<void> {
  const { arena } = session.host;
  const mark = arena.mark();
  await runLocal(session, encodingProgram, {
    data,
    options: { ...rows, tasks },
    partitions: tasks.length,
  });
  arena.release(mark);
}

function allocateVector({ host: { arena } }: Session, length: number): Float64Array {
  // The padding keeps the vectors of different workers on different cache lines.
  const at = allocateCleared(arena, 8 * length + 64) / 8;
  return arena.f64.subarray(at, at + length);
}

const locate = ({ byteOffset: at, length }: Float64Array) => ({ at, length });

/** Returns a function that sums terms for some columns, and gives the totals of the groups that this host owns. */
async function prepareSums(context: Context, terms: Terms) {
  const { session, rows } = context;
  const { dimensions } = rows.responses;
  const width = { prior: 3 + dimensions, responses: 1 + dimensions, rows: 1 }[terms];
  const sizes = allocateVector(session, 2 * width);
  // The terms are the same for all columns, and so are their grids.
  await runTasks(context, [{ kind: 'measure', terms, into: locate(sizes) }]);
  const shifts = await chooseGrids(session.world, sizes);
  return async (columns: readonly number[]) => {
    const sums = columns.map((j) => {
      const groups = terms === 'prior' ? 1 : rows.columns[j]!.count;
      const length = groups * width * (terms === 'responses' ? foldCount : 1);
      return {
        j,
        groups,
        highs: allocateVector(session, length),
        lows: allocateVector(session, length),
      };
    });
    await runTasks(
      context,
      sums.map(({ j, highs, lows }) => ({
        kind: 'add',
        terms,
        j,
        shifts,
        highs: locate(highs),
        lows: locate(lows),
      })),
    );
    const owned: Float64Array[] = [];
    for (const { groups, highs, lows } of sums)
      owned.push(await reduceGroups(session.world, groups, [highs, lows]));
    return owned;
  };
}

/** Quantizes the statistics of some columns, and writes the bins of their rows. `owned`: their sums by fold. */
async function encodeBatch(
  context: Context,
  fit: Fit,
  { batch, owned }: { readonly batch: readonly number[]; readonly owned: readonly Float64Array[] },
): Promise<Encoding[]> {
  const [
    {
      world,
      host: { arena },
    },
    { columns },
  ] = [context.session, context.rows];
  const tasks = [];
  for (const [i, j] of batch.entries()) {
    const [byFold, { count }] = [owned[i]!, columns[j]!];
    const totals = await concatHosts(world, centerSums(byFold, fit));
    const sums = { at: storeNumbers(arena, totals), length: totals.length };
    const table = arena.allocate(count * (foldCount + 1));
    tasks.push({
      kind: 'quantize' as const,
      j,
      fit,
      sums,
      byFold: locate(byFold),
      table,
      ...splitRange(count, world.size, world.rank),
    });
  }
  await runTasks(context, tasks);
  const encodings: Encoding[] = [];
  for (const { j, table, first, last } of tasks) {
    const all = await concatHosts(
      world,
      arena.u8.slice(table, table + (last - first) * (foldCount + 1)),
    );
    arena.u8.set(all, table);
    const { column, count } = columns[j]!;
    encodings.push({
      column,
      bins: new Uint8Array(count).map((_, code) => all[code * (foldCount + 1) + foldCount]!),
    });
  }
  await runTasks(
    context,
    tasks.map(({ j, table }) => ({ kind: 'write', j, table })),
  );
  return encodings;
}

/** Fits each column's encoding, and writes the bins of the rows. All hosts must call this. */
export async function fitEncodings(
  context: Context,
  style: BinStyle,
): Promise<readonly Encoding[]> {
  const [
    {
      world,
      host: { arena },
    },
    { columns, responses },
  ] = [context.session, context.rows];
  const [moments] = await (await prepareSums(context, 'prior'))([0]);
  const fit = { ...computePrior(await concatHosts(world, moments!)), responses, style };
  const sumResponses = await prepareSums(context, 'responses');
  const columnBytes =
    16 * foldCount * (1 + responses.dimensions) * maxBy(columns, ({ count }) => count);
  const size = Math.max(1, Math.min(maxBy(world.threads), Math.floor(batchBytes / columnBytes)));
  const encodings: Encoding[] = [];
  for (let first = 0; first < columns.length; first += size) {
    const [mark, batch] = [arena.mark(), upTo(columns.length).slice(first, first + size)];
    pushAll(
      encodings,
      await encodeBatch(context, fit, { batch, owned: await sumResponses(batch) }),
    );
    arena.release(mark);
  }
  return encodings;
}

/** The training rows of each category of each column, by their sample weights. All hosts must call this. */
export async function countCategoryRows(context: Context) {
  const { columns } = context.rows;
  const owned = await (await prepareSums(context, 'rows'))(upTo(columns.length));
  const counted = [];
  for (const [j, { column }] of columns.entries())
    counted.push({ column, rows: await concatHosts(context.session.world, owned[j]!) });
  return counted;
}
