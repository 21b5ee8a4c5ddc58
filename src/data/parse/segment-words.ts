// Segments text on a loader thread, before the kernels split it at spaces.
//
// In scripts without spaces (Chinese, Japanese, Thai, Lao, Khmer, Burmese), spaces are inserted between words. Each run
// of such letters, up to punctuation or another script, is segmented on its own. A text therefore gives the same words
// in a file, in a single row and in later files. In a phrase, the space between the two words becomes a hyphen.
import type { ParseRules } from './rules.ts';
import type { LoaderThread } from './thread.ts';
import type { LineBatch } from './kernel.ts';
import { dropElisions, WORD_PATTERN } from './word.ts';

/** Flag in `notes`: the text contains a script without spaces. */
export const SEGMENTED_FLAG = 1 << 20;

/** Matches up to 1000 letters of a script without spaces. The length is capped, as segmenting takes quadratic time. */
const RUN =
  /[\p{scx=Hani}\p{scx=Hira}\p{scx=Kana}\p{scx=Thai}\p{scx=Laoo}\p{scx=Khmr}\p{scx=Mymr}]{1,1000}/gu;
const QUOTE = '"';

let segmenter: Intl.Segmenter | undefined;

/** Inserts spaces between the words of a run. */
function segmentRun(run: string): string {
  // Use a fixed locale, so that the words do not depend on the machine's settings.
  segmenter ??= new Intl.Segmenter('ja', { granularity: 'word' });
  return Array.from(segmenter.segment(run), ({ segment }) => segment).join(' ');
}

export const segmentText = (text: string, splitRun = segmentRun): string =>
  text.replace(RUN, (run) => ` ${splitRun(run)} `);

/** Number of runs whose words are cached: files repeat sentences. */
const MAX_CACHED_RUNS = 50_000;
const runCache = new Map<string, string>();

const segmentTextCached = (text: string) =>
  segmentText(text, (run) => {
    if (run.length === 1) return run;
    const words = runCache.get(run) ?? segmentRun(run);
    if (runCache.size >= MAX_CACHED_RUNS) runCache.clear();
    runCache.set(run, words);
    return words;
  });

let lastPairs: { readonly text: string; readonly pairs: ReadonlySet<string> } | undefined;

/** Parses the phrase list. The last result is cached, because all tasks of a load share one list. */
function parsePhrases(text: string): ReadonlySet<string> {
  if (lastPairs?.text !== text) lastPairs = { text, pairs: new Set(text.split('\n')) };
  return lastPairs.pairs;
}

/** Joins phrases with a hyphen, greedily from the left and without overlap. `phrases`: one `a b` per line. */
export function joinPhrases(text: string, phrases: string): string {
  const pairs = parsePhrases(phrases);
  let [joined, from, before, end] = ['', 0, '', -2];
  for (const { 0: match, index } of text.matchAll(WORD_PATTERN)) {
    const word = match.toLowerCase();
    const isPair = index === end + 1 && text[end] === ' ' && pairs.has(`${before} ${word}`);
    if (isPair) {
      joined += `${text.slice(from, end)}-`;
      from = index;
    }
    [before, end] = [isPair ? '' : word, index + match.length];
  }
  return joined + text.slice(from);
}

function mapFields(
  line: string,
  delimiter: string,
  fields: readonly number[],
  transform: (text: string) => string,
): string {
  const cells: string[] = [];
  for (let at = 0; at <= line.length;) {
    let from = at;
    while (line[from] === ' ') from += 1;
    if (line[from] === QUOTE) {
      from += 1;
      while (from < line.length && (line[from] !== QUOTE || line[from + 1] === QUOTE)) {
        from += line[from] === QUOTE ? 2 : 1;
      }
    }
    const next = line.indexOf(delimiter, from);
    const end = next < 0 ? line.length : next;
    const cell = line.slice(at, end);
    cells.push(fields.includes(cells.length) ? transform(cell) : cell);
    at = end + 1;
  }
  return cells.join(delimiter);
}

/** True if these two UTF-8 bytes may start a letter of `RUN`. The second byte rules out Indic and Vietnamese. */
function isLead(lead: number, next: number): boolean {
  if (lead === 0xe0) return next >= 0xb8 && next <= 0xbb;
  if (lead === 0xe1) return (next >= 0x80 && next <= 0x82) || next === 0x9e || next === 0x9f;
  return (lead >= 0xe3 && lead <= 0xe9) || lead === 0xf0;
}

/** Fast check for letters of `RUN`, four bytes at a time, because most texts have none. */
function mayHaveRuns({ u32, bytes, scratch }: LoaderThread, begin: number, end: number): boolean {
  for (let word = begin >>> 2; word < Math.ceil(end / 4); word++) {
    const four = u32[word]!;
    // A lead byte of a sequence of three or more bytes has its top three bits set.
    if ((four & (four << 1) & (four << 2) & 0x80808080) === 0) continue;
    for (let at = word * 4 - scratch; at < word * 4 + 4 - scratch; at++) {
      if (isLead(bytes[at]!, bytes[at + 1]!)) return true;
    }
  }
  return false;
}

/** The delimiter and the fields to segment; undefined means the whole line. */
function findTextFields(
  rules: ParseRules,
): { readonly by: number; readonly fields: readonly number[] } | undefined {
  if (rules.kind === 'words')
    return { by: rules.delimiter, fields: rules.hasTags ? [] : [rules.field] };
  if (rules.kind === 'table') return { by: rules.delimiter, fields: rules.cut };
  const fields = rules.kind === 'text' ? rules.fields : undefined;
  return fields && { by: fields.delimiter, fields: [fields.textField] };
}

function needsSegmenting(rules: ParseRules): boolean {
  if (rules.kind === 'table') return rules.cut.length > 0;
  return rules.kind === 'words' ? !rules.hasTags : rules.kind === 'text' && rules.cut;
}

/** Returns the function that segments the cells of a field of a typed table. */
export function createCellSegmenter(
  { task: { rules }, done }: Pick<LineBatch, 'task' | 'done'>,
  field: number,
): (text: string) => string {
  const isSegmented = findTextFields(rules)?.fields.includes(field) === true;
  return (text) => {
    if (!isSegmented || text.search(RUN) < 0) return text;
    done.notes |= SEGMENTED_FLAG;
    return segmentTextCached(text);
  };
}

/**
 * Drops elisions, joins phrases and segments words. The rewritten lines are placed in scratch after the original text, and the kernel
 * output goes after them.
 */
export function segmentLines(lines: LineBatch): LineBatch {
  const { thread, task, begin, end, done } = lines;
  const { phrases, dropsElisions = false } = task.rules.kind === 'text' ? task.rules : {};
  const isRewritten = dropsElisions || phrases !== undefined;
  const maySegment = needsSegmenting(task.rules) && mayHaveRuns(thread, begin, end);
  if (!maySegment && !isRewritten) return lines;
  const { bytes, scratch, textEnd } = thread;
  const text = bytes.toString('utf8', begin - scratch, end - scratch);
  const hasRuns = maySegment && text.search(RUN) >= 0;
  if (hasRuns) done.notes |= SEGMENTED_FLAG;
  else if (!isRewritten) return lines;
  const transform = (original: string) => {
    const plain = dropsElisions ? dropElisions(original) : original;
    const joined = phrases === undefined ? plain : joinPhrases(plain, phrases);
    return hasRuns ? segmentTextCached(joined) : joined;
  };
  const { by, fields: cut = [] } = findTextFields(task.rules) ?? {};
  const stored = 'needs' in task.rules ? task.rules.stored : undefined;
  const fields = cut
    .map((field) => stored?.origins[field] ?? field)
    .filter((from) => typeof from === 'number');
  const transformLine = (line: string) => {
    if (!isRewritten && line.search(RUN) < 0) return line;
    return mapFields(line, String.fromCharCode(by!), fields, transform);
  };
  const words = by === undefined ? transform(text) : text.replace(/[^\n]+/g, transformLine);
  // Kernels read the byte before a line, so put a line feed in front of the text.
  const from = textEnd + 16;
  bytes[from - 1 - scratch] = 10;
  const size = bytes.write(words, from - scratch);
  const next = Math.ceil((from + size + 16) / 16) * 16;
  return { ...lines, thread: { ...thread, textEnd: next }, begin: from, end: from + size };
}
