// Determines the encoding of a file: from its byte order mark, else from --encoding, else by detection on the whole
// text.
import { getMessage, SystemError } from '../../../base/errors.ts';
import { markCell, msg } from '../../../base/message.ts';
import { printable } from '../../../base/printable.ts';
import { readFileChunks } from '../../parse/stream.ts';
import { createWordSampler, UTF8_SEQUENCE, type EncodingEvidence } from './evidence.ts';
import { guessEncoding, isSameReading, type Decoding } from './guess-encoding.ts';
import { createDecoder, type Decoder } from './decoders.ts';
import { positionedError } from '../../parse/codes.ts';
import type { LoadNote, OpenTask, PartEncoding } from '../../tasks.ts';
import { readFirstBytes } from '../../../base/files/bytes.ts';

export type DetectedEncoding = {
  readonly name: string;
  readonly decoder: Decoder;
  readonly notes: readonly LoadNote[];
  readonly guess?: PartEncoding;
};

/** Text is UTF-8 with stray bytes if it has at least this many valid characters for each stray byte. */
const MIN_VALID_PER_STRAY = 4;

/** The most readings that an error lists. */
const READINGS_MAX = 4;

/** Quotes the first word of a reading that one of `others` decodes differently. */
function quoteWord({ words }: Decoding, others: readonly Decoding[]): string {
  const word = words.find((own, i) => others.some((other) => other.words[i] !== own)) ?? words[0]!;
  return `"${printable(word.slice(0, 30))}"`;
}

/** A UTF-8 decoder that reads invalid bytes as windows-1252. */
function createMixedDecoder(): Decoder {
  const page = new TextDecoder('windows-1252');
  const wide = new RegExp(`((?:${UTF8_SEQUENCE.source})+)|[\\x80-\\xff]`, 'g');
  const decoded = (bytes: Buffer) =>
    bytes.toString('latin1').replace(wide, (match, valid?: string) => {
      const matched = Buffer.from(match, 'latin1');
      return valid === undefined ? page.decode(matched) : matched.toString();
    });
  let rest = Buffer.alloc(0);
  return {
    decode(chunk) {
      const bytes = Buffer.concat([rest, chunk]);
      const end = bytes.lastIndexOf(10) + 1;
      rest = bytes.subarray(end);
      return decoded(bytes.subarray(0, end)).replace(/^\ufeff/gm, '');
    },
    end: () => decoded(rest),
  };
}

function describeGuess(path: string, { words, line, column }: EncodingEvidence): PartEncoding {
  const { plausible, possible } = guessEncoding(words);
  const [best] = plausible;
  const readings = [best, ...possible].map((one) => {
    const text = msg`${path}: read as ${one.encoding} (${markCell(quoteWord(one, possible))}); override with --encoding`;
    return [
      one.encoding,
      { note: { text, doubt: true }, isSame: isSameReading(one, best) },
    ] as const;
  });
  const guess = { encoding: best.encoding, words, readings: Object.fromEntries(readings) };
  if (plausible.length === 1) return guess;
  const rule = msg`the text is not UTF-8, and its encoding is ambiguous: set it with --encoding`;
  const found = plausible
    .slice(0, READINGS_MAX)
    .map((one) => `${quoteWord(one, plausible)} in ${one.encoding}`);
  return {
    ...guess,
    ambiguity: getMessage(positionedError(path, line, column, rule, found.join(', '))),
  };
}

async function detectEncoding({
  path,
  place,
  control,
  defersGuess,
}: OpenTask): Promise<DetectedEncoding> {
  const sample = createWordSampler();
  for await (const chunk of readFileChunks({ path: place, control })) sample.push(chunk);
  const evidence = sample.end();
  const { valid, stray, line } = evidence;
  if (stray === 0) return { name: 'utf-8', decoder: createDecoder('utf-8', false), notes: [] };
  if (valid >= MIN_VALID_PER_STRAY * stray) {
    const what = stray === 1 ? '1 byte is' : `${stray} bytes are`;
    const text = `${path}: ${what} not UTF-8, from line ${line} on; read as windows-1252`;
    return { name: 'utf-8', decoder: createMixedDecoder(), notes: [{ text, doubt: true }] };
  }
  const guess = describeGuess(path, evidence);
  const { encoding: name, ambiguity, readings } = guess;
  const decoder = createDecoder(name, true);
  if (defersGuess === true) return { name, decoder, notes: [], guess };
  if (ambiguity !== undefined) throw new SystemError('ERR_DATA', ambiguity);
  return { name, decoder, notes: [readings[name]!.note] };
}

const UTF8_BOM = Buffer.of(0xef, 0xbb, 0xbf);

export async function resolveEncoding(task: OpenTask): Promise<DetectedEncoding> {
  const { place, wrapping, encoding } = task;
  // A byte order mark overrides --encoding.
  const name = wrapping === 'text' ? encoding : wrapping;
  if (name === undefined || (wrapping === 'text' && UTF8_BOM.equals(readFirstBytes(place, 3)))) {
    return detectEncoding(task);
  }
  return { name, decoder: createDecoder(name, wrapping === 'text'), notes: [] };
}

/** Decodes a whole text in the named encoding, or in the likeliest one, even with little evidence. */
export function decodeText(bytes: Buffer, name: string | undefined): string {
  const sample = createWordSampler();
  if (name === undefined) sample.push(bytes);
  const { words, valid, stray } = sample.end();
  const isMixed = stray > 0 && valid >= MIN_VALID_PER_STRAY * stray;
  const encoding = name ?? (stray === 0 ? 'utf-8' : guessEncoding(words).plausible[0].encoding);
  const decoder = isMixed ? createMixedDecoder() : createDecoder(encoding, false);
  return decoder.decode(bytes) + decoder.end();
}
