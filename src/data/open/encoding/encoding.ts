// The encoding of a file: the one that a mark in its first bytes declares, else the named one, else the one detected
// from all of its text.
import { readPieces } from '../../parse/stream.ts';
import { createSample } from './evidence.ts';
import { judge, type Judgement } from './judge.ts';
import { decoderOf, type Decoder } from './pages.ts';
import { errorAt } from '../../parse/codes.ts';
import type { Note, OpenTask } from '../../tasks.ts';

export type Encoded = {
  readonly name: string;
  readonly decoder: Decoder;
  readonly notes: readonly Note[];
};

/** Least lead of the best reading in log-likelihood: odds of 4 or 5 to 1. */
const SURE = 1.5;
/** Text is UTF-8 with stray bytes if it has at least this many valid characters for each stray byte. */
const WHOLE = 4;

/** The first words that differ between two readings. */
function contrast({ words, other }: Judgement): [string, string] {
  const at = words.findIndex((word, i) => word !== other?.words[i]);
  const show = (word = '') => `"${word.slice(0, 30)}"`;
  return [show(words[at]), show(other?.words[at])];
}

/** UTF-8, whose invalid bytes are read in the code page of Western Europe. */
function mixedDecoder(): Decoder {
  const page = new TextDecoder('windows-1252');
  const strict = new TextDecoder('utf-8', { fatal: true });
  let rest = Buffer.alloc(0);
  const line = (bytes: Buffer): string => {
    try {
      return strict.decode(bytes);
    } catch {
      const pieces = bytes
        .toString('latin1')
        .match(
          /[\0-\x7f]+|[\xc2-\xdf][\x80-\xbf]|[\xe0-\xef][\x80-\xbf]{2}|[\xf0-\xf4][\x80-\xbf]{3}|[^]/g,
        );
      const decoded = (pieces ?? []).map((piece) => {
        const own = Buffer.from(piece, 'latin1');
        return own.length === 1 ? page.decode(own) : own.toString();
      });
      return decoded.join('');
    }
  };
  const lines = (bytes: Buffer): string => {
    const parts: string[] = [];
    for (let at = 0; at < bytes.length;) {
      const feed = bytes.indexOf(10, at);
      const end = feed < 0 ? bytes.length : feed + 1;
      parts.push(line(bytes.subarray(at, end)));
      at = end;
    }
    return parts.join('');
  };
  return {
    decode(piece) {
      const bytes = Buffer.concat([rest, piece]);
      const end = bytes.lastIndexOf(10) + 1;
      rest = bytes.subarray(end);
      return lines(bytes.subarray(0, end));
    },
    end: () => lines(rest),
  };
}

async function findOut(path: string, source: Parameters<typeof readPieces>[0]): Promise<Encoded> {
  const sample = createSample();
  for await (const piece of readPieces(source)) sample.push(piece);
  const { words, valid, stray, line, column } = sample.end();
  if (stray === 0) return { name: 'utf-8', decoder: decoderOf('utf-8', false), notes: [] };
  if (valid >= WHOLE * stray) {
    const what = stray === 1 ? '1 byte is' : `${stray} bytes are`;
    const text = `${path}: ${what} not UTF-8, from line ${line} on; read as windows-1252`;
    return { name: 'utf-8', decoder: mixedDecoder(), notes: [{ text, doubt: true }] };
  }
  const found = judge(words);
  const [mine, others] = contrast(found);
  if (found.other !== undefined && found.other.behind < SURE) {
    const rule =
      'the text is not UTF-8 and could be in several encodings: name one with --encoding';
    const readings = `${mine} in ${found.encoding}, ${others} in ${found.other.encoding}`;
    throw errorAt(path, line, column, rule, readings);
  }
  const text = `${path}: read as ${found.encoding} (${mine}); --encoding names another`;
  const notes = [{ text, doubt: true }];
  return { name: found.encoding, decoder: decoderOf(found.encoding, true), notes };
}

const MARK = Buffer.of(0xef, 0xbb, 0xbf);

/** True if a mark at the beginning declares the text as UTF-8. */
async function isMarked(source: Parameters<typeof readPieces>[0]): Promise<boolean> {
  for await (const piece of readPieces(source)) return MARK.equals(piece.subarray(0, 3));
  return false;
}

/** The encoding of the text of a task, which comes from `source`. */
export async function encodingOf(
  task: OpenTask,
  source: Parameters<typeof readPieces>[0],
): Promise<Encoded> {
  const { path, wrapping, encoding } = task;
  // A mark is stronger evidence than a name.
  const name = wrapping === 'text' ? encoding : wrapping;
  if (name === undefined || (wrapping === 'text' && (await isMarked(source)))) {
    return findOut(path, source);
  }
  return { name, decoder: decoderOf(name, wrapping === 'text'), notes: [] };
}

/** Decodes a whole text in the named encoding, or in the likeliest one, even with little evidence. */
export function decodeAtOnce(bytes: Buffer, name: string | undefined): string {
  const sample = createSample();
  if (name === undefined) sample.push(bytes);
  const { words, valid, stray } = sample.end();
  const isMixed = stray > 0 && valid >= WHOLE * stray;
  const found = name ?? (stray === 0 ? 'utf-8' : judge(words).encoding);
  const decoder = isMixed ? mixedDecoder() : decoderOf(found, false);
  return decoder.decode(bytes) + decoder.end();
}
