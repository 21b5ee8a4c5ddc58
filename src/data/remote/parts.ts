// Finds the parts of a table in a bucket: under a prefix, s3://lake/events/, or by a wildcard, s3://lake/2026-*/*.gz.
import { basename } from 'node:path';
import { text as readText } from 'node:stream/consumers';
import { quoteForShell } from '../../base/format.ts';
import { isError } from '../../base/built-ins.ts';
import { attempt } from '../../base/attempt.ts';
import { SystemError } from '../../base/errors.ts';
import type { PartFile } from '../../base/files/address.ts';
import { formatTruncatedList } from '../../base/lists.ts';
import type { Refusal, Store } from '../convert/commit-logs.ts';
import { selectCommitted } from '../convert/commits.ts';
import { describeLakeTable } from '../convert/lake-tables.ts';
import { isDataFile, isTableFolder, sortParts } from '../convert/part-names.ts';
import type { Connection } from './connection.ts';
import { ignoreRefusal } from './failure.ts';
import { listObjects, listPage, splitAddress, type ListedObject } from './listing.ts';
import { translateWildcard, WILDCARD } from '../convert/wildcards.ts';

export type RemoteParts = {
  readonly parts: readonly (PartFile & Omit<ListedObject, 'key'>)[];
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

/** The names in each folder, by its prefix. */
function indexFolders(objects: readonly ListedObject[]) {
  const folders = new Map<string, Set<string>>();
  for (const { key } of objects) {
    const names = key.split('/');
    for (const [i, prefix] of listAncestors(key).entries())
      folders.set(prefix, (folders.get(prefix) ?? new Set<string>()).add(names[i]!));
  }
  return folders;
}

/** Handles a rejection as `ignoreRefusal` does, but keeps what the server said. */
const toRefusal = (thrown: Error): Refusal =>
  ignoreRefusal(thrown) ?? {
    refusal: (isError(thrown.cause) ? thrown.cause : thrown).message,
  };

function createStore(connection: Connection, known: Listing): Store {
  const folders = indexFolders(known.objects);
  const listNames = async (folder: string, start = '') => [
    ...(indexFolders(await listObjects(connection, folder + start)).get(folder) ?? []),
  ];
  const list = async (folder: string) => {
    const names = [...(folders.get(folder) ?? [])];
    if (folder.startsWith(known.prefix)) return names;
    if (names.length === 0) return listNames(folder);
    // A folder outside the listing may be huge, so only its markers are listed, unless it has commits to check.
    const markers = await listNames(folder, '_');
    if (markers.some((name) => name.startsWith('_committed_'))) return listNames(folder);
    const hidden = await listNames(folder, '.').catch(ignoreRefusal);
    return [...names, ...markers, ...(hidden ?? [])];
  };
  return {
    list: (folder) => list(splitAddress(`${folder}/`).key).catch(toRefusal),
    read: (path) =>
      connection
        .openSibling(path)
        .send(
          () => ({ method: 'GET' }),
          ({ body }) => readText(body),
        )
        .catch(toRefusal),
  };
}

/** The nonempty data files among `objects`, in order, with their names below the first `start` characters. */
function selectData(bucket: string, objects: readonly ListedObject[], start: number) {
  const all = objects.map((object) => ({
    ...object,
    path: `${bucket}/${object.key}`,
    name: object.key.slice(start),
  }));
  return { all, candidates: sortParts(all.filter((file) => file.bytes > 0 && isDataFile(file))) };
}

async function listPrefix(connection: Connection, address: string) {
  const { bucket, key } = splitAddress(address);
  const prefix = key.replace(/([^/])$/, '$1/');
  const objects = await listObjects(connection, prefix);
  if (objects.length === 0) return undefined;
  const { all, candidates } = selectData(bucket, objects, prefix.length);
  const keys = [prefix, ...candidates.map((file) => file.key)];
  const problem = await describeRemoteLakeTable(connection, keys, { prefix, objects });
  if (problem !== undefined) throw new SystemError('ERR_DATA', `${address}: ${problem}`);
  const store = createStore(connection, { prefix, objects });
  const { files, warning } = await selectCommitted(
    candidates,
    store,
    `${bucket}/${prefix}`.slice(0, -1),
  );
  const evidence = { mayBeDocuments: false, areBareTables: true };
  if (files.length > 1 && !isTableFolder(address, { all, files }, evidence)) {
    const rule = `${address}: the files under a prefix must be the parts of one table`;
    const actual = formatTruncatedList(files.map(({ name }) => name));
    const remedy = `select them with a wildcard, as in ${quoteForShell(`${bucket}/${prefix}**/*.parquet`)}`;
    throw new SystemError('ERR_DATA', `${rule}; found ${actual}\n${remedy}`);
  }
  const parts = files.map(({ path, name, bytes, version }) => ({
    path,
    inner: name,
    bytes,
    version,
  }));
  return { parts, warning };
}

/** As in a shell, a pattern may also match folders. They stand for the files in them. */
function compileKeyPattern(key: string): RegExp | undefined {
  const end = key.endsWith('/') ? '' : '(?:/|$)';
  return attempt(() => new RegExp(`^${translateWildcard(key)}${end}`));
}

async function listMatches(connection: Connection, address: string) {
  const { bucket, key } = splitAddress(address);
  const start = key.search(WILDCARD);
  const pattern = compileKeyPattern(key);
  if (start < 0 || pattern === undefined) return undefined;
  const prefix = key.slice(0, start);
  const objects = await listObjects(connection, prefix);
  const matches = objects.filter((object) => pattern.test(object.key));
  const { candidates } = selectData(bucket, matches, prefix.lastIndexOf('/') + 1);
  const { files, warning } = await selectCommitted(
    candidates,
    createStore(connection, { prefix, objects }),
    (path) => pattern.test(splitAddress(path).key),
  );
  const keys = files.map((file) => file.key);
  const parts = files.map(({ path, bytes, version }, i) => {
    return { path, inner: keys[i]!.replace(pattern, ''), bytes, version };
  });
  const lake = await describeRemoteLakeTable(connection, keys, { prefix, objects });
  return { parts, warning: [warning, lake].filter(Boolean).join('\n') || undefined };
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
