// Puts encoded work and partial results into packets. A value that is too long for the header goes into the payload.
import { limits } from '../../base/limits.ts';

/** Bytes reserved for the other fields of a header. */
const fieldsBytes = 1024;
const empty = new Uint8Array(0);

export const packValue = (value: Uint8Array) =>
  value.length > limits.frameHeaderBytesMax - fieldsBytes
    ? { inHeader: empty, payload: value }
    : { inHeader: value, payload: empty };

/** Copies a payload: its buffer is only borrowed. */
export const unpackValue = (inHeader: Uint8Array, payload: Uint8Array): Uint8Array =>
  payload.length === 0 ? inHeader : new Uint8Array(payload);
