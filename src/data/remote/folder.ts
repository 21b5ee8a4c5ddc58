// Remote folders: files under one address, which are read, written and removed one by one.
import { open, rm, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { SystemError } from '../../base/errors.ts';
import { makeTempFolder } from '../../base/temp-folders.ts';
import { redactAddress } from '../../base/files/address.ts';
import { openConnection, type Connection, type HttpRequest } from './connection.ts';
import { openRemoteFile } from './file.ts';

/** Runs `body` with a temporary folder, and removes it afterwards. */
export async function withTempFolder<T>(body: (folder: string) => Promise<T>): Promise<T> {
  const folder = await makeTempFolder(join(tmpdir(), 'perpetuum-remote-'));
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
): Promise<T> {
  const { signal } = new AbortController();
  const connection = openConnection(`${address.replace(/\/+$/, '')}/${name}`, signal);
  try {
    return await body(connection);
  } finally {
    connection.close();
  }
}

/** Copies a file of the folder at `address` into `folder`. @throws ERR_DATA */
export function fetchFile(address: string, name: string, folder: string): Promise<string> {
  return withConnection(address, name, async (connection) => {
    const localPath = join(folder, name);
    const file = await open(localPath, 'w+', 0o600);
    try {
      const remote = await openRemoteFile(connection, { place: localPath, file });
      await remote.fetchRange(0, remote.bytes);
      return localPath;
    } finally {
      await file.close();
    }
  });
}

/** The text of a small file; undefined if it does not exist. @throws ERR_DATA */
export function fetchText(address: string, name: string): Promise<string | undefined> {
  const request = { method: 'GET', allowsMissing: true } as const;
  return withConnection(address, name, (connection) =>
    connection.send(
      () => request,
      async ({ status, body }) => {
        const chunks: Buffer[] = [];
        for await (const chunk of body as AsyncIterable<Buffer>) chunks.push(chunk);
        return status < 300 ? Buffer.concat(chunks).toString() : undefined;
      },
    ),
  );
}

/**
 * Rejects a folder address with a password or query. The address is shown in messages and files, and file names are
 * appended to it. @throws ERR_CONFIG
 */
export function requirePlainAddress(address: string, what: string): void {
  if (redactAddress(address) === address) return;
  const rule = `${redactAddress(address)}: the address of ${what} has no password and no query`;
  throw new SystemError('ERR_CONFIG', `${rule}\ndownload its folder, and name that`);
}

/** Sends a request, and discards the response body. */
const sendRequest = (address: string, name: string, request: HttpRequest): Promise<void> =>
  withConnection(address, name, ({ send }) =>
    send(
      () => request,
      ({ body }) => Promise.resolve(void body.resume()),
    ),
  );

/** Sends a file to the folder at `address`. @throws ERR_CONFIG */
export async function sendFile(address: string, name: string, localPath: string): Promise<void> {
  const { size: bytes } = await stat(localPath);
  await sendRequest(address, name, { method: 'PUT', content: { place: localPath, bytes } });
}

export const removeFile = (address: string, name: string): Promise<void> =>
  sendRequest(address, name, { method: 'DELETE' });
