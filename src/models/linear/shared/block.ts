// Solves a block's subproblem (assembly/linear/block.ts) to a tolerance:
//
//   min_u  g'(u − u₀) + ½ (u − u₀)' (G + diag λ₂) (u − u₀) + Σ_j λ₁_j |u_j|
//
//   active variables (u ≠ 0, or violating) ─▶ their part of G, gathered
//     sweeps of coordinate descent ⇄ conjugate gradients on the free ones, until they are optimal
//   ─▶ gradients of the whole block ─▶ new violations: again
//
// Correlated variables are solved together here; updating them one by one would take many steps. The
// price is a matrix that is quadratic in the block's size.
//
// The caller owns the memory: g and u are read and written, and `work` must have `blockBytes` bytes.
import type { Context } from '../../../engine/program/program.ts';
import { align } from '../../../engine/memory/address.ts';
import { callKernel, bindKernel } from '../../core/solver/buffers.ts';

type KernelContext = Pick<Context<unknown>, 'kernels' | 'poll'>;

/** Byte offsets of a block: G f32 with rows of `stride` (a multiple of 4), the others f64. */
export type Block = {
  readonly count: number;
  readonly stride: number;
  readonly G: number;
  readonly l1: number;
  readonly l2: number;
  readonly g: number;
  readonly u: number;
  /** Per-variable scale in which violations are measured; 1 if absent. */
  readonly units?: number;
  /** Constrains u ≥ 0. */
  readonly nonNegative?: boolean | undefined;
  /** A decrease that the true objective cannot reach. No limit if absent. */
  readonly maxDecrease?: number;
  readonly work: number;
};

export type BlockResult = {
  /** The largest remaining violation of optimality, scaled by `units`, according to the quadratic model. */
  readonly violation: number;
  /** Work done: (sweeps + conjugate-gradient steps) × active variables. */
  readonly updates: number;
  /**
   * The objective fell by more than `maxDecrease`, so the block's g and u are useless. Rounding to f32 can give a
   * singular G negative eigenvalues, and then the subproblem has no minimum.
   */
  readonly diverged: boolean;
};

/** Limits on the active-set rounds, and on the sweeps and conjugate-gradient steps within a round. */
const maxRounds = 20;
const maxCycles = 150;
const sweepsPerCycle = 4;
const cgSteps = { first: 8, max: 256 } as const;

const padded = (count: number) => align(count, 4);

/** Size of `work` for a block of up to `count` variables. */
export function blockBytes(count: number): number {
  const size = padded(count);
  return size * size * 4 + 12 * size * 8 + 64;
}

/** Addresses in `work`: the active part of G, its vectors, the list of active variables. */
function layOutWorkspace({ work, count }: Block) {
  const size = padded(count);
  const vector = (index: number) => work + size * size * 4 + index * size * 8;
  return {
    G: work,
    l1: vector(0),
    l2: vector(1),
    g: vector(2),
    u: vector(3),
    before: vector(4),
    direction: vector(5),
    vectors: vector(6),
    list: vector(10),
    units: vector(11),
  };
}

/** Solves until no violation is above `tolerance`, or a limit is reached. */
export function solveBlock(ctx: KernelContext, block: Block, tol: number): BlockResult {
  const { kernels } = ctx;
  const { count, stride, G, l1, l2, g, u, units = 0 } = block;
  const nonNegative = Number(block.nonNegative ?? false);
  const workspace = layOutWorkspace(block);
  let updates = 0;
  let { maxDecrease = Infinity } = block;
  let stalledAt = Infinity;
  for (let round = 0; round < maxRounds; round++) {
    const violation = kernels.block_violation(count, nonNegative, g, u, l1, units);
    // A full round without progress: the tolerance lies below the precision of G. The caller has exact gradients.
    if (violation <= tol || violation >= stalledAt) return { violation, updates, diverged: false };
    ctx.poll();
    const active = kernels.block_active(count, nonNegative, g, u, l1, workspace.list);
    const width = padded(active);
    kernels.block_gather(active, workspace.list, stride, G, width, workspace.G);
    for (const [from, to] of [
      [l1, workspace.l1],
      [l2, workspace.l2],
      [g, workspace.g],
      [u, workspace.u],
      [u, workspace.before],
      [units, workspace.units],
    ] as const) {
      if (from !== 0) kernels.f64_gather(active, workspace.list, from, to);
    }
    const part = { count: active, stride: width, nonNegative, gBefore: g, maxDecrease };
    const solved = solveActive(
      ctx,
      { ...workspace, ...part, ...(units === 0 && { units }) },
      tol / 2,
    );
    updates += solved.updates;
    maxDecrease -= solved.decrease;
    if (!(maxDecrease >= 0)) return { violation, updates, diverged: true };
    kernels.f64_scatter(active, workspace.list, workspace.u, u);
    kernels.f64_subtract(active, workspace.before, workspace.u);
    const { list, u: d } = workspace;
    callKernel(ctx, 'block_apply', { n: count, count: active, list, stride, G, l2, d, g });
    stalledAt = solved.stalled ? violation : Infinity;
  }
  const violation = kernels.block_violation(count, nonNegative, g, u, l1, units);
  return { violation, updates, diverged: false };
}

type ActiveBlock = ReturnType<typeof layOutWorkspace> & {
  readonly count: number;
  readonly stride: number;
  readonly nonNegative: number;
  /** The gradient of the whole block, which stays as it was until the active variables are solved. */
  readonly gBefore: number;
  readonly maxDecrease: number;
};

/** Solves the block for its active variables alone. */
function solveActive(ctx: KernelContext, active: ActiveBlock, tol: number) {
  const { kernels } = ctx;
  const { count, stride, nonNegative, G, l1, l2, g, u, units, direction, vectors } = active;
  let updates = 0;
  let limit: number = cgSteps.first;
  const sweepOnce = bindKernel(ctx, 'block_sweep', { fixed: active, varying: [] });
  const { list, gBefore, before } = active;
  const computeDecrease = () => kernels.block_decrease(count, list, gBefore, before, l1, g, u);
  let cycle = 0;
  for (; cycle < maxCycles && computeDecrease() <= active.maxDecrease; cycle++) {
    ctx.poll();
    for (let sweep = 0; sweep < sweepsPerCycle; sweep++) {
      updates += count;
      if (sweepOnce() <= tol) break;
    }
    if (kernels.block_violation(count, nonNegative, g, u, l1, units) <= tol) break;
    const matrix = { G, l1, l2, g, u, d: direction, work: vectors };
    updates +=
      count *
      callKernel(ctx, 'block_newton', { ...matrix, count, stride, steps: limit, share: 1e-3 });
    // If many signs change, the set of nonzero variables has not settled yet, so a few steps are enough.
    const moved = callKernel(ctx, 'block_line', { ...matrix, count, stride });
    limit = moved === 1 ? Math.min(2 * limit, cgSteps.max) : cgSteps.first;
    if (kernels.block_violation(count, nonNegative, g, u, l1, units) <= tol) break;
  }
  return { updates, decrease: computeDecrease(), stalled: cycle === maxCycles };
}
