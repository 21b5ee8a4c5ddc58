// Preprocesses JSON text so that `JSON.parse` loses nothing. It would round long numbers, and move integer keys to the
// front of their object. Such keys get a marker prefix, which preserves their order.

/** Unicode reserves these noncharacters for internal use. */
const [MARK, LITERAL_MARK] = ['\ufdd0', '\ufdd1'];

/** Marks a string that spells a long integer or a date. */
export const markLiteral = (text: string): string => LITERAL_MARK + stripLiteralMarks(text);
export const stripLiteralMarks = (text: string): string =>
  text.includes(LITERAL_MARK) ? text.replaceAll(LITERAL_MARK, '') : text;
/** False for the text of a list, even if it begins with a marked item. */
export const isLiteral = (text: string): boolean => /^\ufdd1[\w:.+-]+$/.test(text);

/** True if an integer key follows another kind of key, so that parsing would reorder them. */
export function reordersKeys(text: string): boolean {
  if (!/"\d+"\s*:/.test(text)) return false;
  const first = text.search(/"\d*[^\d"\\][^"\\]*"\s*:/);
  return first >= 0 && /"\d+"\s*:/.test(text.slice(first));
}

export const markIntegerKeys = (text: string): string => text.replace(/"(?=\d+"\s*:)/g, `"${MARK}`);
export const stripKeyMarks = (text: string): string => text.replaceAll(MARK, '');

/** Adds the marker to an integer key, so that it keeps its position. */
export const markIntegerKey = (name: string): string => (/^\d+$/.test(name) ? MARK + name : name);

/** The JSON text of a parsed value, without its markers. */
export const formatMarkedJson = (value: object): string =>
  stripKeyMarks(stripLiteralMarks(JSON.stringify(value).replace(/(?<!\\)"\ufdd1(-?\d+)"/g, '$1')));

/** Quotes integers that JavaScript would round, and gives Python's NaN and Infinity a valid spelling. */
export function sanitizeJsonNumbers(text: string, mark: (digits: string) => string): string {
  if (!/(?<![.\d])\d{16}|NaN|Infinity/.test(text)) return text;
  const tokens =
    /"[^"\\]*(?:\\.[^"\\]*)*"?|(?<![.\dEe+-])-?\d{16,}(?![.\deE])|\bNaN\b|-?\bInfinity\b/gs;
  return text.replace(tokens, (token) => {
    if (token.startsWith('"')) return token;
    return /\d/.test(token)
      ? `"${mark(token)}"`
      : token.replace('NaN', 'null').replace('Infinity', '1e999');
  });
}

/** Lines that may precede the JSON: comments and Markdown code fences. */
export const JSON_COMMENTS = /^(?:\s*(?:```\w*|#.*|\/\/.*)\r?\n)+/;

/** True for JSON records, concatenated or in an array. Comments may precede them. */
export function looksLikeJson(text: string): boolean {
  if (!/^\s*[[{`#/]/.test(text.slice(0, 100))) return false;
  const first = text.replace(JSON_COMMENTS, '').trimStart();
  if (/^(\{\s*["}]|\[\s*(\{\s*["}]|\[\s*(["\-\d]|null|true|false|NaN)))/.test(first)) return true;
  // JSON lines whose records are arrays.
  const [line = ''] = first.split('\n', 1);
  if (!/^\[.*\]\s*$/.test(line)) return false;
  try {
    return Array.isArray(JSON.parse(line));
  } catch {
    return false;
  }
}
