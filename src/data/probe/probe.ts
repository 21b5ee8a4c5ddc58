// Examines the beginning of a file: compression, format, and start of the data. The content decides, not the name.
import { statSync } from 'node:fs';
import { getMessage, SystemError } from '../../base/errors.ts';
import { msg } from '../../base/message.ts';
import { limits } from '../../base/limits.ts';
import type { ProbeTask, TaskResult, Wrapped } from '../tasks.ts';
import type { Format, Probe } from './shapes.ts';
import { quoteExcerpt, positionedError } from '../parse/codes.ts';
import {
  describeDetection,
  headError,
  hasTable,
  hasMultilineCells,
  looksLikeIdx,
  type FileHead,
} from './head.ts';
import { probeCsv } from './csv.ts';
import { probeBags, probeBow, detectCorpus } from '#readers/data/probe/corpus';
import { adoptLead } from './later-part.ts';
import { addHeaderHints } from './documents.ts';
import { detectLibsvm, probeLibsvm } from '#readers/data/probe/libsvm';
import { probeMtx } from '#readers/data/probe/mtx';
import { probeRatings } from '#readers/data/probe/ratings';
import { rejectForeignFormat, rejectUnknownFormat, detectTable } from '#readers/data/probe/reject';
import { imageFormats, isImage, MAGIC_BYTES } from '../images/header.ts';
import { hasOddQuotes, detectWrapping } from '../convert/detect-wrapping.ts';
import { readFirstBytes, withBytes } from '../../base/files/bytes.ts';
import type { TableLayout } from './table-lines.ts';

/** Head sizes to try, in order. The last one holds the longest allowed line. */
const HEAD_BYTES = [64 * 1024, 1024 * 1024, limits.lineBytesMax + 64 * 1024];

/** Size of the tail that is searched for notes and totals. */
const TAIL_BYTES = 16 * 1024;

/** What writers leave for a table without rows and columns. */
const BLANK = /^\s*((\[\s*\]|"")\s*)?$/;

/** File size of an image, 0 for an image folder, else undefined. @throws ERR_DATA for other non-regular files */
function statImageBytes({ path, text, place = path, purpose, format = 'images' }: ProbeTask) {
  const mayBeImages = purpose === 'samples' && format === 'images';
  const stat = text === undefined ? statSync(place) : undefined;
  if (stat === undefined || stat.isFile()) {
    const isImageFile = mayBeImages && isImage(readFirstBytes(text ?? place, MAGIC_BYTES));
    return isImageFile ? (stat?.size ?? text?.byteLength) : undefined;
  }
  if (mayBeImages && stat.isDirectory()) return 0;
  const what = stat.isDirectory() ? 'a folder' : 'not a regular file';
  throw new SystemError('ERR_DATA', `${path}: ${what}; pass the data files themselves`);
}

function readHead(
  { path, place = path, text: inMemory, sparse, purpose }: ProbeTask,
  headBytes: number,
): FileHead {
  const source = inMemory ?? sparse ?? place;
  return withBytes(source, ({ size: bytes, read }) => {
    const text = read(0, headBytes);
    const whole = bytes <= headBytes;
    const at = Math.max(headBytes, bytes - TAIL_BYTES);
    const tail = !whole && { tail: { text: read(at, TAIL_BYTES), at } };
    const mark = text.subarray(0, 3).equals(Buffer.of(0xef, 0xbb, 0xbf)) ? 3 : 0;
    return { path, text: text.subarray(mark), mark, whole, ...tail, bytes, source, purpose };
  });
}

type FormatGuess = Pick<Probe, 'format' | 'evidence'>;

function hasSiblingHeader({ text }: FileHead, { sibling }: ProbeTask): boolean {
  if (sibling?.hasHeader !== true) return false;
  const line = text.toString('utf8', 0, text.indexOf('\n')).trimEnd();
  return line === sibling.headings.join(String.fromCharCode(sibling.delimiter));
}

/** The format by the first lines; undefined when the head is too short to tell. */
function detect(head: FileHead, task: ProbeTask): FormatGuess | undefined {
  if (looksLikeIdx(head)) return { format: 'idx' };
  if (head.text.subarray(0, 14).toString('latin1').toLowerCase() === '%%matrixmarket') {
    return { format: 'mtx' };
  }
  rejectUnknownFormat(head);
  if (task.purpose === 'ratings') return { format: 'ratings' };
  if (task.purpose === 'corpus') return detectCorpus(head, task);
  if (hasSiblingHeader(head, task)) return { format: 'csv' };
  rejectForeignFormat(head);
  const evidence = detectLibsvm(head);
  if (evidence === undefined) return undefined;
  if (evidence !== null) return { format: 'libsvm', evidence };
  return head.whole || hasTable(head) ? detectTable(head, task) : undefined;
}

function probeIdx(head: FileHead) {
  const { text } = head;
  const refuse = (column: number, rule: string, found: string) =>
    headError(head, undefined, column, rule, found);
  if (!looksLikeIdx(head))
    throw refuse(
      1,
      'an idx file begins with 00 00 08',
      quoteExcerpt(text.toString('latin1', 0, 4)),
    );
  const [, , type = 0, count = 0] = text;
  const rule = 'only idx files of unsigned bytes (type 08) and floats (0D) are read';
  // Labels, which have one dimension, may also be doubles.
  const doubles = type === 14 && count === 1;
  if (type !== 8 && type !== 13 && !doubles) throw refuse(3, rule, `type 0x${type.toString(16)}`);
  if (text.length < 4 + 4 * count)
    throw refuse(text.length + 1, `${count} sizes expected`, 'the end of the file');
  const dimensions = Array.from({ length: count }, (_, i) => text.readUInt32BE(4 + 4 * i));
  const shape = {
    kind: 'idx' as const,
    dimensions,
    floats: type !== 8,
    ...(doubles && { doubles }),
  };
  return { dataAt: 4 + 4 * count, dataLine: 1, shape };
}

/** The start and the shape of the data, for each format; null when the head is too short to tell. */
const shapeProbes: Record<
  Format,
  (head: FileHead, task: ProbeTask) => Omit<ProbeWithLayout, 'path' | 'bytes' | 'format'> | null
> = {
  idx: probeIdx,
  mtx: probeMtx,
  csv: (head, task) =>
    probeCsv(head, task.purpose === 'corpus' ? addHeaderHints(head, task) : task),
  ratings: probeRatings,
  bow: probeBow,
  'lda-c': (head) => probeBags(head, 'lda-c'),
  libsvm: (head) => (head.purpose === 'corpus' ? probeBags(head, 'libsvm') : probeLibsvm(head)),
  text: (head) => ({ dataAt: head.mark, dataLine: 1 }),
  images(head) {
    throw headError(head, undefined, 1, `an image is a file of ${imageFormats}`, 'another one');
  },
};

/** Fallback if even the longest head is inconclusive, because it has only labels or a single line. */
function guessFallbackFormat(head: FileHead, task: ProbeTask): FormatGuess {
  return task.purpose === 'corpus' ? { format: 'text' } : detectTable(head, task);
}

/** Finds the shape for a format. Adds the assumed format to any data error. */
function probeShape(head: FileHead, guess: FormatGuess, task: ProbeTask) {
  try {
    return shapeProbes[guess.format](head, task);
  } catch (error) {
    if (!(error instanceof SystemError) || error.code !== 'ERR_DATA') throw error;
    throw new SystemError('ERR_DATA', msg`${getMessage(error)}${describeDetection(guess)}`, {
      cause: error,
    });
  }
}

/** Asks for a rewrite of the text if the table has quoted fields that the parsers cannot read. */
function requestQuoteRewrite(
  { shape }: Probe,
  head: FileHead,
  task: ProbeTask,
): Wrapped | undefined {
  // In ratings, a quote that is never closed spoils its own line only.
  const isWrapped =
    (shape?.kind === 'csv' && hasOddQuotes(head, task, shape.delimiter)) ||
    (shape?.kind === 'ratings' && hasMultilineCells(head));
  return isWrapped ? { wrapping: 'text', delimiter: shape.delimiter } : undefined;
}

type ProbeWithLayout = Probe & { readonly layout?: TableLayout };

/** Detects a file's format and any special layout. If the file must be unwrapped first, returns its wrapping. */
export function probeWithLayout(task: ProbeTask): ProbeWithLayout | Wrapped {
  const { path } = task;
  const bytes = statImageBytes(task);
  if (bytes !== undefined) return { path, bytes, format: 'images', dataAt: 0, dataLine: 1 };
  for (const headBytes of HEAD_BYTES) {
    const head = readHead(task, headBytes);
    if (task.mayBeEmpty && head.whole && BLANK.test(head.text.toString('latin1')))
      return { path, bytes: 0, format: 'text', dataAt: 0, dataLine: 1 };
    if (head.text.length === 0) {
      throw positionedError(path, 1, 1, 'the file has no data', 'the end of the file');
    }
    const wrapping = detectWrapping(head, task);
    if (wrapping !== undefined) return { wrapping };
    const hints = adoptLead(head, task);
    const { format } = hints;
    const isLast = head.whole || headBytes === HEAD_BYTES.at(-1);
    const guess =
      (format === undefined ? detect(head, task) : { format }) ??
      (isLast ? guessFallbackFormat(head, task) : undefined);
    const shape = guess === undefined ? null : probeShape(head, guess, hints);
    if (guess !== undefined && shape !== null) {
      const whole: ProbeWithLayout = { path, bytes: head.bytes, ...guess, ...shape };
      return whole.layout ? whole : (requestQuoteRewrite(whole, head, task) ?? whole);
    }
    if (head.whole) break;
  }
  const rule = `a line can have at most ${limits.lineBytesMax} bytes`;
  throw positionedError(path, 1, 1, rule, 'a longer one');
}

/** Detects a file's format or wrapping. @throws ERR_DATA if it is empty, unreadable or has a wrong header */
export function probeFile(task: ProbeTask): TaskResult<ProbeTask> {
  const result = probeWithLayout(task);
  if ('wrapping' in result) return { kind: 'wrapped', ...result };
  if (result.layout === undefined) return { kind: 'probe', probe: result };
  return { kind: 'wrapped', wrapping: 'layout', probed: task };
}
