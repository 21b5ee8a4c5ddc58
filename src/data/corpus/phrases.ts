// Finds collocations for --phrases: "united states" becomes the single word united-states. Word pairs in the first
// megabytes of the texts are scored by normalized pointwise mutual information (Bouma 2009):
//
//   ln (p_ab / (p_a p_b)) / −ln p_ab        p: shares of all words; 0: by chance, 1: never apart
import type { Session } from '../load/session.ts';
import { WORD } from '../parse/word.ts';
import { linesOf } from './pieces.ts';
import { countUp } from '../../base/lists.ts';

/** Maximum number of pieces of text to scan, 32 MiB in all: enough to find the pairs that matter. */
const piecesMax = 128;
const least = 0.55;
const countMin = 10;

type Counts = {
  readonly words: Map<string, number>;
  readonly pairs: Map<string, number>;
  all: number;
};

/** Counts words, and pairs with one blank between them. */
function countLine(counts: Counts, line: string, stop: ReadonlySet<string>): void {
  let [before, end] = ['', -2];
  for (const { 0: text, index } of line.matchAll(WORD)) {
    counts.all += 1;
    const word = text.toLowerCase();
    const isUsed = !stop.has(word) && /\p{L}/u.test(word) && !/[-‐+#]/.test(word);
    if (isUsed) {
      countUp(counts.words, word);
      if (before !== '' && index === end + 1 && line[end] === ' ') {
        countUp(counts.pairs, `${before} ${word}`);
      }
    }
    [before, end] = [isUsed ? word : '', index + text.length];
  }
}

function chosen({ words, pairs, all }: Counts): readonly string[] {
  return [...pairs]
    .filter(([pair, count]) => {
      const [a = '', b = ''] = pair.split(' ');
      if (count < countMin) return false;
      const share = count / all;
      return (
        Math.log((share * all * all) / (words.get(a)! * words.get(b)!)) / -Math.log(share) >= least
      );
    })
    .map(([pair]) => pair);
}

/** Finds the phrases in these files. Rank 0 reads them, so all hosts agree. */
export function findPhrases(
  session: Session,
  paths: readonly string[],
  stopWords: readonly string[],
): Promise<readonly string[]> {
  return session.byFirst(async () => {
    const stop = new Set(stopWords);
    const counts: Counts = { words: new Map(), pairs: new Map(), all: 0 };
    let pieces = 0;
    for (const path of paths) {
      for await (const lines of linesOf(session, path)) {
        for (const line of lines) countLine(counts, line, stop);
        if (++pieces > piecesMax) return chosen(counts);
      }
    }
    return chosen(counts);
  });
}
