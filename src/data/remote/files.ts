// Opens the remote files of a job. All other code refers to such a file by its address without secrets.
import { createScratchFiles } from '../convert/scratch.ts';
import { redactAddress } from '../../base/files/address.ts';
import { openConnection } from './connection.ts';
import { openRemoteFile } from './file.ts';
import { awaitAllSettled } from '../../base/lists.ts';

/** Gives each address a unique name, since two may differ only in their secrets. */
function assignUniqueNames(addresses: readonly string[]): ReadonlyMap<string, string> {
  const names = new Map<string, string>();
  const taken = new Set<string>();
  for (const address of new Set(addresses)) {
    const shown = redactAddress(address);
    let name = shown;
    for (let count = 2; taken.has(name); count++) name = `${shown} (${count})`;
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
  const connections: { close(): void }[] = [];
  const open = async ([address, name]: readonly [string, string]) => {
    const connection = openConnection(address, either);
    connections.push(connection);
    return [name, await openRemoteFile(connection, await scratch.create())] as const;
  };
  const close = async () => {
    closing.abort();
    for (const connection of connections) connection.close();
    await scratch.close();
  };
  const files = await awaitAllSettled([...names].map(open)).catch(async (error: unknown) => {
    await close();
    throw error;
  });
  return { names, close, files: new Map(files) };
}
