// Phrases on a loader thread: the blank between two words that belong together becomes a hyphen before the kernels
// find words, so that the text keeps its length.
import { changeFields } from './cut-words.ts';
import type { TextRules } from './rules.ts';
import { WORD } from './word.ts';
import type { Lines } from './kernel.ts';

let known: { readonly text: string; readonly pairs: ReadonlySet<string> } | undefined;

/** The pairs of a task; all tasks of a load have the same. */
function pairsOf(text: string): ReadonlySet<string> {
  if (known?.text !== text) known = { text, pairs: new Set(text.split('\n')) };
  return known.pairs;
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

const LINE_FEED = 10;

/** Joins the pairs of the lines, in place. */
export function joinLines({ thread, begin, end }: Lines, { phrases, fields }: TextRules): void {
  const { bytes, scratch } = thread;
  if (phrases === undefined) return;
  const by = String.fromCharCode(fields?.delimiter ?? 0);
  const last = end - scratch;
  for (let at = begin - scratch; at < last;) {
    const found = bytes.indexOf(LINE_FEED, at);
    const to = found < 0 || found > last ? last : found;
    const line = bytes.toString('utf8', at, to);
    const join = (text: string) => joinPhrases(text, phrases);
    const joined =
      fields === undefined ? join(line) : changeFields(line, by, [fields.textField], join);
    // A line that is not UTF-8 would change its length.
    if (joined !== line && Buffer.byteLength(joined) === to - at) bytes.write(joined, at);
    at = to + 1;
  }
}
