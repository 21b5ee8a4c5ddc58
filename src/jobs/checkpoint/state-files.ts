// Part files of a large state. Each host writes the parts that it holds, and reads the parts that it needs. The state
// file lists them. It is written last, which commits the state.
//
//   run-0-7.parts/weights-1f….safetensors     by rank 0
//   run-0-7.parts/weights-7c….safetensors     by rank 1
//   run-0-7.state                             files: [{ file, bytes, sha256, names }, …]
//
// The format is the same as for a large model (src/models/store/parts.ts): each part is a tensor of bytes.
import { open, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { assert } from '../../base/assert.ts';
import type { Communicator } from '../../base/collective.ts';
import { SystemError } from '../../base/errors.ts';
import { msg } from '../../base/message.ts';
import { limits } from '../../base/limits.ts';
import type { World } from '../../base/world.ts';
import { isS3 } from '../../base/files/address.ts';
import { isMissingFile } from '../../data/remote/failure.ts';
import { fetchFile, withTempFolder } from '../../data/remote/folder.ts';
import { closeFile } from '../../models/store/safetensors.ts';
import type { WeightsPart } from '../../models/store/card.ts';
import {
  getTensorReader,
  openTensors,
  type OnDiskTensor,
} from '../../models/store/on-disk-rows.ts';
import type { Tensor, StateFiles } from '../../models/core/model.ts';
import type { WeightsDestination } from '../../models/store/model-folder.ts';
import { writeParts } from '../../models/store/parts.ts';
import type { HostGroup } from '../../models/store/host-group.ts';
import type { LocalSlice } from '../../engine/program/passes.ts';
import { runCooperatively } from '../../base/run-cooperatively.ts';

/** `names`: the parts that have bytes in this file. */
export type StateFile = WeightsPart & { readonly names: readonly string[] };

/** The part files of a state. `folder`: their absolute path on rank 0, or their URL. */
export type StateOnDisk = { readonly folder: string; readonly files: readonly StateFile[] };

/** Writes the parts of all hosts. Every host calls it; `destination` is undefined on a host that cannot write. */
export async function writeStateFiles(
  group: HostGroup,
  localParts: readonly LocalSlice[],
  destination: WeightsDestination | undefined,
): Promise<readonly StateFile[]> {
  const all = await group.comm.allGather(
    localParts.map(({ name, whole }) => [name, whole] as const),
  );
  const byName = new Map(localParts.map((part) => [part.name, part]));
  const tensors = [...new Map(all.flat())].map(([name, whole]): Tensor => {
    const { at = 0, from = 0, bytes = 0 } = byName.get(name) ?? {};
    return { name, shape: [whole], type: 'U8', at, own: { first: from, last: from + bytes } };
  });
  const { parts, names } = await writeParts(group, tensors, destination);
  return parts.map((part, i) => ({ ...part, names: names[i]! }));
}

/**
 * Calls `read` with a local folder that contains the file. Fetches it from the bucket or rank 0 if needed. Rank 0 needs
 * no `world`.
 */
async function withFile<T>(
  { world, folder }: { readonly world?: World; readonly folder: string },
  { file, bytes }: StateFile,
  read: (folder: string) => Promise<T>,
): Promise<T> {
  if (isS3(folder)) {
    return withTempFolder(async (temp) => {
      await fetchFile(folder, file, temp);
      return read(temp);
    });
  }
  const path = join(folder, file);
  const local = await stat(path).catch(() => undefined);
  if (world === undefined || world.rank === 0 || local?.size === bytes) return read(folder);
  return withTempFolder(async (temp) => {
    const copy = await open(join(temp, file), 'w');
    try {
      for (let from = 0; from < bytes; from += limits.saveBatchBytes) {
        const length = Math.min(limits.saveBatchBytes, bytes - from);
        await copy.writeFile(await world.readRemote({ rank: 0, path }, from, length));
      }
    } finally {
      await copy.close();
    }
    return read(temp);
  });
}

type ByteRange = Pick<LocalSlice, 'from' | 'bytes'>;

/**
 * Reads the part of a byte range that this file holds. `onChunk` gets each chunk with its offset. Returns the number of
 * bytes read.
 */
function* readBytes(
  tensor: OnDiskTensor,
  { from, bytes }: ByteRange,
  onChunk: (bytes: Uint8Array, at: number) => void,
): Generator<void, number> {
  const { readRows } = getTensorReader(tensor);
  const [{ first = 0, last = 0 } = {}] = tensor.files;
  const [begin, end] = [Math.max(first, from), Math.min(last, from + bytes)];
  for (let at = begin; at < end; at += limits.saveBatchBytes) {
    onChunk(readRows({ first: at, last: Math.min(end, at + limits.saveBatchBytes) }), at);
    yield;
  }
  return Math.max(0, end - begin);
}

async function withTensors<T>(
  folder: string,
  file: StateFile,
  use: (tensors: readonly OnDiskTensor[]) => Promise<T>,
): Promise<T> {
  const { files, tensors } = openTensors(folder, { parts: [file], modelHash: '' });
  try {
    return await use(tensors);
  } finally {
    files.forEach(closeFile);
  }
}

/** False for failures that say nothing about the file, such as a bucket that cannot be reached. */
const isBadFile = (thrown: unknown) =>
  isMissingFile(thrown) || (thrown instanceof SystemError && thrown.code === 'ERR_CHECKPOINT');

/** Says whether an unusable file is missing or damaged. */
async function describeBadFile(folder: string, { file }: StateFile): Promise<string> {
  if (isS3(folder)) return `${folder}/${file} is missing or corrupt`;
  const path = join(folder, file);
  const stats = await stat(path).catch(() => undefined);
  return `${path} is ${stats ? 'corrupt' : 'missing'}`;
}

/** Reads the requested byte ranges of parts, one file at a time. @throws ERR_CHECKPOINT */
export async function readStateFiles(
  { world, folder, files }: StateOnDisk & { readonly world: World },
  requested: Parameters<StateFiles['read']>[0],
): Promise<void> {
  let remaining = requested.reduce((sum, { bytes }) => sum + bytes, 0);
  for (const file of files) {
    const names = new Set(file.names);
    const ranges = requested.filter(({ name }) => names.has(name));
    if (ranges.length === 0) continue;
    const copyRanges = async (tensors: readonly OnDiskTensor[]) => {
      const byName = new Map(tensors.map((tensor) => [tensor.name, tensor]));
      for (const part of ranges) {
        const copying = readBytes(byName.get(part.name)!, part, (bytes, at) => {
          part.into.set(bytes, at - part.from);
        });
        remaining -= await runCooperatively(copying, undefined);
      }
    };
    try {
      await withFile({ world, folder }, file, (localFolder) =>
        withTensors(localFolder, file, copyRanges),
      );
    } catch (cause) {
      if (!isBadFile(cause)) throw cause;
      const rule = `${await describeBadFile(folder, file)}: it holds part of the checkpoint`;
      const next = msg`the next run resumes from the previous checkpoint, or starts over with --fresh`;
      throw new SystemError('ERR_CHECKPOINT', msg`${rule}\n${next}`, { cause });
    }
  }
  assert(remaining === 0, 'the files of a state have all of its parts');
}

/** Verifies part files of a state. Returns the reason if one of them is unusable. */
export async function verifyStateFiles({
  folder,
  files,
}: StateOnDisk): Promise<string | undefined> {
  for (const file of files) {
    const checkAll = async (tensors: readonly OnDiskTensor[]) => {
      for (const tensor of tensors) {
        // Each block is compared with its hash when it is read.
        const all = { from: 0, bytes: tensor.shape[0]! };
        await runCooperatively(
          readBytes(tensor, all, () => undefined),
          undefined,
        );
      }
    };
    try {
      await withFile({ folder }, file, (localFolder) => withTensors(localFolder, file, checkAll));
    } catch (thrown) {
      if (isS3(folder) && !isBadFile(thrown)) throw thrown;
      return describeBadFile(folder, file);
    }
  }
  return undefined;
}

/**
 * Calls `use` on rank 0, with a `verifyStateFiles` that divides the files among the hosts. Rank 0 reads a share again if
 * its host reports a problem, since that host may not see the folder. All hosts must call this.
 */
export async function withSharedVerification<T>(
  { rank, size }: World,
  comm: Communicator,
  use: (verify: typeof verifyStateFiles) => Promise<T>,
): Promise<T | undefined> {
  const selectShares = ({ folder, files }: StateOnDisk, isSelected: (host: number) => boolean) => ({
    folder,
    files: files.filter((_, i) => isSelected(i % size)),
  });
  /** By rank, whether a host's share is intact. Undefined once rank 0 has no more requests. */
  const verifyShares = async (request: StateOnDisk | null) => {
    const [state] = await comm.allGather(request);
    if (!state) return undefined;
    const problem = await verifyStateFiles(selectShares(state, (host) => host === rank)).catch(
      String,
    );
    return comm.allGather(problem === undefined);
  };
  if (rank > 0) {
    while (await verifyShares(null));
    return undefined;
  }
  const result = await use(async (state) => {
    const isIntact = await verifyShares(state);
    return verifyStateFiles(selectShares(state, (host) => !isIntact![host]));
  });
  await verifyShares(null);
  return result;
}
