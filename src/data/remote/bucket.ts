// Opens an s3:// address: an object or, if there is none of that name, the parts under a prefix or a wildcard. Parts
// are sparse files in one temporary folder. No request is made for a part until its bytes are needed.
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createPinTest } from '../convert/pinned-folders.ts';
import { reserveScratchBytes } from '../convert/scratch.ts';
import { SystemError } from '../../base/errors.ts';
import type { RemoteFile } from '../../base/files/address.ts';
import { sumBy } from '../../base/lists.ts';
import type { Connection } from './connection.ts';
import { ignoreRefusal, ResponseError } from './failure.ts';
import { changedFileError, openRemoteFile } from './file.ts';
import { splitAddress } from './listing.ts';
import { describeRemoteLakeTable, listRemoteParts, type RemoteParts } from './parts.ts';

type OpenContext = {
  readonly connect: (address: string) => Connection;
  /** Path of an empty temporary file. */
  readonly to: string;
};

type NamedFiles = readonly (readonly [name: string, file: RemoteFile])[];

async function createPart(
  connect: () => Connection,
  { place, bytes, version }: Pick<RemoteFile, 'place' | 'bytes' | 'version'>,
): Promise<RemoteFile> {
  const createEmpty = async () => {
    await writeFile(place, '', { mode: 0o600 });
    await reserveScratchBytes(place, bytes);
  };
  await createEmpty();
  const openPart = async () => {
    const connection = connect();
    const remote = await openRemoteFile(connection, place);
    if (remote.bytes !== bytes) throw changedFileError(connection.name);
    return remote;
  };
  let opened: Promise<RemoteFile> | undefined;
  return {
    place,
    bytes,
    version,
    fetchRange: async (...range) => (await (opened ??= openPart())).fetchRange(...range),
    async evict() {
      opened = undefined;
      await createEmpty();
    },
  };
}

async function createFolder(
  address: string,
  { parts, warning }: RemoteParts,
  context: OpenContext,
): Promise<NamedFiles> {
  const place = `${context.to}.parts`;
  await mkdir(place);
  const files: [string, RemoteFile][] = [];
  for (const [i, { path, bytes, version }] of parts.entries()) {
    const part = { place: join(place, String(i).padStart(8, '0')), bytes, version };
    files.push([path, await createPart(() => context.connect(path), part)]);
  }
  const fetchRange = async (first: number, last: number) => {
    let start = 0;
    for (const [, file] of files) {
      const [from, to] = [Math.max(first - start, 0), Math.min(last - start, file.bytes)];
      if (from < to) await file.fetchRange(from, to);
      start += file.bytes;
    }
  };
  const bytes = sumBy(parts, (part) => part.bytes);
  return [[address, { place, bytes, fetchRange, parts, warning }], ...files];
}

/** The file at an address first, then its parts. @throws ERR_DATA, ERR_CONFIG, ERR_LIMIT */
export async function openBucketAddress(
  address: string,
  context: OpenContext,
): Promise<NamedFiles> {
  const { bucket, key } = splitAddress(address);
  const isPrefix = /(^|\/)$/.test(key);
  const connection = context.connect(isPrefix ? `${bucket}/${key}*` : address);
  const opening = isPrefix ? undefined : openRemoteFile(connection, context.to);
  const file = await opening?.catch(ignoreRefusal);
  // Some servers return an empty object for a folder.
  if (file !== undefined && file.bytes > 0) {
    if (!key.endsWith('.parquet')) return [[address, file]];
    return [[address, { ...file, warning: await describeRemoteLakeTable(connection, [key]) }]];
  }
  const listed = await listRemoteParts(connection, address).catch((thrown: Error) => {
    // Without permission to list, report what the server said about the object.
    if (isPrefix || !(thrown.cause instanceof ResponseError)) throw thrown;
    return undefined;
  });
  const isPinned = createPinTest(address);
  const parts = listed?.parts.filter(({ path }) => isPinned(path));
  if (parts?.length) return createFolder(address, { ...listed!, parts }, context);
  if (listed === undefined && opening !== undefined) return [[address, await opening]];
  const rule = `${address}: no data files were found, or all are empty`;
  throw new SystemError('ERR_DATA', `${rule}\ncheck the address`);
}
