// Profiles the columns of a table. Each task merges the statistics of all its chunks into one result. This matters for wide
// tables, where the per-column records are larger than the cells of a few rows.
import { concatArrays } from '../../base/concat.ts';
import {
  mergeStatsRecords,
  STATS_BYTES,
  viewStatsRecords,
  statsWord,
} from '../table/column-stats.ts';
import type { ChunkProfile, ParsedBlock } from '../tasks.ts';
import { emptyParsedBlock, readScratchText, advance, runKernel, type LineBatch } from './kernel.ts';
import type { ProfileRules } from './rules.ts';
import { createOutputAllocator, type LoaderThread } from './thread.ts';
import type { ProfileAccumulator } from './chunk-profile.ts';

/** These sizes must match assembly/parse/profile.ts. */
const TEXT_BYTES = 32;
const SKIPPED = 2;
const computeEntriesOffset = (textsMax: number) => 64 + 2 * textsMax * 4;
/** Capacity of the table of texts, for all columns together. The large one holds all texts of a chunk. */
export const textCapacity = { usual: 2 ** 15, large: 2 ** 18 } as const;
/** A column with too many distinct texts reports only this many, the most frequent. */
const TOP_TEXTS = 4;
const QUOTE = 34;
/** Minimum number of tasks for a large enough file, to keep all threads busy. */
const TASKS_MIN = 8;
/** More than `TASKS_MIN` tasks are used only if each reads this many bytes of text per byte of its result. */
const TEXT_PER_RESULT_BYTE = 8;
/** Maximum total size of all results. */
const MAX_RESULT_BYTES = 256 * 2 ** 20;

/** Number of chunks per task. Wide tables get more, because each task's result is large. */
export function countChunksPerTask(bytes: number, chunkBytes: number, fields: number): number {
  const stats = fields * STATS_BYTES;
  const tasks = Math.min(MAX_RESULT_BYTES, bytes / TEXT_PER_RESULT_BYTE) / stats;
  return Math.ceil(bytes / chunkBytes / Math.max(TASKS_MIN, tasks));
}

/** The distinct texts to report, with counts. Date columns report none, high-cardinality columns only a few. */
function collectTexts(
  thread: LoaderThread,
  stats: number,
  { texts, textsMax }: Readonly<Record<'texts' | 'textsMax', number>>,
): Pick<ChunkProfile, 'texts' | 'places'> {
  const { u32 } = thread;
  const from = (texts + computeEntriesOffset(textsMax)) / 4;
  const entries = u32.slice(from, from + ((u32[texts / 4] ?? 0) * TEXT_BYTES) / 4);
  const readCount = (entry: number) => entries[entry + 5] ?? 0;
  const reported: number[] = [];
  const commonest = new Map<number, number[]>();
  for (let entry = 0; entry < entries.length; entry += TEXT_BYTES / 4) {
    const column = entries[entry + 4] ?? 0;
    const record = (stats + column * STATS_BYTES) / 4;
    if (u32[record + statsWord.dated] !== 0) continue;
    if (u32[record + statsWord.many] === 0) {
      reported.push(entry);
      continue;
    }
    const top = commonest.get(column) ?? [];
    if (top.length === TOP_TEXTS && readCount(entry) <= readCount(top.at(-1) ?? 0)) continue;
    top.push(entry);
    top.sort((a, b) => readCount(b) - readCount(a));
    commonest.set(column, top.slice(0, TOP_TEXTS));
  }
  reported.push(...[...commonest.values()].flat());
  const words = reported.map((entry) =>
    readScratchText(thread, entries[entry] ?? 0, entries[entry + 1] ?? 0),
  );
  const places = Int32Array.from(
    reported.flatMap((entry) => [entries[entry + 4] ?? 0, readCount(entry)]),
  );
  return { texts: words.join('\n'), places };
}

/** Records the first non-numeric text of each column in `odds`, unless it already has one. */
function findFirstNonNumbers(
  { thread, done }: LineBatch,
  rules: ProfileRules,
  stats: number,
  odds: ProfileAccumulator['firstNonNumeric'],
) {
  const { u32, bytes, scratch } = thread;
  for (let field = 0; field < rules.fields; field++) {
    const record = (stats + field * STATS_BYTES) / 4;
    if (u32[record + statsWord.others] === 0 || odds.has(field)) continue;
    const from = u32[record + statsWord.place]! - scratch;
    const terminator = bytes[from - 1] === QUOTE ? '"' : String.fromCharCode(rules.delimiter);
    const [line = ''] = bytes.toString('utf8', from, from + 40).split(/[\r\n]/, 1);
    const [text = ''] = line.split(terminator, 1);
    odds.set(field, { line: done.lines + u32[record + statsWord.line]!, text });
  }
}

/** Copies bytes to shared memory, so that posting them to another thread does not copy them again. */
function copyToShared(bytes: Uint8Array): Uint8Array {
  const copy = new Uint8Array(new SharedArrayBuffer(bytes.length));
  copy.set(bytes);
  return copy;
}

/** Profiles the lines, and merges their column statistics into the task's result. */
export function profileLines(lines: LineBatch, rules: ProfileRules): void {
  const { thread, done } = lines;
  const { arena } = thread;
  const { fields: columns } = rules;
  const allocate = createOutputAllocator(thread);
  const asTexts = allocate(columns);
  const stats = allocate(columns * STATS_BYTES);
  const textsMax = textCapacity[rules.distinctMax > textCapacity.usual ? 'large' : 'usual'];
  const texts = allocate(computeEntriesOffset(textsMax) + textsMax * TEXT_BYTES);
  arena.wipe(asTexts, columns);
  for (const field of rules.asTexts) arena.u8[asTexts + field] = 1;
  for (const field of rules.skipped ?? []) arena.u8[asTexts + field] = SKIPPED;
  const to = { columns, asTexts, facts: stats, texts, textsMax };
  const state = runKernel(lines, 'table_profile', { ...rules, ...to });
  if (state === undefined) return;
  const chunkStats = arena.u8.subarray(stats, stats + columns * STATS_BYTES);
  if (done.profile)
    mergeStatsRecords(viewStatsRecords(done.profile.facts), viewStatsRecords(chunkStats));
  done.profile ??= { facts: copyToShared(chunkStats), firstNonNumeric: new Map(), textCounts: [] };
  findFirstNonNumbers(lines, rules, stats, done.profile.firstNonNumeric);
  const textCounts = collectTexts(thread, stats, to);
  if (textCounts.places.length > 0) done.profile.textCounts.push(textCounts);
  advance(lines, state);
}

/** Wraps the column statistics of a whole task in a block. */
export function toProfileBlock(
  { facts: stats, firstNonNumeric, textCounts }: ProfileAccumulator,
  rows: number,
): ParsedBlock {
  const texts = textCounts.map((part) => part.texts).join('\n');
  const all = textCounts.map((part) => part.places);
  const profile = { facts: stats, texts, places: concatArrays(all, Int32Array), firstNonNumeric };
  return { ...emptyParsedBlock, rows, profile };
}
