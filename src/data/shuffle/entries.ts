// Where the entries of shuffled sparse rows go. They reuse the memory of the unshuffled blocks, although the runs that
// trade places differ in length. A run arrives in the slot of the run that leaves, and what exceeds the slot goes to an
// overflow area. Packing then makes each block contiguous, and unpacking undoes that.
//
//   before     │ a a a │ b b │ c c c │ d d │
//   arrived    │ e e · │ f f │ g g g │ · · │    overflow: f g    tail: h h h
//   packed     │ e e │ f f f │ g g g g │ · │
//
// The rows that a block has no room for are its tail. They get new memory, and become a block of their own. So a shuffle
// never allocates more than a copy of the entries, and nothing if all rows have the same length.
import { lowerBound, maxBy } from '../../base/lists.ts';
import type { Range } from '../../base/ranges.ts';
import type { SampleBlock, Samples } from '../../engine/dataset/dataset.ts';
import { sliceSamples } from '../../engine/dataset/rows/slice.ts';
import {
  borrowOnes,
  createOnesPool,
  hasSharedOnes,
  pointToOnes,
} from '../../engine/dataset/shared-ones.ts';
import { toFileLocation } from '../../engine/dataset/spill/locations.ts';
import { align } from '../../engine/memory/address.ts';
import type { Arena } from '../../engine/memory/arena.ts';
import { viewByBlock } from './exchange.ts';
import { countRunRows } from './permutation.ts';
import type { Span } from './spans.ts';
import { nextTurn } from '../../base/next-turn.ts';

type EntryArray = 'index' | 'value';

/** A block, before and after the shuffle. Positions count entries. */
type BlockPlan = {
  /** The rows' starts before the shuffle, and after it. Only the latter begin at 0. */
  readonly before: Int32Array;
  readonly after: Int32Array;
  /** The rows before the tail. */
  readonly headRows: number;
  readonly runRows: number;
  /** The rows of the block's first run that lie before the block. */
  readonly skippedRows: number;
  /** For each run of the head, where its overflow begins; then their total. */
  readonly overflowStarts: Int32Array;
};

/** Locations for one array of a block: `before` indexes `slots`, `overflowStarts` `overflow`, and `after` `tail`. */
type Locations = Readonly<Record<'slots' | 'overflow' | 'tail', number>>;

/** The first row of a run in the head of a block. */
const findRunStart = ({ headRows, runRows, skippedRows }: BlockPlan, run: number): number =>
  Math.min(headRows, Math.max(0, run * runRows - skippedRows));

/** The entries of a run that fit into its slot. */
function countInSlot(plan: BlockPlan, run: number): number {
  const { before, after } = plan;
  const from = findRunStart(plan, run);
  const to = findRunStart(plan, run + 1);
  return Math.min(after[to]! - after[from]!, before[to]! - before[from]!);
}

function planOverflow(head: Omit<BlockPlan, 'overflowStarts'>): BlockPlan {
  const { before, after, headRows, runRows, skippedRows } = head;
  const runs = headRows && Math.ceil((skippedRows + headRows) / runRows);
  const overflowStarts = new Int32Array(runs + 1);
  const plan = { before, after, headRows, runRows, skippedRows, overflowStarts };
  for (let run = 0; run < runs; run++) {
    const entries = after[findRunStart(plan, run + 1)]! - after[findRunStart(plan, run)]!;
    overflowStarts[run + 1] = overflowStarts[run]! + entries - countInSlot(plan, run);
  }
  return plan;
}

function addSpan(spans: Span[], base: number, from: number, to: number): void {
  if (from < to) spans.push({ place: base + 4 * from, bytes: 4 * (to - from) });
}

/** Appends the spans in which some rows of one run arrive. */
function listArrivals(plan: BlockPlan, { first, last }: Range, at: Locations, spans: Span[]): void {
  const { before, after, headRows, overflowStarts } = plan;
  if (first < headRows) {
    const run = Math.floor((plan.skippedRows + first) / plan.runRows);
    const start = findRunStart(plan, run);
    const inSlot = countInSlot(plan, run);
    const from = after[first]! - after[start]!;
    const to = after[Math.min(last, headRows)]! - after[start]!;
    addSpan(spans, at.slots + 4 * before[start]!, from, Math.min(to, inSlot));
    addSpan(spans, at.overflow + 4 * overflowStarts[run]!, Math.max(0, from - inSlot), to - inSlot);
  }
  addSpan(spans, at.tail, after[Math.max(first, headRows)]!, after[last]!);
}

/** Moves the runs of a block from their slots to their packed positions, or back. The overflow keeps its content. */
function moveRuns({ copy }: Arena, plan: BlockPlan, at: Locations, packs: boolean): void {
  const { before, after, overflowStarts } = plan;
  const runs = overflowStarts.length - 1;
  const locatePacked = (row: number) => at.slots + 4 * (before[0]! + after[row]!);
  const move = (run: number, direction: number) => {
    const start = findRunStart(plan, run);
    const slot = at.slots + 4 * before[start]!;
    const to = packs ? locatePacked(start) : slot;
    const from = packs ? slot : locatePacked(start);
    if (Math.sign(to - from) === direction) copy(to, from, 4 * countInSlot(plan, run));
  };
  // In this order, no run overwrites one that has yet to move.
  for (let run = 0; run < runs; run++) move(run, -1);
  for (let run = runs - 1; run >= 0; run--) move(run, 1);
  if (!packs) return;
  for (let run = 0; run < runs; run++) {
    const bytes = 4 * (overflowStarts[run + 1]! - overflowStarts[run]!);
    const end = locatePacked(findRunStart(plan, run + 1));
    if (bytes > 0) copy(end - bytes, at.overflow + 4 * overflowStarts[run]!, bytes);
  }
}

type EntryRequest = {
  readonly data: Samples;
  /** The same blocks, with the labels and `rowStart` of the shuffled rows. */
  readonly shuffled: Samples;
  /** The values of all hosts are shared ones. */
  readonly areOnes: boolean;
  /** False to leave `data` as it is: all rows are then in tails. */
  readonly inPlace: boolean;
};

function planBlocks({ i32 }: Arena, { data, shuffled, areOnes, inPlace }: EntryRequest) {
  const viewStarts = ({ rows, rowStart }: SampleBlock) =>
    i32.subarray(rowStart / 4, rowStart / 4 + rows + 1);
  const runRows = countRunRows(data.rows);
  let end = data.first;
  return data.blocks.map((block, b) => {
    const [before, after] = [viewStarts(block), viewStarts(shuffled.blocks[b]!)];
    const isWritable = inPlace && (areOnes || !hasSharedOnes(block));
    const headRows = isWritable ? lowerBound(after, before.at(-1)! - before[0]! + 1) - 1 : 0;
    const skippedRows = ((end += block.rows) - block.rows) % runRows;
    return planOverflow({ before, after, headRows, runRows, skippedRows });
  });
}

/** Allocates the tails and overflows: in memory, or at the end of the spill file. */
function allocateLocations(
  arena: Arena,
  data: Samples,
  plans: readonly BlockPlan[],
  arrays: readonly EntryArray[],
) {
  let fileBytes = align(data.spill?.bytes ?? 0, 16);
  const reserve = (bytes: number) =>
    data.spill === undefined
      ? arena.allocate(bytes + 16)
      : toFileLocation((fileBytes += bytes) - bytes);
  const byBlock = plans.map(({ headRows, after, overflowStarts }, b) =>
    arrays.map((array): Locations => {
      const tail = reserve(4 * (after.at(-1)! - after[headRows]!)) - 4 * after[headRows]!;
      const overflow = arena.allocate(4 * overflowStarts.at(-1)!);
      return { slots: data.blocks[b]![array], overflow, tail };
    }),
  );
  return { byBlock, ...(data.spill && { spill: { ...data.spill, bytes: fileBytes } }) };
}

/** Allocates what the shuffled entries need. `rows` are valid once the entries have arrived and are packed. */
export function planEntries(arena: Arena, request: EntryRequest) {
  const { data, shuffled, areOnes } = request;
  const arrays: readonly EntryArray[] = areOnes ? ['index'] : ['index', 'value'];
  const plans = planBlocks(arena, request);
  const { byBlock, ...file } = allocateLocations(arena, data, plans, arrays);
  const longest = maxBy(plans, ({ after }) => after.at(-1)!, 0);
  const ones = areOnes && pointToOnes(borrowOnes(arena, createOnesPool(arena), longest));
  const blocks = shuffled.blocks.flatMap((block, b) => {
    const { headRows, before, after } = plans[b]!;
    const slice = (range: Range, locate: (locations: Locations) => number) => {
      const [index, value] = byBlock[b]!.map(locate);
      const moved = { ...block, nonzeros: after.at(-1)!, index: index!, value: value!, ...ones };
      return sliceSamples(arena, { ...data, first: 0, blocks: [moved] }, range);
    };
    return [
      ...slice({ first: 0, last: headRows }, ({ slots }) => slots + 4 * before[0]!),
      ...slice({ first: headRows, last: block.rows }, ({ tail }) => tail),
    ];
  });
  const viewArrivals = (array: number) =>
    viewByBlock(data, (b, rows, spans) =>
      listArrivals(plans[b]!, rows, byBlock[b]![array]!, spans),
    );
  const moveAll = async (packs: boolean) => {
    for (const [b, plan] of plans.entries()) {
      for (const locations of byBlock[b]!) moveRuns(arena, plan, locations, packs);
      await nextTurn();
    }
  };
  return {
    rows: { ...shuffled, ...file, blocks },
    /** Where the entries of one run arrive, by array. */
    arrivals: arrays.map((name, array) => ({ name, view: viewArrivals(array) })),
    pack: () => moveAll(true),
    unpack: () => moveAll(false),
  };
}
