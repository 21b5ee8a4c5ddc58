// The cgroup limits of this process on Linux, as set by containers, services and batch systems. They are needed because
// the OS reports the whole machine's cores and memory, even if a container may use only a part.
import { readFileSync } from 'node:fs';
import { attempt } from './attempt.ts';

type ResourceLimits = {
  /** Processor time, in cores; Infinity without a limit. */
  readonly cores: number;
  /** Memory; Infinity without a limit. */
  readonly bytes: number;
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

/** Reads both cgroup v1 and v2: a machine may have some limits in each. */
export function readResourceLimits(read: ReadFile): ResourceLimits {
  let [cores, bytes] = [Infinity, Infinity];
  const groups = read('/proc/self/cgroup') ?? '';
  for (const [, controllers = '', group = ''] of groups.matchAll(/^\d+:([^:]*):(.*)$/gm)) {
    const kinds = controllers.split(',');
    const has = (kind: string) => kinds.includes(kind);
    if (controllers === '') {
      for (const folder of listCgroupFolders(cgroupRoot, group)) {
        bytes = Math.min(bytes, parseLimit(read(`${folder}/memory.max`)));
        const [quota, period] = (read(`${folder}/cpu.max`) ?? '').split(' ');
        cores = Math.min(cores, parseLimit(quota) / parseLimit(period ?? '100000'));
      }
    }
    for (const folder of has('memory') ? listCgroupFolders(`${cgroupRoot}/memory`, group) : []) {
      bytes = Math.min(bytes, parseLimit(read(`${folder}/memory.limit_in_bytes`)));
    }
    for (const folder of has('cpu') ? listCgroupFolders(`${cgroupRoot}/cpu`, group) : []) {
      const period = parseLimit(read(`${folder}/cpu.cfs_period_us`));
      if (period === Infinity) continue;
      cores = Math.min(cores, parseLimit(read(`${folder}/cpu.cfs_quota_us`)) / period);
    }
  }
  return { cores, bytes };
}

let cachedLimits: ResourceLimits | undefined;

/** Limits of this process, read once. */
export function getResourceLimits(): ResourceLimits {
  cachedLimits ??= readResourceLimits(readSystemFile);
  return cachedLimits;
}
