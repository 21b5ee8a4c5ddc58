// Moves rows between hosts, so that each has a contiguous range of a new row order. Folds need this, and trees for ranking
// groups, which must not be split, and for validation rows, which follow all training rows. Only rows that change hosts
// travel. Out of core, the values that arrive are appended to the spill file.
import { collective, type Communicator } from '../../../base/collective.ts';
import { concatArrays } from '../../../base/concat.ts';
import { limits } from '../../../base/limits.ts';
import { lowerBound, maxBy, pushAll, sumBy, upTo } from '../../../base/lists.ts';
import type { Range } from '../../../base/ranges.ts';
import { allocateRowValues, interleaveColumns } from '../../../engine/dataset/rows/row-values.ts';
import type { SampleBlock, Samples, Target } from '../../../engine/dataset/dataset.ts';
import { rowBytes } from '../../../engine/dataset/rows/file-blocks.ts';
import { sliceSamples } from '../../../engine/dataset/rows/slice.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import { allocateIntegers } from '../../../engine/memory/integer-arrays.ts';
import { withTarget } from '../../../engine/dataset/targets.ts';
import { readExactLabels } from '../../../data/exact-labels.ts';
import type { Session } from '../model.ts';
import { countLocalRows, localSamples } from './rows.ts';
import { storeBlock, type BlockStore } from '../holdout/store-block.ts';
import { takeSamples, takeSubset } from '../holdout/subset.ts';
import { cellCost, forEachInSteps, STEP_NUMBERS, type Steps } from '../../../base/steps.ts';
import { runCooperatively } from '../../../base/run-cooperatively.ts';

/** Rows, and numbers for each of them: its position in the new order, then its row values. */
type Batch = { readonly blocks: readonly SampleBlock[]; readonly numbers: readonly Float64Array[] };

/** The rows without what is stored apart from their blocks. */
function stripRowValues(data: Samples): Samples {
  const { weights: _weights, offsets: _offsets, targets: _targets, ...plain } = data;
  const { groups: _groups, times: _times, rowNumbers: _rowNumbers, ...rest } = plain;
  return localSamples(rest);
}

function pickNumbers(numbers: Float64Array, rows: Int32Array): Float64Array {
  const picked = new Float64Array(rows.length);
  for (let i = 0; i < rows.length; i++) picked[i] = numbers[rows[i]!]!;
  return picked;
}

type Exchange = BlockStore & {
  readonly comm: Communicator;
  readonly rank: number;
  readonly numbers: Batch['numbers'];
};

/** A block, and the address at which its memory began on the sender. */
type Header = { readonly block: SampleBlock | null; readonly mark: number };

/** The messages that carry a block of some rows. Their copy is contiguous in memory, so it travels as one array. */
function packBlock({ arena, data }: Exchange, rows: Int32Array) {
  const mark = arena.mark();
  const block = rows.length === 0 ? null : takeSamples(arena, data, rows).blocks[0]!;
  const copy = arena.u8.slice(mark, arena.mark());
  arena.release(mark);
  const header = new TextEncoder().encode(JSON.stringify({ block, mark } satisfies Header));
  return { header, copy };
}

/** Sends each host a block of its rows. Returns the block of each sender, if it has one for this host. */
async function sendBlocks(exchange: Exchange, lists: readonly Int32Array[]) {
  const packed = lists.map((rows) => packBlock(exchange, rows));
  const headers = await exchange.comm.allToAll(packed.map(({ header }) => header));
  const copies = await exchange.comm.allToAll(packed.map(({ copy }) => copy));
  return headers.map((header, from) => {
    const { block, mark } = JSON.parse(new TextDecoder().decode(header)) as Header;
    return block && storeBlock(exchange, copies[from]!, block, mark);
  });
}

/** Sends each host its list of rows, and returns the batches that this host has received. */
async function sendRows(exchange: Exchange, lists: readonly Int32Array[]): Promise<Batch[]> {
  const { comm, numbers } = exchange;
  // The blocks' messages are garbage before those of the numbers are made.
  const blocks = await sendBlocks(exchange, lists);
  const pack = (rows: Int32Array) => {
    const picked = numbers.map((all) => pickNumbers(all, rows));
    return new Uint8Array(concatArrays(picked, Float64Array).buffer);
  };
  const values = await comm.allToAll(lists.map(pack));
  return blocks.flatMap((block, from) => {
    if (block === null) return [];
    const all = new Float64Array(new Uint8Array(values[from]!).buffer);
    return {
      blocks: [block],
      numbers: numbers.map((_, i) => all.subarray(i * block.rows, (i + 1) * block.rows)),
    };
  });
}

/** Sends every row that leaves this host, `step` of them in a round. Returns the rows that have arrived. */
async function exchangeRows(exchange: Exchange, shards: readonly Range[], step: number) {
  const { comm, rank, numbers } = exchange;
  const [positions, ends] = [numbers[0]!, shards.map(({ last }) => last)];
  const findHost = (row: number) => lowerBound(ends, positions[row]! + 1);
  const rows = new Int32Array(positions.length);
  let count = 0;
  const listing = forEachInSteps(positions.length, cellCost, (row) => {
    if (positions[row]! >= 0 && findHost(row) !== rank) rows[count++] = row;
  });
  await runCooperatively(listing, undefined);
  const leaving = rows.subarray(0, count);
  const maxRows = maxBy(await comm.allGather(leaving.length));
  const listByHost = (some: Int32Array) => {
    const lists = shards.map((): number[] => []);
    for (const row of some) lists[findHost(row)]!.push(row);
    return lists.map((list) => Int32Array.from(list));
  };
  const received: Batch[] = [];
  for (let from = 0; from < maxRows; from += step) {
    const lists = listByHost(leaving.subarray(from, from + step));
    pushAll(received, await sendRows(exchange, lists));
  }
  return { received, fileBytes: exchange.fileBytes };
}

/** With more runs of consecutive rows than this, rows in memory are copied instead of being sliced. */
const slicesMax = 256;

/** The blocks of the given rows, in their order. */
function* selectBlocks(
  arena: Arena,
  data: Samples,
  { rows, copies }: { readonly rows: Int32Array; readonly copies: boolean },
): Steps<Pick<Samples, 'blocks' | 'spill'>> {
  const runs: { first: number; last: number }[] = [];
  const maxSlices = copies ? 0 : data.spill ? Infinity : slicesMax;
  for (let i = 0; i < rows.length; i++) {
    if (i % STEP_NUMBERS === 0) yield;
    const row = rows[i]!;
    const run = runs[runs.length - 1];
    if (run?.last === row) run.last += 1;
    else if (runs.push({ first: row, last: row + 1 }) > maxSlices)
      return yield* takeSubset(arena, data, rows);
  }
  return { ...data, blocks: runs.flatMap((run) => sliceSamples(arena, data, run)) };
}

/** The weights, offsets, targets, groups, times and numbers of this host's rows. */
function listRowValues(arena: Arena, data: Samples): readonly Float64Array[] {
  const { i32, f64 } = arena;
  const rows = countLocalRows(data);
  const view = (at: number | undefined) =>
    at === undefined ? [] : [f64.subarray(at / 8, at / 8 + rows)];
  // Appended validation rows may have no group or time.
  const pad = (values: Int32Array | Float32Array | undefined) => {
    if (values === undefined) return [];
    const padded = new Float64Array(rows);
    padded.set(values.subarray(0, rows));
    return [padded];
  };
  // Hosts must send the same arrays, but only some may have labels that need f64.
  const listTarget = (target: Target) => [
    Float64Array.from(i32.subarray(target.place / 4, target.place / 4 + rows)),
    ...(target.labels === 'number' ? [readExactLabels(arena, withTarget(data, target))] : []),
  ];
  const { offsets, offsetWidth: width = 1 } = data;
  const listOffsetColumns = () =>
    offsets === undefined
      ? []
      : upTo(width).map((k) =>
          new Float64Array(rows).map((_, row) => f64[offsets / 8 + row * width + k]!),
        );
  return [
    ...view(data.weights?.at),
    ...listOffsetColumns(),
    ...(data.targets ?? []).flatMap(listTarget),
    ...pad(data.groups),
    ...pad(data.times),
    ...pad(data.rowNumbers),
  ];
}

/** The inverse of `listRowValues`. */
function storeRowValues(
  arena: Arena,
  { weights, offsets, offsetWidth = 1, targets, groups, times, rowNumbers }: Samples,
  values: Float64Array[],
): Partial<Samples> {
  const storeNext = () => allocateRowValues(arena, values.shift()!);
  const storeTarget = (target: Target): Target => ({
    ...target,
    place: allocateIntegers(arena, values.shift()!),
    ...(target.labels === 'number' && { exact: storeNext() }),
  });
  return {
    ...(weights && { weights: { ...weights, at: storeNext() } }),
    ...(offsets !== undefined && {
      offsets: allocateRowValues(arena, interleaveColumns(values.splice(0, offsetWidth))),
    }),
    ...(targets && { targets: targets.map(storeTarget) }),
    ...(groups && { groups: new Int32Array(values.shift()!) }),
    ...(times && { times: new Float32Array(values.shift()!) }),
    ...(rowNumbers && { rowNumbers: new Int32Array(values.shift()!) }),
  };
}

type RowOrder = {
  /** Where each row of this host goes; −1 drops it. */
  readonly positions: Float64Array;
  /** The positions that each host gets. */
  readonly shards: readonly Range[];
  /** Rows are always copied, so that the result may be changed in place. */
  readonly copies?: boolean;
};

/** Reorders rows. The result has the totals of `data`. All hosts must call this. */
export function redistributeRows(
  { host: { arena }, world }: Session,
  data: Samples,
  { positions, shards, copies = false }: RowOrder,
): Promise<Samples> {
  return collective(world, 'rows', async (comm) => {
    const local = stripRowValues(data);
    const numbers = [positions, ...listRowValues(arena, data)];
    const { received, fileBytes } = await exchangeRows(
      { arena, comm, rank: world.rank, data: local, numbers, fileBytes: data.spill?.bytes ?? 0 },
      shards,
      Math.ceil(limits.shuffleRoundBytes / rowBytes(data)),
    );
    const batches = [{ blocks: local.blocks, numbers }, ...received];
    const [all, ...values] = numbers.map((_, i) =>
      concatArrays(
        batches.map((batch) => batch.numbers[i]!),
        Float64Array,
      ),
    );
    const { first, last } = shards[world.rank]!;
    const order = new Int32Array(last - first);
    const ordering = forEachInSteps(all!.length, 4, (row) => {
      if (all![row]! >= first && all![row]! < last) order[all![row]! - first] = row;
    });
    await runCooperatively(ordering, undefined);
    const blocks = batches.flatMap((batch) => batch.blocks);
    const grown = data.spill && { spill: { ...data.spill, bytes: fileBytes } };
    const joined = { ...local, ...grown, blocks, rows: sumBy(blocks, (block) => block.rows) };
    const selecting = selectBlocks(arena, joined, { rows: order, copies });
    const { blocks: selected, spill } = await runCooperatively(selecting, undefined);
    const moved = values.map((list) => pickNumbers(list, order));
    return {
      ...local,
      rows: data.rows,
      first,
      ...(spill && { spill }),
      ...storeRowValues(arena, data, moved),
      blocks: selected,
    };
  });
}
