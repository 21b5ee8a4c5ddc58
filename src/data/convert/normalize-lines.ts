// Normalizes text for the parsers: NFC, LF line ends, and no line breaks inside quoted fields. A record that is joined
// from several lines is followed by one empty line per removed break. Parsers skip but count these, so line numbers
// stay correct.
import { limits } from '../../base/limits.ts';
import { quoteExcerpt, positionedError } from '../parse/codes.ts';
import {
  findContinuedFieldEnd,
  findUnclosedQuote,
  QUOTE,
  convertBackslashQuotes,
  quoteField,
} from './quotes.ts';

/** Accepts text in chunks of any size, and returns whole lines. */
export type LineNormalizer = {
  push(chunk: string): string;
  /** The last line, with its line feed. @throws ERR_DATA when a quote is still open. */
  end(): string;
};

/** Position of a quote that is not closed on its line. */
type OpenQuote = { readonly line: number; readonly at: number };

/** Matches the rest of a quoted field that escapes quotes with backslashes. */
const FIELD = /^(?:[^"\\]|\\.|"")*/;

/**
 * Returns a function that replaces \" by "" in the quoted fields of a line. `isWithin`: the line starts inside a quoted
 * field. Once a field has used \" as an escape, every \" on its later lines is one too.
 */
function createEscapeConverter(delimiter: string) {
  let usesBackslashes = false;
  return (raw: string, isWithin: boolean): string => {
    usesBackslashes &&= isWithin;
    const converted = usesBackslashes
      ? raw.replace(FIELD, (text) => text.replaceAll('\\"', '""'))
      : raw;
    // If the line starts inside a quoted field, prepend a quote so that it scans like the start of a field.
    const quote = isWithin ? QUOTE : '';
    const line = convertBackslashQuotes(quote + converted, delimiter).slice(quote.length);
    usesBackslashes ||= line !== raw;
    return line;
  };
}

/** Joins the lines of records whose quoted fields have line breaks. */
function createJoiner(path: string, delimiter: string) {
  /** Lines of the unfinished record: raw, and with \" replaced by "". */
  let record: { readonly raw: string; readonly line: string }[] = [];
  let length = 0;
  let open: OpenQuote | undefined;
  let number = 0;
  let joined: string[] = [];
  const convertEscapes = createEscapeConverter(delimiter);
  /** Lines on which `retryAsLiteral` has quoted a field. Their backslashes are literal. */
  const literal = new Set<number>();
  const unclosedError = ({ line, at }: OpenQuote) => {
    const text = record[line - (number - record.length + 1)]?.raw ?? '';
    const remedy = text.includes('\\"') ? 'write "" for \\"' : 'close it, or double the quote';
    const rule = `a quoted field begins here and is not closed; ${remedy}`;
    const column = new TextEncoder().encode(text.slice(0, at)).length + 1;
    const excerpt = quoteExcerpt(text.slice(at, at + 50));
    return positionedError(path, line, column, rule, excerpt);
  };
  /** Treats an unclosed quote as literal text and re-reads the lines. Only for tab-separated files; others throw. */
  const retryAsLiteral = (from: OpenQuote): void => {
    if (delimiter !== '\t') throw unclosedError(from);
    literal.add(from.line);
    const first = number - record.length + 1;
    const lines = record.map(({ raw }, i) =>
      first + i === from.line ? quoteField(raw, delimiter, from.at) : raw,
    );
    [record, length, open, number] = [[], 0, undefined, first - 1];
    lines.forEach(addLine);
  };
  const addLine = (raw: string): void => {
    number += 1;
    const line = literal.has(number) ? raw : convertEscapes(raw, open !== undefined);
    record.push({ raw, line });
    length += line.length;
    let at: number | undefined = 0;
    if (open !== undefined) {
      at = findContinuedFieldEnd(line, delimiter);
      if (at === undefined || length > limits.lineBytesMax) return retryAsLiteral(open);
      if (at < 0) return;
    }
    const opens = findUnclosedQuote(line, delimiter, at);
    open = opens < 0 ? undefined : { line: number, at: opens };
    if (open !== undefined) return;
    const whole = record.map((one) => one.line).join(' ');
    joined.push(whole + '\n'.repeat(record.length - 1));
    [record, length] = [[], 0];
  };
  const flush = () => {
    const text = joined.length === 0 ? '' : `${joined.join('\n')}\n`;
    joined = [];
    return text;
  };
  return {
    /** `text` must consist of whole lines, each with its line feed. */
    push(text: string): string {
      if (open === undefined && !text.includes(QUOTE)) {
        for (let at = text.indexOf('\n'); at >= 0; at = text.indexOf('\n', at + 1)) number += 1;
        return text;
      }
      text.split('\n').slice(0, -1).forEach(addLine);
      return flush();
    },
    end(): string {
      while (open !== undefined) retryAsLiteral(open);
      return flush();
    },
  };
}

/** `delimiter`: the field separator. If it is undefined, quotes are ordinary characters. `save` gets the lines unchanged. */
export function createLineNormalizer(
  path: string,
  delimiter: string | undefined,
  save?: (text: string) => void,
): LineNormalizer {
  const joiner = delimiter === undefined ? undefined : createJoiner(path, delimiter);
  let rest = '';
  const normalize = (text: string) => {
    save?.(text);
    const ended = text.includes('\r') ? text.replace(/(?<!\r)\r+\n|\r/g, '\n') : text;
    const composed = ended.normalize('NFC');
    return joiner === undefined ? composed : joiner.push(composed);
  };
  return {
    push(chunk) {
      const text = rest + chunk;
      // Hold back trailing CRs: their LF may arrive in the next chunk.
      let last = text.length - 1;
      while (text[last] === '\r') last -= 1;
      const end = Math.max(text.lastIndexOf('\n', last), text.lastIndexOf('\r', last)) + 1;
      if (end === 0 && text.length > limits.lineBytesMax) {
        // Pass an overlong line on unchanged: the parser will report it.
        rest = '';
        return text;
      }
      rest = text.slice(end);
      return normalize(text.slice(0, end));
    },
    end() {
      const last = rest === '' ? '' : normalize(/[\r\n]$/.test(rest) ? rest : `${rest}\n`);
      return last + (joiner?.end() ?? '');
    },
  };
}
