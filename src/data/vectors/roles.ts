// Decides which columns of a table are its vectors, which one is the text of a row, and which describe the rows.
import { SystemError } from '../../base/errors.ts';
import { groupBy } from '../../base/lists.ts';
import { msg } from '../../base/message.ts';
import { toVectorName } from '../cells/lists.ts';
import { estimateDistinctNumbers, type ColumnStats } from '../table/column-stats.ts';
import type { ColumnType } from '../table/column-type.ts';
import { isConstant } from '../table/default-label.ts';
import { findColumn, findColumns } from '../table/find-columns.ts';
import { classifyHighCardinality } from '../table/infer-column.ts';
import { formatColumnName, isIdName, isTargetName } from '../table/names.ts';
import { hasUnevenLists } from './lengths.ts';
import { findColumnName, matchColumns } from '../../base/column-names.ts';

/** Columns by name, or by position from 0. A role that is absent is chosen by a rule. */
export type RoleOptions = {
  readonly vector?: readonly string[] | undefined;
  readonly text?: string | undefined;
  readonly id?: string | undefined;
  readonly colorBy?: readonly string[] | undefined;
  /** No rule chooses these. */
  readonly drop?: readonly string[] | undefined;
};

export type TypedColumn = ColumnStats & { readonly type: ColumnType };

type Roles = {
  readonly vector: readonly TypedColumn[];
  readonly text: TypedColumn | undefined;
  readonly id: TypedColumn | undefined;
  readonly colors: readonly TypedColumn[];
};

/** Columns that a rule offers as colours, at most. */
const COLORS_MAX = 20;

const hasNumbers = ({ type, numbers, others }: TypedColumn) =>
  type.kind === 'number' || (numbers > 0 && others === 0);

/** Columns whose names differ only in a final number, by the rest of the name: `embedding.` or `dim`. */
function listSeries(columns: readonly TypedColumn[]): ReadonlyMap<string, readonly TypedColumn[]> {
  const numbered = columns.filter((column) => /\d$/.test(column.name) && hasNumbers(column));
  const series = groupBy(numbered, ({ name }) => name.replace(/(?<!\d)\d+$/, ''));
  return new Map([...series].filter(([, members]) => members.length > 1));
}

const isListItem = ({ name }: TypedColumn) => toVectorName(name) !== name;

/** The last word of a name for classes or groups of rows, which may be followed by `id`: class_id, trueLabel. */
const CODE_NAME =
  /(label|class|target|cluster|category|group|topic|fold|split)[ _-]?(id|idx|index|code|no)?$/i;
/** Integer columns with at most this many values may be codes. */
const CODES_MAX = 256;

/** True for a column that says what a row is, and measures nothing. Beside an `x`, a `y` is a coordinate. */
function isLabel(column: TypedColumn, columns: readonly TypedColumn[]): boolean {
  const { name, fractions } = column;
  const isY = name.toLowerCase() === 'y';
  if (isY && columns.some((other) => other.name.toLowerCase() === 'x')) return false;
  if (isTargetName(name) && !isY) return true;
  const areCodes = fractions === 0 && estimateDistinctNumbers(column) <= CODES_MAX;
  return areCodes && (isY || CODE_NAME.test(name));
}

/** The longest list; else the longest series, if it has most of the numeric columns; else all of these but the labels. */
function chooseVector(candidates: readonly TypedColumn[]): readonly TypedColumn[] {
  const columns = candidates.filter((column) => !isId(column));
  const series = [...listSeries(columns).values()].sort((a, b) => b.length - a.length);
  const numeric = columns.filter(
    (column) => column.type.kind === 'number' && !isLabel(column, columns),
  );
  const [longest = []] = series;
  if (2 * longest.length > numeric.length) return longest;
  return series.find((members) => members.every(isListItem)) ?? numeric;
}

/** @throws ERR_CONFIG for an unknown column, and for one without numbers */
function findVector(columns: readonly TypedColumn[], names: readonly string[], path: string) {
  const series = listSeries(columns);
  const expand = (text: string) =>
    matchColumns(columns, text).length > 0
      ? [text]
      : (series.get(findColumnName([...series.keys()], text) ?? text)?.map(({ name }) => name) ?? [
          text,
        ]);
  const vector = [...findColumns(columns, names.flatMap(expand), 'vector')]
    .sort((a, b) => a - b)
    .map((at) => columns[at]!);
  const other = vector.find((column) => !hasNumbers(column));
  if (other === undefined) return vector;
  const rule = msg`${path}: --vector must name a list of numbers, or numeric columns`;
  throw new SystemError('ERR_CONFIG', msg`${rule}, got ${formatColumnName(other)}`);
}

/** A row index, or distinct values under the name of an ID, even if training reads them as amounts: r1, r2, … */
function isId(column: TypedColumn): boolean {
  const { type, heading, others, texts } = column;
  if (type.kind === 'out' && type.why === 'index') return true;
  if (!isIdName(heading)) return false;
  if (type.kind === 'out' && type.why === 'identifier') return true;
  const why = others > 0 ? classifyHighCardinality(column) : undefined;
  // A UUID is as long as a text, but a `subject` of several words is one.
  return why === 'identifier' || (why === 'text' && ![...texts.keys()].some((id) => /\s/.test(id)));
}

const isColorable = ({ type }: TypedColumn) => /^(category|truth|number|date)$/.test(type.kind);

/** The column `text`; else the longest strings that are no categories. */
const chooseText = (columns: readonly TypedColumn[]) =>
  columns.find(({ name }) => name.toLowerCase() === 'text') ??
  columns
    .filter((column) => column.others > 0 && !isColorable(column))
    .sort((a, b) => b.textBytes - a.textBytes)[0];

/** The column of integer lists that would be the vectors, if these had one length. */
export function findUnevenVector(columns: readonly TypedColumn[], { vector }: RoleOptions) {
  const uneven = columns.filter(hasUnevenLists);
  if (vector) return uneven.find(({ name }) => vector.includes(name));
  return chooseVector(columns).length < 2 ? uneven[0] : undefined;
}

/** @throws ERR_CONFIG for options that do not fit the table, ERR_DATA if it has no vectors */
export function assignRoles(
  columns: readonly TypedColumn[],
  options: RoleOptions,
  path: string,
): Roles {
  const findOne = (text: string | undefined, option: string) =>
    text === undefined ? undefined : columns[findColumn(columns, text, option)]!;
  const findAll = (names: readonly string[] | undefined, option: string) =>
    names && [...findColumns(columns, names, option)].map((at) => columns[at]!);
  const given = {
    text: findOne(options.text, 'text'),
    id: findOne(options.id, 'id'),
    colors: findAll(options.colorBy, 'color-by'),
  };
  const dropped = new Set(findAll(options.drop, 'drop'));
  const taken = new Set([...dropped, given.text, given.id, ...(given.colors ?? [])]);
  // An item of a list may be a colour, and remains a part of its vector.
  const candidates = columns.filter(
    (column) => !taken.has(column) || (isListItem(column) && !dropped.has(column)),
  );
  const vector = options.vector
    ? findVector(columns, options.vector, path)
    : chooseVector(candidates);
  if (vector.length < 2) {
    const rule = `${path} must have vectors: a list of numbers, or several numeric columns`;
    const found = vector.length === 0 ? 'none' : `only ${formatColumnName(vector[0]!)}`;
    const remedy = 'perpetuum inspect shows how its columns are read';
    throw new SystemError('ERR_DATA', `${rule}; found ${found}\n${remedy}`);
  }
  const lists = [...listSeries(columns).values()].flat().filter(isListItem);
  for (const column of [...vector, ...lists]) taken.add(column);
  const rest = columns.filter((column) => !taken.has(column));
  const id = given.id ?? rest.find(isId);
  const text = given.text ?? chooseText(rest.filter((column) => column !== id));
  const colorable = rest.filter(
    (column) => column !== text && !isId(column) && isColorable(column) && !isConstant(column),
  );
  return { vector, text, id, colors: given.colors ?? colorable.slice(0, COLORS_MAX) };
}
