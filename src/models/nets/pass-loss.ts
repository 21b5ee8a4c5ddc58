// A table with the evaluation loss of each pass; all crews add to it. Losses are fixed-point integers (1 = 2²⁰ units),
// so sums are the same in any order. Each pass has a table row: { units div 2²⁰, units mod 2²⁰, evaluated rows }.
import type { TableSpec } from '../../engine/program/program.ts';

export const lossTable = 'scores';
const unit = 2 ** 20;

export const lossSpec = (passes: number): TableSpec => {
  return { name: lossTable, rows: passes, columns: 3, type: 'i32' };
};

/** Converts a loss to units. NaN counts as a very large loss. */
export const unitsOf = (loss: number): number =>
  Number.isFinite(loss) ? Math.min(Math.round(loss * unit), 2 ** 45) : 2 ** 45;

/** The increment of the table for `rows` out of `all` rows. A diverged loss is clamped, so the total fits an i32. */
export const lossRow = (units: number, rows: number, all: number): readonly number[] => {
  const whole = Math.floor(units / unit);
  const most = Math.floor(((2 ** 31 - 1) * rows) / all);
  return [Math.min(whole, most), units - whole * unit, rows];
};

type ReadRow = (pass: number) => ArrayLike<number>;

/** Mean loss of a pass; NaN if the pass was not evaluated. */
export function meanLoss(read: ReadRow, pass: number): number {
  const [whole = 0, units = 0, rows = 0] = Array.from(read(pass));
  return (whole + units / unit) / rows;
}

/** The pass with the smallest loss among the first `passes`; the earliest if several are equal. */
export function bestPass(read: ReadRow, passes: number): number {
  let [best, least] = [0, Infinity];
  for (let pass = 0; pass < passes; pass++) {
    const score = meanLoss(read, pass);
    if (!(score < least)) continue;
    [best, least] = [pass, score];
  }
  return best;
}

/** The first pass after `patience` passes without an improvement; undefined if there is none yet. */
export function firstIdle(read: ReadRow, passes: number, patience: number): number | undefined {
  let [best, least] = [0, Infinity];
  for (let pass = 0; pass < passes; pass++) {
    const score = meanLoss(read, pass);
    if (score < least) [best, least] = [pass, score];
    else if (pass - best >= patience) return pass + 1;
  }
  return undefined;
}
