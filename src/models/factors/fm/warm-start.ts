// Warm starts of a factorization machine. Without early stopping, the epochs would fit a small batch and forget the earlier
// rows. So each feature moves by the batch's share of the rows that have it, as it would in a training on all of them. The tensor
// `featureRows` has the weight of these rows.
import { allocateCleared } from '../../../engine/memory/arena.ts';
import type { Session, Tensor } from '../../core/model.ts';
import type { FeatureCounts } from '../../core/parallel/feature-counts.ts';
import { weightOf } from '../../core/prepare/sample-weights.ts';
import { findTensor, viewFloats } from '../../core/warm-start/axes.ts';
import { findRateShifts, toOutputShifts } from '../../core/warm-start/class-rates.ts';
import { lacksClasses } from '../../core/warm-start/evidence.ts';
import { replaceFloats } from '../../core/warm-start/open-scales.ts';
import { tensorSize } from '../../store/tensors.ts';
import type { SavedRows } from './layout.ts';
import type { FmRequest } from './options.ts';
import { predictFm } from './predict.ts';
import type { FmSettings } from './program.ts';

export const getSeenWeight = ({ from }: FmRequest): number =>
  Math.max(0, Number(from?.facts.seenWeight) || 0);

/** The earlier rows, relative to the batch. */
export const getEarlierShare = (request: FmRequest): number =>
  Math.fround(getSeenWeight(request) / weightOf(request.data));

/** The rows of the model of a warm start. Every host has them all. */
export function findSavedRows({ from }: FmRequest): SavedRows {
  if (from === undefined) return { saved: 0, savedBytes: 0 };
  const embeddings = findTensor(from, 'embeddings')!;
  return { saved: embeddings.at, savedBytes: tensorSize(embeddings).rowBytes };
}

const getMeanWeight = ({ data }: FmRequest) => weightOf(data) / data.rows;

/**
 * The address of an f32 for each feature: its earlier rows, in units of the batch's mean weight. It is 0 without a warm start.
 * The models of earlier releases have no counts, so their features are taken to be as frequent as in the batch.
 */
export function countEarlierRows(
  { host: { arena } }: Session,
  request: FmRequest,
  { counts }: FeatureCounts,
): number {
  const { from, data } = request;
  if (from === undefined) return 0;
  const tensor = findTensor(from, 'featureRows');
  const { saved, savedBytes } = findSavedRows(request);
  const [share, meanWeight] = [getEarlierShare(request), getMeanWeight(request)];
  const at = allocateCleared(arena, 4 * data.columns);
  for (let j = 0; j < data.columns; j++) {
    const counted = tensor ? arena.f32[tensor.at / 4 + j]! / meanWeight : 0;
    const isKnown = arena.f32[(saved + (j + 1) * savedBytes) / 4 - 1] !== 0;
    arena.f32[at / 4 + j] = counted || (isKnown ? share * arena.i32[counts / 4 + j]! : 0);
  }
  return at;
}

/** The tensor `featureRows` after this training. */
export function sumFeatureRows(
  { host: { arena } }: Session,
  request: FmRequest,
  { counts, earlierCounts }: FmSettings,
): Tensor {
  const [{ columns }, meanWeight] = [request.data, getMeanWeight(request)];
  const at = arena.allocate(4 * columns + 16);
  const { f32, i32 } = arena;
  for (let j = 0; j < columns; j++) {
    const earlier = earlierCounts && f32[earlierCounts / 4 + j]!;
    f32[at / 4 + j] = meanWeight * (earlier + i32[counts / 4 + j]!);
  }
  return { name: 'featureRows', shape: [columns], at };
}

/** False if the user has set the epochs, or validation rows decide. Neither can be trusted if the batch lacks classes. */
function isLimited(request: FmRequest): boolean {
  const { from, maxIter, validation, options } = request;
  const isOpen = (maxIter ?? validation) === undefined && !options.validationFraction;
  return from !== undefined && (isOpen || lacksClasses(request));
}

/** Moves each row of `after` back toward `before`, so that it keeps its share of the change. */
function blendRows(
  before: Float32Array,
  after: Float32Array,
  rows: number,
  getShare: (row: number) => number,
) {
  const width = after.length / rows;
  for (let row = 0; row < rows; row++) {
    const share = getShare(row);
    for (let at = row * width; at < (row + 1) * width; at++)
      after[at] = before[at]! + share * (after[at]! - before[at]!);
  }
  return after;
}

/**
 * Shifts the limited `intercept` to the rates of the classes. They are measured with every feature at the batch's `share`, since
 * the intercept must not make up for the larger steps of young features.
 */
async function matchClassRates(
  session: Session,
  { data, from, options: { learningRate } }: FmRequest,
  {
    share,
    ...trained
  }: Readonly<Record<'embeddings' | 'intercept', Float32Array>> & { readonly share: number },
): Promise<void> {
  const { arena } = session.host;
  const mark = arena.mark();
  const saved = viewFloats(arena, findTensor(from!, 'embeddings')!);
  const embeddings = blendRows(saved, trained.embeddings.slice(), 1, () => share);
  const even = replaceFloats(arena, from!, { embeddings });
  const shiftIntercept = (shifts: readonly number[]) => {
    const own = toOutputShifts(shifts, trained.intercept.length);
    return trained.intercept.map((value, k) => value + own[k]!);
  };
  const shiftScores = (shifts: readonly number[]) =>
    replaceFloats(arena, even, { intercept: shiftIntercept(shifts) });
  const update = { data, share, learningRate, from: from!, predict: predictFm, shiftScores };
  trained.intercept.set(shiftIntercept(await findRateShifts(session, update)));
  arena.release(mark);
}

/** AdaGrad takes no step from an accumulator of this size. */
const frozenSquares = 1e20;

/**
 * Moves `tensors` back toward the saved ones, and resets the features that are new to the model. If there are any, returns
 * the settings of a run that trains only these: their first update was fitted to the whole update of the others.
 */
export async function limitUpdate(
  session: Session,
  request: FmRequest,
  tensors: readonly Tensor[],
  { counts, earlierCounts }: FmSettings,
): Promise<Partial<FmSettings> | undefined> {
  if (!isLimited(request)) return undefined;
  const { arena } = session.host;
  const [embeddings, intercept] = tensors as [Tensor, Tensor];
  const readSaved = ({ name }: Tensor) => viewFloats(arena, findTensor(request.from!, name)!);
  const share = 1 / (1 + getEarlierShare(request));
  const values = {
    embeddings: viewFloats(arena, embeddings),
    intercept: viewFloats(arena, intercept),
  };
  blendRows(readSaved(intercept), values.intercept, 1, () => share);
  if (request.data.classes.length > 0 && share < 1 && !request.hasNewClasses)
    await matchClassRates(session, request, { ...values, share });
  let hasNewFeatures = false;
  blendRows(readSaved(embeddings), values.embeddings, request.data.columns, (j) => {
    const [earlier, now] = [arena.f32[earlierCounts / 4 + j]!, arena.i32[counts / 4 + j]!];
    hasNewFeatures ||= earlier === 0 && now > 0;
    return earlier && now / (earlier + now);
  });
  if (!hasNewFeatures) return undefined;
  return {
    saved: embeddings.at,
    initialIntercept: [...viewFloats(arena, intercept)],
    earlierSquare: frozenSquares,
    interceptSquares: frozenSquares,
  };
}
