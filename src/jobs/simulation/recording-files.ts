// A recording on disk, with one folder per host: record.json holds the job and its outcome, and record.bin the
// concatenated replay logs.
import { createHash } from 'node:crypto';
import { constants } from 'node:fs';
import { access, readdir, readFile, stat } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { attempt } from '../../base/attempt.ts';
import { addChecksum, verifyChecksum } from '../../base/checksum.ts';
import { SystemError } from '../../base/errors.ts';
import { msg } from '../../base/message.ts';
import { requireLocalPath } from '../../base/files/address.ts';
import { toWriteError } from '../../base/files/failure.ts';
import { makeFolder } from '#node/base/files/atomic-file';
import { replaceFiles } from '#node/base/files/staged-folder';
import type { RunRecording } from '../../engine/runtime/record/run-recording.ts';

declare const PERPETUUM_VERSION: string;

/** Format version of record.json. */
const formatVersion = 2;

/** Byte range of a replay log in record.bin. */
type ByteRange = readonly [from: number, to: number];
type RunLayout =
  | { readonly kind: 'plain'; readonly scheduled: boolean }
  | {
      readonly kind: 'timed';
      readonly tickets: ByteRange;
      readonly workers: readonly ByteRange[];
      readonly inputs: ByteRange | null;
    };

/** A host's metadata about its run. `Job` is the job as the user gave it. */
export type RecordingHeader<Job> = {
  readonly version: string;
  readonly variant: string;
  readonly rank: number;
  /** Number of worker threads on each host. */
  readonly threads: readonly number[];
  readonly job: Job;
  readonly files: readonly { readonly path: string; readonly bytes: number }[];
  readonly modelHash: string;
};

type SavedRecording<Job> = RecordingHeader<Job> & {
  readonly format: number;
  readonly runs: readonly RunLayout[];
  readonly sha256: string;
};

export type HostRecording<Job> = RecordingHeader<Job> & { readonly runs: readonly RunRecording[] };

const sha256 = (bytes: Uint8Array) => createHash('sha256').update(bytes).digest('hex');

function recordingError(path: string, reason: string, cause?: unknown): SystemError {
  const next = 'perpetuum train --record DIR writes a recording';
  return new SystemError('ERR_DATA', `${path}: ${reason}\n${next}`, { cause });
}

export function readFileSizes(paths: readonly string[]): Promise<RecordingHeader<never>['files']> {
  return Promise.all(paths.map(async (path) => ({ path, bytes: (await stat(path)).size })));
}

/** @throws ERR_CONFIG if a recording would replace files that are not from an earlier one */
async function checkHostFolders(directory: string): Promise<void> {
  for (const host of (await readdir(directory)).filter((name) => /^host-\d+$/.test(name))) {
    const folder = join(directory, host);
    const taken = (await readdir(folder)).find((name) => /^record\.(json|bin)$/.test(name));
    const text = await readFile(join(folder, 'record.json'), 'utf8').catch(() => '');
    if (taken === undefined || /^\{\s*"format": \d+,[^]*"modelHash"/.test(text)) continue;
    const rule = msg`--record ${directory} would overwrite ${join(folder, taken)}, which is not from Perpetuum`;
    throw new SystemError('ERR_CONFIG', msg`${rule}\nchoose another folder, or move that file`);
  }
}

/** Creates the folder for recordings and checks that it is writable. @throws ERR_CONFIG, ERR_LIMIT */
export async function prepareRecordingFolder(directory: string): Promise<void> {
  requireLocalPath(directory, msg`--record ${directory}`, 'name a folder');
  try {
    await makeFolder(resolve(directory));
    await access(directory, constants.W_OK);
    await checkHostFolders(directory);
  } catch (cause) {
    throw toWriteError(msg`--record ${directory}`, cause);
  }
}

/** Writes the recording of host `header.rank` under `directory`. @throws ERR_CONFIG, ERR_LIMIT */
export async function saveRecording<Job>(
  directory: string,
  header: RecordingHeader<Job>,
  runs: readonly RunRecording[],
): Promise<void> {
  const chunks: Uint8Array[] = [];
  let offset = 0;
  const append = (bytes: Uint8Array): ByteRange => {
    chunks.push(bytes);
    const from = offset;
    offset += bytes.length;
    return [from, offset];
  };
  const layouts = runs.map((run): RunLayout =>
    run.kind === 'plain'
      ? run
      : {
          kind: 'timed',
          tickets: append(run.tickets),
          workers: run.workers.map(append),
          inputs: run.inputs ? append(run.inputs) : null,
        },
  );
  const bytes = Buffer.concat(chunks);
  const saved: SavedRecording<Job> = {
    format: formatVersion,
    ...header,
    runs: layouts,
    sha256: sha256(bytes),
  };
  const folder = join(resolve(directory), `host-${header.rank}`);
  const files = {
    'record.bin': bytes,
    'record.json': `${JSON.stringify(addChecksum(saved), null, 2)}\n`,
  };
  await replaceFiles(folder, files, { what: msg`--record ${directory}` });
}

async function loadHost<Job>(folder: string): Promise<HostRecording<Job>> {
  const path = join(folder, 'record.json');
  const parsed = await readFile(path, 'utf8').then(
    (text) => attempt(() => JSON.parse(text) as Partial<SavedRecording<Job>> | null),
    (cause: unknown) => {
      throw recordingError(path, 'cannot be read: it is missing, or not a recording', cause);
    },
  );
  // Recordings of earlier versions have format 1 and no checksum.
  const isSealed = parsed?.format !== 1 || 'checksum' in parsed;
  if (!parsed || (isSealed && verifyChecksum(parsed) !== 'sealed'))
    throw recordingError(path, 'is corrupt: checksum mismatch');
  // The logs follow the engine's messages and clocks, which change between versions.
  const { version = PERPETUUM_VERSION } = parsed;
  if (version !== PERPETUUM_VERSION) {
    const rule = `${path} was recorded by version ${version}, and this is ${PERPETUUM_VERSION}`;
    const remedy = `replay it with perpetuum ${version}, or record the run again`;
    throw new SystemError('ERR_CHECKPOINT', `${rule}\n${remedy}`);
  }
  if (parsed.format !== formatVersion) {
    throw recordingError(path, `must have format ${formatVersion}, got ${String(parsed.format)}`);
  }
  const saved = parsed as SavedRecording<Job>;
  const bytes = await readFile(join(folder, 'record.bin')).catch((cause: unknown) => {
    throw recordingError(join(folder, 'record.bin'), 'cannot be read', cause);
  });
  if (sha256(bytes) !== saved.sha256) {
    throw recordingError(join(folder, 'record.bin'), 'is corrupt: checksum mismatch');
  }
  const slice = ([from, to]: ByteRange) => new Uint8Array(bytes.subarray(from, to));
  const runs = saved.runs.map((run): RunRecording =>
    run.kind === 'plain'
      ? run
      : {
          kind: 'timed',
          tickets: slice(run.tickets),
          workers: run.workers.map(slice),
          inputs: run.inputs ? slice(run.inputs) : undefined,
        },
  );
  return { ...saved, runs };
}

/** The recordings of all hosts of a run, by rank. @throws ERR_DATA when one is missing or changed, ERR_CHECKPOINT for another version. */
export async function loadRecordings<Job>(
  directory: string,
): Promise<readonly HostRecording<Job>[]> {
  const names = await readdir(directory).catch((cause: unknown) => {
    throw recordingError(directory, 'cannot be read', cause);
  });
  const count = names.filter((name) => /^host-\d+$/.test(name)).length;
  if (count === 0) throw recordingError(directory, 'has no folder host-0');
  const hosts = await Promise.all(
    Array.from({ length: count }, (_, rank) => loadHost<Job>(join(directory, `host-${rank}`))),
  );
  const [first] = hosts;
  for (const [rank, host] of hosts.entries()) {
    const same = host.modelHash === first?.modelHash && host.threads.length === count;
    if (same && host.rank === rank) continue;
    const rule = `needs the records of all ${host.threads.length} hosts of one run`;
    throw recordingError(
      directory,
      `${rule}, but host-${rank} belongs to another run, or some hosts are missing`,
    );
  }
  return hosts;
}
