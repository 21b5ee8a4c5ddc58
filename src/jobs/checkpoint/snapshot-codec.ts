// Serialises the state of a run.
//
//   u32 length of the head · head, JSON: { clock, partitions, hosts, pass, random, state, parts: { name: bytes } } · the parts
//
// What JSON lacks is written as { "$": … }: infinities, −0, typed arrays, Map, Set, and an object that occurs again.
import { findViewType, isFloat64Array, isMap, isSet, readArrayTag } from '../../base/built-ins.ts';
import { SystemError } from '../../base/errors.ts';
import type { Snapshot } from '../../engine/program/passes.ts';
import type { Plain } from '../../engine/program/pass-state.ts';

export type Json =
  | string
  | number
  | boolean
  | null
  | readonly Json[]
  | { readonly [name: string]: Json };

const special = new Map<string, number | undefined>([
  ['Infinity', Infinity],
  ['-Infinity', -Infinity],
  ['NaN', NaN],
  ['-0', -0],
  ['undefined', undefined],
]);

const formatSpecial = (value: number | undefined) => (Object.is(value, -0) ? '-0' : String(value));

/** `seen`: the number of each object so far, in the order in which `fromJson` creates them. */
function encode(value: Plain, seen: Map<object, number>): Json {
  if (value === undefined || typeof value === 'number') {
    const name = formatSpecial(value);
    return special.has(name) ? { $: name } : (value as number);
  }
  if (typeof value === 'bigint') return { $: 'BigInt', of: String(value) };
  if (value === null || typeof value !== 'object') return value;
  if (seen.has(value)) return { $: 'same', of: seen.get(value)! };
  seen.set(value, seen.size);
  const encodeAll = (values: Iterable<Plain>) => Array.from(values, (child) => encode(child, seen));
  if (isFloat64Array(value)) return { $: encodeAll(value) };
  if (ArrayBuffer.isView(value)) {
    const bytes = Buffer.from(value.buffer, value.byteOffset, value.byteLength);
    return { $: readArrayTag(value)!, of: bytes.toString('base64') };
  }
  if (Array.isArray(value)) return encodeAll(value);
  if (isSet(value)) return { $: 'Set', of: encodeAll(value as Set<Plain>) };
  if (isMap(value)) return { $: 'Map', of: encodeAll([...(value as Map<Plain, Plain>)].flat()) };
  const fields = Object.entries(value as Readonly<Record<string, Plain>>);
  const object = Object.fromEntries(fields.map(([name, child]) => [name, encode(child, seen)]));
  return '$' in object ? { $: 'Object', of: object } : object;
}

export const toJson = (value: Plain): Json => encode(value, new Map());

type JsonObject = Readonly<Record<string, Json>>;

/** An object is listed in `seen` before its children are decoded, since they may refer to it. */
function decode(json: Json, seen: Plain[]): Plain {
  if (json === null || typeof json !== 'object') return json;
  const list = <T extends Plain>(value: T) => (seen.push(value), value);
  const decodeAll = (values: Json | undefined) =>
    (values as readonly Json[]).map((child) => decode(child, seen));
  if (Array.isArray(json)) return Object.assign(list([] as Plain[]), decodeAll(json));
  const { $: tag, of } = json as JsonObject;
  if (typeof tag === 'object') return list(Float64Array.from(decodeAll(tag) as number[]));
  if (tag === 'same') return seen[of as number];
  if (tag === 'BigInt') return BigInt(of as string);
  if (tag === 'Set') {
    const set = list(new Set<Plain>());
    for (const member of decodeAll(of)) set.add(member);
    return set;
  }
  if (tag === 'Map') {
    const [map, flat] = [list(new Map<Plain, Plain>()), decodeAll(of)];
    for (let i = 0; i < flat.length; i += 2) map.set(flat[i], flat[i + 1]);
    return map;
  }
  if (typeof tag === 'string' && typeof of === 'string') {
    const { buffer } = new Uint8Array(Buffer.from(of, 'base64'));
    return list(new (findViewType(tag))(buffer) as Plain);
  }
  if (tag !== undefined && tag !== 'Object') return special.get(tag as string);
  const object = list({});
  const fields = Object.entries((tag === undefined ? json : of) as JsonObject);
  const decoded = Object.fromEntries(fields.map(([name, child]) => [name, decode(child, seen)]));
  // Unlike an assignment, this also copies a field named `__proto__`.
  return Object.defineProperties(object, Object.getOwnPropertyDescriptors(decoded));
}

export const fromJson = (json: Json): Plain => decode(json, []);

type Header = Omit<Snapshot, 'state' | 'parts'> & {
  readonly state: Json;
  readonly parts: Readonly<Record<string, number>>;
};

/** The serialised state as a list of buffers, so that the parts are not copied. */
export function encodeSnapshotChunks({ state, parts, ...rest }: Snapshot): readonly Uint8Array[] {
  const sizes = Object.fromEntries(
    Object.entries(parts).map(([name, bytes]) => [name, bytes.length]),
  );
  const header: Header = { ...rest, state: toJson(state), parts: sizes };
  const text = new TextEncoder().encode(JSON.stringify(header));
  const length = new Uint8Array(4);
  new DataView(length.buffer).setUint32(0, text.length, true);
  return [length, text, ...Object.values(parts)];
}

export const encodeSnapshot = (snapshot: Snapshot): Uint8Array =>
  Buffer.concat(encodeSnapshotChunks(snapshot));

/** @throws ERR_DATA when the bytes end too early. */
export function decodeSnapshot(bytes: Uint8Array): Snapshot {
  const truncatedError = () =>
    new SystemError('ERR_DATA', `the checkpoint is truncated after ${bytes.length} bytes`);
  if (bytes.length < 4) throw truncatedError();
  const length = new DataView(bytes.buffer, bytes.byteOffset).getUint32(0, true);
  if (bytes.length < 4 + length) throw truncatedError();
  const text = new TextDecoder().decode(bytes.subarray(4, 4 + length));
  const { state, parts: sizes, ...rest } = JSON.parse(text) as Header;
  let offset = 4 + length;
  const parts = Object.entries(sizes).map(([name, size]): [string, Uint8Array] => {
    // In shared memory, so that the run's threads need no copy.
    const part = new Uint8Array(new SharedArrayBuffer(size));
    if (offset + size > bytes.length) throw truncatedError();
    part.set(bytes.subarray(offset, offset + size));
    offset += size;
    return [name, part];
  });
  return { ...rest, state: fromJson(state), parts: Object.fromEntries(parts) };
}
