// Reads a whole file as one text document. Mails lose their headers and attachments.
import { readFile } from 'node:fs/promises';
import { promisify } from 'node:util';
import { gunzip } from 'node:zlib';
import { SystemError } from '../../base/errors.ts';
import { isGzip } from '../../base/packed-formats.ts';
import { decodeText, type TextSource } from '../../base/text-decoder.ts';
import { quoteExcerpt, positionedError } from '../parse/codes.ts';
import { isBinary } from '../probe/reject.ts';
import type { LoadNote } from '../tasks.ts';
import { detectWrapping } from './detect-wrapping.ts';
import { loadEncoding, warnOfUtf8 } from './encoding/encoding.ts';
import { toDamagedFileError, unsupportedFormatError } from './errors.ts';
import { formatReadError } from './unreadable.ts';

type TextFile = Pick<TextSource, 'path' | 'encoding'> & {
  readonly notify?: (note: LoadNote) => void;
};

/** Reads the file at `localPath`, and inflates it if it is gzipped. `path`: its name in messages. @throws ERR_DATA */
export async function readFileBytes(path: string, localPath: string): Promise<Buffer> {
  const bytes = await readFile(localPath).catch((error: Error) => {
    throw new SystemError('ERR_DATA', formatReadError(path, error), { cause: error });
  });
  if (!isGzip(bytes)) return bytes;
  return promisify(gunzip)(bytes).catch((error: unknown) => {
    throw toDamagedFileError(path, error);
  });
}

/** Matches the headers of a real mail in a file of any name. Forum posts have other headers, which are kept as text. */
const MAIL =
  /^(?:[\w-]+:[^\n]*\n(?:[ \t][^\n]*\n)*)*?(?:received|mime-version|content-type|content-transfer-encoding):/i;

function isMail(bytes: Buffer, path: string): boolean {
  const head = bytes.toString('latin1', 0, 4096).replace(/^From [^\n]*\n/, '');
  return (/\.eml(\.gz)?$/i.test(path) ? /^[\w-]+:/ : MAIL).test(head);
}

/** Decodes a whole file. `notify` gets a warning about the encoding. @throws ERR_DATA */
export async function decodeFile(bytes: Buffer, { notify, ...file }: TextFile): Promise<string> {
  const source = await loadEncoding(file, bytes);
  warnOfUtf8(source, bytes).forEach((note) => notify?.(note));
  return decodeText(bytes, source);
}

/** Reads the document at `localPath`. @throws ERR_DATA for a file that is not text */
export async function readDocument(localPath: string, file: TextFile): Promise<string> {
  const { path, encoding } = file;
  const bytes = await readFileBytes(path, localPath);
  if (isMail(bytes, path))
    return (await import('./mail.ts')).extractMailText(bytes, { path, encoding });
  const head = { path, text: bytes, mark: 0, whole: true };
  const task = { kind: 'probe', path, purpose: 'corpus', format: 'text', encoding } as const;
  const wrapping = detectWrapping(head, task);
  if (wrapping === undefined && isBinary(bytes)) {
    const rule = 'expected a text document, found binary data; extract its text first';
    throw positionedError(path, 1, 1, rule, quoteExcerpt(bytes.toString('utf8', 0, 20)));
  }
  if (wrapping !== undefined && wrapping !== 'text') {
    throw unsupportedFormatError(path, {
      description: `not text but ${wrapping}`,
      remedy: 'unpack the files of a folder',
    });
  }
  return decodeFile(bytes, file);
}
