// Predictions for the rows of a table, and the cells that influenced each prediction most.
import { aboveTotals } from '../../../data/probe/below.ts';
import { attempt } from '../../../base/attempt.ts';
import { dayText } from '../../../base/day-text.ts';
import { readerOf } from '../../../data/cells/read.ts';
import { cellName, ownColumns, type Schema } from '../../../engine/dataset/schema.ts';
import { csvCell } from '../../../base/files/csv.ts';
import { chanceName } from '../../metrics/wanted.ts';
import { isUnknown } from '../cells.ts';
import type { Prediction, RowModel } from '../row-model.ts';
import type { Lines } from './separated.ts';

export const neededColumns = ({ features }: Pick<Schema, 'features'>): readonly string[] =>
  ownColumns(features)
    .filter(({ aside }) => aside !== true)
    .map(cellName);

export type Table = {
  readonly names: readonly string[];
  readonly rows: Lines;
};

/** Number of leading lines searched for the header, since titles may precede it. */
const titlesMax = 20;

const listed = (names: readonly string[]) => names.map((name) => `"${name}"`).join(', ');

/** A name in lower case, without spaces and punctuation: people write "Last login days" for last_login_days. */
const loose = (name: string) =>
  name
    .normalize('NFC')
    .toLowerCase()
    .replace(/[^\p{L}\p{N}]/gu, '');

/** Returns a function that maps a header line to the model's column names. Unknown names are kept. */
function namedBy(wanted: readonly string[]): (line: readonly string[]) => readonly string[] {
  const known = new Set(wanted);
  const keys = wanted.map(loose);
  const alike = new Map(keys.map((key, i) => [key, wanted[i]!]));
  return (line) => {
    const names = line.map((cell) => cell.normalize('NFC').trim());
    // If some of the model's columns differ only in punctuation or case, names must match exactly.
    if (alike.size < wanted.length) return names;
    return names.map((name) => {
      const own = known.has(name) ? name : alike.get(loose(name));
      return own === undefined || (own !== name && names.includes(own)) ? name : own;
    });
  };
}

/**
 * Finds the table in `lines`. Its header is the line with the most `wanted` names.
 * @throws Error if the header lacks a wanted name
 */
export function tableIn(lines: Lines, wanted: readonly string[]): Table {
  const known = new Set(wanted);
  const heads = lines.slice(0, titlesMax).map(namedBy(wanted));
  const counts = heads.map((line) => new Set(line.filter((cell) => known.has(cell))).size);
  const at = counts.indexOf(Math.max(...counts));
  const names = heads[at] ?? [];
  const missing = wanted.filter((name) => !names.includes(name));
  if (missing.length > 0) {
    const columns = missing.length === 1 ? 'the column' : 'the columns';
    const found = names.length === 0 ? 'It is empty.' : `It has ${listed(names)}.`;
    throw new Error(`The table lacks ${columns} ${listed(missing)}. ${found}`);
  }
  const rows = lines.slice(at + 1).filter((cells) => cells.some((cell) => cell.trim() !== ''));
  return { names, rows: aboveTotals(rows) };
}

export type Unknown = { readonly column: string; readonly cell: string; readonly rows: number };

/** Categories that the training data did not have, the most frequent first. */
export function unknownIn({ names, rows }: Table, { features }: Schema): readonly Unknown[] {
  return features
    .flatMap((feature) => {
      if (!('categories' in feature) || feature.part !== undefined) return [];
      const at = names.indexOf(feature.name);
      const counts = new Map<string, number>();
      for (const cells of rows) {
        const cell = (cells[at] ?? '').trim();
        if (isUnknown(feature.categories, cell)) counts.set(cell, (counts.get(cell) ?? 0) + 1);
      }
      return Array.from(counts, ([cell, count]) => ({ column: feature.name, cell, rows: count }));
    })
    .sort((a, b) => b.rows - a.rows);
}

/** Lists the columns with dates later than the training data, each with its last training date. */
export function lateIn(
  { names, rows }: Table,
  schema: Schema,
): readonly { readonly column: string; readonly last: string }[] {
  return schema.features.flatMap((feature) => {
    if (feature.kind !== 'date' || feature.part !== undefined) return [];
    const { last = Infinity } = feature;
    const [column, read] = [cellName(feature), readerOf(feature, schema)];
    const at = names.indexOf(column);
    const isLate = rows.some((cells) => read((cells[at] ?? '').trim()) > last);
    return isLate ? [{ column, last: dayText(last) }] : [];
  });
}

/** The effect of a cell: how much lower the prediction would be if the cell were missing. */
export type Reason = { readonly column: string; readonly cell: string; readonly effect: number };

/** A model, and the class of interest. */
export type Asked = {
  readonly model: RowModel;
  /** Index of the class of interest, or −1. */
  readonly wanted: number;
  /** Leading digits that predicted numbers share, which are shown beside the usual ones. */
  readonly offsetDigits?: number;
};

export type Said = {
  readonly text: string;
  /** Probability of the class of interest, or of the predicted class if no such class is set. */
  readonly chance?: number;
  /** Low and high end of the interval, for models that have one. */
  readonly ends?: readonly [low: string, high: string];
  /** True if the prediction failed; `text` has the reason. */
  readonly isWrong?: true;
};

type Row = Readonly<Record<string, string | null>>;

export const rowOf = ({ names }: Table, cells: readonly string[]): Row =>
  Object.fromEntries(names.map((name, i) => [name, cells[i] || null]));

const rounded = (x: number, moreDigits = 0) => String(Number(x.toPrecision(6 + moreDigits)));
const textOf = (value: Prediction, offsetDigits?: number) =>
  typeof value === 'number'
    ? rounded(value, offsetDigits)
    : typeof value === 'object'
      ? value.map((x) => rounded(x)).join(' ')
      : String(value);

/** Probabilities of classes; undefined for models that have none. */
function sharesOf(model: RowModel, row: Row): readonly number[] | undefined {
  if (model.classes.length === 0) return undefined;
  return attempt(() => model.probabilities(row));
}

/** The class whose probability is shown and explained for a prediction, or −1. */
const classOf = ({ model, wanted }: Asked, value: Prediction) =>
  wanted < 0 ? model.classes.indexOf(value) : wanted;

export function predictRow(asked: Asked, row: Row): Said {
  const { model, offsetDigits } = asked;
  try {
    const value = model.predict(row);
    const chance = sharesOf(model, row)?.[classOf(asked, value)];
    const range = model.interval?.(row);
    return {
      text: textOf(value, offsetDigits),
      ...(chance !== undefined && { chance }),
      ...(range && { ends: [textOf(range.low, offsetDigits), textOf(range.high, offsetDigits)] }),
    };
  } catch (error) {
    return { text: (error as Error).message, isWrong: true };
  }
}

const reasonsShown = 3;
/** Cells whose effect is below this share of the largest one are not named. */
const leastShare = 0.1;

/** The cells with the largest effects on the shown probability, or on the predicted number, the largest first. */
export function reasonsOf(asked: Asked, row: Row, columns: readonly string[]): readonly Reason[] {
  const { model } = asked;
  const place = classOf(asked, model.predict(row));
  const scoreOf = (own: Row): number => {
    const value = place < 0 ? model.predict(own) : sharesOf(model, own)?.[place];
    return typeof value === 'number' ? value : NaN;
  };
  const score = scoreOf(row);
  const effects = columns.flatMap((column) => {
    const cell = row[column];
    if (cell === null || cell === undefined) return [];
    return [{ column, cell, effect: score - scoreOf({ ...row, [column]: null }) }];
  });
  const size = ({ effect }: Reason) => Math.abs(effect);
  const sorted = effects
    .filter(({ effect }) => Math.abs(effect) > 0)
    .sort((a, b) => size(b) - size(a));
  const most = sorted[0] ? size(sorted[0]) : 0;
  return sorted.slice(0, reasonsShown).filter((own) => size(own) >= leastShare * most);
}

/**
 * Headers of the prediction and probability columns. The prediction column is named `label`, with " (predicted)"
 * appended if the table already has a column of that name.
 */
export function answerNames(
  { names }: Table,
  { model, wanted }: Asked,
  label: string,
): readonly [answer: string, chance: string] {
  const isTaken = names.includes(label);
  const one = wanted < 0 ? undefined : String(model.classes[wanted]);
  return [isTaken ? `${label} (predicted)` : label, chanceName(one)];
}

/** Headers of the interval's low and high columns, derived from `answer`. Empty if the model has no intervals. */
export const endNames = (answer: string, said: readonly Said[]): readonly string[] =>
  said.some(({ ends }) => ends) ? [`${answer} low`, `${answer} high`] : [];

type Decimal = '.' | ',';

/**
 * A CSV file for spreadsheets: the rows of a table in the given order, with predictions. `decimal`: the decimal signs
 * of the table and of the spreadsheet. Spreadsheets with decimal commas expect semicolons between cells.
 */
export function csvOf(
  { names, rows }: Table,
  said: readonly Said[],
  {
    heads: [answer, chance],
    order,
    decimal: [own, wanted],
  }: {
    readonly heads: ReturnType<typeof answerNames>;
    readonly order: readonly number[];
    readonly decimal: readonly [own: Decimal, wanted: Decimal];
  },
): string {
  const separator = wanted === ',' ? ';' : ',';
  const numberWith = (sign: Decimal) => (cell: string) => {
    const [whole = '', fraction = '', ...others] = cell.split(sign);
    const isFraction = /^[+-]?\d+$/.test(whole) && /^\d+$/.test(fraction) && others.length === 0;
    return isFraction ? `${whole}${wanted}${fraction}` : cell;
  };
  const hasChances = said.some((own) => own.chance !== undefined);
  const endHeads = endNames(answer, said);
  const lines = order.map((row) => {
    const { text, chance: share, ends = endHeads.map(() => ''), isWrong } = said[row]!;
    const cells = names.map((_, column) => rows[row]![column] ?? '').map(numberWith(own));
    const shown = share === undefined ? '' : String(Number(share.toPrecision(4)));
    const found = [isWrong ? '' : text, ...ends, ...(hasChances ? [shown] : [])];
    return [...cells, ...found.map(numberWith('.'))];
  });
  return [[...names, answer, ...endHeads, ...(hasChances ? [chance] : [])], ...lines]
    .map((line) => `${line.map((cell) => csvCell(cell, false, separator)).join(separator)}\r\n`)
    .join('');
}
