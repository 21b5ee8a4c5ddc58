// Puts batches of work and of partial results into packets. Values that are too long for the header go into the payload.
import { limits } from '../../base/limits.ts';
import type { Packet } from '../transport/network.ts';

type Batch = { readonly values: Uint8Array };

const empty = new Uint8Array(0);

/** Half of a header is left for the other fields. */
export const packValue = (batch: Batch): Packet =>
  batch.values.length > limits.frameHeaderBytesMax / 2
    ? { header: { ...batch, values: empty }, payload: batch.values }
    : { header: batch, payload: empty };

/** Copies a payload: its buffer is only borrowed. */
export const unpackValue = <T extends Batch>(header: T, payload: Uint8Array): T =>
  payload.length === 0 ? header : { ...header, values: new Uint8Array(payload) };
