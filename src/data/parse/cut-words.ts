// Words of scripts that have no blanks between them (Chinese, Japanese, Thai, Lao, Khmer, Burmese): a loader thread
// writes blanks into runs of their letters before the kernels cut texts at blanks. Runs end at punctuation and at
// letters of other scripts, so a text has the same words in a file, in a row and in later files.
import type { Rules } from './rules.ts';
import type { LoaderThread } from './thread.ts';
import type { Lines } from './kernel.ts';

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

/** The line with some of its fields changed. */
export function changeFields(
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

type Cut = { readonly delimiter?: number; readonly fields: readonly number[] };

/** The fields of the lines whose texts are cut; undefined: there are none. */
function cutOf(rules: Rules): Cut | undefined {
  if (rules.kind === 'words') return { delimiter: rules.delimiter, fields: [rules.field] };
  if (rules.kind === 'table') {
    return rules.cut.length === 0 ? undefined : { delimiter: rules.delimiter, fields: rules.cut };
  }
  if (rules.kind !== 'text' || !rules.cut) return undefined;
  const { fields } = rules;
  return fields === undefined
    ? { fields: [] }
    : { delimiter: fields.delimiter, fields: [fields.textField] };
}

/**
 * The lines with blanks between words, behind the text that was read; the output of kernels follows.
 * Undefined where nothing is to be cut.
 */
export function cutLines(lines: Lines): Lines | undefined {
  const { thread, task, begin, end } = lines;
  const cut = cutOf(task.rules);
  if (cut === undefined || !mayHaveRuns(thread, begin, end)) return undefined;
  const { bytes, scratch, textEnd } = thread;
  const text = bytes.toString('utf8', begin - scratch, end - scratch);
  if (text.search(RUN) < 0) return undefined;
  const { delimiter, fields } = cut;
  const by = String.fromCharCode(delimiter ?? 0);
  const words =
    delimiter === undefined
      ? cutTextOfFile(text)
      : text.replace(/[^\n]+/g, (line) =>
          line.search(RUN) < 0 ? line : changeFields(line, by, fields, cutTextOfFile),
        );
  // Kernels look at the byte before a line.
  const from = textEnd + 16;
  bytes[from - 1 - scratch] = 10;
  const size = bytes.write(words, from - scratch);
  const next = Math.ceil((from + size + 16) / 16) * 16;
  return { ...lines, thread: { ...thread, textEnd: next }, begin: from, end: from + size };
}
