// Gives the files of a load the same columns: some may lack partition columns (hive-partitions.ts) or have another
// column order (match-parts.ts). Typed files are then read with other fields, and text files are rewritten.
import { awaitAllSettled, formatTruncatedList } from '../../base/lists.ts';
import type { Session } from '../load/session.ts';
import { findRoleCandidates } from '../probe/roles.ts';
import type { Probe } from '../probe/shapes.ts';
import { foldName } from '../table/rewritten-names.ts';
import {
  convertFile,
  detectFormat,
  probeTypedFile,
  type FileInspection,
  type ProbeRequest,
} from './detect-format.ts';
import { findPartitionColumns, parsePartitions } from './hive-partitions.ts';
import { listSources, matchParts, type ColumnSource, type PartColumns } from './match-parts.ts';
import type { PartFile } from '../../base/files/address.ts';

function listHeadings({ shape }: Probe): readonly string[] {
  if (shape?.kind === 'csv') return shape.headings;
  return shape?.kind === 'ratings' ? shape.names : [];
}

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
  { texts, notify }: Session,
  probes: readonly Probe[],
  columns: readonly string[],
  request: ProbeRequest,
): readonly PartColumns[] {
  const unread = new Set<string>();
  const parts = probes.map((probe) => {
    const headings = listHeadings(probe);
    const present = new Set(headings.map(foldName));
    const partitions = new Map<string, string>();
    for (const [key, value] of parsePartitions(probe.path)) {
      if (present.has(foldName(key))) continue;
      if (headings.length > 0 && isRead(key, columns, request)) partitions.set(key, value);
      else if (columns.includes(key)) unread.add(`"${key}"`);
    }
    return { headings, partitions, omitsMissing: texts.of(probe.path).was.has('JSON') };
  });
  if (unread.size > 0 && request.purpose !== 'ratings' && request.columns === undefined) {
    const what = `ignoring partition columns in the paths: ${formatTruncatedList([...unread])}`;
    const rule = 'they are only added to sample tables with a header';
    notify({ text: `${probes[0]!.path}: ${what}; ${rule}`, doubt: true });
  }
  return parts;
}

function warnOfAbsentColumns(
  { notify }: Session,
  path: string,
  { partitions }: PartColumns,
  sources: readonly ColumnSource[],
): void {
  const absent = sources.filter(({ name, from }) => from === '' && !partitions.has(name));
  if (absent.length === 0) return;
  const list = formatTruncatedList(absent.map(({ name }) => `"${name}"`));
  notify({ text: `${path}: no record has ${list}; treating these values as missing`, doubt: true });
}

/** Rewrites the files that need it, and returns the inspections of all. */
export async function alignParts(
  session: Session,
  files: readonly PartFile[],
  inspections: readonly FileInspection[],
  request: ProbeRequest,
): Promise<readonly FileInspection[]> {
  const probes = inspections.map(({ probe }) => probe);
  const parts = describeParts(session, probes, findPartitionColumns(files), request);
  const isSamples = request.purpose === 'samples';
  // Files of ratings are read by their own names, in any order.
  const lists =
    isSamples && parts.every(({ headings }) => headings.length > 0)
      ? matchParts(parts)
      : parts.map((part) => listSources(part, isSamples));
  const align = async (i: number) => {
    const [probe, sources] = [probes[i]!, lists[i]!];
    if (sources.every(({ from }, at) => from === at)) return inspections[i]!;
    warnOfAbsentColumns(session, probe.path, parts[i]!, sources);
    if (probe.typed !== undefined) {
      const { format } = probe.typed;
      const typed = await probeTypedFile(session, probe.path, request, { format, sources });
      return { ...inspections[i]!, probe: typed! };
    }
    await convertFile(session, probe.path, { wrapping: 'columns', part: { probe, sources } });
    // A converted table knows of its header already, and would warn that the option has no effect.
    const isConverted = session.texts.of(probe.path).table !== undefined;
    return detectFormat(session, probe.path, isConverted ? request : { ...request, header: true });
  };
  // A file that is named twice is rewritten once.
  const indices = new Map(probes.map(({ path }, i) => [path, i]));
  const aligned = new Map([...indices].map(([path, i]) => [path, align(i)]));
  return awaitAllSettled(probes.map(({ path }) => aligned.get(path)!));
}
