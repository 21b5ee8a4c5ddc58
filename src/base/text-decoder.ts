// Turns the bytes of a user's file into text: UTF-8, or what a byte order mark or the user says. Nothing is guessed.
// Invalid bytes are an error, since replacement characters would make different texts equal. Web pages run this too.
import { attempt } from './attempt.ts';
import { SystemError } from './errors.ts';
import { msg, type Message } from './message.ts';

/** Throws at invalid bytes. `end` throws if the last character is incomplete. */
export type StrictDecoder = { write(bytes: Uint8Array): string; end(): string | undefined };

export type TextSource = {
  readonly path: string;
  /** Applies unless the text begins with a byte order mark. */
  readonly encoding?: string | undefined;
  /** Replaces `TextDecoder`. In Node, encodings other than UTF-8 and UTF-16 need it: see data/convert/encoding. */
  readonly createDecoder?: ((encoding: string) => StrictDecoder) | undefined;
  /** Replaces the advice to name an encoding, for a file that no such option applies to. */
  readonly remedy?: Message | undefined;
  /** The line of the file for a line of the text, if the text is a part of it. */
  readonly locate?: (line: number) => number;
};

const BYTE_ORDER_MARKS = Object.entries({
  'utf-8': [0xef, 0xbb, 0xbf],
  'utf-32le': [0xff, 0xfe, 0, 0],
  'utf-32be': [0, 0, 0xfe, 0xff],
  'utf-16le': [0xff, 0xfe],
  'utf-16be': [0xfe, 0xff],
});

/** The encoding of a text that begins with `head`. */
export const resolveEncoding = (head: Uint8Array, encoding = 'utf-8'): string =>
  BYTE_ORDER_MARKS.find(([, mark]) => mark.every((byte, i) => head[i] === byte))?.[0] ?? encoding;

function createWebDecoder(encoding: string): StrictDecoder {
  const decoder = new TextDecoder(encoding, { fatal: true });
  return { write: (bytes) => decoder.decode(bytes, { stream: true }), end: () => decoder.decode() };
}

/** The first line of its message has the place and the cause, and the second the advice. */
export function invalidTextError(
  { path, remedy }: TextSource,
  { line, cause, example }: { line: number; cause: string; example: string },
): SystemError {
  const advice = msg`save the file as UTF-8, or name its encoding, for example --encoding ${example}`;
  const error = new SystemError('ERR_DATA', msg`${path}:${line}: ${cause}\n${remedy ?? advice}`);
  return Object.assign(error, { isInvalidText: true });
}

/** True for an `invalidTextError` of this thread. */
export const isInvalidText = (error: unknown): boolean => 'isInvalidText' in Object(error);

function countCharacter(text: string, character: string): number {
  let count = 0;
  for (let at = text.indexOf(character); at >= 0; at = text.indexOf(character, at + 1)) count += 1;
  return count;
}

/** The most bytes that are searched one by one for an invalid one. */
const BLOCK_BYTES = 1 << 16;

/**
 * Returns a function that decodes the chunks of a text in order. `head`: its first four bytes, or more.
 * The function throws ERR_DATA with the line of the first invalid byte.
 */
export function createTextDecoder(source: TextSource, head: Uint8Array) {
  const { createDecoder = createWebDecoder, locate = (line: number) => line } = source;
  const encoding = resolveEncoding(head, source.encoding);
  // A decoder that has failed does not say where. So a second one stays a block behind, and finds the byte.
  const [decoder, follower] = [createDecoder(encoding), createDecoder(encoding)];
  let [feeds, returns, isAscii] = [0, 0, true];
  const follow = (bytes: Uint8Array) => {
    const text = follower.write(bytes);
    feeds += countCharacter(text, '\n');
    if (feeds === 0) returns += countCharacter(text, '\r');
    isAscii &&= !/[^\0-\x7f]/.test(text);
  };
  const fail = (block: Uint8Array): never => {
    attempt(() => block.forEach((_, at) => follow(block.subarray(at, at + 1))));
    const isMixed = encoding === 'utf-8' && !isAscii;
    const mixed = isMixed ? ', though the text before it is: the file may mix two encodings' : '';
    const cause = `this line is not valid ${encoding.replace('utf', 'UTF')}${mixed}`;
    const example = encoding === 'windows-1252' ? 'shift_jis' : 'windows-1252';
    const isMarked = resolveEncoding(head, '') !== '';
    const remedy = isMarked ? 'its byte order mark names the encoding: repair the line' : undefined;
    const line = locate(1 + (feeds || returns));
    throw invalidTextError({ remedy, ...source }, { line, cause, example });
  };
  return (bytes: Uint8Array, isLast: boolean): string => {
    let text = '';
    for (let at = 0; at === 0 || at < bytes.length; at += BLOCK_BYTES) {
      const block = bytes.subarray(at, at + BLOCK_BYTES);
      const ends = isLast && at + BLOCK_BYTES >= bytes.length;
      text += attempt(() => decoder.write(block) + ((ends && decoder.end()) || '')) ?? fail(block);
      if (!ends) follow(block);
    }
    return text;
  };
}

/** Decodes a whole text. @throws ERR_DATA with the line of the first invalid byte */
export const decodeText = (bytes: Uint8Array, source: TextSource): string =>
  createTextDecoder(source, bytes)(bytes, true);

/** `decodeText` for a file of settings, to which --encoding does not apply. */
export const decodeSettings = (bytes: Uint8Array, path: string): string =>
  decodeText(bytes, { path, remedy: 'save the file as UTF-8' });
