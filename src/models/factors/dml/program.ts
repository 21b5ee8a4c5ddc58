// Learns a distance from pairs of rows. One pass maps the rows by L, another computes the gradient. Between the two,
// the gradients of the pairs are added up for each row, without reading the rows' columns:
//
//   z = L s x        u_i = Σ_pairs ∂ of the pair's term by z_i        ∂ by L = Σ_i u_i (s x_i)ᵀ
//
// L-BFGS gives the steps (lbfgs.ts). L is stored by columns, d × width f64.
import { splitRange } from '../../../base/ranges.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { ScheduleContext, Setup } from '../../../engine/program/program.ts';
import type { StepState } from '../../../engine/program/steps.ts';
import { walkPasses } from '../../../engine/program/passes.ts';
import { mapRows, type AllRows, type MapCall } from '../../core/parallel/map-rows.ts';
import { hostParts, type ScheduleSteps } from '../../core/parallel/phases.ts';
import {
  forEachRowBlock,
  factorBytes,
  packFactor,
  productBytes,
  paddedWidth,
} from '../products.ts';
import {
  findDescentDirection,
  createLbfgsVectors,
  recordStep,
  lbfgsBytes,
  type LbfgsHistory,
} from './lbfgs.ts';

/** `count` lists of i32 row indices: a row, then `choices` candidates. The row is paired with its nearest candidate. */
export type Pairs = { readonly at: number; readonly count: number; readonly choices: number };

export type DmlOptions = {
  readonly rank: number;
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
  readonly passes: number;
  readonly tolerance: number;
};

type State = LbfgsHistory & { value: number; pass: number; fall: number };

function computeShape({ data, options: { rank, near, far } }: Setup<DmlOptions>) {
  const { columns: d, rows: n, storage } = data as Samples;
  const width = paddedWidth(rank);
  return { d, n, rank, width, near, far, data: { storage, columns: d } };
}
type Shape = ReturnType<typeof computeShape>;

export const dmlProgram = mapRows({
  name: 'dml',
  shape: computeShape,
  perRow: ({ width }) => ({ z: width * 4, u: width * 4 }),
  buffers: ({ d, rank, width, near, far, data }) => ({
    ...factorBytes(data, width),
    origin: (d + 4) * 4,
    by: d * 8,
    factors: d * 8,
    inverses: d * 4,
    vectors: lbfgsBytes(d * width),
    matrix: rank * d * 4,
    results: 24,
    near: near.count * 8,
    far: far.count * 8,
  }),
  sums: ({ d, width }) => d * width,
  work: ({ data, width }) => productBytes(data, width),
  maps: {
    place(ctx, { each, work }) {
      const { width } = ctx.shape;
      const factor = { V: ctx.buffer('V'), panels: ctx.buffer('panels') };
      const blockOptions = { width, work, origin: ctx.buffer('origin'), sums: 0 };
      each({}, (rows, at) => {
        forEachRowBlock(ctx, rows, blockOptions, ({ first, count, z, multiply }) => {
          multiply(factor);
          const to = at('z') + first * width * 4;
          ctx.arena.copy(to, z, count * width * 4);
        });
        ctx.share('z', at('z') - ctx.buffer('z'), rows[1] * width * 4);
      });
    },
    turn(ctx, { each, sums, work }) {
      const { width } = ctx.shape;
      const blockOptions = { width, work, origin: ctx.buffer('origin'), sums };
      each({}, (rows, at) => {
        forEachRowBlock(ctx, rows, blockOptions, ({ first, addTransposedProduct }) =>
          addTransposedProduct(at('u') + first * width * 4),
        );
      });
    },
  },
  *steps(ctx, rows, shape) {
    const { arena, kernels, options } = ctx;
    const { d, rank, width } = shape;
    const map = createLinearMap(ctx, rows, shape);
    // If all pairs are separable, the objective tends to 0 and the relative improvement never gets small. So the
    // improvement is divided by at least this floor: `tolerance` times the objective at L = 0.
    const objectiveFloor = Math.max(
      options.tolerance * options.lambda * options.margin,
      Number.MIN_VALUE,
    );
    const { point, before, gradient, direction, start, add, copy } = map.vectors;
    map.setMatrix(options.axes);
    yield* map.place();
    map.selectPairs(options.near, 'near');
    map.selectPairs(options.far, 'far');

    /** Backtracking line search from `start` along `direction`. Returns the objective at the last point tried. */
    function* lineSearch(state: State, slope: number) {
      let objective = Infinity;
      for (let stepSize = 1; state.pass < options.passes; stepSize /= 2) {
        copy(start, point);
        add(stepSize, direction, point);
        objective = yield* map.evaluate();
        state.pass += 1;
        if (objective <= state.value + 1e-4 * stepSize * slope || stepSize < 1e-8) break;
      }
      return objective;
    }

    const { value, pass, fall } = yield* walkPasses<DmlOptions, MapCall, void, State>(ctx, {
      *begin() {
        if (options.initialMap !== options.axes) map.setMatrix(options.initialMap);
        if (!options.isScaled && options.initialMap !== options.axes) yield* map.place();
        if (!options.isScaled) map.scaleToMargin();
        return { value: yield* map.evaluate(), pass: 1, fall: 1, next: 0, steps: [] };
      },
      *pass(state) {
        if (state.pass >= options.passes || state.fall <= options.tolerance || ctx.ending) {
          return true;
        }
        const slope = findDescentDirection(map.vectors, state);
        copy(point, start);
        copy(gradient, before);
        const objective = yield* lineSearch(state, slope);
        if (!(objective < state.value)) {
          copy(start, point);
          state.fall = 0;
          return true;
        }
        recordStep(map.vectors, state);
        state.fall = (state.value - objective) / Math.max(state.value, objectiveFloor);
        state.value = objective;
        ctx.report({ pass: state.pass, objective });
        return false;
      },
      keeps: () => ({ vectors: lbfgsBytes(d * width) }),
    });
    const [V, factors] = [ctx.buffer('V'), ctx.buffer('factors')];
    kernels.basis_floats(d, width, factors, width * 8, point, V);
    kernels.factor_rows(rank, d, width, V, ctx.buffer('matrix'));
    arena.f64.set([value, pass, fall], ctx.buffer('results') / 8);
    ctx.share('matrix', 0, rank * d * 4);
    ctx.share('results', 0, 24);
  },
});

type Ctx = ScheduleContext<DmlOptions, StepState<MapCall, void>>;
type Maps = Readonly<Record<'place' | 'turn', (ctx: never, rows: never) => void>>;

/** Sends each host u of its own rows. */
function scatterRowGradients(ctx: Ctx, rows: number, rowBytes: number): void {
  const offset = (partition: number) =>
    splitRange(rows, ctx.partitions, partition).first * rowBytes;
  for (const [host, { first: worker }] of ctx.hosts.entries()) {
    const { first, last } = hostParts(ctx, ctx.partitions, host);
    ctx.share('u', offset(first), offset(last) - offset(first), worker);
  }
}

/** The map L at `vectors.point`, and operations on L and the pairs. */
function createLinearMap(ctx: Ctx, rows: AllRows<Maps>, { d, n, rank, width, data }: Shape) {
  const { arena, kernels, options } = ctx;
  const { f32, f64 } = arena;
  const { lambda, margin, scales, preconditioner } = options;
  const [near, far] = [ctx.buffer('near'), ctx.buffer('far')];
  const [nearCount, farCount] = [options.near.count, options.far.count];
  const [V, panels, origin] = [ctx.buffer('V'), ctx.buffer('panels'), ctx.buffer('origin')];
  const [Z, U] = [ctx.buffer('z'), ctx.buffer('u')];
  const [columnFactors, factors, inverses] = [
    ctx.buffer('by'),
    ctx.buffer('factors'),
    ctx.buffer('inverses'),
  ];
  f32.fill(0, origin / 4, origin / 4 + d + 4);
  ctx.share('origin', 0, (d + 4) * 4);
  for (let j = 0; j < d; j++) {
    const p = preconditioner === undefined ? 1 : f32[preconditioner / 4 + j]!;
    f64[factors / 8 + j] = p;
    f32[inverses / 4 + j] = 1 / p;
    f64[columnFactors / 8 + j] = p * f32[scales / 4 + j]!;
  }
  const vectors = createLbfgsVectors(ctx, ctx.buffer('vectors'), d * width);
  const { point, gradient, add } = vectors;

  /** Computes z of all rows. */
  function* projectRows(): ScheduleSteps<MapCall, void, void> {
    kernels.basis_floats(d, width, columnFactors, width * 8, point, V);
    const packed = packFactor(ctx, data, { V, panels, width });
    rows.broadcast(packed, factorBytes(data, width)[packed]);
    yield* rows.map('place', 0);
    arena.wipe(U, n * width * 4);
  }
  return {
    vectors,
    place: projectRows,
    /** Computes the objective of L and its gradient. */
    *evaluate(): ScheduleSteps<MapCall, void, number> {
      yield* projectRows();
      const value =
        kernels.pairs_pull(nearCount, width, near, 1 / nearCount, 0, Z, U) +
        kernels.pairs_pull(farCount, width, far, lambda / farCount, margin, Z, U);
      scatterRowGradients(ctx, n, width * 4);
      const sums = yield* rows.map('turn', d * width);
      kernels.basis_scale(d, width, columnFactors, width * 8, sums, width * 8, gradient);
      return value;
    },
    /** Sets L to a map of rank × d f32. */
    setMatrix(L: number): void {
      kernels.factor_columns(rank, d, inverses, L, width, V);
      for (let i = 0; i < d * width; i++) f64[point / 8 + i] = f32[V / 4 + i]!;
    },
    /** Pairs the first row of each list with its nearest candidate. */
    selectPairs({ count, choices, at }: Pairs, to: 'near' | 'far'): void {
      kernels.pairs_nearest(count, choices, width, at, Z, ctx.buffer(to));
    },
    /** Scales L so that the mean squared distance of dissimilar pairs equals the margin. */
    scaleToMargin(): void {
      const meanDistance = kernels.pairs_pull(farCount, width, far, 1 / farCount, 0, Z, U);
      if (meanDistance > 0) add(Math.sqrt(margin / meanDistance) - 1, point, point);
    },
  };
}
