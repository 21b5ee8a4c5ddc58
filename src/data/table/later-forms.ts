// Reads the columns of a file given to a trained model, using the cell formats stored in its schema. A row therefore
// means the same alone in a file, among other rows, and passed in by a program.
import { amountIn } from '../cells/amounts.ts';
import { western } from '../cells/western.ts';
import type { ColumnFacts } from './facts.ts';
import { nameOf } from './names.ts';
import { asComma, asPoint } from './numbers.ts';
import {
  formOf,
  type CellForm,
  type FeatureColumn,
  type Schema,
} from '../../engine/dataset/schema.ts';
import type { TableOptions } from '../load/sample-options.ts';
import type { Probe } from '../probe/shapes.ts';
import { errorAt, quoted } from '../parse/codes.ts';
import type { Habits } from './judgement.ts';
import type { FilePlacing } from './placing.ts';

type LaterFile = {
  readonly schema: Schema;
  readonly table: TableOptions;
  /** The source has typed numbers (workbook, Parquet, JSON), so the decimal separator is always a point. */
  readonly typed: boolean;
  readonly probe: Probe;
};

function laterForm(form: CellForm, { table, typed }: LaterFile): CellForm {
  const { decimal, dayFirst } = table;
  return {
    ...form,
    ...(form.decimal !== undefined && typed && { decimal: '.' as const }),
    ...(form.decimal !== undefined && decimal !== undefined && { decimal }),
    ...(form.dayFirst !== undefined && dayFirst !== undefined && { dayFirst }),
  };
}

/** True if a column has cells, and none of them is a number or a time. */
function hasNoNumbers({ rows, missing, texts, ...column }: ColumnFacts): boolean {
  const { numbers, eithers, unitEithers, times } = column;
  const isAmount = (text: string) => amountIn(western(text)) !== undefined;
  return (
    rows > missing &&
    numbers + eithers + unitEithers + times === 0 &&
    ![...texts.keys()].some(isAmount)
  );
}

/** Returns the feature with the cell format for this file. @throws ERR_DATA if a numeric column has only texts */
export function inLaterFile(
  feature: FeatureColumn,
  column: ColumnFacts | undefined,
  file: LaterFile,
): FeatureColumn {
  const { kind, part } = feature;
  if (part !== undefined || (kind !== 'number' && kind !== 'date')) return feature;
  // Fewer than 10 rows may all be unreadable by chance. Their cells count as missing, as they would in a large file.
  if (kind === 'number' && column !== undefined && column.rows >= 10 && hasNoNumbers(column)) {
    const { path = file.probe.path, line = file.probe.dataLine, text = '' } = column.odd ?? {};
    throw errorAt(
      path,
      line,
      1,
      `${nameOf(column)} had numbers in the training data`,
      quoted(text),
    );
  }
  return { ...feature, form: laterForm(formOf(feature, file.schema), file) };
}

type Reading = { readonly column: ColumnFacts; readonly form: CellForm };

type Conventions = { readonly before: Habits; readonly now: Habits };

/** True if a column has cells that depend on the decimal separator: 1.234 or 1,234. */
const hasTwoReadings = ({ grouped, points, commas, eithers, ...column }: ColumnFacts) =>
  grouped.largest !== -Infinity ||
  points + commas > eithers ||
  column.unitPoints + column.unitCommas > column.unitEithers;

/** Warns about 1.234 and 1,234 if other cells or columns of the file use a different decimal separator. */
function decimalDoubt({ column, form }: Reading, { before, now }: Conventions): string[] {
  const { decimal } = form;
  if (decimal === undefined || !hasTwoReadings(column)) return [];
  const { numbers, eithers, unitPoints, unitCommas, unitEithers } = column;
  const own = decimal === ',' ? asComma(column) + unitCommas : asPoint(column) + unitPoints;
  const isOwnOther = own < numbers + eithers + unitEithers;
  const isFileOther = decimal === before.decimal && decimal !== now.decimal;
  if (!isOwnOther && !isFileOther) return [];
  const [used, other] = decimal === ',' ? ['commas', '.'] : ['points', ','];
  const hasPoints = column.grouped.largest !== -Infinity;
  const thousand = decimal === ',' ? '1.234 counts as 1234' : '1,234 counts as 1234';
  const sample = decimal === '.' && hasPoints ? '1.234 counts as 1.234, not as 1234' : thousand;
  const has = isOwnOther ? `${nameOf(column)} has` : 'other columns have';
  const found = `${has} decimal ${decimal === ',' ? 'points' : 'commas'}`;
  const remedy = `--decimal "${other}" reads it as the others`;
  return [
    `${nameOf(column)} is read with decimal ${used}, as in the training data: ${sample}; but ${found}; ${remedy}`,
  ];
}

/** Warns about 04/03/2001 if the file's unambiguous dates have the other order of day and month. */
function orderDoubt({ column, form }: Reading, { now }: Conventions): string[] {
  const { dayFirst } = form;
  const { dayFirsts: day, monthFirsts: month } = column;
  if (dayFirst === undefined || dayFirst === now.dayFirst || day === 0 || month === 0) return [];
  const [first, other, option] = dayFirst
    ? ['day', 'month', '--no-day-first']
    : ['month', 'day', '--day-first'];
  const sample = dayFirst ? '4 March' : '3 April';
  return [
    `${nameOf(column)} is read with the ${first} first: 04/03/2001 counts as ${sample}; but other dates have the ${other} first; ${option} reads it as these`,
  ];
}

/** Warnings about ambiguous cells, where the file's conventions differ from the stored format that is applied. */
export function formDoubts(
  { features, label }: FilePlacing,
  columns: readonly ColumnFacts[],
  conventions: Conventions,
): string[] {
  const forms = features.map(({ feature, field }) => ({
    at: field,
    form: 'form' in feature ? feature.form : undefined,
  }));
  return [...forms, ...(label ? [label] : [])].flatMap(({ at, form }) => {
    const column = columns[at];
    if (column === undefined || form === undefined) return [];
    return [decimalDoubt, orderDoubt].flatMap((doubt) => doubt({ column, form }, conventions));
  });
}
