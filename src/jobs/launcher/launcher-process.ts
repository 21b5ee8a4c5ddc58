// Finds the process that started the ranks of a run on this machine: mpirun, a helper of mpiexec, torchrun, or a Slurm
// step. Its id tells apart launches that have no name. A rank ends when this process is gone.
//
//   mpirun ── sh ── npx ── perpetuum        the launcher is the nearest ancestor without the rank variable
import { readSystem } from '../../base/allowance.ts';

export type LauncherProcess = {
  readonly pid: number;
  /** An identifier that no other process of this machine has, nor will have. */
  readonly id: string;
  /** True if the launcher has pinned the rank to cores, which shows as different CPU affinities. */
  readonly binds: boolean;
  isRunning(): boolean;
};

/** Reads a file in /proc/PID. */
export type ProcessFiles = (pid: number, file: 'stat' | 'environ' | 'status') => string | undefined;

const kernelFiles: ProcessFiles = (pid, file) => readSystem(`/proc/${pid}/${file}`);

/** Parent and start time from /proc/PID/stat. They follow the name, which may contain spaces and brackets. */
function parseStat(text: string | undefined): { parent: number; started: string } | undefined {
  const words = text?.slice(text.lastIndexOf(')') + 2).split(' ');
  const [parent, started] = [Number(words?.[1]), words?.[19]];
  return started === undefined || !(parent >= 0) ? undefined : { parent, started };
}

/** The launcher that set the variable `marker` for process `own`. Undefined if the system does not reveal it. */
export function findLauncher(
  own: number,
  marker: string,
  files: ProcessFiles = kernelFiles,
): LauncherProcess | undefined {
  const startOf = (pid: number) => parseStat(files(pid, 'stat'))?.started;
  const coresOf = (pid: number) => /^Cpus_allowed:.*$/m.exec(files(pid, 'status') ?? '')?.[0];
  const knowsRank = (pid: number) => `\0${files(pid, 'environ') ?? ''}`.includes(`\0${marker}=`);
  let pid = own;
  do {
    const parent = parseStat(files(pid, 'stat'))?.parent;
    // If the parent of a process is gone, its launcher can no longer be found.
    if (parent === undefined || parent <= 1) return undefined;
    pid = parent;
  } while (knowsRank(pid));
  const started = startOf(pid);
  if (started === undefined) return undefined;
  return {
    pid,
    id: `${pid}-${started}`,
    binds: coresOf(own) !== coresOf(pid),
    isRunning: () => startOf(pid) === started,
  };
}
