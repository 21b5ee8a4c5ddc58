// Adds the batch of a warm start to the saved model. The solvers see only the batch.
//
// With implicit feedback, a fit to the batch alone would take all earlier purchases for zeros. So als fits the change of
// the scores instead, which adds the batch to the matrix that the saved factors stand for (rows/layout.ts):
//
//   min Σ_(u,i) c_ui (t_ui − (p_u·q_i − p₀_u·q₀_i))² + λ (Σ_u ‖p_u − p₀_u‖² + Σ_i ‖q_i − q₀_i‖²)
//
// With explicit ratings, each row is fitted to the batch, and then averaged with the saved one:
//
//   row = saved + (trained − saved) · n / (m + n + k)      m, n: ratings of the user or item before, and in the batch
//
// The shrinkage of sgd is a prior for all ratings. The batch is fitted with only its share of it, and k is the rest:
// with all of it, each small batch would pull the rows towards 0 again.
//
// So absent users and items keep their rows, new ones get the trained rows, and a small batch does not overwrite what
// was learned from many ratings. A model stores m for items only; users count as having the mean number. If the batch
// has all saved users, and at least the saved number of ratings of each item, it is assumed to include the earlier
// ratings, as when an interrupted training resumes. The trained rows then replace the saved ones.
import type { Ratings } from '../../../engine/dataset/dataset.ts';
import { countRatings } from '../../../data/load/extend-ids.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import { findTensor, viewFloats } from '../../core/warm-start/axes.ts';
import { mapIdsToModelRows, throwWarmStartError } from '../../core/warm-start/warm-start-checks.ts';
import { replicateTensors } from '../../core/save/exchange.ts';
import type { Session, Tensor, TrainedModel } from '../../core/model.ts';
import { allocateIntegers } from '../../../engine/memory/integer-arrays.ts';
import { packCounts, packRatedUsers, loadItemCounts, unpackRatedUsers } from './counts.ts';
import { loadTensor } from './initial-rows.ts';
import { foldInChoices } from './fold-in.ts';
import { sides, type Side } from './layout.ts';
import { getMfFacts, getFitSettings, isImplicitModel, type MfFacts } from './packed.ts';

/** By row of the batch: its row in the saved model or −1, and its numbers of ratings before and in the batch. */
type Counts = Readonly<Record<'known' | 'before' | 'batch', Int32Array>>;

const sum = (counts: Int32Array) => counts.reduce((total, count) => total + count, 0);

/** 1 for each saved row that has ratings. For models of earlier versions, which lack the counts, that is a row not all 0. */
function findRated(arena: Arena, from: TrainedModel<MfFacts>, side: Side): Int32Array {
  const { nComponents, [`${side}s` as const]: rows } = getMfFacts(from);
  if (findTensor(from, `${side}Ids`)) return new Int32Array(rows).fill(1);
  const factors = viewFloats(arena, {
    at: loadTensor(arena, from, `${side}s`),
    shape: [rows, nComponents],
  });
  return new Int32Array(rows).map((_, row) =>
    Number(
      factors.subarray(row * nComponents, (row + 1) * nComponents).some((value) => value !== 0),
    ),
  );
}

/** The number of ratings of each saved user and item. `defaultCount`: assumed for the items of a model that lacks the counts. */
async function countSaved(session: Session, from: TrainedModel<MfFacts>, defaultCount: number) {
  const { arena } = session.host;
  const { users, items } = getMfFacts(from);
  const at =
    'itemRatings' in from.facts ? (await loadItemCounts(session, from, items)) / 4 : undefined;
  const item =
    at === undefined
      ? findRated(arena, from, 'item').map((isRated) => isRated * defaultCount)
      : arena.i32.slice(at, at + items);
  const rated =
    'userRated' in from.facts
      ? Int32Array.from(await unpackRatedUsers(from, users))
      : findRated(arena, from, 'user');
  const meanCount = Math.max(1, Math.round(sum(item) / sum(rated)));
  return { item, user: rated.map((isRated) => isRated * meanCount) };
}

function blendRows(
  arena: Arena,
  tensor: Tensor,
  saved: number,
  counts: Counts & { readonly prior: number },
): void {
  const width = tensor.shape[1] ?? 1;
  const rows = viewFloats(arena, tensor);
  counts.known.forEach((known, row) => {
    const [m, n] = [counts.before[row]!, counts.batch[row]!];
    if (m + counts.prior === 0 && n > 0) return;
    const share = n / (m + n + counts.prior || 1);
    for (let k = 0, at = row * width; k < width; k++, at++) {
      const before = known < 0 ? 0 : arena.f32[saved / 4 + known * width + k]!;
      rows[at] = share === 0 ? before : before + share * (rows[at]! - before);
    }
  });
}

/** The facts that count the ratings of the saved model and of the batch together. */
async function mergeCountFacts({ user, item }: Readonly<Record<Side, Counts>>) {
  const [users, items] = [user, item].map(({ before, batch }) =>
    before.map((count, row) => count + batch[row]!),
  );
  return {
    itemRatings: await packCounts(items!),
    userRated: await packRatedUsers(users!),
  };
}

/** A copy to score the merged model with, since training rewrites its ratings. Undefined for ratings on disk. */
export function copyRatings(arena: Arena, data: Ratings): Ratings | undefined {
  if (data.spill !== undefined) return undefined;
  const blocks = data.blocks.map(({ count, user, item, value }) => {
    const copy = (at: number) =>
      allocateIntegers(arena, arena.i32.subarray(at / 4, at / 4 + count));
    return { count, user: copy(user), item: copy(item), value: copy(value) };
  });
  return { ...data, blocks };
}

/**
 * Compares the batch with the saved model, before training. Returns the batch's share of all ratings, and a function that
 * merges the trained model with the saved one; undefined if the batch includes the earlier ratings. @throws ERR_CONFIG if they share no id
 */
export async function planUpdate(
  session: Session,
  from: TrainedModel<MfFacts>,
  {
    data,
    sharesShrinkage = true,
  }: { readonly data: Ratings; readonly sharesShrinkage?: boolean | undefined },
) {
  const { arena } = session.host;
  const batch = await countRatings({ arena, world: session.world }, data);
  const defaultCount = Math.ceil(data.count / batch.item.filter((count) => count > 0).length);
  const saved = await countSaved(session, from, defaultCount);
  const [user, item] = sides.map((side): Counts => {
    const known = mapIdsToModelRows(from, data, side);
    return { known, before: known.map((row) => saved[side][row] ?? 0), batch: batch[side] };
  }) as [Counts, Counts];
  const counts = { user, item };
  if (
    ![user, item].some((sideCounts) =>
      sideCounts.before.some((m, row) => m > 0 && sideCounts.batch[row]! > 0),
    )
  ) {
    const rule = 'the data shares no users or items with the model';
    throwWarmStartError(rule);
  }
  const requiredCount = (m: number) => ('itemRatings' in from.facts ? m : Math.min(m, 1));
  const isIncluded =
    user.before.every((m, row) => m === 0 || user.batch[row]! > 0) &&
    item.before.every((m, row) => item.batch[row]! >= requiredCount(m));
  if (isIncluded) return undefined;
  const choices = await foldInChoices(session, from, data, { user: user.known, item: item.known });
  const share = sharesShrinkage ? data.count / (data.count + sum(saved.item)) : 1;
  const blendFactors = async (trained: TrainedModel<MfFacts>, prior: number) => {
    const isChoice = (name: string) => name.endsWith('Choices');
    const { tensors: all } = await replicateTensors(session, trained, (name) => !isChoice(name));
    const tensors = all.filter(({ name }) => !isChoice(name));
    for (const side of sides) {
      for (const name of [`${side}s`, `${side}Bias`]) {
        const tensor = findTensor({ tensors }, name);
        if (tensor)
          blendRows(arena, tensor, loadTensor(arena, from, name), { ...counts[side], prior });
      }
    }
    return tensors;
  };
  const merge = async (trained: TrainedModel<MfFacts>): Promise<TrainedModel<MfFacts>> => {
    const shrinkage = getFitSettings(trained).shrinkage / share;
    const tensors = isImplicitModel(from)
      ? trained.tensors
      : await blendFactors(trained, shrinkage * (1 - share));
    const { choices: _, ...unranked } = trained.facts;
    const { mean } = getFitSettings(from);
    const facts = {
      ...unranked,
      ...(choices.length > 0 && { choices: getMfFacts(from).choices! }),
      ...(await mergeCountFacts(counts)),
      fit: { ...getFitSettings(trained), shrinkage, ...(mean !== undefined && { mean }) },
    };
    return { ...trained, facts, tensors: [...tensors, ...choices] };
  };
  return { share, merge };
}
