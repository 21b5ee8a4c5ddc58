// Builds payloads in a staging buffer in the calling thread's scratch, since kernels can only access that memory. Each
// full payload is copied out.
//
//   scratch = stage (wireBytesMax) │ values, decoded or not yet (2 ×) │ lists (1 ×) │ rows to merge
import { limits } from '../../../base/limits.ts';
import { acquirePayloadCopy } from '../../transport/payloads.ts';
import type { FoldContext } from '../types.ts';
import { HEADER_BYTES, padded, type Section } from './format.ts';

const LIST_BYTES = 256 * 1024;
export const listRows = LIST_BYTES / 4;

function layOutStaging(ctx: FoldContext) {
  const stage = ctx.scratch;
  const values = stage + limits.wireBytesMax;
  const lists = values + 2 * limits.wireBytesMax;
  const merge = lists + limits.wireBytesMax;
  const scratchBytes = ctx.scratch + ctx.scratchBytes - merge;
  const list = (index: number) => lists + index * LIST_BYTES;
  return {
    stage,
    values,
    /** Space for two long lists, or for many short ones (`listRows`). */
    picks: lists,
    rows: lists + limits.wireBytesMax / 2,
    touched: list(0),
    counts: list(1),
    listed: list(2),
    entryRows: list(3),
    entryCounts: list(4),
    runs: list(5),
    head: list(6),
    /** For merging sparse rows without touching the other parts. */
    merge: { ...ctx, scratch: merge, scratchBytes },
  };
}

type StagingLayout = ReturnType<typeof layOutStaging>;

/** Cached, since every section of a payload needs the layout. */
const layouts = new WeakMap<FoldContext, StagingLayout>();

/** The parts of a thread's scratch, as byte offsets. */
export function getStaging(ctx: FoldContext): StagingLayout {
  const layout = layouts.get(ctx) ?? layOutStaging(ctx);
  layouts.set(ctx, layout);
  return layout;
}

type Header = Omit<Section, 'body' | 'bodyBytes'>;

export type PayloadWriter = ReturnType<typeof createPayloadWriter>;

export function createPayloadWriter(ctx: FoldContext) {
  const { u8, i32 } = ctx.arena;
  const { stage } = getStaging(ctx);
  const payloads: Uint8Array[] = [];
  let used = 0;
  const flush = (): void => {
    if (used > 0) payloads.push(acquirePayloadCopy(u8.subarray(stage, stage + used)));
    used = 0;
  };
  return {
    place: ctx,
    /** Bytes that still fit into this payload. */
    freeBytes: () => limits.wireBytes - used,
    isEmpty: () => used === 0,
    /** Appends a section header and returns the address of its body. The caller must fill all `bodyBytes`. */
    section(header: Header, bodyBytes: number): number {
      const { table, kind, encoding, first, count } = header;
      const at = stage + used;
      const body = at + HEADER_BYTES;
      const end = body + padded(bodyBytes);
      i32.set([table | (kind << 16) | (encoding << 24), first, count, bodyBytes], at / 4);
      u8.fill(0, body + bodyBytes, end);
      used = end - stage;
      return body;
    },
    flush,
    /** All payloads; the writer must not be used again. */
    finish(): readonly Uint8Array[] {
      flush();
      return payloads;
    },
  };
}
