// The facts of a saved factorization, and its rows packed for prediction: consecutive, padded, and with the biases
// stored inside the rows.
import { getLabelOffset } from '../../core/prepare/label-offset.ts';
import { runToCompletion, type Steps } from '../../../base/steps.ts';
import type { Ratings } from '../../../engine/dataset/dataset.ts';
import { tensorSize } from '../../store/tensors.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import { getTensorReader, type OnDiskTensor } from '#node/models/store/on-disk-rows';
import type { Session, Tensor, TrainedModel } from '../../core/model.ts';
import type { StateRules } from '../../store/stored-rules.ts';
import { iterateRowRuns, iterateWindows } from '../../store/windows.ts';
import { align } from '../../../engine/memory/address.ts';
import { likedThreshold } from './ranking.ts';

/** Describes the choice factors, a second set of factors that ranks items: see assembly/models/mf-choices.ts. */
export type ChoiceFacts = {
  readonly nComponents: number;
  /** Standard deviation of the training ratings. */
  readonly deviation: number;
};

/** Describes the trends of a model that was trained with times: see trends.ts. Both are in the unit of the times. */
export type Recency = Readonly<Record<'halfLife' | 'latest', number>>;

/** The half-lives that updates compare, and the log loss of each on the latest `sales`: see half-life-update.ts. */
export type HalfLifeScores = Readonly<Record<'halfLives' | 'losses', readonly number[]>> & {
  readonly sales: number;
};

/** Facts about a factorization in model.json. */
export type MfFacts = Pick<
  Ratings,
  | 'mean'
  | 'users'
  | 'items'
  | 'userBase'
  | 'itemBase'
  | 'minimum'
  | 'maximum'
  | 'labelOffset'
  | 'columns'
> & {
  readonly nComponents: number;
  readonly bias: boolean;
  /** Absent in implicit models and models saved by older versions. Those rank items by predicted rating. */
  readonly choices?: ChoiceFacts;
  readonly recency?: Recency;
  readonly halfLifeScores?: HalfLifeScores;
  /** Absent in models of older versions: see `getFitSettings`. */
  readonly fit?: FitSettings;
  /** The number of ratings of each item, and which users have any, packed by counts.ts. */
  readonly itemRatings?: string;
  readonly userRated?: string;
};

/** Adds a number to the facts that are ratings. */
export function shiftMfFacts(facts: MfFacts, by: number): MfFacts {
  if (by === 0) return facts;
  const { mean, minimum, maximum } = facts;
  return { ...facts, mean: mean + by, minimum: minimum + by, maximum: maximum + by };
}

/** The facts as kernels need them: minus the offset, like loaded ratings. The saved ones include it. */
export const getMfFacts = ({ facts }: TrainedModel<MfFacts>) =>
  shiftMfFacts(facts, -getLabelOffset(facts));

/** Declares the facts and tensors of a model: see src/models/store/stored.ts. */
export function mfState(stored: StateRules): void {
  const [users, items] = [stored.count('users', 1), stored.count('items', 1)];
  const nComponents = stored.count('nComponents', 1);
  stored.count('userBase', 0);
  stored.count('itemBase', 0);
  stored.number('mean');
  const ordered = stored.number('minimum') <= stored.number('maximum');
  stored.check(ordered, '"minimum" must be at most "maximum"');
  stored.floats('users', [users, nComponents]);
  stored.floats('items', [items, nComponents]);
  if (stored.flag('bias')) {
    stored.floats('userBias', [users]);
    stored.floats('itemBias', [items]);
  }
  const recency = stored.fact('recency') as Recency | undefined;
  if (recency !== undefined) {
    const isValid = recency?.halfLife > 0 && Number.isFinite(recency.latest);
    stored.check(isValid, '"recency" must have a positive "halfLife" and a time "latest"');
    stored.floats('itemSales', [items, 3]);
  }
  const scores = stored.fact('halfLifeScores') as HalfLifeScores | undefined;
  if (scores) stored.floats('candidateSales', [items, scores.halfLives?.length]);
  const choices = stored.fact('choices') as ChoiceFacts | undefined;
  if (choices === undefined) return;
  stored.floats('userChoices', [users, choices.nComponents]);
  stored.floats('itemChoices', [items, choices.nComponents]);
}

/** Settings and facts of a training that are needed later: for new users, and for ranking metrics. */
export type FitSettings = {
  readonly lambda: number;
  readonly confidence: number;
  readonly shrinkage: number;
  /** Mean of the training ratings, minus their offset. */
  readonly mean?: number;
};

/** Settings of a model's training. Models of earlier versions lack them, and get the defaults for star ratings. */
export function getFitSettings(trained: TrainedModel<MfFacts>): FitSettings {
  const { fit } = trained.facts;
  if (fit !== undefined) return fit;
  const { minimum, maximum, bias, mean } = getMfFacts(trained);
  const isImplicit = !bias && mean === 0 && minimum === 0 && maximum === 1;
  if (isImplicit) return { lambda: 0.02, confidence: 40, shrinkage: 0 };
  return { lambda: (0.05 * (maximum - minimum)) / 4, confidence: 0, shrinkage: 0 };
}

export const isImplicitModel = (trained: TrainedModel<MfFacts>): boolean =>
  getFitSettings(trained).confidence > 0;

export function minLikedRating(trained: TrainedModel<MfFacts>): number {
  const { minimum, maximum, mean } = getMfFacts(trained);
  const { confidence, mean: trainingMean } = getFitSettings(trained);
  // Models of earlier versions that have no biases do not store the mean.
  const middle = mean === 0 ? (minimum + maximum) / 2 : mean;
  return likedThreshold({ mean: trainingMean ?? middle }, confidence > 0);
}

/** Sizes and tensor names of a set of user and item factors. Their dot product is the score of a user–item pair. */
export type FactorSet = Pick<MfFacts, 'users' | 'items' | 'nComponents' | 'bias'> & {
  readonly tensors: { readonly user: string; readonly item: string };
};

/** Factors that predict ratings. */
export function ratingFactors(trained: TrainedModel<MfFacts>): FactorSet {
  const { users, items, nComponents, bias } = getMfFacts(trained);
  return { users, items, nComponents, bias, tensors: { user: 'users', item: 'items' } };
}

/** Factors that rank items. */
export function rankingFactors(trained: TrainedModel<MfFacts>): FactorSet {
  const { nComponents } = getMfFacts(trained).choices ?? {};
  if (nComponents === undefined) return ratingFactors(trained);
  const tensors = { user: 'userChoices', item: 'itemChoices' };
  return { ...ratingFactors(trained), nComponents, bias: false, tensors };
}

export const packedRowBytes = ({ nComponents, bias }: Pick<FactorSet, 'nComponents' | 'bias'>) =>
  align(nComponents + (bias ? 2 : 0), 4) * 4;

/** Yields the rows listed in `only`, each with its index in `only` as the new row index. Entries of −1 are skipped. */
function* selectRowRuns(
  arena: Arena,
  tensor: Tensor,
  only: readonly number[],
): ReturnType<typeof iterateRowRuns> {
  const { rowBytes } = tensorSize(tensor);
  const { files, lay } = tensor;
  const diskRows = files && {
    at: arena.allocate(rowBytes + 16),
    ...getTensorReader({ ...tensor, files }),
  };
  for (const [index, row] of only.entries()) {
    if (row < 0) continue;
    if (diskRows) arena.u8.set(diskRows.readRow(row), diskRows.at);
    const at =
      diskRows?.at ?? lay?.({ first: row, last: row + 1 }).at ?? tensor.at + row * rowBytes;
    yield { first: index, last: index + 1, at };
  }
}

/** Yields the rows of an on-disk tensor, a window at a time. All windows share one buffer. */
function* readDiskRuns(arena: Arena, tensor: OnDiskTensor): ReturnType<typeof iterateRowRuns> {
  const { readRows } = getTensorReader(tensor);
  let at = 0;
  for (const rows of iterateWindows(tensor)) {
    const bytes = readRows(rows);
    at ||= arena.allocate(bytes.length);
    arena.u8.set(bytes, at);
    yield { at, ...rows };
  }
}

type RowSelection = { readonly factors: FactorSet; readonly only?: readonly number[] | undefined };

/** Packs a model's tensors for mf_predict: user rows [b, 1, f…], item rows [1, b, f…]. `only`: see `selectRowRuns`. */
export const packRows = (
  session: Session,
  trained: TrainedModel<MfFacts>,
  side: 'user' | 'item',
  selection: RowSelection,
): number => runToCompletion(packRowsInSteps(session, trained, side, selection));

/** Rows that are packed in one step. */
const stepRows = 4096;

/**
 * Copies a tensor's rows of `bytes` into packed rows, from `column` on. It is not nested in its caller, because V8 puts
 * every new generator function into the old generation, and a service calls this for each request.
 */
function* packTensor(
  { host: { arena, kernels } }: Session,
  trained: TrainedModel<MfFacts>,
  { at, rowBytes, only }: Pick<RowSelection, 'only'> & Readonly<Record<'at' | 'rowBytes', number>>,
  {
    name,
    bytes,
    column,
  }: { readonly name: string; readonly bytes: number; readonly column: number },
): Steps {
  const tensor = trained.tensors.find((candidate) => candidate.name === name);
  if (tensor === undefined) return;
  const { files } = tensor;
  const all = files ? readDiskRuns(arena, { ...tensor, files }) : iterateRowRuns(tensor);
  for (const { first, last, at: from } of only ? selectRowRuns(arena, tensor, only) : all) {
    for (let row = first; row < last; row += stepRows) {
      const [source, to] = [from + (row - first) * bytes, at + row * rowBytes + column * 4];
      kernels.rows_repack(Math.min(stepRows, last - row), bytes, bytes, rowBytes, source, to);
      if (last - first > 1 || row % stepRows === 0) yield;
    }
  }
}

/** `packRows` for callers that must not block the event loop. */
export function* packRowsInSteps(
  session: Session,
  trained: TrainedModel<MfFacts>,
  side: 'user' | 'item',
  { factors, only }: RowSelection,
): Steps<number> {
  const { arena, kernels } = session.host;
  const count = only?.length ?? factors[`${side}s`];
  const skip = factors.bias ? 2 : 0;
  const rowBytes = packedRowBytes(factors);
  const at = arena.allocate(count * rowBytes);
  if (only || rowBytes > factors.nComponents * 4) arena.wipe(at, count * rowBytes);
  const target = { at, rowBytes, only };
  yield* packTensor(session, trained, target, {
    name: factors.tensors[side],
    bytes: factors.nComponents * 4,
    column: skip,
  });
  if (!factors.bias) return at;
  const [biasColumn, oneColumn] = side === 'user' ? [0, 1] : [1, 0];
  yield* packTensor(session, trained, target, {
    name: `${side}Bias`,
    bytes: 4,
    column: biasColumn,
  });
  const one = arena.allocate(16);
  arena.f32[one / 4] = 1;
  kernels.rows_repack(count, 4, 0, rowBytes, one, at + oneColumn * 4);
  return at;
}
