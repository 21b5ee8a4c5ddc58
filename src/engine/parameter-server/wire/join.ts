// Joins short payloads (format.ts), so that a clock costs one message for each host, however many tables and partitions it changes.
import { copyBytes } from '../../../base/copy.ts';
import { acquirePayload, releasePayload } from '../../transport/payloads.ts';

/** Joins successive payloads up to `bytesMax`, and takes their references over. Sections keep their order. */
export function joinPayloads(payloads: readonly Uint8Array[], bytesMax: number): Uint8Array[] {
  const groups: { readonly parts: Uint8Array[]; bytes: number }[] = [];
  for (const payload of payloads) {
    if ((groups.at(-1)?.bytes ?? Infinity) + payload.length > bytesMax)
      groups.push({ parts: [], bytes: 0 });
    groups.at(-1)!.parts.push(payload);
    groups.at(-1)!.bytes += payload.length;
  }
  return groups.map(({ parts, bytes }) => {
    if (parts.length === 1) return parts[0]!;
    const joined = acquirePayload(bytes);
    let at = 0;
    for (const part of parts) {
      copyBytes(part, joined, at);
      at += part.length;
      releasePayload(part);
    }
    return joined;
  });
}
