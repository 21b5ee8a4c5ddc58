// Samples the words of a file that are not valid UTF-8, as evidence for detecting its encoding.

/** Maximum number of sampled words, and maximum bytes per word. */
const WORDS_MAX = 2000;
const WORD_BYTES = 60;
export const VALID = /[\xc2-\xdf][\x80-\xbf]|[\xe0-\xef][\x80-\xbf]{2}|[\xf0-\xf4][\x80-\xbf]{3}/g;

/** Maximum number of bytes carried over to the next piece, where their word may continue. */
const LONGEST = 4096;
/** Bytes from this value up may be part of a letter in some encoding. */
const LETTERS = 0x40;

export type Evidence = {
  /** Raw bytes, as Latin-1 strings. */
  readonly words: readonly string[];
  /** Counts of valid multi-byte UTF-8 characters, and of invalid bytes. */
  readonly valid: number;
  readonly stray: number;
  /** 1-based line and column of the first word that is not valid UTF-8. */
  readonly line: number;
  readonly column: number;
};

/** Yields each word that contains a non-ASCII byte, with its offset. */
function* wordsOf(text: string): Generator<readonly [at: number, word: string]> {
  const wide = /[\x80-\xff]/g;
  for (let found = wide.exec(text); found !== null; found = wide.exec(text)) {
    let from = found.index;
    let end = wide.lastIndex;
    while (from > 0 && text.charCodeAt(from - 1) >= LETTERS) from -= 1;
    while (end < text.length && text.charCodeAt(end) >= LETTERS) end += 1;
    yield [from, text.slice(from, end)];
    wide.lastIndex = end;
  }
}

export function createSample() {
  const words = new Set<string>();
  let valid = 0;
  let stray = 0;
  let rest = '';
  /** Line feeds before the first stray byte, and characters since the last line feed. */
  let feeds = 0;
  let since = 0;
  const walk = (text: string) => {
    for (let at = text.indexOf('\n'); at >= 0; at = text.indexOf('\n', at + 1)) feeds += 1;
    const last = text.lastIndexOf('\n');
    since = last < 0 ? since + text.length : text.length - last - 1;
  };
  const take = (text: string) => {
    for (const [at, word] of wordsOf(text)) {
      const strays = word.replace(VALID, '').replace(/[^\x80-\xff]+/g, '').length;
      valid += word.match(VALID)?.length ?? 0;
      stray += strays;
      // Valid UTF-8 words say nothing about the encoding of the rest.
      if (strays === 0) continue;
      if (stray === strays) walk(text.slice(0, at));
      if (words.size < WORDS_MAX) words.add(word.slice(0, WORD_BYTES));
    }
    if (stray === 0) walk(text);
  };
  return {
    push(piece: Uint8Array): void {
      const bytes = Buffer.from(piece.buffer, piece.byteOffset, piece.length);
      const text = rest + bytes.toString('latin1');
      // A word may continue in the next piece; a very long one is cut.
      let end = text.length;
      while (end > text.length - LONGEST && text.charCodeAt(end - 1) >= LETTERS) end -= 1;
      take(text.slice(0, end));
      rest = text.slice(end);
    },
    end(): Evidence {
      take(rest);
      return { words: [...words], valid, stray, line: feeds + 1, column: since + 1 };
    },
  };
}
