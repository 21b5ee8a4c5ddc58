// Finds the parts of a table in a bucket: under a prefix, s3://lake/events/, or by a wildcard, s3://lake/2026-*/*.gz.
import { basename } from 'node:path';
import { attempt } from '../../base/attempt.ts';
import { SystemError } from '../../base/errors.ts';
import type { PartFile } from '../../base/files/address.ts';
import { formatTruncatedList } from '../../base/lists.ts';
import { describeLakeTable } from '../convert/lake-tables.ts';
import { isDataFile, isTableFolder, sortParts } from '../convert/part-names.ts';
import type { Connection } from './connection.ts';
import { ignoreRefusal } from './failure.ts';
import { listObjects, listPage, splitAddress, type ListedObject } from './listing.ts';
import { translateWildcard, WILDCARD } from '../convert/wildcards.ts';

export type RemoteParts = {
  readonly parts: readonly (PartFile & { readonly bytes: number })[];
  readonly warning: string | undefined;
};

/** The prefixes of the folders that contain a key, from '' on. */
const listAncestors = (key: string) => [
  '',
  ...[...key.matchAll(/\//g)].map(({ index }) => key.slice(0, index + 1)),
];

type Listing = { readonly prefix: string; readonly objects: readonly ListedObject[] };

/** Like `describeLakeTable`, for a table that contains one of `keys`. Folders within `known` need no requests. */
export function describeRemoteLakeTable(
  connection: Connection,
  keys: readonly string[],
  known?: Listing,
): Promise<string | undefined> {
  const { bucket } = splitAddress(connection.name);
  const knownFolders = new Set(known?.objects.flatMap(({ key }) => listAncestors(key)));
  const list = async (prefix: string) => {
    if (known === undefined || !prefix.startsWith(known.prefix))
      return (await listPage(connection, prefix, { 'max-keys': '20' })).objects;
    return knownFolders.has(prefix)
      ? known.objects.filter(({ key }) => key.startsWith(prefix))
      : [];
  };
  const folders = [...new Set(keys.flatMap(listAncestors))];
  const roots = folders.map((prefix) => `${bucket}/${prefix}`.slice(0, -1));
  return describeLakeTable(roots, async (root, log) => {
    // Permissions may end at the prefix of the data.
    const objects = await list(splitAddress(`${root}/${log}/`).key).catch(ignoreRefusal);
    return objects?.length ? objects.map(({ key }) => basename(key)) : undefined;
  });
}

/** The nonempty data files among `objects`, in order, with their names below the first `start` characters. */
function selectData(objects: readonly ListedObject[], start: number) {
  const all = objects.map((object) => ({ ...object, name: object.key.slice(start) }));
  return { all, files: sortParts(all.filter((file) => file.bytes > 0 && isDataFile(file))) };
}

async function listPrefix(connection: Connection, address: string) {
  const { bucket, key } = splitAddress(address);
  const prefix = key.replace(/([^/])$/, '$1/');
  const objects = await listObjects(connection, prefix);
  if (objects.length === 0) return undefined;
  const { all, files } = selectData(objects, prefix.length);
  const keys = [prefix, ...files.map((file) => file.key)];
  const problem = await describeRemoteLakeTable(connection, keys, { prefix, objects });
  if (problem !== undefined) throw new SystemError('ERR_DATA', `${address}: ${problem}`);
  const evidence = { mayBeDocuments: false, areBareTables: true };
  if (files.length > 1 && !isTableFolder(address, all, evidence)) {
    const rule = `${address}: the files under a prefix must be the parts of one table`;
    const actual = formatTruncatedList(files.map(({ name }) => name));
    const remedy = `select them with a wildcard, as in '${bucket}/${prefix}**/*.parquet'`;
    throw new SystemError('ERR_DATA', `${rule}; found ${actual}\n${remedy}`);
  }
  const parts = files.map(({ name, bytes }) => {
    return { path: `${bucket}/${prefix}${name}`, inner: name, bytes };
  });
  return { parts, warning: undefined };
}

/** As in a shell, a pattern may also match folders. They stand for the files in them. */
async function listMatches(connection: Connection, address: string) {
  const { bucket, key } = splitAddress(address);
  const start = key.search(WILDCARD);
  const end = key.endsWith('/') ? '' : '(?:/|$)';
  const pattern = attempt(() => new RegExp(`^${translateWildcard(key)}${end}`));
  if (start < 0 || pattern === undefined) return undefined;
  const prefix = key.slice(0, start);
  const objects = await listObjects(connection, prefix);
  const matches = objects.filter((object) => pattern.test(object.key));
  const { files } = selectData(matches, prefix.lastIndexOf('/') + 1);
  const keys = files.map((file) => file.key);
  const parts = files.map((file) => {
    const inner = file.key.replace(pattern, '');
    return { path: `${bucket}/${file.key}`, inner, bytes: file.bytes };
  });
  return { parts, warning: await describeRemoteLakeTable(connection, keys, { prefix, objects }) };
}

/**
 * Lists the nonempty parts that an address stands for; undefined if it is neither a prefix nor a wildcard.
 * @throws ERR_DATA if a prefix has other files than one table's, or lies in a Delta Lake, Iceberg or Hudi table
 */
export const listRemoteParts = async (
  connection: Connection,
  address: string,
): Promise<RemoteParts | undefined> =>
  (await listPrefix(connection, address)) ?? listMatches(connection, address);
