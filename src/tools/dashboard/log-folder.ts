// Claims the folder of `--log` for a run. The folder must be empty, or hold an earlier attempt of the same run: the same
// command, or the same training with --checkpoint. That attempt's events are kept as events.attempt-N.jsonl.
import { createReadStream } from 'node:fs';
import { readdir, rename } from 'node:fs/promises';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { isDeepStrictEqual } from 'node:util';
import { dropSystemFiles } from '../../base/files/system-files.ts';
import { SystemError } from '../../base/errors.ts';
import type { Lock } from '../../base/files/lock.ts';
import { lockFolder } from '../../base/files/locked-folder.ts';
import { readPermissions, type Permissions } from '../../base/files/permissions.ts';
import { createOwnFileTest, namesByFolder } from '../../jobs/guard/own-files.ts';
import type { RunStartLine } from './log-line.ts';
import { cardName, createRunStartLine, lockName, readCard, type RunInfo } from './run-card.ts';
import { fromStoredLine, toStoredLine } from './stored-line.ts';

export type LogClaim = {
  /** Path of the run's folder, as the user gave it. */
  readonly directory: string;
  readonly facts: RunInfo;
  /** Rank of this host, if each writes its own log. */
  readonly rank: number;
  /** Number of hosts that write a log. */
  readonly logs: number;
};

export const eventsName = (rank: number, attempt?: number): string =>
  `events${rank === 0 ? '' : `-${rank}`}${attempt ? `.attempt-${attempt}` : ''}.jsonl`;

const eventsPattern = /^events(?:-(\d+))?(?:\.attempt-(\d+))?\.jsonl$/;

const isRunFile = (name: string) => namesByFolder.log.test(name);

/** The files of events among `names`, the latest attempt first. */
function listEvents(names: readonly string[]) {
  const files = names.flatMap((name) => {
    const [isEvents, rank = 0, attempt = Infinity] = eventsPattern.exec(name) ?? [];
    return isEvents ? [{ name, rank: Number(rank), attempt: Number(attempt) }] : [];
  });
  return files.sort((a, b) => b.attempt - a.attempt);
}

function parseStartLine(text: string): RunStartLine {
  const stored = JSON.parse(text) as RunStartLine;
  return fromStoredLine(stored, stored.model) as RunStartLine;
}

/** The first line of a log. Undefined if there is none: its run was killed at once. */
async function readStartLine(path: string): Promise<Partial<RunStartLine> | undefined> {
  const input = createReadStream(path);
  try {
    for await (const line of createInterface({ input })) return parseStartLine(line);
    return undefined;
  } catch {
    return {};
  } finally {
    input.destroy();
  }
}

function isSameRun(before: Partial<RunStartLine>, facts: RunInfo): boolean {
  const now = parseStartLine(
    JSON.stringify(toStoredLine(createRunStartLine(facts), facts.job.model)),
  );
  const areEqual = (...fields: readonly (keyof RunStartLine)[]) =>
    fields.every((field) => isDeepStrictEqual(before[field], now[field]));
  const isSameTraining = areEqual('model', 'data', 'options', 'randomState', 'maxIter', 'tol');
  return isSameTraining && (facts.job.checkpoint !== undefined || areEqual('command'));
}

function refuse(directory: string, names: readonly string[]): SystemError {
  const [first = ''] = names;
  const what = names.some(isRunFile) ? 'the log of another run' : `other files (${first})`;
  const next = `use a new folder, for example --log ${directory.replace(/(?<![\\/])[\\/]+$/, '')}-2`;
  return new SystemError('ERR_CONFIG', `--log ${directory} must be empty, it has ${what}\n${next}`);
}

/** True if the folder has an earlier attempt of the run. @throws ERR_CONFIG if it has another run, or other files */
async function checkFolder({ directory, facts, rank }: LogClaim): Promise<boolean> {
  const names = dropSystemFiles(await readdir(directory));
  for (const { name } of listEvents(names).filter((file) => file.rank === rank)) {
    const before = await readStartLine(join(directory, name));
    if (before === undefined) continue;
    if (isSameRun(before, facts)) return true;
    throw refuse(directory, [name]);
  }
  const hasCard = await readCard(directory).then(Boolean, () => false);
  // Rank 0 has begun, and decides for all.
  if (hasCard && rank > 0) return false;
  const isOwn = createOwnFileTest(facts.job, directory);
  const foreign = names.filter((name) =>
    name === cardName && rank === 0 ? !hasCard : !isRunFile(name) && !isOwn(name),
  );
  if (foreign.length > 0) throw refuse(directory, foreign);
  return false;
}

/** Renames this host's events of the last attempt. Rank 0 also renames those of ranks that the run no longer has. */
async function archiveEvents({ directory, rank, logs }: LogClaim): Promise<void> {
  const files = listEvents(await readdir(directory));
  for (const { name, rank: writer, attempt } of files) {
    if (attempt < Infinity || !(writer === rank || (rank === 0 && writer >= logs))) continue;
    const last = files.find((file) => file.rank === writer && file.attempt < Infinity);
    const archive = eventsName(writer, (last?.attempt ?? 0) + 1);
    await rename(join(directory, name), join(directory, archive));
  }
}

type LogFolder = {
  readonly lock: Lock;
  /** It has an earlier attempt. */
  readonly isRepeated: boolean;
  /** Those of the earlier events. */
  readonly permissions: Permissions | undefined;
};

/** Locks the folder for this host. @throws ERR_CONFIG, or the file system's error */
export async function claimLogFolder(claim: LogClaim): Promise<LogFolder> {
  const { directory, rank } = claim;
  let isRepeated = false;
  const lock = await lockFolder(directory, {
    what: `--log ${directory}`,
    lockName: rank === 0 ? lockName : `${lockName}.${rank}`,
    check: async () => (isRepeated = await checkFolder(claim)),
  });
  const permissions = await readPermissions([join(directory, eventsName(rank))]);
  await archiveEvents(claim).catch((cause: unknown) => {
    lock.release();
    throw cause;
  });
  return { lock, isRepeated, permissions };
}
