// Moves blocks of words from host to host (src/models/core/parallel/rotation.ts). After each stratum, the block of a
// host's first part goes to the host before it. A large block is sent while it is sampled: each range of words is packed
// (assembly/lda/pack.ts) as soon as it is done, so only the transfer of the last ranges can delay the next stratum.
//
//   sender     sample │ pack │ sample │ pack │ sample │ pack │ its other blocks …
//                            ╰─ send ─▶      ╰─ send ─▶      ╰─ send ─▶                from a piece `outbox`
//   receiver   piece `inbox`: [ packed lengths │ packed entries ], unpacked in the next stratum
//
// A host has an outbox and an inbox for each stratum of a round, and uses them in turn. One more inbox holds the block
// that has arrived at the end of the previous round.
import { maxBy, upTo } from '../../../base/lists.ts';
import type { Range } from '../../../base/ranges.ts';
import { align } from '../../../engine/memory/address.ts';
import { firstWorkerOfPart, hostOfWorker, hostParts } from '../../core/parallel/phases.ts';
import { chooseDepth } from '../../core/parallel/rotation.ts';
import {
  blockStart,
  entriesBefore,
  ldaShape,
  type LdaContext,
  type LdaBaseContext,
} from './layout.ts';
import { buildBlock, dropBlock, getWordBlock, tableSizes, wordCountsAddress } from './words.ts';

/** Packed bytes are sent in messages of at least this size. */
const minMessageBytes = 256 * 1024;

const codeBytes = (ctx: LdaBaseContext) => (ldaShape(ctx).bits < 16 ? 2 : 4);

const localParts = (ctx: LdaContext): Range =>
  hostParts(ctx, ctx.partitions, hostOfWorker(ctx, ctx.worker));

/** True if the blocks that a part has sampled leave this host. */
function sendsBlocks(ctx: LdaContext, part: number): boolean {
  const { first, last } = localParts(ctx);
  return part === first && last - first < ctx.partitions;
}

/** Upper bound of the bytes of a packed block. */
function maxPackedBytes(ctx: LdaBaseContext, block: number): number {
  const words = blockStart(ctx, block + 1) - blockStart(ctx, block);
  const entries = entriesBefore(ctx, block + 1) - entriesBefore(ctx, block);
  const tokens = ctx.kernels.i32_total(words, wordCountsAddress(ctx, block));
  const minLargeCount = 2 ** (8 * codeBytes(ctx) - ldaShape(ctx).bits);
  const largeCounts = Math.min(entries, Math.floor(tokens / minLargeCount));
  return (words + entries) * codeBytes(ctx) + 4 * largeCounts;
}

/** `depth`: maximum number of strata in a round. `boxBytes`: size of an inbox or outbox. */
export type RotationPlan = Readonly<Record<'depth' | 'boxBytes', number>>;

export function planRotation(ctx: LdaBaseContext): RotationPlan {
  const { partitions: grid } = ctx;
  const boxBytes = align(
    maxBy(upTo(grid), (block) => maxPackedBytes(ctx, block), 0),
    16,
  );
  // Between two workers of a host, a block waits unpacked.
  const unpacked = ctx.workers > ctx.hosts.length ? maxBy(tableSizes(ctx).entries) : 0;
  return { boxBytes, depth: chooseDepth(ctx, grid, 2 * boxBytes + unpacked) };
}

/** Allocates this host's inboxes and outboxes, if `part` is its first one. */
export function allocateBoxes(
  ctx: LdaContext,
  part: number,
  { depth, boxBytes }: RotationPlan,
): void {
  if (!sendsBlocks(ctx, part)) return;
  for (const [name, count] of Object.entries({ inbox: depth + 1, outbox: depth })) {
    for (const box of upTo(count))
      ctx.pieces(name).lay(box, boxBytes, ctx.arena.allocate(boxBytes));
  }
}

/** `step`: number of strata sampled so far. */
export type RotationStep = Readonly<Record<'step' | 'depth', number>>;

/**
 * Sends a block to the host that samples it in the next stratum. Call `send` for all ranges of its words in order,
 * numbered from its first, and then `close`. Undefined if the block stays on this host.
 */
export function createBlockSender(
  ctx: LdaContext,
  { part, block }: Readonly<Record<'part' | 'block', number>>,
  { step, depth }: RotationStep,
) {
  if (!sendsBlocks(ctx, part)) return undefined;
  const { partitions: grid } = ctx;
  const to = firstWorkerOfPart(ctx, grid, (part + grid - 1) % grid);
  const outbox = ctx.pieces('outbox').at(step % depth);
  const queue = (from: number, first: number, bytes: number) => {
    ctx.arena.copy(outbox + first, from, bytes);
    ctx.send(
      to,
      { at: outbox + first, bytes },
      { name: 'inbox', piece: (step + 1) % (depth + 1), first },
    );
  };
  const { count, rows, lengths, entries } = getWordBlock(ctx, block);
  const [{ bits }, code] = [ctx.state.shape, codeBytes(ctx)];
  let [offset, flushed] = [0, 0];
  return {
    send({ first, last }: Range): void {
      const end = ctx.kernels.lda_pack(first, last, bits, offset, rows, lengths, entries) >>> 0;
      queue(lengths + first * code, first * code, (last - first) * code);
      queue(entries + offset, count * code + offset, end - offset);
      offset = end;
      if (end - flushed < minMessageBytes) return;
      flushed = end;
      ctx.flush();
    },
    close: () => dropBlock(ctx, block),
  };
}

/** Unpacks a block if it has come from another host. */
export function receiveBlock(ctx: LdaContext, block: number, { step, depth }: RotationStep): void {
  if (ctx.pieces('entries').has(block)) return;
  buildBlock(ctx, block);
  const { count, rows, lengths, entries } = getWordBlock(ctx, block);
  const packedLengths = ctx.pieces('inbox').at(step % (depth + 1));
  const packedEntries = packedLengths + count * codeBytes(ctx);
  const { bits } = ctx.state.shape;
  ctx.kernels.lda_unpack(count, bits, packedLengths, packedEntries, rows, lengths, entries);
}
