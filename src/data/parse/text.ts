// Texts on a loader thread: the table of words, and lines that are documents.
import { limits } from '../../base/limits.ts';
import {
  JOINER,
  LETTERS_END,
  PARTS,
  PICTOGRAPH,
  WordEntry,
  WordTable,
} from '../../engine/memory/bindings/parse/words.ts';
import { viewStruct } from '../../engine/memory/struct.ts';
import type { LexiconTask } from '../tasks.ts';
import type { TextRules } from './rules.ts';
import { stripInvisibles, WORD_PATTERN } from './word.ts';
import { allocateSparseRows, runKernel, type LineBatch, type KernelOutput } from './kernel.ts';
import { createOutputAllocator, type LoaderThread } from './thread.ts';

const { countMax, lineBytesMax } = limits;
/** Bytes reserved per word: more than the average word length of any language that separates its words. */
const WORD_BYTES = 16;
/**
 * A document of n bytes has at most n / 5 distinct words, plus at most this many short ones: three-letter words, and
 * single three-byte characters.
 */
const SHORT_WORDS = 1 << 17;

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
  return /[\p{L}\p{M}\p{N}]/u.test(text) ? text.toLowerCase().codePointAt(0)! : PICTOGRAPH + code;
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
  const table = arena.allocate(WordTable.bytes);
  const slots = 2 ** Math.ceil(Math.log2(2 * wordsMax));
  // Tags may be long. A character has at most three bytes.
  const maxBytes = Math.max(wordsMax * WORD_BYTES, task.separator ? 3 * task.keep.length : 0);
  const header = {
    count: 0,
    bytes: 0,
    hasOverflowed: 0,
    mask: slots - 1,
    slots: arena.allocate(slots * 4),
    entries: arena.allocate(wordsMax * WordEntry.bytes),
    maxEntries: wordsMax,
    // Texts are compared 16 bytes at a time.
    texts: arena.allocate(maxBytes + 16),
    maxBytes,
    letters: arena.allocate(LETTERS_END * 4),
    stopWords: 0,
    minLength: shortest,
    isComplete: 0,
    where: arena.allocate(threads * wordsMax * 4),
    hasPairs: task.pairs ? 1 : 0,
    counted: (task.numbers ? 1 : 0) + (task.skipsHtmlTags ? 2 : 0),
    separator: task.separator?.charCodeAt(0) ?? 0,
  };
  const { get, set } = viewStruct(arena, WordTable, table);
  set(header);
  kernels.bytes_zero(slots * 4, header.slots);
  letterRoles ??= new Uint32Array(LETTERS_END).map((_, code) => classifyCodePoint(code));
  u32.set(letterRoles, header.letters / 4);
  intern(thread, table, task.stop);
  set({ stopWords: get('count') });
  intern(thread, table, task.keep);
  set({ isComplete: task.keep !== '' });
  return table;
}

function threadIndexAddress({ arena, number }: LoaderThread, table: number): number {
  const { get } = viewStruct(arena, WordTable, table);
  return get('where') + number * get('maxEntries') * 4;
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
