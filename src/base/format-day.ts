export const DAY_MS = 86_400_000;

/** Formats days since 1970 as 2021-03-04. Empty if the value is NaN or out of range. */
export const formatDay = (days: number): string =>
  Math.abs(days) < 1e8 ? new Date(Math.floor(days) * DAY_MS).toISOString().slice(0, 10) : '';
