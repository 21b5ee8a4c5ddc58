// Part files of a large state. Each host writes the parts that it holds, and reads the parts that it needs. The state
// file lists them. It is written last, which commits the state.
//
//   run-0-7.parts/weights-1f….safetensors     by rank 0
//   run-0-7.parts/weights-7c….safetensors     by rank 1
//   run-0-7.state                             format 2: files: [{ file, bytes, sha256, names }, …]
//
// The format is the same as for a large model (src/models/store/parts.ts): each part is a tensor of bytes.
import { open, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { assert } from '../../base/assert.ts';
import { SystemError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import type { World } from '../../base/world.ts';
import { isS3 } from '../../base/files/address.ts';
import { fetchFile, withOwnFolder } from '../../data/remote/folder.ts';
import { closeFile } from '../../models/store/safetensors.ts';
import type { Part } from '../../models/store/card.ts';
import { openRows, openTensors, type FiledTensor } from '../../models/store/filed-rows.ts';
import type { Tensor, StateFiles } from '../../models/core/model.ts';
import type { WeightsPlace } from '../../models/store/model-folder.ts';
import { writeParts } from '../../models/store/parts.ts';
import type { Crew } from '../../models/store/crew.ts';
import type { HeldBytes } from '../../engine/program/passes.ts';
import { unhurried } from '../../base/unhurried.ts';

/** `names`: the parts that have bytes in this file. */
export type StateFile = Part & { readonly names: readonly string[] };

/** The part files of a state. `folder`: their absolute path on rank 0, or their URL. */
export type FiledState = { readonly folder: string; readonly files: readonly StateFile[] };

/** Writes the parts of all hosts. Every host calls it; `place` is undefined on a host that cannot write. */
export async function writeFiles(
  crew: Crew,
  held: readonly HeldBytes[],
  place: WeightsPlace | undefined,
): Promise<readonly StateFile[]> {
  const all = await crew.talk.exchange(held.map(({ name, whole }) => [name, whole] as const));
  const own = new Map(held.map((part) => [part.name, part]));
  const tensors = [...new Map(all.flat())].map(([name, whole]): Tensor => {
    const { at = 0, from = 0, bytes = 0 } = own.get(name) ?? {};
    return { name, shape: [whole], type: 'U8', at, own: { first: from, last: from + bytes } };
  });
  const { parts, names } = await writeParts(crew, tensors, place);
  return parts.map((part, i) => ({ ...part, names: names[i]! }));
}

/** Calls `read` with a local folder that contains the file. Fetches it from the bucket or rank 0 if needed. */
async function withFile<T>(
  { world, folder }: { readonly world: World; readonly folder: string },
  { file, bytes }: StateFile,
  read: (folder: string) => Promise<T>,
): Promise<T> {
  if (isS3(folder)) {
    return withOwnFolder(async (own) => {
      await fetchFile(folder, file, own);
      return read(own);
    });
  }
  const path = join(folder, file);
  const here = await stat(path).catch(() => undefined);
  if (world.rank === 0 || here?.size === bytes) return read(folder);
  return withOwnFolder(async (own) => {
    const copy = await open(join(own, file), 'w');
    try {
      for (let from = 0; from < bytes; from += limits.savedBytes) {
        const most = Math.min(limits.savedBytes, bytes - from);
        await copy.writeFile(await world.readRemote(path, from, most));
      }
    } finally {
      await copy.close();
    }
    return read(own);
  });
}

type Bytes = Pick<HeldBytes, 'from' | 'bytes'>;

/**
 * Reads the part of a byte range that this file holds. `take` gets each chunk with its offset. Returns the number of
 * bytes read.
 */
function* readBytes(
  tensor: FiledTensor,
  { from, bytes }: Bytes,
  take: (bytes: Uint8Array, at: number) => void,
): Generator<void, number> {
  const { readRows } = openRows(tensor);
  const [{ first = 0, last = 0 } = {}] = tensor.files;
  const [begin, end] = [Math.max(first, from), Math.min(last, from + bytes)];
  for (let at = begin; at < end; at += limits.savedBytes) {
    take(readRows({ first: at, last: Math.min(end, at + limits.savedBytes) }), at);
    yield;
  }
  return Math.max(0, end - begin);
}

async function withTensors<T>(
  folder: string,
  file: StateFile,
  use: (tensors: readonly FiledTensor[]) => Promise<T>,
): Promise<T> {
  const { files, tensors } = openTensors(folder, { parts: [file], modelHash: '' });
  try {
    return await use(tensors);
  } finally {
    files.forEach(closeFile);
  }
}

/** Says whether an unusable file is missing or damaged. */
async function lackOf(folder: string, { file }: StateFile): Promise<string> {
  if (isS3(folder)) return `${folder}/${file} is missing or damaged`;
  const path = join(folder, file);
  const found = await stat(path).catch(() => undefined);
  return `${path} is ${found ? 'damaged' : 'missing'}`;
}

/** Reads the wanted byte ranges of parts, one file at a time. @throws ERR_CHECKPOINT */
export async function readFiles(
  { world, folder, files }: FiledState & { readonly world: World },
  wanted: Parameters<StateFiles['read']>[0],
): Promise<void> {
  let left = wanted.reduce((sum, { bytes }) => sum + bytes, 0);
  for (const file of files) {
    const names = new Set(file.names);
    const own = wanted.filter(({ name }) => names.has(name));
    if (own.length === 0) continue;
    const take = async (tensors: readonly FiledTensor[]) => {
      const byName = new Map(tensors.map((tensor) => [tensor.name, tensor]));
      for (const part of own) {
        const copying = readBytes(byName.get(part.name)!, part, (bytes, at) => {
          part.into.set(bytes, at - part.from);
        });
        left -= await unhurried(copying, undefined);
      }
    };
    try {
      await withFile({ world, folder }, file, (here) => withTensors(here, file, take));
    } catch (cause) {
      if (!(cause instanceof SystemError) || cause.code !== 'ERR_CHECKPOINT') throw cause;
      const rule = `${await lackOf(folder, file)}: it has a part of the state`;
      const next = 'the next start goes on from the state before it, and --fresh begins anew';
      throw new SystemError('ERR_CHECKPOINT', `${rule}\n${next}`, { cause });
    }
  }
  assert(left === 0, 'the files of a state have all of its parts');
}

/** Verifies all local part files of a state. Returns the reason if one of them is unusable. */
export async function checkFiles({ folder, files }: FiledState): Promise<string | undefined> {
  for (const file of files) {
    const checkAll = async (tensors: readonly FiledTensor[]) => {
      for (const tensor of tensors) {
        // Each block is compared with its hash when it is read.
        const all = { from: 0, bytes: tensor.shape[0]! };
        await unhurried(
          readBytes(tensor, all, () => undefined),
          undefined,
        );
      }
    };
    try {
      await withTensors(folder, file, checkAll);
    } catch {
      return lackOf(folder, file);
    }
  }
  return undefined;
}
