// Picks the sample of rows on which a model tunes an option or estimates a score. Evenly spaced rows represent a sorted
// file well, but not a periodic one: if two classes alternate, every second row has the same class.
import { isInt32Array } from '../../../base/built-ins.ts';
import { createPrng } from '../../../base/prng.ts';
import { splitRange } from '../../../base/ranges.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import { readLabels } from '../prepare/read-labels.ts';

/** A stratum may differ from its expected size by this many standard deviations of a random sample. */
const deviationsMax = 4;

/** The stratum of each row: its class, or for numbers whether it is above the mean. */
function findStrata(arena: Arena, data: Samples): Int32Array {
  const labels = readLabels(arena, data);
  if (isInt32Array(labels)) return labels;
  let sum = 0;
  for (let row = 0; row < labels.length; row++) sum += labels[row]!;
  const strata = new Int32Array(labels.length);
  for (let row = 0; row < labels.length; row++)
    strata[row] = Number(labels[row]! > sum / labels.length);
  return strata;
}

function countStrata(strata: Int32Array): Readonly<Record<number, number>> {
  const counts: Record<number, number> = {};
  for (let row = 0; row < strata.length; row++)
    counts[strata[row]!] = (counts[strata[row]!] ?? 0) + 1;
  return counts;
}

function isRepresentative(arena: Arena, data: Samples, rows: Int32Array): boolean {
  const strata = findStrata(arena, data);
  const sampled = countStrata(rows.map((row) => strata[row]!));
  return Object.entries(countStrata(strata)).every(([stratum, count]) => {
    const fraction = count / data.rows;
    const expected = fraction * rows.length;
    const deviation = Math.sqrt(expected * (1 - fraction));
    return Math.abs((sampled[Number(stratum)] ?? 0) - expected) <= 1 + deviationsMax * deviation;
  });
}

/**
 * The indices of `count` rows, ascending. They are evenly spaced, unless that skews the labels: then each is drawn at
 * random from its interval. All rows must be on this host.
 */
export function pickSampleRows(arena: Arena, data: Samples, count: number): Int32Array {
  const spaced = new Int32Array(count).map((_, i) => splitRange(data.rows, count, i).first);
  if (count >= data.rows || isRepresentative(arena, data, spaced)) return spaced;
  const { below } = createPrng(data.rows);
  return spaced.map((first, i) => first + below(splitRange(data.rows, count, i).last - first));
}
