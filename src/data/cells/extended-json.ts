// Decodes MongoDB Extended JSON (canonical and relaxed), in which an object with a `$` key wraps a single value:
//
//   {"$numberInt": "50"}  →  50        {"$date": {"$numberLong": "0"}}  →  "1970-01-01T00:00:00.000Z"

export type Fields = Readonly<Record<string, unknown>>;

const readMember = (content: unknown, key: string) => (content as Fields | null)?.[key];

const formatInstant = (ms: number): string | undefined => new Date(ms).toJSON() ?? undefined;

/** NaN and infinite numbers are missing. Integers that a double would round stay texts, as in plain JSON. */
export function decodeNumber(text: string): string | number | null {
  if (/^-?(NaN|Infinity)$/.test(text)) return null;
  return /^(-?\d{16,})?$/.test(text) || Number.isNaN(Number(text)) ? text : Number(text);
}

/** The value that `object` wraps; undefined for an ordinary object. */
export function unwrapValue(object: Fields): unknown {
  const [key = '', other] = Object.keys(object);
  if (key[0] !== '$' || other !== undefined) return undefined;
  const content = object[key];
  const isText = typeof content === 'string';
  if (key.startsWith('$number')) return isText ? decodeNumber(content) : content;
  if (/^.(oid|uuid|symbol)$/.test(key)) return content;
  if (key === '$binary') return readMember(content, 'base64');
  if (key === '$timestamp') return formatInstant(1000 * Number(readMember(content, 't')));
  if (key !== '$date') return key === '$undefined' ? null : undefined;
  return isText ? content : formatInstant(Number(readMember(content, '$numberLong') ?? content));
}

/** Replaces all wrappers inside a parsed record by their values, in place. `mark`: for texts of numbers and dates. */
export function decodeExtendedJson(record: object, mark: (text: string) => string): object {
  for (const [key, member] of Object.entries(record as Fields)) {
    if (typeof member !== 'object' || member === null) continue;
    const value = unwrapValue(member as Fields);
    const isLiteral =
      typeof value === 'string' && /^.(number|date|timestamp)/.test(Object.keys(member)[0]!);
    if (value === undefined) decodeExtendedJson(member, mark);
    else (record as Record<string, unknown>)[key] = isLiteral ? mark(value) : value;
  }
  return record;
}

/** True if a column is named after a wrapper, as in `size.$numberInt`, or after the fields of Spark's vectors. A model with one needs the wrappers kept. */
export const hasWrapperColumn = (names: Iterable<string>): boolean =>
  [...names].some((name) =>
    /\.\$(number|oid|date|uuid|symbol|binary|timestamp|undefined)|\.values\.0$/.test(name),
  );
