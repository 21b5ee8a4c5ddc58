// Oddities of text that parsers cannot read. Loader threads look for them in every chunk, while it is in the cache,
// and note them in a cell that all tasks of a file share. The first oddity ends the load: the file is written again
// without any, and loading begins anew. The facts about the text of each file outlive that attempt.
import { code, type Violation } from '../parse/codes.ts';
import type { Rules } from '../parse/rules.ts';
import type { LoaderThread } from '../parse/thread.ts';
import { controlCell, type Source, type ParseTask } from '../tasks.ts';
import { withoutBackslashes } from './quotes.ts';
import type { Talk } from '../../base/together.ts';
import type { Probe, FileForm } from '../probe/shapes.ts';

/** Bits of a cell; assembly/parse/oddities.ts has the first three, too. */
export const oddity = {
  notUtf8: 1,
  notComposed: 2,
  crAlone: 4,
  /** Quoted fields have line breaks, or backslashes before quotes. */
  oddQuotes: 8,
  /** Written by this process: the text is UTF-8, composed, and has no CR alone. */
  plain: 16,
  /** Written by this process, without odd quotes. */
  unbroken: 32,
} as const;

const ODD = oddity.notUtf8 | oddity.notComposed | oddity.crAlone | oddity.oddQuotes;

/** Oddities that were found and not yet removed. */
function oddIn(bits: number): number {
  return bits & oddity.unbroken ? 0 : bits & ODD;
}

export function bitsOf(cell: SharedArrayBuffer): number {
  return Atomics.load(new Int32Array(cell), 0);
}

export function note(cell: SharedArrayBuffer, bits: number): void {
  Atomics.or(new Int32Array(cell), 0, bits);
}

const strict = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/** Decides a case that the kernel leaves open: Indic vowels or Hangul may well be composed. */
function lookClosely(text: Uint8Array): number {
  try {
    const decoded = strict.decode(text);
    return decoded.normalize('NFC') === decoded ? 0 : oddity.notComposed;
  } catch {
    return oddity.notUtf8;
  }
}

/** True if quoted fields of a text have backslashes before quotes, as in "5\" pipe": to parsers such a quote closes its field. */
function hasBackslashes(text: Buffer, delimiter: string): boolean {
  for (let at = text.indexOf('\\"'); at >= 0;) {
    const next = text.indexOf(10, at);
    const line = text.toString('latin1', text.lastIndexOf(10, at) + 1, next);
    if (withoutBackslashes(line, delimiter) !== line) return true;
    at = text.indexOf('\\"', next);
  }
  return false;
}

/** Notes the oddities of the lines [begin, end), addresses in the shared memory, and ends the load. */
export function noteOddities(
  thread: LoaderThread,
  task: ParseTask,
  begin: number,
  end: number,
): void {
  const { odd, control } = task.source;
  if (odd === undefined || begin === end) return;
  const text = thread.bytes.subarray(begin - thread.scratch, end - thread.scratch);
  const known = bitsOf(odd);
  const seen = known === 0 ? thread.kernels.text_oddities(begin, end) : 0;
  let found = seen === oddity.notComposed ? lookClosely(text) : seen & ~oddity.notComposed;
  const delimiter =
    known & (oddity.unbroken | oddity.oddQuotes) ? undefined : delimiterOf(task.rules);
  if (delimiter !== undefined && hasBackslashes(text, delimiter)) found |= oddity.oddQuotes;
  if (found === 0) return;
  note(odd, found);
  Atomics.store(new Int32Array(control), controlCell.cancel, 1);
}

/**
 * The delimiter of a table's rows; undefined for texts without quoted fields, and for ratings, which rarely have
 * quoted fields.
 */
function delimiterOf(rules: Rules): string | undefined {
  if (rules.kind === 'named') return undefined;
  const fields = rules.kind === 'text' ? rules.fields : rules;
  return fields !== undefined && 'delimiter' in fields
    ? String.fromCharCode(fields.delimiter)
    : undefined;
}

/**
 * Infers a property of the whole file from a violation. A quote that its line does not close shows that quoted fields
 * have line breaks; a line that is too long may show that carriage returns end the lines.
 */
export function noteViolation({ odd }: Source, violation: Violation): void {
  if (odd === undefined) return;
  if (violation.code === code.openQuote) note(odd, oddity.oddQuotes);
  if (violation.code === code.longLine && !(bitsOf(odd) & oddity.plain)) note(odd, oddity.crAlone);
}

export type Text = {
  /** The cell in which tasks note oddities. */
  cell: SharedArrayBuffer;
  /** Former formats of the file, from the outside in. */
  readonly was: Set<string>;
  /** Settings of the table that the file was converted to. */
  table?: FileForm;
  /** The file had another format than separated text. */
  isConverted?: boolean;
  /** The last probe of the file. */
  last?: Probe;
  /** Oddities that the last attempt found. */
  odd: number;
};

/** Replaces the known bits, after the file was rewritten. */
export function renew(text: Text, bits: number): void {
  text.cell = new SharedArrayBuffer(4);
  note(text.cell, bits);
}

export function createTexts() {
  const texts = new Map<string, Text>();
  const of = (path: string): Text => {
    const text = texts.get(path) ?? {
      cell: new SharedArrayBuffer(4),
      was: new Set<string>(),
      odd: 0,
    };
    texts.set(path, text);
    return text;
  };
  /** Ends an attempt: true if a host found text that must be rewritten. The same on all hosts. */
  const collect = async (talk: Talk): Promise<boolean> => {
    const own = [...texts].map(([path, { cell }]) => [path, oddIn(bitsOf(cell))] as const);
    for (const text of texts.values()) {
      text.odd = 0;
      // The next attempt finds the remaining ones.
      renew(text, bitsOf(text.cell) & (oddity.plain | oddity.unbroken));
    }
    const all = (await talk.exchange(own)).flat();
    for (const [path, bits] of all) of(path).odd |= bits;
    return all.some(([, bits]) => bits !== 0);
  };
  return { of, collect };
}

export type Texts = ReturnType<typeof createTexts>;
