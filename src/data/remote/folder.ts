// Remote folders: files under one address, which are read, written and removed one by one.
import { createHash, getFips } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { rm, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { text as readStream } from 'node:stream/consumers';
import { SystemError } from '../../base/errors.ts';
import { msg } from '../../base/message.ts';
import { makeTempFolder } from '../../base/temp-folders.ts';
import { isS3, redactAddress } from '../../base/files/address.ts';
import { openConnection, type Connection, type HttpRequest } from './connection.ts';
import { ignoreRefusal } from './failure.ts';
import { openRemoteFile } from './file.ts';
import { listObjects, splitAddress } from './listing.ts';

/** Runs `body` with a temporary folder, and removes it afterwards. */
export async function withTempFolder<T>(body: (folder: string) => Promise<T>): Promise<T> {
  const folder = await makeTempFolder('remote');
  try {
    return await body(folder);
  } finally {
    await rm(folder, { recursive: true, force: true, maxRetries: 3 });
  }
}

async function withConnection<T>(
  address: string,
  name: string,
  body: (connection: Connection) => Promise<T>,
  signal = new AbortController().signal,
): Promise<T> {
  const connection = openConnection(`${address.replace(/(?<!\/)\/+$/, '')}/${name}`, signal);
  try {
    return await body(connection);
  } finally {
    connection.close();
  }
}

/** Copies a file of the folder at `address` into `folder`. `usesRanges`: see `openRemoteFile`. @throws ERR_DATA */
export function fetchFile(
  address: string,
  name: string,
  folder: string,
  usesRanges = true,
): Promise<string> {
  return withConnection(address, name, async (connection) => {
    const localPath = join(folder, name);
    await writeFile(localPath, '', { mode: 0o600 });
    const remote = await openRemoteFile(connection, localPath, usesRanges);
    await remote.fetchRange(0, remote.bytes);
    return localPath;
  });
}

/** Sends a GET request, and returns the body as text with the headers; undefined if there is no such file. */
function requestText(address: string, name: string, signal?: AbortSignal) {
  const request = { method: 'GET', allowsMissing: true } as const;
  return withConnection(
    address,
    name,
    (connection) =>
      connection.send(
        () => request,
        async ({ status, headers, body }) => {
          const chunks: Buffer[] = [];
          for await (const chunk of body as AsyncIterable<Buffer>) chunks.push(chunk);
          return status < 300 ? { headers, text: Buffer.concat(chunks).toString() } : undefined;
        },
      ),
    signal,
  );
}

/** False also if the server refuses to say. @throws ERR_DATA */
export function hasFile(address: string, name: string, signal?: AbortSignal): Promise<boolean> {
  const request = { method: 'GET', headers: { range: 'bytes=0-0' } } as const;
  return sendRequest(address, name, { ...request, signal }).then(
    () => true,
    (thrown) => ignoreRefusal(thrown) ?? false,
  );
}

/** The text of a small file; undefined if it does not exist. @throws ERR_DATA */
export const fetchText = async (
  address: string,
  name: string,
  signal?: AbortSignal,
): Promise<string | undefined> => (await requestText(address, name, signal))?.text;

/** A text that changes when a small file is replaced, as far as the server reveals that. @throws ERR_DATA */
export async function fetchVersion(address: string, name: string): Promise<string> {
  const { headers, text } = (await requestText(address, name)) ?? {};
  return [headers?.['last-modified'], headers?.['x-amz-version-id'], text].join('\n');
}

/** The relative paths of all files in the folder of a bucket; undefined if the server does not list them. @throws ERR_DATA */
export async function listFiles(
  address: string,
  signal?: AbortSignal,
): Promise<readonly string[] | undefined> {
  const { key: prefix } = splitAddress(`${address.replace(/(?<!\/)\/+$/, '')}/`);
  const listing = withConnection(address, '*', (bucket) => listObjects(bucket, prefix), signal);
  return (await listing.catch(ignoreRefusal))?.map(({ key }) => key.slice(prefix.length));
}

/**
 * Rejects a folder address with a password or query. The address is shown in messages and files, and file names are
 * appended to it. @throws ERR_CONFIG
 */
export function requirePlainAddress(address: string, what: string): void {
  if (redactAddress(address) === address) return;
  const rule = `${redactAddress(address)}: the address of ${what} has no password and no query`;
  throw new SystemError('ERR_CONFIG', `${rule}\ndownload its folder, and pass that`);
}

/** @throws ERR_CONFIG unless results can be uploaded to the address in --out */
export function requireBucket(address: string): void {
  if (isS3(address) && redactAddress(address) === address && /:\/\/[^/]+\//.test(address)) return;
  const rule = msg`--out ${redactAddress(address)} must be on this machine or in a bucket`;
  throw new SystemError(
    'ERR_CONFIG',
    msg`${rule}\nwrite s3://bucket/file or s3://bucket/folder/, without credentials`,
  );
}

type Abortable = { readonly signal?: AbortSignal | undefined };

/** Sends a request, and discards the response body. */
const sendRequest = (
  address: string,
  name: string,
  { signal, ...request }: HttpRequest & Abortable,
): Promise<void> =>
  withConnection(
    address,
    name,
    ({ send }) =>
      send(
        () => request,
        ({ body }) => Promise.resolve(void body.resume()),
      ),
    signal,
  );

/**
 * The header by which the server verifies an upload. Buckets with Object Lock require one. All S3-compatible servers
 * know MD5, but FIPS mode does not allow it.
 */
async function computeChecksumHeader(path: string): Promise<Readonly<Record<string, string>>> {
  const [header, algorithm] = getFips()
    ? ['x-amz-checksum-sha256', 'sha256']
    : ['content-md5', 'md5'];
  const hash = createHash(algorithm);
  for await (const chunk of createReadStream(path) as AsyncIterable<Buffer>) hash.update(chunk);
  return { [header]: hash.digest('base64') };
}

/** Sends a file to the folder at `address`. @throws ERR_CONFIG */
export async function sendFile(
  address: string,
  name: string,
  localPath: string,
  { signal }: Abortable = {},
): Promise<void> {
  const { size: bytes } = await stat(localPath);
  const headers = await computeChecksumHeader(localPath);
  await sendRequest(address, name, {
    method: 'PUT',
    headers,
    content: { place: localPath, bytes },
    signal,
  });
}

export const removeFile = (address: string, name: string, signal?: AbortSignal): Promise<void> =>
  sendRequest(address, name, { method: 'DELETE', signal });

/** Asks the server for a copy. False if it does not confirm one: not every S3-compatible server can copy. */
function copyOnServer(address: string, from: string, to: string): Promise<boolean> {
  const path = `${address.replace(/^[^:]+:\/|(?<!\/)\/+$/g, '')}/${from}`;
  const headers = { 'x-amz-copy-source': path.split('/').map(encodeURIComponent).join('/') };
  return withConnection(address, to, ({ send }) =>
    send(
      () => ({ method: 'PUT', headers }),
      // S3 reports some failures with the status 200.
      async ({ body }) => (await readStream(body)).includes('<CopyObjectResult'),
    ),
  ).catch(() => false);
}

/** Renames a file in a bucket: it is copied, and then removed. @throws ERR_CONFIG, ERR_DATA */
export async function moveFile(address: string, from: string, to: string): Promise<void> {
  if (!(await copyOnServer(address, from, to)))
    await withTempFolder(async (folder) =>
      sendFile(address, to, await fetchFile(address, from, folder)),
    );
  await removeFile(address, from);
}
