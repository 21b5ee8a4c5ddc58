// Stores each item's rating count in model.json: i32 little-endian, deflated, in base64. The counts are kept out of the
// weights, so that the hash of a model depends only on its factors.
import { promisify } from 'node:util';
import { deflate, inflate } from 'node:zlib';
import { SystemError } from '../../../base/errors.ts';
import type { Session, TrainedModel } from '../../core/model.ts';

export type CountFacts = { readonly itemRatings?: string; readonly userRated?: string };

export async function packCounts(counts: Int32Array): Promise<string> {
  // A copy, since zlib does not accept shared memory.
  const bytes = new Uint8Array(counts.slice().buffer);
  return (await promisify(deflate)(bytes)).toString('base64');
}

/** @throws ERR_CHECKPOINT if the length of the unpacked text does not fit the model */
async function unpack(name: string, text: string, size: number): Promise<Buffer> {
  const bytes = await promisify(inflate)(Buffer.from(text, 'base64'), {
    maxOutputLength: size + 1,
    // Inflate into a single chunk, which avoids a copy. zlib's minimum chunk size is 64 bytes.
    chunkSize: Math.max(size + 1, 64),
  }).catch(() => undefined);
  if (bytes?.length === size) return bytes;
  const rule = `model.json: ${name} is corrupt`;
  throw new SystemError('ERR_CHECKPOINT', `${rule}: train and save the model again`);
}

/** Cache of unpacked bytes, keyed by the model's facts. A service needs them per request, and they can be megabytes. */
const unpackCache = {
  userRated: new WeakMap<object, Buffer>(),
  itemRatings: new WeakMap<object, Buffer>(),
};

async function unpackOnce(
  { facts }: TrainedModel<CountFacts>,
  name: keyof typeof unpackCache,
  size: number,
): Promise<Buffer> {
  const bytes = unpackCache[name].get(facts) ?? (await unpack(name, facts[name]!, size));
  unpackCache[name].set(facts, bytes);
  return bytes;
}

/** Packs a byte for each user: 1 if the user has ratings. */
export async function packRatedUsers(counts: Int32Array): Promise<string> {
  // A plain loop, because `Uint8Array.from` with a callback would first copy the counts to an array.
  const rated = new Uint8Array(counts.length);
  for (let user = 0; user < counts.length; user++) {
    if (counts[user]! > 0) rated[user] = 1;
  }
  return (await promisify(deflate)(rated)).toString('base64');
}

export const unpackRatedUsers = (trained: TrainedModel<CountFacts>, users: number) =>
  unpackOnce(trained, 'userRated', users);

/** Copies the counts into the arena, and returns their address. @throws ERR_CHECKPOINT if they do not fit the model */
export async function loadItemCounts(
  { host }: Session,
  trained: TrainedModel<CountFacts>,
  items: number,
): Promise<number> {
  const bytes = await unpackOnce(trained, 'itemRatings', items * 4);
  const at = host.arena.allocate(bytes.length);
  host.arena.u8.set(bytes, at);
  return at;
}
