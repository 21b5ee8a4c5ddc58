// Hive partitioning: columns whose values are in the names of folders, as in sales/year=2026/region=north/part-0.csv.
import { attempt } from '../../base/attempt.ts';

const PARTITION = /^([\p{L}_][^=]*)=(.*)$/u;
/** The folder name of a missing value. */
const NULL_PARTITION = '__HIVE_DEFAULT_PARTITION__';

export const isPartitionFolder = (name: string): boolean => PARTITION.test(name);

/** Writers percent-encode the characters that a folder name cannot have. */
const decodeName = (text: string) => attempt(() => decodeURIComponent(text)) ?? text;

/** The partition columns in the path of a file, with their values. */
export function parsePartitions(path: string): ReadonlyMap<string, string> {
  const partitions = new Map<string, string>();
  for (const folder of path.split(/[/\\]/).slice(0, -1)) {
    const [, key, value = ''] = PARTITION.exec(folder) ?? [];
    if (key !== undefined)
      partitions.set(decodeName(key), value === NULL_PARTITION ? '' : decodeName(value));
  }
  return partitions;
}

/**
 * The partition columns of a set of files. A folder such as `lr=0.1` above all of them is not one: its value must
 * differ between the files, or it must lie inside a folder that was named. `inner`: the path below that folder.
 */
export function findPartitionColumns(
  files: readonly { readonly path: string; readonly inner?: string }[],
): readonly string[] {
  const all = files.map(({ path }) => parsePartitions(path));
  const [first = new Map<string, string>()] = all;
  const inner = new Set(files.flatMap((file) => [...parsePartitions(file.inner ?? '').keys()]));
  return [...first.keys()].filter((key) => {
    const values = new Set(all.map((partitions) => partitions.get(key)));
    return !values.has(undefined) && (values.size > 1 || inner.has(key));
  });
}
