// Dates of documents: decides which formats a date column may have, once the whole column has been read.
import {
  COMPACT,
  DAY_FIRST,
  MONTH_FIRST,
  SERIAL,
  UNIX,
  YEAR,
} from '../../engine/memory/bindings/parse/dates.ts';
import { AMBIGUOUS_DATE } from '../../engine/memory/bindings/parse/text.ts';

export const ALL_DATE_FORMS = AMBIGUOUS_DATE - 1;

const numbers = [YEAR, COMPACT, SERIAL, UNIX] as const;
const names = {
  [YEAR]: 'years',
  [COMPACT]: 'dates such as 20010304',
  [SERIAL]: 'spreadsheet serial dates such as 36954',
  [UNIX]: 'Unix timestamps such as 983664000',
};

/**
 * Chooses the date formats for a second pass. `notes` has the formats that the first pass found. At most one numeric
 * format stays allowed. Ambiguous dates are read month-first if all unambiguous dates are month-first.
 */
export function chooseDateForms(notes: number): {
  readonly forms: number;
  readonly dates?: string;
} {
  const seen = numbers.filter((bit) => (notes & bit) !== 0);
  if (seen.length > 1) {
    const others = seen.slice(1).reduce((bits, bit) => bits | bit, 0);
    return { forms: ALL_DATE_FORMS & ~others, dates: seen.map((bit) => names[bit]).join(' and ') };
  }
  const order = notes & (DAY_FIRST | MONTH_FIRST);
  const monthFirst = (notes & AMBIGUOUS_DATE) !== 0 && order === MONTH_FIRST;
  return { forms: monthFirst ? ALL_DATE_FORMS & ~DAY_FIRST : ALL_DATE_FORMS };
}

/** Warnings about ambiguous dates. */
export function listDateWarnings(notes: number): string[] {
  const order = notes & (DAY_FIRST | MONTH_FIRST);
  const numbered = ([SERIAL, UNIX] as const).filter((bit) => (notes & bit) !== 0);
  const unclear = 'dates such as 04/03/2001 are read day first; 2001-03-04 is unambiguous';
  const mixed = 'some dates are day first, others month first; 2001-03-04 is unambiguous';
  const warning = { 0: unclear, [DAY_FIRST | MONTH_FIRST]: mixed }[order];
  return [
    ...numbered.map((bit) => `dates are read as ${names[bit]}`),
    ...((notes & AMBIGUOUS_DATE) !== 0 && warning !== undefined ? [warning] : []),
  ];
}
