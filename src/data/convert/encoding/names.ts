// The names of text encodings. Options are checked here, without loading the decoders.
import { SystemError } from '../../../base/errors.ts';
import { msg } from '../../../base/message.ts';

/** Aliases used by Python, Java and Windows that `TextDecoder` does not know. */
const ALIASES: Readonly<Record<string, string>> = {
  'latin-1': 'latin1',
  'latin-2': 'latin2',
  cp932: 'shift_jis',
  cp936: 'gbk',
  cp949: 'euc-kr',
  cp950: 'big5',
  ms1252: 'cp1252',
  'mac-roman': 'macintosh',
  macroman: 'macintosh',
  ibm437: 'cp437',
  ibm850: 'cp850',
  ibm852: 'cp852',
  'utf-8-sig': 'utf-8',
  cp65001: 'utf-8',
  'utf-32': 'utf-32le',
  utf32: 'utf-32le',
};

/** The canonical name of an encoding. @throws ERR_CONFIG if it is unknown */
export function parseEncoding(name: string): string {
  const normalized = name
    .trim()
    .toLowerCase()
    .replaceAll('_', '-')
    .replace(/^windows(?=\d)/, 'windows-');
  const canonical = ALIASES[normalized] ?? normalized;
  if (/^(cp437|cp85[02]|utf-32[lb]e)$/.test(canonical)) return canonical;
  for (const label of [canonical, canonical.replaceAll('-', '_'), name]) {
    try {
      return new TextDecoder(label).encoding;
    } catch {
      // Unknown label: try the next spelling.
    }
  }
  const next = msg`for example --encoding windows-1252, iso-8859-2, shift_jis or utf-16le`;
  throw new SystemError(
    'ERR_CONFIG',
    msg`--encoding must be the name of an encoding, got "${name}"\n${next}`,
  );
}
