// Scores East Asian two-byte encodings. Each language has a few thousand common characters in contiguous byte ranges,
// so the frequency of those ranges in a text tells the encodings apart.
import { createDecoder } from './decoders.ts';

type ByteRange = {
  /** The range has the characters whose first byte is from `from` to `to`. */
  readonly from: number;
  readonly to: number;
  /** Expected share of a text's characters that fall in the range, and the number of characters in the range. */
  readonly share: number;
  readonly size: number;
};

type AsianEncoding = {
  readonly name: string;
  readonly ranges: readonly ByteRange[];
  /** The most common characters. Together they make up about 40% of a text. */
  readonly common: string;
  readonly priorPenalty: number;
  /** The least second byte of the characters in `ranges`, if it is not that of EUC. */
  readonly secondMin?: number;
};

const range = (from: number, to: number, share: number, size: number): ByteRange => {
  return { from, to, share, size };
};

export const ASIAN_ENCODINGS: readonly AsianEncoding[] = [
  {
    name: 'gb18030',
    priorPenalty: 1,
    common:
      '的一是不了在人有我他这个们中来上大为和国地到以说时要就出会可也你对生能而子那得于着下自之年过发后作里',
    ranges: [
      range(0xb0, 0xd7, 0.95, 3755),
      range(0xa1, 0xa3, 0.03, 280),
      range(0xd8, 0xf7, 0.02, 3008),
    ],
  },
  {
    name: 'big5',
    secondMin: 0x40,
    priorPenalty: 1.5,
    common:
      '的一是不了在人有我他這個們中來上大為和國地到以說時要就出會可也你對生能而子那得於著下自之年過發後作裡',
    ranges: [
      range(0xa4, 0xc6, 0.95, 5401),
      range(0xa1, 0xa3, 0.03, 408),
      range(0xc9, 0xf9, 0.02, 7652),
    ],
  },
  {
    name: 'euc-kr',
    priorPenalty: 1,
    common:
      '이다는을에의가하고지도로를은한사서기대나어자리시아인있해들정부장일국수게그전적원구상주보과',
    ranges: [
      range(0xb0, 0xc8, 0.97, 2350),
      range(0xa1, 0xac, 0.02, 900),
      range(0xca, 0xfd, 0.01, 4888),
    ],
  },
  {
    name: 'shift_jis',
    secondMin: 0x40,
    priorPenalty: 1,
    common: 'のにはをたがでてとしれさあるいもなかこらりンスルトー日本人年大国',
    ranges: [
      range(0x82, 0x82, 0.55, 240),
      range(0x83, 0x83, 0.13, 180),
      range(0x81, 0x81, 0.05, 150),
      range(0x88, 0x97, 0.26, 2965),
      range(0x98, 0xea, 0.01, 3390),
    ],
  },
  {
    name: 'euc-jp',
    priorPenalty: 3,
    common: 'のにはをたがでてとしれさあるいもなかこらりンスルトー日本人年大国',
    ranges: [
      range(0xa4, 0xa4, 0.5, 83),
      range(0xa5, 0xa5, 0.13, 86),
      range(0xa1, 0xa3, 0.1, 340),
      range(0xb0, 0xcf, 0.26, 2965),
      range(0xd0, 0xf4, 0.01, 3390),
    ],
  },
];

/** Log-likelihood of a character outside all ranges, and of an invalid byte sequence. */
const OUTSIDE = -17;
const COMMON_SHARE = 0.4;
/** Log-likelihood of an ASCII letter, and the extra penalty for a Latin letter next to an Asian character. */
const LATIN = -3;
const MIXED = -3;

/** Decodes the words in this encoding, and returns them with their log-likelihood. */
export function scoreAsianEncoding(
  { name, ranges, common, priorPenalty, secondMin = 0xa1 }: AsianEncoding,
  words: readonly Uint8Array[],
) {
  let logLikelihood = -priorPenalty;
  const decoded = words.map((word) => {
    for (let i = 0; i < word.length; i++) {
      const first = word[i] ?? 0;
      if (first < 0x80) {
        if (/[a-z]/i.test(String.fromCharCode(first))) logLikelihood += LATIN;
        continue;
      }
      const isRare = (word[i + 1] ?? 0) < secondMin;
      const match = isRare
        ? undefined
        : ranges.find(({ from, to }) => first >= from && first <= to);
      logLikelihood +=
        match === undefined ? OUTSIDE : Math.log((match.share * (1 - COMMON_SHARE)) / match.size);
      i += 1;
    }
    const decoder = createDecoder(name, false);
    const text = decoder.decode(word) + decoder.end();
    logLikelihood +=
      MIXED * (text.match(/[A-Za-z](?=[^\0-\x7f])|[^\0-\x7f](?=[A-Za-z])/g)?.length ?? 0);
    for (const character of text) {
      if (character === '\ufffd') logLikelihood += OUTSIDE;
      // Replace the range's probability, about 0.6 / 3000, by the probability of a common character.
      else if (common.includes(character))
        logLikelihood += Math.log((COMMON_SHARE / common.length) * 5000);
    }
    return text;
  });
  return { encoding: name, words: decoded, logLikelihood };
}
