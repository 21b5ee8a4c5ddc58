// Anomalies are features of text that the parsers cannot read. Loader threads check every chunk while it is in cache,
// and set bits in a cell that all tasks of the file share. The first anomaly aborts the attempt: the file is rewritten
// without it, and the load restarts. The state of each file's text (`TextState`) is kept across attempts.
import { parseErrorCode, type Violation } from '../parse/codes.ts';
import type { ParseRules } from '../parse/rules.ts';
import type { LoaderThread } from '../parse/thread.ts';
import { controlCell, type ChunkSource, type ConversionResult, type ParseTask } from '../tasks.ts';
import { convertBackslashQuotes } from './quotes.ts';
import { BARE_CR, MAYBE_NOT_NFC, NOT_UTF8 } from '../../engine/memory/bindings/parse/text-flags.ts';
import type { Probe, FileFormatOptions } from '../probe/shapes.ts';

/** Bit flags for the state of a file's text. The kernel finds the first three. */
export const textFlag = {
  notUtf8: NOT_UTF8,
  notComposed: MAYBE_NOT_NFC,
  crAlone: BARE_CR,
  /** Quoted fields have line breaks, or backslashes before quotes. */
  oddQuotes: 8,
  /** Rewritten by this process, so known to be UTF-8 and NFC, without a lone CR. */
  plain: 16,
  /** Written by this process, without odd quotes. */
  unbroken: 32,
} as const;

const ANOMALY_MASK =
  textFlag.notUtf8 | textFlag.notComposed | textFlag.crAlone | textFlag.oddQuotes;

/** Anomalies that were found and not yet removed. */
function pendingAnomalies(bits: number): number {
  return bits & textFlag.unbroken ? 0 : bits & ANOMALY_MASK;
}

export function loadTextFlags(cell: SharedArrayBuffer): number {
  return Atomics.load(new Int32Array(cell), 0);
}

function setFlags(cell: SharedArrayBuffer, bits: number): void {
  Atomics.or(new Int32Array(cell), 0, bits);
}

const strict = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/** Exact NFC check of text that the kernel has flagged. Indic vowels and Hangul are often false positives. */
function checkNfc(text: Uint8Array): number {
  try {
    const decoded = strict.decode(text);
    return decoded.normalize('NFC') === decoded ? 0 : textFlag.notComposed;
  } catch {
    return textFlag.notUtf8;
  }
}

/** True if a quoted field escapes a quote with a backslash, as in "5\" pipe". Parsers would end the field there. */
function hasBackslashes(text: Buffer, delimiter: string): boolean {
  for (let at = text.indexOf('\\"'); at >= 0;) {
    const next = text.indexOf(10, at);
    const line = text.toString('latin1', text.lastIndexOf(10, at) + 1, next);
    if (convertBackslashQuotes(line, delimiter) !== line) return true;
    at = text.indexOf('\\"', next);
  }
  return false;
}

/** Checks the text at addresses [begin, end) for anomalies. If it has any, records them and cancels the attempt. */
export function checkTextAnomalies(
  thread: LoaderThread,
  task: ParseTask,
  begin: number,
  end: number,
): void {
  const { odd, control } = task.source;
  if (odd === undefined || begin === end) return;
  const text = thread.bytes.subarray(begin - thread.scratch, end - thread.scratch);
  const known = loadTextFlags(odd);
  const kernelFlags = known === 0 ? thread.kernels.text_oddities(begin, end) : 0;
  let anomalies =
    kernelFlags === textFlag.notComposed ? checkNfc(text) : kernelFlags & ~textFlag.notComposed;
  const delimiter =
    known & (textFlag.unbroken | textFlag.oddQuotes) ? undefined : findDelimiter(task.rules);
  if (delimiter !== undefined && hasBackslashes(text, delimiter)) anomalies |= textFlag.oddQuotes;
  if (anomalies === 0) return;
  setFlags(odd, anomalies);
  Atomics.store(new Int32Array(control), controlCell.cancel, 1);
}

/** The field delimiter. Undefined for plain text, and for ratings, which rarely have quoted fields. */
function findDelimiter(rules: ParseRules): string | undefined {
  if (rules.kind === 'named') return undefined;
  const fields = rules.kind === 'text' ? rules.fields : rules;
  return fields !== undefined && 'delimiter' in fields
    ? String.fromCharCode(fields.delimiter)
    : undefined;
}

/**
 * Records the anomaly that may explain a parse error. An unclosed quote suggests line breaks inside quoted fields. An
 * overlong line suggests that lines end in CR.
 */
export function flagLikelyAnomaly({ odd }: ChunkSource, violation: Violation): void {
  if (odd === undefined) return;
  if (violation.code === parseErrorCode.OPEN_QUOTE) setFlags(odd, textFlag.oddQuotes);
  if (violation.code === parseErrorCode.LONG_LINE && !(loadTextFlags(odd) & textFlag.plain))
    setFlags(odd, textFlag.crAlone);
}

export type TextState = {
  /** The cell in which tasks flag anomalies. */
  cell: SharedArrayBuffer;
  /** The formats that the file was unwrapped from, outermost first. */
  readonly was: Set<string>;
  /** Settings of the table that the file was converted to. */
  table?: FileFormatOptions & { readonly tidy?: false };
  /** The table was converted from a format other than delimited text. */
  isConverted?: boolean;
  original?: ConversionResult['original'];
  /** The last probe of the file. */
  last?: Probe;
  /** Anomalies that the last attempt found. */
  anomalies: number;
};

/** Replaces the known bits, after the file was rewritten. */
export function resetTextFlags(text: TextState, bits: number): void {
  text.cell = new SharedArrayBuffer(4);
  setFlags(text.cell, bits);
}

export function createTextStates() {
  const texts = new Map<string, TextState>();
  const of = (path: string): TextState => {
    const text = texts.get(path) ?? {
      cell: new SharedArrayBuffer(4),
      was: new Set<string>(),
      anomalies: 0,
    };
    texts.set(path, text);
    return text;
  };
  /** Ends an attempt. Returns the files in which this host has found text that must be rewritten. */
  const takeAnomalies = () => {
    const local = [...texts].map(
      ([path, { cell }]) => [path, pendingAnomalies(loadTextFlags(cell))] as const,
    );
    for (const text of texts.values()) {
      text.anomalies = 0;
      // Clear the anomaly bits; the next attempt finds any that remain.
      resetTextFlags(text, loadTextFlags(text.cell) & (textFlag.plain | textFlag.unbroken));
    }
    return local.filter(([, bits]) => bits !== 0);
  };
  return { of, takeAnomalies, forget: (path: string) => void texts.delete(path) };
}

export type TextStates = ReturnType<typeof createTextStates>;
