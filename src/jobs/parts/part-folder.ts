// The output folder of predict and recommend, on a shared disk or in a bucket. Every run has a random id:
//
//   rank 0      writes _started-perpetuum-ID; removes _SUCCESS, then the files of other runs
//   each host   writes part-BATCH-RANK-perpetuum-ID.EXT, each atomically
//   rank 0      checks that the folder has exactly these parts; removes _started-…; writes _SUCCESS
//
// A run never reuses the parts of another, so it may follow a killed one with any hosts, model and input. Its files are
// recognized by their names, and no others are removed. Of two runs at the same time, the earlier one fails.
import { randomBytes } from 'node:crypto';
import { readdir, readFile, rm } from 'node:fs/promises';
import { broadcast, collective } from '../../base/collective.ts';
import { SystemError } from '../../base/errors.ts';
import { msg } from '../../base/message.ts';
import { isAddress } from '../../base/files/address.ts';
import { makeFolder } from '../../base/files/atomic-file.ts';
import { toWriteError } from '../../base/files/failure.ts';
import { parseOutputName } from '../../base/files/output-formats.ts';
import { limits } from '../../base/limits.ts';
import { awaitAllSettled, formatTruncatedList } from '../../base/lists.ts';
import type { World } from '../../base/world.ts';
import { listFiles, removeFile, requireBucket } from '../../data/remote/folder.ts';
import type { JobHooks, PredictJob, RecommendJob } from '../job.ts';
import { withOutput } from '../writers/output.ts';
import { namesByFolder } from '../guard/own-files.ts';
import type { ByteSink } from '../writers/table-writer.ts';

type FolderJob = (PredictJob | RecommendJob) & { readonly out: string };

export type PartFolder = {
  /** Removes earlier results. All hosts call it before their first part; further calls do nothing. */
  readonly begin: () => Promise<void>;
  /** Writes this host's part of a batch. The names of parts sort by batch, then by rank. */
  readonly writePart: <T>(batch: number, body: (sink: ByteSink) => Promise<T>) => Promise<T>;
};

const SUCCESS = '_SUCCESS';

const isOwn = (name: string) => namesByFolder.parts.test(name);

async function listNames(out: string): Promise<readonly string[]> {
  if (!isAddress(out)) {
    return readdir(out).catch((cause: unknown) =>
      Promise.reject(toWriteError(msg`--out ${out}`, cause)),
    );
  }
  const names = await listFiles(out);
  // Some tools create an empty object for a folder.
  if (names !== undefined) return names.filter((name) => name !== '');
  const rule = msg`--out ${out} cannot be listed, so parts of an earlier run cannot be ruled out`;
  throw new SystemError(
    'ERR_CONFIG',
    msg`${rule}\ncheck the bucket's name, and the permission s3:ListBucket`,
  );
}

async function removeNames(out: string, names: readonly string[]): Promise<void> {
  const remove = (name: string) =>
    isAddress(out) ? removeFile(out, name) : rm(out + name, { force: true });
  try {
    for (let at = 0; at < names.length; at += limits.remoteConnections)
      await awaitAllSettled(names.slice(at, at + limits.remoteConnections).map(remove));
  } catch (cause) {
    throw toWriteError(msg`--out ${out}`, cause);
  }
}

/** Creates the folder. @throws ERR_CONFIG if it has other files that a reader would take for parts of the result */
async function prepareFolder(out: string): Promise<void> {
  if (isAddress(out)) requireBucket(out);
  else
    await makeFolder(out).catch((cause: unknown) =>
      Promise.reject(toWriteError(msg`--out ${out}`, cause)),
    );
  const names = await listNames(out);
  const isForeign = (name: string) =>
    name === SUCCESS ? !names.some(isOwn) : !isOwn(name) && !/^[._]/.test(name);
  const foreign = names.filter(isForeign);
  if (foreign.length === 0) return;
  const rule = msg`--out ${out} has files that are not from predict or recommend: ${formatTruncatedList(foreign)}`;
  throw new SystemError('ERR_CONFIG', msg`${rule}\nchoose an empty folder, or remove them`);
}

/** Removes the files of all runs, except `kept`. @throws ERR_CONFIG if one of these is missing */
async function keepOnly(out: string, kept: readonly string[]): Promise<void> {
  const others = new Set(await listNames(out));
  const missing = kept.filter((name) => !others.delete(name));
  if (missing.length > 0) {
    const rule = msg`--out ${out} has lost files of this run: ${formatTruncatedList(missing)}`;
    throw new SystemError(
      'ERR_CONFIG',
      msg`${rule}\nmake sure that no other run writes there, and start again`,
    );
  }
  if (others.has(SUCCESS)) await removeNames(out, [SUCCESS]);
  await removeNames(out, [...others].filter(isOwn));
}

/** @throws ERR_CONFIG if this host does not see the marker that rank 0 has written */
async function checkShared(out: string, marker: string, rank: number): Promise<void> {
  // Opening the file bypasses the cached listing of a network file system.
  if (isAddress(out) || (await readFile(out + marker).then(Boolean, () => false))) return;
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

/** Runs `body` on all hosts, and marks the folder as complete if it succeeds on all. */
export async function withPartFolder<T>(
  job: FolderJob,
  { world, hooks }: { readonly world: World; readonly hooks: JobHooks },
  body: (folder: PartFolder) => Promise<T>,
): Promise<T> {
  const { out } = job;
  const { rank } = world;
  const onRankZero = (step: () => Promise<void>) =>
    collective(world, 'output folder', async () => rank === 0 && step());
  const writeMarker = (name: string) => withOutput(out + name, hooks, () => Promise.resolve());
  await onRankZero(() => prepareFolder(out));
  const [run] = await collective(world, 'run id', (comm) =>
    comm.allGather(`perpetuum-${randomBytes(6).toString('hex')}`),
  );
  const started = `_started-${run}`;
  const clear = async () => {
    await collective(world, 'first rows', () => Promise.resolve());
    await onRankZero(() => writeMarker(started));
    await collective(world, 'shared folder', () => checkShared(out, started, rank));
    await onRankZero(() => keepOnly(out, [started]));
  };
  let cleared: Promise<void> | undefined;
  const begin = () => (cleared ??= clear());
  const names: string[] = [];
  const result = await body({
    begin,
    async writePart(batch, write) {
      const name = `part-${pad(batch, 6)}-${pad(rank, 4)}-${run}.${chooseExtension(job)}`;
      const written = await withOutput(out + name, hooks, write, `${out}.${name}`);
      names.push(name);
      return written;
    },
  });
  await begin();
  const hosts = await collective(world, 'parts', (comm) => comm.allGather(names));
  await broadcast(world, async () => {
    // A host of a killed run may have finished one more part.
    await keepOnly(out, [started, ...hosts.flat()]);
    await removeNames(out, [started]);
    await writeMarker(SUCCESS);
    return null;
  });
  return result;
}
