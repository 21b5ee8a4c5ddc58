// Decodes MongoDB Extended JSON (canonical and relaxed), in which an object with a `$` key wraps a single value:
//
//   {"$numberInt": "50"}  →  50        {"$date": {"$numberLong": "0"}}  →  "1970-01-01T00:00:00.000Z"

type Fields = Readonly<Record<string, unknown>>;

const readField = (content: unknown, key: string) => (content as Fields | null)?.[key];

/**
 * The text of a wrapped number, id or date; undefined for other objects. Single rows need only these types, and the
 * code that reads them in browsers must stay small.
 */
export function unwrapText(object: Fields): string | undefined {
  const key = Object.keys(object).join();
  const content = object[key];
  if (!/^\$(number\w+|oid|date)$/.test(key)) return undefined;
  if (typeof content === 'string') return content;
  return new Date(Number(readField(content, '$numberLong') ?? content)).toJSON() ?? undefined;
}

/** NaN and infinite numbers are missing. Integers that a double would round stay texts, as in plain JSON. */
function decodeNumber(text: string): string | number | null {
  if (/^-?(NaN|Infinity)$/.test(text)) return null;
  return /^(-?\d{16,})?$/.test(text) || Number.isNaN(Number(text)) ? text : Number(text);
}

/** The value that `object` wraps; undefined for an ordinary object. */
function unwrapValue(object: Fields): unknown {
  const key = Object.keys(object).join();
  const content = object[key];
  if (key.startsWith('$number'))
    return typeof content === 'string' ? decodeNumber(content) : content;
  if (key === '$uuid' || key === '$symbol') return content;
  if (key === '$binary') return readField(content, 'base64');
  if (key === '$timestamp') return unwrapText({ $date: 1000 * Number(readField(content, 't')) });
  return key === '$undefined' ? null : unwrapText(object);
}

/** Replaces all wrappers inside a parsed record by their values, in place. */
export function decodeExtendedJson(record: object): object {
  for (const [key, member] of Object.entries(record as Fields)) {
    if (typeof member !== 'object' || member === null) continue;
    const value = unwrapValue(member as Fields);
    if (value === undefined) decodeExtendedJson(member);
    else (record as Record<string, unknown>)[key] = value;
  }
  return record;
}

/** True if a column is named after a wrapper, as in `size.$numberInt`. A model with one needs the wrappers kept. */
export const hasWrapperColumn = (names: Iterable<string>): boolean =>
  [...names].some((name) =>
    /\.\$(number|oid|date|uuid|symbol|binary|timestamp|undefined)/.test(name),
  );
