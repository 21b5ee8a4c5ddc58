// A lock file for a location that only one run may write to. It is created by an exclusive open, which also works on
// network file systems. A lock is stale if the process or thread that holds it has ended. That is checked by their ids
// if the holder has the same host name, Linux kernel and PID namespace; otherwise by whether it still touches the file.
//
// A restarted job takes over the locks of its earlier attempts, whose holders may live on without their launcher. A holder
// on this machine is killed. One elsewhere finds the new lock at its next heartbeat, and kills itself.
import { randomUUID } from 'node:crypto';
import { readFileSync, rmSync } from 'node:fs';
import { link, open, readFile, rename, rm, utimes } from 'node:fs/promises';
import { hostname } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { awaitUnlessAborted } from '../abort.ts';
import { attempt } from '../attempt.ts';
import { limits } from '../limits.ts';
import { isRunning, readBootId, readPidNamespace, readProcStat, readThreadId } from '../running.ts';
import { onEarlyExit } from './atomic-file.ts';

/** `attempt` is undefined if the launch does not number its attempts. */
type LaunchAttempt = { readonly id: string; readonly attempt?: number | undefined };

/** True if `other` is an earlier attempt of the same launch. */
export const supersedes = (own: LaunchAttempt | undefined, other: LaunchAttempt | undefined) =>
  own !== undefined && own.id === other?.id && (own.attempt ?? Infinity) > (other.attempt ?? 0);

let ownLaunch: LaunchAttempt | undefined;

/** From now on, this process takes its locks for an attempt of a launch. */
export function lockForLaunch({ id, attempt: number }: LaunchAttempt): void {
  ownLaunch = { id, attempt: number };
}

export type LockHolder = {
  readonly run: string;
  readonly pid: number;
  /** Start time of the process, in the system's clock ticks; null if unknown. */
  readonly started: string | null;
  /** A worker thread can be terminated, and then runs no exit handler. Undefined for the main thread, and if unknown. */
  readonly thread?: { readonly id: number; readonly started: string } | undefined;
  readonly machine: string;
  /** PID namespace: containers on one machine do not see each other's processes. */
  readonly pidNamespace: string | null;
  /** Boot id of the kernel: machines may share a host name, and number their namespaces alike. Null except on Linux. */
  readonly boot?: string | null;
  readonly launch?: LaunchAttempt;
};

export type Lock = { release(): void };

/** Start time of a process or thread, field 22 of /proc/PID/stat. It tells apart those that reuse an id. */
const readStartTime = (pid: number, thread?: number): string | null =>
  readProcStat(pid, thread)?.[19] ?? null;

function identifyThread(): LockHolder['thread'] {
  const id = readThreadId();
  if (id === undefined || id === process.pid) return undefined;
  const started = readStartTime(process.pid, id);
  return started === null ? undefined : { id, started };
}

/** This thread as the holder of a lock. */
export const createLockHolder = (): LockHolder => ({
  run: randomUUID(),
  pid: process.pid,
  started: readStartTime(process.pid),
  thread: identifyThread(),
  machine: hostname(),
  pidNamespace: readPidNamespace(),
  boot: readBootId(),
  ...(ownLaunch && { launch: ownLaunch }),
});

/** Parses a lock file. The result is empty while the file is still being written. */
function parse(text: string): Partial<LockHolder> {
  const parsed = attempt(() => JSON.parse(text) as Partial<LockHolder> | null);
  return typeof parsed === 'object' && parsed !== null ? parsed : {};
}

/** The file's modification time. Opening the file makes a network file system refresh it from the server. */
async function readHeartbeat(path: string): Promise<number | undefined> {
  const file = await open(path, 'r').catch(() => undefined);
  if (file === undefined) return undefined;
  const { mtimeMs } = await file.stat();
  await file.close();
  return mtimeMs;
}

/** True if the modification time changes before the timeout. This avoids comparing the clocks of two machines. */
async function hasHeartbeat(path: string, signal: AbortSignal | undefined): Promise<boolean> {
  const first = await readHeartbeat(path);
  for (let waited = 0; waited < limits.lockSilenceMs; waited += limits.lockHeartbeatMs / 4) {
    await awaitUnlessAborted(sleep(limits.lockHeartbeatMs / 4), signal);
    const now = await readHeartbeat(path);
    if (now === undefined) return false;
    if (now !== first) return true;
  }
  return false;
}

/** Undefined if the holder cannot be identified from here. */
function isAliveById(holder: Partial<LockHolder>): boolean | undefined {
  const self = createLockHolder();
  // Earlier releases wrote no boot id.
  const { pid, started, thread, machine, pidNamespace, boot = self.boot } = holder;
  if (
    pid !== undefined &&
    machine === self.machine &&
    pidNamespace === self.pidNamespace &&
    boot === self.boot
  ) {
    if (!isRunning(pid)) return false;
    const now = readStartTime(pid);
    if (now !== null && typeof started === 'string')
      return now === started && (!thread || readStartTime(pid, thread.id) === thread.started);
  }
  return undefined;
}

const isHolderAlive = async (
  path: string,
  holder: Partial<LockHolder>,
  signal?: AbortSignal,
): Promise<boolean> => isAliveById(holder) ?? hasHeartbeat(path, signal);

/** Waits until a holder whose lock has been replaced can write no more. */
async function evictHolder(holder: Partial<LockHolder>): Promise<void> {
  if (isAliveById(holder) === true) attempt(() => process.kill(holder.pid!, 'SIGKILL'));
  const pauseMs = limits.lockHeartbeatMs / 4;
  for (let waited = 0; waited < limits.lockSilenceMs; waited += pauseMs) {
    if (isAliveById(holder) === false) return;
    await sleep(pauseMs);
  }
}

/** Kills this process if a later attempt takes over its lock. Exit handlers would remove that attempt's files. */
function yieldToSuccessor(path: string, holder: LockHolder): () => void {
  const check = async () => {
    const { run, launch } = parse(await readFile(path, 'utf8').catch(() => ''));
    const isTaken = isHeld && run !== holder.run && supersedes(launch, holder.launch);
    if (isTaken) process.kill(process.pid, 'SIGKILL');
  };
  let isHeld = true;
  const timer = setInterval(() => void check(), limits.lockHeartbeatMs).unref();
  return () => {
    isHeld = false;
    clearInterval(timer);
  };
}

/** Removes a stale lock. If several processes race, only one removes it, and a fresh lock is put back. */
async function removeStaleLock(path: string, stale: Partial<LockHolder>): Promise<void> {
  const aside = `${path}-${randomUUID()}`;
  await rename(path, aside).catch(() => undefined);
  const moved = parse(await readFile(aside, 'utf8').catch(() => ''));
  if (moved.run !== stale.run) await link(aside, path).catch(() => undefined);
  await rm(aside, { force: true });
}

/** Keeps touching a file that names this process as its holder, for `isLockHeld`. Returns a function that stops it. */
export function startHeartbeat(path: string): () => void {
  const timer = setInterval(() => {
    const now = new Date();
    void utimes(path, now, now).catch(() => undefined);
  }, limits.lockHeartbeatMs).unref();
  return () => clearInterval(timer);
}

function holdLock(path: string, holder: LockHolder): Lock {
  const stopHeartbeat = startHeartbeat(path);
  const stopYielding = holder.launch && yieldToSuccessor(path, holder);
  const isOurs = () => parse(attempt(() => readFileSync(path, 'utf8')) ?? '').run === holder.run;
  const remove = () => isOurs() && rmSync(path, { force: true });
  const cancelCleanup = onEarlyExit(remove);
  return {
    release() {
      stopHeartbeat();
      stopYielding?.();
      cancelCleanup();
      remove();
    },
  };
}

async function tryCreateLock(path: string, holder: LockHolder): Promise<boolean> {
  const file = await open(path, 'wx').catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'EEXIST') return undefined;
    throw error;
  });
  if (file === undefined) return false;
  try {
    await file.writeFile(JSON.stringify(holder));
    return true;
  } catch (error) {
    await rm(path, { force: true });
    throw error;
  } finally {
    await file.close();
  }
}

/** Id of the run that holds the lock, or null. */
export async function readLockRunId(path: string): Promise<string | null> {
  return parse(await readFile(path, 'utf8').catch(() => '')).run ?? null;
}

/** True if a live run holds the lock. */
export async function isLockHeld(path: string): Promise<boolean> {
  const text = await readFile(path, 'utf8').catch(() => undefined);
  return text !== undefined && (await isHolderAlive(path, parse(text)));
}

const triesMax = 10;

/** Takes the lock, or returns its holder. @throws ERR_ABORTED; the file system's error if the file cannot be created */
export async function acquireLock(
  path: string,
  signal?: AbortSignal,
): Promise<Lock | Partial<LockHolder>> {
  const self = createLockHolder();
  let holder: Partial<LockHolder> = {};
  let evicted: Partial<LockHolder> | undefined;
  for (let tries = 0; tries < triesMax; tries++) {
    if (await tryCreateLock(path, self)) {
      const lock = holdLock(path, self);
      if (evicted) await evictHolder(evicted);
      return lock;
    }
    const text = await readFile(path, 'utf8').catch(() => undefined);
    if (text === undefined) continue; // released meanwhile
    // A holder that was killed may have written only a part of its JSON, and a crash leaves zeros.
    if (/^[^{\0]/.test(text)) throw new Error(`${path} is not a lock of Perpetuum`);
    holder = parse(text);
    const isSelf = holder.pid === self.pid && isAliveById(holder) === true;
    if (!isSelf && supersedes(self.launch, holder.launch)) evicted = holder;
    else if (await isHolderAlive(path, holder, signal)) return holder;
    await removeStaleLock(path, holder);
  }
  return holder;
}
