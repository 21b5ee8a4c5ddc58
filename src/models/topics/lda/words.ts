// The word-topic table, distributed over the hosts. Block b of the words is piece b of `rows`, `lengths` and
// `entries`, which move together to the host whose documents sample the block next. Between two passes block b is on
// its home host, which has the documents of part b.
//
//   rows      i32, words + 1      the first entry of each word, and the end of the last
//   lengths   i32, words          number of topics of each word
//   entries   { topic, n_kw }     described in assembly/lda/sample.ts
//   tokens    i32, words          N_w of each word, which stay on the home host
//
// A block is packed for sending (assembly/lda/pack.ts), and unpacked when it is needed.
import type { Context, ScheduleContext } from '../../../engine/program/program.ts';
import { hostOfWorker, firstWorkerOfPart } from '../../core/parallel/phases.ts';
import {
  blockStart,
  asCorpus,
  entriesBefore,
  ldaShape,
  type LdaContext,
  type LdaOptions,
} from './layout.ts';

type PieceAccess = Pick<Context<LdaOptions>, 'arena' | 'buffer' | 'pieces'>;

const rotatingPieces = ['rows', 'lengths', 'entries'] as const;
export const wordPieces = ['tokens', ...rotatingPieces] as const;

export const wordCountBytes = ({ data }: Pick<Context<LdaOptions>, 'data'>) =>
  asCorpus(data).words * 4;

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

/** Byte offsets of rows, lengths and entries, in the order of a sampler's plan. */
export type WordTable = readonly [rows: number, lengths: number, entries: number];

/** A block's table, shifted for global word indices. Addresses may be negative: kernels compute modulo 2^32. */
export function getWordTable(ctx: PieceAccess, block: number): WordTable {
  const { first, rows, lengths, entries } = getWordBlock(ctx, block);
  return [rows - first * 4, lengths - first * 4, entries];
}

/** Size in bytes of each block's `lengths` and `entries`, the pieces that go into a checkpoint. */
export function tableSizes(ctx: PieceAccess & Pick<Context<LdaOptions>, 'partitions'>) {
  const sizes = (bytes: number, before: (block: number) => number) =>
    Array.from({ length: ctx.partitions }, (_, b) => bytes * (before(b + 1) - before(b)));
  return {
    lengths: sizes(4, (block) => blockStart(ctx, block)),
    entries: sizes(8, (block) => entriesBefore(ctx, block)),
  };
}

/** Splits the words into blocks, by the counts of all hosts. */
export function partitionWords(ctx: ScheduleContext<LdaOptions, unknown>): void {
  const { words, topics } = ldaShape(ctx);
  const counts = ctx.pieces('counts').at(0);
  ctx.kernels.lda_blocks(words, topics, ctx.partitions, counts, ctx.buffer('blocks'));
  ctx.share('blocks', 0, 2 * (ctx.partitions + 1) * 4);
}

/** Allocates memory on a block's home host for the frequencies of its words. */
export function allocateWordCounts(ctx: LdaContext, block: number): void {
  const bytes = (blockStart(ctx, block + 1) - blockStart(ctx, block)) * 4;
  ctx.pieces('tokens').lay(block, bytes, ctx.arena.allocate(bytes));
}

/** Sends the frequencies of each block's words to its home host. */
export function sendWordCounts(ctx: ScheduleContext<LdaOptions, unknown>): void {
  const { partitions: grid } = ctx;
  const counts = ctx.pieces('counts').at(0);
  for (let block = 0; block < grid; block++) {
    const [first, last] = [blockStart(ctx, block), blockStart(ctx, block + 1)];
    const from = { at: counts + first * 4, bytes: (last - first) * 4 };
    ctx.send(firstWorkerOfPart(ctx, grid, block), from, { name: 'tokens', piece: block });
  }
}

/** Makes the table of a block, without topics. */
export function buildBlock(ctx: LdaContext, block: number): void {
  const { arena, kernels, hosts } = ctx;
  const allocatePiece = (name: (typeof rotatingPieces)[number], sizes: readonly number[]) => {
    const [pieces, bytes] = [ctx.pieces(name), sizes[block]!];
    // Pieces move between hosts, so each is allocated with the capacity of the largest.
    return hosts.length > 1
      ? pieces.make(block, bytes, Math.max(...sizes))
      : pieces.lay(block, bytes, arena.allocate(bytes));
  };
  const { lengths: sizes, entries } = tableSizes(ctx);
  const rows = allocatePiece(
    'rows',
    sizes.map((bytes) => bytes + 4),
  );
  const lengths = allocatePiece('lengths', sizes);
  allocatePiece('entries', entries);
  const tokens = ctx.pieces('tokens').at(block);
  kernels.lda_rows(sizes[block]! / 4, ctx.state.shape.topics, tokens, rows, lengths);
}

/** Sends a block to the host of worker `to`. */
export function sendBlock(ctx: LdaContext, block: number, to: number): void {
  if (hostOfWorker(ctx, to) === hostOfWorker(ctx, ctx.worker)) return;
  const { count, rows, lengths, entries } = getWordBlock(ctx, block);
  const sizes = ctx.array('i32', rotatingPieces.length);
  ctx.kernels.lda_pack(count, rows, lengths, entries, sizes.byteOffset);
  for (const [i, name] of rotatingPieces.entries()) {
    ctx.pieces(name).resize(block, sizes[i]!);
    ctx.pass(name, block, to);
  }
}

/** Unpacks a block that has come from another host. */
export function receiveBlock(ctx: LdaContext, block: number): void {
  const { count, rows, lengths, entries } = getWordBlock(ctx, block);
  const sizes = ctx.array('i32', rotatingPieces.length);
  sizes.set(rotatingPieces.map((name) => ctx.pieces(name).bytes(block)));
  // The size shows whether the block is packed: packed `rows` lack the final end offset, so are always shorter.
  const unpackedBytes = (count + 1) * 4;
  if (sizes[0] === unpackedBytes) return;
  const entryCount = entriesBefore(ctx, block + 1) - entriesBefore(ctx, block);
  ctx.kernels.lda_unpack(count, entryCount, rows, lengths, entries, sizes.byteOffset);
  for (const [i, bytes] of [unpackedBytes, count * 4, entryCount * 8].entries()) {
    ctx.pieces(rotatingPieces[i]!).resize(block, bytes);
  }
}
