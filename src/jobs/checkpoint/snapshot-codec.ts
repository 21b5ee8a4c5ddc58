// Serialises the state of a run.
//
//   u32 length of the head · head, JSON: { clock, partitions, hosts, pass, random, state, parts: { name: bytes } } · the parts
//
// JSON has no infinities, no −0 and no Float64Array, so these are written as { "$": … }.
import { isFloat64Array } from '../../base/built-ins.ts';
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

export function toJson(value: Plain): Json {
  if (value === undefined || typeof value === 'number') {
    const name = formatSpecial(value);
    return special.has(name) ? { $: name } : (value as number);
  }
  if (value === null || typeof value !== 'object') return value;
  if (isFloat64Array(value)) return { $: Array.from(value, toJson) };
  if (Array.isArray(value)) return value.map(toJson);
  return Object.fromEntries(
    Object.entries(value as Readonly<Record<string, Plain>>).map(([name, child]) => [
      name,
      toJson(child),
    ]),
  );
}

export function fromJson(json: Json): Plain {
  if (json === null || typeof json !== 'object') return json;
  if (Array.isArray(json)) return json.map(fromJson);
  const { $: tagged, ...rest } = json as Readonly<Record<string, Json>>;
  if (typeof tagged === 'string') return special.get(tagged);
  if (tagged !== undefined) {
    return Float64Array.from(tagged as readonly Json[], (cell) => fromJson(cell) as number);
  }
  return Object.fromEntries(Object.entries(rest).map(([name, child]) => [name, fromJson(child)]));
}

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
