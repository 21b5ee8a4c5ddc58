// Moves blocks of words from host to host. After each stratum, the block of a host's first part goes to the host
// before it. The block is sent while it is sampled: each range of words is packed in place (assembly/lda/pack.ts) and
// sent as soon as it is done, so only the transfer of the last range can delay the next stratum.
//
//   sender     sample │ pack │ sample │ pack │ sample │ pack │ its other blocks …
//                            ╰─ send ─▶      ╰─ send ─▶      ╰─ send ─▶
//   receiver   piece `inbox`: [ packed lengths │ packed entries ], unpacked in the next stratum
//
// A host has two inboxes and uses them in turn, since the next block may arrive before the last one is unpacked.
import type { Range } from '../../../base/ranges.ts';
import { align } from '../../../engine/memory/address.ts';
import { firstWorkerOfPart, hostOfWorker, hostParts } from '../../core/parallel/phases.ts';
import { blockStart, entriesBefore, type LdaContext } from './layout.ts';
import { buildBlock, dropBlock, getWordBlock, wordCountsAddress } from './words.ts';

export const inboxCount = 2;

const codeBytes = ({ state }: LdaContext) => (state.shape.bits < 16 ? 2 : 4);

const localParts = (ctx: LdaContext): Range =>
  hostParts(ctx, ctx.partitions, hostOfWorker(ctx, ctx.worker));

/** True if the blocks that a part has sampled leave this host. */
function sendsBlocks(ctx: LdaContext, part: number): boolean {
  const { first, last } = localParts(ctx);
  return part === first && last - first < ctx.partitions;
}

/** Upper bound of the bytes of a packed block. */
function maxPackedBytes(ctx: LdaContext, block: number): number {
  const words = blockStart(ctx, block + 1) - blockStart(ctx, block);
  const entries = entriesBefore(ctx, block + 1) - entriesBefore(ctx, block);
  const tokens = ctx.kernels.i32_total(words, wordCountsAddress(ctx, block));
  const minLargeCount = 2 ** (8 * codeBytes(ctx) - ctx.state.shape.bits);
  const largeCounts = Math.min(entries, Math.floor(tokens / minLargeCount));
  return (words + entries) * codeBytes(ctx) + 4 * largeCounts;
}

/** Allocates this host's inboxes, if `part` is its first one. */
export function allocateInboxes(ctx: LdaContext, part: number): void {
  if (!sendsBlocks(ctx, part)) return;
  const sizes = Array.from({ length: ctx.partitions }, (_, block) => maxPackedBytes(ctx, block));
  const bytes = align(Math.max(...sizes), 16);
  for (let inbox = 0; inbox < inboxCount; inbox++) {
    ctx.pieces('inbox').lay(inbox, bytes, ctx.arena.allocate(bytes));
  }
}

/** A block of words in a round: the number of strata sampled so far. */
type BlockInRound = { readonly block: number; readonly round: number };

/**
 * Returns a function that sends a range of the block's words, numbered from its first, to the host that samples them
 * in the next round. Call it for all ranges in order. Undefined if the block stays on this host.
 */
export function createBlockSender(
  ctx: LdaContext,
  part: number,
  { block, round }: BlockInRound,
): ((words: Range) => void) | undefined {
  if (!sendsBlocks(ctx, part)) return undefined;
  const { partitions: grid } = ctx;
  const to = firstWorkerOfPart(ctx, grid, (part + grid - 1) % grid);
  const inbox = { name: 'inbox', piece: (round + 1) % inboxCount };
  const { count, rows, lengths, entries } = getWordBlock(ctx, block);
  const [{ bits }, code] = [ctx.state.shape, codeBytes(ctx)];
  let offset = 0;
  return ({ first, last }) => {
    const end = ctx.kernels.lda_pack(first, last, bits, offset, rows, lengths, entries) >>> 0;
    const packedLengths = { at: lengths + first * code, bytes: (last - first) * code };
    const packedEntries = { at: entries + offset, bytes: end - offset };
    ctx.send(to, packedLengths, { ...inbox, first: first * code });
    ctx.send(to, packedEntries, { ...inbox, first: count * code + offset });
    ctx.flush();
    offset = end;
  };
}

/** Unpacks a block if it has come from another host, into the memory of the block that has left. */
export function receiveBlock(ctx: LdaContext, { block, round }: BlockInRound): void {
  if (ctx.pieces('entries').has(block)) return;
  const { partitions: grid } = ctx;
  const { first, last } = localParts(ctx);
  dropBlock(ctx, (block + grid - (last - first)) % grid);
  buildBlock(ctx, block);
  const { count, rows, lengths, entries } = getWordBlock(ctx, block);
  const packedLengths = ctx.pieces('inbox').at(round % inboxCount);
  const packedEntries = packedLengths + count * codeBytes(ctx);
  const { bits } = ctx.state.shape;
  ctx.kernels.lda_unpack(count, bits, packedLengths, packedEntries, rows, lengths, entries);
}
