// Tells whether the files of a job can be read a second time.
import { statSync } from 'node:fs';
import { collective } from '../../base/collective.ts';
import type { World } from '../../base/world.ts';
import type { SamplesOptions } from '../../data/load/sample-options.ts';
import { toLocalPath } from '../../base/files/address.ts';

/** True if the file can be read twice. A pipe cannot. */
export function isRereadable(
  path: string,
  { given, remote }: Pick<SamplesOptions, 'given' | 'remote'>,
  folders = false,
): boolean {
  if (given?.has(path) === true) return true;
  const stats = statSync(toLocalPath(remote, path), { throwIfNoEntry: false });
  return stats?.isFile() === true || (folders && stats?.isDirectory() === true);
}

/** Rank 0's answers, by question. A job asks several times, and each answer would cost a wait for the network. */
const answers = new WeakMap<World['allGather'], Map<string, boolean>>();

/** True if all hosts can read the files again. Rank 0 decides, because other hosts may get a file only through it. */
export async function canReadAgain(
  paths: readonly string[],
  options: Parameters<typeof isRereadable>[1] & { readonly allowsFolders: boolean },
  world: World | undefined,
): Promise<boolean> {
  const canReread = paths.every((path) => isRereadable(path, options, options.allowsFolders));
  if (world === undefined || world.size === 1) return canReread;
  const known = answers.get(world.allGather) ?? new Map<string, boolean>();
  const question = JSON.stringify([paths, options.allowsFolders]);
  const ask = () => collective(world, 'files', (comm) => comm.allGather(canReread));
  const answer = known.get(question) ?? (await ask())[0]!;
  answers.set(world.allGather, known.set(question, answer));
  return answer;
}
