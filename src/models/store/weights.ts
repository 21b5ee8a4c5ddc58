// Serialises and hashes a model's weights. This also runs in browsers; the file system code is in saved.ts.
import { limits } from '../../base/limits.ts';
import { together } from '../../base/together.ts';
import { soloWorld, type World } from '../../base/world.ts';
import { writeSafetensors } from './safetensors.ts';
import { bytesOf, type TensorType, type TensorValues } from './tensors.ts';
import type { Arena } from '../../engine/memory/arena.ts';
import { cardText, type ModelCard } from './card.ts';
import type { TrainedModel } from '../core/model.ts';
import { arrivingName, cardName, nowhere, weightsName, type WeightsPlace } from './model-folder.ts';
import { collected, isSpread } from './windows.ts';
import type { Crew } from './crew.ts';

/** Content of a card besides the model itself. */
export type CardFacts = Omit<ModelCard, 'format' | 'model' | 'facts' | 'modelHash'>;

/** The values at `at`, without a copy. */
export function viewOf(
  arena: Arena,
  at: number,
  count: number,
  type: TensorType = 'F32',
): TensorValues {
  if (type === 'U8') return arena.u8.subarray(at, at + count);
  return (type === 'I32' ? arena.i32 : arena.f32).subarray(at / 4, at / 4 + count);
}

/** Calls `save` with the hosts that save the model: all hosts if it is spread over them, else only this one. */
export function withCrew<T>(
  arena: Arena,
  trained: TrainedModel,
  job: World | undefined,
  save: (crew: Crew) => Promise<T>,
): Promise<T> {
  const world = job !== undefined && isSpread(trained) ? job : soloWorld(1);
  return together(world, 'weights', (talk) => save({ arena, rank: world.rank, talk }));
}

/** Writes the weights, in parts if they are large; returns the card's fields about them. */
export async function writeWeights(
  crew: Crew,
  { tensors }: TrainedModel,
  place: WeightsPlace | undefined,
): Promise<Pick<ModelCard, 'modelHash' | 'parts'>> {
  const bytes = tensors.reduce((sum, tensor) => sum + bytesOf(tensor), 0);
  if (bytes > limits.partBytes) {
    const { writeParts } = await import('./parts.ts');
    const { modelHash, parts } = await writeParts(crew, tensors, place);
    return { modelHash, parts };
  }
  // Only rank 0 writes; other hosts send their rows.
  const file = await (crew.rank === 0 && place ? place : nowhere).open();
  try {
    const modelHash = await writeSafetensors(
      file,
      tensors.map((tensor) => {
        const { name, shape, type = 'F32' } = tensor;
        return { name, shape, type, pieces: collected(crew, tensor) };
      }),
    );
    await file.finish(arrivingName(modelHash));
    return { modelHash };
  } finally {
    await file.discard();
  }
}

/** The hash that identifies a model: SHA-256 of its weights.safetensors, or of its parts. `world`: see saveModel. */
export const hashModel = (arena: Arena, trained: TrainedModel, world?: World): Promise<string> =>
  withCrew(arena, trained, world, async (crew) => {
    return (await writeWeights(crew, trained, nowhere)).modelHash;
  });

export type ModelFiles = {
  readonly [cardName]: string;
  readonly [weightsName]: Uint8Array<ArrayBuffer>;
};

/** The files that `saveModel` writes, in memory. */
export async function filesOfModel(
  arena: Arena,
  trained: TrainedModel,
  card: CardFacts,
): Promise<ModelFiles> {
  const pieces: Uint8Array<ArrayBuffer>[] = [];
  const write = (piece: Uint8Array) => {
    pieces.push(Uint8Array.from(piece));
    return Promise.resolve();
  };
  const place = { open: async () => ({ ...(await nowhere.open()), write }) };
  const weights = await withCrew(arena, trained, undefined, (crew) =>
    writeWeights(crew, trained, place),
  );
  const { model, facts } = trained;
  return {
    [cardName]: cardText({ model, ...card, facts, ...weights }),
    [weightsName]: new Uint8Array(await new Blob(pieces).arrayBuffer()),
  };
}
