// Decodes the data files of a job (base/text-decoder.ts), in any encoding that --encoding can name.
import { isAscii, isUtf8 } from 'node:buffer';
import { msg } from '../../../base/message.ts';
import { resolveEncoding, type TextSource } from '../../../base/text-decoder.ts';
import type { LoadNote } from '../../tasks.ts';
import { parseEncoding } from './names.ts';

/** Completes `source` for a text that begins with `head`. Only an encoding other than UTF-8 loads the decoders. */
export async function loadEncoding(source: TextSource, head: Uint8Array) {
  const encoding = parseEncoding(resolveEncoding(head, source.encoding));
  const decoders = encoding === 'utf-8' ? undefined : await import('./decoders.ts');
  return { ...source, encoding, createDecoder: decoders?.createDecoder };
}

/** Warns of UTF-8 that is read in a code page, as when one of several files differs. `lines`: whole lines of the file. */
export function warnOfUtf8({ path, encoding }: TextSource, lines: Uint8Array): LoadNote[] {
  if (encoding!.startsWith('utf-') || isAscii(lines) || !isUtf8(lines)) return [];
  const rule = msg`${path} looks like UTF-8, but --encoding reads every file as ${encoding}`;
  return [{ text: msg`${rule}; if it is, save all files as UTF-8`, doubt: true }];
}
