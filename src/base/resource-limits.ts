// The cgroup limits of this process on Linux, as set by containers, services and batch systems. They are needed because
// the OS reports the whole machine's cores and memory, even if a container may use only a part.
import { readFileSync } from 'node:fs';
import { totalmem } from 'node:os';
import { attempt } from './attempt.ts';
import { minBy, pushAll } from './lists.ts';

/** A cgroup whose processes may take `bytes` together. */
type MemoryGroup = { readonly folder: string; readonly bytes: number };

type ResourceLimits = {
  /** Processor time, in cores; Infinity without a limit. */
  readonly cores: number;
  /** The groups around this process that limit its memory. */
  readonly memoryGroups: readonly MemoryGroup[];
};

/** Returns the text of a file, undefined where it cannot be read. */
export type ReadFile = (path: string) => string | undefined;

export const readSystemFile: ReadFile = (path) => attempt(() => readFileSync(path, 'utf8'));

export const cgroupRoot = '/sys/fs/cgroup';

/** Folders of a cgroup and its ancestors, since each can set limits. A container may see only the root. */
export function listCgroupFolders(root: string, group: string): readonly string[] {
  const names = group.split('/').filter((name) => name !== '' && name !== '..');
  return names
    .map((_, i) => `${root}/${names.slice(0, names.length - i).join('/')}`)
    .concat([root]);
}

/** `max` and −1 mean no limit. */
function parseLimit(text: string | undefined): number {
  const limit = Number.parseInt(text ?? '', 10);
  return limit > 0 ? limit : Infinity;
}

/** Above memory.high the kernel throttles a group so much that it counts as a limit too. */
const readMemoryV2 = (read: ReadFile, folders: readonly string[]): readonly MemoryGroup[] =>
  folders.map((folder) => ({
    folder,
    bytes: minBy(['max', 'high'], (name) => parseLimit(read(`${folder}/memory.${name}`))),
  }));

function readMemoryV1(read: ReadFile, folders: readonly string[]): readonly MemoryGroup[] {
  const visible = folders.map((folder) => ({
    folder,
    bytes: parseLimit(read(`${folder}/memory.limit_in_bytes`)),
  }));
  // The statistics also show the limit of an ancestor that a container cannot see.
  const statistics = read(`${folders.at(-1)}/memory.stat`) ?? '';
  const bytes = parseLimit(/^hierarchical_memory_limit (\d+)/m.exec(statistics)?.[1]);
  return bytes < visible.at(-1)!.bytes ? [...visible, { folder: '', bytes }] : visible;
}

/** Reads both cgroup v1 and v2: a machine may have some limits in each. */
export function readResourceLimits(read: ReadFile): ResourceLimits {
  let cores = Infinity;
  const memoryGroups: MemoryGroup[] = [];
  const groups = read('/proc/self/cgroup') ?? '';
  for (const [, controllers = '', group = ''] of groups.matchAll(/^\d+:([^:]*):(.*)$/gm)) {
    const kinds = controllers.split(',');
    const has = (kind: string) => kinds.includes(kind);
    if (controllers === '') {
      pushAll(memoryGroups, readMemoryV2(read, listCgroupFolders(cgroupRoot, group)));
      for (const folder of listCgroupFolders(cgroupRoot, group)) {
        const [quota, period] = (read(`${folder}/cpu.max`) ?? '').split(' ');
        cores = Math.min(cores, parseLimit(quota) / parseLimit(period ?? '100000'));
      }
    }
    if (has('memory'))
      pushAll(memoryGroups, readMemoryV1(read, listCgroupFolders(`${cgroupRoot}/memory`, group)));
    for (const folder of has('cpu') ? listCgroupFolders(`${cgroupRoot}/cpu`, group) : []) {
      const period = parseLimit(read(`${folder}/cpu.cfs_period_us`));
      if (period === Infinity) continue;
      cores = Math.min(cores, parseLimit(read(`${folder}/cpu.cfs_quota_us`)) / period);
    }
  }
  return { cores, memoryGroups: memoryGroups.filter(({ bytes }) => bytes < Infinity) };
}

let cachedLimits: ResourceLimits | undefined;

/** Node's permission model hides the files of the cgroup, but Node itself still reads them. It also counts the cores. */
function addHiddenLimit(found: ResourceLimits): ResourceLimits {
  const bytes = 'permission' in process ? process.constrainedMemory() : 0;
  if (bytes === 0 || found.memoryGroups.length > 0) return found;
  return { ...found, memoryGroups: [{ folder: '', bytes }] };
}

/** Limits of this process, read once. */
export function getResourceLimits(): ResourceLimits {
  cachedLimits ??= addHiddenLimit(readResourceLimits(readSystemFile));
  return cachedLimits;
}

/** The memory of the machine, or the lowest limit of a cgroup around this process. */
export const getMemoryLimit = (): number =>
  Math.min(
    totalmem(),
    minBy(getResourceLimits().memoryGroups, ({ bytes }) => bytes),
  );
