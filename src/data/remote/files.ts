// Opens the remote files of a job. All other code refers to such a file by its address without secrets.
import { setMaxListeners } from 'node:events';
import { createScratchFiles } from '../convert/scratch.ts';
import { isS3, redactAddress } from '../../base/files/address.ts';
import { openBucketAddress } from './bucket.ts';
import { openConnection, type Connection } from './connection.ts';
import { openRemoteFile } from './file.ts';
import { awaitAllSettled } from '../../base/lists.ts';

/** Gives each address a unique name, since two may differ only in their secrets. */
function assignUniqueNames(addresses: readonly string[]): ReadonlyMap<string, string> {
  const names = new Map<string, string>();
  const taken = new Set<string>();
  for (const address of new Set(addresses)) {
    const shown = redactAddress(address);
    let name = shown;
    for (let count = 2; taken.has(name) && !isS3(name); count++) name = `${shown} (${count})`;
    taken.add(name);
    names.set(address, name);
  }
  return names;
}

/** `close` aborts the downloads and removes the files. @throws the error of the first file that cannot be read */
export async function openRemoteFiles(addresses: readonly string[], signal: AbortSignal) {
  const names = assignUniqueNames(addresses);
  const scratch = createScratchFiles();
  const closing = new AbortController();
  const either = AbortSignal.any([signal, closing.signal]);
  // Each request in flight listens to it.
  setMaxListeners(0, either);
  // Addresses share their sockets: a job may name thousands.
  let first: Connection | undefined;
  const connect = (address: string) =>
    first?.openSibling(address) ?? (first = openConnection(address, either));
  const open = async ([address, name]: readonly [string, string]) => {
    const to = await scratch.create();
    if (isS3(address)) return openBucketAddress(name, { connect, to });
    return [[name, await openRemoteFile(connect(address), to)] as const];
  };
  const close = async () => {
    closing.abort();
    first?.close();
    await scratch.close();
  };
  const files = await awaitAllSettled([...names].map(open)).catch(async (error: unknown) => {
    await close();
    throw error;
  });
  return { names, close, files: new Map(files.flat()) };
}
