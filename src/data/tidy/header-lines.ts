// Finds the further lines of a header.
//
//   2019,,2020,        groups, which tell equal names below them apart
//   q1,q2,q1,q2        names
//   kg,kg,kg,kg        units
//   1.5,2,2.5,3        rows
import { markCell, msg } from '../../base/message.ts';
import { countOccurrences, findIndices, formatTruncatedList } from '../../base/lists.ts';
import {
  isAmount,
  isDateOrTime,
  isFilled,
  isText,
  selectColumn,
  selectFilledCells,
  type CellRows,
} from '../probe/cells.ts';
import { countDistinct, isYear } from '../probe/header.ts';
import type { SplitLine } from '../probe/table-lines.ts';
import { formatTidyNote } from './findings.ts';

/**
 * Counts the texts of `row` that sit above numeric columns. Returns 0 if it has a number above one of these, or more
 * empty cells than texts. `isName` decides what counts as a text.
 */
function countTextsAboveNumbers(
  row: readonly string[],
  laterRows: CellRows,
  isName = isText,
): number {
  if (laterRows.length < 2) return 0;
  let numeric = 0;
  let texts = 0;
  for (const [column, cell] of row.entries()) {
    const below = selectColumn(laterRows, column);
    if (below.some(isText) || !below.some(isAmount)) continue;
    numeric++;
    if (isName(cell) && !below.includes(cell)) texts++;
    else if (isFilled(cell)) return 0;
  }
  return 2 * texts >= numeric ? texts : 0;
}

/** Matches the usual units and column types, and anything in brackets or with the sign of a unit. */
const UNIT =
  /[%°$€£¥µ²³/]|^[([<].*[)\]>]$|^([kcmnu]?[gmlsvwaj]|[kmg]?(wh|hz|b)|[hk]?pa|[hdtck]|min|sec|lbs?|ft|in|oz|mph|rpm|bpm|ppm|mmhg|kcal|deg ?\w|eur|usd|gbp|chf|pcs|(year|month|day|hour|minute|second|piece|unit|meter|degree)s|percent|count|int(eger|\d*)|float\d*|double|numeric|number)$/i;

/** True if a row has units or descriptions: texts where all later rows have numbers. */
function areUnits(row: readonly string[], laterRows: CellRows): boolean {
  const count = countTextsAboveNumbers(row, laterRows);
  if (count === 0) return false;
  if (count === row.filter(isFilled).length) return true;
  // A row with other cells, too, may be data: `Bob,absent,absent`.
  const columns = row.map((_, at) => selectColumn(laterRows, at));
  const isValue = (cell: string, at: number) =>
    isFilled(cell) && (!isText(cell) || isDateOrTime(cell) || columns[at]!.includes(cell));
  if (count < 2 || row.some(isValue)) return false;
  const texts = row.filter((cell, at) => isFilled(cell) && !columns[at]!.some(isText));
  const areDescriptions =
    new Set(texts).size === texts.length && texts.some((text) => /\s\S+\s|\?$/.test(text));
  const hasMisfit = row.some(
    (cell, at) => isFilled(cell) && !columns[at]!.some(isAmount) && excludesNewText(columns[at]!),
  );
  return areDescriptions || hasMisfit || texts.some((text) => UNIT.test(text));
}

/** The second and third header line of Orange files: column types and roles. */
const KIND = /^(c|d|s|t|continuous|discrete|string|time)?$/;
const ROLE = /^(class|meta|i|ignore|w|weight)?$/;
/** The third line of a Qualtrics export holds question ids. */
const QUESTION_ID = /^(\{"ImportId":.*)?$/s;

/** A line of dashes between header and rows, as database clients print. */
const RULE = /^[\s|+:=]*---[-\s|+:=]*$/;
const isRule = (row: readonly string[]): boolean =>
  RULE.test(row.join('|')) && (row.length === 1 || row.filter((cell) => cell !== '').length > 1);

/** Number of metadata lines after the header: units, questions or column types. */
function countMetadataLines([first = [], second = [], ...others]: CellRows): number {
  const all = (row: readonly string[], form: RegExp) =>
    countDistinct(row) > 0 && row.every((cell) => form.test(cell));
  if (all(second, QUESTION_ID) || (all(first, KIND) && all(second, ROLE))) return 2;
  if (isRule(first)) return 1;
  if (areUnits(first, [second, ...others])) return 1;
  return areUnits(first, others) && areUnits(second, others) ? 2 : 0;
}

/** `below`: the lines below the header. Undefined if the first of them is a row. */
export function findMetadataLines(below: readonly SplitLine[]) {
  const count = countMetadataLines(below.map(({ cells }) => cells));
  if (count === 0) return undefined;
  const { line, cells } = below[0]!;
  const what =
    count === 1
      ? `line ${line.number}, which ${isRule(cells) ? 'is a rule' : 'has units'}`
      : `lines ${line.number} and ${below[1]!.line.number}, which describe the columns`;
  return {
    count,
    note: formatTidyNote(msg`skipped ${what} (${markCell(formatTruncatedList(cells, 8))})`),
  };
}

/** A column has a closed set of categories if it has this many cells, of which at most this share occurs only once. */
const [MIN_CATEGORY_CELLS, MAX_SINGLETON_SHARE] = [8, 0.05];

/** True if a new text would be out of place in a column: it has numbers, dates, or a closed set of categories. */
function excludesNewText(cells: readonly string[]): boolean {
  if (cells.length > 1 && cells.every((cell) => !isText(cell) || isDateOrTime(cell))) return true;
  const singletons = [...countOccurrences(cells).values()].filter((count) => count === 1).length;
  return cells.length >= MIN_CATEGORY_CELLS && singletons <= MAX_SINGLETON_SHARE * cells.length;
}

/** True if `groups` has names that span several columns, and `names` cannot be the first row of `body`. */
function areNamesUnderGroups(groups: readonly string[], names: readonly string[], body: CellRows) {
  const first = groups.findIndex((cell) => cell !== '');
  const spanned = findIndices(
    groups,
    (cell, at) => at > first && (cell === '' || cell === groups[at - 1]) && names[at] !== '',
  ).length;
  if (spanned === 0) return false;
  let misfits = 0;
  for (const [column, name] of names.entries()) {
    if (name === '') continue;
    const below = selectFilledCells(body, column);
    if (!isText(name) || isDateOrTime(name) || below.includes(name)) return false;
    if (excludesNewText(below)) misfits++;
  }
  // One unnamed column and one odd cell can both occur in a plain table.
  return misfits > 0 && misfits + spanned > 2;
}

/** Joins a header of two or three lines; undefined if the second line holds units or data. */
export function joinHeaderLines([groups = [], names = [], ...below]: CellRows) {
  if (groups.length !== names.length) return undefined;
  const [unit = [], ...laterRows] = below;
  const hasUnits = countTextsAboveNumbers(unit, laterRows) > 1 || areUnits(unit, laterRows);
  const body = hasUnits ? laterRows : below;
  const aboveNumbers = countTextsAboveNumbers(names, body, (cell) => isText(cell) || isYear(cell));
  if (aboveNumbers < 2 && !areNamesUnderGroups(groups, names, body)) return undefined;
  const isValue = (cell: string, at: number) =>
    isText(cell) && body.some((row) => row[at] === cell);
  if (names.some(isValue) || groups.some((cell) => isAmount(cell) && /[.,]/.test(cell)))
    return undefined;
  let group = '';
  // Merged cells have their text only in the first cell, so fill to the right.
  const filledGroups = groups.map((cell) => (group = cell === '' ? group : cell));
  const isWhole = !groups.includes('');
  const joined = names.map((name, column) => {
    if (name === '') return groups[column] ?? '';
    const isUnique = names.indexOf(name) === names.lastIndexOf(name);
    return isUnique && !isWhole ? name : `${filledGroups[column]} ${name}`.trim();
  });
  // A third line tells the columns apart: 2022 Q1 sold, 2022 Q1 cost.
  const whole = joined.map((name, column) => `${name} ${unit[column] ?? ''}`.trim());
  const isThird =
    hasUnits &&
    countDistinct(joined) < joined.length &&
    countDistinct(whole) > countDistinct(joined);
  const header = isThird ? { names: whole, lines: 3 } : { names: joined, lines: 2 };
  if (countDistinct(header.names) <= countDistinct(groups)) return undefined;
  const list = formatTruncatedList(header.names, 4);
  const note = `the header spans ${isThird ? 'three' : 'two'} lines; the column names are ${list}`;
  return { names: header.names, skip: header.lines, note: formatTidyNote(note) };
}
