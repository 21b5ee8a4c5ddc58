// Reads a whole file as one text document. Mails lose their headers and attachments.
import { readFile } from 'node:fs/promises';
import { promisify } from 'node:util';
import { gunzip } from 'node:zlib';
import { SystemError } from '../../base/errors.ts';
import { isGzip } from '../../base/packings.ts';
import { quoted, errorAt } from '../parse/codes.ts';
import { isBinary } from '../probe/unknown.ts';
import { wrappingOf } from './recognise.ts';
import { damageOf, refuse } from './refused.ts';
import { unreadableText } from './unreadable.ts';

/** Reads the file at `place`, and inflates it if it is gzipped. `path`: its name in messages. @throws ERR_DATA */
export async function bytesOf(path: string, place: string): Promise<Buffer> {
  const bytes = await readFile(place).catch((error: Error) => {
    throw new SystemError('ERR_DATA', unreadableText(path, error), { cause: error });
  });
  if (!isGzip(bytes)) return bytes;
  return promisify(gunzip)(bytes).catch((error: unknown) => {
    throw damageOf(path, error);
  });
}

/** Matches the headers of a real mail. Forum posts have other headers, which are kept as text. */
const MAIL =
  /^(?:[\w-]+:[^\n]*\n(?:[ \t][^\n]*\n)*)*?(?:received|mime-version|content-type|content-transfer-encoding):/i;

const isMail = (bytes: Buffer) =>
  MAIL.test(bytes.toString('latin1', 0, 4096).replace(/^From [^\n]*\n/, ''));

export type Document = {
  readonly text: string;
  /** True if the text's encoding was guessed. */
  readonly isGuessed: boolean;
};

/**
 * Reads the document at `place`. `encoding` applies to text that is not UTF-8; by default it is guessed from the words.
 * @throws ERR_DATA for a file that is not text
 */
export async function documentAt(
  path: string,
  place: string,
  encoding: string | undefined,
): Promise<Document> {
  const bytes = await bytesOf(path, place);
  if (isMail(bytes)) {
    const { textOfMail } = await import('./mail.ts');
    return { text: textOfMail(bytes), isGuessed: false };
  }
  const head = { path, text: bytes, mark: 0, whole: true };
  const task = { kind: 'probe', path, purpose: 'corpus', format: 'text', encoding } as const;
  const wrapping = wrappingOf(head, task);
  if (wrapping === undefined && isBinary(bytes)) {
    const rule = 'a document is text, this is binary data; take the text out of it first';
    throw errorAt(path, 1, 1, rule, quoted(bytes.toString('utf8', 0, 20)));
  }
  if (wrapping === undefined) return { text: bytes.toString(), isGuessed: false };
  if (wrapping !== 'text' && !wrapping.startsWith('utf-')) {
    throw refuse(path, { what: `no text but ${wrapping}`, next: 'unpack the files of a folder' });
  }
  const name = wrapping === 'text' ? encoding : wrapping;
  const { decodeAtOnce } = await import('./encoding/encoding.ts');
  return { text: decodeAtOnce(bytes, name), isGuessed: name === undefined };
}
