// UMAP's layout: SGD in place on a replicated table with a row for each point. The arithmetic is in assembly/models/umap-layout.ts.
//
// The points are divided into blocks. An epoch has `epochClocks` clocks, which take the blocks in turns, and a partition has a
// range of each clock's blocks. A push moves only the points of its blocks, so the hosts' changes never conflict.
//
// In a synchronous run a push reads the other points as they were when the clock began, and moves private copies of its own.
// A block's steps then depend on neither the other blocks of the clock nor the partitions.
import { splitRange } from '../../base/ranges.ts';
import { createReusableBuffer, type BufferAllocator } from '../../engine/memory/arena.ts';
import { padSteps, umap_draw, umap_step } from '../../engine/memory/bindings/models/umap-layout.ts';
import { createPrng } from '../../base/prng.ts';
import { getThreadKernels } from '../../engine/memory/kernels.ts';
import {
  defineProgram,
  type PartitionWork,
  type PushContext,
  type Setup,
  type TableSpec,
} from '../../engine/program/program.ts';
import type { Curve } from './curve.ts';
import type { FuzzyGraph } from './fuzzy-graph.ts';
import type { UmapOptions } from './options.ts';

export type LayoutOptions = FuzzyGraph &
  Curve &
  Pick<UmapOptions, 'nComponents' | 'learningRate' | 'negativeSampleRate' | 'repulsionStrength'> & {
    /** Address of the initial embedding, without padding. */
    readonly initial: number;
    readonly maxIter: number;
    readonly isSynchronous: boolean;
  };

type LayoutContext = PushContext<LayoutOptions, BufferAllocator>;

/** A block's steps use a few thousand points, which stay in the cache between `locate` and the kernel. */
const blockRows = 64;
/** With one clock, both ends of an edge would step towards each other at once, and overshoot. */
export const epochClocks = 4;

function declareTable({ options }: Setup<LayoutOptions>): TableSpec {
  const { rows, nComponents: columns, initial, isSynchronous } = options;
  const bytes = 4 * columns;
  return {
    name: 'embedding',
    rows,
    columns,
    // Declared as replicated, a synchronous push would copy every point that it reads.
    access: isSynchronous ? 'snapshot' : 'replicated',
    // A point moves in one clock of an epoch, so hosts need to exchange it only once.
    ...(!isSynchronous && { uses: new Uint8Array(rows).fill(1) }),
    initial: {
      fill({ first, last, at, rowBytes }, { memory }) {
        const from = initial + first * bytes;
        getThreadKernels(memory).rows_repack(last - first, bytes, bytes, rowBytes, from, at);
      },
    },
  };
}

/** Replaces the row numbers of a step list by addresses. */
function locateSteps(ctx: LayoutContext, list: number, section: number): void {
  const { isSynchronous, negativeSampleRate } = ctx.options;
  const table = ctx.table('embedding');
  const [others, count] = [list + 4 * section, section * (1 + negativeSampleRate)];
  table.locate(list, section, list);
  if (isSynchronous) ctx.kernels.rows_locate(count, table.rowBytes, 0, others, table.at, 0, others);
  else table.locate(others, count, others);
}

function moveBlock(ctx: LayoutContext, block: number, epoch: number): void {
  const { arena, kernels, options } = ctx;
  const { rows, starts, tails, frequencies, a, b, negativeSampleRate: negatives } = options;
  const [first, last] = [block * blockRows, Math.min(rows, (block + 1) * blockRows)];
  const sectionBytes =
    4 * padSteps(arena.i32[starts / 4 + last]! - arena.i32[starts / 4 + first]! + 16);
  const spare = ctx.state((3 + negatives) * sectionBytes);
  const list = spare + sectionBytes;
  const seed = createPrng(ctx.seed, epoch * Math.ceil(rows / blockRows) + block).uint32();
  const count = umap_draw(kernels, {
    first,
    last,
    rows,
    epoch: epoch + 1,
    negatives,
    seed,
    starts,
    tails,
    frequencies,
    spare,
    list,
  });
  if (count === 0) return;
  locateSteps(ctx, list, padSteps(count));
  const { nComponents: dimensions, repulsionStrength: repulsion } = options;
  const rate = options.learningRate * (1 - epoch / options.maxIter);
  umap_step(kernels, { count, dimensions, negatives, a, b, repulsion, rate, list });
}

function push(ctx: LayoutContext, { partition, clock }: PartitionWork): void {
  const { rows, maxIter } = ctx.options;
  const [epoch, turn] = [Math.floor(clock / epochClocks), clock % epochClocks];
  const blocks = Math.ceil((Math.ceil(rows / blockRows) - turn) / epochClocks);
  const { first, last } = splitRange(Math.max(0, blocks), ctx.partitions, partition);
  for (let i = first; i < last; i++) {
    moveBlock(ctx, i * epochClocks + turn, epoch);
    ctx.poll();
  }
  if (partition === 0 && turn === epochClocks - 1) ctx.report({ iteration: epoch + 1, maxIter });
}

export const umapLayout = defineProgram({
  name: 'umap-layout',
  tables: (setup: Setup<LayoutOptions>) => [declareTable(setup)],
  clocks: ({ options }) => options.maxIter * epochClocks,
  passClocks: () => epochClocks,
  checkpoint: () => ({}),
  canRepartition: () => true,
  start: ({ arena }) => createReusableBuffer(arena),
  push,
});
