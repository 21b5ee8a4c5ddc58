// States of runs on disk. A file has a line of JSON, then the state:
//
//   run-R-N.state   the N-th state of the job's R-th run; the last two states of each run are kept
//   run-R-N.parts   folder with the parts of a large state: see state-files.ts
//
// Files are written atomically. A file is skipped if it does not match the checksum in its first line, or if it has a
// later format.
import { createHash } from 'node:crypto';
import { cp, readdir, readFile, rm, rmdir, stat } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { SystemError } from '../../base/errors.ts';
import { makeFolder, writeWhole } from '../../base/files/file.ts';
import { writeFailure } from '../../base/files/failure.ts';
import { parseCard } from '../../models/store/card.ts';
import { findModel } from '../../models/registry.ts';
import type { Kept } from '../../engine/program/passes.ts';
import type { TrainJob } from '../job.ts';
import { decodeKept, piecesOf } from './bytes.ts';
import type { Identity } from './identity.ts';
import type { StateFile } from './state-files.ts';

/** A state with part files has format 2, so that versions which cannot read part files reject it. */
const [formatVersion, filedVersion] = [1, 2];

/** The head of a state file. */
export type StateCard = {
  /** Number of the run in its job, from 0, and its program. */
  readonly run: number;
  readonly program: string;
  /** Number of partitions that the job's rows were divided into. */
  readonly partitions: number;
  /** True if columns that occur in no row were left out. States of earlier versions include them. */
  readonly occurring?: boolean | undefined;
  /** True if linear models centred far columns, and dml preconditioned them. States of earlier versions did not. */
  readonly centred?: boolean | undefined;
  /** True if the labels have their offset and scale. States of earlier versions have them as given. */
  readonly labelScaling?: boolean | undefined;
  readonly identity: Identity;
  readonly written: string;
  /** The part files of a large state, which are in its parts folder. */
  readonly files?: readonly StateFile[] | undefined;
};

/** `folder`: the folder of its part files. */
export type SavedState = StateCard & { readonly kept: Kept; readonly folder: string };

type Head = StateCard & {
  readonly format: number;
  readonly version: string;
  readonly sha256: string;
};

const named = /^run-(\d+)-(\d+)\.state$/;
export const isState = (name: string): boolean => named.test(name);
/** Temporary files left by a process that was killed during a write. */
const unfinished = /^run-\d+-\d+\.state\.new-/;
const nameOf = (run: number, number: number) => `run-${run}-${number}.state`;
/** The folder with the files of a state. */
export const folderOf = (name: string): string => name.replace(/state$/, 'parts');
const folders = /^run-\d+-\d+\.parts$/;

/** The checksum of a state, including the list of its part files. */
function sumOf(pieces: readonly Uint8Array[], files: StateCard['files']): string {
  const hash = createHash('sha256');
  if (files !== undefined) hash.update(JSON.stringify(files));
  for (const piece of pieces) hash.update(piece);
  return hash.digest('hex');
}

type Found = { readonly name: string; readonly run: number; readonly number: number };

async function list(directory: string): Promise<readonly Found[]> {
  const names = await readdir(directory).catch(() => []);
  const found = names.flatMap((name) => {
    const [, run, number] = named.exec(name) ?? [];
    return number === undefined ? [] : [{ name, run: Number(run), number: Number(number) }];
  });
  return found.sort((a, b) => a.run - b.run || b.number - a.number);
}

/** Name of the subfolder that holds the copy of the model: see `keepEnded`. */
export const copied = 'model';

/** How much newer than the model the last state may be. States are written in the background, so they can lag. */
const marginMs = 60_000;

/**
 * Fallback for states of another version; `state` is the newest of them. If the training was stopped early and left a
 * model in --out, copies it into the checkpoint folder, to continue as with --warm-start. False if there is no such
 * model.
 * @throws ERR_CHECKPOINT if the model is damaged
 */
export async function keepEnded(
  { model, options, out, warmStart }: TrainJob,
  { directory, state }: { readonly directory: string; readonly state: string },
): Promise<boolean> {
  if (out === undefined || warmStart !== undefined) return false;
  const path = join(out, 'model.json');
  const text = await readFile(path, 'utf8').catch(() => undefined);
  if (text === undefined) return false;
  const { model: saved, training } = parseCard(path, text).card;
  if (training['stoppedEarly'] === undefined || saved !== model) return false;
  const [left, last] = await Promise.all([stat(path), stat(state)]);
  if (left.mtimeMs < last.mtimeMs - marginMs) return false;
  if ((await findModel(model))?.startsAnew?.(options) !== undefined) return false;
  await cp(out, join(directory, copied), { recursive: true });
  return true;
}

/** The reason why a state cannot be used. */
type Unused = { readonly reason: string; readonly path: string; readonly isForeign?: boolean };

async function read(path: string): Promise<SavedState | Unused> {
  const bytes = await readFile(path);
  const end = bytes.indexOf(10);
  try {
    const head = JSON.parse(bytes.subarray(0, Math.max(0, end)).toString()) as Head;
    if (head.format !== formatVersion && head.format !== filedVersion) {
      const read = `${formatVersion} and ${filedVersion}`;
      const found = `it has format ${head.format}, and this version reads ${read}`;
      const reason = `${found}; perpetuum ${head.version} goes on with it`;
      return { path, isForeign: true, reason };
    }
    const own = bytes.subarray(end + 1);
    if (sumOf([own], head.files) !== head.sha256) {
      return { path, reason: 'its check sum differs: it was damaged' };
    }
    return { ...head, kept: decodeKept(own), folder: folderOf(path) };
  } catch {
    return { path, reason: 'it is damaged' };
  }
}

/** Paths of a state's part files, relative to the checkpoint folder. */
export async function filesOf(path: string): Promise<readonly string[]> {
  const found = await read(path);
  const { files = [] } = 'reason' in found ? {} : found;
  return files.map(({ file }) => `${folderOf(basename(path))}/${file}`);
}

/**
 * The newest usable state of each run of the job; empty if the folder has no states. `passOver` is called for each
 * unusable file. @throws ERR_CHECKPOINT if there are states, but none is usable
 */
export async function readStates(
  directory: string,
  {
    passOver,
    check = () => Promise.resolve(undefined),
    replace,
  }: {
    passOver(text: string): void;
    /** The reason why the files of a state cannot be used. */
    check?(state: SavedState): Promise<string | undefined>;
    /** Called if no state is usable and another version wrote `path`. True if training can go on without states. */
    replace(path: string): Promise<boolean>;
  },
): Promise<readonly SavedState[]> {
  const states: SavedState[] = [];
  const unused: Unused[] = [];
  for (const { name, run } of await list(directory)) {
    if (states.at(-1)?.run === run) continue;
    const path = join(directory, name);
    const found = await read(path);
    const reason = 'reason' in found ? undefined : await check(found);
    if ('reason' in found) unused.push(found);
    else if (reason !== undefined) unused.push({ path, reason });
    else states.push(found);
  }
  const reasons = unused.map(({ path, reason }) => `${path} is not used: ${reason}`);
  const foreign = unused.find(({ isForeign }) => isForeign === true);
  const isReplaced = states.length === 0 && foreign !== undefined && (await replace(foreign.path));
  if (states.length === 0 && reasons.length > 0 && !isReplaced) {
    const next = '--fresh begins anew, and replaces what is there';
    throw new SystemError('ERR_CHECKPOINT', `${reasons.join('\n')}\n${next}`);
  }
  reasons.forEach(passOver);
  return states;
}

const kept = 2;

/** The states of a run, newest first, and the file name of the next one. */
async function historyOf(directory: string, run: number) {
  const before = (await list(directory)).filter((one) => one.run === run);
  return { before, next: nameOf(run, (before[0]?.number ?? 0) + 1) };
}

/** Returns the name of the parts folder for a run's next state. Deletes a leftover folder of that name first. */
export async function nextFolder(directory: string, run: number): Promise<string> {
  const name = folderOf((await historyOf(directory, run)).next);
  await rm(join(directory, name), { recursive: true, force: true });
  return name;
}

/**
 * Writes a run's next state, and removes all but the last two. Its part files must already be written.
 * @throws ERR_CONFIG, ERR_LIMIT
 */
export async function writeState(directory: string, card: StateCard, state: Kept): Promise<void> {
  const what = `--checkpoint ${directory}`;
  const pieces = piecesOf(state);
  const head: Head = {
    format: card.files === undefined ? formatVersion : filedVersion,
    version: PERPETUUM_VERSION,
    ...card,
    sha256: sumOf(pieces, card.files),
  };
  const { before, next } = await historyOf(directory, card.run);
  await writeWhole(join(directory, next), what, [`${JSON.stringify(head)}\n`, ...pieces]);
  await remove(directory, before.slice(kept - 1));
}

/** Removes each state before its part files, so that an interruption leaves no state with missing parts. */
async function remove(directory: string, files: readonly Found[]): Promise<void> {
  await Promise.all(
    files.map(async ({ name }) => {
      await rm(join(directory, name), { force: true });
      await rm(join(directory, folderOf(name)), { recursive: true, force: true });
    }),
  );
}

/** Removes the leftovers of interrupted saves. */
async function removeUnfinished(directory: string): Promise<void> {
  const names = await readdir(directory);
  const named = new Set(names.filter(isState).map(folderOf));
  const isLeft = (name: string) =>
    unfinished.test(name) || (folders.test(name) && !named.has(name));
  const left = names.filter(isLeft);
  await Promise.all(
    left.map((name) => rm(join(directory, name), { recursive: true, force: true })),
  );
}

/** Removes all states, and the folder if nothing else is in it. */
export async function removeStates(directory: string): Promise<void> {
  await remove(directory, await list(directory));
  await removeUnfinished(directory).catch(() => undefined);
  await rm(join(directory, copied), { recursive: true, force: true });
  await rmdir(directory).catch(() => undefined);
}

/** Creates the checkpoint folder, and cleans up interrupted saves. @throws ERR_CONFIG, ERR_LIMIT */
export async function openFolder(directory: string): Promise<void> {
  try {
    await makeFolder(directory);
    await removeUnfinished(directory);
  } catch (cause) {
    throw writeFailure(`--checkpoint ${directory}`, cause);
  }
}

declare const PERPETUUM_VERSION: string;
