// Changes of texts on a loader thread, before the kernels cut them at blanks.
//
// Scripts without blanks between words (Chinese, Japanese, Thai, Lao, Khmer, Burmese) get blanks in runs of their
// letters. Runs end at punctuation and at letters of other scripts, so a text has the same words in a file, in a row
// and in later files. In phrases, the blank between two words that belong together becomes a hyphen.
import type { Rules } from './rules.ts';
import type { LoaderThread } from './thread.ts';
import type { Lines } from './kernel.ts';
import { WORD } from './word.ts';

/** A note: texts have such runs. */
export const CUT = 1 << 20;

/** Runs of up to 1000 letters: the time of a segmenter grows with their square. */
const RUN =
  /[\p{scx=Hani}\p{scx=Hira}\p{scx=Kana}\p{scx=Thai}\p{scx=Laoo}\p{scx=Khmr}\p{scx=Mymr}]{1,1000}/gu;
const QUOTE = '"';

let segmenter: Intl.Segmenter | undefined;

/** A run with blanks between its words. */
function cutRun(run: string): string {
  // The language is fixed, so that no setting of the machine changes words.
  segmenter ??= new Intl.Segmenter('ja', { granularity: 'word' });
  return Array.from(segmenter.segment(run), ({ segment }) => segment).join(' ');
}

export const cutText = (text: string, cut = cutRun): string =>
  text.replace(RUN, (run) => ` ${cut(run)} `);

/** Number of runs whose words are cached: files repeat sentences. */
const RUNS_KEPT = 50_000;
const known = new Map<string, string>();

const cutTextOfFile = (text: string) =>
  cutText(text, (run) => {
    if (run.length === 1) return run;
    const words = known.get(run) ?? cutRun(run);
    if (known.size >= RUNS_KEPT) known.clear();
    known.set(run, words);
    return words;
  });

let lastPairs: { readonly text: string; readonly pairs: ReadonlySet<string> } | undefined;

/** The pairs of a task; all tasks of a load have the same. */
function pairsOf(text: string): ReadonlySet<string> {
  if (lastPairs?.text !== text) lastPairs = { text, pairs: new Set(text.split('\n')) };
  return lastPairs.pairs;
}

/** Joins pairs from the left on; a word is in one of them. `phrases`: `a b`, one a line. */
export function joinPhrases(text: string, phrases: string): string {
  const pairs = pairsOf(phrases);
  let [joined, from, before, end] = ['', 0, '', -2];
  for (const { 0: found, index } of text.matchAll(WORD)) {
    const word = found.toLowerCase();
    const isPair = index === end + 1 && text[end] === ' ' && pairs.has(`${before} ${word}`);
    if (isPair) {
      joined += `${text.slice(from, end)}-`;
      from = index;
    }
    [before, end] = [isPair ? '' : word, index + found.length];
  }
  return joined + text.slice(from);
}

/** The line with some of its fields changed. */
function changeFields(
  line: string,
  delimiter: string,
  fields: readonly number[],
  change: (text: string) => string,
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
    const found = line.indexOf(delimiter, from);
    const end = found < 0 ? line.length : found;
    const cell = line.slice(at, end);
    cells.push(fields.includes(cells.length) ? change(cell) : cell);
    at = end + 1;
  }
  return cells.join(delimiter);
}

/** Lead bytes of such letters; the second byte tells those of E0 and E1 from Indic and Vietnamese ones. */
function isLead(lead: number, next: number): boolean {
  if (lead === 0xe0) return next >= 0xb8 && next <= 0xbb;
  if (lead === 0xe1) return (next >= 0x80 && next <= 0x82) || next === 0x9e || next === 0x9f;
  return (lead >= 0xe3 && lead <= 0xe9) || lead === 0xf0;
}

/** True if the bytes may have such letters: four at a time, for most texts have none. */
function mayHaveRuns({ u32, bytes, scratch }: LoaderThread, begin: number, end: number): boolean {
  for (let word = begin >>> 2; word < Math.ceil(end / 4); word++) {
    const four = u32[word]!;
    // The three highest bits of a byte are set in leads of three bytes and more.
    if ((four & (four << 1) & (four << 2) & 0x80808080) === 0) continue;
    for (let at = word * 4 - scratch; at < word * 4 + 4 - scratch; at++) {
      if (isLead(bytes[at]!, bytes[at + 1]!)) return true;
    }
  }
  return false;
}

/** The fields of the lines whose texts are cut; undefined: whole lines. */
function textFields(
  rules: Rules,
): { readonly by: number; readonly fields: readonly number[] } | undefined {
  if (rules.kind === 'words') return { by: rules.delimiter, fields: [rules.field] };
  if (rules.kind === 'table') return { by: rules.delimiter, fields: rules.cut };
  const fields = rules.kind === 'text' ? rules.fields : undefined;
  return fields && { by: fields.delimiter, fields: [fields.textField] };
}

function cutsTexts(rules: Rules): boolean {
  if (rules.kind === 'table') return rules.cut.length > 0;
  return rules.kind === 'words' || (rules.kind === 'text' && rules.cut);
}

/**
 * The lines with their phrases joined and with blanks between words. Changed lines lie behind the text that was read,
 * and the output of kernels follows.
 */
export function withWords(lines: Lines): Lines {
  const { thread, task, begin, end, done } = lines;
  const phrases = task.rules.kind === 'text' ? task.rules.phrases : undefined;
  const mayCut = cutsTexts(task.rules) && mayHaveRuns(thread, begin, end);
  if (!mayCut && phrases === undefined) return lines;
  const { bytes, scratch, textEnd } = thread;
  const text = bytes.toString('utf8', begin - scratch, end - scratch);
  const hasRuns = mayCut && text.search(RUN) >= 0;
  if (hasRuns) done.notes |= CUT;
  else if (phrases === undefined) return lines;
  const change = (own: string) => {
    const joined = phrases === undefined ? own : joinPhrases(own, phrases);
    return hasRuns ? cutTextOfFile(joined) : joined;
  };
  const { by, fields = [] } = textFields(task.rules) ?? {};
  const changeLine = (line: string) => {
    if (phrases === undefined && line.search(RUN) < 0) return line;
    return changeFields(line, String.fromCharCode(by!), fields, change);
  };
  const words = by === undefined ? change(text) : text.replace(/[^\n]+/g, changeLine);
  // Kernels look at the byte before a line.
  const from = textEnd + 16;
  bytes[from - 1 - scratch] = 10;
  const size = bytes.write(words, from - scratch);
  const next = Math.ceil((from + size + 16) / 16) * 16;
  return { ...lines, thread: { ...thread, textEnd: next }, begin: from, end: from + size };
}
