// Serialises and hashes a model's weights. This also runs in browsers; the file system code is in saved.ts.
import { limits } from '../../base/limits.ts';
import { sumBy } from '../../base/lists.ts';
import { collective } from '../../base/collective.ts';
import { singleHostWorld, type World } from '../../base/world.ts';
import { encodeSafetensorsHeader, writeSafetensors } from './safetensors.ts';
import { tensorBytes, type TensorType, type TensorValues } from './tensors.ts';
import type { Arena } from '../../engine/memory/arena.ts';
import { serializeCard, type ModelCard } from './card.ts';
import type { TrainedModel } from '../core/model.ts';
import {
  pendingWeightsName,
  cardName,
  nullDestination,
  weightsName,
  type WeightsDestination,
} from './model-folder.ts';
import { withWorkerHasher } from '#node/models/store/hashing';
import { streamTensor } from './windows.ts';
import type { HostGroup } from './host-group.ts';
import { throwIfAborted } from '../../base/abort.ts';
import { copyBytes } from '../../base/copy.ts';

/** Content of a card besides the model itself. */
export type CardFields = Omit<ModelCard, 'format' | 'model' | 'facts' | 'modelHash'>;

/** The values at `at`, without a copy. */
export function viewTensorValues(
  arena: Arena,
  at: number,
  count: number,
  type: TensorType = 'F32',
): TensorValues {
  if (type === 'U8') return arena.u8.subarray(at, at + count);
  return (type === 'I32' ? arena.i32 : arena.f32).subarray(at / 4, at / 4 + count);
}

/** Calls `save` with all hosts of `job`, or without it with only this one. */
export function withHostGroup<T>(
  arena: Arena,
  job: World | undefined,
  save: (group: HostGroup) => Promise<T>,
): Promise<T> {
  const world = job ?? singleHostWorld(1);
  return collective(world, 'weights', (comm) => save({ arena, rank: world.rank, comm }));
}

/** True if a model is too large for one file. */
export const isSavedInParts = ({ tensors }: TrainedModel): boolean =>
  sumBy(tensors, tensorBytes) > limits.partBytes;

/** Writes the weights, in parts if they are large; returns the card's fields about them. */
export async function writeWeights(
  group: HostGroup,
  trained: TrainedModel,
  destination: WeightsDestination | undefined,
): Promise<Pick<ModelCard, 'modelHash' | 'parts'>> {
  const { tensors } = trained;
  if (isSavedInParts(trained)) {
    const { writeParts } = await import('#node-lazy/models/store/parts');
    const { modelHash, parts } = await writeParts(group, tensors, destination);
    return { modelHash, parts };
  }
  // Only rank 0 writes; other hosts send their rows.
  const file = await (group.rank === 0 && destination ? destination : nullDestination).open();
  try {
    const streamed = tensors.map((tensor) => {
      const { name, shape, type = 'F32' } = tensor;
      return { name, shape, type, chunks: streamTensor(group, tensor) };
    });
    const bytes = group.rank === 0 ? sumBy(tensors, tensorBytes) : 0;
    const modelHash = await withWorkerHasher(group, bytes, (hasher) =>
      writeSafetensors(file, streamed, hasher),
    );
    await file.finish(pendingWeightsName(modelHash));
    return { modelHash };
  } finally {
    await file.discard();
  }
}

/** A destination whose writes fail once the signal has fired. */
export const stopOnAbort = (
  destination: WeightsDestination,
  signal: AbortSignal | undefined,
): WeightsDestination => ({
  async open() {
    const file = await destination.open();
    return { ...file, write: (chunk) => file.write(chunk).then(() => throwIfAborted(signal)) };
  },
});

/** The hash that identifies a model: SHA-256 of its weights.safetensors, or of its parts. `world`: see saveModel. */
export const hashModel = (
  arena: Arena,
  trained: TrainedModel,
  world?: World,
  idleHost?: HostGroup['idleHost'],
): Promise<string> =>
  withHostGroup(arena, world, async (group) => {
    return (await writeWeights({ ...group, idleHost }, trained, nullDestination)).modelHash;
  });

/** The contents of the two files of a saved model, by file name. */
export type ModelFiles = {
  readonly [cardName]: string;
  readonly [weightsName]: Uint8Array<ArrayBuffer>;
};

/** The files that `saveModel` writes, in memory. */
export async function serializeModelFiles(
  arena: Arena,
  trained: TrainedModel,
  {
    signal,
    idleHost,
    ...card
  }: CardFields & Pick<HostGroup, 'idleHost'> & { readonly signal?: AbortSignal | undefined },
): Promise<ModelFiles> {
  const header = encodeSafetensorsHeader(
    trained.tensors.map((tensor) => ({ ...tensor, type: tensor.type ?? 'F32' })),
  );
  const bytes = new Uint8Array(header.length + sumBy(trained.tensors, tensorBytes));
  const file = await nullDestination.open();
  let length = 0;
  const write = (chunk: Uint8Array) => {
    copyBytes(chunk, bytes, length);
    length += chunk.length;
    return file.write(chunk);
  };
  const destination = stopOnAbort({ open: () => Promise.resolve({ ...file, write }) }, signal);
  const weights = await withHostGroup(arena, undefined, (group) =>
    writeWeights({ ...group, idleHost }, trained, destination),
  );
  const { model, facts } = trained;
  return {
    [cardName]: serializeCard({ model, ...card, facts, ...weights }),
    [weightsName]: bytes,
  };
}
