// A lock file for a location that only one run may write to. It is created by an exclusive open, which also works on
// network file systems. A lock is stale if its owner has ended. On the same machine that is checked by process id,
// otherwise by whether the owner still touches the file.
import { randomUUID } from 'node:crypto';
import { readFileSync, readlinkSync, rmSync } from 'node:fs';
import { link, open, readFile, rename, rm, utimes } from 'node:fs/promises';
import { hostname } from 'node:os';
import { attempt } from '../attempt.ts';
import { limits } from '../limits.ts';
import { isRunning, statOf } from '../running.ts';
import { onEarlyExit } from './file.ts';

/** The process that holds a lock. */
export type Holder = {
  readonly run: string;
  readonly pid: number;
  /** Start time of the process, in the system's clock ticks; null if unknown. */
  readonly started: string | null;
  readonly machine: string;
  /** PID namespace: containers on one machine do not see each other's processes. */
  readonly space: string | null;
};

export type Lock = { release(): void };

/** Start time of a process, field 22 of /proc/PID/stat. It tells apart processes that reuse a process id. */
const startOf = (pid: number): string | null => statOf(pid)?.[19] ?? null;

/** This process as the holder of a lock. */
export const myself = (): Holder => ({
  run: randomUUID(),
  pid: process.pid,
  started: startOf(process.pid),
  machine: hostname(),
  space: attempt(() => readlinkSync('/proc/self/ns/pid')) ?? null,
});

/** Parses a lock file. The result is empty while the file is still being written. */
function parse(text: string): Partial<Holder> {
  const found = attempt(() => JSON.parse(text) as Partial<Holder> | null);
  return typeof found === 'object' && found !== null ? found : {};
}

/** The file's modification time. Opening the file makes a network file system refresh it from the server. */
async function beatOf(path: string): Promise<number | undefined> {
  const file = await open(path, 'r').catch(() => undefined);
  if (file === undefined) return undefined;
  const { mtimeMs } = await file.stat();
  await file.close();
  return mtimeMs;
}

/** True if the modification time changes before the timeout. This avoids comparing the clocks of two machines. */
async function beats(path: string): Promise<boolean> {
  const first = await beatOf(path);
  for (let waited = 0; waited < limits.lockSilenceMs; waited += limits.lockBeatMs / 4) {
    await new Promise((resolve) => setTimeout(resolve, limits.lockBeatMs / 4));
    const now = await beatOf(path);
    if (now === undefined) return false;
    if (now !== first) return true;
  }
  return false;
}

async function lives(path: string, { pid, started, machine, space }: Partial<Holder>) {
  const here = myself();
  if (pid !== undefined && machine === here.machine && space === here.space) {
    if (!isRunning(pid)) return false;
    const now = startOf(pid);
    if (now !== null && typeof started === 'string') return now === started;
  }
  return beats(path);
}

/** Removes a stale lock. If several processes race, only one removes it, and a fresh lock is put back. */
async function bury(path: string, dead: Partial<Holder>): Promise<void> {
  const aside = `${path}-${randomUUID()}`;
  await rename(path, aside).catch(() => undefined);
  const moved = parse(await readFile(aside, 'utf8').catch(() => ''));
  if (moved.run !== dead.run) await link(aside, path).catch(() => undefined);
  await rm(aside, { force: true });
}

function hold(path: string, own: Holder): Lock {
  const beat = setInterval(() => {
    const now = new Date();
    void utimes(path, now, now).catch(() => undefined);
  }, limits.lockBeatMs).unref();
  const isOurs = () => parse(attempt(() => readFileSync(path, 'utf8')) ?? '').run === own.run;
  const remove = () => isOurs() && rmSync(path, { force: true });
  const done = onEarlyExit(remove);
  return {
    release() {
      clearInterval(beat);
      done();
      remove();
    },
  };
}

async function make(path: string, own: Holder): Promise<boolean> {
  const file = await open(path, 'wx').catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'EEXIST') return undefined;
    throw error;
  });
  if (file === undefined) return false;
  try {
    await file.writeFile(JSON.stringify(own));
    return true;
  } catch (error) {
    await rm(path, { force: true });
    throw error;
  } finally {
    await file.close();
  }
}

/** Id of the run that holds the lock, or null. */
export async function runOf(path: string): Promise<string | null> {
  return parse(await readFile(path, 'utf8').catch(() => '')).run ?? null;
}

/** True if a live run holds the lock. */
export async function isHeld(path: string): Promise<boolean> {
  const text = await readFile(path, 'utf8').catch(() => undefined);
  return text !== undefined && (await lives(path, parse(text)));
}

const triesMax = 10;

/** Takes the lock, or returns its holder. @throws the file system's error if the file cannot be created */
export async function takeLock(path: string): Promise<Lock | Partial<Holder>> {
  const own = myself();
  let holder: Partial<Holder> = {};
  for (let tries = 0; tries < triesMax; tries++) {
    if (await make(path, own)) return hold(path, own);
    const text = await readFile(path, 'utf8').catch(() => undefined);
    if (text === undefined) continue; // released meanwhile
    holder = parse(text);
    if (await lives(path, holder)) return holder;
    await bury(path, holder);
  }
  return holder;
}
