// Finds the columns of `predict --keep` in each file, and gives each column one type for all files and hosts.
import { collective } from '../../base/collective.ts';
import { SystemError } from '../../base/errors.ts';
import { msg } from '../../base/message.ts';
import type { RemoteFiles } from '../../base/files/address.ts';
import { limits } from '../../base/limits.ts';
import { awaitAllSettled, formatTruncatedList } from '../../base/lists.ts';
import { didYouMean } from '../../base/suggest.ts';
import type { World } from '../../base/world.ts';
import {
  formatType,
  mapLeafTypes,
  unifyTypes,
  type ExactField,
  type ExactType,
} from '../cells/exact-values.ts';
import { parsePartitions } from '../convert/hive-partitions.ts';
import { findField, toStringFields } from './exact-table.ts';
import { fetchSchema } from './typed-files.ts';

/** `isFound`: some file is known to have the column. `conflict`: two of its types that have no common type. */
export type KeptField = ExactField & { readonly isFound: boolean; readonly conflict?: string };

/** `lead`: the fields of the table's first part. */
export type FileFields = {
  readonly path: string;
  readonly fields: readonly ExactField[];
  readonly lead?: readonly ExactField[] | undefined;
};

/** Where a file has a kept column: in one of its columns, or as one value for all rows. */
export function locateColumn({ path, fields, lead }: FileFields, name: string) {
  const found = findField(fields, name, lead);
  if (found !== undefined) return found;
  const partitions = parsePartitions(path);
  const { type, column = -1 } = findField(toStringFields(partitions.keys()), name) ?? {};
  return type && { type, value: [...partitions.values()][column] || null };
}

/** The columns of a file that have the kept `names`, each once. */
export const listKeptColumns = (file: FileFields, names: readonly string[]): readonly number[] => [
  ...new Set(names.flatMap((name) => findField(file.fields, name, file.lead)?.column ?? [])),
];

/** @throws ERR_CONFIG for a type that cannot be written */
export const describeKept = (file: FileFields, names: readonly string[]): readonly KeptField[] =>
  names.map((name) => {
    const found = locateColumn(file, name);
    const check = (leaf: ExactType) => {
      if (leaf.kind !== 'other' && leaf.kind !== 'interval') return leaf;
      const rule = msg`--keep cannot copy maps, unions, variants, geometries or calendar intervals`;
      throw new SystemError(
        'ERR_CONFIG',
        msg`${file.path}: ${rule}, got "${name}"\nkeep an ID instead, and join on it`,
      );
    };
    return {
      name,
      type: mapLeafTypes(found?.type ?? { kind: 'null' }, check),
      isFound: found !== undefined,
    };
  });

function unifyFields(a: KeptField, b: KeptField): KeptField {
  const type = unifyTypes(a.type, b.type);
  const names = [a.type, b.type].map(formatType);
  const isConflict =
    type.kind === 'string' && names.some((name) => name !== 'string' && name !== 'null');
  return {
    ...(isConflict && { conflict: names.join(' and ') }),
    ...b,
    ...a,
    type,
    isFound: a.isFound || b.isFound,
  };
}

/** Unifies the fields that `describe` finds on each host, one list for each file. All hosts must call this. */
export const agreeOnFields = (
  world: World,
  names: readonly string[],
  describe: () => Promise<readonly (readonly KeptField[])[]>,
): Promise<readonly KeptField[]> =>
  collective(world, 'keep', async (comm) => {
    const unify = (lists: readonly (readonly KeptField[])[]) =>
      names.map((name, i) =>
        lists
          .map((list) => list[i]!)
          .reduce(unifyFields, { name, type: { kind: 'null' }, isFound: false }),
      );
    return unify(await comm.allGather(unify(await describe())));
  });

/** `describeText`: the fields of a file that has no metadata, if the output needs their types. */
type Survey = {
  readonly world: World;
  readonly remote: RemoteFiles | undefined;
  readonly describeText: ((path: string) => Promise<readonly KeptField[]>) | undefined;
};

/** For a job that loads a few files at a time: the fields of all files. `paths`: this host's. */
export const surveyKeptFields = (
  paths: readonly string[],
  names: readonly string[],
  { world, remote, describeText }: Survey,
): Promise<readonly KeptField[]> =>
  agreeOnFields(world, names, async () => {
    const texts: string[] = [];
    const describe = async (path: string) => {
      const schema = await fetchSchema(path, remote);
      if (schema === undefined) texts.push(path);
      return schema?.isEmpty === false ? [describeKept({ path, ...schema }, names)] : [];
    };
    const lists = [];
    for (let first = 0; first < paths.length; first += limits.remotePartsAhead)
      lists.push(
        await awaitAllSettled(paths.slice(first, first + limits.remotePartsAhead).map(describe)),
      );
    for (const path of describeText ? texts : []) lists.push([[await describeText!(path)]]);
    return lists.flat(2);
  });

export function missingColumnError({ path, fields }: FileFields, name: string): SystemError {
  const names = [...fields.map((field) => field.name), ...parsePartitions(path).keys()];
  const rule = msg`${path}: --keep must name columns of the data, got "${name}"${didYouMean(name, names)}`;
  return new SystemError('ERR_DATA', msg`${rule}\nit has ${formatTruncatedList(names, 12)}`);
}
