/** Formats days since 1970 as 2021-03-04. Empty if the value is NaN or out of range. */
export const dayText = (days: number): string =>
  Math.abs(days) < 1e8 ? new Date(Math.floor(days) * 864e5).toISOString().slice(0, 10) : '';
