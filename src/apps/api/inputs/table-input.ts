// Loads a table in any form into a host: it is collected as typed batches, which the readers of files then load.
import { SystemError } from '../../../base/errors.ts';
import { limits } from '../../../base/limits.ts';
import { mergeInvalidRows, type RefusedRows } from '../../../base/invalid-rows.ts';
import {
  isForTraining,
  type LoadedSamples,
  type SamplesOptions,
} from '../../../data/load/sample-options.ts';
import { importSpillRules } from '../../../jobs/read/input.ts';
import type { Session } from '../../../models/core/model.ts';
import type { FitOptions } from '../estimators/estimator.ts';
import type { InputData, InputOptions, LoadedInput } from './input-types.ts';
import { restoreClassTypes, type Labels } from './labels.ts';
import { checkNamed } from './rows.ts';
import { sharedHostPool } from '#node/apps/api/hosts/shared-hosts';
import { collectTable, type CollectedTable, rowNumberColumn } from '../tables/collect.ts';
import { createFieldRules, selectFields } from '../tables/field-selection.ts';
import { loadTable } from '../tables/load-table.ts';
import { isStream } from '../tables/sources.ts';
import type { ColumnTable } from '../../../data/load-samples.ts';
import { checkRowCount, hasRowValues, takeRowValues, type RowValues } from './row-values.ts';
import { applyRowValues } from './apply-row-values.ts';
import { addTimes } from '../../../jobs/evaluate/row-times.ts';
import { hasNoHeader, isDataTable } from '../tables/data-table.ts';

export type Call = { readonly job: 'fit' | 'predict'; readonly options: FitOptions };

/** @throws ERR_LIMIT if the rows exceed this platform's limit for a fit; browsers have one */
export function checkRowLimit(rows: number): void {
  const { rowsMax = Infinity } = sharedHostPool;
  if (rows <= rowsMax) return;
  const rule = `training in a browser supports up to ${rowsMax} rows, got ${rows}`;
  throw new SystemError('ERR_LIMIT', `${rule}; use a subset, or train in Node`);
}

/** False in browsers. */
export const hasDisk = (): boolean => sharedHostPool.rowsMax === undefined;

/** A list or columns are in memory anyway. A stream may be larger than the memory, so most of it goes to disk. */
async function chooseStore({ memory = Infinity }: FitOptions) {
  if (!hasDisk()) return {};
  const { findDiskFolder } = await importSpillRules();
  return {
    memoryBytesMax: Math.min(limits.streamMemoryBytes, memory / 4),
    directory: await findDiskFolder(),
  };
}

/** Reads a table to its end; see `collectTable`. */
export async function collectInput(
  { job, options: fit }: Call,
  { X, y, targets: several, values }: InputData,
  options: InputOptions,
): Promise<CollectedTable> {
  const { like, labels, check } = options;
  // Like its file, a DataTable is matched by position with a model that has no column names.
  const isPositional =
    isDataTable(X) && (X.columns.length === like?.columns || hasNoHeader(X.columns));
  if (!isPositional) checkNamed(like);
  const isNamed = Array.isArray(several);
  const targets = isNamed ? (several as string[]) : typeof y === 'string' ? [y] : [];
  const lists = (isNamed ? {} : (several ?? {})) as Readonly<Record<string, Labels>>;
  const beside =
    typeof y === 'object'
      ? [{ name: like?.schema?.label?.name, cells: y }]
      : Object.entries(lists).map(([name, cells]) => ({ name, cells }));
  if (job === 'fit' && Array.isArray(X)) checkRowLimit(X.length);
  const forTargets = (names: readonly string[]) => ({
    selection: selectFields(options, names),
    rules: createFieldRules(options, names),
  });
  return collectTable(X, {
    ...forTargets(targets),
    forTargets,
    targets,
    beside,
    values,
    isNumbered: hasRowValues(values) || options.numbersRows === true,
    hasClasses: labels === 'class' && isForTraining(options),
    check,
    handleInvalid: options.handleInvalid,
    checkRows: job === 'fit' ? checkRowLimit : undefined,
    store: isStream(X) ? await chooseStore(fit) : {},
    signal: fit.signal,
  });
}

/** The rows that a load keeps: it drops those without a label, for example. A second load, with the row numbers, tells. */
async function findKeptRows(
  { host, warn }: Session,
  table: ColumnTable,
  options: SamplesOptions,
): Promise<Int32Array> {
  const mark = host.arena.mark();
  const drop = [
    ...(options.table?.drop ?? []),
    ...(options.group === undefined ? [] : [options.group]),
  ];
  const numbered = await loadTable(
    host,
    { ...table, names: [...table.names, rowNumberColumn] },
    { ...options, table: { ...options.table, drop }, group: rowNumberColumn, groupRole: 'number' },
  );
  if (numbered.spill) await (await importSpillRules()).removeSpill(numbered, warn);
  host.arena.release(mark);
  return numbered.groups!;
}

/** See `SamplesOptions.zeroWeights`. Undefined unless some rows weigh 0, and some do not. */
function flagZeroWeights({ weights }: RowValues): SharedArrayBuffer | undefined {
  if (!weights?.includes(0) || !weights.some((weight) => weight > 0)) return undefined;
  const flags = new Uint8Array(new SharedArrayBuffer(weights.length));
  weights.forEach((weight, row) => (flags[row] = Number(weight === 0)));
  return flags.buffer;
}

function addRefusedRows(read: LoadedSamples, refused: RefusedRows): LoadedSamples {
  const invalidRows = mergeInvalidRows([refused, read.invalidRows]);
  return invalidRows ? { ...read, invalidRows } : read;
}

/** Loads a collected table into the session's host. @throws ERR_CONFIG, ERR_DATA */
export async function loadCollected(
  session: Session,
  { rows, table, labels, values = {}, isNumbered, refused }: CollectedTable,
  { check: _check, createSpillPolicy, time, numbersRows, handleInvalid, ...options }: InputOptions,
): Promise<LoadedInput> {
  if (rows === 0) {
    const hint = 'an iterator, a stream or a cursor can be read only once';
    throw new SystemError('ERR_CONFIG', `the data must have rows, got none; ${hint}`);
  }
  const [[target, distinct] = []] = options.several === undefined ? labels : [];
  const loadOptions = {
    ...options,
    label: isForTraining(options) ? target : options.label,
    spillPolicy: hasDisk() ? await createSpillPolicy?.(session) : undefined,
    signal: session.signal,
    keepsInvalidRows: handleInvalid !== undefined,
    ...(isForTraining(options) && { zeroWeights: flagZeroWeights(values) }),
  };
  const read = addRefusedRows(await loadTable(session.host, table, loadOptions), refused);
  const classes = options.labels === 'class' ? restoreClassTypes(read.classes, distinct ?? []) : [];
  const data = addTimes(session.host, read, time);
  const loaded = { data, read, classes, ...(options.several && { labelsByTarget: labels }) };
  if (!isNumbered) return loaded;
  const rowNumbers =
    read.rows === rows ? undefined : await findKeptRows(session, table, loadOptions);
  const kept = rowNumbers ? takeRowValues(values, rowNumbers) : values;
  checkRowCount(kept, read.rows);
  const numbered = {
    ...loaded,
    data: {
      ...data,
      ...((loadOptions.zeroWeights ?? numbersRows) && rowNumbers && { rowNumbers }),
    },
  };
  return applyRowValues(session.host.arena, numbered, { ...kept, like: options.like });
}
