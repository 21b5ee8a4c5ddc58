// The word-topic table, distributed over the hosts. Block b of the words is piece b of `rows`, `lengths` and
// `entries`, on the host whose documents sample the block (rotation.ts). Between two passes block b belongs on its home
// host, which has the documents of part b.
//
//   rows      i32, words + 1      the first entry of each word, and the end of the last
//   lengths   i32, words          number of topics of each word
//   entries   { topic, n_kw }     described in assembly/lda/sample.ts
import { maxBy } from '../../../base/lists.ts';
import type { ArraySharing } from '../../core/solver/typed-program.ts';
import {
  blockStart,
  entriesBefore,
  ldaShape,
  type LdaContext,
  type LdaBaseContext,
} from './layout.ts';

type PieceAccess = Pick<LdaBaseContext, 'buffers' | 'pieces'>;

export const wordPieces = ['rows', 'lengths', 'entries'] as const;

/** Address of N_w of a block's first word. */
export const wordCountsAddress = (ctx: PieceAccess, block: number): number =>
  ctx.buffers.wordFrequencies.byteOffset + blockStart(ctx, block) * 4;

/** A block of words that is on this host: its first word, the number of words, and the byte offsets of their table. */
export function getWordBlock(ctx: PieceAccess, block: number) {
  const first = blockStart(ctx, block);
  return {
    first,
    count: blockStart(ctx, block + 1) - first,
    rows: ctx.pieces('rows').at(block),
    lengths: ctx.pieces('lengths').at(block),
    entries: ctx.pieces('entries').at(block),
  };
}

/** Byte offsets of a table's pieces. */
export type WordTable = Readonly<Record<(typeof wordPieces)[number], number>>;

/** A block's table, shifted for global word indices. Addresses may be negative: kernels compute modulo 2^32. */
export function getWordTable(ctx: PieceAccess, block: number): WordTable {
  const { first, rows, lengths, entries } = getWordBlock(ctx, block);
  return { rows: rows - first * 4, lengths: lengths - first * 4, entries };
}

/** Size in bytes of each block's `lengths` and `entries`, the pieces that go into a checkpoint. */
export function tableSizes(ctx: LdaBaseContext) {
  const sizes = (bytes: number, before: (block: number) => number) =>
    Array.from({ length: ctx.partitions }, (_, b) => bytes * (before(b + 1) - before(b)));
  return {
    lengths: sizes(4, (block) => blockStart(ctx, block)),
    entries: sizes(8, (block) => entriesBefore(ctx, block)),
  };
}

/** Splits the words into blocks, by the counts of all hosts. */
export function partitionWords(ctx: LdaBaseContext & ArraySharing): void {
  const { words, nComponents } = ldaShape(ctx);
  const { wordFrequencies: counts, blocks } = ctx.buffers;
  ctx.kernels.lda_blocks(words, nComponents, ctx.partitions, counts.byteOffset, blocks.byteOffset);
  ctx.shareArray(blocks);
}

/** Makes the table of a block, without topics. */
export function buildBlock(ctx: LdaContext, block: number): void {
  const { arena, kernels, hosts } = ctx;
  const allocatePiece = (name: (typeof wordPieces)[number], sizes: readonly number[]) => {
    const [pieces, bytes] = [ctx.pieces(name), sizes[block]!];
    // On several hosts any block may reuse the memory, so it has the capacity of the largest.
    return hosts.length > 1
      ? pieces.make(block, bytes, maxBy(sizes))
      : pieces.lay(block, bytes, arena.allocate(bytes));
  };
  const { lengths: sizes, entries } = tableSizes(ctx);
  const rows = allocatePiece(
    'rows',
    sizes.map((bytes) => bytes + 4),
  );
  const lengths = allocatePiece('lengths', sizes);
  allocatePiece('entries', entries);
  const tokens = wordCountsAddress(ctx, block);
  kernels.lda_rows(sizes[block]! / 4, ctx.state.shape.nComponents, tokens, rows, lengths);
}

/** Frees the memory of a block for another one. */
export function dropBlock(ctx: PieceAccess, block: number): void {
  for (const name of wordPieces) ctx.pieces(name).drop(block);
}
