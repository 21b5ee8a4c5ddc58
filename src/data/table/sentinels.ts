// Finds sentinel values that probably mean "missing": 999 among ages, −1 among counts. `inspect` reports all of them;
// training reports only the clear cases.
import type { Session } from '../load/session.ts';
import { estimateDistinctNumbers, plainRange, type ColumnStats } from './column-stats.ts';
import { formatColumnName } from './names.ts';
import { hasIntegers } from './numbers.ts';
import { profileTable } from './profile.ts';
import type { Probes } from '../probe/shapes.ts';
import { msg, type Message } from '../../base/message.ts';

const CODE = /^-?(9{2,}|8{2,}|7{2,})(\.0+)?$|^-[19](\.0+)?$/;
/** Codes that are suspicious enough to justify another pass over the table before training. */
const CLEAR_CODE = /^-?(9{2,}|8{2,}|7{2,})$/;
/** In a column with at most this many distinct values, −1 may be a real value. */
const DISTINCT = 10;

type Code = { readonly columnIndex: number; readonly text: string; readonly cells: number };

/**
 * A column has no far outlier if more than this share of the integers in its range occur. A far outlier would leave at
 * least half of the range empty. The threshold is above 0.5 because the distinct count is only an estimate.
 */
const FILLED = 0.7;

function hasCodeAtExtreme(column: ColumnStats, code: RegExp): boolean {
  const { least, largest } = plainRange(column);
  return code.test(String(least)) || code.test(String(largest));
}

/** True if the least or the largest number of a column is a code such as 999, and may be far from all others. */
export function mayHaveCode(column: ColumnStats): boolean {
  const { least, largest } = plainRange(column);
  const distinct = estimateDistinctNumbers(column);
  // A densely filled range, such as ages from 18 to 99, needs no second pass.
  const isFilled = distinct < Infinity && distinct > FILLED * (largest - least + 1);
  if (isFilled && hasIntegers(column)) return false;
  return hasCodeAtExtreme(column, CLEAR_CODE);
}

/** Codes that occur more than once, and are the minimum or maximum of their column. */
function findCodes(column: ColumnStats): Code[] {
  const { least, largest } = plainRange(column);
  return [...column.texts]
    .filter(([text, cells]) => {
      return cells > 1 && CODE.test(text) && [least, largest].includes(Number(text));
    })
    .map(([text, cells]) => ({ columnIndex: column.at, text, cells }));
}

/** True if a code's distance from the other numbers of its column exceeds their range. */
function isFar(code: number, others: ColumnStats, distinct: number): boolean {
  const { least, largest } = plainRange(others);
  if (others.numbers === 0) return false;
  if (code < 0 && code > -10) return least >= 0 && distinct > DISTINCT;
  return Math.max(least - code, code - largest) > largest - least;
}

export async function warnOfSentinels(
  session: Session,
  probes: Probes,
  columns: readonly ColumnStats[],
  codes: readonly string[],
): Promise<readonly Message[]> {
  const numbers = columns.filter((column) => hasCodeAtExtreme(column, CODE)).map(({ at }) => at);
  // Values are only counted in suspect columns, as counting takes long in wide tables.
  if (numbers.length === 0) return [];
  const counted = await profileTable(session, probes, {
    asTexts: numbers,
    distinctMax: 1001,
    codes,
  });
  const sentinels = counted.filter(({ at }) => numbers.includes(at)).flatMap(findCodes);
  if (sentinels.length === 0) return [];
  const without = [...codes, ...new Set(sentinels.map(({ text }) => text))];
  const others = await profileTable(session, probes, {
    asTexts: [],
    distinctMax: 64,
    codes: without,
  });
  return sentinels.flatMap(({ columnIndex, text, cells }) => {
    const [column, rest] = [counted[columnIndex], others[columnIndex]];
    if (column === undefined || rest === undefined) return [];
    if (!isFar(Number(text), rest, column.many ? Infinity : column.texts.size)) return [];
    const remedy = msg`use --missing-values=${text} to treat them as missing`;
    return [msg`${formatColumnName(column)}: ${cells} cells have the outlier ${text}; ${remedy}`];
  });
}
