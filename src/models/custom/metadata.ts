// Passes the metadata from a program's `prepare` to the supervisor, as JSON in shared memory. It is saved as JSON too, so the
// training and a loaded model see the same values.
import { SystemError, toFault } from '../../base/errors.ts';
import { msg } from '../../base/message.ts';
import type { Arena } from '../../engine/memory/arena.ts';

/** Buffer with the address and the length of the text: 2 × f64. */
export const metadataBuffer = 'metadata';

/** A replacer for `JSON.stringify` that throws for the values that it would change. */
function requireJson(this: Readonly<Record<string, unknown>>, key: string): unknown {
  const value = this[key];
  const kind = Object.prototype.toString.call(value).slice('[object '.length, -1);
  if (['Object', 'Array', 'String', 'Boolean', 'Null', 'Undefined'].includes(kind)) return value;
  if (Number.isFinite(value)) return value;
  throw new Error(`got ${kind === 'Number' ? String(value) : kind}${key && ` at "${key}"`}`);
}

/** @throws ERR_PROGRAM */
function encodeMetadata(metadata: unknown): Uint8Array {
  try {
    return new TextEncoder().encode(JSON.stringify(metadata, requireJson) ?? '');
  } catch (cause) {
    const rule = "prepare's metadata must be JSON data: strings, finite numbers, arrays, objects";
    throw new SystemError('ERR_PROGRAM', msg`${rule}; ${toFault(cause).message}`, { cause });
  }
}

export function storeMetadata(arena: Arena, metadata: unknown, buffer: number): void {
  const bytes = encodeMetadata(metadata);
  const at = arena.allocate(bytes.length);
  arena.u8.set(bytes, at);
  arena.f64.set([at, bytes.length], buffer / 8);
}

/** Undefined if the program has none. */
export function readMetadata({ f64, u8 }: Arena, buffer: number): unknown {
  const [at = 0, length = 0] = f64.subarray(buffer / 8);
  return length === 0 ? undefined : JSON.parse(new TextDecoder().decode(u8.slice(at, at + length)));
}
