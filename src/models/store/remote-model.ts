// Saved models at URLs: a folder in a bucket or on a web server. Files are uploaded to a bucket in the same order as
// saved.ts writes them, so that readers always find a complete model, old or new.
import { randomInt } from 'node:crypto';
import { readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { throwIfAborted } from '../../base/abort.ts';
import { SystemError, toFault } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { editText, msg, type Message } from '../../base/message.ts';
import { isS3, redactAddress } from '../../base/files/address.ts';
import {
  requirePlainAddress,
  fetchFile,
  fetchText,
  fetchVersion,
  hasFile,
  listFiles,
  removeFile,
  sendFile,
  withTempFolder,
} from '../../data/remote/folder.ts';
import { ignoreRefusal, isUnreachable } from '../../data/remote/failure.ts';
import { awaitAllSettled } from '../../base/lists.ts';
import { openAtomicFile } from '../../base/files/atomic-file.ts';
import { parseCard } from './card.ts';
import {
  pendingWeightsName,
  cardName,
  checkUsable,
  lockName,
  weightsName,
} from './model-folder.ts';
import type {
  ModelFolder,
  ModelDestination,
  Reservation,
  WeightsDestination,
} from './model-folder.ts';
import { loadLatest } from './reload.ts';
import type { HostGroup } from './host-group.ts';

/** The card of the model at `address`. @throws ERR_DATA, ERR_CHECKPOINT */
async function fetchCard(address: string, folder: string) {
  const text = await readFile(await fetchFile(address, cardName, folder), 'utf8');
  return parseCard(`${address}/${cardName}`, text);
}

export const readRemoteCard = (address: string) =>
  withTempFolder((folder) => fetchCard(address, folder));

/**
 * `isRaced`: a save has interrupted an earlier attempt. All files are then requested at once and whole: a response that
 * has begun keeps its version of the file, as an open file does.
 */
async function fetchModel(address: string, folder: string, isRaced: boolean): Promise<void> {
  const { parts, modelHash } = (await fetchCard(address, folder)).card;
  const download = (name: string) => fetchFile(address, name, folder, !isRaced);
  if (parts !== undefined) {
    if (isRaced) await awaitAllSettled(parts.map(({ file }) => download(file)));
    else for (const { file } of parts) await download(file);
    return;
  }
  // Try the temporary name (with the hash) first: new weights keep it until they replace the old weights.
  await download(pendingWeightsName(modelHash)).catch(async (thrown: unknown) => {
    if (isUnreachable(thrown)) throw thrown;
    await rm(join(folder, pendingWeightsName(modelHash)), { force: true });
    await download(weightsName);
  });
}

/** Downloads the model at `address` to a temporary folder, and calls `read` on it. @throws ERR_CHECKPOINT */
export async function withRemoteModel<T>(
  address: string,
  read: (folder: string) => Promise<T>,
): Promise<T> {
  requirePlainAddress(address, 'a model');
  let tempFolder: string | undefined;
  const load = (attempt: number) =>
    withTempFolder(async (folder) => {
      tempFolder = folder;
      await fetchModel(address, folder, attempt > 0);
      return read(folder);
    });
  try {
    return await loadLatest({
      load,
      readVersion: () => fetchVersion(address, cardName),
      isFinal: (thrown) =>
        isUnreachable(thrown) || !['ERR_DATA', 'ERR_CHECKPOINT'].includes(toFault(thrown).code),
      // Modification times have whole seconds, in which a model may be replaced and restored.
      blindRetries: 2,
    });
  } catch (thrown) {
    const { code, message } = toFault(thrown);
    const text = editText(message, (part) => part.replaceAll(tempFolder ?? address, address));
    throw new SystemError(code === 'ERR_DATA' ? 'ERR_CHECKPOINT' : code, text, { cause: thrown });
  }
}

/** Without permission to list, looks for the files that a model would replace. */
async function listEntries(address: string, signal?: AbortSignal): Promise<readonly string[]> {
  const listed = await listFiles(address, signal);
  // Some tools create an empty object for a folder.
  if (listed !== undefined) return listed.map((path) => path.split('/')[0]!).filter(Boolean);
  for (const name of [cardName, weightsName])
    if (await hasFile(address, name, signal)) return [name];
  return [];
}

/** @throws ERR_CONFIG unless the address is a folder in a bucket that is empty or has a saved model */
export async function checkAddress(address: string, { isOwn, signal }: Reservation): Promise<void> {
  const what = msg`--out ${redactAddress(address)}`;
  if (!isS3(address)) {
    const rule = msg`${what} must be a folder on this machine or in a bucket`;
    throw new SystemError('ERR_CONFIG', msg`${rule}\nfor example --out s3://bucket/model`);
  }
  requirePlainAddress(address, 'a model');
  const readCard = async () =>
    (await fetchText(address, cardName, signal).catch(ignoreRefusal)) ?? '';
  try {
    await checkUsable(address, await listEntries(address, signal), { isOwn, readCard });
  } catch (cause) {
    throwIfAborted(signal);
    throw new SystemError('ERR_CONFIG', toFault(cause).message, { cause });
  }
}

/** @throws ERR_CONFIG */
async function sendProbe(address: string): Promise<void> {
  await withTempFolder(async (folder) => {
    const probe = join(folder, 'trial');
    await writeFile(probe, '');
    await sendFile(address, lockName, probe);
  });
  await removeFile(address, lockName).catch(() => undefined);
}

export const isWritable = (address: string): Promise<boolean> =>
  sendProbe(address).then(
    () => true,
    () => false,
  );

/** Checks before the training that the model can be saved. @throws ERR_CONFIG */
export async function reserveAddress(
  address: string,
  reservation: Reservation,
): Promise<ModelFolder> {
  await checkAddress(address, reservation);
  await sendProbe(address);
  return { directory: address, release: () => undefined };
}

/** The files that the card at `address` names; none if it has no card of this library. @throws ERR_DATA */
async function listCardFiles(address: string, signal?: AbortSignal): Promise<readonly string[]> {
  const text = await fetchText(address, cardName, signal);
  try {
    const { parts, modelHash } = parseCard(address, text ?? '').card;
    return parts?.map(({ file }) => file) ?? [pendingWeightsName(modelHash)];
  } catch {
    return [];
  }
}

type Staging = Pick<Reservation, 'signal'> & {
  readonly path: string;
  readonly description: Message;
};

/**
 * A bucket folder as destination. Each file is written to the local file `path`, then uploaded, one at a time. `sent`
 * collects the names of the uploaded files.
 */
export const bucketDestination = (
  address: string,
  { path, description, signal }: Staging,
  sent: string[] = [],
): WeightsDestination => ({
  async open() {
    const file = await openAtomicFile(path, description);
    return {
      ...file,
      async finish(name) {
        await file.finish();
        sent.push(name);
        await sendFile(address, name, path, { signal });
      },
    };
  },
});

const attemptsMax = 10;

/** The text of a card, its local file, and that of the weights, which the bucket has under their temporary name. */
type LocalModel = Readonly<Record<'text' | 'card' | 'weights' | 'modelHash', string>>;

/**
 * Uploads the card, and then the weights under their final name, and returns the name that they have. A bucket has no
 * lock, so another save may have sent its card in between. Whoever finds that starts over: the last one to send its
 * weights then has its card there, too. @throws ERR_CONFIG
 */
async function publishModel(address: string, model: LocalModel): Promise<string> {
  const { text, card, weights, modelHash } = model;
  for (let attempt = 0; attempt < attemptsMax; attempt++) {
    if (attempt > 0) {
      await setTimeout(randomInt(limits.lockHeartbeatMs));
      await sendFile(address, pendingWeightsName(modelHash), weights);
    }
    await sendFile(address, cardName, card);
    // The new model is complete. If the upload under the final name fails, the weights keep their temporary name.
    const isRenamed = await sendFile(address, weightsName, weights).then(
      () => true,
      () => false,
    );
    if (!isRenamed) return pendingWeightsName(modelHash);
    // Without the permission to read, this cannot be checked.
    const found = await fetchText(address, cardName).catch(() => undefined);
    if ((found ?? text) === text) return weightsName;
  }
  const rule = msg`--out ${address}: another run keeps saving its model there`;
  throw new SystemError('ERR_CONFIG', msg`${rule}\ngive each run a folder of its own`);
}

/** An aborted save tries this long to remove its files. */
const cleanupMs = 2000;

/**
 * Calls `save` with the bucket's folder, or with undefined on hosts without permission to write. `signal` counts until the
 * card is sent, since the server may apply an upload that was broken off. @throws ERR_CONFIG, ERR_ABORTED
 */
export async function withBucket<T>(
  address: string,
  { rank, signal }: Pick<HostGroup, 'rank'> & Pick<Reservation, 'signal'>,
  save: (destination: ModelDestination | undefined) => Promise<T>,
): Promise<T> {
  requirePlainAddress(address, 'a model');
  if (rank > 0 && !(await isWritable(address))) return save(undefined);
  const sent: string[] = [];
  // Without delete permission the old files stay, which is harmless.
  const removeAllBut = (
    named: readonly string[],
    names: readonly string[],
    limit?: AbortSignal,
  ) => {
    const old = [...new Set(names)].filter((name) => !named.includes(name));
    return Promise.allSettled(old.map((name) => removeFile(address, name, limit)));
  };
  return withTempFolder(async (folder) => {
    // Each part in turn is staged in the file `weights` before its upload.
    const [weights, card] = [join(folder, weightsName), join(folder, cardName)];
    const destination: ModelDestination = {
      ...bucketDestination(
        address,
        { path: weights, description: msg`--out ${address}`, signal },
        sent,
      ),
      async complete(text, { modelHash, parts }) {
        const before = await listCardFiles(address, signal).catch(() => []);
        throwIfAborted(signal);
        await writeFile(card, text);
        if (parts !== undefined) await sendFile(address, cardName, card);
        const named = parts?.map(({ file }) => file) ?? [
          await publishModel(address, { text, card, weights, modelHash }),
        ];
        await removeAllBut(named, [...before, ...sent, weightsName]);
      },
    };
    try {
      return await save(destination);
    } catch (thrown) {
      // A host that has lost a peer does not know whether rank 0 is about to name its files in the card.
      const mayBeNamed = rank > 0 && toFault(thrown).code === 'ERR_PEER_LOST';
      const limit = signal?.aborted ? AbortSignal.timeout(cleanupMs) : undefined;
      const named = mayBeNamed ? sent : await listCardFiles(address, limit).catch(() => sent);
      await removeAllBut(named, sent, limit);
      throw thrown;
    }
  });
}
