// A worker's report on several hosts: its partial result, and the last bytes that its push has shared with rank 0, if they
// are few. They then travel up the control tree, and cost rank 0 no message.
//
//   shared bytes │ partial result │ triples [space, offset, bytes], u32 │ the number of triples, u8
import { concatArrays } from '../../../base/concat.ts';
import { limits } from '../../../base/limits.ts';
import type { ActorContext } from '../context.ts';
import {
  decodeForwarded,
  encodeForwarded,
  type PieceTransfer,
  type SharedBytes,
} from '../messages.ts';
import { findSchedulerHosts } from '../sharing.ts';
import type { Spaces } from '../spaces.ts';

type Transfer = SharedBytes | PieceTransfer;

const rangesMax = 255;

/** With a pipeline, the bytes of a later clock could overtake an attachment. Rows of tables are counted by the mailbox. */
function canAttach({ plan }: ActorContext, { ranges }: SharedBytes): boolean {
  let bytes = 0;
  for (let i = 0; i < ranges.length; i += 4) {
    if (ranges[i + 1]! < plan.tables.length) return false;
    bytes += ranges[i + 3]!;
  }
  // An invalid range must arrive unchanged, to be reported.
  const isValid = ranges.every((number) => number === number >>> 0);
  return (
    isValid &&
    plan.pipeline === 0 &&
    ranges.length <= 4 * rangesMax &&
    bytes <= limits.relayedBytesMax
  );
}

/** Returns the encoded report, and the transfers that must precede it. */
export function encodeReport(actor: ActorContext, partial: unknown, shared: readonly Transfer[]) {
  const last = shared.findLast(({ to }) => to === findSchedulerHosts(actor.plan));
  const attached = last?.kind === 'shared' && canAttach(actor, last) ? last : undefined;
  const ranges = attached?.ranges ?? [];
  const [parts, trailer]: [Uint8Array[], Uint8Array] = [[], new Uint8Array(3 * ranges.length + 1)];
  for (let i = 0; i < ranges.length; i += 4) {
    parts.push(actor.arena.u8.subarray(ranges[i], ranges[i]! + ranges[i + 3]!));
    for (let byte = 0; byte < 12; byte++)
      trailer[3 * i + byte] = ranges[i + 1 + (byte >> 2)]! >>> (8 * (byte & 3));
  }
  trailer[trailer.length - 1] = ranges.length / 4;
  return {
    partial: concatArrays([...parts, encodeForwarded(partial), trailer], Uint8Array),
    shared: shared.filter((transfer) => transfer !== attached),
  };
}

/** Writes a report's shared bytes to the memory, and returns its partial result. */
export function openReport(memory: Uint8Array, spaces: Spaces, report: Uint8Array): unknown {
  const trailer = report.length - 1 - 12 * report.at(-1)!;
  let end = 0;
  for (let at = trailer; at < report.length - 1; at += 12) {
    const view = new DataView(report.buffer, report.byteOffset + at);
    const [space = 0, offset = 0, bytes = 0] = [0, 4, 8].map((field) =>
      view.getUint32(field, true),
    );
    memory.set(report.subarray(end, (end += bytes)), spaces.at({ space, offset, bytes }));
  }
  // Decoded arrays are views of these bytes, so they get a buffer of their own.
  return decodeForwarded(report.slice(end, trailer));
}
