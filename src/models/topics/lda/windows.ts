// Windows of a part's documents: each is sampled in all strata before the next one. A small corpus has one window. A
// larger one has enough windows that each fits into a core's cache, or into memory. A window is stored as one memory
// image, and training changes only its first half:
//
//   region   [ topics of tokens │ documents │ starts by word │ places of tokens ]
//              └──── changing ────┘          └──── stays ────┘
//
//   in memory    during training, the tokens' topics and places borrow the output buffers `docTopics` and
//                `docCounts`, which are large enough
//   in a file    the windows of a part share a region: `enterWindow` reads the image, `leaveWindow` writes what has
//                changed. Workers do this I/O themselves: with the OS page cache it takes 1 % of the
//                sampling time
//
//   file   │ documents │ images of the windows of part 0 │ images of part 1 │ …
import { SystemError } from '../../../base/errors.ts';
import { rangeOf, type Range } from '../../../base/ranges.ts';
import type { Corpus, CorpusBlock } from '../../../engine/dataset/dataset.ts';
import { withSpill, type Extent } from '../../../engine/dataset/spill/file.ts';
import { byteOf } from '../../../engine/dataset/spill/places.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import type { Context } from '../../../engine/program/program.ts';
import { hostOfWorker, hostParts } from '../../core/parallel/parts.ts';
import {
  blockStart,
  corpusOf,
  line,
  lineOf,
  tooLong,
  windowLine,
  type LdaContext,
  type LdaOptions,
  type LdaShape,
} from './layout.ts';
import { samplerOf } from './sampler.ts';
import { call } from '../../core/parallel/call.ts';

const spillOf = (ctx: Pick<LdaContext, 'data'>) => corpusOf(ctx.data).spill;

const padded = (bytes: number) => Math.ceil(bytes / 16) * 16;

/** Buffer size for reading the largest block's words and counts from the spill file; 0 without spilling. */
export function stagingBytes({ spill, blocks }: Corpus): number {
  const most = blocks.reduce((high, { nonzeros }) => Math.max(high, nonzeros), 0);
  return spill === undefined ? 0 : 2 * padded(most * 4);
}

type Source = { readonly arena: Arena; readonly data: Corpus; readonly staging: number };
type Segment = (block: CorpusBlock, first: number, last: number) => void;

/** Loads a block's words and counts into memory if they are in a file. They stay valid until the next call. */
export function bring(
  { arena, data: { spill }, staging }: Source,
  block: CorpusBlock,
): CorpusBlock {
  if (spill === undefined) return block;
  const bytes = block.nonzeros * 4;
  const count = staging + padded(bytes);
  withSpill(arena, { ...spill, mode: 'read' }, ({ read }) => {
    read({ at: byteOf(block.index), address: staging, bytes });
    read({ at: byteOf(block.count), address: count, bytes });
  });
  return { ...block, index: staging, count };
}

/** Calls `each` for every block that overlaps a range of documents, with the overlapping rows [first, last). */
function segments(source: Source, range: Range, each: Segment): void {
  let before = source.data.first;
  for (const block of source.data.blocks) {
    const first = Math.max(range.first - before, 0);
    const last = Math.min(range.last - before, block.documents);
    before += block.documents;
    if (last > first) each(bring(source, block), first, last);
  }
}

export const documentsOf = (ctx: Pick<LdaContext, 'data' | 'partitions'>, part: number): Range =>
  rangeOf(corpusOf(ctx.data).documents, ctx.partitions, part);

function documentsIn(ctx: LdaContext, part: number, window: number): Range {
  const { first, last } = documentsOf(ctx, part);
  const own = rangeOf(last - first, ctx.options.windows, window);
  return { first: first + own.first, last: first + own.last };
}

const sourceOf = (ctx: LdaContext): Source => {
  return { arena: ctx.arena, data: corpusOf(ctx.data), staging: ctx.state.staging };
};

/** Bytes of a window's word list: an 8-byte word count, then the starts by word (assembly/lda/sample.ts). */
const listBytes = (words: number) => padded(8 * (words + 2));

/** Maps the words [first, last) to their positions in the word list of a part's current window. */
export function listedOf(ctx: LdaContext, part: number, { first, last }: Range): Range {
  const { i32 } = ctx.arena;
  const list = lineOf(ctx, part)[line.starts]! / 4;
  const placeOf = (word: number) => {
    let [low, high] = [0, i32[list - 2]!];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (i32[list + 2 * middle]! < word) low = middle + 1;
      else high = middle;
    }
    return low;
  };
  return { first: placeOf(first), last: placeOf(last) };
}

/** Bytes of documents [first, last) of a block. */
function documentBytes(
  ctx: LdaContext,
  shape: LdaShape,
  ...[block, first, last]: Parameters<Segment>
) {
  const most = Math.min(shape.tokensMax, 2 ** 31 - 1);
  const { rowStart, count } = block;
  const bytes = samplerOf(ctx).documentBytes(first, last, shape.topics, most, rowStart, count);
  if (bytes < 0) throw tooLong(shape);
  return bytes;
}

function tokensOf({ kernels, arena }: LdaContext, ...[block, first, last]: Parameters<Segment>) {
  const [from = 0, to = 0] = [first, last].map((row) => arena.i32[block.rowStart / 4 + row]);
  return kernels.i32_total(to - from, block.count + from * 4);
}

/** Largest window of a part: kernels count bytes of documents in an i32. */
const windowBytesMax = 2 ** 31 - 2 ** 20;

function tooLarge(bytes: number): SystemError {
  const rule = `a part's window of documents has at most ${windowBytesMax} bytes, got ${bytes}`;
  return new SystemError('ERR_LIMIT', `${rule}: use a smaller --window or more --partitions`);
}

/** Computes the sizes of a part's windows, and adds its word frequencies to this worker's. */
export function sizePart(ctx: LdaContext, part: number): void {
  const { kernels } = ctx;
  const { i32 } = ctx.arena;
  const { shape, perWord: counts } = ctx.state;
  const lines = windowLine(ctx, part);
  for (let window = 0; window < ctx.options.windows; window++) {
    const range = documentsIn(ctx, part, window);
    let [documents, tokens, nonzeros] = [0, 0, 0];
    segments(sourceOf(ctx), range, (block, first, last) => {
      ctx.poll();
      const { rowStart, index, count } = block;
      nonzeros += i32[rowStart / 4 + last]! - i32[rowStart / 4 + first]!;
      kernels.lda_count(first, last, rowStart, index, count, counts);
      documents += documentBytes(ctx, shape, block, first, last);
      tokens += tokensOf(ctx, block, first, last);
    });
    const changing = padded(tokens * samplerOf(ctx).topicBytes) + padded(documents);
    const bytes = changing + listBytes(Math.min(shape.words, nonzeros)) + padded(tokens * 4);
    if (bytes > windowBytesMax) throw tooLarge(bytes);
    lines(window).set([0, 0, 0, 0, range.last - range.first, tokens, changing, bytes]);
  }
}

/** File offsets of this host's images, part by part. All sizes are known before the first image is written. */
function imagesOf(ctx: LdaContext): readonly number[] {
  const { images } = ctx.state;
  if (images.length > 0) return images;
  const { first, last } = hostParts(ctx, ctx.partitions, hostOfWorker(ctx, ctx.worker));
  let at = padded(spillOf(ctx)!.bytes);
  for (let part = first; part < last; part++) {
    for (let window = 0; window < ctx.options.windows; window++) {
      images.push(at);
      at += windowLine(ctx, part)(window)[line.bytes]!;
    }
  }
  return images;
}

/** Reads or writes the first `bytes` bytes of a window's image. In the spill file, images follow the documents. */
function moveImage(
  ctx: LdaContext,
  { part, window }: { readonly part: number; readonly window: number },
  [mode, bytes]: readonly ['read' | 'write', number],
): void {
  const spill = spillOf(ctx)!;
  const { first } = hostParts(ctx, ctx.partitions, hostOfWorker(ctx, ctx.worker));
  const at = imagesOf(ctx)[(part - first) * ctx.options.windows + window]!;
  const image: Extent = { at, address: windowLine(ctx, part)(window)[line.topics]!, bytes };
  withSpill(ctx.arena, { ...spill, mode }, (open) => open[mode](image));
}

type Sampling = Pick<LdaContext, 'kernels' | 'options'>;

/** Bytes of the tokens' topics in a window; 0 if the sampler keeps them in the documents. */
const topicsBytes = (ctx: Sampling, own: Uint32Array) =>
  padded(own[line.tokens]! * samplerOf(ctx).topicBytes);

/** Bytes of a window's documents with their topics. */
const documentsBytes = (ctx: Sampling, own: Uint32Array) =>
  own[line.changing]! - topicsBytes(ctx, own);

const ownListBytes = (own: Uint32Array) =>
  own[line.bytes]! - own[line.changing]! - padded(own[line.tokens]! * 4);

/** Sets the addresses of an image's arrays, which begin at `region`. */
function placeImage(ctx: LdaContext, own: Uint32Array, region: number): void {
  const list = region + own[line.changing]!;
  const documents = region + topicsBytes(ctx, own);
  own.set([list + ownListBytes(own), region, list + 8, documents]);
}

/** A part's totals over all windows: bytes of its documents, number of tokens, and bytes of the tokens' topics. */
export function partBytes(ctx: Context<LdaOptions>, part: number) {
  const lines = windowLine(ctx, part);
  let [documents, tokens] = [0, 0];
  for (let window = 0; window < ctx.options.windows; window++) {
    documents += documentsBytes(ctx, lines(window));
    tokens += lines(window)[line.tokens]!;
  }
  return { documents, tokens, topics: tokens * samplerOf(ctx).topicBytes };
}

/** Sets the addresses of all windows of an in-memory part. Registers its documents and topics as pieces. */
function placeInMemory(ctx: LdaContext, part: number, all: readonly Uint32Array[]): void {
  const { arena } = ctx;
  const { first } = hostParts(ctx, ctx.partitions, hostOfWorker(ctx, ctx.worker));
  let tokens = 0;
  for (let before = first; before < part; before++) tokens += partBytes(ctx, before).tokens;
  const { documents, topics } = partBytes(ctx, part);
  let at = ctx.pieces('documents').lay(part, documents, arena.allocate(documents));
  ctx.pieces('docTopics').lay(part, topics, ctx.buffer('docTopics') + tokens * 4);
  for (const own of all) {
    const starts = arena.allocate(ownListBytes(own)) + 8;
    const [ofTokens, places] = [ctx.buffer('docTopics'), ctx.buffer('docCounts')];
    own.set([places + tokens * 4, ofTokens + tokens * 4, starts, at]);
    at += documentsBytes(ctx, own);
    tokens += own[line.tokens]!;
  }
}

/** Builds a window's documents, without topics yet, and their token list by word. `own` has the target addresses. */
function buildWindow(ctx: LdaContext, own: Uint32Array, range: Range): void {
  const { kernels, arena } = ctx;
  const { perWord: cursors, shape } = ctx.state;
  const { words, topics } = shape;
  const [places = 0, topicsAt = 0, starts = 0, documents = 0] = own;
  arena.wipe(cursors, words * 4);
  segments(sourceOf(ctx), range, ({ rowStart, index, count }, first, last) => {
    kernels.lda_count(first, last, rowStart, index, count, cursors);
  });
  arena.i32[starts / 4 - 2] = kernels.lda_list(words, cursors, starts);
  let place = 0;
  segments(sourceOf(ctx), range, ({ rowStart, index, count }, first, last) => {
    ctx.poll();
    place = call(ctx, samplerOf(ctx).place, {
      first,
      last,
      k: topics,
      place,
      rowStart,
      index,
      count,
      cursors,
      documents,
      places,
      topics: topicsAt,
    });
  });
}

/** Builds all windows of a part whose sizes are known. */
export function buildPart(ctx: LdaContext, part: number): void {
  const { arena, options } = ctx;
  const spill = spillOf(ctx);
  const lines = windowLine(ctx, part);
  const all = Array.from({ length: options.windows }, (_, window) => lines(window));
  const region = spill && arena.allocate(Math.max(...all.map((own) => own[line.bytes]!)));
  if (region === undefined) placeInMemory(ctx, part, all);
  for (const [window, own] of all.entries()) {
    if (region !== undefined) placeImage(ctx, own, region);
    buildWindow(ctx, own, documentsIn(ctx, part, window));
    if (spill) moveImage(ctx, { part, window }, ['write', own[line.bytes]!]);
  }
}

/** Counts the tokens of part `part` in each block of words, in the current window. */
function countBlocks(ctx: LdaContext, part: number): void {
  const { arena, partitions: grid } = ctx;
  const list = lineOf(ctx, part)[line.starts]! / 4;
  const tokensBefore = (place: number) => arena.i32[list + 2 * place + 1]!;
  for (let block = 0; block < grid; block++) {
    const words = { first: blockStart(ctx, block), last: blockStart(ctx, block + 1) };
    const { first, last } = listedOf(ctx, part, words);
    const cell = ctx.buffer('blockTokens') / 4 + part * grid + block;
    arena.i32[cell] = tokensBefore(last) - tokensBefore(first);
  }
  ctx.share('blockTokens', part * grid * 4, grid * 4);
}

/** Makes window `window` of a part the current one. */
export function enterWindow(ctx: LdaContext, part: number, window: number): void {
  const own = windowLine(ctx, part)(window);
  lineOf(ctx, part).set(own);
  if (spillOf(ctx)) moveImage(ctx, { part, window }, ['read', own[line.bytes]!]);
  countBlocks(ctx, part);
}

/** Writes changes of the current window to its file, if it has one. */
export function leaveWindow(ctx: LdaContext, part: number, window: number): void {
  if (spillOf(ctx) === undefined) return;
  moveImage(ctx, { part, window }, ['write', lineOf(ctx, part)[line.changing]!]);
}
