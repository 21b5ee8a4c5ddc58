// Quotes and escapes CSV cells for other programs, following RFC 4180.

const number = /^[+-]?(\d+([.,]\d*)?|[.,]\d+)(e[+-]?\d+)?$/i;

/** True if a spreadsheet would evaluate the cell as a formula. Some also accept full-width signs. */
export const isFormula = (text: string) =>
  /^[=@\t\r\n＝＠]/.test(text) || (/^[+\-＋－]./s.test(text) && !number.test(text));

/** Sees each text that may be escaped as a formula. */
export type WatchEscapes = (text: string) => void;

/** `raw`: do not escape a cell that a spreadsheet would take for a formula. */
export function csvCell(text: string, raw: boolean, separator = ','): string {
  const safe = !raw && isFormula(text) ? `'${text}` : text;
  const isQuoted = /["\r\n]|^\s|\s$/.test(safe) || safe.includes(separator);
  return isQuoted ? `"${safe.replaceAll('"', '""')}"` : safe;
}
