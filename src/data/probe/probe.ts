// Examines the beginning of a file: compression, format, and start of the data. The content decides, not the name.
import { statSync } from 'node:fs';
import { SystemError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import type { ProbeTask, ResultOf, Wrapped } from '../tasks.ts';
import type { Format, Probe } from './shapes.ts';
import { quoted, errorAt } from '../parse/codes.ts';
import { assumed, dataError, hasTable, hasWrappedCells, looksIdx, type Head } from './head.ts';
import { csvShape } from './csv.ts';
import { bagShape, bowShape, detectCorpus } from './corpus.ts';
import { documentsShape } from './documents.ts';
import { libsvmEvidence, libsvmShape } from './libsvm.ts';
import { mtxShape } from './mtx.ts';
import { ratingsShape } from './ratings.ts';
import { refuseForeign, refuseUnknown, tableEvidence } from './unknown.ts';
import { imageFormats, isImage, MAGIC_BYTES } from '../images/header.ts';
import { hasOddQuotes, wrappingOf } from '../open/recognise.ts';
import { headOf, withBytes } from '../../base/files/bytes.ts';
import type { Layout } from './layout.ts';

/** Head sizes to try, in order. The last one holds the longest allowed line. */
const HEAD_BYTES = [64 * 1024, 1024 * 1024, limits.lineBytesMax + 64 * 1024];

/** Size of the tail that is searched for notes and totals. */
const TAIL_BYTES = 16 * 1024;

/** File size of an image, 0 for an image folder, else undefined. @throws ERR_DATA for other non-regular files */
function imageBytes({ path, text, place = path, purpose, format = 'images' }: ProbeTask) {
  const mayBeImages = purpose === 'samples' && format === 'images';
  const stat = text === undefined ? statSync(place) : undefined;
  if (stat === undefined || stat.isFile()) {
    const isOne = mayBeImages && isImage(headOf(text ?? place, MAGIC_BYTES));
    return isOne ? (stat?.size ?? text?.byteLength) : undefined;
  }
  if (mayBeImages && stat.isDirectory()) return 0;
  const what = stat.isDirectory() ? 'a folder' : 'not a regular file';
  throw new SystemError('ERR_DATA', `${path}: ${what}; name the data files themselves`);
}

function readHead({ path, place = path, text: given, purpose }: ProbeTask, wanted: number): Head {
  return withBytes(given ?? place, ({ size: bytes, read }) => {
    const text = read(0, wanted);
    const whole = bytes <= wanted;
    const at = Math.max(wanted, bytes - TAIL_BYTES);
    const tail = !whole && { tail: { text: read(at, TAIL_BYTES), at } };
    const mark = text.subarray(0, 3).equals(Buffer.of(0xef, 0xbb, 0xbf)) ? 3 : 0;
    return { path, text: text.subarray(mark), mark, whole, ...tail, bytes, purpose };
  });
}

type Found = Pick<Probe, 'format' | 'evidence'>;

/** The format by the first lines; undefined when the head is too short to tell. */
function detect(head: Head, task: ProbeTask): Found | undefined {
  if (looksIdx(head)) return { format: 'idx' };
  if (head.text.subarray(0, 14).toString('latin1').toLowerCase() === '%%matrixmarket') {
    return { format: 'mtx' };
  }
  refuseUnknown(head);
  if (task.purpose === 'ratings') return { format: 'ratings' };
  if (task.purpose === 'corpus') return detectCorpus(head, task);
  refuseForeign(head);
  const evidence = libsvmEvidence(head);
  if (evidence === undefined) return undefined;
  if (evidence !== null) return { format: 'libsvm', evidence };
  return head.whole || hasTable(head) ? tableEvidence(head, task) : undefined;
}

function idxShape(head: Head) {
  const { text } = head;
  const refuse = (column: number, rule: string, found: string) =>
    dataError(head, undefined, column, rule, found);
  if (!looksIdx(head))
    throw refuse(1, 'an idx file begins with 00 00 08', quoted(text.toString('latin1', 0, 4)));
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
const shapes: Record<
  Format,
  (head: Head, task: ProbeTask) => Omit<Examined, 'path' | 'bytes' | 'format'> | null
> = {
  idx: idxShape,
  mtx: mtxShape,
  csv: (head, task) => (task.purpose === 'corpus' ? documentsShape : csvShape)(head, task),
  ratings: ratingsShape,
  bow: bowShape,
  'lda-c': (head) => bagShape(head, 'lda-c'),
  libsvm: (head) => (head.purpose === 'corpus' ? bagShape(head, 'libsvm') : libsvmShape(head)),
  text: (head) => ({ dataAt: head.mark, dataLine: 1 }),
  images(head) {
    throw dataError(head, undefined, 1, `an image is a file of ${imageFormats}`, 'another one');
  },
};

/** Fallback if even the longest head is inconclusive, because it has only labels or a single line. */
function lastResort(head: Head, task: ProbeTask): Found {
  return task.purpose === 'corpus' ? { format: 'text' } : tableEvidence(head, task);
}

/** Finds the shape for a format. Adds the assumed format to any data error. */
function shapedBy(head: Head, found: Found, task: ProbeTask) {
  try {
    return shapes[found.format](head, task);
  } catch (error) {
    if (!(error instanceof SystemError) || error.code !== 'ERR_DATA') throw error;
    throw new SystemError('ERR_DATA', error.message + assumed(found), { cause: error });
  }
}

/** Asks for a rewrite of the text if the table has quoted fields that the parsers cannot read. */
function quotedText({ shape }: Probe, head: Head, task: ProbeTask): Wrapped | undefined {
  // In ratings, a quote that is never closed spoils its own line only.
  const isWrapped =
    (shape?.kind === 'csv' && hasOddQuotes(head, task, shape.delimiter)) ||
    (shape?.kind === 'ratings' && hasWrappedCells(head));
  return isWrapped ? { wrapping: 'text', delimiter: shape.delimiter } : undefined;
}

type Examined = Probe & { readonly layout?: Layout };

/** Detects a file's format and any special layout. If the file must be unwrapped first, returns its wrapping. */
export function examineFile(task: ProbeTask): Examined | Wrapped {
  const { path, format } = task;
  const bytes = imageBytes(task);
  if (bytes !== undefined) return { path, bytes, format: 'images', dataAt: 0, dataLine: 1 };
  for (const wanted of HEAD_BYTES) {
    const head = readHead(task, wanted);
    if (head.text.length === 0) {
      throw errorAt(path, 1, 1, 'the file has no data', 'the end of the file');
    }
    const wrapping = wrappingOf(head, task);
    if (wrapping !== undefined) return { wrapping };
    const isLast = head.whole || wanted === HEAD_BYTES.at(-1);
    const found =
      (format === undefined ? detect(head, task) : { format }) ??
      (isLast ? lastResort(head, task) : undefined);
    const shape = found === undefined ? null : shapedBy(head, found, task);
    if (found !== undefined && shape !== null) {
      const whole: Examined = { path, bytes: head.bytes, ...found, ...shape };
      return whole.layout ? whole : (quotedText(whole, head, task) ?? whole);
    }
    if (head.whole) break;
  }
  const rule = `a line has at most ${limits.lineBytesMax} bytes`;
  throw errorAt(path, 1, 1, rule, 'a longer one');
}

/** Detects a file's format or wrapping. @throws ERR_DATA if it is empty, unreadable or has a wrong header */
export function probe(task: ProbeTask): ResultOf<ProbeTask> {
  const found = examineFile(task);
  if ('wrapping' in found) return { kind: 'wrapped', ...found };
  if (found.layout === undefined) return { kind: 'probe', probe: found };
  return { kind: 'wrapped', wrapping: 'layout', probed: task };
}
