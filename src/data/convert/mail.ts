// Reads a mail (RFC 5322, 2045 to 2047): its subject and its texts, decoded, without other headers and attachments.
import { decodeHTML } from 'entities/decode';
import { attempt } from '../../base/attempt.ts';
import { decodeText, type TextSource } from '../../base/text-decoder.ts';
import { createDecoder } from './encoding/decoders.ts';
import { parseEncoding } from './encoding/names.ts';

const htmlToText = (html: string): string =>
  decodeHTML(
    html.replace(
      /<!--(?:(?!<!--)[^])*?-->|<(style|script)\b(?:(?!<\1\b)[^])*?<\/\1\s*>|<\/?[a-z!][^<>]*>/gi,
      ' ',
    ),
  );

/** `text`: the whole file, with one character per byte. */
type Mail = Pick<TextSource, 'path' | 'encoding'> & { readonly text: string };

type MimePart = { readonly headers: ReadonlyMap<string, string>; readonly body: string };

/** Splits a mail part into headers, with lower-case names, and a body with one character per byte. */
function parsePart(text: string): MimePart {
  const end = /\r?\n\r?\n/.exec(text);
  const head = end === null ? text : text.slice(0, end.index);
  const lines = head.replace(/\r?\n[ \t]+/g, ' ').split(/\r?\n/);
  const headers = new Map(
    lines.map((line) => {
      const at = line.indexOf(':');
      return [
        line.slice(0, at).toLowerCase(),
        line
          .slice(at + 1)
          .replace(/(?<![ \t\r])[ \t\r]+$/, '')
          .replace(/^[ \t]+/, ''),
      ] as const;
    }),
  );
  return { headers, body: end === null ? '' : text.slice(end.index + end[0].length) };
}

/** `raw`: where the bytes are in the mail, for an error. A charset that names no encoding counts as absent. */
function decodeCharset(
  bytes: Buffer,
  { path, encoding = 'utf-8', text }: Mail,
  { charset = '', raw }: { readonly charset: string | undefined; readonly raw: string },
): string {
  const declared = attempt(() => parseEncoding(charset));
  // Base64 and quoted-printable have lines of their own, so the error names the first.
  const locate = (line: number) =>
    text.slice(0, Math.max(0, text.indexOf(raw))).split('\n').length +
    (raw.length === bytes.length ? line - 1 : 0);
  const remedy = declared && 'the mail declares this charset: correct it, or remove the mail';
  const source = { path, encoding: declared ?? parseEncoding(encoding), remedy, locate };
  return decodeText(bytes, { ...source, createDecoder });
}

const readParameter = ({ headers }: MimePart, name: string) =>
  new RegExp(`${name}="?([^";]+)`, 'i').exec(headers.get('content-type') ?? '')?.[1];

/** Decodes quoted-printable: =E4 is a byte, and a trailing = joins two lines. */
function decodeQuotedPrintable(text: string): Buffer {
  const plain = text.replace(/=[ \t]*\r?\n/g, '');
  const byte = (_: string, code: string) => String.fromCharCode(Number.parseInt(code, 16));
  return Buffer.from(plain.replace(/=([\dA-F]{2})/gi, byte), 'latin1');
}

const ENCODED_WORD = /=\?([^?*]+)(?:\*[^?]*)?\?([BQ])\?([^?]*)\?=/gi;
/** Some programs split a character between words of one charset. Each word of ISO-2022 stands alone. */
const ENCODED_WORDS =
  /=\?([^?*]+)(?:\*[^?]*)?\?[BQ]\?[^?]*\?=(?:=\?(?!iso-2022)\1\?[BQ]\?[^?]*\?=)*/gi;

/** Decodes the subject: bytes above ASCII like the body, and encoded words such as =?utf-8?B?4oKs?=. */
function decodeSubject(part: MimePart, mail: Mail): string {
  const raw = part.headers.get('subject') ?? '';
  const own = { charset: readParameter(part, 'charset'), raw };
  const text = /[\x80-\xff]/.test(raw) ? decodeCharset(Buffer.from(raw, 'latin1'), mail, own) : raw;
  return text.replace(/\?=\s+=\?/g, '?==?').replace(ENCODED_WORDS, (words, charset: string) => {
    const parts = Array.from(words.matchAll(ENCODED_WORD), ([, , kind, payload = '']) =>
      kind!.toUpperCase() === 'B'
        ? Buffer.from(payload, 'base64')
        : decodeQuotedPrintable(payload.replaceAll('_', ' ')),
    );
    return decodeCharset(Buffer.concat(parts), mail, { charset, raw: words });
  });
}

function extractTexts(part: MimePart, mail: Mail): readonly string[] {
  const { headers, body } = part;
  const type = headers.get('content-type') ?? 'text/plain';
  const boundary = readParameter(part, 'boundary');
  if (/^multipart\//i.test(type) && boundary !== undefined) {
    const parts = body.split(`--${boundary}`).slice(1);
    const texts = parts
      .filter((text) => !text.startsWith('--'))
      .map((text) => extractTexts(parsePart(text.replace(/^[^\n]*\n/, '')), mail));
    // The parts are alternative versions of one text, the plainest first.
    if (/^multipart\/alternative/i.test(type)) return texts.find(({ length }) => length > 0) ?? [];
    return texts.flat();
  }
  if (/^message\//i.test(type)) return extractTexts(parsePart(body), mail);
  if (!/^text\//i.test(type) || /^attachment/i.test(headers.get('content-disposition') ?? ''))
    return [];
  const encoding = headers.get('content-transfer-encoding')?.toLowerCase();
  const bytes =
    encoding === 'base64'
      ? Buffer.from(body, 'base64')
      : encoding === 'quoted-printable'
        ? decodeQuotedPrintable(body)
        : Buffer.from(body, 'latin1');
  const text = decodeCharset(bytes, mail, { charset: readParameter(part, 'charset'), raw: body });
  return [/^text\/html/i.test(type) ? htmlToText(text) : text];
}

/** `file.encoding` applies to parts that declare no charset. @throws ERR_DATA for bytes that are not text */
export function extractMailText(bytes: Buffer, file: Omit<Mail, 'text'>): string {
  const mail = { ...file, text: bytes.toString('latin1') };
  const part = parsePart(mail.text.replace(/^From [^\n]*\n/, ''));
  return [decodeSubject(part, mail), ...extractTexts(part, mail)].join('\n');
}
