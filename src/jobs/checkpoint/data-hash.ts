// Hashes the training data for a checkpoint's identity. Each host hashes about the range of bytes that it has loaded:
//
//   hash of a path = XOR over its blocks of SHA-256(name of the file within the path, offset, bytes)
//
// Blocks have a fixed size, so the hash is the same on any number of hosts. Of a table's folder only the parts that were read count:
// other programs may be writing there.
import { createHash } from 'node:crypto';
import { open } from 'node:fs/promises';
import { join, relative } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { dropSystemPaths } from '../../base/files/system-files.ts';
import type { Communicator } from '../../base/collective.ts';
import { toLocalPath } from '../../base/files/address.ts';
import { sumBy, upTo } from '../../base/lists.ts';
import type { Range } from '../../base/ranges.ts';
import type { World } from '../../base/world.ts';
import { toHashedName, walkFiles, type HashScope } from '../../data/data-files.ts';
import type { JobHooks } from '../job.ts';

/** `blockHash` is null for a pipe, or if a file is unreadable. */
export type DataHash = { readonly bytes: number; readonly blockHash: string | null };

type Access = Pick<JobHooks, 'signal' | 'remote' | 'fileLists'>;
/** `name`: the rest of the file's path, if the data is a folder. `start`: the bytes of the files before it. */
type Block = Range & { readonly name: string; readonly start: number };

/** Part of the checkpoint format. */
const blockBytes = 2 ** 20;

async function listBlocks(
  path: string,
  { remote, fileLists }: Access,
  scope: HashScope,
): Promise<readonly Block[]> {
  const blocks: Block[] = [];
  const localPath = toLocalPath(remote, path);
  const names =
    localPath === path ? fileLists?.get(path)?.parts.flatMap(({ inner }) => inner ?? []) : [];
  const parts = new Set(names);
  let start = 0;
  for await (const file of walkFiles(localPath, scope)) {
    const name = toHashedName(relative(localPath, file.path), scope);
    if (parts.size > 0 && name !== '' && !parts.has(name)) continue;
    const { bytes } = file;
    for (let first = 0; first < bytes; first += blockBytes) {
      blocks.push({ name, start, first, last: Math.min(bytes, first + blockBytes) });
    }
    start += bytes;
  }
  return blocks;
}

const listBlocksByPath = (paths: readonly string[], access: Access, scope: HashScope) =>
  Promise.all(paths.map((path) => listBlocks(path, access, scope).catch(() => [])));

async function hashBlock(
  path: string,
  { name, first, last }: Block,
  buffer: Buffer,
): Promise<string> {
  const file = await open(join(path, name));
  try {
    const hash = createHash('sha256').update(`${name}\0${first}\0`);
    for (let at = first, bytesRead = -1; at < last && bytesRead !== 0; at += bytesRead) {
      ({ bytesRead } = await file.read(buffer, 0, last - at, at));
      hash.update(buffer.subarray(0, bytesRead));
    }
    return hash.digest('hex');
  } finally {
    await file.close();
  }
}

const combineHashes = (hashes: readonly (string | null)[]) =>
  hashes.includes(null)
    ? null
    : hashes.reduce((all, hash) => all ^ BigInt(`0x${hash}`), 0n).toString(16);

async function hashBlocks(path: string, blocks: readonly Block[], { signal, remote }: Access) {
  if (blocks.length === 0) return combineHashes([]);
  const [head, tail] = [blocks[0]!, blocks.at(-1)!];
  await remote?.get(path)?.fetchRange(head.start + head.first, tail.start + tail.last);
  const buffer = Buffer.allocUnsafe(blockBytes);
  const hashes: (string | null)[] = [];
  for (const block of blocks) {
    signal.throwIfAborted();
    hashes.push(await hashBlock(toLocalPath(remote, path), block, buffer).catch(() => null));
  }
  return combineHashes(hashes);
}

const toDataHash = (blocks: readonly Block[], hash: string | null): DataHash => ({
  bytes: sumBy(blocks, ({ first, last }) => last - first),
  blockHash: blocks.length === 0 ? null : hash,
});

/**
 * Divides the blocks among the hosts that have the same files as rank 0. Returns a function that gives rank 0 the hashes.
 * If no other host has the files, only that function reads them, so that training need not wait. All hosts must call this.
 */
export async function hashData(
  paths: readonly string[],
  { world, comm }: { readonly world: World; readonly comm: Communicator },
  access: Access,
): Promise<() => Promise<readonly DataHash[]>> {
  const blocks = await listBlocksByPath(paths, access, 'data');
  const listings = await comm.allGather(
    createHash('sha256').update(JSON.stringify(blocks)).digest('hex'),
  );
  const weights = world.threads.map((threads, rank) =>
    listings[rank] === listings[0] ? threads : 0,
  );
  const count = sumBy(blocks, ({ length }) => length);
  const findStart = (rank: number) =>
    Math.floor((count * sumBy(weights.slice(0, rank))) / sumBy(weights));
  const hashShare = async () => {
    const hashes: (string | null)[] = [];
    let before = 0;
    for (const [i, path] of paths.entries()) {
      const share = upTo(2).map((end) => Math.max(0, findStart(world.rank + end) - before));
      hashes.push(await hashBlocks(path, blocks[i]!.slice(...share), access));
      before += blocks[i]!.length;
    }
    return hashes;
  };
  const isDivided = sumBy(weights) > weights[0]!;
  const gathered = isDivided ? await comm.allGather(await hashShare()) : undefined;
  return async () => {
    const shares = gathered?.filter((_, rank) => weights[rank]! > 0) ?? [await hashShare()];
    return blocks.map((list, i) =>
      toDataHash(list, combineHashes(shares.map((share) => share[i]!))),
    );
  };
}

/** The hashes of all files in `scope`, read or not, computed by this host alone. Undefined if they are those of `hashData`. */
export async function hashAllFiles(paths: readonly string[], access: Access, scope: HashScope) {
  const named = scope === 'all' ? paths : dropSystemPaths(paths);
  const blocks = await listBlocksByPath(named, { ...access, fileLists: undefined }, scope);
  if (isDeepStrictEqual(blocks, await listBlocksByPath(dropSystemPaths(paths), access, 'data')))
    return undefined;
  const hashes: DataHash[] = [];
  for (const [i, path] of named.entries())
    hashes.push(toDataHash(blocks[i]!, await hashBlocks(path, blocks[i]!, access)));
  return hashes;
}
