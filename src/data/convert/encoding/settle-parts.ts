// Decides the encodings of a table's parts from the words of all of them. A part keeps an encoding of its own only if
// its words rule out that of the table.
import { SystemError } from '../../../base/errors.ts';
import type { PartEncoding } from '../../tasks.ts';
import { WORDS_MAX } from './evidence.ts';
import { guessEncoding } from './guess-encoding.ts';

function findTableEncoding(
  parts: readonly PartEncoding[],
  earlierWords: readonly string[],
): string | undefined {
  const agree = parts.every(
    ({ encoding, ambiguity }) => encoding === parts[0]!.encoding && ambiguity === undefined,
  );
  if (agree && earlierWords.length === 0) return parts[0]!.encoding;
  const words = new Set([...earlierWords, ...parts.flatMap((part) => part.words)]);
  const { plausible } = guessEncoding([...words].slice(0, WORDS_MAX));
  return plausible.length === 1 ? plausible[0].encoding : undefined;
}

/** The reading of each part. `earlierWords`: from parts outside this load. @throws ERR_DATA if one stays ambiguous */
export function settleEncodings(parts: readonly PartEncoding[], earlierWords: readonly string[]) {
  const common = findTableEncoding(parts, earlierWords);
  return parts.map(({ encoding: own, readings, ambiguity }) => {
    const isCommon = common !== undefined && common in readings;
    if (!isCommon && ambiguity !== undefined) throw new SystemError('ERR_DATA', ambiguity);
    const encoding = isCommon ? common : own;
    return { encoding, ...readings[encoding]! };
  });
}
