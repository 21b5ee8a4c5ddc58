// Delta encoding of plain data, for probe-parts.ts. The probes of a table's files differ in a few numbers, so hosts send
// only these. A decoded value shares all unchanged objects with its base, such as the names of the columns.
import { isDeepStrictEqual } from 'node:util';
import { isPlain } from '../cells/records.ts';

type Fields = Readonly<Record<string, unknown>>;

/** `[]`: no value. `[value]`: a new one. An object: the deltas of the fields that have changed. */
type Delta = readonly unknown[] | { readonly [field: string]: Delta };

const hasFields = (value: unknown): value is Fields =>
  typeof value === 'object' && value !== null && isPlain(value);

/** Undefined if the values are equal. */
function computeDelta(base: unknown, value: unknown): Delta | undefined {
  if (base === value) return undefined;
  if (value === undefined) return [];
  if (!hasFields(base) || !hasFields(value))
    return isDeepStrictEqual(base, value) ? undefined : [value];
  const changes = Object.keys({ ...base, ...value }).flatMap((field) => {
    const delta = computeDelta(base[field], value[field]);
    return delta ? [[field, delta] as const] : [];
  });
  return changes.length > 0 ? Object.fromEntries(changes) : undefined;
}

function applyDelta(base: unknown, delta: Delta): unknown {
  if (!hasFields(delta)) return delta[0];
  const value = { ...(base as Fields) };
  for (const [field, change] of Object.entries(delta)) {
    value[field] = applyDelta(value[field], change);
    if (value[field] === undefined) Reflect.deleteProperty(value, field);
  }
  return value;
}

/** Each value as its change from the one before. `base` precedes the first. */
export const encodeDeltas = <T extends object>(base: T | null, values: readonly T[]): Delta[] =>
  values.map((value, i) => computeDelta(values[i - 1] ?? base, value) ?? {});

export function decodeDeltas<T extends object>(base: T | null, deltas: readonly Delta[]): T[] {
  let value = base;
  return deltas.map((delta) => (value = applyDelta(value, delta) as T));
}
