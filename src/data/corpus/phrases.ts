// Finds collocations for --phrases: "united states" becomes the single word united-states. Word pairs in the first
// megabytes of the texts are scored by normalized pointwise mutual information (Bouma 2009):
//
//   ln (p_ab / (p_a p_b)) / −ln p_ab        p: shares of all words; 0: by chance, 1: never apart
import type { Session } from '../load/session.ts';
import { dropElisions, WORD_PATTERN } from '../parse/word.ts';
import { rereadLines } from './reread.ts';
import { incrementCount } from '../../base/lists.ts';

/** Maximum number of chunks of text to scan, 32 MiB in all: enough to find the pairs that matter. */
const MAX_CHUNKS = 128;
const MIN_NPMI = 0.55;
const MIN_PAIR_COUNT = 10;

type Counts = {
  readonly words: Map<string, number>;
  readonly pairs: Map<string, number>;
  total: number;
};

/** Counts words, and pairs with one blank between them. */
function countLine(counts: Counts, line: string, stop: ReadonlySet<string>): void {
  let [before, end] = ['', -2];
  for (const { 0: text, index } of line.matchAll(WORD_PATTERN)) {
    counts.total += 1;
    const word = text.toLowerCase();
    const isUsed = !stop.has(word) && /\p{L}/u.test(word) && !/[-‐+#]/.test(word);
    if (isUsed) {
      incrementCount(counts.words, word);
      if (before !== '' && index === end + 1 && line[end] === ' ') {
        incrementCount(counts.pairs, `${before} ${word}`);
      }
    }
    [before, end] = [isUsed ? word : '', index + text.length];
  }
}

function selectPhrases({ words, pairs, total }: Counts): readonly string[] {
  return [...pairs]
    .filter(([pair, count]) => {
      const [a = '', b = ''] = pair.split(' ');
      if (count < MIN_PAIR_COUNT) return false;
      const share = count / total;
      return (
        Math.log((share * total * total) / (words.get(a)! * words.get(b)!)) / -Math.log(share) >=
        MIN_NPMI
      );
    })
    .map(([pair]) => pair);
}

/** Finds the phrases in these files. Rank 0 reads them, so all hosts agree. */
export function findPhrases(
  session: Session,
  paths: readonly string[],
  rules: { readonly stopWords: readonly string[]; readonly dropsElisions: boolean },
): Promise<readonly string[]> {
  return session.broadcast(async () => {
    const stop = new Set(rules.stopWords);
    const counts: Counts = { words: new Map(), pairs: new Map(), total: 0 };
    let chunks = 0;
    for (const path of paths) {
      for await (const lines of rereadLines(session, path)) {
        for (const line of lines)
          countLine(counts, rules.dropsElisions ? dropElisions(line) : line, stop);
        if (++chunks > MAX_CHUNKS) return selectPhrases(counts);
      }
    }
    return selectPhrases(counts);
  });
}
