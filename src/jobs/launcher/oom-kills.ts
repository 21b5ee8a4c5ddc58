// Detects whether a process was killed because the machine or container ran out of memory. To its parent that looks
// like any other SIGKILL, but Linux counts such kills.
import {
  listCgroupFolders,
  readSystemFile,
  cgroupRoot,
  type ReadFile,
} from '../../base/resource-limits.ts';

/** The number of OOM kills in this process's cgroup or, if that has no counter, on the whole system. */
function countOomKills(read: ReadFile): number {
  const [, group = ''] = /^0::(.*)$/m.exec(read('/proc/self/cgroup') ?? '') ?? [];
  const events = listCgroupFolders(cgroupRoot, group).map((folder) => `${folder}/memory.events`);
  for (const file of events.concat('/proc/vmstat')) {
    const count = /^oom_kill (\d+)$/m.exec(read(file) ?? '')?.[1];
    if (count !== undefined) return Number(count);
  }
  return 0;
}

/** Call it before a process starts. The returned function tells whether its end by `signal` was an OOM kill. */
export function watchOomKills(read: ReadFile = readSystemFile): (signal: string | null) => boolean {
  const before = countOomKills(read);
  return (signal) => signal === 'SIGKILL' && countOomKills(read) > before;
}
