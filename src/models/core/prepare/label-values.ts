// Converts labels that were read as classes to numbers, and counts the rows of each value.
import { allReduceSums, collective } from '../../../base/collective.ts';
import type { World } from '../../../base/world.ts';
import type { Corpus, Samples } from '../../../engine/dataset/dataset.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import { parseAmount } from '../../../data/cells/amounts.ts';
import { parseDate } from '../../../data/cells/dates.ts';
import { parseHours } from '../../../data/cells/times.ts';
import { toAscii } from '../../../data/cells/to-ascii.ts';
import type { LabelValue } from './label-shape.ts';
import { isMissingMark } from '../../../data/missing.ts';

/** Matches a number with a currency or unit: 98,41 € · $ 1,234.50 · CHF 70.00 · 8.2 kg */
const NUMBER = /^([$€£¥]|[A-Z]{3} )? ?([+-]?\d[\d.,'’ \u00a0\u202f]*)([^\d\s]{1,6})?$/u;

/** Parses a time or duration to the millisecond. The unit is seconds, not hours, so that most values are integers. */
const parseDuration = (text: string) => Math.round(parseHours(text, false) * 3_600_000) / 1000;

/** Roughly parses a label as a number (a date as days). It only needs to show whether the value has a fraction. */
function parseLabelNumber(label: string): number {
  const text = toAscii(label);
  if (text.trim() !== '' && Number.isFinite(Number(text))) return Number(text);
  for (const value of [parseAmount(text, '.'), parseDate(text, { dayFirst: true })]) {
    if (!Number.isNaN(value)) return value;
  }
  const digits = (NUMBER.exec(text)?.[2] ?? '').replace(/[^\d.,+-]/g, '');
  const separator = Math.max(digits.lastIndexOf('.'), digits.lastIndexOf(','));
  const areThousands = /^[+-]?\d{1,3}([.,]\d{3})+$/.test(digits);
  const stripSeparators = (text: string) => text.replace(/[.,]/g, '');
  if (digits === '') return parseDuration(text);
  if (separator < 0 || areThousands) return Number(stripSeparators(digits));
  return Number(`${stripSeparators(digits.slice(0, separator))}.${digits.slice(separator + 1)}`);
}

/** A small function of its own, which V8 optimizes early. */
function addLabels(
  sums: Float64Array,
  labels: Int32Array,
  weights: Float64Array | undefined,
): void {
  for (let row = 0; row < labels.length; row++) {
    const label = labels[row]!;
    if (label >= 0) sums[label]! += weights === undefined ? 1 : weights[row]!;
  }
}

/** Number of rows or documents of each class, over all hosts. */
export async function countClassRows(
  { classes, blocks }: Pick<Samples | Corpus, 'classes' | 'blocks'>,
  { arena, world }: { readonly arena: Arena; readonly world?: World | undefined },
  weights?: Float64Array,
): Promise<readonly number[]> {
  const sums = new Float64Array(classes.length);
  let row = 0;
  for (const block of blocks) {
    const [first, rows] = [block.target / 4, 'rows' in block ? block.rows : block.documents];
    addLabels(sums, arena.i32.subarray(first, first + rows), weights?.subarray(row));
    row += rows;
  }
  if (world) await collective(world, 'labels', (comm) => allReduceSums(world, comm, sums));
  return [...sums];
}

/** Maximum share of rows with a text label in a numeric column, such as "Contact agent" among prices. */
export const TEXT_SHARE = 0.05;

/**
 * Ascending values of labels with their numbers of rows; undefined if the labels are texts. A few texts, such as
 * codes for missing values, are skipped.
 */
export function toLabelValues(
  labels: Iterable<readonly [text: string, rows: number]>,
): readonly LabelValue[] | undefined {
  const rows = new Map<number, number>();
  let [texts, all] = [0, 0];
  for (const [text, count] of labels) {
    if (isMissingMark(text)) continue;
    const value = parseLabelNumber(text);
    if (Number.isFinite(value)) rows.set(value, (rows.get(value) ?? 0) + count);
    else texts += count;
    all += count;
  }
  if (rows.size === 0 || texts > Math.max(2, all * TEXT_SHARE)) return undefined;
  return [...rows].map(([value, rows]) => ({ value, rows })).sort((a, b) => a.value - b.value);
}

/** Ascending values of the data's labels with their numbers of rows; undefined if the labels are texts. */
export async function countLabelValues(
  data: Samples,
  context: Parameters<typeof countClassRows>[1],
): Promise<readonly LabelValue[] | undefined> {
  if (!data.classes.some((text) => Number.isFinite(parseLabelNumber(text)))) return undefined;
  const counts = await countClassRows(data, context);
  return toLabelValues(data.classes.map((text, label) => [text, counts[label] ?? 0]));
}
