// Cuts text into chunks: chunk k is the lines that begin in bytes [k·c, (k+1)·c) of the file. The ends of chunks
// depend on the file alone, never on threads.
//
//   file    …│······k·c·········line·feed│line│line│… (k+1)·c ·····line·feed│…
//   chunk k                              └────────── one parse ────────────┘
import { limits } from '../../base/limits.ts';
import type { ByteReader } from '../../base/files/bytes.ts';
import type { LoaderThread } from './thread.ts';
import type { ChunkSource } from '../tasks.ts';
import { clearLines } from '#readers/data/tidy/clear-lines';

const LINE_FEED = 10;

/** The end of a chunk's last line is searched in steps of this size. */
const REST_BYTES = 32 * 1024;

/** Start of the line that contains the byte before `end`. */
function findLastLineStart(bytes: Buffer, begin: number, end: number): number {
  const feed = end - 2 < begin ? -1 : bytes.lastIndexOf(LINE_FEED, end - 2);
  return Math.max(feed + 1, begin);
}

/**
 * Reads chunk number `chunk`. Returns the address range [begin, end) of its whole lines, or undefined if no line starts
 * in it. `tooLong`: the line after that range exceeds the length limit. `cleared`: the lines that the tidy stage has emptied.
 */
export function readChunk(
  thread: Pick<LoaderThread, 'scratch' | 'text'> & { readonly bytes: Buffer },
  file: ByteReader,
  source: ChunkSource,
  chunk: number,
) {
  const { bytes, scratch } = thread;
  const base = thread.text - scratch;
  const until = Math.min((chunk + 1) * source.chunkBytes, source.endsAt);
  if (until <= Math.max(source.dataAt, chunk * source.chunkBytes)) return undefined;
  const atStart = chunk * source.chunkBytes <= source.dataAt;
  const from = atStart ? source.dataAt : chunk * source.chunkBytes - 1;
  let end = base + file.copy(bytes.subarray(base, base + until - from), from);
  let begin = base;
  if (!atStart) {
    const feed = bytes.subarray(0, end).indexOf(LINE_FEED, base);
    if (feed < 0) return undefined;
    begin = feed + 1;
  }
  if (begin >= end) return undefined;
  const last = findLastLineStart(bytes, begin, end);
  // Read on into the following chunks, to the end of the last line.
  while (bytes[end - 1] !== LINE_FEED && end - last <= limits.lineBytesMax) {
    const bytesRead = file.copy(bytes.subarray(end, end + REST_BYTES), from + (end - base));
    const feed = bytes.subarray(0, end + bytesRead).indexOf(LINE_FEED, end);
    if (bytesRead === 0) bytes[end++] = LINE_FEED;
    else end = feed < 0 ? end + bytesRead : feed + 1;
  }
  const tooLong = end - last > limits.lineBytesMax;
  const text = bytes.subarray(begin, tooLong ? last : end);
  const tidied = source.tidying && clearLines(text, from + (begin - base), source.tidying);
  const { length } = tidied ?? text;
  return {
    begin: scratch + begin,
    end: scratch + begin + length,
    tooLong,
    cleared: tidied?.cleared,
  };
}
