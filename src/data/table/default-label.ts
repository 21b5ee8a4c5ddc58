// Chooses the label of a table if no option names one. It is the last column, unless that cannot be a target:
//
//     tenure  churn  customer_id      churn, since the last column names the rows
//     rooms   price  notes            price, since the last column has free text
import { minBy } from '../../base/lists.ts';
import { areEqualButForRounding } from '../../base/rounding-noise.ts';
import { estimateDistinctNumbers, plainRange, type ColumnStats } from './column-stats.ts';
import { DEFAULT_MAX_CATEGORIES, inferColumnType } from './infer-column.ts';
import {
  rankTargetName,
  hasTargetWord,
  isPersonName,
  isCoordinateName,
  isPlainName,
  isRemarkName,
  isTimeName,
  isYearName,
  isRowIdName,
  formatColumnArgument,
  formatColumnName,
  isTargetName,
} from './names.ts';
import { hasIntegers, countPresent } from './numbers.ts';
import { isProse } from './reasons.ts';
import type { TableOptions, LoadedSamples, SamplesOptions } from '../load/sample-options.ts';
import type { CsvShape, Probe } from '../probe/shapes.ts';
import type { LabelChoice } from '../../engine/dataset/dataset.ts';
import { findColumn, listNamedColumns } from './find-columns.ts';
import type { TableLocale, ColumnType } from './column-type.ts';
import { msg, type Message } from '../../base/message.ts';

export type DefaultLabel = {
  readonly column: ColumnStats | undefined;
  /** Set if the chosen column is not the last. */
  readonly doubt?: Message;
  /** Set if another column is as likely to have the classes. Training then needs --label. */
  readonly ambiguity?: Message | undefined;
};

const reasons = {
  index: 'is a row index',
  identifier: 'is a row ID',
  text: 'has free text',
  part: 'marks the dataset split',
  empty: 'is empty',
  constant: 'is constant',
  asked: 'is dropped',
} as const;

/**
 * True if all filled cells of a column are the same. Exception: in a column named like a target, one value plus gaps
 * may mean yes and no.
 */
export function isConstant(column: ColumnStats): boolean {
  const { missing, rows, numbers, texts, many, heading } = column;
  const { least, largest } = plainRange(column);
  if (many || rows < 2 || (missing > 0 && hasTargetWord(heading))) return false;
  if (numbers === countPresent(column)) return areEqualButForRounding(least, largest);
  return numbers === 0 && texts.size === 1;
}

function areYears(column: ColumnStats): boolean {
  const { least, largest } = plainRange(column);
  return column.numbers === countPresent(column) && least >= 1500 && largest < 2200;
}

const hasYears = (column: ColumnStats) =>
  areYears(column) && hasIntegers(column) && isYearName(column.heading);

/** True for fractional years, such as 2007.667, in a column with a name like "date". */
const hasYearFractions = (column: ColumnStats) =>
  areYears(column) && !hasIntegers(column) && isTimeName(column.heading);

/** True for a column of person ids, such as 17 or S17, with several rows per person. */
function hasPersonIds({ heading, numbers, texts, many }: ColumnStats, all: number): boolean {
  const areCodes = !many && texts.size > 0 && [...texts.keys()].every((text) => /\d/.test(text));
  return isPersonName(heading) && (numbers === all || areCodes);
}

type LabelContext = {
  readonly locale: TableLocale;
  readonly table: TableOptions;
  readonly named: boolean;
  /** Maps a column index to the option that gives that column another role. */
  readonly roles: ReadonlyMap<number, string>;
};

const inferType = (column: ColumnStats, { locale, table }: LabelContext): ColumnType =>
  inferColumnType(column, locale, { ...table, named: true }).type;

/** Why a column cannot be the label; undefined if it can. */
function explainUnusable(column: ColumnStats, table: LabelContext): Message | undefined {
  const role = table.roles.get(column.at);
  if (role !== undefined) return msg`is used by --${role}`;
  if (isConstant(column)) return reasons.constant;
  const inferred = inferType(column, table);
  if (inferred.kind === 'date') return 'has dates';
  if (hasYearFractions(column)) return 'has times';
  if (inferred.kind === 'category' && hasPersonIds(column, countPresent(column)))
    return 'has personal names';
  const { heading, many, numbers } = column;
  const isRemark = numbers === 0 && isRemarkName(heading);
  if (inferred.kind !== 'out') return isRemark ? 'has remarks' : undefined;
  // With `many`, only some distinct texts are listed. The column may still hold classes, just very many.
  const mayRepeat =
    many && countPresent(column) > 2 * DEFAULT_MAX_CATEGORIES && isPlainName(heading);
  const isAnswer = hasTargetWord(heading) && !isRowIdName(heading);
  const isCandidate = inferred.why !== 'text' && (mayRepeat || isAnswer);
  return isCandidate ? undefined : reasons[inferred.why];
}

/** Returns a reason to reject the last column as the label, but only if another column has a name like "price". */
function explainUnlikely(last: ColumnStats, others: readonly ColumnStats[]): string | undefined {
  if (!others.some(({ heading }) => hasTargetWord(heading))) return undefined;
  if (hasYears(last)) return 'has years';
  const isCoordinate = isCoordinateName(last.heading) && last.numbers === countPresent(last);
  return isCoordinate ? 'has coordinates' : undefined;
}

/** True if both columns have fractions, or both have about as many different integers, and more than two. */
function areAlike(a: ColumnStats, b: ColumnStats): boolean {
  if (hasIntegers(a) !== hasIntegers(b)) return false;
  const [m, n] = [estimateDistinctNumbers(a), estimateDistinctNumbers(b)];
  return !hasIntegers(a) || (Math.min(m, n) > 2.5 && m <= 2 * n && n <= 2 * m);
}

/** With a header, the last column must be like so many before it. */
const ALIKE_COLUMNS = 3;

/** Describes a table whose last column is one of a run of measurements, while a single column has names: T,2,8,3,5. */
function describeAmbiguity(
  columns: readonly ColumnStats[],
  table: LabelContext,
): Message | undefined {
  const [last, run] = [columns.at(-1)!, table.named ? ALIKE_COLUMNS : 1];
  const hasNumbers = (column: ColumnStats) => 2 * column.numbers > countPresent(column);
  const [names, ...more] = columns.filter((column) => !hasNumbers(column));
  if (names === undefined || more.length > 0 || columns.indexOf(names) >= columns.length - 1 - run)
    return undefined;
  if (!columns.slice(-1 - run, -1).every((column) => areAlike(column, last))) return undefined;
  if (table.named && (hasTargetWord(last.heading) || !hasIntegers(last) || names !== columns[0]))
    return undefined;
  if (!/^(category|truth)$/.test(inferType(names, table).kind)) return undefined;
  const rule = `the target may be ${formatColumnName(names)}, the only one without numbers, or the last column`;
  return msg`${rule}: add --label ${formatColumnArgument(names)} or --label ${formatColumnArgument(last)}`;
}

export function chooseDefaultLabel(
  columns: readonly ColumnStats[],
  table: LabelContext,
): DefaultLabel {
  const filled = columns.filter(({ rows, missing }) => missing < rows);
  const last = filled.at(-1) ?? columns.at(-1);
  if (last === undefined) return { column: last };
  const possible = filled.filter((column) => explainUnusable(column, table) === undefined);
  const best = minBy(possible, ({ heading }) => rankTargetName(heading));
  const isText = isProse(last, inferType(last, table));
  const reason = table.named
    ? (explainUnusable(last, table) ?? explainUnlikely(last, possible))
    : isText
      ? reasons.text
      : undefined;
  if (reason === undefined)
    return {
      column: last,
      ambiguity: possible.at(-1) === last ? describeAmbiguity(possible, table) : undefined,
    };
  const column = possible.findLast(({ heading }) => rankTargetName(heading) === best);
  const others = filled.filter((other) => other !== column && !table.roles.has(other.at));
  const hasFeature = others.some((other) => {
    const inferred = inferType(other, table);
    return inferred.kind !== 'out' || isProse(other, inferred);
  });
  if (column === undefined || !hasFeature) return { column: last };
  const remedy = msg`override with --label ${formatColumnArgument(last)}`;
  const [lastName, chosenName] = [last, column].map(({ name, at }) =>
    name === '' ? `${at}` : `"${name}"`,
  );
  const warning = msg`the last column, ${lastName}, ${reason}, so the target is ${chosenName}; ${remedy}`;
  return { column, doubt: warning };
}

/** Warns if the last column was taken as the label although another column has a typical label name. */
export function warnOfGuessedLabel(
  { path, shape }: Probe,
  label: Pick<LabelChoice, 'name' | 'isGuessed' | 'notLast'> | undefined,
): Message[] {
  const { names, hasHeader } = shape as CsvShape;
  if (label?.isGuessed !== true || label.notLast === true || !hasHeader) return [];
  const typicalNames = names.filter(isTargetName);
  const [typical] = typicalNames;
  if (typical === undefined || typicalNames.includes(label.name)) return [];
  return [
    msg`${path}: predicting the last column, "${label.name}"; to predict "${typical}" instead, add --label ${typical}`,
  ];
}

function isLastColumn({ schema }: LoadedSamples, at: number): boolean {
  const columns = schema === undefined ? [] : [...schema.features, ...schema.leftOut];
  return columns.every((column) => column.at < at || ('why' in column && column.why === 'empty'));
}

export function describeLabelChoice(
  { shape }: Probe,
  samples: LoadedSamples,
  { label = 'last', like, extend }: SamplesOptions,
): LabelChoice | undefined {
  const { schema, labels } = samples;
  if (labels === 'none') return undefined;
  if (like !== undefined) {
    const saved = extend === true ? like.schema?.label : undefined;
    return saved ? { name: saved.name, at: saved.at, isGuessed: false, labels } : undefined;
  }
  const table = shape as CsvShape;
  const isGuessed = label === 'last';
  // Very wide tables have no schema.
  const last = isGuessed ? table.fields - 1 : findColumn(listNamedColumns(table), label, 'label');
  const at = schema?.label?.at ?? last;
  const notLast = isGuessed && !isLastColumn(samples, at);
  const isTime = labels === 'number' && schema?.label?.form?.times !== undefined;
  const choice = { name: table.names[at] ?? '', at, isGuessed, ...(notLast && { notLast }) };
  return { ...choice, labels, ...(isTime && { unit: 'hours' as const }) };
}
