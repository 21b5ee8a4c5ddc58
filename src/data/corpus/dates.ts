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
const AMBIGUOUS = 1024;
export const ALL_DATE_FORMS = 1023;

const numbers = [form.year, form.compact, form.serial, form.unix] as const;
const names = {
  [form.year]: 'years',
  [form.compact]: 'dates such as 20010304',
  [form.serial]: 'spreadsheet serial dates such as 36954',
  [form.unix]: 'Unix timestamps such as 983664000',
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
  const order = notes & (form.dayFirst | form.monthFirst);
  const monthFirst = (notes & AMBIGUOUS) !== 0 && order === form.monthFirst;
  return { forms: monthFirst ? ALL_DATE_FORMS & ~form.dayFirst : ALL_DATE_FORMS };
}

/** Warnings about ambiguous dates. */
export function listDateWarnings(notes: number): string[] {
  const order = notes & (form.dayFirst | form.monthFirst);
  const numbered = [form.serial, form.unix].filter((bit) => (notes & bit) !== 0);
  const unclear = 'dates such as 04/03/2001 are read day first; 2001-03-04 is unambiguous';
  const mixed = 'some dates are day first, others month first; 2001-03-04 is unambiguous';
  const warning = { 0: unclear, [form.dayFirst | form.monthFirst]: mixed }[order];
  return [
    ...numbered.map((bit) => `dates are read as ${names[bit]}`),
    ...((notes & AMBIGUOUS) !== 0 && warning !== undefined ? [warning] : []),
  ];
}
