// Finds out whether the hosts of a run compete for cores, as they do when several run on one machine.
import { readFileSync } from 'node:fs';
import { availableParallelism, hostname } from 'node:os';

export type CorePlacement = {
  readonly machine: string;
  /** Numbers of the cores that the process may run on. */
  readonly cores: readonly number[];
  readonly threads: number;
};

/** The text of a file of Linux; undefined on other systems. */
function readProcFile(path: string): string | undefined {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return undefined;
  }
}

/** Parses a list such as `0-3,8`. */
export const parseCoreList = (list: string): number[] =>
  list.split(',').flatMap((part) => {
    const [first = 0, last = first] = part.split('-').map(Number);
    return Array.from({ length: last - first + 1 }, (_, i) => first + i);
  });

export function detectPlacement(threads: number): CorePlacement {
  const allowed = /^Cpus_allowed_list:\s*(\S+)/m.exec(readProcFile('/proc/self/status') ?? '');
  return {
    // Containers on one machine have different host names, but the same boot id.
    machine: readProcFile('/proc/sys/kernel/random/boot_id') ?? hostname(),
    cores: parseCoreList(allowed?.[1] ?? `0-${availableParallelism() - 1}`),
    threads,
  };
}

/** True if several hosts are confined to fewer cores than they have threads. */
export function sharesCores(placements: readonly CorePlacement[]): boolean {
  return placements.some(({ machine, cores }) => {
    const allowed = new Set(cores);
    const confined = placements.filter(
      (other) => other.machine === machine && other.cores.every((core) => allowed.has(core)),
    );
    const threads = confined.reduce((sum, other) => sum + other.threads, 0);
    return confined.length > 1 && threads > allowed.size;
  });
}
