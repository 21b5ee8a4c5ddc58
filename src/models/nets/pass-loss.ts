// A table with the evaluation loss of each pass; all worker groups add to it. Losses are fixed-point integers (1 = 2²⁰ units),
// so sums are the same in any order. Each pass has a table row: { units div 2²⁰, units mod 2²⁰, evaluated rows }.
import type { TableSpec } from '../../engine/program/program.ts';
import { hasLostPatience, improves, type Plateau } from '../core/holdout/early-stopping.ts';

export const lossTable = 'scores';
const unit = 2 ** 20;

export const lossTableSpec = (passes: number): TableSpec => {
  return { name: lossTable, rows: passes, columns: 3, type: 'i32' };
};

/** Converts a loss to units. NaN counts as a very large loss. */
export const toLossUnits = (loss: number): number =>
  Number.isFinite(loss) ? Math.min(Math.round(loss * unit), 2 ** 45) : 2 ** 45;

/** Beyond this, rows are counted in groups, so that an i32 still holds the total of a mean loss of 128. */
const maxCountedRows = 2 ** 24;

/** The increment of the table for `rows` out of `totalRows` rows. A diverged loss is clamped, so the total fits an i32. */
export const lossRow = (units: number, rows: number, totalRows: number): readonly number[] => {
  const counted = Math.ceil(rows / Math.ceil(totalRows / maxCountedRows));
  const scaled = Math.round(units * (counted / rows));
  const whole = Math.floor(scaled / unit);
  const limit = Math.floor(((2 ** 31 - 1) * rows) / totalRows);
  return [Math.min(whole, limit), scaled - whole * unit, counted];
};

type ReadRow = (pass: number) => ArrayLike<number>;

/** Mean loss of a pass; NaN if the pass was not evaluated. */
export function meanLoss(read: ReadRow, pass: number): number {
  const [whole = 0, units = 0, rows = 0] = Array.from(read(pass));
  return (whole + units / unit) / rows;
}

/**
 * The pass with the smallest loss among the first `passes`; the earliest if several are equal. With `evalMetric` it is the
 * latest: a metric such as accuracy often stays the same while the probabilities still improve.
 */
export function findBestPass(
  read: ReadRow,
  passes: number,
  { evalMetric }: { readonly evalMetric?: string | undefined },
): number {
  let [best, minLoss] = [0, Infinity];
  for (let pass = 0; pass < passes; pass++) {
    const score = meanLoss(read, pass);
    const isBest = evalMetric === undefined ? score < minLoss : score <= minLoss;
    if (isBest) [best, minLoss] = [pass, score];
  }
  return best;
}

/** The pass after the one in which the patience ran out; undefined if there is none yet. */
export function findPlateauPass(
  read: ReadRow,
  passes: number,
  patience: number,
  constant?: Omit<Plateau, 'rows'>,
): number | undefined {
  const rule = { patience, plateau: constant && { ...constant, rows: read(0)[2]! } };
  let best = { step: 0, loss: Infinity };
  for (let step = 0; step < passes; step++) {
    const now = { step, loss: meanLoss(read, step) };
    if (improves(best, now, rule)) best = now;
    else if (hasLostPatience(best, step, rule)) return step + 1;
  }
  return undefined;
}
