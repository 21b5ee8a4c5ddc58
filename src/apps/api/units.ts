// Warns if columns have very different scales, the model is sensitive to scale, and the caller has set neither
// `standardize` nor `lambda`. The command line scales columns instead; the library does not,
// because existing programs rely on unscaled results.
import type { Samples } from '../../engine/dataset/dataset.ts';
import type { Arena } from '../../engine/memory/arena.ts';
import type { OptionTable } from '../../models/core/options.ts';
import { columnOf } from '../../engine/dataset/rows/columns.ts';
import { takeSamples } from '../../models/core/subset.ts';

/** Number of rows sampled to estimate a column's scale. */
const rowsMax = 1000;
/** One column dominates another if its standard deviation is at least this many times as large. */
const ratioMin = 100;
const told = new Set<string>();

function deviationOf(values: Float32Array): number {
  const mean = values.reduce((sum, x) => sum + x, 0) / values.length;
  return Math.sqrt(values.reduce((sum, x) => sum + (x - mean) ** 2, 0) / values.length);
}

/** Standard deviations of the columns of numbers, the smallest first. */
function spreadsOf(arena: Arena, data: Samples) {
  const numbers = (data.schema?.features ?? []).filter(({ kind }) => kind === 'number');
  if (numbers.length < 2) return [];
  const mark = arena.mark();
  const step = Math.ceil(data.rows / rowsMax);
  const ids = Array.from({ length: Math.floor(data.rows / step) }, (_, i) => i * step);
  const some = takeSamples(arena, data, ids);
  const spreads = numbers.map(({ name, to }) => {
    return { name, spread: deviationOf(columnOf(arena, some, to)) };
  });
  arena.release(mark);
  return spreads.filter(({ spread }) => spread > 0).sort((a, b) => a.spread - b.spread);
}

/** Warns once for each model. `given`: the options that the caller has set. */
export function warnOfUnits(
  { name, table }: { readonly name: string; readonly table: OptionTable },
  given: object,
  { arena, data }: { readonly arena: Arena; readonly data: Samples },
): void {
  const isDecided = ['standardize', 'lambda'].some((option) => {
    return (given as Readonly<Record<string, unknown>>)[option] !== undefined;
  });
  if (table['standardize'] === undefined || isDecided || told.has(name)) return;
  const spreads = spreadsOf(arena, data);
  const [least, most] = [spreads[0], spreads.at(-1)];
  if (!least || !most || most.spread < ratioMin * least.spread) return;
  told.add(name);
  const times = Number((most.spread / least.spread).toPrecision(2));
  const found = `"${most.name}" varies ${times} times as much as "${least.name}", and counts for more`;
  const remedy = 'standardize: true makes columns count alike, false keeps their units';
  process.emitWarning(`${name}: ${found}; ${remedy}`, { type: 'PerpetuumWarning', code: 'UNITS' });
}
