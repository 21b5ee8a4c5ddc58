// Chooses the label of a table if no option names one. It is the last column, unless that cannot be a target:
//
//     tenure  churn  customer_id      churn, since the last column names the rows
//     rooms   price  notes            price, since the last column has free text
import { plainRange, type ColumnFacts } from './facts.ts';
import { CATEGORIES, judgeColumn } from './judge.ts';
import {
  answerRank,
  hasAnswerWord,
  isPersonName,
  isPlaceName,
  isPlainName,
  isRemarkName,
  isTimeName,
  isYearName,
  namesRows,
  reference,
  isAnswerName,
} from './names.ts';
import { hasIntegers, present } from './numbers.ts';
import { isProse } from './reasons.ts';
import type { TableOptions, LoadedSamples, SamplesOptions } from '../load/sample-options.ts';
import type { CsvShape, Probe } from '../probe/shapes.ts';
import type { LabelChoice } from '../../engine/dataset/dataset.ts';
import { findColumn, namedColumns } from './find-columns.ts';
import type { Habits, Judgement } from './judgement.ts';

export type DefaultLabel = {
  readonly column: ColumnFacts | undefined;
  /** Set if the chosen column is not the last. */
  readonly doubt?: string;
};

const reasons = {
  index: 'counts the rows',
  identifier: 'names the rows',
  text: 'has free text',
  part: 'says the part of the data set',
  empty: 'is empty',
  constant: 'has a single value',
  asked: 'is left out',
} as const;

/**
 * True if all filled cells of a column are the same. Exception: in a column named like a target, one value plus gaps
 * may mean yes and no.
 */
export function isConstant(column: ColumnFacts): boolean {
  const { missing, rows, numbers, texts, many, heading } = column;
  const { least, largest } = plainRange(column);
  if (many || rows < 2 || (missing > 0 && hasAnswerWord(heading))) return false;
  return numbers === present(column) ? least === largest : numbers === 0 && texts.size === 1;
}

function areYears(column: ColumnFacts): boolean {
  const { least, largest } = plainRange(column);
  return column.numbers === present(column) && least >= 1500 && largest < 2200;
}

const hasYears = (column: ColumnFacts) =>
  areYears(column) && hasIntegers(column) && isYearName(column.heading);

/** True for fractional years, such as 2007.667, in a column with a name like "date". */
const hasYearFractions = (column: ColumnFacts) =>
  areYears(column) && !hasIntegers(column) && isTimeName(column.heading);

/** True for a column of person ids, such as 17 or S17, with several rows per person. */
function hasPeople({ heading, numbers, texts, many }: ColumnFacts, all: number): boolean {
  const areCodes = !many && texts.size > 0 && [...texts.keys()].every((text) => /\d/.test(text));
  return isPersonName(heading) && (numbers === all || areCodes);
}

type Table = {
  readonly habits: Habits;
  readonly table: TableOptions;
  readonly named: boolean;
  /** Maps a column index to the option that gives that column another role. */
  readonly roles: ReadonlyMap<number, string>;
};

const judgementOf = (column: ColumnFacts, { habits, table }: Table): Judgement =>
  judgeColumn(column, habits, { ...table, named: true }).judgement;

/** Why a column cannot be the label; undefined if it can. */
function whyNone(column: ColumnFacts, table: Table): string | undefined {
  const role = table.roles.get(column.at);
  if (role !== undefined) return `is used by --${role}`;
  if (isConstant(column)) return reasons.constant;
  const judgement = judgementOf(column, table);
  if (judgement.kind === 'date') return 'has dates';
  if (hasYearFractions(column)) return 'has times';
  if (judgement.kind === 'category' && hasPeople(column, present(column))) return 'names people';
  const { heading, many, numbers } = column;
  const isRemark = numbers === 0 && isRemarkName(heading);
  if (judgement.kind !== 'out') return isRemark ? 'has remarks' : undefined;
  // With `many`, only some distinct texts are listed. The column may still hold classes, just very many.
  const mayRepeat = many && present(column) > 2 * CATEGORIES && isPlainName(heading);
  const isAnswer = hasAnswerWord(heading) && !namesRows(heading);
  const isOpen = judgement.why !== 'text' && (mayRepeat || isAnswer);
  return isOpen ? undefined : reasons[judgement.why];
}

/** Returns a reason to reject the last column as the label, but only if another column has a name like "price". */
function whyHardly(last: ColumnFacts, others: readonly ColumnFacts[]): string | undefined {
  if (!others.some(({ heading }) => hasAnswerWord(heading))) return undefined;
  if (hasYears(last)) return 'has years';
  const isPlace = isPlaceName(last.heading) && last.numbers === present(last);
  return isPlace ? 'has coordinates' : undefined;
}

export function defaultLabel(columns: readonly ColumnFacts[], table: Table): DefaultLabel {
  const filled = columns.filter(({ rows, missing }) => missing < rows);
  const last = filled.at(-1) ?? columns.at(-1);
  if (last === undefined) return { column: last };
  const possible = filled.filter((column) => whyNone(column, table) === undefined);
  const best = Math.min(...possible.map(({ heading }) => answerRank(heading)));
  const isText = isProse(last, judgementOf(last, table));
  const why = table.named
    ? (whyNone(last, table) ?? whyHardly(last, possible))
    : isText
      ? reasons.text
      : undefined;
  if (why === undefined) return { column: last };
  const column = possible.findLast(({ heading }) => answerRank(heading) === best);
  const others = filled.filter((other) => other !== column && !table.roles.has(other.at));
  const hasFeature = others.some((other) => {
    const judgement = judgementOf(other, table);
    return judgement.kind !== 'out' || isProse(other, judgement);
  });
  if (column === undefined || !hasFeature) return { column: last };
  const remedy = `--label ${reference(last)} predicts it all the same`;
  const [own, found] = [last, column].map(({ name, at }) => (name === '' ? `${at}` : `"${name}"`));
  const doubt = `the last column, ${own}, ${why}, so ${found} is predicted; ${remedy}`;
  return { column, doubt };
}

/** Warns if the last column was taken as the label although another column has a typical label name. */
export function labelDoubt(
  { path, shape }: Probe,
  label: Pick<LabelChoice, 'name' | 'isGuessed' | 'notLast'> | undefined,
): string[] {
  const { names, hasHeader } = shape as CsvShape;
  if (label?.isGuessed !== true || label.notLast === true || !hasHeader) return [];
  const usual = names.filter(isAnswerName);
  const [found] = usual;
  if (found === undefined || usual.includes(label.name)) return [];
  return [
    `${path}: predicting the last column, "${label.name}"; to predict "${found}" instead, add --label ${found}`,
  ];
}

function isLastOf({ schema }: LoadedSamples, at: number): boolean {
  const behind = schema === undefined ? [] : [...schema.features, ...schema.leftOut];
  return behind.every((column) => column.at < at || ('why' in column && column.why === 'empty'));
}

export function labelChoice(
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
  const last = isGuessed ? table.fields - 1 : findColumn(namedColumns(table), label, 'label');
  const at = schema?.label?.at ?? last;
  const notLast = isGuessed && !isLastOf(samples, at);
  const isTime = labels === 'number' && schema?.label?.form?.times !== undefined;
  const own = { name: table.names[at] ?? '', at, isGuessed, ...(notLast && { notLast }) };
  return { ...own, labels, ...(isTime && { unit: 'hours' as const }) };
}
