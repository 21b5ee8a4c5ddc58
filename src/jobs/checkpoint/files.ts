// States of runs on disk. A file has a line of JSON, then the state:
//
//   run-R-N.state   the N-th state of the job's R-th run; the last two states of each run are kept
//   run-R-N.parts   folder with the parts of a large state: see state-files.ts
//
// The first line has a checksum of its own, and the hashes of the state and of its part files. Files are written
// atomically. One that is damaged, or has a later format, is skipped.
import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { cp, readdir, readFile, rm, rmdir, stat } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { addChecksum, verifyChecksum } from '../../base/checksum.ts';
import { SystemError } from '../../base/errors.ts';
import { msg } from '../../base/message.ts';
import { writeFileAtomic } from '../../base/files/atomic-file.ts';
import { parseCard } from '../../models/store/card.ts';
import { findModel } from '../../models/registry.ts';
import type { Snapshot } from '../../engine/program/passes.ts';
import type { SettingsRecord } from '../../models/core/model/checkpointer.ts';
import { unfinishedModelName } from '../guard/own-files.ts';
import type { TrainJob } from '../job.ts';
import { decodeSnapshot, encodeSnapshotChunks } from './snapshot-codec.ts';
import type { Identity } from './identity.ts';
import type { StateFile } from './state-files.ts';

/** The first line has no checksum in format 1, nor in format 2, which added part files. */
const formatVersion = 3;
const unsealedFormats = [1, 2];

/** The results of finished trials, as MessagePack in base64, each with the number of the run that follows it. */
export type TrialResults = Readonly<
  Record<string, { readonly runs: number; readonly result: string }>
>;

/** The header of a state file. It also has the marks of upgrade.ts. */
export type StateHeader = {
  /** Number of the run in its job, from 0, and its program. */
  readonly run: number;
  readonly program: string;
  /** Number of partitions that the job's rows were divided into. */
  readonly partitions: number;
  /** The trial that the run belongs to; undefined for the training itself. */
  readonly trial?: string | undefined;
  readonly trials?: TrialResults;
  /** What rules and trials have chosen so far, for each training of the job that is under way. */
  readonly settings?: Readonly<Record<string, SettingsRecord>>;
  readonly identity: Identity;
  readonly written: string;
  /** With --fresh: the id of the launch that wrote the state. */
  readonly launch?: string | undefined;
  /** The part files of a large state, which are in its parts folder. */
  readonly files?: readonly StateFile[] | undefined;
};

/** `folder`: the folder of its part files. */
export type SavedState = StateHeader & { readonly kept: Snapshot; readonly folder: string };

type FileHeader = StateHeader & {
  readonly format: number;
  readonly version: string;
  readonly sha256: string;
  readonly checksum?: string;
};

const statePattern = /^run-(\d+)-(\d+)\.state$/;
export const isState = (name: string): boolean => statePattern.test(name);
/** Temporary files left by a process that was killed during a write. */
const tempPattern = /^run-\d+-\d+\.state\.new-/;
const formatStateName = (run: number, number: number) => `run-${run}-${number}.state`;
/** The folder with the files of a state. */
export const toPartsFolder = (name: string): string => name.replace(/state$/, 'parts');
const partsPattern = /^run-\d+-\d+\.parts$/;
/** True for the path of a part file, relative to the checkpoint folder. */
export const isPartFile = (path: string): boolean =>
  /^run-\d+-\d+\.parts\/weights-[0-9a-f]{16}\.safetensors$/.test(path);

/** The SHA-256 of a state, including the list of its part files. */
function hashState(chunks: readonly Uint8Array[], files: StateHeader['files']): string {
  const hash = createHash('sha256');
  if (files !== undefined) hash.update(JSON.stringify(files));
  for (const chunk of chunks) hash.update(chunk);
  return hash.digest('hex');
}

type StateEntry = { readonly name: string; readonly run: number; readonly number: number };

async function listStates(directory: string): Promise<readonly StateEntry[]> {
  const names = await readdir(directory).catch(() => []);
  const entries = names.flatMap((name) => {
    const [, run, number] = statePattern.exec(name) ?? [];
    return number === undefined ? [] : [{ name, run: Number(run), number: Number(number) }];
  });
  return entries.sort((a, b) => a.run - b.run || b.number - a.number);
}

/** Name of the subfolder that holds the copy of the model: see `copyStoppedModel`. Users call theirs `model`. */
export const modelCopyName = 'run-0.model';

/** How much newer than the model the last state may be. States are written in the background, so they can lag. */
const marginMs = 60_000;

/**
 * Fallback for states of another version; `state` is the newest of them. If the training was stopped early and left a
 * model beside its states or in --out, copies it, to continue as with --warm-start. False if there is no such model.
 * @throws ERR_CHECKPOINT if the model is damaged
 */
export async function copyStoppedModel(
  {
    model,
    options,
    out,
    warmStart,
  }: Pick<TrainJob, 'model' | 'options'> & Partial<Pick<TrainJob, 'out' | 'warmStart'>>,
  { directory, state }: { readonly directory: string; readonly state: string },
): Promise<boolean> {
  if (out === undefined || warmStart !== undefined) return false;
  const unfinished = join(directory, unfinishedModelName);
  const source = existsSync(join(unfinished, 'model.json')) ? unfinished : out;
  const path = join(source, 'model.json');
  const text = await readFile(path, 'utf8').catch(() => undefined);
  if (text === undefined) return false;
  const { model: saved, training } = parseCard(path, text).card;
  if (training['stoppedEarly'] === undefined || saved !== model) return false;
  const [modelStat, stateStat] = await Promise.all([stat(path), stat(state)]);
  if (modelStat.mtimeMs < stateStat.mtimeMs - marginMs) return false;
  if ((await findModel(model))?.refuseWarmStart?.(options) !== undefined) return false;
  await cp(source, join(directory, modelCopyName), { recursive: true });
  return true;
}

/** The reason why a state cannot be used. */
type UnusableState = {
  readonly reason: string;
  readonly path: string;
  readonly isForeign?: boolean;
};

async function readState(path: string): Promise<SavedState | UnusableState> {
  const bytes = await readFile(path);
  if (bytes.length === 0) return { path, reason: 'it is missing or empty' };
  const end = bytes.indexOf(10);
  try {
    const header = JSON.parse(bytes.subarray(0, Math.max(0, end)).toString()) as FileHeader;
    const corrupt = { path, reason: 'it is corrupt (checksum mismatch)' };
    // First, since a damaged format would pass for that of another version.
    const isSealed = 'checksum' in header || header.format === formatVersion;
    if (isSealed && verifyChecksum(header) !== 'sealed') return corrupt;
    if (![...unsealedFormats, formatVersion].includes(header.format)) {
      const mismatch = `it has format ${header.format}, and this version reads 1 to ${formatVersion}`;
      const reason = `${mismatch}; perpetuum ${header.version} can resume it`;
      return { path, isForeign: true, reason };
    }
    const body = bytes.subarray(end + 1);
    if (hashState([body], header.files) !== header.sha256) return corrupt;
    return { ...header, kept: decodeSnapshot(body), folder: toPartsFolder(path) };
  } catch {
    return { path, reason: 'it is corrupt' };
  }
}

/** True if the launch with this id has written states in the folder. It has then removed all older ones. */
export async function hasStatesOfLaunch(directory: string, id: string): Promise<boolean> {
  for (const { name } of await listStates(directory)) {
    const state = await readState(join(directory, name));
    if (!('reason' in state)) return state.launch === id;
  }
  return false;
}

/** Paths of a state's part files, relative to the checkpoint folder. */
export async function listPartFiles(path: string): Promise<readonly string[]> {
  const state = await readState(path);
  const { files = [] } = 'reason' in state ? {} : state;
  return files.map(({ file }) => `${toPartsFolder(basename(path))}/${file}`);
}

/**
 * The newest usable state of each run of the job; empty if the folder has no states. `onSkip` is called for each
 * unusable file. @throws ERR_CHECKPOINT if there are states, but none is usable
 */
export async function readStates(
  directory: string,
  {
    onSkip,
    check = () => Promise.resolve(undefined),
    replace,
  }: {
    onSkip(text: string): void;
    /** The reason why the files of a state cannot be used. */
    check?(state: SavedState): Promise<string | undefined>;
    /** Called if no state is usable and another version wrote `path`. True if training can continue without states. */
    replace(path: string): Promise<boolean>;
  },
): Promise<readonly SavedState[]> {
  const states: SavedState[] = [];
  const unusable: UnusableState[] = [];
  for (const { name, run } of await listStates(directory)) {
    if (states.at(-1)?.run === run) continue;
    const path = join(directory, name);
    const state = await readState(path);
    const reason = 'reason' in state ? undefined : await check(state);
    if ('reason' in state) unusable.push(state);
    else if (reason !== undefined) unusable.push({ path, reason });
    else states.push(state);
  }
  const reasons = unusable.map(({ path, reason }) => `ignoring ${path}: ${reason}`);
  const foreign = unusable.find(({ isForeign }) => isForeign === true);
  const isReplaced = states.length === 0 && foreign !== undefined && (await replace(foreign.path));
  if (states.length === 0 && reasons.length > 0 && !isReplaced) {
    const next = msg`--fresh starts over and replaces it`;
    throw new SystemError('ERR_CHECKPOINT', msg`${reasons.join('\n')}\n${next}`);
  }
  reasons.forEach(onSkip);
  return states;
}

const retainedStates = 2;

/** The states of a run, newest first, and the file name of the next one. */
async function listRunStates(directory: string, run: number) {
  const before = (await listStates(directory)).filter((entry) => entry.run === run);
  return { before, next: formatStateName(run, (before[0]?.number ?? 0) + 1) };
}

/** Returns the name of the parts folder for a run's next state. Deletes a leftover folder of that name first. */
export async function prepareNextFolder(directory: string, run: number): Promise<string> {
  const name = toPartsFolder((await listRunStates(directory, run)).next);
  await rm(join(directory, name), { recursive: true, force: true });
  return name;
}

/**
 * Writes a run's next state, and removes all but the last two. Its part files must already be written.
 * @throws ERR_CONFIG, ERR_LIMIT
 */
export async function writeState(
  directory: string,
  info: StateHeader,
  state: Snapshot,
): Promise<void> {
  const what = msg`--checkpoint ${directory}`;
  const chunks = encodeSnapshotChunks(state);
  const header: FileHeader = addChecksum({
    format: formatVersion,
    version: PERPETUUM_VERSION,
    ...info,
    sha256: hashState(chunks, info.files),
  });
  const { before, next } = await listRunStates(directory, info.run);
  await writeFileAtomic(join(directory, next), what, [`${JSON.stringify(header)}\n`, ...chunks]);
  await remove(directory, before.slice(retainedStates - 1));
}

/** Removes each state before its part files, so that an interruption leaves no state with missing parts. */
async function remove(directory: string, files: readonly StateEntry[]): Promise<void> {
  await Promise.all(
    files.map(async ({ name }) => {
      await rm(join(directory, name), { force: true });
      await rm(join(directory, toPartsFolder(name)), { recursive: true, force: true });
    }),
  );
}

/** Removes the leftovers of interrupted saves. The caller must hold the folder's lock. */
export async function removeUnfinished(directory: string): Promise<void> {
  const names = await readdir(directory);
  const referenced = new Set(names.filter(isState).map(toPartsFolder));
  const isLeftover = (name: string) =>
    tempPattern.test(name) || (partsPattern.test(name) && !referenced.has(name));
  const leftovers = names.filter(isLeftover);
  await Promise.all(
    leftovers.map((name) => rm(join(directory, name), { recursive: true, force: true })),
  );
}

/** See launch-record.ts. */
export const launchRecordName = '.launch.json';

/** Removes all states, and the folder if nothing else is in it. */
export async function removeStates(directory: string): Promise<void> {
  await remove(directory, await listStates(directory));
  await removeUnfinished(directory).catch(() => undefined);
  for (const name of [modelCopyName, launchRecordName])
    await rm(join(directory, name), { recursive: true, force: true });
  await rmdir(directory).catch(() => undefined);
}

declare const PERPETUUM_VERSION: string;
