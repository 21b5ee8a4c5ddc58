// Determines the encoding of a file: from its byte order mark, else from --encoding, else by detection on the whole
// text.
import { readPieces } from '../../parse/stream.ts';
import { createSample, VALID } from './evidence.ts';
import { judge, type Judgement } from './judge.ts';
import { decoderOf, type Decoder } from './pages.ts';
import { errorAt } from '../../parse/codes.ts';
import type { Note, OpenTask } from '../../tasks.ts';
import { headOf } from '../../../base/files/bytes.ts';

export type Encoded = {
  readonly name: string;
  readonly decoder: Decoder;
  readonly notes: readonly Note[];
};

/** Minimum log-likelihood margin of the best encoding over the runner-up: odds of 4 or 5 to 1. */
const SURE = 1.5;
/** Text is UTF-8 with stray bytes if it has at least this many valid characters for each stray byte. */
const WHOLE = 4;

/** Finds the first word that the two likeliest encodings decode differently, and returns both versions. */
function contrast({ words, other }: Judgement): [string, string] {
  const at = words.findIndex((word, i) => word !== other?.words[i]);
  const show = (word = '') => `"${word.slice(0, 30)}"`;
  return [show(words[at]), show(other?.words[at])];
}

/** A UTF-8 decoder that reads invalid bytes as windows-1252. */
function mixedDecoder(): Decoder {
  const page = new TextDecoder('windows-1252');
  const wide = new RegExp(`((?:${VALID.source})+)|[\\x80-\\xff]`, 'g');
  const decoded = (bytes: Buffer) =>
    bytes.toString('latin1').replace(wide, (found, valid?: string) => {
      const own = Buffer.from(found, 'latin1');
      return valid === undefined ? page.decode(own) : own.toString();
    });
  let rest = Buffer.alloc(0);
  return {
    decode(piece) {
      const bytes = Buffer.concat([rest, piece]);
      const end = bytes.lastIndexOf(10) + 1;
      rest = bytes.subarray(end);
      return decoded(bytes.subarray(0, end)).replace(/^\ufeff/gm, '');
    },
    end: () => decoded(rest),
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

/** The UTF-8 byte order mark. */
const MARK = Buffer.of(0xef, 0xbb, 0xbf);

/** The encoding of the text of a task. */
export async function encodingOf(task: OpenTask): Promise<Encoded> {
  const { path, place, control, wrapping, encoding } = task;
  // A byte order mark overrides --encoding.
  const name = wrapping === 'text' ? encoding : wrapping;
  if (name === undefined || (wrapping === 'text' && MARK.equals(headOf(place, 3)))) {
    return findOut(path, { path: place, control });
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
