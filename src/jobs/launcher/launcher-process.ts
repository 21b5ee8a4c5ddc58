// Finds the process that started the ranks of a run on this machine: mpirun, a helper of mpiexec, torchrun, or a Slurm
// step. Its id tells apart launches that have no name. A rank ends when this process is gone.
//
//   mpirun ── sh ── npx ── perpetuum        the launcher is the nearest ancestor without the rank variable
import { readSystemFile } from '../../base/resource-limits.ts';
import { hasOwnProc } from '../../base/running.ts';

export type LauncherProcess = {
  readonly pid: number;
  /** An identifier that no other process of this PID namespace has, nor will have. */
  readonly id: string;
  /** True if the launcher has pinned the rank to cores, which shows as different CPU affinities. */
  readonly pinsCores: boolean;
  isRunning(): boolean;
};

/** Reads a file in /proc/PID. */
export type ProcessFiles = (pid: number, file: 'stat' | 'environ' | 'status') => string | undefined;

const kernelFiles: ProcessFiles = (pid, file) =>
  hasOwnProc() ? readSystemFile(`/proc/${pid}/${file}`) : undefined;

/** Parent and start time from /proc/PID/stat. They follow the name, which may contain spaces and brackets. */
function parseStat(text: string | undefined): { parent: number; startTime: string } | undefined {
  const words = text?.slice(text.lastIndexOf(')') + 2).split(' ');
  const [parent, startTime] = [Number(words?.[1]), words?.[19]];
  return startTime === undefined || !(parent >= 0) ? undefined : { parent, startTime };
}

/** The launcher that set the variable `marker` for process `rankPid`. Undefined if the system does not reveal it. */
export function findLauncher(
  rankPid: number,
  marker: string,
  files: ProcessFiles = kernelFiles,
): LauncherProcess | undefined {
  const readStartTime = (pid: number) => parseStat(files(pid, 'stat'))?.startTime;
  const readAffinity = (pid: number) => /^Cpus_allowed:.*$/m.exec(files(pid, 'status') ?? '')?.[0];
  const hasRankVariable = (pid: number) =>
    `\0${files(pid, 'environ') ?? ''}`.includes(`\0${marker}=`);
  let pid = rankPid;
  do {
    const parent = parseStat(files(pid, 'stat'))?.parent;
    // If the parent of a process is gone, its launcher can no longer be found.
    if (parent === undefined || parent <= 1) return undefined;
    pid = parent;
  } while (hasRankVariable(pid));
  const started = readStartTime(pid);
  if (started === undefined) return undefined;
  return {
    pid,
    id: `${pid}-${started}`,
    pinsCores: readAffinity(rankPid) !== readAffinity(pid),
    isRunning: () => readStartTime(pid) === started,
  };
}
