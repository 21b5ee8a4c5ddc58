// Reads a vocabulary file: one word per line, in the order of the corpus's word indices.
import { SystemError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { quoted, errorAt } from '../parse/codes.ts';
import { bytesOf } from '../open/document.ts';
import type { Session } from '../load/session.ts';
import { upTo } from '../../base/lists.ts';
import { placeIntegers } from '../../engine/memory/integer-arrays.ts';

/** Splits a word list into trimmed lines, ignoring trailing empty lines. */
function wordLines(text: string): string[] {
  const lines = text.replace(/^\uFEFF/, '').replace(/\s+$/, '');
  return lines === '' ? [] : lines.split('\n').map((line) => line.trim());
}

async function readWords(path: string, place: string): Promise<readonly string[]> {
  const words = wordLines((await bytesOf(path, place)).toString('utf8'));
  const seen = new Map<string, number>();
  for (const [i, word] of words.entries()) {
    const refuse = (rule: string) => errorAt(path, i + 1, 1, rule, quoted(word));
    if (word === '') throw refuse('a vocabulary has a word on each line');
    const before = seen.get(word);
    if (before !== undefined) throw refuse(`a word stands once, this one is on line ${before} too`);
    if (i >= limits.columnsMax) throw refuse(`a vocabulary has at most ${limits.columnsMax} words`);
    seen.set(word, i + 1);
  }
  if (words.length > 0) return words;
  throw new SystemError('ERR_DATA', `${path}:1:1: the vocabulary has no words; found nothing`);
}

/** The file's words, the same on all hosts: rank 0 reads them. */
export async function vocabularyOf(session: Session, path?: string): Promise<readonly string[]> {
  if (path === undefined) return [];
  return session.byFirst(async () => readWords(path, await session.files.fetched(path)));
}

/** For files with another vocabulary: allocates a map from their word indices to indices in `known`. */
export function mapWords(
  session: Session,
  own: readonly string[],
  { known, base }: { readonly known: readonly string[]; readonly base: number },
): number {
  const numbers = new Map(known.map((word, i) => [word, i]));
  const map = upTo(own.length + base).map((i) => numbers.get(own[i - base] ?? '') ?? -1);
  return placeIntegers(session.arena, map);
}
