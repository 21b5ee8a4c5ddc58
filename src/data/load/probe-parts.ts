// Probes the files of a load. Each file has one owner: the host that will parse most of it. Only the owner downloads,
// unpacks and probes it. A host that needs a few of its rows fetches their unpacked text from the owner. Of the other
// files a host keeps only how their probes differ (deltas.ts).
//
//   rank 0   lists the parts ─▶ │ sizes ─▶ │ probes parts 0…3 ─▶ │ aligns their columns ─▶ │
//   rank 1                      │ sizes ─▶ │ probes parts 4…7 ─▶ │ aligns their columns ─▶ │
import type { PartFile } from '../../base/files/address.ts';
import { findIndices, mapConcurrently, sumBy } from '../../base/lists.ts';
import { once } from '../../base/once.ts';
import { planAlignment, type InspectedPart } from '../convert/align-parts.ts';
import {
  convertFile,
  detectFormat,
  joinLabelFile,
  type FileInspection,
  type ProbeRequest,
} from '../convert/detect-format.ts';
import { dropEmptyParts } from '../convert/empty-parts.ts';
import { expandParts } from '../convert/part-files.ts';
import { findDeviatingParts } from '../convert/nested-parts.ts';
import { arePartsOfTable } from '../convert/part-names.ts';
import { resetTextFlags } from '../convert/text-flags.ts';
import { requireSameSize } from '../input-copies.ts';
import { hasNoRows } from '../probe/shapes.ts';
import type { LoadNote } from '../tasks.ts';
import { decodeDeltas, encodeDeltas } from './deltas.ts';
import { detectShare, findEarlierLead } from './detect-parts.ts';
import { statFileSize } from './file-resolver.ts';
import type { Session } from './session.ts';
import { assignHosts } from './shared-tasks.ts';
import { limits } from '../../base/limits.ts';

/** `path` is rank 0's name of the file. `copy`: this host's, if it has the file. */
type OwnedPart = Pick<PartFile, 'path'> & {
  readonly owner: number;
  readonly copy: string | undefined;
};

/** The files of a load, by path. One that is named twice is examined once. */
type OwnedParts = ReadonlyMap<string, OwnedPart>;

const isRootOnly = (parts: OwnedParts) => [...parts.values()].every(({ owner }) => owner === 0);

const statSizes = ({ files }: Session, paths: readonly string[]) =>
  Promise.all(paths.map((path) => statFileSize(files.originalPath(path))));

type Copies = {
  /** This host's names of the files. */
  readonly copies: readonly string[];
  /** Their sizes on rank 0. */
  readonly expected: Awaited<ReturnType<typeof statSizes>>;
  readonly isDivided: boolean;
};

/** Two named files may be data and labels. Joining them needs both on one host. */
const mayHaveLabelFile = (parts: readonly PartFile[], { purpose }: ProbeRequest) =>
  purpose === 'samples' && parts.length === 2 && parts.every(({ inner }) => inner === undefined);

/** Divides the files by their sizes. Rank 0 owns those that their host lacks. */
async function assignOwners(
  session: Session,
  parts: readonly PartFile[],
  { copies, expected, isDivided }: Copies,
): Promise<OwnedParts> {
  const { world, comm, files } = session;
  const sizes = world.rank === 0 ? expected : await statSizes(session, copies);
  const mayOwn = isDivided && copies.every((path, i) => path === parts[i]!.path);
  const weights = expected.map((bytes, i) => {
    if (typeof bytes !== 'number') return 0;
    requireSameSize({ path: parts[i]!.path, bytes }, { rank: world.rank, size: sizes[i]! });
    return bytes;
  });
  const shareBytes = Math.ceil(sumBy(weights) / world.size);
  files.setShareBytes(shareBytes);
  const ranks = assignHosts(session, weights, shareBytes);
  const lacking = findIndices(
    ranks,
    (rank, i) => rank === world.rank && !(mayOwn && sizes[i] === weights[i]),
  );
  const declined = new Set(parts.length > 1 ? (await comm.allGather(lacking)).flat() : []);
  const owned = parts.map(({ path }, i) => {
    const owner = i === 0 || declined.has(i) ? 0 : ranks[i]!;
    return {
      path,
      owner,
      copy: sizes[i] === 'none' ? undefined : copies[i],
    };
  });
  return new Map(owned.map((part) => [part.path, part]));
}

/** Leaves out the row groups of a Parquet file. A host that parses some of them reads them from the footer. */
function toOutline(inspection: FileInspection): FileInspection {
  const { probe } = inspection;
  const { typed } = probe;
  if (typed?.format !== 'parquet' || typed.chunks.length <= 1) return inspection;
  const chunks = [{ first: typed.chunks[0]!.first, last: typed.chunks.at(-1)!.last }];
  return { ...inspection, probe: { ...probe, typed: { ...typed, chunks, isOutline: true } } };
}

const withPath = (inspection: FileInspection, path: string): FileInspection => ({
  ...inspection,
  probe: { ...inspection.probe, path },
});

/** The inspections of all hosts. All have the paths, so they send their numbers. Rank 0 reports the `notes` of all. */
async function exchangeInspections(
  session: Session,
  parts: OwnedParts,
  { own, notes }: { readonly own: readonly FileInspection[]; readonly notes: readonly LoadNote[] },
): Promise<readonly FileInspection[]> {
  const { world, comm } = session;
  const paths = [...parts.keys()];
  const numbers = new Map(paths.map((path, i) => [path, i]));
  const files = own.map(({ probe }) => numbers.get(probe.path)!);
  numbers.clear();
  const outlines = own.map((one) => withPath(toOutline(one), ''));
  const findBase = () => Promise.resolve(outlines.find(({ probe }) => !hasNoRows(probe)) ?? null);
  const isDeferred = isRootOnly(parts);
  const base = parts.size > 1 ? await session.broadcast(findBase, { isDeferred }) : null;
  const sent = { files, deltas: encodeDeltas(base, outlines), notes };
  const hosts = isDeferred
    ? [await session.broadcast(() => Promise.resolve(sent))]
    : await comm.allGather(sent);
  if (world.rank === 0) hosts.flatMap((host) => host.notes).forEach(session.notify);
  return hosts.flatMap((host, rank) =>
    rank === world.rank
      ? own
      : decodeDeltas(base, host.deltas).map((one, i) => withPath(one, paths[host.files[i]!]!)),
  );
}

/** Runs `inspect` on each host, and returns the results of all by path. */
async function gatherInspections(
  session: Session,
  parts: OwnedParts,
  inspect: (session: Session) => Promise<readonly FileInspection[]>,
): Promise<ReadonlyMap<string, FileInspection>> {
  const notes: LoadNote[] = [];
  const isRoot = session.world.rank === 0;
  const own = await inspect(isRoot ? session : { ...session, notify: (note) => notes.push(note) });
  const all =
    session.world.size === 1 ? own : await exchangeInspections(session, parts, { own, notes });
  return new Map(all.map((one) => [one.probe.path, one]));
}

/** Probes the files on their owners. */
async function detectParts(
  session: Session,
  { parts, areParts }: { readonly parts: OwnedParts; readonly areParts: boolean },
  request: ProbeRequest,
) {
  const { world, tableStart } = session;
  const own = [...parts.values()].filter(({ owner }) => owner === world.rank);
  const paths = own.map(({ path }) => path);
  const share = {
    paths,
    isRootOnly: isRootOnly(parts),
    areParts: tableStart !== undefined || areParts,
    findEarlierLead: once(() => findEarlierLead(session, paths, request)),
  };
  if (tableStart?.needsLead) await share.findEarlierLead();
  return gatherInspections(session, parts, (host) =>
    detectShare(host, share, { ...request, mayBeEmpty: parts.size > 1 }),
  );
}

/** Probes the parts again that have read a list differently from the rest. */
async function reconcileLists(
  session: Session,
  detected: ReadonlyMap<string, FileInspection>,
  { request, parts }: { readonly request: ProbeRequest; readonly parts: OwnedParts },
): Promise<ReadonlyMap<string, FileInspection>> {
  const { paths, knownColumns } = findDeviatingParts(
    Array.from(detected.values(), ({ probe }) => probe),
  );
  if (paths.length === 0) return detected;
  const { files, texts, world } = session;
  const own = paths.filter((path) => parts.get(path)!.owner === world.rank);
  for (const path of own) {
    files.alias(path, files.originalPath(path));
    texts.forget(path);
  }
  const detect = (host: Session) =>
    detectShare(host, { paths: own, areParts: true, knownColumns }, request);
  return new Map([...detected, ...(await gatherInspections(session, parts, detect))]);
}

/** Probes the files of `plan` again, on their owners. */
async function alignParts(
  session: Session,
  { parts, table }: { readonly parts: OwnedParts; readonly table: readonly InspectedPart[] },
  plan: ReturnType<typeof planAlignment>,
): Promise<readonly FileInspection[]> {
  if (plan.size === 0) return table.map(({ inspection }) => inspection);
  const steps = [...plan].filter(([path]) => parts.get(path)!.owner === session.world.rank);
  const aligned = await gatherInspections(session, parts, (host) =>
    mapConcurrently(steps, host.pool.threads + limits.remoteConnections, ([, align]) =>
      align(host),
    ),
  );
  return table.map(({ path, inspection }) => aligned.get(path) ?? inspection);
}

/** Makes the files of other owners readable on this host. It reads few of them, so most wait for their first use. */
async function linkParts(
  session: Session,
  parts: OwnedParts,
  inspections: readonly FileInspection[],
): Promise<void> {
  const { world, files, texts, whole } = session;
  // Unpacking again costs less than receiving all of the text, or than one host sending it to all.
  const mayUnpack = whole || isRootOnly(parts);
  const link = async ({ probe, place, packing, known, table }: FileInspection) => {
    const { path, owner, copy } = parts.get(probe.path)!;
    const text = texts.of(path);
    if (copy === undefined || (place !== undefined && !(packing && mayUnpack))) {
      await files.mirror(path, probe.bytes, { rank: owner, path: place ?? path });
    } else if (text.was.size === 0) {
      files.alias(path, files.originalPath(copy));
      if (packing !== undefined) await convertFile(session, path, { wrapping: packing });
    }
    if (table !== undefined) text.table = table;
    resetTextFlags(text, known);
  };
  const others = inspections.filter(({ probe }) => parts.get(probe.path)!.owner !== world.rank);
  const byPath = new Map(others.map((one) => [one.probe.path, one]));
  files.setLinker((path) => (byPath.has(path) ? link(byPath.get(path)!) : undefined));
  // The first file describes the table. Images and idx files are read without parse tasks.
  for (const [i, { probe }] of inspections.entries())
    if (i === 0 || probe.format === 'images' || probe.format === 'idx')
      await files.link(probe.path);
}

/** Probes the files, and gives them the same columns. All hosts call this, and get the same result. */
export async function probeParts(
  session: Session,
  named: readonly string[],
  request: ProbeRequest,
): Promise<readonly FileInspection[]> {
  const { world, files, notify } = session;
  const listParts = async () => {
    const all = await expandParts(named, { ...files, notify });
    const paths = all.map(({ path }) => path);
    const isExpanded = paths.some((path, i) => path !== named[i]);
    return { listed: all, isExpanded, expected: await statSizes(session, paths) };
  };
  // Rank 0 probes a single file alone, and several are divided in the next round.
  const { listed, isExpanded, expected } = await session.broadcast(listParts, { isDeferred: true });
  const copies = listed.map(({ path }, i) => (isExpanded ? path : (named[i] ?? path)));
  const mayJoin = mayHaveLabelFile(listed, request);
  const parts = await assignOwners(session, listed, { copies, expected, isDivided: !mayJoin });
  const separate = await detectParts(
    session,
    { parts, areParts: arePartsOfTable(listed) },
    request,
  );
  const found = mayJoin
    ? await gatherInspections(session, parts, (host) =>
        joinLabelFile(host, world.rank === 0 ? [...separate.values()] : [], request),
      )
    : separate;
  const detected = await reconcileLists(session, found, { request, parts });
  const all = listed.flatMap((part) => {
    const inspection = detected.get(part.path);
    return inspection === undefined ? [] : [{ ...part, inspection }];
  });
  const reporter = { notify: world.rank === 0 ? notify : () => undefined };
  const kept = dropEmptyParts(reporter, all);
  // If all files are empty, fail as the first one does on its own.
  if (kept.length === 0)
    await session.broadcast(() => detectFormat(session, all[0]!.path, request));
  const table = kept.length === 0 ? all.slice(0, 1) : kept;
  const inspections = await alignParts(
    session,
    { parts, table },
    planAlignment(reporter, table, request),
  );
  await linkParts(session, parts, inspections);
  return inspections;
}
