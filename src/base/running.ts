// Checks whether a process is running.
import { readFileSync, readlinkSync } from 'node:fs';
import { attempt } from './attempt.ts';

/** False without /proc, and if it is that of another PID namespace, whose ids name other processes. */
export const hasOwnProc = (): boolean =>
  attempt(() => readlinkSync('/proc/self')) === `${process.pid}`;

/** The PID namespace of this process; null except on Linux. It is unique only among the live ones of one kernel. */
export const readPidNamespace = (): string | null =>
  attempt(() => readlinkSync('/proc/self/ns/pid')) ?? null;

/** The boot id of the kernel; null except on Linux. */
export const readBootId = (): string | null =>
  attempt(() => readFileSync('/proc/sys/kernel/random/boot_id', 'latin1').trim()) ?? null;

/** The kernel's id of the calling thread; undefined except on Linux. */
export const readThreadId = (): number | undefined =>
  attempt(() => Number(readlinkSync('/proc/thread-self').split('/').at(-1)));

/**
 * The fields of /proc/PID/stat, or of one thread's, from the third on; undefined unless `hasOwnProc`. The second field is the
 * program's name in parentheses. It may contain any character, so parsing starts after the last ")".
 */
export const readProcStat = (pid: number, thread?: number): readonly string[] | undefined =>
  attempt(() => {
    if (!hasOwnProc()) return undefined;
    const text = readFileSync(`/proc/${pid}${thread ? `/task/${thread}` : ''}/stat`, 'latin1');
    return text.slice(text.lastIndexOf(')') + 2).split(' ');
  });

/** True if a process exists and is not a zombie. A zombie stays listed until its parent reaps it, maybe for ever. */
export function isRunning(pid: number): boolean {
  try {
    process.kill(pid, 0);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EPERM') return false;
  }
  return readProcStat(pid)?.[0] !== 'Z';
}
