// Warns if columns have very different scales, the model is sensitive to scale, and the caller has set neither
// `standardize` nor `lambda`. The command line scales columns instead; the library does not,
// because existing programs rely on unscaled results.
import type { Samples } from '../../engine/dataset/dataset.ts';
import type { Arena } from '../../engine/memory/arena.ts';
import type { OptionTable } from '../../models/core/options.ts';
import { readColumn } from '../../engine/dataset/rows/columns.ts';
import { takeSamples } from '../../models/core/subset.ts';

/** Number of rows sampled to estimate a column's scale. */
const rowsMax = 1000;
/** One column dominates another if its standard deviation is at least this many times as large. */
const ratioMin = 100;
const warned = new Set<string>();

function computeStdDev(values: Float32Array): number {
  const mean = values.reduce((sum, x) => sum + x, 0) / values.length;
  return Math.sqrt(values.reduce((sum, x) => sum + (x - mean) ** 2, 0) / values.length);
}

/** Standard deviations of the columns of numbers, the smallest first. */
function computeColumnStdDevs(arena: Arena, data: Samples) {
  const numbers = (data.schema?.features ?? []).filter(({ kind }) => kind === 'number');
  if (numbers.length < 2) return [];
  const mark = arena.mark();
  const step = Math.ceil(data.rows / rowsMax);
  const ids = Array.from({ length: Math.floor(data.rows / step) }, (_, i) => i * step);
  const sample = takeSamples(arena, data, ids);
  const stdDevs = numbers.map(({ name, to }) => {
    return { name, stdDev: computeStdDev(readColumn(arena, sample, to)) };
  });
  arena.release(mark);
  return stdDevs.filter(({ stdDev }) => stdDev > 0).sort((a, b) => a.stdDev - b.stdDev);
}

/** Warns once for each model. `options`: the options that the caller has set. */
export function warnAboutScales(
  { name, table }: { readonly name: string; readonly table: OptionTable },
  options: object,
  { arena, data }: { readonly arena: Arena; readonly data: Samples },
): void {
  const isDecided = ['standardize', 'lambda'].some((option) => {
    return (options as Readonly<Record<string, unknown>>)[option] !== undefined;
  });
  if (table['standardize'] === undefined || isDecided || warned.has(name)) return;
  const stdDevs = computeColumnStdDevs(arena, data);
  const [smallest, largest] = [stdDevs[0], stdDevs.at(-1)];
  if (!smallest || !largest || largest.stdDev < ratioMin * smallest.stdDev) return;
  warned.add(name);
  const ratio = Number((largest.stdDev / smallest.stdDev).toPrecision(2));
  const problem = `"${largest.name}" varies ${ratio} times as much as "${smallest.name}", and counts for more`;
  const remedy = 'standardize: true makes columns count alike, false keeps their units';
  process.emitWarning(`${name}: ${problem}; ${remedy}`, {
    type: 'PerpetuumWarning',
    code: 'UNITS',
  });
}
