// The output folder of predict and recommend, on a shared disk or in a bucket. Every run has a random id:
//
//   rank 0      locks the folder; writes _started-perpetuum-ID; removes what failed runs have left
//   each host   writes part-BATCH-RANK-perpetuum-ID.EXT, each atomically
//   rank 0      checks that the folder has these parts, and removes all others; removes _started-…; writes _SUCCESS
//
// If the folder has a result, the hosts write hidden files instead, .staged-BATCH-RANK-perpetuum-ID, and swap the results
// at the end. Meanwhile a commit log in the format of Databricks says which parts are valid:
//
//   rank 0      writes _committed_perpetuum, for the old parts; removes _SUCCESS
//   each host   gives its files their names
//   rank 0      replaces the log by one for the new parts: the commit. It goes on as above, and removes the log
//
// A run never reuses the parts of another, so it may follow a killed one with any hosts, model and input. Its files are
// recognized by their names, and no others are removed. A bucket has no lock: of two runs there, the earlier one fails.
import { randomBytes } from 'node:crypto';
import { attempt } from '../../base/attempt.ts';
import { broadcast, collective } from '../../base/collective.ts';
import { SystemError } from '../../base/errors.ts';
import { msg } from '../../base/message.ts';
import { isAddress } from '../../base/files/address.ts';
import type { Lock } from '../../base/files/lock.ts';
import { lockFolder, resultLockName } from '../../base/files/locked-folder.ts';
import { parseOutputName } from '../../base/files/output-formats.ts';
import { readPermissions, type Permissions } from '../../base/files/permissions.ts';
import { formatTruncatedList } from '../../base/lists.ts';
import type { World } from '../../base/world.ts';
import { requireBucket } from '../../data/remote/folder.ts';
import type { JobHooks, PredictJob, RecommendJob } from '../job.ts';
import { withOutput } from '../writers/output.ts';
import { namesByFolder } from '../guard/own-files.ts';
import type { ByteSink } from '../writers/table-writer.ts';
import { listNames, readText, removeNames, renameFiles } from './folder-files.ts';

type FolderJob = (PredictJob | RecommendJob) & { readonly out: string };

export type PartFolder = {
  /** Removes what failed runs have left. All hosts call it before their first part; further calls do nothing. */
  readonly begin: () => Promise<void>;
  /** Writes this host's part of a batch. The names of parts sort by batch, then by rank. */
  readonly writePart: <T>(batch: number, body: (sink: ByteSink) => Promise<T>) => Promise<T>;
};

/** A run in the folder `out`. `started`: the name of its marker. */
type FolderRun = {
  readonly out: string;
  readonly started: string;
  readonly world: World;
  readonly hooks: JobHooks;
  /** Those of the earlier result, for its parts and for its markers. */
  readonly permissions: Partial<Record<'parts' | 'markers', Permissions>>;
};

const SUCCESS = '_SUCCESS';
const COMMIT_LOG = '_committed_perpetuum';

const isOwn = (name: string) => namesByFolder.parts.test(name);

const toStagedName = (part: string) => part.replace(/^part(-[^.]+).*/, '.staged$1');

const writeText = ({ out, hooks, permissions }: FolderRun, name: string, text = '') =>
  withOutput(
    out + name,
    hooks,
    async (write) => (text === '' ? undefined : write(Buffer.from(text))),
    {
      permissions: permissions.markers,
      isEntry: true,
    },
  );

const writeLog = (run: FolderRun, log: Record<'added' | 'removed', readonly string[]>) =>
  writeText(run, COMMIT_LOG, JSON.stringify(log));

const onRankZero = (world: World, step: () => Promise<void>) =>
  collective(world, 'output folder', async () => world.rank === 0 && step());

/** @throws ERR_CONFIG if the folder has other files that a reader would take for parts of the result */
async function checkFolder(out: string): Promise<void> {
  const names = await listNames(out);
  const isForeign = (name: string) =>
    name === SUCCESS ? !names.some(isOwn) : !isOwn(name) && !/^[._]/.test(name);
  const foreign = names.filter(isForeign);
  if (foreign.length === 0) return;
  const rule = msg`--out ${out} has files that are not from predict or recommend: ${formatTruncatedList(foreign)}`;
  throw new SystemError('ERR_CONFIG', msg`${rule}\nchoose an empty folder, or remove them`);
}

/** Creates, checks and locks the folder. @throws ERR_CONFIG, ERR_LIMIT */
async function claimFolder(out: string): Promise<Lock | undefined> {
  const check = () => checkFolder(out);
  if (!isAddress(out))
    return lockFolder(out, { what: msg`--out ${out}`, lockName: resultLockName, check });
  requireBucket(out);
  await check();
  return undefined;
}

async function readResultPermissions(out: string): Promise<FolderRun['permissions']> {
  const names = isAddress(out) ? [] : await listNames(out);
  const paths = names.filter((name) => /^part-/.test(name)).map((name) => out + name);
  const parts = await readPermissions(paths);
  const markers = parts && ((await readPermissions([out + SUCCESS, out + COMMIT_LOG])) ?? parts);
  return parts && markers ? { parts, markers } : {};
}

/** The names in the folder, except the run's marker and `files`. @throws ERR_CONFIG if one of these is missing */
async function listOthers({ out, started }: FolderRun, files: readonly string[]) {
  const others = new Set(await listNames(out));
  const missing = [started, ...files].filter((name) => !others.delete(name));
  if (missing.length === 0) return others;
  const rule = msg`--out ${out} has lost files of this run: ${formatTruncatedList(missing)}`;
  throw new SystemError(
    'ERR_CONFIG',
    msg`${rule}\nmake sure that no other run writes there, and start again`,
  );
}

/** The parts of the complete result in a folder with these names; none if it has no such result. @throws ERR_CONFIG */
async function findResult(out: string, names: ReadonlySet<string>): Promise<readonly string[]> {
  if (names.has(SUCCESS) || !names.has(COMMIT_LOG))
    return [...names].filter((name) => names.has(SUCCESS) && /^part-/.test(name) && isOwn(name));
  const text = await readText(out, COMMIT_LOG);
  const added = attempt(() => [...(JSON.parse(text!) as { added: string[] }).added]);
  if (added !== undefined) return added.every((name) => names.has(name)) ? added : [];
  const rule = msg`--out ${out}: ${COMMIT_LOG} cannot be read, and only it says which parts are valid`;
  throw new SystemError('ERR_CONFIG', msg`${rule}\ncheck its permissions, or empty the folder`);
}

/** A bucket renames a file by copying it. @throws ERR_CONFIG without the permission to read */
async function checkCanRename({ out, started }: FolderRun): Promise<void> {
  if (!isAddress(out) || (await readText(out, started)) !== undefined) return;
  await removeNames(out, [started]);
  const rule = msg`--out ${out} cannot be read, so its earlier result cannot be kept until the new one is complete`;
  throw new SystemError('ERR_CONFIG', msg`${rule}\ngrant s3:GetObject, or choose an empty folder`);
}

/** Leaves only the last complete result, also if a run was killed while it swapped the results. Returns its parts. */
async function restoreResult(run: FolderRun): Promise<readonly string[]> {
  const { out } = run;
  const names = await listOthers(run, []);
  const parts = new Set(await findResult(out, names));
  if (parts.size > 0) await checkCanRename(run);
  const removeIfPresent = (name: string) => removeNames(out, names.has(name) ? [name] : []);
  if (parts.size === 0) for (const name of [COMMIT_LOG, SUCCESS]) await removeIfPresent(name);
  await removeNames(
    out,
    [...names].filter((name) => isOwn(name) && name !== COMMIT_LOG && !parts.has(name)),
  );
  if (parts.size === 0) return [];
  if (!names.has(SUCCESS)) await writeText(run, SUCCESS);
  await removeIfPresent(COMMIT_LOG);
  return [...parts];
}

/**
 * Makes the parts of all hosts the folder's result. `own`: those of this host. `previous`: the parts of the result that
 * they replace, which only rank 0 knows; undefined if there is none, so that the new parts have their names already.
 */
async function commit(
  run: FolderRun,
  own: readonly string[],
  previous: readonly string[] | undefined,
): Promise<void> {
  const { out, started, world } = run;
  const parts = (await collective(world, 'parts', (comm) => comm.allGather(own))).flat();
  if (previous !== undefined) {
    await onRankZero(world, async () => {
      await listOthers(run, parts.map(toStagedName));
      await writeLog(run, { added: previous, removed: parts });
      await removeNames(out, [SUCCESS]);
    });
    const renames = own.map((name) => [toStagedName(name), name] as const);
    await collective(world, 'part names', () => renameFiles(out, renames));
  }
  await broadcast(world, async () => {
    const others = await listOthers(run, parts);
    // A host of a killed run may have finished one more part.
    const removed = [...others].filter((name) => isOwn(name) && name !== COMMIT_LOG);
    if (previous !== undefined) await writeLog(run, { added: parts, removed });
    await removeNames(out, removed);
    await removeNames(out, [started]);
    await writeText(run, SUCCESS);
    if (previous !== undefined) await removeNames(out, [COMMIT_LOG]);
    return null;
  });
}

/** @throws ERR_CONFIG if this host does not see the marker that rank 0 has written */
async function checkShared(out: string, marker: string, rank: number): Promise<void> {
  // Opening the file bypasses the cached listing of a network file system.
  if (isAddress(out) || (await readText(out, marker)) !== undefined) return;
  const rule = msg`--out ${out} must be the same folder on all hosts, but differs on ranks 0 and ${rank}`;
  throw new SystemError(
    'ERR_CONFIG',
    msg`${rule}\nuse a shared file system, or --out s3://bucket/folder/`,
  );
}

function chooseExtension(job: FolderJob): string {
  const format = job.as ?? (job.command === 'recommend' && job.json ? 'jsonl' : 'txt');
  return parseOutputName(job.out).gzip ? `${format}.gz` : format;
}

const pad = (index: number, digits: number) => String(index).padStart(digits, '0');

async function writeParts<T>(
  job: FolderJob,
  { world, hooks }: Pick<FolderRun, 'world' | 'hooks'>,
  body: (folder: PartFolder) => Promise<T>,
): Promise<T> {
  const { out } = job;
  const { rank } = world;
  const { id, permissions } = await broadcast(world, async () => ({
    id: `perpetuum-${randomBytes(6).toString('hex')}`,
    permissions: await readResultPermissions(out),
  }));
  const run = { out, started: `_started-${id}`, world, hooks, permissions };
  const asPart = { permissions: permissions.parts, isEntry: true };
  let previous: readonly string[] | undefined;
  const start = async () => {
    await collective(world, 'first rows', () => Promise.resolve());
    await onRankZero(world, () => writeText(run, run.started));
    await collective(world, 'shared folder', () => checkShared(out, run.started, rank));
    await collective(world, 'earlier result', async (comm) => {
      const parts = rank === 0 ? await restoreResult(run) : [];
      if ((await comm.allGather(parts.length > 0))[0]) previous = parts;
    });
  };
  let starting: Promise<void> | undefined;
  const begin = () => (starting ??= start());
  const names: string[] = [];
  const result = await body({
    begin,
    async writePart(batch, write) {
      const name = `part-${pad(batch, 6)}-${pad(rank, 4)}-${id}.${chooseExtension(job)}`;
      const written = await (previous === undefined
        ? withOutput(out + name, hooks, write, { ...asPart, stagingPath: `${out}.${name}` })
        : withOutput(out + toStagedName(name), hooks, write, asPart));
      names.push(name);
      return written;
    },
  });
  await begin();
  await commit(run, names, previous);
  return result;
}

/** Runs `body` on all hosts, and makes its parts the folder's result if it succeeds on all. */
export async function withPartFolder<T>(
  job: FolderJob,
  context: Pick<FolderRun, 'world' | 'hooks'>,
  body: (folder: PartFolder) => Promise<T>,
): Promise<T> {
  let lock: Lock | undefined;
  try {
    await onRankZero(context.world, async () => void (lock = await claimFolder(job.out)));
    return await writeParts(job, context, body);
  } finally {
    lock?.release();
  }
}
