// Text as parsers read it: composed characters (NFC), line feeds between lines, and no line break
// inside a quoted field. A record that loses line breaks is followed by as many empty lines, which
// parsers skip and count: every line keeps its number.
import { limits } from '../../base/limits.ts';
import { quoted, errorAt } from '../parse/codes.ts';
import { closingBelow, leftOpen, QUOTE, withoutBackslashes, withQuoted } from './quotes.ts';

/** Takes text in pieces of any size and gives out whole lines. */
export type Plainer = {
  push(piece: string): string;
  /** The last line, with its line feed. @throws ERR_DATA when a quote is still open. */
  end(): string;
};

/** A quote that its line does not close. */
type Open = { readonly line: number; readonly at: number };

/** The rest of a quoted field whose quotes have backslashes. */
const FIELD = /^(?:[^"\\]|\\.|"")*/;

/**
 * Writes "" for \" in quoted fields. `isWithin`: the line begins within a quoted field. After a \" in the field's
 * earlier lines, each further \" of the field is a quote, too.
 */
function createDoubler(delimiter: string) {
  let isMarked = false;
  return (given: string, isWithin: boolean): string => {
    isMarked &&= isWithin;
    const own = isMarked ? given.replace(FIELD, (text) => text.replaceAll('\\"', '""')) : given;
    // With a quote in front, the rest of a field is read like a whole field.
    const quote = isWithin ? QUOTE : '';
    const line = withoutBackslashes(quote + own, delimiter).slice(quote.length);
    isMarked ||= line !== given;
    return line;
  };
}

/** Joins the lines of records whose quoted fields have line breaks. */
function createJoiner(path: string, delimiter: string) {
  /** Lines of a record with an open quote: as given, and with "" for \". */
  let record: { readonly given: string; readonly line: string }[] = [];
  let length = 0;
  let open: Open | undefined;
  let number = 0;
  let joined: string[] = [];
  const doubled = createDoubler(delimiter);
  /** Numbers of the lines in which `reopen` has put a field in quotes: backslashes are text there. */
  const literal = new Set<number>();
  const refuse = ({ line, at }: Open) => {
    const text = record[line - (number - record.length + 1)]?.given ?? '';
    const remedy = text.includes('\\"') ? 'write "" for \\"' : 'close it, or double the quote';
    const rule = `a quoted field begins here and is not closed; ${remedy}`;
    const column = Buffer.byteLength(text.slice(0, at)) + 1;
    const found = quoted(text.slice(at, at + 50));
    return errorAt(path, line, column, rule, found);
  };
  /** The open quote is text: the lines are read again. */
  const reopen = (from: Open): void => {
    if (delimiter !== '\t') throw refuse(from);
    literal.add(from.line);
    const first = number - record.length + 1;
    const lines = record.map(({ given }, i) =>
      first + i === from.line ? withQuoted(given, delimiter, from.at) : given,
    );
    [record, length, open, number] = [[], 0, undefined, first - 1];
    lines.forEach(take);
  };
  const take = (given: string): void => {
    number += 1;
    const line = literal.has(number) ? given : doubled(given, open !== undefined);
    record.push({ given, line });
    length += line.length;
    let at: number | undefined = 0;
    if (open !== undefined) {
      at = closingBelow(line, delimiter);
      if (at === undefined || length > limits.lineBytesMax) return reopen(open);
      if (at < 0) return;
    }
    const opens = leftOpen(line, delimiter, at);
    open = opens < 0 ? undefined : { line: number, at: opens };
    if (open !== undefined) return;
    const whole = record.map((one) => one.line).join(' ');
    joined.push(whole, ...record.slice(1).map(() => ''));
    [record, length] = [[], 0];
  };
  const taken = () => {
    const text = joined.length === 0 ? '' : `${joined.join('\n')}\n`;
    joined = [];
    return text;
  };
  return {
    /** Lines with their line feeds. */
    push(text: string): string {
      if (open === undefined && !text.includes(QUOTE)) {
        for (let at = text.indexOf('\n'); at >= 0; at = text.indexOf('\n', at + 1)) number += 1;
        return text;
      }
      text.split('\n').slice(0, -1).forEach(take);
      return taken();
    },
    end(): string {
      while (open !== undefined) reopen(open);
      return taken();
    },
  };
}

/** `delimiter`: the character between the fields of quoted text; without it quotes mean nothing. */
export function createPlainer(path: string, delimiter: string | undefined): Plainer {
  const joiner = delimiter === undefined ? undefined : createJoiner(path, delimiter);
  let rest = '';
  const lines = (text: string) => {
    const ended = text.includes('\r') ? text.replace(/\r+\n|\r/g, '\n') : text;
    const composed = ended.normalize('NFC');
    return joiner === undefined ? composed : joiner.push(composed);
  };
  return {
    push(piece) {
      const text = rest + piece;
      // Carriage returns at the end may have their line feed in the next piece.
      let last = text.length - 1;
      while (text[last] === '\r') last -= 1;
      const end = Math.max(text.lastIndexOf('\n', last), text.lastIndexOf('\r', last)) + 1;
      if (end === 0 && text.length > limits.lineBytesMax) {
        // The parser reports lines that are too long.
        rest = '';
        return text;
      }
      rest = text.slice(end);
      return lines(text.slice(0, end));
    },
    end() {
      const last = rest === '' ? '' : lines(/[\r\n]$/.test(rest) ? rest : `${rest}\n`);
      return last + (joiner?.end() ?? '');
    },
  };
}
