// Hides the files that came into an input folder after a launch had listed it. Loaders, hashes and comparisons all list
// folders on their own, so the pins hold for the whole process. A host process runs only one job.
import { resolve } from 'node:path';
import { isAddress } from '../../base/files/address.ts';

/** The names in each folder. For a prefix or a wildcard in a bucket: the addresses of its parts. */
export type FolderNames = readonly (readonly [folder: string, names: readonly string[]])[];

let pins: ReadonlyMap<string, ReadonlySet<string>> | undefined;

const toKey = (folder: string) => (isAddress(folder) ? folder : resolve(folder));

export function pinFolders(folders: FolderNames): void {
  pins = new Map(folders.map(([folder, names]) => [toKey(folder), new Set(names)]));
}

/** Returns a test of whether a name in `folder` belongs to the job. */
export function createPinTest(folder: string): (name: string) => boolean {
  const names = pins?.get(toKey(folder));
  return (name) => names?.has(name) ?? true;
}
