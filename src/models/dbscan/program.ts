// The two radius searches of DBSCAN. Neither stores neighbourhoods, so memory is linear in the rows.
//
//   count   every row sums the weights of the points in its ball, until it has enough to be a core point
//   link    every core point joins the sets of the earlier core points in its ball
import { Ball, BALL_ENTRIES } from '../../engine/memory/bindings/models/near-ball.ts';
import { u8 } from '../core/solver/buffers.ts';
import { defineState, Solver, type SolverSetup } from '../core/solver/solver.ts';
import { countChunkRows, createScanner, type PointSet } from '../neighbours/scan.ts';

/** The rows are the points. */
type BallOptions = PointSet & {
  /** In the unit that the metric ranks by. */
  readonly radius: number;
  readonly minWeight: number;
  /** Address of the points' weights (f64); 0 if all are 1. */
  readonly weights: number;
  /** Address of the union-find forest (i32) for linking; 0 for counting. */
  readonly parents: number;
};

const solver = new Solver({
  name: 'dbscan-balls',
  shape: ({ data, options }: SolverSetup<BallOptions>) => ({
    rows: data.rows,
    chunkRows: countChunkRows(data, options, BALL_ENTRIES),
  }),
  buffers: ({ rows }) => ({ isCore: u8(rows) }),
  chunkRows: (shape) => shape.chunkRows,
});

const getScanner = defineState((ctx: typeof solver.DirectWorker) => {
  const { chunkRows, rows } = ctx.shape;
  return createScanner(ctx, { rows: Math.min(chunkRows, rows), k: BALL_ENTRIES });
});

export const dbscanBalls = solver.localProgram((ctx, { scan }) => {
  const { arena, kernels, buffers } = ctx;
  const { radius, minWeight, weights, parents } = ctx.options;
  const { lists: balls, scan: search } = getScanner(ctx);
  scan((chunk) => {
    const { row: first, count } = chunk;
    kernels.near_open_balls(count, first, radius, minWeight, weights, parents, balls);
    search(chunk, parents ? { last: first + count } : {});
    for (let i = 0; i < count; i++) {
      const missing = arena.f64[(balls + i * Ball.bytes + Ball.fields.missing.offset) / 8]!;
      buffers.isCore[first + i] = Number(missing <= 0);
    }
  });
});
