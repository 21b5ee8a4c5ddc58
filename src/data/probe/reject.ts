// Rejects files in unknown formats at once, before they are read as a table of one column.
import { advice } from '../../base/platform-advice.ts';
import type { ProbeTask } from '../tasks.ts';
import { quoteExcerpt } from '../parse/codes.ts';
import { isNumber, splitCells } from './cells.ts';
import { DELIMITERS, isOneColumn, findCommonWidth } from './delimiter.ts';
import { selectTableLines } from './dialect.ts';
import {
  headError,
  readHeadLines,
  readTableLines,
  type DetectedFormat,
  type FileHead,
} from './head.ts';
import { msg } from '../../base/message.ts';

/** Sample for detecting other programs' formats: number of lines, and characters per line. */
const FOREIGN_LINES = 20;
const MAX_LINE_CHARS = 2000;
/** Minimum share of lines with the same number of fields. It is higher for spaces, which also occur in prose. */
const EVEN_SHARE = 0.5;
const EVEN_WORDS = 0.8;
/** Minimum number of lines that count as evidence for a format. */
const FEW_LINES = 4;

/** True if bytes are not text: they have a NUL, or many control characters. */
export function isBinary(bytes: Uint8Array): boolean {
  const sample = bytes.subarray(0, 4096);
  if (sample.includes(0)) return true;
  const controls = sample.filter((byte) => byte < 32 && (byte < 9 || byte > 13) && byte !== 27);
  return controls.length * 20 > sample.length;
}

function isMarkup(bytes: Uint8Array): boolean {
  const start = Buffer.from(bytes.subarray(0, 200)).toString('latin1');
  return /^\s*<(!doctype|html|\?xml|[a-z]+[\s>])/i.test(start);
}

/** Matches the start of an SQL statement, or the opening comment of a database dump. */
const SQL =
  /^\s*(insert into |create table |drop table |pragma foreign_keys|-- (mysql|mariadb) dump|--\s+-- postgresql database dump)/i;

/** Rejects text with a few NULs, which databases write into cells. @throws ERR_DATA with the position of the first NUL */
function rejectNul(head: FileHead): void {
  const sample = head.text.subarray(0, 4096);
  if (!sample.includes(0)) return;
  const others = sample.filter((byte) => byte !== 0);
  const isText = 100 * others.length > 99 * sample.length;
  if (!isText || isBinary(others)) return;
  const line = readHeadLines(head, Infinity).find(({ text }) => text.includes('\0'));
  if (line === undefined) return;
  const [before = ''] = line.text.split('\0', 1);
  const rule = "NUL characters are not valid text; remove them, as with tr -d '\\0'";
  throw headError(head, line, Buffer.byteLength(before) + 1, rule, quoteExcerpt(line.text));
}

/** @throws ERR_DATA for a file in no supported format */
export function rejectUnknownFormat(head: FileHead): void {
  rejectNul(head);
  const formatError = (rule: string) => {
    const [first] = readHeadLines(head, 1);
    const excerpt = quoteExcerpt(first?.text.trim() ?? head.text.toString('utf8', 0, 40));
    return headError(head, first, 1, rule, excerpt);
  };
  if (isBinary(head.text)) {
    throw formatError('this is binary data of an unknown format; save it as text, such as csv');
  }
  if (isMarkup(head.text)) {
    throw formatError('this is HTML or XML; save its content as csv or as plain text');
  }
  if (SQL.test(head.text.toString('latin1', 0, 200))) {
    throw formatError('this is SQL; export the table as csv, as psql --csv and sqlite3 -csv do');
  }
}

/** Matches the text before the first | in Vowpal Wabbit's format: empty, or a label with optional weight and tag. */
const WABBIT_LABEL = /^\s*(((shared|[+-]?\d[\d.]*([:,]-?[\d.]+)*)\s+)+'?[^\s|]*)?$/;
const WABBIT_VALUE = /(^|[\s|])[\d.]*[^\s:|\d.][^\s:|]*:[+-]?\.?\d[\d.e+-]*(?=\s|$)/i;
const WABBIT_NUMBERS = /^\S*( +\d+:[+-]?\.?\d[\d.e+-]*){2,}\s*$/i;

/** Lines that a table with pipes would not have: `1 |a x y` has a blank on one side only, `1|a x:1` only values. */
const WABBIT_LINE = /^[+-]?[\d.]+( \|\w+ \S(?!.*\S\|)|\|\w*( [a-z_]\w*:-?[\d.]+)+\s*($|\|))/i;

/** True for Vowpal Wabbit's format, a label and named features in namespaces: `1 |house size:2 old |street name`. */
function isWabbit(lines: readonly string[]): boolean {
  if (lines.every((line) => WABBIT_LINE.test(line))) return true;
  const bars = lines.map((line) => line.indexOf('|'));
  if (!lines.every((line, i) => bars[i]! >= 0 && WABBIT_LABEL.test(line.slice(0, bars[i])))) {
    return false;
  }
  if (/^shared \|\S/.test(lines[0]!)) return true;
  const features = lines.map((line, i) => line.slice(bars[i]! + 1));
  const valued = features.filter((text) => WABBIT_VALUE.test(text) || WABBIT_NUMBERS.test(text));
  const spaces = new Set(features.map((text) => /^\S+(?=\s)/.exec(text)?.[0]));
  return 2 * valued.length > lines.length || (spaces.size === 1 && !spaces.has(undefined));
}

const FFM_ENTRY = /^\d+:\d+:[+-]?\.?\d[\d.e+-]*$/i;
const DURATION = /^\d+:[0-5]\d:[0-5]\d(\.\d+)?$/;

/** True for the format of libffm and xLearn, which may have commas: `1 0:3:1 1:12:0.5`. New data has no labels. */
function isFieldAware(lines: readonly string[]): boolean {
  const rows = lines
    .filter((line) => !line.startsWith('#'))
    .map((line) => {
      // The last word of a long line may be cut.
      const words = line
        .trim()
        .split(/[\s,]+/)
        .slice(0, line.length < MAX_LINE_CHARS ? undefined : -1);
      return words.slice(isNumber(words[0] ?? '') ? 1 : 0);
    });
  const entries = rows.flat();
  return (
    entries.every((word) => FFM_ENTRY.test(word)) && !entries.every((word) => DURATION.test(word))
  );
}

/** True for a label and entries with names in place of numbers: `1 price:2 age:7`, `1 user:3:1 ad:9:1`. */
const hasNamedEntries = (lines: readonly string[]) =>
  lines.every((line) => /^[+-]?[\d.]+( [a-z_]\w*(:\w+)?:-?[\d.]+){2,}\s*$/i.test(line));

const isLatex = (lines: readonly string[]) => lines.some((line) => /^\s*\\begin\{/.test(line));

/** True for lines such as `age: 47`, whose names repeat in the same order. */
function areKeyValueLines(lines: readonly string[]): boolean {
  const names = lines.map((line) => /^\s*(\p{L}[^:,;|\t]{0,40}): /u.exec(line)?.[1]);
  const size = names.indexOf(names[0], 1);
  return size > 1 && names.every((name, i) => name !== undefined && name === names[i % size]);
}

const foreignFormats = [
  [
    isWabbit,
    "Vowpal Wabbit's format",
    'write a table with a column for each feature, or libsvm, `label number:value …`, with a number for each',
  ],
  [
    isFieldAware,
    "libffm's format, `label field:index:value …`",
    `convert it to libsvm ${advice.convertFfm}`,
  ],
  [
    hasNamedEntries,
    'libsvm or libffm with named features',
    'write a table with a column for each name, or number the features',
  ],
  [isLatex, 'a LaTeX table', 'save it as csv'],
  [
    areKeyValueLines,
    'a record of several lines',
    'write a table with a column for each name, or JSON',
  ],
] as const;

/** @throws ERR_DATA for samples in the format of another program */
export function rejectForeignFormat(head: FileHead): void {
  const lines = readHeadLines(head, FOREIGN_LINES);
  const texts = lines.map(({ text }) => text.slice(0, MAX_LINE_CHARS));
  const match = texts.length > 0 && foreignFormats.find(([matches]) => matches(texts));
  if (!match) return;
  const [, what, remedy] = match;
  const rule = `this is ${what}, which is not supported; ${remedy}`;
  throw headError(head, lines[0], 1, rule, quoteExcerpt(texts[0] ?? ''));
}

/** The most common number of fields, and how many lines have it. Both are 0 if too few lines agree. */
function countEvenLines(lines: readonly string[], delimiter: string) {
  const has = (line: string) => delimiter === ' ' || line.includes(delimiter);
  const rows = lines.map((line) => (has(line) ? splitCells(line, delimiter) : [line]));
  // A single trailing semicolon does not make a table row: source code has such lines too.
  const tables = rows.filter((cells) => {
    return cells.length > (delimiter === ';' && cells.at(-1) === '' ? 2 : 1);
  });
  const { cells: fields, share } = findCommonWidth(tables);
  const count = Math.round(share * tables.length);
  // The header may be one cell short, because a column of row names has no name.
  const names = count > 1 && rows[0]?.length === fields - 1 ? 1 : 0;
  const minLines = (delimiter === ' ' ? EVEN_WORDS : EVEN_SHARE) * (lines.length - names);
  return count >= minLines ? { fields, lines: count } : { fields: 0, lines: 0 };
}

/** Returns the evidence that a file is a table. @throws ERR_DATA if there is no evidence */
export function detectTable(head: FileHead, task: ProbeTask): DetectedFormat {
  const { lines, delimiter } = selectTableLines(readTableLines(head), task);
  const texts = lines.map(({ text }) => text);
  const { header } = task;
  const csv = (evidence: string) => ({ format: 'csv', evidence }) as const;
  if (delimiter === undefined && isOneColumn(texts, task)) {
    const isNumbers = texts.slice(1).every((text) => isNumber(text.trim()));
    return csv(isNumbers ? 'its lines are numbers' : 'each of its lines is one cell');
  }
  const best = (delimiter === undefined ? DELIMITERS : [delimiter])
    .map((separator) => countEvenLines(texts, separator))
    .reduce((a, b) => (b.lines > a.lines ? b : a));
  if (best.lines > 0) {
    return csv(`${best.lines} of its first ${texts.length} lines have ${best.fields} fields`);
  }
  if (texts.slice(1).every((text) => isNumber(text.trim()))) return csv('its lines are numbers');
  if (delimiter !== undefined || header !== undefined)
    return csv('its delimiter or header was specified');
  if (texts.length < FEW_LINES) return csv('no other format matches');
  const rule =
    'unknown format: its lines have neither index:value pairs nor a constant number of fields';
  const remedy = msg`set it with --format, and the CSV delimiter with --delimiter`;
  throw headError(head, lines[0], 1, msg`${rule}; ${remedy}`, quoteExcerpt(lines[0]?.text ?? ''));
}
