// Target-encoded columns of a saved model (target-encoding/encoder.ts fits them). An encoding maps the categories of a
// column to at most 254 bins. Encoding j adds column `features + j` to every row, and the trees split on that column.
// A warm start adds encodings for its own trees, so a column may have several.
//
//   encodings   I32, for each: its column, its number n of bins, then n bytes, padded to whole words

export type Encoding = {
  readonly column: number;
  /** The bin of each category, followed by the bin of missing values and unknown categories. */
  readonly bins: Uint8Array;
};

/** The position of a column's value in the `length` bins of an encoding. */
export const toBinIndex = (code: number, length: number): number =>
  code >= 0 && code < length - 1 ? code | 0 : length - 1;

export const findBin = (bins: Uint8Array, code: number): number =>
  bins[toBinIndex(code, bins.length)]!;

const countWords = (bytes: number) => 2 + Math.ceil(bytes / 4);

/** Views of the encodings in a tensor. One whose length is out of range has no bins, and ends the list. */
export function readEncodings(words: Int32Array): readonly Encoding[] {
  const encodings: Encoding[] = [];
  for (let at = 0; at < words.length;) {
    const [column = 0, length = 0] = words.subarray(at, at + 2);
    if (length < 1 || at + countWords(length) > words.length)
      return [...encodings, { column, bins: new Uint8Array(0) }];
    const bins = new Uint8Array(words.buffer, words.byteOffset + 4 * (at + 2), length);
    encodings.push({ column, bins });
    at += countWords(length);
  }
  return encodings;
}

export function packEncodings(encodings: readonly Encoding[]): Int32Array {
  const words = new Int32Array(
    encodings.reduce((sum, { bins }) => sum + countWords(bins.length), 0),
  );
  let at = 0;
  for (const { column, bins } of encodings) {
    words.set([column, bins.length], at);
    new Uint8Array(words.buffer).set(bins, 4 * (at + 2));
    at += countWords(bins.length);
  }
  return words;
}
