// Gives the files of a load the same columns: some may lack partition columns (hive-partitions.ts) or have another
// column order (match-parts.ts). Such files are then read with other fields. Only text files of ratings are rewritten.
import { formatTruncatedList } from '../../base/lists.ts';
import type { Session } from '../load/session.ts';
import { findRoleCandidates } from '../probe/roles.ts';
import { deduplicateNames } from '../../base/column-names.ts';
import { scanFirstRows } from '../probe/csv.ts';
import { haveSameHeadings, listHeadings, type CsvShape } from '../probe/shapes.ts';
import {
  convertFile,
  detectFormat,
  probeTypedFile,
  type FileInspection,
  type ProbeRequest,
} from './detect-format.ts';
import { findPartitionColumns, parsePartitions } from './hive-partitions.ts';
import { listSources, matchParts, type ColumnSource, type PartColumns } from './match-parts.ts';
import { findNestedColumns } from './nested-parts.ts';
import { arePartsOfTable } from './part-names.ts';
import type { PartFile } from '../../base/files/address.ts';
import { foldName } from '../../base/column-names.ts';

export type InspectedPart = PartFile & { readonly inspection: FileInspection };

/** True if a load reads the partition column `key`. A model reads those that it knows, even from a single file. */
function isRead(key: string, columns: readonly string[], request: ProbeRequest): boolean {
  const { purpose, names = [], roles, usual } = request;
  if (purpose === 'samples')
    return request.columns === undefined ? columns.includes(key) : names.includes(key);
  if (purpose !== 'ratings') return false;
  if (Object.values({ ...usual, ...roles }).includes(key)) return true;
  const hasRole = (['user', 'item', 'rating'] as const).some(
    (role) => findRoleCandidates(role, [key]).best.length > 0,
  );
  return hasRole && columns.includes(key);
}

/** Describes the columns of each file, and warns of partition columns that cannot be added. */
function describeParts(
  { notify }: Pick<Session, 'notify'>,
  files: readonly InspectedPart[],
  request: ProbeRequest,
): readonly PartColumns[] {
  const unread = new Set<string>();
  const columns = findPartitionColumns(files);
  const probes =
    request.purpose === 'samples' ? files.map(({ inspection }) => inspection.probe) : [];
  const nested = findNestedColumns(probes, request.names);
  const parts = files.map(({ inspection: { probe, omitsMissing = false } }, i) => {
    const headings = listHeadings(probe);
    const present = new Set(headings.map(foldName));
    const partitions = new Map<string, string>();
    for (const [key, value] of parsePartitions(probe.path)) {
      if (present.has(foldName(key))) continue;
      if (headings.length > 0 && isRead(key, columns, request)) partitions.set(key, value);
      else if (columns.includes(key)) unread.add(`"${key}"`);
    }
    return { headings, partitions, omitsMissing, nested: nested[i] ?? new Map() };
  });
  if (unread.size > 0 && request.purpose !== 'ratings' && request.columns === undefined) {
    const what = `ignoring partition columns in the paths: ${formatTruncatedList([...unread])}`;
    const rule = 'they are only added to sample tables with a header';
    notify({ text: `${files[0]!.path}: ${what}; ${rule}`, doubt: true });
  }
  return parts;
}

type ArrangedPart = PartColumns & { readonly sources: readonly ColumnSource[] };

/** The columns of the table that a file lacks. */
function listAbsent({ partitions, nested, sources }: ArrangedPart): string[] {
  const present = new Set([...partitions.keys(), ...[...nested.values()].flat()]);
  return sources.flatMap(({ name, from }) => (from === '' && !present.has(name) ? name : []));
}

/** Those of a model's optional columns that are not among `names`. */
function findLacking(names: readonly string[], { optionalNames = [] }: ProbeRequest): string[] {
  if (names.length === 0 || optionalNames.length === 0) return [];
  const present = new Set(names.map(foldName));
  return optionalNames.filter((name) => !present.has(foldName(name)));
}

/** Appends the optional columns that a file lacks, unless it has no column of the model, and so is the wrong file. */
function addOptional(
  sources: readonly ColumnSource[],
  { omitsMissing }: PartColumns,
  request: ProbeRequest,
) {
  const names = sources.map(({ name }) => name);
  const known = new Set(request.names?.map(foldName));
  if (!omitsMissing && !names.some((name) => known.has(foldName(name)))) return sources;
  return [...sources, ...findLacking(names, request).map((name) => ({ name, from: '' }))];
}

/** Warns once of each set of columns that some files lack. */
function warnOfAbsentColumns(
  { notify }: Pick<Session, 'notify'>,
  files: readonly (ArrangedPart & { readonly path: string })[],
): void {
  const groups = new Map<string, { readonly path: string; readonly others: number }>();
  for (const file of files) {
    const { path } = file;
    const absent = listAbsent(file);
    if (absent.length === 0) continue;
    const list = formatTruncatedList(absent.map((name) => `"${name}"`));
    const group = groups.get(list);
    groups.set(list, group ? { ...group, others: group.others + 1 } : { path, others: 0 });
  }
  for (const [list, { path, others }] of groups) {
    const where = others === 0 ? path : `${path} and ${others} more`;
    notify({
      text: `${where}: no record has ${list}; treating these values as missing`,
      doubt: true,
    });
  }
}

/** The shape that a text file would have with the columns `sources`. */
function arrangeShape(shape: CsvShape, sources: readonly ColumnSource[]): CsvShape {
  const headings = sources.map(({ name }) => name);
  const origins = sources.map(({ from }) => (typeof from === 'string' ? from.normalize() : from));
  const positions = new Map(origins.map((from, field) => [from, field]));
  const move = (field: number) => positions.get(field)!;
  // 0 is a plain number, about which the scan has nothing to report.
  const row = origins.map((from) => (typeof from === 'string' ? from : '0'));
  const delimiter = String.fromCharCode(shape.delimiter);
  const constants = scanFirstRows({ rows: [row], columns: row.length, delimiter });
  const { texts, rising = [], measured = [], narrow = [] } = shape;
  return {
    ...constants,
    ...shape,
    fields: sources.length,
    names: deduplicateNames(headings),
    headings,
    stored: { headings: shape.headings, origins },
    texts: [...texts.map(move), ...constants.texts],
    rising: rising.map(move),
    measured: measured.map(move),
    narrow: [
      ...narrow.map((range) => ({ ...range, field: move(range.field) })),
      ...(constants.narrow ?? []),
    ],
  };
}

async function alignPart(
  session: Session,
  {
    inspection,
    sources,
    isFirst,
  }: InspectedPart & { readonly isFirst: boolean; readonly sources: readonly ColumnSource[] },
  request: ProbeRequest,
): Promise<FileInspection> {
  const { probe, table } = inspection;
  const { path, typed, shape } = probe;
  // Only the first file's rows are examined.
  if (typed !== undefined && shape?.kind === 'csv' && !isFirst) {
    const arranged = { ...arrangeShape(shape, sources), stored: undefined };
    return { ...inspection, probe: { ...probe, shape: arranged, typed: { ...typed, sources } } };
  }
  if (typed !== undefined) {
    const arranged = await probeTypedFile(session, path, request, {
      format: typed.format,
      sources,
    });
    return { ...inspection, probe: arranged! };
  }
  if (shape?.kind === 'csv')
    return { ...inspection, probe: { ...probe, shape: arrangeShape(shape, sources) } };
  await convertFile(session, path, { wrapping: 'columns', part: { probe, sources } });
  // A converted table knows of its header already, and would warn that the option has no effect.
  return detectFormat(session, path, table ? request : { ...request, header: true });
}

/** For each file that needs other columns, by path: the function with which its owner probes it again. */
export function planAlignment(
  reporter: Pick<Session, 'notify'>,
  files: readonly InspectedPart[],
  request: ProbeRequest,
): ReadonlyMap<string, (session: Session) => Promise<FileInspection>> {
  const first = files[0]!.inspection.probe;
  const isAligned = ({ inspection: { probe } }: InspectedPart) =>
    haveSameHeadings(probe, first) &&
    parsePartitions(probe.path).size + (probe.emptyColumns?.length ?? 0) === 0;
  if (files.every(isAligned) && findLacking(listHeadings(first), request).length === 0)
    return new Map();
  const parts = describeParts(reporter, files, request);
  const isSamples = request.purpose === 'samples';
  // Files of ratings are read by their own names, in any order.
  const lists =
    isSamples && parts.every(({ headings }) => headings.length > 0)
      ? matchParts(parts, arePartsOfTable(files))
      : parts.map((part) => listSources(part, isSamples));
  const changed = files
    .map((file, i) => ({
      ...file,
      ...parts[i]!,
      sources: addOptional(lists[i]!, parts[i]!, request),
      isFirst: file.path === files[0]!.path,
    }))
    .filter(
      ({ sources, nested }) => nested.size > 0 || sources.some(({ from }, at) => from !== at),
    );
  warnOfAbsentColumns(reporter, changed);
  const align = async (session: Session, file: (typeof changed)[number]) => {
    const aligned = await alignPart(session, file, request);
    const absentColumns = [...(aligned.probe.absentColumns ?? []), ...listAbsent(file)];
    return absentColumns.length === 0
      ? aligned
      : { ...aligned, probe: { ...aligned.probe, absentColumns } };
  };
  return new Map(changed.map((file) => [file.path, (session) => align(session, file)]));
}
