// Dates as fractions of a year. The kernel for dates counts a month as 1/12 of a year and a day as 1/31 of a month,
// so every date is a multiple of 1/372 year.

/** Days per year in this calendar: 12 × 31. */
export const daysPerYear = 372;
const daysPerMonth = 31;

/** Formats the start of a period of `length` days as a year, a month (2023-04) or a day (2023-04-09). */
function formatDay(day: number, length: number): string {
  const year = Math.floor(day / daysPerYear);
  if (length >= daysPerYear) return String(year);
  const twoDigits = (value: number) => String(value + 1).padStart(2, '0');
  const dayOfYear = day - year * daysPerYear;
  const month = `${year}-${twoDigits(Math.floor(dayOfYear / daysPerMonth))}`;
  return length >= daysPerMonth ? month : `${month}-${twoDigits(dayOfYear % daysPerMonth)}`;
}

/** Formats the start of a period. `year` is the start and `years` the length, both in fractional years. */
export const formatPeriodStart = (year: number, years: number): string =>
  formatDay(Math.round(year * daysPerYear), Math.round(years * daysPerYear));
