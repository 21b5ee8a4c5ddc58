// Dates of documents: decides which formats a date column may have, once the whole column has been read.

/** Bits of the forms, as in assembly/parse/dates.ts. */
const form = {
  dayFirst: 4,
  monthFirst: 8,
  compact: 64,
  year: 128,
  serial: 256,
  unix: 512,
} as const;
/** Flag set by the text kernel: a date was read day-first, but is also valid month-first. */
const either = 1024;
export const anyForm = 1023;

const numbers = [form.year, form.compact, form.serial, form.unix] as const;
const names = {
  [form.year]: 'years',
  [form.compact]: 'dates such as 20010304',
  [form.serial]: 'days of a spreadsheet such as 36954',
  [form.unix]: 'seconds since 1970 such as 983664000',
};

/**
 * Chooses the date formats for a second pass. `notes` has the formats that the first pass found. At most one numeric
 * format stays allowed. Ambiguous dates are read month-first if all unambiguous dates are month-first.
 */
export function formsAfter(notes: number): { readonly forms: number; readonly dates?: string } {
  const seen = numbers.filter((bit) => (notes & bit) !== 0);
  if (seen.length > 1) {
    const others = seen.slice(1).reduce((bits, bit) => bits | bit, 0);
    return { forms: anyForm & ~others, dates: seen.map((bit) => names[bit]).join(' and ') };
  }
  const told = notes & (form.dayFirst | form.monthFirst);
  const monthFirst = (notes & either) !== 0 && told === form.monthFirst;
  return { forms: monthFirst ? anyForm & ~form.dayFirst : anyForm };
}

/** Notes on the reading of ambiguous dates. */
export function dateNotes(notes: number): string[] {
  const told = notes & (form.dayFirst | form.monthFirst);
  const numbered = [form.serial, form.unix].filter((bit) => (notes & bit) !== 0);
  const unclear = 'dates such as 04/03/2001 are read with the day first; 2001-03-04 is clear';
  const mixed = 'some dates have the day first, others the month; 2001-03-04 is clear';
  const doubt = { 0: unclear, [form.dayFirst | form.monthFirst]: mixed }[told];
  return [
    ...numbered.map((bit) => `dates are read as ${names[bit]}`),
    ...((notes & either) !== 0 && doubt !== undefined ? [doubt] : []),
  ];
}
