// Reads files with one word per line: stop words, and vocabularies, which are in the order of the corpus's word indices.
import { SystemError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { quoteExcerpt, positionedError } from '../parse/codes.ts';
import { decodeFile, readFileBytes } from '#node/data/convert/document';
import type { Session } from '../load/session.ts';
import { foldWord, stripInvisibles } from '../parse/word.ts';
import { upTo } from '../../base/lists.ts';
import { allocateIntegers } from '../../engine/memory/integer-arrays.ts';

/** The trimmed lines of a file, without trailing empty ones. All hosts get those of rank 0. */
export function readWordLines(session: Session, path: string): Promise<readonly string[]> {
  const { files, opening, notify } = session;
  return session.broadcast(async () => {
    const bytes = await readFileBytes(path, await files.fetchFile(path));
    const text = await decodeFile(bytes, { path, encoding: opening.encoding, notify });
    return text.trim() === ''
      ? []
      : text
          .trimEnd()
          .split('\n')
          .map((line) => line.trim());
  });
}

/** Spells an entry of a user's list as the words of texts are spelled. */
export const normalizeWord = (entry: string): string =>
  foldWord(stripInvisibles(entry.normalize('NFC')).trim());

/** `areTexts`: the words are looked up in raw texts, so their spelling is normalized, and their lines do not matter. */
export async function readVocabulary(session: Session, path?: string, areTexts = false) {
  if (path === undefined) return [];
  const lines = await readWordLines(session, path);
  const words = areTexts ? [...new Set(lines.map(normalizeWord).filter(Boolean))] : lines;
  const seen = new Map<string, number>();
  for (const [i, word] of words.entries()) {
    const lineError = (rule: string) => positionedError(path, i + 1, 1, rule, quoteExcerpt(word));
    if (word === '') throw lineError('a vocabulary must have one word per line');
    const before = seen.get(word);
    if (before !== undefined) throw lineError(`duplicate word, also on line ${before}`);
    if (i >= limits.columnsMax)
      throw lineError(`a vocabulary has at most ${limits.columnsMax} words`);
    seen.set(word, i + 1);
  }
  if (words.length > 0) return words;
  throw new SystemError('ERR_DATA', `${path}:1:1: the vocabulary is empty; found nothing`);
}

/** For files with another vocabulary: allocates a map from their word indices to indices in `known`. */
export function mapWords(
  session: Session,
  fileWords: readonly string[],
  { known, base }: { readonly known: readonly string[]; readonly base: number },
): number {
  const numbers = new Map(known.map((word, i) => [word, i]));
  const map = upTo(fileWords.length + base).map(
    (i) => numbers.get(fileWords[i - base] ?? '') ?? -1,
  );
  return allocateIntegers(session.arena, map);
}
