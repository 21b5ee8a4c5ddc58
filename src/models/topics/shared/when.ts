// Dates as fractions of a year. The kernel for dates counts a month as 1/12 of a year and a day as 1/31 of a month,
// so every date is a multiple of 1/372 year.

/** Days per year in this calendar: 12 × 31. */
export const yearDays = 372;
const monthDays = 31;

/** Formats the start of a period of `length` days as a year, a month (2023-04) or a day (2023-04-09). */
function whenText(day: number, length: number): string {
  const year = Math.floor(day / yearDays);
  if (length >= yearDays) return String(year);
  const two = (value: number) => String(value + 1).padStart(2, '0');
  const rest = day - year * yearDays;
  const month = `${year}-${two(Math.floor(rest / monthDays))}`;
  return length >= monthDays ? month : `${month}-${two(rest % monthDays)}`;
}

/** Formats the start of a period. `year` is the start and `years` the length, both in fractional years. */
export const yearText = (year: number, years: number): string =>
  whenText(Math.round(year * yearDays), Math.round(years * yearDays));
