// Finds lines of a table that are not data: totals, whose target is the sum of all other targets, and repeated headers
// in concatenated files. Their labels are read as missing, so the lines are dropped.
import type { Samples } from '../../engine/dataset/dataset.ts';
import { createYielder } from '../load/files.ts';
import type { Session } from '../load/session.ts';
import { gatherShards } from '../load/shares.ts';
import { SUBTOTAL } from '../probe/footer.ts';
import { estimateDistinctNumbers, numberRange, type ColumnStats } from './column-stats.ts';
import { formatColumnName } from './names.ts';
import { sumBy } from '../../base/lists.ts';
import type { FieldMapping, LabelPlan } from './field-mapping.ts';
import { viewLabels } from '../exact-labels.ts';

/** With this few distinct numbers, one may be the sum of the others by chance. */
const DISTINCT = 10;
/** Relative tolerance for a total, because cells are rounded. */
const ROUNDING = 1e-6;
const DECIMALS = 4;

/** True if `value` is the sum of all other numbers. `sum` includes `value`. */
const isTotal = (value: number, sum: number) =>
  value > 0 && Math.abs(sum - 2 * value) <= ROUNDING * value;

/** The value that is the sum of all others in a non-negative column, if there is one. */
function findTotal(column: ColumnStats, decimal: ',' | '.'): number | undefined {
  const { sum, least, largest } = numberRange(column, decimal);
  if (least < 0 || !isTotal(largest, sum)) return undefined;
  const distinct = column.many ? Infinity : estimateDistinctNumbers(column) + column.texts.size;
  const isPlain = column.others === 0;
  return distinct > DISTINCT && (!isPlain || column.last === largest) ? largest : undefined;
}

function addLabels(sum: number, labels: ArrayLike<number>): number {
  for (let i = 0; i < labels.length; i++) sum += labels[i]!;
  return sum;
}

/**
 * True if the last label of a plain table is the sum of all others (a total), or equals the mean (as in a constant
 * column). Both cases need the full examination.
 */
export async function hasSuspiciousLastLabel(
  session: Session,
  { blocks, rows }: Samples,
): Promise<boolean> {
  let [sum, last] = [0, NaN];
  const maybeYield = createYielder();
  for (const block of blocks) {
    const labels = viewLabels(session.arena, block);
    sum = addLabels(sum, labels);
    last = labels.at(-1) ?? last;
    await maybeYield(block.rows);
  }
  const hosts = (await gatherShards(session, { sum, last })).filter(
    (host) => !Number.isNaN(host.last),
  );
  const all = hosts.reduce((total, host) => total + host.sum, 0);
  const end = hosts.at(-1)?.last ?? 0;
  return isTotal(end, all) || all === end * rows;
}

/** The ways a file may write a number: with trailing zeros, and with thousands separators. */
function listNumberSpellings(total: number, decimal: ',' | '.'): string[] {
  const decimals = Array.from({ length: DECIMALS + 1 }, (_, digits) => total.toFixed(digits));
  const plain = [...new Set([String(total), ...decimals])].filter((text) => Number(text) === total);
  const [point, thousands] = decimal === '.' ? ['.', [',', ' ', "'"]] : [',', ['.', ' ']];
  return plain.flatMap((text) => {
    const [whole = '', fraction] = text.split('.');
    const end = fraction === undefined ? '' : `${point}${fraction}`;
    const grouped = thousands.map((sign) => whole.replace(/\B(?=(\d{3})+$)/g, sign));
    return [whole, ...grouped].map((digits) => digits + end);
  });
}

/** The numeric target columns. */
const listNumericTargets = ({
  label,
  features,
}: FieldMapping): readonly Pick<LabelPlan, 'at' | 'form'>[] =>
  label !== undefined
    ? [label].filter(({ kind }) => kind === 'number')
    : features.flatMap(({ feature, field, needed }) => {
        const isNumber = feature.kind === 'number' && !('categories' in feature);
        return needed && isNumber ? [{ at: field, form: feature.form ?? {} }] : [];
      });

const hasName = ({ heading, odd: profileWarnings, texts }: ColumnStats) =>
  heading !== '' && (profileWarnings?.text === heading || texts.has(heading));

/**
 * Concatenated files repeat their header line. This removes those lines from the column statistics. The returned `shows` is
 * a numeric column that identifies them: on such a line, its cell equals its heading.
 */
function dropRepeatedHeaders(columns: readonly ColumnStats[]) {
  const shows = columns.find((column) => column.numbers > 0 && hasName(column));
  const areAll = columns.every((column) => column.heading === '' || column.many || hasName(column));
  if (shows === undefined || !areAll) return { columns };
  const listed = columns.find(({ many, texts, heading }) => !many && texts.has(heading));
  const lines = listed?.texts.get(listed.heading) ?? 1;
  const adjusted = columns.map((column): ColumnStats => {
    const { heading, rows, others, unread, odd: profileWarnings } = column;
    return {
      ...column,
      rows: rows - lines,
      others: others - lines,
      unread: Math.max(0, unread - lines),
      odd: profileWarnings?.text === heading ? undefined : profileWarnings,
      texts: new Map([...column.texts].filter(([text]) => text !== heading)),
    };
  });
  return { columns: adjusted, shows };
}

/** Finds subtotals and repeated headers, and removes them from the column statistics. */
export function dropNonDataRows(all: readonly ColumnStats[]) {
  const noRows = new Map<number, readonly string[]>();
  const warnings: string[] = [];
  const { columns, shows } = dropRepeatedHeaders(all);
  if (shows !== undefined) {
    noRows.set(shows.at, [shows.heading]);
    warnings.push('dropped copies of the header line between the rows');
  }
  let rows = 0;
  const adjusted = columns.map((column) => {
    const { at, texts, many } = column;
    const sums = many
      ? []
      : [...texts.keys()].filter((text) => {
          const [, before, after] = SUBTOTAL.exec(text) ?? [];
          const summed = texts.get(before ?? after ?? '') ?? 0;
          // "cold total" is a subtotal only if it has fewer rows than "cold"; otherwise both are categories.
          return summed > (texts.get(text) ?? 0);
        });
    if (sums.length === 0) return column;
    noRows.set(at, [...(noRows.get(at) ?? []), ...sums]);
    const cells = sumBy(sums, (text) => texts.get(text) ?? 0);
    rows = Math.max(rows, cells);
    const which = cells === 1 ? '1 row is a total and is' : `${cells} rows are totals and are`;
    warnings.push(`${formatColumnName(column)}: ${which} dropped, such as "${sums[0]}"`);
    return { ...column, texts: new Map([...texts].filter(([text]) => !sums.includes(text))) };
  });
  // If a column has as many missing cells as there are subtotal rows, assume that they are in those rows.
  const isFull = ({ missing }: ColumnStats) => rows > 0 && missing === rows;
  const cleaned = adjusted.map((column) => (isFull(column) ? { ...column, missing: 0 } : column));
  return { columns: cleaned, noRows, doubts: warnings };
}

export type TableProfile = ReturnType<typeof dropNonDataRows>;

/** Extends `mapping` to drop totals and repeated headers, and returns warnings about them. */
export function skipNonDataRows(
  { columns, noRows, doubts: profileWarnings }: TableProfile,
  placing: FieldMapping,
) {
  const noLabels = new Map<number, readonly string[]>();
  const warnings = [...profileWarnings];
  for (const { at, form } of listNumericTargets(placing)) {
    const { decimal = '.' } = form;
    const total = findTotal(columns[at]!, decimal);
    if (total === undefined) continue;
    noLabels.set(at, listNumberSpellings(total, decimal));
    const rule = `${total} is the sum of all others, so its row is dropped as a total`;
    warnings.push(`${formatColumnName(columns[at]!)}: ${rule}`);
  }
  const { label } = placing;
  const headingAt = (at: number) => columns[at]?.heading ?? '';
  // In a repeated header, the label cell is the column name, not a class.
  const isNamed = [...noRows].some(([at, texts]) => texts.includes(headingAt(at)));
  if (isNamed && label?.kind === 'class') noLabels.set(label.at, [headingAt(label.at)]);
  return { mapping: { ...placing, noLabels, noRows }, doubts: warnings };
}
