// The searches that program.ts does not cover: in a graph, by the inner product, and within a radius. Every host does
// them for all of its rows. A row's list is allocated when its length is known.
import { createReusableBuffer } from '../../engine/memory/arena.ts';
import { GAVE_UP } from '../../engine/memory/bindings/hnsw/walk.ts';
import { Ball, BALL_ENTRIES, LISTS_POINTS } from '../../engine/memory/bindings/models/near-ball.ts';
import { viewStruct } from '../../engine/memory/struct.ts';
import { scaleRows } from '../core/parallel/points.ts';
import { callKernel, u32 } from '../core/solver/buffers.ts';
import type { Chunk } from '../core/solver/partition.ts';
import { defineState, Solver, type SolverSetup } from '../core/solver/solver.ts';
import { createSearcher, describeGoal, type Goal, type Space } from './hnsw/searcher.ts';
import { countChunkRows, createScanner, type PointSet } from './scan.ts';
import { createRadiusLimitError } from './sweep-rows.ts';

type QueryOptions = PointSet & {
  readonly space: Space;
  readonly goal: Goal;
  /** Address of a byte for each point, such as ALLOWED; or 0. */
  readonly filter: number;
  /** Address of the number of entries (i32) in the lists of all rows, and its limit for a radius query. */
  readonly total: number;
  readonly maxTotal: number;
};

const solver = new Solver({
  name: 'neighbours-query',
  shape: ({ data, options }: SolverSetup<QueryOptions>) => ({
    rows: data.rows,
    chunkRows: countChunkRows(data, options, BALL_ENTRIES),
  }),
  // For each row the address of its entries {rank f32, point i32}, and their number.
  buffers: ({ rows }) => ({ lists: u32(2 * rows) }),
  chunkRows: (shape) => shape.chunkRows,
});
type Worker = typeof solver.DirectWorker;

const getSearcher = defineState(({ arena, options: { space, goal, filter } }: Worker) => {
  const fields = describeGoal(goal);
  const search = createSearcher(arena, space, {
    found: goal.k,
    nearest: Math.max(goal.k, fields.ef),
  });
  const [x, xColumns] = [arena.allocate(4 * space.d + 16), arena.allocate(4 * space.d)];
  search.set({ ...fields, filter, x, xColumns });
  return { search, x, xColumns, starts: arena.allocate(8) };
});

/** Makes row `i` of a chunk the vector of the search, stored like the points. */
function aimAtRow(ctx: Worker, chunk: Chunk, i: number): void {
  const { search, x, xColumns, starts } = getSearcher(ctx);
  const row = { ...chunk, count: 1, directory: chunk.directory + 16 * i };
  const { listed, scales, space } = ctx.options;
  if (!listed) return scaleRows(ctx, row, x);
  ctx.arena.u32[starts / 4] = 0;
  const entries = { scales, metric: space.metric, starts, columns: xColumns, values: x };
  callKernel(ctx, 'near_entries', entries, row);
  search.set({ xBytes: 4 * ctx.arena.u32[starts / 4 + 1]! });
}

const getBalls = defineState((ctx: Worker) => ({
  ...createScanner(ctx, { rows: Math.min(ctx.shape.chunkRows, ctx.shape.rows), k: BALL_ENTRIES }),
  reserve: createReusableBuffer(ctx.arena),
}));

/** The points (i32) within the limit of each row. The exact search counts them, and then lists them. */
function listBalls(ctx: Worker, chunk: Chunk, limit: number) {
  const { lists, scan, reserve } = getBalls(ctx);
  const balls = Array.from({ length: chunk.count }, (_, i) =>
    viewStruct(ctx.arena, Ball, lists + i * Ball.bytes),
  );
  // A ball needs a radius above 0.
  const [radius, enough] = [Math.max(limit, 1e-30), ctx.options.count + 1];
  ctx.kernels.near_open_balls(chunk.count, 0, radius, enough, 0, 0, lists);
  scan(chunk, {});
  const counts = balls.map((ball) => enough - ball.get('missing'));
  let free = reserve(4 * counts.reduce((sum, count) => sum + count));
  const listed = counts.map((count, i) => {
    const points = free;
    balls[i]!.set({ row: LISTS_POINTS, parents: points });
    free += 4 * count;
    return { count, points };
  });
  scan(chunk, {});
  return listed;
}

/** @throws ERR_LIMIT if a radius query has found too many points */
function countFound({ arena, options }: Worker, count: number): void {
  const max = options.maxTotal;
  if (Atomics.add(arena.i32, options.total / 4, count) + count <= max) return;
  throw createRadiusLimitError(max);
}

export const neighboursQuery = solver.localProgram((ctx, { scan }) => {
  const { arena, kernels, buffers } = ctx;
  const { space, goal, metric } = ctx.options;
  const { search } = getSearcher(ctx);
  const usesBalls = goal.limit !== undefined && space.entry < 0 && metric !== 'inner-product';
  scan((chunk) => {
    const balls = usesBalls ? listBalls(ctx, chunk, goal.limit) : [];
    for (let i = 0; i < chunk.count; i++, ctx.poll()) {
      aimAtRow(ctx, chunk, i);
      kernels.hnsw_begin(search.at);
      const { count, points } = balls[i] ?? { count: space.count, points: 0 };
      if (kernels.hnsw_walk(search.at) === GAVE_UP) kernels.hnsw_scan(count, points, search.at);
      const found = kernels.hnsw_finish(search.at);
      if (goal.limit !== undefined) countFound(ctx, found);
      const list = arena.allocate(8 * found);
      arena.copy(list, search.get('found'), 8 * found);
      buffers.lists.set([list, found], 2 * (chunk.row + i));
    }
  });
});
