// Lloyd's algorithm for k-means: after each pass over the rows, the centres move to the means of their rows.
//
//   a pass         finds the nearest centre of each row, and sums up the rows of each centre
//   the schedule   centres ← means. On convergence, the next restart begins with new seeds
import { resumePrng, type PrngState } from '../../base/prng.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import { walkPasses } from '../../engine/program/passes.ts';
import type { ScheduleContext, Setup } from '../../engine/program/program.ts';
import type { StepState } from '../../engine/program/steps.ts';
import { mapRows, type AllRows, type MapCall } from '../core/parallel/map-rows.ts';
import type { ScheduleSteps } from '../core/parallel/phases.ts';
import { call } from '../core/parallel/call.ts';
import {
  assignmentWorkBytes,
  assignRows,
  packCentres,
  packedBytes,
  packingBytes,
  planAssignment,
  type AssignArgs,
  type AssignmentOptions,
  type AssignmentShape,
} from './assignment.ts';
import { countDraws, drawSeeds } from './seeds.ts';

export type LloydOptions = AssignmentOptions & {
  readonly seeding: 'parallel' | 'kmeans++';
  readonly restarts: number;
  readonly tolerance: number;
};

/**
 * `isSequential`, `drawn`: see seeds.ts. `cells`: length of the sums of a pass, which hold
 * the inertia, then each centre's sum and row count.
 */
type Shape = AssignmentShape & {
  readonly rows: number;
  readonly clusters: number;
  readonly isSequential: boolean;
  readonly drawn: number;
  readonly cells: number;
};

/** State of a run. `random`: state of the random generator that draws the next run's initial centres. */
type RunState = { pass: number; inertia: number; fall: number; random: PrngState };
/** `found`: results of the best run. */
type State = RunState & { restart: number; found: readonly number[] };

export const kmeansProgram = mapRows({
  name: 'kmeans',
  shape({ data, options }: Setup<LloydOptions>): Shape {
    const { clusters, seeding, places } = options;
    const { columns, rows } = data as Samples;
    const isSequential = seeding === 'kmeans++';
    const drawn = places[2] > 0 ? 0 : countDraws(clusters, isSequential);
    const cells = 1 + clusters * (columns + 1);
    return {
      rows,
      clusters,
      isSequential,
      drawn,
      cells,
      ...planAssignment(data as Samples, options),
    };
  },
  perRow: ({ groups }) => ({ norms: 8, near: 4, lower: 4 * groups, nearest: 4 }),
  buffers(shape) {
    const { columns, clusters, drawn, cells } = shape;
    const centres = clusters * columns * 4;
    return {
      drawn: drawn * columns * 4,
      entries: drawn * 24 + (columns + 16) * 8,
      w: packedBytes(shape, clusters),
      packing: packingBytes(shape),
      centres,
      next: centres + 4,
      best: centres,
      counted: cells * 8,
      results: 24 + clusters * 8,
    };
  },
  sums: ({ drawn, cells }) => Math.max(drawn, cells),
  work: (shape) => assignmentWorkBytes(shape, shape.clusters),
  maps: {
    norms({ kernels, arena, options }, rows, shuffles: boolean) {
      const { count, at, sums, work, weights, each, shuffle } = rows;
      const [scales, means] = options.places;
      if (shuffles) shuffle();
      each({}, ([storage, size, directory, d, scale], addressOf) =>
        call({ kernels }, 'rows_distances', {
          storage,
          count: size,
          directory,
          d,
          scale,
          s: scales,
          point: means,
          out: addressOf('norms'),
          work,
        }),
      );
      arena.f32.fill(1, at('near') / 4, at('near') / 4 + count);
      const rowWeights = arena.f64.subarray(weights / 8, weights / 8 + count);
      arena.f64[sums / 8] =
        weights === 0 ? count : rowWeights.reduce((sum, weight) => sum + weight, 0);
    },
    count({ arena: { i32, f64 } }, { count, at, sums, weights }) {
      const nearest = at('nearest') / 4;
      for (let i = 0; i < count; i++) {
        f64[sums / 8 + i32[nearest + i]!]! += weights === 0 ? 1 : f64[weights / 8 + i]!;
      }
    },
    assign: assignRows,
  },
  *steps(ctx, rows, shape) {
    const { found } = yield* runRestarts(ctx, shape, createCentreSet(ctx, rows, shape));
    ctx.arena.f64.set(found, ctx.buffer('results') / 8);
    ctx.share('best', 0, shape.clusters * shape.columns * 4);
    ctx.share('results', 0, 24 + shape.clusters * 8);
  },
});

type Ctx = ScheduleContext<LloydOptions, StepState<MapCall, void>>;
type Maps = {
  norms(ctx: never, rows: never, shuffles: boolean): void;
  count(ctx: never, rows: never): void;
  assign(ctx: never, rows: never, args: AssignArgs): void;
};
type CentreSet = ReturnType<typeof createCentreSet>;

/** The centres in memory, and operations on them. */
function createCentreSet(ctx: Ctx, rows: AllRows<Maps>, shape: Shape) {
  const { arena, kernels, options } = ctx;
  const { columns, clusters, cells } = shape;
  const [scales, , initialCentres] = options.places;
  const centres = ctx.buffer('centres');
  const next = ctx.buffer('next');
  const runningSums = ctx.buffer('counted');
  const parts = Math.ceil(shape.rows / (options.batchSize || shape.rows));
  const copy = (from: number, to: number, count = clusters) =>
    arena.copy(to, from, count * columns * 4);
  /** Writes the means from `sums` to `next`; returns the inertia of the current centres. */
  const step = (sums: number) =>
    kernels.kmeans_step(clusters, columns, scales, centres, sums, next);

  function* assign(from: number, args: AssignArgs): ScheduleSteps<MapCall, void, number> {
    packCentres(ctx, shape, { from, ...args });
    rows.broadcast('w', packedBytes(shape, args.centres));
    return yield* rows.map('assign', args.first === undefined ? cells : 1, args);
  }

  return {
    parts,
    /**
     * Computes the row norms for a new run. `shuffles`: also shuffles the rows, because each mini-batch of sorted
     * rows would contain only a few clusters.
     */
    computeNorms: (shuffles: boolean) => rows.map('norms', 1, shuffles),
    *begin(random: PrngState): ScheduleSteps<MapCall, void, RunState> {
      const prng = resumePrng(random);
      if (initialCentres > 0) copy(initialCentres, centres);
      else yield* drawSeeds(ctx, { ...shape, rows, prng, copy, assign });
      arena.wipe(runningSums, cells * 8);
      return { pass: 1, inertia: Infinity, fall: 1, random: prng.state() };
    },
    /** One pass over all rows. The new centres go to `next`; with mini-batches they are applied after each batch. */
    *runPass(moved: number) {
      let [inertia, sums] = [0, 0];
      for (let part = 0; part < parts; part++) {
        sums = yield* assign(centres, { centres: clusters, moved, part, parts });
        inertia += step(sums);
        if (parts === 1) continue;
        kernels.f64_axpy(cells, 1, sums, runningSums);
        step(runningSums);
        copy(next, centres);
      }
      return { inertia, sums };
    },
    /** Recomputes the inertia after a mini-batch pass, because the centres moved during that pass. */
    *recomputeInertia() {
      const sums = yield* assign(centres, { centres: clusters });
      return { inertia: step(sums), sums };
    },
    /** Copies `next` to the centres. Returns the largest distance that a centre moved (Infinity for mini-batches). */
    move(): number {
      copy(next, centres);
      return parts === 1 ? arena.f32[next / 4 + clusters * columns]! : Infinity;
    },
    /** Stores the centres as the best so far; returns the number of rows of each cluster. */
    saveBest(sums: number): readonly number[] {
      copy(centres, ctx.buffer('best'));
      const countRows = (centre: number) => arena.f64[sums / 8 + (centre + 1) * (columns + 1)]!;
      return Array.from({ length: clusters }, (_, centre) => countRows(centre));
    },
  };
}

/** Runs all restarts, each until it converges. */
function* runRestarts(
  ctx: Ctx,
  { columns, clusters, cells }: Shape,
  centres: CentreSet,
): ScheduleSteps<MapCall, void, State> {
  const { passes, tolerance, restarts, batchSize, places } = ctx.options;
  const random = ctx.prng.state();
  // Bounds from the previous pass skip most distance computations. A resumed run has no bounds and computes them all.
  let moved = Infinity;
  yield* centres.computeNorms(batchSize > 0);
  return yield* walkPasses<LloydOptions, MapCall, void, State>(ctx, {
    *begin() {
      return { restart: 0, found: [Infinity], ...(yield* centres.begin(random)) };
    },
    *pass(state) {
      const { pass, inertia: previousInertia } = state;
      let result = yield* centres.runPass(moved);
      const improvement =
        Math.max(0, previousInertia - result.inertia) / Math.max(previousInertia, Number.MIN_VALUE);
      if (pass > 1) state.fall = improvement;
      state.inertia = result.inertia;
      ctx.report({ pass, inertia: result.inertia });
      if (pass < passes && state.fall > tolerance && !ctx.ending) {
        moved = centres.move();
        state.pass += 1;
        return false;
      }
      if (centres.parts > 1) result = yield* centres.recomputeInertia();
      if (result.inertia < state.found[0]!) {
        state.found = [result.inertia, pass, state.fall, ...centres.saveBest(result.sums)];
      }
      state.restart += 1;
      if (state.restart >= restarts || places[2] > 0 || ctx.ending) return true;
      moved = Infinity;
      yield* centres.computeNorms(false);
      Object.assign(state, yield* centres.begin(state.random));
      return false;
    },
    keeps() {
      const bytes = clusters * columns * 4;
      return { centres: bytes, best: bytes, counted: centres.parts > 1 ? cells * 8 : 0 };
    },
  });
}
