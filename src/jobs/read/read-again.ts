// Tells whether the files of a job can be read a second time.
import { statSync } from 'node:fs';
import { collective, type Communicator } from '../../base/collective.ts';
import type { World } from '../../base/world.ts';
import type { SamplesOptions } from '../../data/load/sample-options.ts';
import { toLocalPath } from '../../base/files/address.ts';

type Sources = Pick<SamplesOptions, 'given' | 'remote'>;
type FileKind = 'file' | 'folder' | 'other';

function findKind(path: string, { given, remote }: Sources): FileKind {
  if (given?.has(path) === true) return 'file';
  const stats = statSync(toLocalPath(remote, path), { throwIfNoEntry: false });
  return stats?.isFile() ? 'file' : stats?.isDirectory() ? 'folder' : 'other';
}

const allowsRereading = (kind: FileKind | undefined, folders: boolean) =>
  kind === 'file' || (folders && kind === 'folder');

/** True if the file can be read twice. A pipe cannot. */
export const isRereadable = (path: string, sources: Sources, folders = false): boolean =>
  allowsRereading(findKind(path, sources), folders);

/** What the paths are on rank 0. A job asks several times, and each answer would cost a wait for the network. */
const knownKinds = new WeakMap<World['allGather'], ReadonlyMap<string, FileKind>>();

/** Tells all hosts what `canReadAgain` needs to know about the paths, with the next round of `comm`. */
export async function shareFileKinds(
  paths: readonly string[],
  sources: Sources,
  { world, comm }: { readonly world: World; readonly comm: Communicator },
): Promise<void> {
  if (world.size === 1) return;
  const root =
    world.rank === 0 ? { value: paths.map((path) => findKind(path, sources)) } : undefined;
  const kinds = await comm.broadcast(root, { isDeferred: true });
  const added = paths.map((path, i) => [path, kinds[i]!] as const);
  knownKinds.set(world.allGather, new Map([...(knownKinds.get(world.allGather) ?? []), ...added]));
}

/** True if all hosts can read the files again. Rank 0 decides, because other hosts may get a file only through it. */
export async function canReadAgain(
  paths: readonly string[],
  options: Sources & { readonly allowsFolders: boolean },
  world: World | undefined,
): Promise<boolean> {
  const { allowsFolders } = options;
  if (world === undefined || world.size === 1)
    return paths.every((path) => isRereadable(path, options, allowsFolders));
  const getKind = (path: string) => knownKinds.get(world.allGather)?.get(path);
  if (!paths.every(getKind)) {
    const share = (comm: Communicator) => shareFileKinds(paths, options, { world, comm });
    await collective(world, 'files', share, { endsWithRound: true });
  }
  return paths.every((path) => allowsRereading(getKind(path), allowsFolders));
}
