// Oddities are features of text that the parsers cannot read. Loader threads check every chunk while it is in cache,
// and set bits in a cell that all tasks of the file share. The first oddity aborts the attempt: the file is rewritten
// without it, and the load restarts. The state of each file's text (`Text`) is kept across attempts.
import { code, type Violation } from '../parse/codes.ts';
import type { Rules } from '../parse/rules.ts';
import type { LoaderThread } from '../parse/thread.ts';
import { controlCell, type Source, type ParseTask } from '../tasks.ts';
import { withoutBackslashes } from './quotes.ts';
import type { Talk } from '../../base/together.ts';
import type { Probe, FileForm } from '../probe/shapes.ts';

/** Bit flags for the state of a file's text. assembly/parse/oddities.ts defines the first three, too. */
export const oddity = {
  notUtf8: 1,
  notComposed: 2,
  crAlone: 4,
  /** Quoted fields have line breaks, or backslashes before quotes. */
  oddQuotes: 8,
  /** Rewritten by this process, so known to be UTF-8 and NFC, without a lone CR. */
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

/** Exact NFC check of text that the kernel has flagged. Indic vowels and Hangul are often false positives. */
function lookClosely(text: Uint8Array): number {
  try {
    const decoded = strict.decode(text);
    return decoded.normalize('NFC') === decoded ? 0 : oddity.notComposed;
  } catch {
    return oddity.notUtf8;
  }
}

/** True if a quoted field escapes a quote with a backslash, as in "5\" pipe". Parsers would end the field there. */
function hasBackslashes(text: Buffer, delimiter: string): boolean {
  for (let at = text.indexOf('\\"'); at >= 0;) {
    const next = text.indexOf(10, at);
    const line = text.toString('latin1', text.lastIndexOf(10, at) + 1, next);
    if (withoutBackslashes(line, delimiter) !== line) return true;
    at = text.indexOf('\\"', next);
  }
  return false;
}

/** Checks the text at addresses [begin, end) for oddities. If it has any, records them and cancels the attempt. */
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

/** The field delimiter. Undefined for plain text, and for ratings, which rarely have quoted fields. */
function delimiterOf(rules: Rules): string | undefined {
  if (rules.kind === 'named') return undefined;
  const fields = rules.kind === 'text' ? rules.fields : rules;
  return fields !== undefined && 'delimiter' in fields
    ? String.fromCharCode(fields.delimiter)
    : undefined;
}

/**
 * Records the oddity that may explain a parse error. An unclosed quote suggests line breaks inside quoted fields. An
 * overlong line suggests that lines end in CR.
 */
export function noteViolation({ odd }: Source, violation: Violation): void {
  if (odd === undefined) return;
  if (violation.code === code.openQuote) note(odd, oddity.oddQuotes);
  if (violation.code === code.longLine && !(bitsOf(odd) & oddity.plain)) note(odd, oddity.crAlone);
}

export type Text = {
  /** The cell in which tasks note oddities. */
  cell: SharedArrayBuffer;
  /** The formats that the file was unwrapped from, outermost first. */
  readonly was: Set<string>;
  /** Settings of the table that the file was converted to. */
  table?: FileForm;
  /** The table was converted from a format other than delimited text. */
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
  /** Ends an attempt. Returns true, on all hosts, if any host found text that must be rewritten. */
  const collect = async (talk: Talk): Promise<boolean> => {
    const own = [...texts].map(([path, { cell }]) => [path, oddIn(bitsOf(cell))] as const);
    for (const text of texts.values()) {
      text.odd = 0;
      // Clear the oddity bits; the next attempt finds any that remain.
      renew(text, bitsOf(text.cell) & (oddity.plain | oddity.unbroken));
    }
    const all = (await talk.exchange(own)).flat();
    for (const [path, bits] of all) of(path).odd |= bits;
    return all.some(([, bits]) => bits !== 0);
  };
  return { of, collect };
}

export type Texts = ReturnType<typeof createTexts>;
