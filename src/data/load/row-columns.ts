// Takes sample weights and offsets out of a training set as it is loaded, so that no model can learn from them.
//
//   --sample-weight COLUMN    → Samples.weights; rows of weight 0 are dropped. A table with a header loses the column. Data
//                         whose columns go by position keeps it, zeroed: Samples.weightColumn.
//   --exposure COLUMN   → Samples.offsets, its logarithm. The column stays, zeroed: predictions read it in later data.
//   --base-margin COLUMNS → Samples.offsets, likewise. In later data a missing cell is NaN, which predictions refuse.
import { SystemError, throwConfigError } from '../../base/errors.ts';
import { msg, withCode, type Message } from '../../base/message.ts';
import {
  allocateRowValues,
  interleaveColumns,
  isWeight,
} from '../../engine/dataset/rows/row-values.ts';
import type { Arena } from '../../engine/memory/arena.ts';
import { type Samples, listedExposure } from '../../engine/dataset/dataset.ts';
import { absentValue, type NumberColumn } from '../../engine/dataset/schema.ts';
import { sumBy } from '../../base/lists.ts';
import {
  loadColumn,
  clearColumn,
  readColumn,
  findColumn,
  removeColumn,
  clearWeightColumn,
} from '../../engine/dataset/rows/columns.ts';
import { keepRows } from './drop-rows.ts';
import { splitColumnNames, type SamplesOptions } from './sample-options.ts';
import { rescaleWeights, sumWeights, type Gather } from '../../engine/dataset/rows/weight-scale.ts';
import { listOffsets } from '../offsets/saved.ts';
import { transformBlocks } from '../../engine/dataset/rows/file-blocks.ts';
import { yieldIfDue } from '../../base/run-cooperatively.ts';
import { foldName, matchColumns } from '../../base/column-names.ts';

export type RowColumnOptions = Pick<
  SamplesOptions,
  'rowColumns' | 'weightRules' | 'keepsWeightLayout' | 'like'
>;

type RowColumnContext = { readonly arena: Arena; readonly gather: Gather };

const allZeroRule = 'all sample weights are 0; at least one must be positive';

const isPositive = (value: number) => value > 0 && value < Infinity && value !== absentValue;

function listPositiveRows(values: Float32Array | Float64Array): Int32Array {
  const rows = new Int32Array(values.length);
  let count = 0;
  for (let row = 0; row < values.length; row++) if (isPositive(values[row]!)) rows[count++] = row;
  return count === rows.length ? rows : rows.slice(0, count);
}

const valueRules = {
  'sample-weight': { isValid: isWeight, kind: 'non-negative' },
  exposure: { isValid: isPositive, kind: 'positive' },
  'base-margin': { isValid: Number.isFinite, kind: 'finite' },
};

const offsetOptions = ['exposure', 'base-margin'] as const;
type OffsetOption = (typeof offsetOptions)[number];

/** The features of a table that are whole columns of it, and that `text` names or numbers. */
const matchFeatures = ({ schema }: Samples, text: string) =>
  matchColumns(schema?.features.filter(({ part }) => part === undefined) ?? [], text);

/** Index of the feature that has a column's values. A number counts the columns of the table. @throws ERR_CONFIG */
const findRowColumn = (data: Samples, text: string, option: string): number =>
  matchFeatures(data, text)[0]?.to ?? findColumn(data, text, option);

/** The columns that an option names. Only base margins may have several. */
function listOffsetNames(
  data: Samples,
  rowColumns: SamplesOptions['rowColumns'],
  option: OffsetOption,
): string[] {
  const text = rowColumns?.[option];
  const isOne = (name: string) => option === 'exposure' || matchFeatures(data, name).length > 0;
  return text ? splitColumnNames(text, isOne) : [];
}

/** The message for the first invalid value of a column, if there is one. */
function describeInvalid(
  { first, rowNumbers }: Samples,
  values: Float32Array,
  { option, name }: { readonly option: keyof typeof valueRules; readonly name: string },
): Message | undefined {
  const { isValid, kind } = valueRules[option];
  const row = values.findIndex((value) => !isValid(value));
  if (row < 0) return undefined;
  const actual = [NaN, absentValue].includes(values[row]!) ? 'has none' : `has ${values[row]}`;
  const rule = `each row needs a ${kind} number`;
  return msg`--${option} ${name}: row ${(rowNumbers?.[row] ?? first + row) + 1} ${actual}; ${rule}`;
}

/** The weights of this host's rows; invalid ones are 0. */
async function readWeights(arena: Arena, data: Samples, column: number): Promise<Float64Array> {
  const weights = new Float64Array(await loadColumn(arena, data, column));
  for (let row = 0; row < weights.length; row++) if (!isPositive(weights[row]!)) weights[row] = 0;
  return weights;
}

/**
 * Checks the weights of all hosts. `rows`: the rows of this host that have a positive weight. `dropped`: the number of
 * other rows on all hosts. @throws ERR_CONFIG without the column, ERR_DATA for invalid weights
 */
export async function checkWeights(
  { arena, gather }: RowColumnContext,
  data: Samples,
  { rowColumns, weightRules }: RowColumnOptions,
) {
  const name = rowColumns!['weights']!;
  const values = await loadColumn(arena, data, findRowColumn(data, name, 'sample-weight'));
  const rows = listPositiveRows(values);
  const invalid =
    (rows.length < values.length &&
      describeInvalid(data, values, { option: 'sample-weight', name })) ||
    '';
  const hosts = await gather({ invalid, rows: rows.length });
  const message = hosts.find((host) => host.invalid !== '')?.invalid;
  if (message !== undefined && weightRules?.dropsInvalid !== true) {
    throw new SystemError('ERR_DATA', message);
  }
  const positive = sumBy(hosts, (host) => host.rows);
  if (positive === 0) {
    throw new SystemError('ERR_DATA', msg`--sample-weight ${name}: ${allZeroRule}`);
  }
  const warnings =
    message === undefined
      ? []
      : [withCode('SKIPPED_ROWS', msg`${message}, and such rows are dropped`)];
  return { rows, dropped: data.rows - positive, warnings };
}

/** Notes on what became of the weights. `dropped`: the number of rows of weight 0. */
export function describeWeights({ weights }: Samples, dropped: number): string[] {
  if (weights === undefined) return [];
  const { unit = 1 } = weights;
  return [
    ...(dropped === 0
      ? []
      : [`dropped ${dropped} ${dropped === 1 ? 'row' : 'rows'} with weight 0`]),
    ...(unit === 1 ? [] : [`a weight of ${Number(unit.toPrecision(3))} counts as one row`]),
  ];
}

/** Sets a column to 0. In later data it is optional, and `absentValue` where missing; or `required`, and NaN where a cell is missing. */
async function reserveColumn(
  arena: Arena,
  data: Samples,
  column: number,
  aside: true | 'required' = true,
): Promise<Samples> {
  const { schema } = data;
  const features = schema?.features.map((feature) => {
    if (feature.to !== column) return feature;
    const { mean: _, ...unfilled } = feature as NumberColumn;
    return { ...(aside === true ? { ...feature, mean: 0 } : unfilled), aside };
  });
  const blocks = await transformBlocks(arena, data, clearColumn(arena, data, column));
  return { ...data, blocks, ...(schema && { schema: { ...schema, features: features! } }) };
}

/** Stores the weights of this host's rows, on the scale of rows. */
async function storeWeights(
  { arena, gather }: RowColumnContext,
  rawWeights: Float64Array,
  keepsScale = false,
) {
  await yieldIfDue();
  const { weights, unit } = await rescaleWeights(rawWeights, gather);
  await yieldIfDue();
  const counts = keepsScale ? rawWeights : weights;
  const sum = await sumWeights(counts, gather);
  await yieldIfDue();
  const areWhole = (await gather(weights.every(Number.isInteger))).every(Boolean);
  const scale = !keepsScale && { unit, areWhole };
  return { at: allocateRowValues(arena, counts), total: sum, sum, ...scale };
}

async function takeWeights(
  { arena, gather }: RowColumnContext,
  data: Samples,
  { rowColumns, keepsWeightLayout = false, like }: RowColumnOptions,
): Promise<Samples> {
  const name = rowColumns?.['weights'];
  if (name === undefined) return data;
  const column = findRowColumn(data, name, 'sample-weight');
  const weights = await storeWeights(
    { arena, gather },
    await readWeights(arena, data, column),
    keepsWeightLayout,
  );
  // A column that has the offsets too is read from later data.
  const isExposed = offsetOptions.some((option) =>
    listOffsetNames(data, rowColumns, option).some(
      (text) => findRowColumn(data, text, option) === column,
    ),
  );
  const keepsColumn =
    isExposed ||
    like?.schema?.features.some((feature) => foldName(feature.name) === foldName(name));
  const isRemoved =
    data.schema?.named === true && data.columns > 1 && !keepsColumn && !keepsWeightLayout;
  const rest = isRemoved
    ? await removeColumn(arena, data, column)
    : {
        ...(isExposed ? data : await reserveColumn(arena, data, column)),
        ...(!isExposed && { weightColumn: column }),
      };
  return { ...rest, weights };
}

/** Takes the weights out of a test set, which keeps all its rows. @throws ERR_DATA for invalid weights */
export async function takeTestWeights(
  context: RowColumnContext,
  data: Samples,
  options: RowColumnOptions,
): Promise<Samples> {
  const { like, rowColumns } = options;
  const name = rowColumns!['weights']!;
  const column = findRowColumn(data, name, 'sample-weight');
  if (listOffsets(like!).some((shifted) => shifted.column === column)) {
    throw new SystemError(
      'ERR_CONFIG',
      msg`--sample-weight ${name} is a feature that the model shifts: copy it to a column of its own`,
    );
  }
  await checkWeights(context, data, { rowColumns });
  const weights = await storeWeights(context, await readWeights(context.arena, data, column));
  const isAppended = column >= like!.columns;
  const rest = isAppended ? await removeColumn(context.arena, data, column) : data;
  return { ...(await clearWeightColumn(context.arena, rest, like)), weights };
}

/** The offsets of a column: base margins, or the logarithms of exposures. @throws ERR_DATA for an invalid value */
function toOffsets(
  data: Samples,
  column: number,
  values: Float32Array,
  option: OffsetOption,
): Float64Array {
  const name = data.columnNames[column] ?? String(column + data.base);
  const invalid = describeInvalid(data, values, { option, name });
  if (invalid !== undefined) throw new SystemError('ERR_DATA', invalid);
  return option === 'exposure' ? Float64Array.from(values, Math.log) : new Float64Array(values);
}

/** The logarithms of the exposures of rows in memory. @throws ERR_DATA */
export const readOffsets = (arena: Arena, data: Samples, column: number): Float64Array =>
  column === listedExposure
    ? throwConfigError(
        'the training rows have a list of exposures, so validation rows need one too',
      )
    : toOffsets(data, column, readColumn(arena, data, column), 'exposure');

/** Gives rows their offsets. @throws ERR_CONFIG if they have some already */
export function attachOffsets(
  arena: Arena,
  data: Samples,
  { values, width }: { readonly values: Float64Array; readonly width: number },
): Samples {
  if (data.exposureColumn !== undefined) {
    const rule = msg`--base-margin and --exposure are mutually exclusive`;
    throwConfigError(msg`${rule}: add the logarithm of the exposure to the margin`);
  }
  if (data.offsets !== undefined)
    throwConfigError(msg`--base-margin must be a column or a list, got both: remove one of them`);
  return { ...data, offsets: allocateRowValues(arena, values), offsetWidth: width };
}

/** Moves weights and offsets out of the columns. @throws ERR_CONFIG, ERR_DATA */
export async function takeRowColumns(
  context: RowColumnContext,
  data: Samples,
  options: RowColumnOptions,
): Promise<Samples> {
  const { arena, gather } = context;
  let rest = await takeWeights(context, data, options);
  for (const option of offsetOptions) {
    const names = listOffsetNames(rest, options.rowColumns, option);
    if (names.length === 0) continue;
    const columns = names.map((name) => findRowColumn(rest, name, option));
    const offsets: Float64Array[] = [];
    for (const column of columns)
      offsets.push(toOffsets(rest, column, await loadColumn(arena, rest, column), option));
    rest = attachOffsets(arena, rest, {
      values: interleaveColumns(offsets),
      width: columns.length,
    });
    const isExposure = option === 'exposure';
    for (const column of columns)
      rest = await reserveColumn(arena, rest, column, isExposure || 'required');
    rest = {
      ...rest,
      ...(isExposure ? { exposureColumn: columns[0]! } : { marginColumns: columns }),
    };
  }
  if (data.storage !== 'csr') return rest;
  const entries = await gather(sumBy(rest.blocks, ({ nonzeros }) => nonzeros));
  return { ...rest, nonzeros: sumBy(entries, (count) => count) };
}

const createLocalContext = (arena: Arena): RowColumnContext => ({
  arena,
  gather: (local) => Promise.resolve([local]),
});

/** Gives the rows of one host weights that are not a column, and drops those of weight 0. @throws ERR_DATA if all are 0 */
export async function addWeights(
  arena: Arena,
  data: Samples,
  { weights, fixedClasses }: { readonly weights: Float64Array; readonly fixedClasses: boolean },
): Promise<Samples> {
  await yieldIfDue();
  const rows = listPositiveRows(weights);
  await yieldIfDue();
  if (rows.length === 0) throw new SystemError('ERR_DATA', allZeroRule);
  const context = createLocalContext(arena);
  if (rows.length === data.rows) return { ...data, weights: await storeWeights(context, weights) };
  const remaining = await keepRows(arena, data, { rows, fixedClasses });
  const positive = new Float64Array(rows.length);
  for (let i = 0; i < rows.length; i++) positive[i] = weights[rows[i]!]!;
  return { ...remaining, rowNumbers: rows, weights: await storeWeights(context, positive) };
}

/** Drops the rows of weight 0 from a training set of one host, and takes out its weights and offsets. */
export async function prepareLocalRows(arena: Arena, data: Samples, options: RowColumnOptions) {
  const context = createLocalContext(arena);
  if (options.rowColumns?.['weights'] === undefined) {
    return { data: await takeRowColumns(context, data, options), notes: [], warnings: [] };
  }
  const { rows, dropped, warnings } = await checkWeights(context, data, options);
  const fixedClasses = options.like !== undefined;
  const remaining =
    dropped === 0
      ? data
      : { ...(await keepRows(arena, data, { rows, fixedClasses })), rowNumbers: rows };
  const taken = await takeRowColumns(context, remaining, options);
  return { data: taken, notes: describeWeights(taken, dropped), warnings };
}
