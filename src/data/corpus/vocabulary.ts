// Reads a vocabulary file: one word per line, in the order of the corpus's word indices.
import { SystemError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { quoteExcerpt, positionedError } from '../parse/codes.ts';
import { decodeFile, readFileBytes } from '#node/data/convert/document';
import type { Session } from '../load/session.ts';
import { upTo } from '../../base/lists.ts';
import { allocateIntegers } from '../../engine/memory/integer-arrays.ts';

/** Splits a word list into trimmed lines, ignoring trailing empty lines. */
function splitWordLines(text: string): string[] {
  const lines = text.replace(/\s+$/, '');
  return lines === '' ? [] : lines.split('\n').map((line) => line.trim());
}

async function readWords(
  { files, opening, notify }: Session,
  path: string,
): Promise<readonly string[]> {
  const bytes = await readFileBytes(path, await files.fetchFile(path));
  const words = splitWordLines(
    await decodeFile(bytes, { path, encoding: opening.encoding, notify }),
  );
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

/** The file's words, the same on all hosts: rank 0 reads them. */
export async function readVocabulary(session: Session, path?: string): Promise<readonly string[]> {
  if (path === undefined) return [];
  return session.broadcast(() => readWords(session, path));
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
