// Finds lines of a table that are not data: totals, whose target is the sum of all other targets, and repeated headers
// in concatenated files. Their labels are read as missing, so the lines are dropped.
import type { Samples } from '../../engine/dataset/dataset.ts';
import { breather } from '../load/files.ts';
import type { Session } from '../load/session.ts';
import { ofOwnRows } from '../load/shares.ts';
import { SUBTOTAL } from '../probe/below.ts';
import { distinctNumbers, numberRange, type ColumnFacts } from './facts.ts';
import { nameOf } from './names.ts';
import { sumOf } from '../../base/lists.ts';
import type { FilePlacing, LabelPlan } from './placing.ts';
import { viewLabels } from '../exact-labels.ts';

/** With this few distinct numbers, one may be the sum of the others by chance. */
const DISTINCT = 10;
/** Relative tolerance for a total, because cells are rounded. */
const ROUNDING = 1e-6;
const DECIMALS = 4;

/** True if `one` is the sum of all other numbers. `sum` includes `one`. */
const isTotal = (one: number, sum: number) => one > 0 && Math.abs(sum - 2 * one) <= ROUNDING * one;

/** The value that is the sum of all others in a non-negative column, if there is one. */
function totalIn(column: ColumnFacts, decimal: ',' | '.'): number | undefined {
  const { sum, least, largest } = numberRange(column, decimal);
  if (least < 0 || !isTotal(largest, sum)) return undefined;
  const distinct = column.many ? Infinity : distinctNumbers(column) + column.texts.size;
  const isPlain = column.others === 0;
  return distinct > DISTINCT && (!isPlain || column.last === largest) ? largest : undefined;
}

/**
 * True if the last label of a plain table is the sum of all others (a total), or equals the mean (as in a constant
 * column). Both cases need the full examination.
 */
export async function hasOddLast(session: Session, { blocks, rows }: Samples): Promise<boolean> {
  let [sum, last] = [0, NaN];
  const breathe = breather();
  for (const block of blocks) {
    const labels = viewLabels(session.arena, block);
    for (const label of labels) sum += label;
    last = labels.at(-1) ?? last;
    await breathe(block.rows);
  }
  const hosts = (await ofOwnRows(session, { sum, last })).filter(
    (host) => !Number.isNaN(host.last),
  );
  const all = hosts.reduce((total, host) => total + host.sum, 0);
  const end = hosts.at(-1)?.last ?? 0;
  return isTotal(end, all) || all === end * rows;
}

/** The ways a file may write a number: with trailing zeros, and with thousands separators. */
function spellingsOf(total: number, decimal: ',' | '.'): string[] {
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
const predictedIn = ({ label, features }: FilePlacing): readonly Pick<LabelPlan, 'at' | 'form'>[] =>
  label !== undefined
    ? [label].filter(({ kind }) => kind === 'number')
    : features.flatMap(({ feature, field, needed }) => {
        const isNumber = feature.kind === 'number' && !('categories' in feature);
        return needed && isNumber ? [{ at: field, form: feature.form ?? {} }] : [];
      });

const hasName = ({ heading, odd, texts }: ColumnFacts) =>
  heading !== '' && (odd?.text === heading || texts.has(heading));

/**
 * Concatenated files repeat their header line. This removes those lines from the column facts. The returned `shows` is
 * a numeric column that identifies them: on such a line, its cell equals its heading.
 */
function withoutNames(columns: readonly ColumnFacts[]) {
  const shows = columns.find((column) => column.numbers > 0 && hasName(column));
  const areAll = columns.every((column) => column.heading === '' || column.many || hasName(column));
  if (shows === undefined || !areAll) return { columns };
  const listed = columns.find(({ many, texts, heading }) => !many && texts.has(heading));
  const lines = listed?.texts.get(listed.heading) ?? 1;
  const kept = columns.map((column): ColumnFacts => {
    const { heading, rows, others, unread, odd } = column;
    return {
      ...column,
      rows: rows - lines,
      others: others - lines,
      unread: Math.max(0, unread - lines),
      odd: odd?.text === heading ? undefined : odd,
      texts: new Map([...column.texts].filter(([text]) => text !== heading)),
    };
  });
  return { columns: kept, shows };
}

/** Finds subtotals and repeated headers, and removes them from the column facts. */
export function withoutTotals(all: readonly ColumnFacts[]) {
  const noRows = new Map<number, readonly string[]>();
  const doubts: string[] = [];
  const { columns, shows } = withoutNames(all);
  if (shows !== undefined) {
    noRows.set(shows.at, [shows.heading]);
    doubts.push('the line of names stands between the rows, too, and is left out there');
  }
  let rows = 0;
  const kept = columns.map((column) => {
    const { at, texts, many } = column;
    const sums = many
      ? []
      : [...texts.keys()].filter((text) => {
          const [, before, behind] = SUBTOTAL.exec(text) ?? [];
          const summed = texts.get(before ?? behind ?? '') ?? 0;
          // "cold total" is a subtotal only if it has fewer rows than "cold"; otherwise both are categories.
          return summed > (texts.get(text) ?? 0);
        });
    if (sums.length === 0) return column;
    noRows.set(at, [...(noRows.get(at) ?? []), ...sums]);
    const cells = sumOf(sums, (text) => texts.get(text) ?? 0);
    rows = Math.max(rows, cells);
    const which =
      cells === 1 ? '1 row sums up others and is' : `${cells} rows sum up others and are`;
    doubts.push(`${nameOf(column)}: ${which} left out, such as "${sums[0]}"`);
    return { ...column, texts: new Map([...texts].filter(([text]) => !sums.includes(text))) };
  });
  // If a column has as many missing cells as there are subtotal rows, assume that they are in those rows.
  const isFull = ({ missing }: ColumnFacts) => rows > 0 && missing === rows;
  const found = kept.map((column) => (isFull(column) ? { ...column, missing: 0 } : column));
  return { columns: found, noRows, doubts };
}

export type Profiled = ReturnType<typeof withoutTotals>;

/** Extends `placing` to drop totals and repeated headers, and returns warnings about them. */
export function withoutOddRows({ columns, noRows, doubts: odd }: Profiled, placing: FilePlacing) {
  const noLabels = new Map<number, readonly string[]>();
  const doubts = [...odd];
  for (const { at, form } of predictedIn(placing)) {
    const { decimal = '.' } = form;
    const total = totalIn(columns[at]!, decimal);
    if (total === undefined) continue;
    noLabels.set(at, spellingsOf(total, decimal));
    const rule = `${total} is the sum of all others, so its row has totals and is left out`;
    doubts.push(`${nameOf(columns[at]!)}: ${rule}`);
  }
  const { label } = placing;
  const nameAt = (at: number) => columns[at]?.heading ?? '';
  // In a repeated header, the label cell is the column name, not a class.
  const isNamed = [...noRows].some(([at, own]) => own.includes(nameAt(at)));
  if (isNamed && label?.kind === 'class') noLabels.set(label.at, [nameAt(label.at)]);
  return { placing: { ...placing, noLabels, noRows }, doubts };
}
