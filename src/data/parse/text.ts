// Texts on a loader thread: the table of words, and lines that are documents.
import { limits } from '../../base/limits.ts';
import type { LexiconTask } from '../tasks.ts';
import type { TextRules } from './rules.ts';
import { stripInvisibles, WORD_PATTERN } from './word.ts';
import { allocateSparseRows, runKernel, type LineBatch, type KernelOutput } from './kernel.ts';
import { createOutputAllocator, type LoaderThread } from './thread.ts';

const { countMax, lineBytesMax } = limits;
/** Bytes reserved per word: more than the average word length of any language that separates its words. */
const WORD_BYTES = 16;
const HEADER_BYTES = 64;
const LETTERS = 0x20000;
/**
 * A document of n bytes has at most n / 5 distinct words, plus at most this many short ones: three-letter words, and
 * single three-byte characters.
 */
const SHORT_WORDS = 1 << 17;

const [JOINER, PARTS, ALONE] = [0x80000000, 0x40000000, 0x20000000];

/** The role of a code point in a word: see assembly/parse/words.ts. */
function classifyCodePoint(code: number): number {
  const text = String.fromCodePoint(code);
  if (text === "'" || text === '’') return JOINER + 39;
  if (text === '-' || text === '‐') return JOINER + 45;
  const plain = stripInvisibles(text);
  if (plain !== text) {
    return [...plain].reduce((bits, c, i) => bits + c.charCodeAt(0) * 2 ** (7 * i), PARTS);
  }
  if (text.search(WORD_PATTERN) < 0) return 0;
  return /[\p{L}\p{M}\p{N}]/u.test(text) ? text.toLowerCase().codePointAt(0)! : ALONE + code;
}

/** The roles of all code points. A thread classifies them once, which takes longer than loading a small table. */
let letterRoles: Uint32Array | undefined;

/** Puts words, one a line, into the table. */
function intern(thread: LoaderThread, table: number, words: string): void {
  const text = Buffer.from(words === '' ? '' : `${words}\n`);
  const at = thread.arena.allocate(text.length);
  thread.arena.u8.set(text, at);
  thread.kernels.words_intern(at, at + text.length, table);
}

export function createWordTable(thread: LoaderThread, task: LexiconTask): number {
  const { arena, kernels, u32 } = thread;
  const { wordsMax, threads, shortest } = task;
  const table = arena.allocate(HEADER_BYTES);
  const slots = 2 ** Math.ceil(Math.log2(2 * wordsMax));
  const header = {
    entries: 0,
    bytes: 0,
    full: 0,
    mask: slots - 1,
    slots: arena.allocate(slots * 4),
    entriesAt: arena.allocate(wordsMax * 16),
    entriesMax: wordsMax,
    // Texts are compared 16 bytes at a time.
    texts: arena.allocate(wordsMax * WORD_BYTES + 16),
    textsMax: wordsMax * WORD_BYTES,
    letters: arena.allocate(LETTERS * 4),
    stop: 0,
    shortest,
    complete: 0,
    where: arena.allocate(threads * wordsMax * 4),
    pairs: task.pairs ? 1 : 0,
    counted: (task.numbers ? 1 : 0) + (task.skipsHtmlTags ? 2 : 0),
  };
  u32.set(Object.values(header), table / 4);
  kernels.bytes_zero(slots * 4, header.slots);
  letterRoles ??= new Uint32Array(LETTERS).map((_, code) => classifyCodePoint(code));
  u32.set(letterRoles, header.letters / 4);
  intern(thread, table, task.stop);
  u32[table / 4 + 10] = u32[table / 4] ?? 0;
  intern(thread, table, task.keep);
  u32[table / 4 + 12] = task.keep === '' ? 0 : 1;
  return table;
}

function threadIndexAddress({ u32, number }: LoaderThread, table: number): number {
  const [entriesMax = 0, at = 0] = [u32[table / 4 + 6], u32[table / 4 + 13]];
  return at + number * entriesMax * 4;
}

const estimateEntries = (bytes: number, chunkBytes: number) =>
  Math.min((bytes >> 1) + 1, (chunkBytes >> 1) + Math.ceil(lineBytesMax / 5) + SHORT_WORDS);

/** Parses documents: whole lines, or lines with a text field. */
export function runText(lines: LineBatch, { table, fields }: TextRules): KernelOutput | undefined {
  const { thread, task, begin, end } = lines;
  const { chunkBytes } = task.source;
  const allocate = createOutputAllocator(thread);
  // A row has at least a byte for each of its fields. All rows but the last lie inside the chunk.
  const rowsMax = Math.floor(Math.min(end - begin, chunkBytes) / (fields?.columns ?? 1)) + 2;
  const entriesMax = fields?.counts
    ? (end - begin + 1) >> 1
    : estimateEntries(end - begin, chunkBytes);
  const rows = {
    ...allocateSparseRows(allocate, rowsMax, entriesMax),
    table,
    where: threadIndexAddress(thread, table),
  };
  if (fields === undefined) return runKernel(lines, 'parse_text', rows) && rows;
  const all = { ...rows, dates: allocate(rowsMax * 4), names: allocate(rowsMax * 8) };
  const maxCount = fields.counts ? countMax : 0;
  return runKernel(lines, 'parse_documents', { ...fields, ...all, countMax: maxCount }) && all;
}
