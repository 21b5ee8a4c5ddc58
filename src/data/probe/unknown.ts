// Refuses files in unknown formats at once, before they are read as a table of one column.
import type { ProbeTask } from '../tasks.ts';
import { quoted } from '../parse/codes.ts';
import { isNumber, splitCells } from './cells.ts';
import { DELIMITERS, isOneColumn, usualCells } from './delimiter.ts';
import { sortLines } from './dialect.ts';
import { dataError, headLines, tableLines, type Detected, type Head } from './head.ts';

/** Sample for detecting other programs' formats: number of lines, and characters per line. */
const FOREIGN_LINES = 20;
const SHOWN = 2000;
/** Minimum share of lines with the same number of fields. It is higher for spaces, which also occur in prose. */
const EVEN_SHARE = 0.5;
const EVEN_WORDS = 0.8;
/** Minimum number of lines that count as evidence for a format. */
const FEW_LINES = 4;

/** True if bytes are not text: they have a NUL, or many control characters. */
export function isBinary(bytes: Uint8Array): boolean {
  const some = bytes.subarray(0, 4096);
  if (some.includes(0)) return true;
  const controls = some.filter((byte) => byte < 32 && (byte < 9 || byte > 13) && byte !== 27);
  return controls.length * 20 > some.length;
}

function isMarkup(bytes: Uint8Array): boolean {
  const start = Buffer.from(bytes.subarray(0, 200)).toString('latin1');
  return /^\s*<(!doctype|html|\?xml|[a-z]+[\s>])/i.test(start);
}

/** Matches the start of an SQL statement, or the opening comment of a database dump. */
const SQL =
  /^\s*(insert into |create table |drop table |pragma foreign_keys|-- (mysql|mariadb) dump|--\s+-- postgresql database dump)/i;

/** Refuses text with a few NULs, which databases write into cells. @throws ERR_DATA with the place of the first NUL */
function refuseNul(head: Head): void {
  const some = head.text.subarray(0, 4096);
  if (!some.includes(0)) return;
  const others = some.filter((byte) => byte !== 0);
  const isText = 100 * others.length > 99 * some.length;
  if (!isText || isBinary(others)) return;
  const line = headLines(head, Infinity).find(({ text }) => text.includes('\0'));
  if (line === undefined) return;
  const [before = ''] = line.text.split('\0', 1);
  const rule = "a NUL character is no text; remove it, as with tr -d '\\0'";
  throw dataError(head, line, Buffer.byteLength(before) + 1, rule, quoted(line.text));
}

/** @throws ERR_DATA for a file in no supported format */
export function refuseUnknown(head: Head): void {
  refuseNul(head);
  const refuse = (rule: string) => {
    const [first] = headLines(head, 1);
    const found = quoted(first?.text.trim() ?? head.text.toString('utf8', 0, 40));
    return dataError(head, first, 1, rule, found);
  };
  if (isBinary(head.text)) {
    throw refuse('this is binary data of an unknown format; save it as text, such as csv');
  }
  if (isMarkup(head.text)) {
    throw refuse('this is HTML or XML; save what is in it as csv or as plain text');
  }
  if (SQL.test(head.text.toString('latin1', 0, 200))) {
    throw refuse('this is SQL; export the table as csv, as psql --csv and sqlite3 -csv do');
  }
}

/** Matches the text before the first | in Vowpal Wabbit's format: empty, or a label with optional weight and tag. */
const WABBIT_LABEL = /^\s*(([+-]?\d[\d.]*(:[\d.]+)*\s+)+'?[^\s|]*)?$/;
const WABBIT_VALUE = /(^|[\s|])[^\s:|]*[^\s:|\d.][^\s:|]*:[+-]?\.?\d[\d.e+-]*(?=\s|$)/i;
const WABBIT_NUMBERS = /^\S*( +\d+:[+-]?\.?\d[\d.e+-]*){2,}\s*$/i;

/** True for Vowpal Wabbit's format, a label and named features in namespaces: `1 |house size:2 old |street name`. */
function isWabbit(lines: readonly string[]): boolean {
  const bars = lines.map((line) => line.indexOf('|'));
  if (!lines.every((line, i) => bars[i]! >= 0 && WABBIT_LABEL.test(line.slice(0, bars[i])))) {
    return false;
  }
  const features = lines.map((line, i) => line.slice(bars[i]! + 1));
  const valued = features.filter((text) => WABBIT_VALUE.test(text) || WABBIT_NUMBERS.test(text));
  const spaces = new Set(features.map((text) => /^\S+(?=\s)/.exec(text)?.[0]));
  return 2 * valued.length > lines.length || (spaces.size === 1 && !spaces.has(undefined));
}

const isLatex = (lines: readonly string[]) => lines.some((line) => /^\s*\\begin\{/.test(line));

/** True for lines such as `age: 47`, whose names repeat in the same order. */
function areNamed(lines: readonly string[]): boolean {
  const names = lines.map((line) => /^\s*(\p{L}[^:,;|\t]{0,40}): /u.exec(line)?.[1]);
  const size = names.indexOf(names[0], 1);
  return size > 1 && names.every((name, i) => name !== undefined && name === names[i % size]);
}

const foreign = [
  [
    isWabbit,
    "Vowpal Wabbit's format",
    'write a table with a column for each feature, or libsvm, `label number:value …`, with a number for each',
  ],
  [isLatex, 'a table of LaTeX', 'save it as csv'],
  [areNamed, 'a record of several lines', 'write a table with a column for each name, or JSON'],
] as const;

/** @throws ERR_DATA for samples in the format of another program */
export function refuseForeign(head: Head): void {
  const lines = headLines(head, FOREIGN_LINES);
  const texts = lines.map(({ text }) => text.slice(0, SHOWN));
  const found = texts.length > 0 && foreign.find(([isOne]) => isOne(texts));
  if (!found) return;
  const [, what, remedy] = found;
  const rule = `this is ${what}, which is not read; ${remedy}`;
  throw dataError(head, lines[0], 1, rule, quoted(texts[0] ?? ''));
}

/** The most common number of fields, and how many lines have it. Both are 0 if too few lines agree. */
function evenLines(lines: readonly string[], delimiter: string) {
  const has = (line: string) => delimiter === ' ' || line.includes(delimiter);
  const rows = lines.map((line) => (has(line) ? splitCells(line, delimiter) : [line]));
  // A single trailing semicolon does not make a table row: source code has such lines too.
  const tables = rows.filter((cells) => {
    return cells.length > (delimiter === ';' && cells.at(-1) === '' ? 2 : 1);
  });
  const { cells: fields, share } = usualCells(tables);
  const count = Math.round(share * tables.length);
  // The header may be one cell short, because a column of row names has no name.
  const names = count > 1 && rows[0]?.length === fields - 1 ? 1 : 0;
  const least = (delimiter === ' ' ? EVEN_WORDS : EVEN_SHARE) * (lines.length - names);
  return count >= least ? { fields, lines: count } : { fields: 0, lines: 0 };
}

/** Returns the evidence that a file is a table. @throws ERR_DATA if there is no evidence */
export function tableEvidence(head: Head, task: ProbeTask): Detected {
  const { lines, said } = sortLines(tableLines(head));
  const texts = lines.map(({ text }) => text);
  const { delimiter = said, header } = task;
  const csv = (evidence: string) => ({ format: 'csv', evidence }) as const;
  if (delimiter === undefined && isOneColumn(texts, task)) {
    const isNumbers = texts.slice(1).every((text) => isNumber(text.trim()));
    return csv(isNumbers ? 'its lines are numbers' : 'each of its lines is one cell');
  }
  const found = (delimiter === undefined ? DELIMITERS : [delimiter])
    .map((by) => evenLines(texts, by))
    .reduce((a, b) => (b.lines > a.lines ? b : a));
  if (found.lines > 0) {
    return csv(`${found.lines} of its first ${texts.length} lines have ${found.fields} fields`);
  }
  if (texts.slice(1).every((text) => isNumber(text.trim()))) return csv('its lines are numbers');
  if (delimiter !== undefined || header !== undefined)
    return csv('its delimiter or its header was named');
  if (texts.length < FEW_LINES) return csv('nothing speaks for another format');
  const rule =
    'the format is not known: its lines have neither index:value nor equally many fields';
  const remedy = '--format names it, and --delimiter what separates the fields of csv';
  throw dataError(head, lines[0], 1, `${rule}; ${remedy}`, quoted(lines[0]?.text ?? ''));
}
