// Searches the nearest points (../core/parallel/points.ts) of rows. Every host does this for all of its rows.
import type { Samples } from '../../engine/dataset/dataset.ts';
import { createRowVisitor } from '../../engine/dataset/rows/blocks.ts';
import { nearWorkBytes, quantizedBytes } from '../core/work-sizes.ts';
import {
  defineProgram,
  type Context,
  type PartitionWork,
  type PushContext,
} from '../../engine/program/program.ts';
import { scoringBuffers, predictFromScores } from '../core/scoring.ts';
import { sumsBytes } from '../core/run.ts';
import { linkCode } from '../core/link-functions.ts';
import { unpackBytes } from '../core/parallel/rows.ts';
import { chunkRows, scaleRows, visitChunks, type Scaling } from '../core/parallel/points.ts';
import { allocateQueryBuffers, transposeRows, type SparseLists } from './sparse-points.ts';
import { call } from '../core/parallel/call.ts';
import { sharedVotes, type Votes } from './votes.ts';

/** Points of one kernel call: a few milliseconds. */
const chunkPoints = 4096;
/** Dense points are quantized anew for each chunk of rows, so chunks are as large as the L2 cache allows. */
const denseChunk = { maxRows: 512, bytes: 256 * 1024 } as const;

function countChunkRows({ columns }: Samples, { listed }: FindOptions): number {
  const fitting = 2 ** Math.floor(Math.log2(denseChunk.bytes / quantizedBytes(columns)));
  return listed ? chunkRows : Math.max(chunkRows, Math.min(denseChunk.maxRows, fitting));
}

type FindOptions = Scaling & {
  /** Address of the points' coordinates. */
  readonly points: number;
  readonly listed: SparseLists | undefined;
  readonly targets: number;
  /** Address of the points' vote weights (f32); 0 if all are 1. */
  readonly weights: number;
  /** Number of points, and number of classes; K is 0 for regression. */
  readonly count: number;
  readonly K: number;
  /** The values of k to evaluate. */
  readonly choices: readonly number[];
  readonly votes: Votes;
  /** Leave-one-out: address of each row's own point index (i32), which does not vote. 0 if the rows are new. */
  readonly own: number;
  /** Number of nearest points that are stored for each row. */
  readonly kept: number;
};

/** Bytes of the sums of a partition. */
export const choiceBytes = ({ choices }: Pick<FindOptions, 'choices'>): number =>
  choices.length * sumsBytes;

/** Number of points to find per row: k + 1, as the last one's distance scales the votes, but at least `kept`. */
const listLength = ({ choices, kept }: Pick<FindOptions, 'choices' | 'kept'>): number =>
  Math.max(choices.at(-1)! + 1, kept);

type FindState = ReturnType<typeof createState>;

function createState(ctx: Context<FindOptions>) {
  const { arena, options } = ctx;
  const { K, listed: entries } = options;
  const data = ctx.data as Samples;
  const rows = countChunkRows(data, options);
  return {
    visit: createRowVisitor(ctx, data, rows),
    /** Memory for dense rows, and for their products with points. */
    dense: entries
      ? { rows: 0, products: 0 }
      : {
          rows: arena.allocate(rows * data.columns * 4),
          products: arena.allocate(nearWorkBytes(rows, data.columns)),
        },
    turned: entries && allocateQueryBuffers(arena, data),
    work: arena.allocate(unpackBytes(data, 0)),
    lists: arena.allocate(rows * listLength(options) * 8),
    scores: arena.allocate(rows * (K + 2) * 4),
  };
}

/** Adds a chunk of points to the lists of nearest points of some rows. */
function findPoints(
  ctx: PushContext<FindOptions, FindState>,
  rows: { readonly count: number; readonly directory: number },
  selves: number,
): void {
  const { options, state } = ctx;
  const { points, count: pointCount, listed: entries } = options;
  const { columns } = ctx.data as Samples;
  const { lists, dense, turned } = state;
  const length = listLength(options);
  if (turned !== undefined) transposeRows(ctx, rows, turned);
  else scaleRows(ctx, { ...rows, to: dense.rows });
  for (let from = 0; from < pointCount; from += chunkPoints) {
    ctx.poll();
    const last = Math.min(pointCount, from + chunkPoints);
    const args = {
      count: rows.count,
      d: columns,
      first: from,
      last,
      own: selves,
      k: length,
      lists,
    };
    if (turned === undefined || entries === undefined) {
      call(ctx, 'near_find', { ...args, rows: dense.rows, points, work: dense.products });
      continue;
    }
    call(ctx, 'near_listed', {
      ...args,
      ...entries,
      xStarts: turned.starts,
      xColumns: turned.columns,
      xValues: turned.values,
      turned: turned.turned,
      limits: turned.limits,
    });
  }
}

export const neighboursFind = defineProgram<FindOptions, PartitionWork, FindState>({
  name: 'neighbours-find',
  tables: () => [],
  clocks: () => 1,
  buffers({ data, options, partitions }) {
    const { rows } = data as Samples;
    const { K } = options;
    return [
      ...scoringBuffers(rows, K, partitions * options.choices.length),
      { name: 'near', bytes: rows * options.kept * 8 },
    ];
  },
  start: createState,
  push(ctx, { partition }) {
    const { arena, options, state } = ctx;
    const { choices, K, own, targets, weights, votes, kept } = options;
    const isNearer = votes === 'nearer';
    const length = listLength(options);
    const { lists, scores } = state;
    const sums = ctx.buffer('sums') + partition * choiceBytes(options);
    arena.wipe(sums, choiceBytes(options));
    visitChunks(ctx, partition, ({ first, count, directory }) => {
      for (let at = lists / 4; at < lists / 4 + count * length * 2; at += 2) {
        arena.f32[at] = Infinity;
        arena.i32[at + 1] = -1;
      }
      findPoints(ctx, { count, directory }, own === 0 ? 0 : own + first * 4);
      for (let i = 0; i < count && kept > 0; i++) {
        const from = lists + i * length * 8;
        arena.copy(ctx.buffer('near') + (first + i) * kept * 8, from, kept * 8);
      }
      choices.forEach((choice, i) => {
        if (isNearer)
          call(ctx, 'near_shares', {
            count,
            k: length,
            most: choice,
            lists,
            targets,
            weights,
            K,
            prior: sharedVotes,
            scores,
          });
        else
          call(ctx, 'near_votes', {
            count,
            k: length,
            most: choice,
            lists,
            targets,
            weights,
            K,
            scores,
          });
        const link = linkCode[isNearer && K > 0 ? 'softmax' : 'votes'];
        const scoring = {
          K,
          width: K,
          link,
          base: 0,
          factors: 0,
          scores,
          sums: sums + i * sumsBytes,
        };
        predictFromScores(ctx, { row: first, count, directory }, { ...scoring, votesMin: 0.5 });
      });
    });
  },
});
