// Descriptions of the errors that parse kernels find.
import { SystemError } from '../../base/errors.ts';
import { markCell, msg, type Message } from '../../base/message.ts';
import { limits } from '../../base/limits.ts';
import * as kernelCodes from '../../engine/memory/bindings/parse/codes.ts';

export const parseErrorCode = {
  ...kernelCodes,
  // Found by TypeScript.
  LONG_LINE: 100,
  LONG_ROW: 101,
  STOPPED: 102,
  OTHER: 103,
  REORDERED_HEADER: 104,
} as const;

/** A parse error as data, without its message. `line` is relative to the first line of the task's text. */
export type Violation = {
  readonly code: number;
  readonly line: number;
  /** 1-based, in bytes. */
  readonly column: number;
  readonly found: string;
  /** Number of the offending field. Some codes store another number for their message here, such as an index. */
  readonly field: number;
};

/** Details of the file that the descriptions use. */
export type ErrorContext = {
  readonly format: string;
  readonly fields?: number;
  readonly names?: readonly string[];
  /** Matrix Market: rows, columns and entries that the file declares. */
  readonly rows?: number;
  readonly columns?: number;
  readonly entries?: number;
  /** Size of the vocabulary, for files of word counts. */
  readonly words?: number;
  /** Documents: set if a date is rejected because the column mixes date formats. Names those formats. */
  readonly dates?: string | undefined;
};

/** Name of a line's field in messages: "age", or 3 (counted from 0). */
export function formatFieldName({ names }: Pick<ErrorContext, 'names'>, field: number): string {
  const name = names?.[field] ?? '';
  return name === '' ? `${field} (counted from 0)` : quoteExcerpt(name);
}

function describeBadNumber(found: string): string {
  if (/^["+-]*(nan|inf)/i.test(found))
    return 'a value must be finite; remove or replace the sample';
  if (/^(""|\?|na|n\/a|null|none)$/i.test(found)) {
    return 'a value is missing; fill it in or remove the row';
  }
  return 'a value must be a decimal number';
}

export const tooManyClassesRule = msg`at most ${limits.classesMax} classes are supported; for regression, train lasso, or boosting with --task regression`;

export const reorderedHeaderRule = msg`a repeated header must have the columns in the same order: pass the parts as separate files, which are matched by name, or read the line as a row with --no-tidy`;

function describeBadLabel(found: string): string {
  if (!found.includes(',')) return 'a label must be a number, followed by a space';
  const remedy = 'train one model per label, on files whose label is 1 where a line has it, else 0';
  return `a line must have one label, without a comma; for multi-label data, ${remedy}`;
}

const countRule = `a count must be a positive integer, at most ${limits.countMax}`;

function describeBadCount(found: string): string {
  const isShare = /^\+?(?:\d*\.)?\d+(e[+-]?\d+)?$/i.test(found) && !Number.isInteger(Number(found));
  if (!isShare) return countRule;
  return `${countRule}; weights such as tf-idf are not counts: save the raw counts instead`;
}

const idWords = ['a user id', 'an item id', 'a rating'];

function describeIdRange(field: number, { format, rows, columns }: ErrorContext): string {
  const names = format === 'bow' ? ['document', 'word'] : ['row', 'column'];
  const last = field === 0 ? rows : columns;
  return `the ${names[field]} must be between 1 and the ${last} declared in the size line`;
}

function describeBadField(found: string, field: number, context: ErrorContext): string {
  const what = describeBadNumber(found);
  if (context.format !== 'csv') return what;
  const isText = what.endsWith('number');
  const remedy = isText ? '; features must be numeric: encode the text or drop the column' : '';
  return `column ${formatFieldName(context, field)}: ${what}${remedy}`;
}

const formatFieldCount = (count = 0) => `${count} field${count === 1 ? '' : 's'}`;

function describeBadDate(context: ErrorContext, field: number): string {
  const { dates } = context;
  const defaultRule = 'a date must be a year, YYYY-MM-DD, 4 Mar 2001 or another common format';
  const rule =
    dates === undefined
      ? defaultRule
      : `a date must have the same format as the rest of the column, ${dates}`;
  return `column ${formatFieldName(context, field)}: ${rule}; leave the field empty for a missing date`;
}

type Describer = (violation: Violation, context: ErrorContext) => Message;

const isMatrix = ({ format }: ErrorContext) => format === 'mtx' || format === 'bow';

function describeEmptyField({ field }: Violation, context: ErrorContext): string {
  if (isMatrix(context)) return 'an entry is missing a number';
  if (context.format === 'ratings') {
    return `user item rating expected; ${idWords[field]} is missing`;
  }
  return `column ${formatFieldName(context, field)}: the value is missing; fill it in or remove the row`;
}

const describers: Readonly<Record<number, Describer>> = {
  [parseErrorCode.BAD_LABEL]: ({ found }) => describeBadLabel(found),
  [parseErrorCode.LONG_LABEL]: () => `a label has at most ${limits.labelBytesMax} bytes`,
  [parseErrorCode.MANY_LABELS]: () => tooManyClassesRule,
  [parseErrorCode.BAD_INDEX]: () => 'index:value expected, the index a non-negative integer',
  [parseErrorCode.NO_COLON]: () => 'index:value expected, the colon is missing',
  [parseErrorCode.BAD_NUMBER]: ({ found, field }, context) =>
    describeBadField(found, field, context),
  [parseErrorCode.LARGE_NUMBER]: () => 'a value must fit a 32-bit float (below 3.4e38)',
  [parseErrorCode.DUPLICATE_INDEX]: ({ field }) =>
    `index ${field} occurs twice in the line; sum the values or remove one`,
  [parseErrorCode.LOW_INDEX]: () => 'indices start at 1, as in the training data',
  [parseErrorCode.HIGH_INDEX]: () => `an index is at most ${limits.columnsMax}`,
  [parseErrorCode.NO_LABEL]: () => 'a line must start with its label, except for prediction',
  [parseErrorCode.BAD_ID]: ({ field }, context) =>
    isMatrix(context)
      ? 'row and column must be integers, separated by spaces'
      : `${idWords[field]} must be a non-negative integer, separated by a tab, comma, space or ::`,
  [parseErrorCode.LARGE_ID]: () => 'an id must be below 2147483647',
  [parseErrorCode.ID_RANGE]: ({ field }, context) => describeIdRange(field, context),
  [parseErrorCode.EMPTY_FIELD]: describeEmptyField,
  [parseErrorCode.FEW_FIELDS]: ({ field }, { fields }) =>
    `${formatFieldCount(fields)} expected as in the first row, there are ${field}`,
  [parseErrorCode.MANY_FIELDS]: (_, context) =>
    isMatrix(context)
      ? 'nothing may follow the entry on its line'
      : `${formatFieldCount(context.fields)} expected as in the first row, there are more`,
  [parseErrorCode.OPEN_QUOTE]: () => 'a quoted field must be closed on its line',
  [parseErrorCode.AFTER_QUOTE]: () => 'a delimiter or the line end must follow a closing quote',
  [parseErrorCode.MANY_ENTRIES]: (_, { entries }) =>
    `the size line declares ${entries} entries, but there are more`,
  [parseErrorCode.BAD_COUNT]: ({ found, field }, context) =>
    context.format === 'csv'
      ? `column ${formatFieldName(context, field)}: ${describeBadCount(found)}`
      : describeBadCount(found),
  [parseErrorCode.BAD_TERMS]: ({ field }) =>
    `a line is \`M word:count …\` with M pairs; the pairs here are ${field}`,
  [parseErrorCode.HIGH_WORD]: ({ field }, { words }) =>
    `a word is at most ${field}: the vocabulary has ${words} words`,
  [parseErrorCode.BAD_DATE]: ({ field }, context) => describeBadDate(context, field),
  [parseErrorCode.ROW_ORDER]: ({ field }) =>
    `document numbers must ascend when the data is kept on disk; the previous one is ${field}: ` +
    'sort the lines by document, or read them into memory, where any order works',
  [parseErrorCode.AMBIGUOUS_NUMBER]: () =>
    'the comma could be a decimal or a thousands separator; write 1250 or 1.250',
  [parseErrorCode.REORDERED_HEADER]: () => reorderedHeaderRule,
  [parseErrorCode.OTHER]: () => 'the file changed while it was being read',
  [parseErrorCode.LONG_LINE]: () => `a line can have at most ${limits.lineBytesMax} bytes`,
  [parseErrorCode.LONG_ROW]: () =>
    msg`the texts of a row can have at most ${limits.lineBytesMax} bytes: shorten them, or leave a column out with --drop`,
};

/** The violated rule and advice. */
export function describeViolation(violation: Violation, context: ErrorContext): Message {
  return describers[violation.code]?.(violation, context) ?? 'unreadable';
}

/** Truncates, escapes and quotes a text for a message. */
export function quoteExcerpt(text: string): string {
  const short = text.length > 40 ? `${text.slice(0, 40)}…` : text;
  return JSON.stringify(short);
}

/** The error `file:line:column: rule; found "text"`. A `found` in quotes is from the file. */
export function positionedError(
  path: string,
  line: number,
  column: number,
  rule: Message,
  found: Message,
) {
  const shown = typeof found === 'string' && found.startsWith('"') ? markCell(found) : found;
  return new SystemError('ERR_DATA', msg`${path}:${line}:${column}: ${rule}; found ${shown}`);
}
