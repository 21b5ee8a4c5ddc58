// Puts work and partial results into packets. A value that is too long for the header goes into the payload.
import { limits } from '../../base/limits.ts';
import { createValueDecoder, createValueEncoder } from '../../base/message-pack.ts';

/** Bytes reserved for the other fields of a header. */
const fieldsBytes = 1024;
const encoder = createValueEncoder();
const emptyPayload = new Uint8Array(0);

/** Puts a long value into the payload, and a short one into the header. */
export function packValue(value: unknown): {
  readonly inHeader: unknown;
  readonly payload: Uint8Array;
} {
  const bytes = encoder.encodeSharedRef(value);
  const isLong = bytes.length > limits.frameHeaderBytesMax - fieldsBytes;
  return isLong
    ? { inHeader: undefined, payload: bytes.slice() }
    : { inHeader: value, payload: emptyPayload };
}

export function unpackValue(inHeader: unknown, payload: Uint8Array): unknown {
  // Copies the payload: its buffer is only borrowed, and decoded byte arrays would point into it.
  return payload.length === 0 ? inHeader : createValueDecoder().decode(payload.slice());
}
