// The program of k-means: after each pass over the rows, the centres move to the means of their rows.
//
//   a pass         finds the nearest centre of each row, and sums up the rows of each centre
//   the schedule   centres ← means. On convergence, the next restart begins with new seeds
import { resumePrng, type PrngState } from '../../base/prng.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import { align } from '../../engine/memory/address.ts';
import { assignWorkBytes } from '../core/work-sizes.ts';
import { walkPasses } from '../../engine/program/passes.ts';
import type { ScheduleContext, Setup } from '../../engine/program/program.ts';
import type { StepState } from '../../engine/program/steps.ts';
import { mapRows, type AllRows, type Call } from '../core/parallel/map-rows.ts';
import type { Stepping } from '../core/parallel/phases.ts';
import { call } from '../core/parallel/call.ts';
import { drawSeeds } from './seeds.ts';

export type LloydOptions = {
  readonly clusters: number;
  readonly seeding: 'parallel' | 'kmeans++';
  readonly restarts: number;
  readonly batchSize: number;
  readonly passes: number;
  readonly tolerance: number;
  /** Addresses of the column scales, the column means and the initial centres (0 if they are to be drawn). */
  readonly places: readonly [scales: number, means: number, centres: number];
};

/** Bytes of an array with a number for each centre. */
const padded = (centres: number) => align(centres * 4, 16);

/**
 * `each`: rows drawn per seeding round. `drawn`: rows drawn in total. `cells`: length of the sums of a pass, which hold
 * the inertia, then each centre's sum and row count.
 */
type Shape = {
  readonly columns: number;
  readonly rows: number;
  readonly clusters: number;
  readonly each: number;
  readonly drawn: number;
  readonly cells: number;
};

/** A pass that assigns rows to centres. If `first` is set, it tests only the new centres, numbered from `first`. */
type Visit = {
  readonly centres: number;
  readonly first?: number;
  /** Upper bound for the distance that a centre has moved since the last pass. */
  readonly moved?: number;
  readonly part?: number;
  readonly parts?: number;
};

/** State of a run. `random`: state of the random generator that draws the next run's initial centres. */
type Run = { pass: number; inertia: number; fall: number; random: PrngState };
/** `found`: results of the best run. */
type State = Run & { restart: number; found: readonly number[] };

export const kmeansProgram = mapRows({
  name: 'kmeans',
  shape({ data, options: { clusters, seeding, places } }: Setup<LloydOptions>): Shape {
    const { columns, rows } = data as Samples;
    const [rounds, each] =
      seeding === 'kmeans++' ? [2 * clusters, 1] : [5, Math.ceil(clusters / 2)];
    const drawn = places[2] > 0 ? 0 : rounds * each;
    return { columns, rows, clusters, each, drawn, cells: 1 + clusters * (columns + 1) };
  },
  perRow: () => ({ norms: 8, near: 4, lower: 4, nearest: 4 }),
  buffers({ columns, clusters, drawn, cells }) {
    const centres = clusters * columns * 4;
    return {
      drawn: drawn * columns * 4,
      entries: drawn * 24 + (columns + 16) * 8,
      w: (columns + 1) * padded(clusters),
      centres,
      next: centres + 4,
      best: centres,
      counted: cells * 8,
      results: 24 + clusters * 8,
    };
  },
  sums: ({ drawn, cells }) => Math.max(drawn, cells),
  work: ({ clusters, columns }) => padded(clusters) + assignWorkBytes(columns),
  maps: {
    norms({ kernels, arena, options }, rows, shuffles: boolean) {
      const { count, at, sums, work, weights, each, shuffle } = rows;
      const [scales, means] = options.places;
      if (shuffles) shuffle();
      each({}, ([storage, size, directory, d, scale], place) =>
        call({ kernels }, 'rows_distances', {
          storage,
          count: size,
          directory,
          d,
          scale,
          s: scales,
          point: means,
          out: place('norms'),
          work,
        }),
      );
      arena.f32.fill(1, at('near') / 4, at('near') / 4 + count);
      const own = arena.f64.subarray(weights / 8, weights / 8 + count);
      arena.f64[sums / 8] = weights === 0 ? count : own.reduce((sum, weight) => sum + weight, 0);
    },
    count({ arena: { i32, f64 } }, { count, at, sums, weights }) {
      const nearest = at('nearest') / 4;
      for (let i = 0; i < count; i++) {
        f64[sums / 8 + i32[nearest + i]!]! += weights === 0 ? 1 : f64[weights / 8 + i]!;
      }
    },
    assign(ctx, { each, sums, work }, { centres, first = -1, moved = Infinity, ...which }: Visit) {
      each(which, ([storage, count, directory, d, scale], at, weights) => {
        call(ctx, 'kmeans_assign', {
          storage,
          count,
          directory,
          d,
          scale,
          K: centres,
          rowBytes: padded(centres),
          w: ctx.buffer('w'),
          norms: at('norms'),
          weights,
          first,
          moved,
          near: at('near'),
          lower: at('lower'),
          nearest: at('nearest'),
          sums,
          work,
        });
      });
    },
  },
  *steps(ctx, rows, shape) {
    const { found } = yield* settle(ctx, shape, openCentres(ctx, rows, shape));
    ctx.arena.f64.set(found, ctx.buffer('results') / 8);
    ctx.share('best', 0, shape.clusters * shape.columns * 4);
    ctx.share('results', 0, 24 + shape.clusters * 8);
  },
});

type Ctx = ScheduleContext<LloydOptions, StepState<Call, void>>;
type Maps = {
  norms(ctx: never, rows: never, shuffles: boolean): void;
  count(ctx: never, rows: never): void;
  assign(ctx: never, rows: never, visit: Visit): void;
};
type Centres = ReturnType<typeof openCentres>;

/** The centres in memory, and operations on them. */
function openCentres(ctx: Ctx, rows: AllRows<Maps>, shape: Shape) {
  const { arena, kernels, options } = ctx;
  const { columns, clusters, cells } = shape;
  const [scales, means, first] = options.places;
  const centres = ctx.buffer('centres');
  const next = ctx.buffer('next');
  const counted = ctx.buffer('counted');
  const parts = Math.ceil(shape.rows / (options.batchSize || shape.rows));
  const copy = (from: number, to: number, count = clusters) =>
    arena.copy(to, from, count * columns * 4);
  /** Writes the means from `sums` to `next`; returns the inertia of the current centres. */
  const step = (sums: number) =>
    kernels.kmeans_step(clusters, columns, scales, means, centres, sums, next);

  function* assign(from: number, visit: Visit): Stepping<Call, void, number> {
    const bytes = padded(visit.centres);
    kernels.kmeans_weights(visit.centres, columns, bytes, scales, means, from, ctx.buffer('w'));
    ctx.share('w', 0, (columns + 1) * bytes);
    return yield* rows.map('assign', visit.first === undefined ? cells : 1, visit);
  }

  return {
    parts,
    /**
     * Computes the row norms for a new run. `shuffles`: also shuffles the rows, because each mini-batch of sorted
     * rows would contain only a few clusters.
     */
    measure: (shuffles: boolean) => rows.map('norms', 1, shuffles),
    *begin(random: PrngState): Stepping<Call, void, Run> {
      const prng = resumePrng(random);
      if (first > 0) copy(first, centres);
      else yield* drawSeeds(ctx, { ...shape, rows, prng, copy, assign });
      arena.wipe(counted, cells * 8);
      return { pass: 1, inertia: Infinity, fall: 1, random: prng.state() };
    },
    /** One pass over all rows. The new centres go to `next`; with mini-batches they are applied after each batch. */
    *improve(moved: number) {
      let [inertia, sums] = [0, 0];
      for (let part = 0; part < parts; part++) {
        sums = yield* assign(centres, { centres: clusters, moved, part, parts });
        inertia += step(sums);
        if (parts === 1) continue;
        kernels.f64_axpy(cells, 1, sums, counted);
        step(counted);
        copy(next, centres);
      }
      return { inertia, sums };
    },
    /** Recomputes the inertia after a mini-batch pass, because the centres moved during that pass. */
    *value() {
      const sums = yield* assign(centres, { centres: clusters });
      return { inertia: step(sums), sums };
    },
    /** Copies `next` to the centres. Returns the largest distance that a centre moved (Infinity for mini-batches). */
    move(): number {
      copy(next, centres);
      return parts === 1 ? arena.f32[next / 4 + clusters * columns]! : Infinity;
    },
    /** Stores the centres as the best so far; returns the number of rows of each cluster. */
    keep(sums: number): readonly number[] {
      copy(centres, ctx.buffer('best'));
      const rowsOf = (centre: number) => arena.f64[sums / 8 + (centre + 1) * (columns + 1)]!;
      return Array.from({ length: clusters }, (_, centre) => rowsOf(centre));
    },
  };
}

/** Runs all restarts, each until it converges. */
function* settle(
  ctx: Ctx,
  { columns, clusters, cells }: Shape,
  centres: Centres,
): Stepping<Call, void, State> {
  const { passes, tolerance, restarts, batchSize, places } = ctx.options;
  const random = ctx.prng.state();
  // Bounds from the previous pass skip most distance computations. A resumed run has no bounds and computes them all.
  let moved = Infinity;
  yield* centres.measure(batchSize > 0);
  return yield* walkPasses<LloydOptions, Call, void, State>(ctx, {
    *begin() {
      return { restart: 0, found: [Infinity], ...(yield* centres.begin(random)) };
    },
    *pass(state) {
      const { pass, inertia: before } = state;
      let done = yield* centres.improve(moved);
      const fall = Math.max(0, before - done.inertia) / Math.max(before, Number.MIN_VALUE);
      if (pass > 1) state.fall = fall;
      state.inertia = done.inertia;
      ctx.report({ pass, inertia: done.inertia });
      if (pass < passes && state.fall > tolerance && !ctx.ending) {
        moved = centres.move();
        state.pass += 1;
        return false;
      }
      if (centres.parts > 1) done = yield* centres.value();
      if (done.inertia < state.found[0]!) {
        state.found = [done.inertia, pass, state.fall, ...centres.keep(done.sums)];
      }
      state.restart += 1;
      if (state.restart >= restarts || places[2] > 0 || ctx.ending) return true;
      moved = Infinity;
      yield* centres.measure(false);
      Object.assign(state, yield* centres.begin(state.random));
      return false;
    },
    keeps() {
      const bytes = clusters * columns * 4;
      return { centres: bytes, best: bytes, counted: centres.parts > 1 ? cells * 8 : 0 };
    },
  });
}
