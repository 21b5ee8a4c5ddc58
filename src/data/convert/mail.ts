// Reads a mail (RFC 5322, 2045 to 2047): its subject and its texts, decoded, without other headers and attachments.

import { entities } from './tables/xml.ts';

const htmlToText = (html: string): string =>
  html
    .replace(/<!--[^]*?-->|<(style|script)\b[^]*?<\/\1\s*>|<\/?[a-z!][^<>]*>/gi, ' ')
    .replace(/&#(x?)([\da-f]+);/gi, (_, hex: string, code: string) => {
      const codePoint = Number.parseInt(code, hex === '' ? 10 : 16);
      return codePoint > 0 && codePoint <= 0x10ffff ? String.fromCodePoint(codePoint) : ' ';
    })
    .replace(/&([a-z]+);/gi, (_, name: string) => entities[name] ?? ' ');

type MimePart = { readonly headers: ReadonlyMap<string, string>; readonly body: string };

/** Splits a mail part into headers, with lower-case names, and a body with one character per byte. */
function parsePart(text: string): MimePart {
  const end = /\r?\n\r?\n/.exec(text);
  const head = end === null ? text : text.slice(0, end.index);
  const lines = head.replace(/\r?\n[ \t]+/g, ' ').split(/\r?\n/);
  const headers = new Map(
    lines.map((line) => {
      const at = line.indexOf(':');
      return [line.slice(0, at).toLowerCase(), line.slice(at + 1).trim()] as const;
    }),
  );
  return { headers, body: end === null ? '' : text.slice(end.index + end[0].length) };
}

function decodeCharset(bytes: Buffer, charset: string): string {
  try {
    return new TextDecoder(charset).decode(bytes);
  } catch {
    return bytes.toString('latin1'); // unknown charset
  }
}

/** Decodes quoted-printable: =E4 is a byte, and a trailing = joins two lines. */
function decodeQuotedPrintable(text: string): Buffer {
  const plain = text.replace(/=[ \t]*\r?\n/g, '');
  const byte = (_: string, code: string) => String.fromCharCode(Number.parseInt(code, 16));
  return Buffer.from(plain.replace(/=([\dA-F]{2})/gi, byte), 'latin1');
}

/** Decodes the encoded words of a header, such as =?utf-8?B?4oKs?=. */
const decodeHeader = (text: string): string =>
  text
    .replace(/\?=\s+=\?/g, '?==?')
    .replace(
      /=\?([^?*]+)[^?]*\?([BQ])\?([^?]*)\?=/gi,
      (_, charset: string, kind, payload: string) => {
        const isBase64 = String(kind).toUpperCase() === 'B';
        return decodeCharset(
          isBase64
            ? Buffer.from(payload, 'base64')
            : decodeQuotedPrintable(payload.replaceAll('_', ' ')),
          charset,
        );
      },
    );

function extractTexts({ headers, body }: MimePart): readonly string[] {
  const type = headers.get('content-type') ?? 'text/plain';
  const parameter = (name: string) => new RegExp(`${name}="?([^";]+)`, 'i').exec(type)?.[1];
  const boundary = parameter('boundary');
  if (/^multipart\//i.test(type) && boundary !== undefined) {
    const parts = body.split(`--${boundary}`).slice(1);
    const texts = parts
      .filter((part) => !part.startsWith('--'))
      .map((part) => extractTexts(parsePart(part.replace(/^[^\n]*\n/, ''))));
    // The parts are alternative versions of one text, the plainest first.
    if (/^multipart\/alternative/i.test(type)) return texts.find(({ length }) => length > 0) ?? [];
    return texts.flat();
  }
  if (/^message\//i.test(type)) return extractTexts(parsePart(body));
  if (!/^text\//i.test(type) || /^attachment/i.test(headers.get('content-disposition') ?? ''))
    return [];
  const encoding = headers.get('content-transfer-encoding')?.toLowerCase();
  const bytes =
    encoding === 'base64'
      ? Buffer.from(body, 'base64')
      : encoding === 'quoted-printable'
        ? decodeQuotedPrintable(body)
        : Buffer.from(body, 'latin1');
  const text = decodeCharset(bytes, parameter('charset') ?? 'utf-8');
  return [/^text\/html/i.test(type) ? htmlToText(text) : text];
}

export function extractMailText(bytes: Buffer): string {
  const mail = parsePart(bytes.toString('latin1').replace(/^From [^\n]*\n/, ''));
  return [decodeHeader(mail.headers.get('subject') ?? ''), ...extractTexts(mail)].join('\n');
}
