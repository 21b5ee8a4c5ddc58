// Tells whether the files of a job can be read a second time.
import { statSync } from 'node:fs';
import { together } from '../base/together.ts';
import type { World } from '../base/world.ts';
import type { SamplesOptions } from '../data/load/sample-options.ts';
import { placeAt } from '../base/files/address.ts';

/** True if the file can be read twice. A pipe cannot. */
export function isLasting(
  path: string,
  { given, remote }: Pick<SamplesOptions, 'given' | 'remote'>,
  folders = false,
): boolean {
  if (given?.has(path) === true) return true;
  const found = statSync(placeAt(remote, path), { throwIfNoEntry: false });
  return found?.isFile() === true || (folders && found?.isDirectory() === true);
}

/** True if all hosts can read the files again. Rank 0 decides, because other hosts may get a file only through it. */
export async function canReadAgain(
  paths: readonly string[],
  options: Parameters<typeof isLasting>[1] & { readonly folders: boolean },
  world: World | undefined,
): Promise<boolean> {
  const own = paths.every((path) => isLasting(path, options, options.folders));
  if (world === undefined) return own;
  return (await together(world, 'files', (talk) => talk.exchange(own)))[0] === true;
}
