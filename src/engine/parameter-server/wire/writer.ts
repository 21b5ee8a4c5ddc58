// Builds payloads in a staging buffer in the calling thread's scratch, since kernels can only access that memory. Each
// full payload is copied out.
//
//   scratch = stage (wireBytesMax) │ values, decoded or not yet (2 ×) │ lists (1 ×) │ rows to merge
import { limits } from '../../../base/limits.ts';
import { borrowCopy } from '../../transport/payloads.ts';
import type { FoldPlace } from '../types.ts';
import { HEADER_BYTES, padded, type Section } from './format.ts';

const LIST_BYTES = 256 * 1024;
export const listRows = LIST_BYTES / 4;

function layOutStage(place: FoldPlace) {
  const stage = place.scratch;
  const values = stage + limits.wireBytesMax;
  const lists = values + 2 * limits.wireBytesMax;
  const merge = lists + limits.wireBytesMax;
  const scratchBytes = place.scratch + place.scratchBytes - merge;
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
    merge: { ...place, scratch: merge, scratchBytes },
  };
}

type Stage = ReturnType<typeof layOutStage>;

/** Cached, since every section of a payload needs the layout. */
const stages = new WeakMap<FoldPlace, Stage>();

/** The parts of a thread's scratch, as byte offsets. */
export function stageOf(place: FoldPlace): Stage {
  const stage = stages.get(place) ?? layOutStage(place);
  stages.set(place, stage);
  return stage;
}

type Header = Omit<Section, 'body' | 'bodyBytes'>;

export type Writer = ReturnType<typeof openWriter>;

export function openWriter(place: FoldPlace) {
  const { u8, i32 } = place.arena;
  const { stage } = stageOf(place);
  const payloads: Uint8Array[] = [];
  let used = 0;
  const flush = (): void => {
    if (used > 0) payloads.push(borrowCopy(u8.subarray(stage, stage + used)));
    used = 0;
  };
  return {
    place,
    /** Bytes that still fit into this payload. */
    room: () => limits.wireBytes - used,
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
