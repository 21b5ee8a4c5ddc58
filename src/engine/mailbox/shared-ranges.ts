// Copies the bytes that threads share (src/engine/runtime/sharing.ts) from a host's memory into packets, and back.
import { assert } from '../../base/assert.ts';
import { copyBytes } from '../../base/copy.ts';
import { limits } from '../../base/limits.ts';
import { sumBy } from '../../base/lists.ts';
import type { SpaceRange, Spaces } from '../runtime/spaces.ts';
import { acquirePayload } from '../transport/payloads.ts';

export type SharedMemory = {
  /** Runs a copy to or from the host's memory. A pipelined run locks the tables: pushes read them, and the scheduler folds. */
  withLock(kind: 'read' | 'write', copy: () => void): void;
  /** The host's memory. `spaces` has the addresses of buffers and tables in it. */
  readonly memory: Uint8Array;
  readonly spaces: Spaces;
  /** Tables come first in `spaces`. */
  readonly tables: readonly { readonly rowBytes: number }[];
};

/** A range of a space on another host, and the address of its bytes on this one. */
type AddressedRange = SpaceRange & { readonly at: number };

/** A packet ends between the rows of a table, which may change before the next one. Only a longer row is split. */
function countFittingBytes(
  { tables }: SharedMemory,
  { space, offset, bytes }: SpaceRange,
  freeBytes: number,
): number {
  if (bytes <= freeBytes) return bytes;
  const rowBytes = tables[space]?.rowBytes ?? 1;
  if (rowBytes > limits.wireBytes) return freeBytes;
  return Math.max(0, freeBytes - ((offset + freeBytes) % rowBytes));
}

/** Divides quadruples [at, space, offset, bytes] into the parts of packets of at most limits.wireBytes. */
export function* splitIntoPackets(
  host: SharedMemory,
  numbers: readonly number[],
): Generator<readonly AddressedRange[]> {
  let [parts, freeBytes]: [AddressedRange[], number] = [[], limits.wireBytes];
  for (let i = 0; i < numbers.length; i += 4) {
    const [at = 0, space = 0, offset = 0, totalBytes = 0] = numbers.slice(i, i + 4);
    for (let done = 0; done < totalBytes;) {
      const bytes = countFittingBytes(
        host,
        { space, offset: offset + done, bytes: totalBytes - done },
        freeBytes,
      );
      if (bytes > 0) parts.push({ at: at + done, space, offset: offset + done, bytes });
      freeBytes -= bytes;
      done += bytes;
      if (done === totalBytes) break;
      yield parts;
      [parts, freeBytes] = [[], limits.wireBytes];
    }
  }
  if (parts.length > 0) yield parts;
}

/** `ranges`: triples [space, offset, bytes]. */
export function readPacket(host: SharedMemory, parts: readonly AddressedRange[]) {
  const payload = acquirePayload(sumBy(parts, ({ bytes }) => bytes));
  host.withLock('read', () => {
    let end = 0;
    for (const { at, bytes } of parts) {
      copyBytes(host.memory.subarray(at, at + bytes), payload, end);
      end += bytes;
    }
  });
  return { ranges: parts.flatMap(({ space, offset, bytes }) => [space, offset, bytes]), payload };
}

export function storePacket(
  host: SharedMemory,
  ranges: readonly number[],
  payload: Uint8Array,
): void {
  host.withLock('write', () => {
    for (let i = 0, at = 0; i < ranges.length; i += 3) {
      const [space = 0, offset = 0, bytes = 0] = ranges.slice(i, i + 3);
      assert(at + bytes <= payload.length, 'a packet has the bytes that it names');
      copyBytes(
        payload.subarray(at, (at += bytes)),
        host.memory,
        host.spaces.at({ space, offset, bytes }),
      );
    }
  });
}
