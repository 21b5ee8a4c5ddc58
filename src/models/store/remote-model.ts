// Saved models at URLs: a folder in a bucket or on a web server. Files are uploaded to a bucket in the same order as
// saved.ts writes them, so that readers always find a complete model, old or new.
import { readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { SystemError, toFault } from '../../base/errors.ts';
import { isS3, redactAddress } from '../../base/files/address.ts';
import {
  requirePlainAddress,
  fetchFile,
  fetchText,
  removeFile,
  sendFile,
  withTempFolder,
} from '../../data/remote/folder.ts';
import { openAtomicFile } from '../../base/files/atomic-file.ts';
import { isForeignCard, parseCard } from './card.ts';
import { pendingWeightsName, cardName, lockName, weightsName } from './model-folder.ts';
import type { ModelFolder, ModelDestination, WeightsDestination } from './model-folder.ts';
import type { HostGroup } from './host-group.ts';

/** Downloads the model at `address` to a temporary folder, and calls `read` on it. @throws ERR_CHECKPOINT */
export async function withRemoteModel<T>(
  address: string,
  read: (folder: string) => Promise<T>,
): Promise<T> {
  requirePlainAddress(address, 'a model');
  return withTempFolder(async (folder) => {
    try {
      const text = await readFile(await fetchFile(address, cardName, folder), 'utf8');
      const { card } = parseCard(`${address}/${cardName}`, text);
      for (const { file } of card.parts ?? []) await fetchFile(address, file, folder);
      // Try the temporary name (with the hash) first: new weights keep it until they replace the old weights.
      await (card.parts ??
        fetchFile(address, pendingWeightsName(card.modelHash), folder).catch(async () => {
          await rm(join(folder, pendingWeightsName(card.modelHash)), { force: true });
          await fetchFile(address, weightsName, folder);
        }));
      return await read(folder);
    } catch (thrown) {
      const { code, message } = toFault(thrown);
      const text = message.replaceAll(folder, address);
      throw new SystemError(code === 'ERR_DATA' ? 'ERR_CHECKPOINT' : code, text, { cause: thrown });
    }
  });
}

/** Checks before the training that the bucket accepts files. @throws ERR_CONFIG */
export async function reserveAddress(address: string): Promise<ModelFolder> {
  const what = `--out ${redactAddress(address)}`;
  if (!isS3(address)) {
    const rule = `${what} must be a folder on this machine or in a bucket`;
    throw new SystemError('ERR_CONFIG', `${rule}\nname it as in --out s3://bucket/model`);
  }
  requirePlainAddress(address, 'a model');
  await withTempFolder(async (folder) => {
    const card = await fetchFile(address, cardName, folder).catch(() => undefined);
    if (card !== undefined && isForeignCard(await readFile(card, 'utf8'))) {
      const rule = `${what} must be a new folder or one with a saved model`;
      throw new SystemError('ERR_CONFIG', `${rule}; its ${cardName} is another program's`);
    }
    const probe = join(folder, 'trial');
    await writeFile(probe, '');
    await sendFile(address, lockName, probe);
  });
  await removeFile(address, lockName).catch(() => undefined);
  return { directory: address, release: () => undefined };
}

/** The files that the card at `address` names; none if there is no readable card of this library. */
async function listCardFiles(address: string): Promise<readonly string[]> {
  const text = await fetchText(address, cardName).catch(() => undefined);
  try {
    const { parts, modelHash } = parseCard(address, text ?? '').card;
    return parts?.map(({ file }) => file) ?? [pendingWeightsName(modelHash)];
  } catch {
    return [];
  }
}

/**
 * A bucket folder as destination. Each file is written to the local file `path`, then uploaded, one at a time. `sent`
 * collects the names of the uploaded files.
 */
export const bucketDestination = (
  address: string,
  { path, description }: { readonly path: string; readonly description: string },
  sent: string[] = [],
): WeightsDestination => ({
  async open() {
    const file = await openAtomicFile(path, description);
    return {
      ...file,
      async finish(name) {
        await file.finish();
        sent.push(name);
        await sendFile(address, name, path);
      },
    };
  },
});

/** Calls `save` with the bucket's folder, or with undefined on hosts without permission to write. @throws ERR_CONFIG */
export async function withBucket<T>(
  address: string,
  { rank }: Pick<HostGroup, 'rank'>,
  save: (destination: ModelDestination | undefined) => Promise<T>,
): Promise<T> {
  requirePlainAddress(address, 'a model');
  const writes = rank === 0 || (await reserveAddress(address).catch(() => undefined));
  if (writes === undefined) return save(undefined);
  const sent: string[] = [];
  // Without delete permission the old files stay, which is harmless.
  const removeAllBut = (named: readonly string[], names: readonly string[]) => {
    const old = [...new Set(names)].filter((name) => !named.includes(name));
    return Promise.allSettled(old.map((name) => removeFile(address, name)));
  };
  return withTempFolder(async (folder) => {
    // Each part in turn is staged in the file `weights` before its upload.
    const [weights, card] = [join(folder, weightsName), join(folder, cardName)];
    const destination: ModelDestination = {
      ...bucketDestination(address, { path: weights, description: `--out ${address}` }, sent),
      async complete(text, { modelHash, parts }) {
        const before = await listCardFiles(address);
        await writeFile(card, text);
        await sendFile(address, cardName, card);
        // The new model is complete. If the upload under the final name fails, the weights keep their temporary name.
        const rename = () =>
          sendFile(address, weightsName, weights).then(
            () => weightsName,
            () => pendingWeightsName(modelHash),
          );
        const named = parts?.map(({ file }) => file) ?? [await rename()];
        await removeAllBut(named, [...before, ...sent, weightsName]);
      },
    };
    try {
      return await save(destination);
    } catch (thrown) {
      await removeAllBut(await listCardFiles(address), sent);
      throw thrown;
    }
  });
}
