export const DAY_MS = 86_400_000;

/** True for days since 1970 that a Date can hold. */
export const isDay = (days: number): boolean => Math.abs(days) < 1e8;

/** Formats days since 1970 as 2021-03-04. Empty if the value is NaN or out of range. */
export const formatDay = (days: number): string =>
  isDay(days) ? new Date(Math.floor(days) * DAY_MS).toISOString().slice(0, 10) : '';

export const monthNames = [
  'January',
  'February',
  'March',
  'April',
  'May',
  'June',
  'July',
  'August',
  'September',
  'October',
  'November',
  'December',
];
