// Time limit of the dual ascent on few columns. It ends when it has taken as long as a solve by the Gram matrix would.
import { cell, getShape, sumCell, type Scheduler } from './layout.ts';
import { countPasses, type Problem } from './problem.ts';

/** Measured cost model: the number of interior-point steps, and ns per row, per entry and per product of entries. */
const costs = {
  steps: 17,
  row: 30,
  /** Additional cost of a row in each of the three phases of a step. */
  rowOverhead: 70,
  sparse: { entry: 4, product: 1 },
  dense: { entry: 0.8, product: 0.4 },
} as const;

/**
 * With many columns, Newton's method takes over after the work of this many full passes. If the classes are separable,
 * the lists shrink and the ascent ends sooner; otherwise it would run for a long time.
 */
const maxFullPasses = 100;

/** The ascent's budget per problem: the estimated time of the interior point method, converted to row visits. */
export function estimateAscentBudget(ctx: Scheduler): number {
  const { n, length, entries, data, K, cells, together, products } = getShape(ctx);
  if (products) return maxFullPasses * n;
  const { entry, product } = costs[data.storage === 'csr' ? 'sparse' : 'dense'];
  const visit = costs.row + cells * entries * entry;
  const pairs = together ? (K * (K + 1)) / 2 : 1;
  const system = n * ((pairs * entries ** 2 * product) / 2 + 3 * (visit + costs.rowOverhead));
  const step = system + (length ** 3 * costs.dense.product) / 6;
  return (costs.steps * step) / visit;
}

/** Passes reserved for the interior point method and the ascent after it, but never more than half of all. */
const reservedPasses = 100;

/** Passes of the ascent before the interior point method begins. */
export function maxAscentPasses(ctx: Scheduler): number {
  const { passes } = ctx.options;
  return getShape(ctx).products ? passes : Math.max(Math.ceil(passes / 2), passes - reservedPasses);
}

/** True if the ascent has used up its time, or its passes. */
export function isAscentBudgetSpent(ctx: Scheduler, live: readonly Problem[]): boolean {
  const visits = live.reduce((sum, { number }) => sum + sumCell(ctx, number, cell.visits), 0);
  const isOutOfPasses = live.some((problem) => countPasses(ctx, problem) >= maxAscentPasses(ctx));
  return isOutOfPasses || visits >= live.length * estimateAscentBudget(ctx);
}
