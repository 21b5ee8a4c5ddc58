// Profiles the columns of a table. Each task merges the facts of all its chunks into one result. This matters for wide
// tables, where the per-column records are larger than the cells of a few rows.
import { joined } from '../../base/joined.ts';
import { addRecords, FACTS_BYTES, openRecords, word } from '../table/facts.ts';
import type { ChunkProfile, Piece } from '../tasks.ts';
import { emptyPiece, textAt, advance, runKernel, type Lines } from './kernel.ts';
import type { ProfileRules } from './rules.ts';
import { outputs, type LoaderThread } from './thread.ts';
import type { Profile } from './chunk-profile.ts';

/** These sizes must match assembly/parse/profile.ts. */
const TEXTS_BYTES = 64 + 65_536 * 4;
const TEXT_BYTES = 32;
const TEXTS_MAX = 32_768;
/** A column with too many distinct texts reports only this many, the most frequent. */
const TEXTS_TOLD = 4;
const QUOTE = 34;
/** Minimum number of tasks for a large enough file, to keep all threads busy. */
const TASKS_MIN = 8;
/** More than `TASKS_MIN` tasks are used only if each reads this many bytes of text per byte of its result. */
const TEXT_TIMES = 8;
/** Maximum total size of all results. */
const ANSWERS_BYTES = 256 * 2 ** 20;

/** Number of chunks per task. Wide tables get more, because each task's result is large. */
export function chunksTogether(bytes: number, chunkBytes: number, fields: number): number {
  const facts = fields * FACTS_BYTES;
  const tasks = Math.min(ANSWERS_BYTES, bytes / TEXT_TIMES) / facts;
  return Math.ceil(bytes / chunkBytes / Math.max(TASKS_MIN, tasks));
}

/** The distinct texts to report, with counts. Date columns report none, high-cardinality columns only a few. */
function textsOf(
  thread: LoaderThread,
  facts: number,
  texts: number,
): Pick<ChunkProfile, 'texts' | 'places'> {
  const { u32 } = thread;
  const from = (texts + TEXTS_BYTES) / 4;
  const entries = u32.slice(from, from + ((u32[texts / 4] ?? 0) * TEXT_BYTES) / 4);
  const oftenAt = (entry: number) => entries[entry + 5] ?? 0;
  const told: number[] = [];
  const commonest = new Map<number, number[]>();
  for (let entry = 0; entry < entries.length; entry += TEXT_BYTES / 4) {
    const column = entries[entry + 4] ?? 0;
    const record = (facts + column * FACTS_BYTES) / 4;
    if (u32[record + word.dated] !== 0) continue;
    if (u32[record + word.many] === 0) {
      told.push(entry);
      continue;
    }
    const some = commonest.get(column) ?? [];
    if (some.length === TEXTS_TOLD && oftenAt(entry) <= oftenAt(some.at(-1) ?? 0)) continue;
    some.push(entry);
    some.sort((a, b) => oftenAt(b) - oftenAt(a));
    commonest.set(column, some.slice(0, TEXTS_TOLD));
  }
  told.push(...[...commonest.values()].flat());
  const words = told.map((entry) => textAt(thread, entries[entry] ?? 0, entries[entry + 1] ?? 0));
  const places = Int32Array.from(
    told.flatMap((entry) => [entries[entry + 4] ?? 0, oftenAt(entry)]),
  );
  return { texts: words.join('\n'), places };
}

/** Records the first non-numeric text of each column in `odds`, unless it already has one. */
function findOdds(
  { thread, done }: Lines,
  rules: ProfileRules,
  facts: number,
  odds: Profile['odds'],
) {
  const { u32, bytes, scratch } = thread;
  for (let field = 0; field < rules.fields; field++) {
    const record = (facts + field * FACTS_BYTES) / 4;
    if (u32[record + word.others] === 0 || odds.has(field)) continue;
    const from = u32[record + word.place]! - scratch;
    const behind = bytes[from - 1] === QUOTE ? '"' : String.fromCharCode(rules.delimiter);
    const [line = ''] = bytes.toString('utf8', from, from + 40).split(/[\r\n]/, 1);
    const [text = ''] = line.split(behind, 1);
    odds.set(field, { line: done.lines + u32[record + word.line]!, text });
  }
}

/** Copies bytes to shared memory, so that posting them to another thread does not copy them again. */
function shared(bytes: Uint8Array): Uint8Array {
  const copy = new Uint8Array(new SharedArrayBuffer(bytes.length));
  copy.set(bytes);
  return copy;
}

/** Profiles the lines, and merges their column statistics into the task's result. */
export function profileLines(lines: Lines, rules: ProfileRules): void {
  const { thread, done } = lines;
  const { arena } = thread;
  const { fields: columns } = rules;
  const place = outputs(thread);
  const asTexts = place(columns);
  const facts = place(columns * FACTS_BYTES);
  const texts = place(TEXTS_BYTES + TEXTS_MAX * TEXT_BYTES);
  arena.wipe(asTexts, columns);
  for (const field of rules.asTexts) arena.u8[asTexts + field] = 1;
  const to = { columns, asTexts, facts, texts, textsMax: TEXTS_MAX };
  const found = runKernel(lines, 'table_profile', { ...rules, ...to });
  if (found === undefined) return;
  const own = arena.u8.subarray(facts, facts + columns * FACTS_BYTES);
  if (done.profile) addRecords(openRecords(done.profile.facts), openRecords(own));
  done.profile ??= { facts: shared(own), odds: new Map(), told: [] };
  findOdds(lines, rules, facts, done.profile.odds);
  const told = textsOf(thread, facts, texts);
  if (told.places.length > 0) done.profile.told.push(told);
  advance(lines, found);
}

/** The facts of a whole task. */
export function profilePiece({ facts, odds, told }: Profile, rows: number): Piece {
  const texts = told.map((own) => own.texts).join('\n');
  const all = told.map((own) => own.places);
  const profile = { facts, texts, places: joined(all, Int32Array), odds };
  return { ...emptyPiece, rows, profile };
}
