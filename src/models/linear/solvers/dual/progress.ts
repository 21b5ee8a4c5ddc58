// Decides when the dual ascent gives up, and when it measures out of turn. Work and budgets are in full passes over the rows. Pure.
import { maxBy, minBy } from '../../../../base/lists.ts';

/** The estimated gap after some work. */
export type Sample = { readonly work: number; readonly gap: number };

/**
 * True if the data alone shows that the ascent would exceed its budget. `condition`: the mean φ″ ‖x‖² / nλ. With many
 * rows for each weight, most directions of the dual leave the weights unchanged, and each e-fold reduction of the
 * error along them takes about that many passes. A usual tolerance needs at least three.
 */
export const isHopeless = (
  { condition, rowsPerWeight }: Readonly<Record<'condition' | 'rowsPerWeight', number>>,
  budget: number,
): boolean => rowsPerWeight > 4 && 3 * condition > budget;

/** Spent before any projection. A loss with a kink also gets a share of the budget: shrinking takes a while to pay. */
const trial = { samples: 4, budgetShare: 1 / 16 } as const;

/** The easy directions converge first, so the rate declines. With a kink, shrinking makes up for that. */
const slowdown = 0.6;

/** True if the gap, falling as in the later half of `history`, needs more than `budget` to reach `target`. */
export function exceedsBudget(
  history: readonly Sample[],
  {
    target,
    budget,
    isSmooth,
  }: { readonly target: number; readonly budget: number; readonly isSmooth: boolean },
): boolean {
  const last = history.at(-1)!;
  if (history.length < trial.samples || budget === Infinity) return false;
  if (!isSmooth && last.work < trial.budgetShare * budget) return false;
  // Projections can stay too hopeful for ever if the convergence is sublinear.
  if (last.work > 2 * budget) return true;
  const recent = history.slice((history.length >> 1) - 1);
  // The estimate jumps when shrunk rows return, so the fall is taken between its extremes.
  const highest = maxBy(recent.slice(0, recent.length >> 1), ({ gap }) => gap);
  const lowest = minBy(recent.slice(recent.length >> 1), ({ gap }) => gap);
  const rate = Math.log(highest / lowest) / (last.work - recent[0]!.work);
  return Math.log(lowest / target) > Math.max(0, rate) * (isSmooth ? slowdown : 1) * budget;
}

/**
 * True if a loss with a kink is due for a measurement, which costs one pass. Shrinking makes its passes so short that
 * hundreds could go by while a row that was shrunk by mistake waits, or after the true gap has met the tolerance.
 */
export const isOverdue = (work: number, measuredAt: number): boolean =>
  work - measuredAt >= Math.max(3, measuredAt / 10);
