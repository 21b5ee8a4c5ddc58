// Samples the words of a file that are not valid UTF-8, as evidence for detecting its encoding.

/** Maximum number of sampled words, and maximum bytes per word. */
export const WORDS_MAX = 2000;
const WORD_BYTES = 60;
export const UTF8_SEQUENCE =
  /[\xc2-\xdf][\x80-\xbf]|[\xe0-\xef][\x80-\xbf]{2}|[\xf0-\xf4][\x80-\xbf]{3}/g;

/** Maximum number of bytes carried over to the next chunk, where their word may continue. */
const MAX_CARRY_BYTES = 4096;
/** Bytes from this value up may be part of a letter in some encoding. */
const MIN_LETTER_BYTE = 0x40;

/** ASCII signs end a word. One that follows a non-ASCII byte stays, since it may be the second byte of a character. */
const WORD =
  /(?:[A-Za-z]|[\x80-\xff](?:[@[-`{-~](?=[\x80-\xff]))?)+(?:(?<=[\x80-\xff])[@[-`{-~])?/g;

export type EncodingEvidence = {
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
function* findNonAsciiWords(text: string): Generator<readonly [at: number, word: string]> {
  const wide = /[\x80-\xff]/g;
  for (let match = wide.exec(text); match !== null; match = wide.exec(text)) {
    let from = match.index;
    let end = wide.lastIndex;
    while (from > 0 && text.charCodeAt(from - 1) >= MIN_LETTER_BYTE) from -= 1;
    while (end < text.length && text.charCodeAt(end) >= MIN_LETTER_BYTE) end += 1;
    for (const { 0: word, index } of text.slice(from, end).matchAll(WORD))
      if (/[\x80-\xff]/.test(word)) yield [from + index, word];
    wide.lastIndex = end;
  }
}

export function createWordSampler() {
  const words = new Set<string>();
  let valid = 0;
  let stray = 0;
  let rest = '';
  /** Line feeds before the first stray byte, and characters since the last line feed. */
  let lineFeeds = 0;
  let columnOffset = 0;
  const advancePosition = (text: string) => {
    for (let at = text.indexOf('\n'); at >= 0; at = text.indexOf('\n', at + 1)) lineFeeds += 1;
    const last = text.lastIndexOf('\n');
    columnOffset = last < 0 ? columnOffset + text.length : text.length - last - 1;
  };
  const scan = (text: string) => {
    for (const [at, word] of findNonAsciiWords(text)) {
      const strays = word.replace(UTF8_SEQUENCE, '').replace(/[^\x80-\xff]+/g, '').length;
      valid += word.match(UTF8_SEQUENCE)?.length ?? 0;
      stray += strays;
      // Valid UTF-8 words say nothing about the encoding of the rest.
      if (strays === 0) continue;
      if (stray === strays) advancePosition(text.slice(0, at));
      if (words.size < WORDS_MAX) words.add(word.slice(0, WORD_BYTES));
    }
    if (stray === 0) advancePosition(text);
  };
  return {
    push(chunk: Uint8Array): void {
      const bytes = Buffer.from(chunk.buffer, chunk.byteOffset, chunk.length);
      const text = rest + bytes.toString('latin1');
      // A word may continue in the next chunk; a very long one is cut.
      let end = text.length;
      while (end > text.length - MAX_CARRY_BYTES && text.charCodeAt(end - 1) >= MIN_LETTER_BYTE)
        end -= 1;
      scan(text.slice(0, end));
      rest = text.slice(end);
    },
    end(): EncodingEvidence {
      scan(rest);
      return { words: [...words], valid, stray, line: lineFeeds + 1, column: columnOffset + 1 };
    },
  };
}
