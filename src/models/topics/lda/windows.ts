// Windows of a part's documents: each is sampled in all strata before the next one. A small corpus has one window. A
// larger one has enough windows that each fits into a core's cache, or into memory. A window is stored as one memory
// image, and training changes only its first half:
//
//   region   [ topics of tokens │ documents │ starts by word │ places of tokens ]
//              └──── mutable  ────┘          └──── fixed ────┘
//
//   in memory    during training, the tokens' topics and places borrow the output buffers `docTopics` and
//                `docCounts`, which are large enough
//   in a file    the windows of a part share a region: `enterWindow` reads the image, `leaveWindow` writes what has
//                changed. Workers do this I/O themselves: with the OS page cache it takes 1 % of the
//                sampling time
//
//   file   │ documents │ images of the windows of part 0 │ images of part 1 │ …
import { maxBy } from '../../../base/lists.ts';
import { SystemError } from '../../../base/errors.ts';
import { msg } from '../../../base/message.ts';
import { splitRange, type Range } from '../../../base/ranges.ts';
import type { Corpus, CorpusBlock } from '../../../engine/dataset/dataset.ts';
import { withSpill, type Extent } from '#node/engine/dataset/spill/file';
import { toFileOffset } from '../../../engine/dataset/spill/locations.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import { hostOfWorker, hostParts } from '../../core/parallel/phases.ts';
import { viewRecord, callKernel } from '../../core/solver/buffers.ts';
import {
  blockStart,
  asCorpus,
  windowFields,
  currentWindow,
  documentTooLongError,
  windowDescriptors,
  type LdaContext,
  type LdaShape,
  type LdaBaseContext,
} from './layout.ts';
import { getSampler } from './sampler.ts';

const getSpill = (ctx: Pick<LdaContext, 'data'>) => asCorpus(ctx.data).spill;

const padTo16 = (bytes: number) => Math.ceil(bytes / 16) * 16;

/** Buffer size for reading the largest block's words and counts from the spill file; 0 without spilling. */
export function stagingBytes({ spill, blocks }: Corpus): number {
  const maxNonzeros = blocks.reduce((max, { nonzeros }) => Math.max(max, nonzeros), 0);
  return spill === undefined ? 0 : 2 * padTo16(maxNonzeros * 4);
}

type BlockSource = { readonly arena: Arena; readonly data: Corpus; readonly staging: number };
type SegmentVisitor = (block: CorpusBlock, first: number, last: number) => void;

/** Loads a block's words and counts into memory if they are in a file. They stay valid until the next call. */
export function loadBlock(
  { arena, data: { spill }, staging }: BlockSource,
  block: CorpusBlock,
): CorpusBlock {
  if (spill === undefined) return block;
  const bytes = block.nonzeros * 4;
  const count = staging + padTo16(bytes);
  withSpill(arena, { spill, mode: 'read' }, ({ read }) => {
    read({ fileOffset: toFileOffset(block.index), address: staging, bytes });
    read({ fileOffset: toFileOffset(block.count), address: count, bytes });
  });
  return { ...block, index: staging, count };
}

/** Calls `visit` for every block that overlaps a range of documents, with the overlapping rows [first, last). */
function forEachSegment(source: BlockSource, range: Range, visit: SegmentVisitor): void {
  let before = source.data.first;
  for (const block of source.data.blocks) {
    const first = Math.max(range.first - before, 0);
    const last = Math.min(range.last - before, block.documents);
    before += block.documents;
    if (last > first) visit(loadBlock(source, block), first, last);
  }
}

export const partDocumentRange = (
  ctx: Pick<LdaContext, 'data' | 'partitions'>,
  part: number,
): Range => splitRange(asCorpus(ctx.data).documents, ctx.partitions, part);

function windowDocumentRange(ctx: LdaContext, part: number, window: number): Range {
  const { first, last } = partDocumentRange(ctx, part);
  const range = splitRange(last - first, ctx.options.windows, window);
  return { first: first + range.first, last: first + range.last };
}

const getBlockSource = (ctx: LdaContext): BlockSource => {
  return { arena: ctx.arena, data: asCorpus(ctx.data), staging: ctx.state.staging };
};

/** Bytes of a window's word list: an 8-byte word count, then the starts by word (assembly/lda/sample.ts). */
const listBytes = (words: number) => padTo16(8 * (words + 2));

/** Maps the words [first, last) to their positions in the word list of a part's current window. */
export function findWordListRange(ctx: LdaContext, part: number, { first, last }: Range): Range {
  const { i32 } = ctx.arena;
  const list = currentWindow(ctx, part)[windowFields.starts]! / 4;
  const findPosition = (word: number) => {
    let [low, high] = [0, i32[list - 2]!];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (i32[list + 2 * middle]! < word) low = middle + 1;
      else high = middle;
    }
    return low;
  };
  return { first: findPosition(first), last: findPosition(last) };
}

/** Bytes of documents [first, last) of a block. */
function documentBytes(
  ctx: LdaContext,
  shape: LdaShape,
  ...[block, first, last]: Parameters<SegmentVisitor>
) {
  const maxTokens = Math.min(shape.tokensMax, 2 ** 31 - 1);
  const { rowStart, count } = block;
  const bytes = getSampler(ctx).documentBytes(
    first,
    last,
    shape.nComponents,
    maxTokens,
    rowStart,
    count,
  );
  if (bytes < 0) throw documentTooLongError(shape);
  return bytes;
}

function countTokens(
  { kernels, arena }: LdaContext,
  ...[block, first, last]: Parameters<SegmentVisitor>
) {
  const [from = 0, to = 0] = [first, last].map((row) => arena.i32[block.rowStart / 4 + row]);
  return kernels.i32_total(to - from, block.count + from * 4);
}

/** Largest window of a part: kernels count bytes of documents in an i32. */
const maxWindowBytes = 2 ** 31 - 2 ** 20;

function windowTooLargeError(bytes: number): SystemError {
  const rule = `a part's window of documents has at most ${maxWindowBytes} bytes, got ${bytes}`;
  return new SystemError('ERR_LIMIT', msg`${rule}: use a smaller --window or more --partitions`);
}

/** Computes the sizes of a part's windows, and adds its word frequencies to this worker's. */
export function computeWindowSizes(ctx: LdaContext, part: number): void {
  const { kernels } = ctx;
  const { i32 } = ctx.arena;
  const { shape, perWord: counts } = ctx.state;
  const descriptors = windowDescriptors(ctx, part);
  for (let window = 0; window < ctx.options.windows; window++) {
    const range = windowDocumentRange(ctx, part, window);
    let [documents, tokens, nonzeros] = [0, 0, 0];
    forEachSegment(getBlockSource(ctx), range, (block, first, last) => {
      ctx.poll();
      const { rowStart, index, count } = block;
      nonzeros += i32[rowStart / 4 + last]! - i32[rowStart / 4 + first]!;
      kernels.lda_count(first, last, rowStart, index, count, counts);
      documents += documentBytes(ctx, shape, block, first, last);
      tokens += countTokens(ctx, block, first, last);
    });
    const mutableBytes = padTo16(tokens * getSampler(ctx).topicBytes) + padTo16(documents);
    const bytes = mutableBytes + listBytes(Math.min(shape.words, nonzeros)) + padTo16(tokens * 4);
    if (bytes > maxWindowBytes) throw windowTooLargeError(bytes);
    descriptors(window).set([0, 0, 0, 0, range.last - range.first, tokens, mutableBytes, bytes]);
  }
}

/** File offsets of this host's images, part by part. All sizes are known before the first image is written. */
function getImageOffsets(ctx: LdaContext): readonly number[] {
  const { images } = ctx.state;
  if (images.length > 0) return images;
  const { first, last } = hostParts(ctx, ctx.partitions, hostOfWorker(ctx, ctx.worker));
  let at = padTo16(getSpill(ctx)!.bytes);
  for (let part = first; part < last; part++) {
    for (let window = 0; window < ctx.options.windows; window++) {
      images.push(at);
      at += windowDescriptors(ctx, part)(window)[windowFields.bytes]!;
    }
  }
  return images;
}

/** Reads or writes the first `bytes` bytes of a window's image. In the spill file, images follow the documents. */
function transferImage(
  ctx: LdaContext,
  { part, window }: { readonly part: number; readonly window: number },
  [mode, bytes]: readonly ['read' | 'write', number],
): void {
  const spill = getSpill(ctx)!;
  const { first } = hostParts(ctx, ctx.partitions, hostOfWorker(ctx, ctx.worker));
  const fileOffset = getImageOffsets(ctx)[(part - first) * ctx.options.windows + window]!;
  const image: Extent = {
    fileOffset,
    address: windowDescriptors(ctx, part)(window)[windowFields.topics]!,
    bytes,
  };
  withSpill(ctx.arena, { spill, mode }, (file) => file[mode](image));
}

type SamplerContext = Pick<LdaContext, 'kernels' | 'options'>;

/** Bytes of the tokens' topics in a window; 0 if the sampler keeps them in the documents. */
const topicsBytes = (ctx: SamplerContext, descriptor: Uint32Array) =>
  padTo16(descriptor[windowFields.tokens]! * getSampler(ctx).topicBytes);

/** Bytes of a window's documents with their topics. */
const documentsBytes = (ctx: SamplerContext, descriptor: Uint32Array) =>
  descriptor[windowFields.mutableBytes]! - topicsBytes(ctx, descriptor);

const windowListBytes = (descriptor: Uint32Array) =>
  descriptor[windowFields.bytes]! -
  descriptor[windowFields.mutableBytes]! -
  padTo16(descriptor[windowFields.tokens]! * 4);

/** Sets the addresses of an image's arrays, which begin at `region`. */
function setImageAddresses(ctx: LdaContext, descriptor: Uint32Array, region: number): void {
  const list = region + descriptor[windowFields.mutableBytes]!;
  const documents = region + topicsBytes(ctx, descriptor);
  descriptor.set([list + windowListBytes(descriptor), region, list + 8, documents]);
}

/** A part's totals over all windows: bytes of its documents, number of tokens, and bytes of the tokens' topics. */
export function partBytes(ctx: LdaBaseContext, part: number) {
  const descriptors = windowDescriptors(ctx, part);
  let [documents, tokens] = [0, 0];
  for (let window = 0; window < ctx.options.windows; window++) {
    documents += documentsBytes(ctx, descriptors(window));
    tokens += descriptors(window)[windowFields.tokens]!;
  }
  return { documents, tokens, topics: tokens * getSampler(ctx).topicBytes };
}

/** Sets the addresses of all windows of an in-memory part. Registers its documents and topics as pieces. */
function allocateInMemory(ctx: LdaContext, part: number, windows: readonly Uint32Array[]): void {
  const { arena, buffers } = ctx;
  const { first } = hostParts(ctx, ctx.partitions, hostOfWorker(ctx, ctx.worker));
  let tokens = 0;
  for (let before = first; before < part; before++) tokens += partBytes(ctx, before).tokens;
  const { documents, topics } = partBytes(ctx, part);
  let at = ctx.pieces('documents').lay(part, documents, arena.allocate(documents));
  const [tokenTopics, places] = [buffers.docTopics.byteOffset, buffers.docCounts.byteOffset];
  ctx.pieces('docTopics').lay(part, topics, tokenTopics + tokens * 4);
  for (const descriptor of windows) {
    const starts = arena.allocate(windowListBytes(descriptor)) + 8;
    descriptor.set([places + tokens * 4, tokenTopics + tokens * 4, starts, at]);
    at += documentsBytes(ctx, descriptor);
    tokens += descriptor[windowFields.tokens]!;
  }
}

/** Builds a window's documents, without topics yet, and their token list by word. `descriptor` has the target addresses. */
function buildWindow(ctx: LdaContext, descriptor: Uint32Array, range: Range): void {
  const { kernels, arena } = ctx;
  const { perWord: cursors, shape } = ctx.state;
  const { words, nComponents } = shape;
  const [places = 0, topicsAt = 0, starts = 0, documents = 0] = descriptor;
  arena.wipe(cursors, words * 4);
  forEachSegment(getBlockSource(ctx), range, ({ rowStart, index, count }, first, last) => {
    kernels.lda_count(first, last, rowStart, index, count, cursors);
  });
  arena.i32[starts / 4 - 2] = kernels.lda_list(words, cursors, starts);
  let offset = 0;
  forEachSegment(getBlockSource(ctx), range, ({ rowStart, index, count }, first, last) => {
    ctx.poll();
    offset = callKernel(ctx, getSampler(ctx).layoutKernel, {
      first,
      last,
      k: nComponents,
      place: offset,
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
  const spill = getSpill(ctx);
  const descriptors = windowDescriptors(ctx, part);
  const windows = Array.from({ length: options.windows }, (_, window) => descriptors(window));
  const region =
    spill && arena.allocate(maxBy(windows, (descriptor) => descriptor[windowFields.bytes]!));
  if (region === undefined) allocateInMemory(ctx, part, windows);
  for (const [window, descriptor] of windows.entries()) {
    if (region !== undefined) setImageAddresses(ctx, descriptor, region);
    buildWindow(ctx, descriptor, windowDocumentRange(ctx, part, window));
    if (spill) transferImage(ctx, { part, window }, ['write', descriptor[windowFields.bytes]!]);
  }
}

/** Counts the tokens of part `part` in each block of words, in the current window. */
function countBlockTokens(ctx: LdaContext, part: number): void {
  const { arena, partitions: grid } = ctx;
  const list = currentWindow(ctx, part)[windowFields.starts]! / 4;
  const tokensBefore = (position: number) => arena.i32[list + 2 * position + 1]!;
  const blockTokens = viewRecord(ctx.buffers.blockTokens, part, grid);
  for (let block = 0; block < grid; block++) {
    const words = { first: blockStart(ctx, block), last: blockStart(ctx, block + 1) };
    const { first, last } = findWordListRange(ctx, part, words);
    blockTokens[block] = tokensBefore(last) - tokensBefore(first);
  }
  ctx.shareArray(blockTokens);
}

/** Makes window `window` of a part the current one. */
export function enterWindow(ctx: LdaContext, part: number, window: number): void {
  const descriptor = windowDescriptors(ctx, part)(window);
  currentWindow(ctx, part).set(descriptor);
  if (getSpill(ctx))
    transferImage(ctx, { part, window }, ['read', descriptor[windowFields.bytes]!]);
  countBlockTokens(ctx, part);
}

/** Writes changes of the current window to its file, if it has one. */
export function leaveWindow(ctx: LdaContext, part: number, window: number): void {
  if (getSpill(ctx) === undefined) return;
  transferImage(ctx, { part, window }, [
    'write',
    currentWindow(ctx, part)[windowFields.mutableBytes]!,
  ]);
}
