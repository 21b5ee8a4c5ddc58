// Tells the user that a CSV output has cells that were escaped for spreadsheets: a join on them would lose rows.
import { isFormula, type WatchEscapes } from '../../base/files/csv.ts';
import { printable } from '../../base/printable.ts';
import { msg } from '../../base/message.ts';
import type { JobHooks, PredictJob } from '../job.ts';

/** Warns of the first text that gets an apostrophe, on any rank. Undefined for an output without escapes. */
export function createEscapeWatcher(
  { as, raw }: Pick<PredictJob, 'as' | 'raw'>,
  hooks: JobHooks,
): WatchEscapes | undefined {
  if (as !== 'csv' || raw === true) return undefined;
  let hasWarned = false;
  return (cell) => {
    if (hasWarned || !isFormula(cell)) return;
    hasWarned = true;
    const what = `cells that a spreadsheet would run as formulas, such as "${printable(cell.slice(0, 40))}"`;
    const text = msg`${what}, are escaped with an apostrophe; use --raw to write them unchanged`;
    hooks.onEvent({ kind: 'warning', text });
  };
}
