// Learns a distance from pairs of rows. One pass maps the rows by L, another computes the gradient. Between the two,
// the gradients of the pairs are added up for each row, without reading the rows' columns:
//
//   z = L s x        u_i = Σ_pairs ∂ of the pair's term by z_i        ∂ by L = Σ_i u_i (s x_i)ᵀ
//
// A worker computes u of its own rows, from the pairs that contain one of them. So a host needs z only of its halo (halo.ts).
// L-BFGS gives the steps. L is stored by columns, d × width f64.
import { sumBy } from '../../../base/lists.ts';
import { splitRange, type Range } from '../../../base/ranges.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { walkPasses } from '../../../engine/program/passes.ts';
import type { Setup } from '../../../engine/program/program.ts';
import {
  appendPair,
  findDescentDirection,
  viewPairs,
  type LbfgsHistory,
} from '../../core/optimizers/lbfgs.ts';
import { hostOfWorker, listHostBounds, rangeItems } from '../../core/parallel/phases.ts';
import { exchangeFromLeader, onLeader, runInStages } from '../../core/parallel/stages.ts';
import { callKernel, f32, f64, i32, viewRecord } from '../../core/solver/buffers.ts';
import { defineState, Solver, type TaskSteps, type TaskCall } from '../../core/solver/solver.ts';
import { axpy, clear, copy } from '../../core/solver/vectors.ts';
import {
  forEachRowBlock,
  factorBuffers,
  factorExtents,
  packFactor,
  productBytes,
  paddedWidth,
} from '../products.ts';
import { createHalo } from './halo.ts';

/** `count` lists of i32 row indices: a row, then `choices` candidates. The row is paired with its nearest candidate. */
export type Pairs = { readonly at: number; readonly count: number; readonly choices: number };

export type DmlOptions = {
  readonly nComponents: number;
  readonly lambda: number;
  readonly margin: number;
  readonly near: Pairs;
  readonly far: Pairs;
  /** Addresses. `scales`: s, d f32. `axes`: the map for choosing pairs; `initialMap`: the initial L; both rank × d f32. */
  readonly scales: number;
  readonly axes: number;
  readonly initialMap: number;
  /** True if the initial L already has the right scale, as in a warm start. */
  readonly isScaled: boolean;
  /** Address of p, d f32, if the solver's variables are L / p, column by column. */
  readonly preconditioner?: number;
  readonly maxIter: number;
  readonly tol: number;
};

type State = LbfgsHistory & { value: number; pass: number; fall: number };

function computeShape({ data, options: { nComponents, near, far } }: Setup<DmlOptions>) {
  const { columns: d, storage } = data as Samples;
  const width = paddedWidth(nComponents);
  return { d, nComponents, width, near, far, data: { storage, columns: d } };
}

/** Number of previous steps that L-BFGS uses. */
const historySize = 8;

const solver = new Solver({
  name: 'dml',
  shape: computeShape,
  gathersRows: true,
  perRow: ({ width }) => ({ z: f32(width), u: f32(width), losses: f64(1) }),
  buffers: ({ d, nComponents, width, data }) => ({
    ...factorBuffers(data, width),
    sums: f64(d * width),
    origin: f32(d + 4),
    columnFactors: f64(d),
    factors: f64(d),
    inverses: f32(d),
    vectors: f64((5 + 2 * historySize) * d * width),
    matrix: f32(nComponents * d),
    results: f64(3),
  }),
  local: ({ near, far }) => ({ near: i32(2 * near.count), far: i32(2 * far.count) }),
  constants: ['origin'],
  workBytes: ({ data, width }) => productBytes(data, width),
  hasReplicableDriver: () => true,
});
type Driver = typeof solver.Driver;
type Worker = typeof solver.Worker;

/** The optimizer's vectors, in the order in which checkpoints store them. */
function viewVectors({ buffers: { vectors }, shape: { d, width } }: Driver) {
  const view = (index: number): Float64Array => viewRecord(vectors, index, d * width);
  const pairs = viewPairs(vectors.subarray(5 * d * width), historySize, d * width);
  return {
    point: view(0),
    gradient: view(1),
    direction: view(2),
    start: view(3),
    startGradient: view(4),
    pairs,
  };
}

/** The items of some partitions, if `count` items are split into all. */
const findShare = ({ partitions }: Worker, count: number, { first, last }: Range): Range => ({
  first: splitRange(count, partitions, first).first,
  last: splitRange(count, partitions, last).first,
});

/** Gives every host all of an array, which has `count` items and is split like the partitions. */
function gatherShares(ctx: Worker, { byteOffset, byteLength }: ArrayBufferView, count: number) {
  const shards = listHostBounds(ctx, count).map((item) => item * (byteLength / count));
  ctx.allGather({ at: byteOffset, shards });
}

/** Pairs the first row of each list with its nearest candidate. It needs z of all rows. */
function selectPairs(ctx: Worker, partitions: Range): void {
  for (const name of ['near', 'far'] as const) {
    const [{ count, choices, at }, pairs] = [ctx.shape[name], ctx.buffers[name]];
    const { first, last } = findShare(ctx, count, partitions);
    const lists = at + 4 * (1 + choices) * first;
    const addresses = [lists, ctx.buffers.z.byteOffset, pairs.byteOffset + 8 * first] as const;
    ctx.kernels.pairs_nearest(last - first, choices, ctx.shape.width, ...addresses);
    gatherShares(ctx, pairs, count);
  }
}

/** Lists with one candidate are pairs already. */
function viewRowPairs(
  { arena, shape, buffers }: Driver | Worker,
  name: 'near' | 'far',
): Int32Array {
  const { at, count, choices } = shape[name];
  return choices === 1 ? arena.i32.subarray(at / 4, at / 4 + 2 * count) : buffers[name];
}

/** Adds the terms of some pairs to `losses`, and their gradients to u, for a range of rows. Returns the sum of the terms. */
function pullPairs(
  ctx: Driver | Worker,
  name: 'near' | 'far',
  terms: Range & Readonly<Record<'lambda' | 'margin', number>>,
): number {
  const { z: Z, u: U, losses } = ctx.buffers;
  const pairs = viewRowPairs(ctx, name);
  const {
    width,
    [name]: { count },
  } = ctx.shape;
  const weight = terms.lambda / count;
  return callKernel(ctx, 'pairs_pull', { count, width, pairs, weight, Z, U, losses }, terms);
}

/** Computes u of a worker's rows. Returns the objective of each partition, whose sum does not depend on the workers. */
function computeRowGradients(ctx: Worker, partitions: Range): readonly number[] {
  const { u, losses } = ctx.buffers;
  const { width } = ctx.shape;
  const { lambda, margin } = ctx.options;
  const rows = findShare(ctx, ctx.data.rows, partitions);
  clear(ctx, u.subarray(rows.first * width, rows.last * width));
  clear(ctx, losses.subarray(rows.first, rows.last));
  pullPairs(ctx, 'near', { ...rows, lambda: 1, margin: 0 });
  pullPairs(ctx, 'far', { ...rows, lambda, margin });
  return rangeItems(partitions).map((index) => {
    const { first, last } = ctx.partition(index);
    return ctx.kernels.f64_sum(last - first, losses.byteOffset + 8 * first);
  });
}

const getHalo = defineState((ctx: Worker) => {
  const pairs = [viewRowPairs(ctx, 'near'), viewRowPairs(ctx, 'far')];
  const [rank, bounds] = [hostOfWorker(ctx, ctx.worker), listHostBounds(ctx, ctx.data.rows)];
  const rowBytes = 4 * ctx.shape.width;
  return createHalo(ctx, { rank, bounds, pairs, table: ctx.buffers.z.byteOffset, rowBytes });
});

/** What follows once a host has z of its own rows. `all`: every host gets z of all rows; `pairs`: and selects the pairs. */
type Purpose = 'all' | 'pairs' | 'gradient';

const embedRows = solver.workerTask(
  'embed',
  { reads: ['V', 'panels', 'origin'], extents: ({ data, width }) => factorExtents(data, width) },
  (ctx, partitions, purpose: Purpose) => {
    const { buffers } = ctx;
    const { width } = ctx.shape;
    const origin = buffers.origin.byteOffset;
    const workspace = { width, work: ctx.work.byteOffset, origin, sums: 0 };
    const embed = () => {
      for (const index of rangeItems(partitions)) {
        ctx.partition(index).scan((chunk) =>
          forEachRowBlock(ctx, chunk, workspace, ({ first, count, z, multiply }) => {
            multiply(buffers);
            ctx.arena.copy(chunk.z + first * width * 4, z, count * width * 4);
          }),
        );
      }
      if (purpose !== 'gradient') gatherShares(ctx, buffers.z, ctx.data.rows);
    };
    const exchangeHalo = [
      () => exchangeFromLeader(ctx, () => getHalo(ctx).pack()),
      onLeader(ctx, () => getHalo(ctx).unpack()),
    ];
    const stages = {
      all: [],
      pairs: [() => selectPairs(ctx, partitions)],
      gradient: [
        ...(ctx.hosts.length > 1 ? exchangeHalo : []),
        () => computeRowGradients(ctx, partitions),
      ],
    };
    return runInStages(ctx, [embed, ...stages[purpose]]) as readonly number[];
  },
);

const sumGradient = solver.task(
  'gradient',
  { reads: ['origin'], sums: 'sums', sparse: true },
  (ctx, { scan, term }) => {
    const { width } = ctx.shape;
    const origin = ctx.buffers.origin.byteOffset;
    const workspace = { width, work: ctx.work.byteOffset, origin, sums: term.byteOffset };
    scan((chunk) =>
      forEachRowBlock(ctx, chunk, workspace, ({ first, addTransposedProduct }) =>
        addTransposedProduct(chunk.u + first * width * 4),
      ),
    );
  },
);

export const dmlProgram = solver.program(['matrix', 'results'], function* (ctx) {
  const { options, buffers } = ctx;
  const vectors = viewVectors(ctx);
  const { point, gradient, direction, start, startGradient } = vectors;
  const map = createLinearMap(ctx, vectors);
  // If all pairs are separable, the objective tends to 0 and the relative improvement never gets small. So the
  // improvement is divided by at least this floor: `tolerance` times the objective at L = 0.
  const objectiveFloor = Math.max(options.tol * options.lambda * options.margin, Number.MIN_VALUE);
  const selectsPairs = options.near.choices > 1 || options.far.choices > 1;
  if (selectsPairs) {
    map.setMatrix(options.axes);
    yield* map.projectRows('pairs');
  }

  /** Backtracking line search from `start` along `direction`. Returns the objective at the last point tried. */
  function* lineSearch(state: State, slope: number) {
    let objective = Infinity;
    for (let stepSize = 1; state.pass < options.maxIter; stepSize /= 2) {
      copy(ctx, start, point);
      axpy(ctx, stepSize, direction, point);
      objective = yield* map.evaluate();
      state.pass += 1;
      if (objective <= state.value + 1e-4 * stepSize * slope || stepSize < 1e-8) break;
    }
    return objective;
  }

  const { value, pass, fall } = yield* walkPasses<DmlOptions, TaskCall, unknown, State>(ctx, {
    *begin() {
      const isProjected = selectsPairs && options.initialMap === options.axes;
      if (!isProjected) map.setMatrix(options.initialMap);
      if (!options.isScaled && !isProjected) yield* map.projectRows('all');
      if (!options.isScaled) map.scaleToMargin();
      return { value: yield* map.evaluate(), pass: 1, fall: 1, next: 0, steps: [] };
    },
    *pass(state) {
      if (state.pass >= options.maxIter || state.fall <= options.tol || ctx.ending) {
        return true;
      }
      const slope = findDescentDirection(ctx, vectors, state);
      copy(ctx, point, start);
      copy(ctx, gradient, startGradient);
      const objective = yield* lineSearch(state, slope);
      if (!(objective < state.value)) {
        copy(ctx, start, point);
        state.fall = 0;
        return true;
      }
      recordStep(ctx, vectors, state);
      state.fall = (state.value - objective) / Math.max(state.value, objectiveFloor);
      state.value = objective;
      ctx.report({ iteration: state.pass, objective });
      return false;
    },
    checkpoint: () => ({ vectors: buffers.vectors.byteLength }),
  });
  map.writeMatrix();
  buffers.results.set([value, pass, fall]);
});

type Vectors = ReturnType<typeof viewVectors>;

/** Stores the step from `start` to `point` for later directions. */
function recordStep(ctx: Driver, vectors: Vectors, history: LbfgsHistory): void {
  const { s, y } = appendPair(vectors, history);
  copy(ctx, vectors.point, s);
  axpy(ctx, -1, vectors.start, s);
  copy(ctx, vectors.gradient, y);
  axpy(ctx, -1, vectors.startGradient, y);
}

/** The map L at `point`, and operations on L and the pairs. */
function createLinearMap(ctx: Driver, { point, gradient }: Vectors) {
  const { arena, kernels, options, buffers } = ctx;
  const { d, nComponents, width } = ctx.shape;
  const { margin, scales, preconditioner } = options;
  const V = buffers.V.byteOffset;
  const columnFactors = buffers.columnFactors.byteOffset;
  clear(ctx, buffers.origin);
  for (let j = 0; j < d; j++) {
    const p = preconditioner === undefined ? 1 : arena.f32[preconditioner / 4 + j]!;
    buffers.factors[j] = p;
    buffers.inverses[j] = 1 / p;
    buffers.columnFactors[j] = p * arena.f32[scales / 4 + j]!;
  }

  /** Computes z of all rows. */
  function* projectRows(purpose: Purpose) {
    kernels.basis_floats(d, width, columnFactors, width * 8, point.byteOffset, V);
    packFactor(ctx, width);
    return yield* embedRows(ctx, purpose);
  }
  return {
    projectRows,
    /** Computes the objective of L and its gradient. */
    *evaluate(): TaskSteps<number> {
      const value = sumBy((yield* projectRows('gradient')).flat());
      yield* sumGradient(ctx);
      const sums = buffers.sums.byteOffset;
      kernels.basis_scale(d, width, columnFactors, width * 8, sums, width * 8, gradient.byteOffset);
      return value;
    },
    /** Sets L to a map of rank × d f32. */
    setMatrix(L: number): void {
      kernels.factor_columns(nComponents, d, buffers.inverses.byteOffset, L, width, V);
      point.set(buffers.V);
    },
    writeMatrix(): void {
      kernels.basis_floats(d, width, buffers.factors.byteOffset, width * 8, point.byteOffset, V);
      kernels.factor_rows(nComponents, d, width, V, buffers.matrix.byteOffset);
    },
    /** Scales L so that the mean squared distance of dissimilar pairs equals the margin. It needs z of all rows. */
    scaleToMargin(): void {
      const terms = { first: 0, last: ctx.data.rows, lambda: 1, margin: 0 };
      const meanDistance = pullPairs(ctx, 'far', terms);
      if (meanDistance > 0) axpy(ctx, Math.sqrt(margin / meanDistance) - 1, point, point);
    },
  };
}
