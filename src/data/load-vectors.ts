// Loads a file of vectors: the vectors alone as samples, and the columns that describe the rows as values.
import { assert } from '../base/assert.ts';
import { formatTruncatedList } from '../base/lists.ts';
import { readExactLabels } from './exact-labels.ts';
import { toVectorName } from './cells/lists.ts';
import { warnOfNoEffect } from './convert/detect-format.ts';
import { findSourceLine } from './convert/record-lines.ts';
import { chooseIdxArrays, findListedImages, loadSamplesInSession } from './load-samples.ts';
import { probeFiles } from './load/files.ts';
import type { LoadedSamples, SamplesOptions } from './load/sample-options.ts';
import { withSession, type LoadHost, type Session } from './load/session.ts';
import { positionedError } from './parse/codes.ts';
import type { Probes } from './probe/shapes.ts';
import type { Value } from './read/contents.ts';
import { readProbedTable } from './read/read-files.ts';
import { listFieldNames, readDenseTable } from './read/dense.ts';
import { requireSameColumns } from './table/find-columns.ts';
import { inferTable } from './table/infer-types.ts';
import { asCsvShape } from './table/profile.ts';
import { checkCells, checkPositions, type LengthCheck } from './vectors/lengths.ts';
import {
  assignRoles,
  findUnevenVector,
  type RoleOptions,
  type TypedColumn,
} from './vectors/roles.ts';

export type { RoleOptions } from './vectors/roles.ts';

/** A column that is no part of the vectors. `isCategorical`: its numbers, if it has any, are codes. */
export type RowColumn = {
  readonly name: string;
  readonly values: readonly Value[];
  readonly isCategorical: boolean;
};

export type LoadedVectors = {
  readonly samples: LoadedSamples;
  /** The columns of the vectors, in words: `embedding`, or `d0 to d383`. Undefined if the file is no table. */
  readonly vectorName?: string;
  readonly text?: RowColumn | undefined;
  readonly id?: RowColumn | undefined;
  readonly colors: readonly RowColumn[];
};

type VectorOptions = SamplesOptions & { readonly roles: RoleOptions };

type Source = {
  readonly session: Session;
  readonly paths: readonly string[];
  readonly probes: Probes;
  readonly options: VectorOptions;
};

function describeVector(names: readonly string[], vector: readonly TypedColumn[]): string {
  const [first, last] = [vector[0]!.at, vector.at(-1)!.at];
  const lists = new Set(vector.map(({ at }) => toVectorName(names[at]!)));
  if (lists.size === 1) return [...lists][0]!;
  const isRange = last - first + 1 === vector.length && vector.length > 2;
  return isRange
    ? `${names[first]} to ${names[last]}`
    : formatTruncatedList(vector.map(({ at }) => names[at]!));
}

/** Reads the values of some columns: `spelled` as the file has them, or `parsed` as a training reads them. */
async function readRowColumns(
  { session, probes, options }: Source,
  columns: readonly TypedColumn[],
  form: 'spelled' | 'parsed',
): Promise<readonly RowColumn[]> {
  if (columns.length === 0) return [];
  const all = listFieldNames(asCsvShape(probes[0]));
  const names = columns.map(({ at }) => all[at]!);
  const request = { ...options.table, signal: options.signal, columns: names };
  const table = await (form === 'spelled'
    ? readProbedTable(session, probes, { ...request, stringColumns: names })
    : readDenseTable(session, probes, request));
  return names.map((name, i) => {
    const values = table.batches.flatMap((batch) => {
      const readValue = batch.openValues(table.names.indexOf(name));
      return Array.from({ length: batch.rows }, (_, row) => readValue(row));
    });
    return { name, values, isCategorical: columns[i]!.type.kind === 'category' };
  });
}

/** @throws ERR_DATA at the first row that fails the check. Only JSON and typed files have lists. */
async function requireLengths(source: Source, check: LengthCheck<TypedColumn> | undefined) {
  if (check === undefined) return;
  const { column, rule, describe } = check;
  for (const probe of source.probes.filter(({ recordLines, typed }) => recordLines ?? typed)) {
    const [read] = await readRowColumns({ ...source, probes: [probe] }, [column], 'parsed');
    for (const [row, value] of read!.values.entries()) {
      const found = describe(value);
      if (found === undefined) continue;
      const line = findSourceLine(probe, probe.dataLine + row);
      throw positionedError(probe.path, line, 1, rule, `${found}, in record ${row + 1}`);
    }
  }
}

async function loadTableVectors(source: Source): Promise<LoadedVectors> {
  const { session, paths, probes, options } = source;
  requireSameColumns(probes);
  const [first] = probes;
  const { columns, judged } = await inferTable(session, probes, options, () => false);
  const typed = columns.map((column) => ({ ...column, type: judged.get(column.at)! }));
  const uneven = findUnevenVector(typed, options.roles);
  await requireLengths(source, uneven && checkCells(uneven));
  const { vector, text, id, colors } = assignRoles(typed, options.roles, first.path);
  await requireLengths(source, checkPositions(vector));
  const strings = [text, id].filter((column) => column !== undefined);
  const spelled = await readRowColumns(source, strings, 'spelled');
  const parsed = await readRowColumns(source, colors, 'parsed');
  const features = vector.map(({ name, at }) => name || String(at));
  const table = {
    ...options.table,
    columns: features,
    numeric: features,
    missing: 'error' as const,
  };
  const samples = await loadSamplesInSession(session, paths, { ...options, table });
  assert(
    [...spelled, ...parsed].every(({ values }) => values.length === samples.rows),
    'all readings have all rows',
  );
  return {
    samples,
    vectorName: describeVector(listFieldNames(asCsvShape(first)), vector),
    text: text && spelled[0],
    id: id && spelled.at(-1),
    colors: parsed,
  };
}

/** Formats without named columns. Their labels are a colour, and the names of images their ids. */
async function loadPlainVectors(source: Source): Promise<LoadedVectors> {
  const { session, paths, probes, options } = source;
  const [{ path, format }] = probes;
  warnOfNoEffect(session, path, options.roles, 'only tables have named columns');
  const hasLabels = format === 'libsvm' || (/^(idx|mtx)$/.test(format) && paths.length === 2);
  const labels = hasLabels ? 'number' : 'none';
  const samples = await loadSamplesInSession(session, paths, { ...options, labels, ids: true });
  const { ids } = samples;
  // A single name is not split: it may contain a line break.
  const names = ids?.parts.flatMap(({ rows, lines }) => (rows === 1 ? lines : lines.split('\n')));
  const values = hasLabels ? [...readExactLabels(session.arena, samples)] : undefined;
  return {
    samples,
    id: names && { name: ids!.column, values: names, isCategorical: false },
    colors: values ? [{ name: 'label', values, isCategorical: false }] : [],
  };
}

/** @throws ERR_DATA, ERR_CONFIG, ERR_LIMIT and ERR_ABORTED, as `loadSamples` does */
export function loadVectors(
  paths: readonly string[],
  given: VectorOptions,
  host: LoadHost,
): Promise<LoadedVectors> {
  const options = { ...given, labels: 'none', savesValues: true, profiles: new Map() } as const;
  const { format, delimiter, header } = options;
  return withSession(host, options, async (session) => {
    const arrays = await chooseIdxArrays(session, paths, options);
    const request = { purpose: 'samples', format, delimiter, header, arrays } as const;
    const probes = await probeFiles(session, paths, request);
    const isTable =
      probes[0].format === 'csv' && !(await findListedImages(session, paths, options));
    return (isTable ? loadTableVectors : loadPlainVectors)({ session, paths, probes, options });
  });
}
