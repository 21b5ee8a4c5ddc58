// Scans the quoted fields of a line (RFC 4180). Only a quote at the start of a field opens a quoted field. Inside it,
// "" is a literal quote.

export const QUOTE = '"';

/** True for characters that may precede a field's opening quote. */
function isBlank(character: string | undefined, delimiter: string): boolean {
  return character === ' ' || (character === '\t' && delimiter !== '\t');
}

/** Index after the closing quote of the field whose text starts at `at`; −1 if it is unclosed. */
function findClosingQuote(line: string, at: number): number {
  for (let next = line.indexOf(QUOTE, at); next >= 0; next = line.indexOf(QUOTE, next + 2)) {
    if (line[next + 1] !== QUOTE) return next + 1;
  }
  return -1;
}

/** Index of an unclosed quote, or −1. Scans from `at`, which must begin a field or follow a closing quote. */
export function findUnclosedQuote(line: string, delimiter: string, at: number): number {
  for (let from = at, last = line.lastIndexOf(QUOTE); from <= last; from += 1) {
    while (isBlank(line[from], delimiter)) from += 1;
    if (line[from] === QUOTE) {
      const end = findClosingQuote(line, from + 1);
      if (end < 0) return from;
      from = end;
    }
    from = line.indexOf(delimiter, from);
    if (from < 0) return -1;
  }
  return -1;
}

/**
 * True if the quote at `at` opens a field: a delimiter precedes it, and text follows it. In TSV the quote may also
 * begin the line.
 */
function opensField(line: string, delimiter: string, at: number): boolean {
  const next = line[at + 1];
  const isEnd = next === undefined || next === delimiter || next === '\r';
  return (
    !isEnd &&
    !isBlank(next, delimiter) &&
    (at === 0 ? delimiter === '\t' : line[at - 1] === delimiter)
  );
}

/**
 * Looks for the end of a quoted field that was opened on an earlier line. Returns the index after the closing quote, or
 * −1 if the whole line belongs to the field. Returns undefined if another field starts first, so the earlier quote was
 * literal text, as in `ham<tab>"wait for me`. In a tab-separated file, any tab starts another field.
 */
export function findContinuedFieldEnd(line: string, delimiter: string): number | undefined {
  const end = findClosingQuote(line, 0);
  const text = end < 0 ? line : line.slice(0, end - 1);
  if (delimiter === '\t' && text.includes(delimiter)) return undefined;
  return end > 0 && opensField(line, delimiter, end - 1) ? undefined : end;
}

/** Quotes and escapes the field at `at`, which starts with a literal quote. */
export function quoteField(line: string, delimiter: string, at: number): string {
  const next = line.indexOf(delimiter, at);
  const end = next < 0 ? line.length : next;
  const text = line.slice(at, end).replaceAll(QUOTE, QUOTE + QUOTE);
  return `${line.slice(0, at)}${QUOTE}${text}${QUOTE}${line.slice(end)}`;
}

/**
 * Replaces \" by "" inside the quoted fields of a line: "5\" pipe". In a field that continues on the next line, \" is
 * an escape only if more text follows it: "C:\" is a complete field.
 */
export function convertBackslashQuotes(line: string, delimiter: string): string {
  if (!line.includes('\\"')) return line;
  const separator = `\\x${delimiter.charCodeAt(0).toString(16).padStart(2, '0')}`;
  const text = '(?:[^"\\\\]|\\\\.|"")*';
  const open = `(?=${text}$)${text}\\\\"(?!"|\\s*(?:${separator}|[,;\\t|]|$))${text}$`;
  const field = new RegExp(
    `(^|${separator})(\\s*")(${text}(?="\\s*(?:${separator}|$))|${open})`,
    'g',
  );
  return line.replace(field, (_, before: string, quote: string, content: string) => {
    return before + quote + content.replaceAll('\\"', '""');
  });
}
