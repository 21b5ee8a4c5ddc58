// Text encodings: their names and decoders. Node provides the encodings of the web. This file adds UTF-32 and three DOS
// code pages that spreadsheets still write.
import { SystemError } from '../../../base/errors.ts';
import { msg } from '../../../base/message.ts';

/** Decodes bytes chunk by chunk; `end` returns the text for an incomplete last character. */
export type Decoder = { decode(bytes: Uint8Array): string; end(): string };

/** The characters of bytes 128 to 255. */
const DOS: Readonly<Record<string, string>> = {
  cp437:
    'ÇüéâäàåçêëèïîìÄÅÉæÆôöòûùÿÖÜ¢£¥₧ƒáíóúñÑªº¿⌐¬½¼¡«»░▒▓│┤╡╢╖╕╣║╗╝╜╛┐└┴┬├─┼╞╟╚╔╩╦╠═╬╧╨╤╥╙╘╒╓╫╪┘┌█▄▌▐▀' +
    'αßΓπΣσµτΦΘΩδ∞φε∩≡±≥≤⌠⌡÷≈°∙·√ⁿ²■\u00a0',
  cp850:
    'ÇüéâäàåçêëèïîìÄÅÉæÆôöòûùÿÖÜø£Ø×ƒáíóúñÑªº¿®¬½¼¡«»░▒▓│┤ÁÂÀ©╣║╗╝¢¥┐└┴┬├─┼ãÃ╚╔╩╦╠═╬¤ðÐÊËÈıÍÎÏ┘┌█▄¦Ì▀' +
    'ÓßÔÒõÕµþÞÚÛÙýÝ¯´\u00ad±‗¾¶§÷¸°¨·¹³²■\u00a0',
  cp852:
    'ÇüéâäůćçłëŐőîŹÄĆÉĹĺôöĽľŚśÖÜŤťŁ×čáíóúĄąŽžĘę¬źČş«»░▒▓│┤ÁÂĚŞ╣║╗╝Żż┐└┴┬├─┼Ăă╚╔╩╦╠═╬¤đĐĎËďŇÍÎě┘┌█▄ŢŮ▀' +
    'ÓßÔŃńňŠšŔÚŕŰýÝţ´\u00ad˝˛ˇ˘§÷¸°¨˙űŘř■\u00a0',
};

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
  if (canonical in DOS || canonical === 'utf-32le' || canonical === 'utf-32be') return canonical;
  for (const label of [canonical, canonical.replaceAll('-', '_')]) {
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

function createDosDecoder(table: string): Decoder {
  const decode = (bytes: Uint8Array) => {
    const text = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('latin1');
    return text.replace(/[\x80-\xff]/g, (byte) => table[byte.charCodeAt(0) - 128] ?? '');
  };
  return { decode, end: () => '' };
}

function createUtf32Decoder(littleEndian: boolean): Decoder {
  let rest = Buffer.alloc(0);
  return {
    decode(bytes) {
      const all = Buffer.concat([rest, bytes]);
      const count = all.length >> 2;
      rest = all.subarray(count * 4);
      const characters = Array.from({ length: count }, (_, i) => {
        const code = littleEndian ? all.readUInt32LE(i * 4) : all.readUInt32BE(i * 4);
        return code === 0xfeff ? '' : String.fromCodePoint(code < 0x110000 ? code : 0xfffd);
      });
      return characters.join('');
    },
    end: () => '',
  };
}

/** @throws TypeError at bytes that the encoding does not have, when `strict`. */
export function createDecoder(name: string, strict: boolean): Decoder {
  const encoding = parseEncoding(name);
  const table = DOS[encoding];
  if (table !== undefined) return createDosDecoder(table);
  if (encoding.startsWith('utf-32')) return createUtf32Decoder(encoding === 'utf-32le');
  const decoder = new TextDecoder(encoding, { fatal: strict });
  return {
    decode: (bytes) => decoder.decode(bytes, { stream: true }),
    end: () => decoder.decode(),
  };
}
