// The recommendations for unknown users: the items that an average user is most likely to choose and to like.
// With times, they are the recent best sellers.
import type { ScoredItem, Session, TrainedModel } from '../../core/model.ts';
import { callKernel } from '../../core/solver/buffers.ts';
import { getTensorReader } from '#node/models/store/on-disk-rows';
import { tensorSize } from '../../store/tensors.ts';
import { findTensor } from '../../core/warm-start/axes.ts';
import { loadTensor } from './initial-rows.ts';
import { readSales } from './trends.ts';
import {
  getMfFacts,
  rankingFactors,
  ratingFactors,
  type FactorSet,
  type MfFacts,
} from './packed.ts';
import { scanItems, type ItemSearch } from './top-items.ts';

/**
 * An item's score is shrunk towards the mean, as if it had extra ratings equal to the mean. Their count is the average
 * number of ratings per item, but at least `minPriorCount`.
 */
const minPriorCount = 5;

/** Number of users sampled to compute the average user, if the rows are on disk. */
const maxAveragedUsers = 10_000;

/** The user rows to average, contiguous in memory: all of them, or an evenly spaced sample if they are on disk. */
function loadRowsToAverage(
  { host: { arena } }: Session,
  { tensors }: TrainedModel<MfFacts>,
  name: string,
) {
  // A model of only some users has the mean of all (evaluate-ranking.ts).
  const tensor = findTensor({ tensors }, `mean ${name}`) ?? findTensor({ tensors }, name)!;
  const { files, at } = tensor;
  const { rows, rowBytes } = tensorSize(tensor);
  if (files === undefined) return { at, count: rows };
  const { readRow } = getTensorReader({ ...tensor, files });
  const count = Math.min(rows, maxAveragedUsers);
  const sample = arena.allocate(count * rowBytes);
  for (let i = 0; i < count; i++) {
    arena.u8.set(readRow(Math.floor((i * rows) / count)), sample + i * rowBytes);
  }
  return { at: sample, count };
}

/**
 * Scores of the items for an average user. `counts`: address of the items' rating counts,
 * used to shrink the scores of rare items. 0 turns the shrinkage off.
 */
function scoreItems(
  session: Session,
  trained: TrainedModel<MfFacts>,
  { factors, counts }: { readonly factors: FactorSet; readonly counts: number },
): Float32Array {
  const { arena, kernels } = session.host;
  const { items, nComponents, bias, tensors } = factors;
  const prior = Math.max(
    minPriorCount,
    counts === 0 ? 0 : kernels.i32_total(items, counts) / items,
  );
  const [means, scores] = [arena.allocate(nComponents * 8), arena.allocate(items * 16)];
  const average = loadRowsToAverage(session, trained, tensors.user);
  const itemRows = loadTensor(arena, trained, tensors.item);
  callKernel(session.host, 'mf_liked', {
    users: average.count,
    items,
    nComponents,
    prior,
    counts,
    userRows: average.at,
    itemRows,
    itemBias: bias ? loadTensor(arena, trained, 'itemBias') : 0,
    mean: means,
    scores,
  });
  return new Float32Array(items).map((_, item) => arena.f32[scores / 4 + item * 4]!);
}

type AverageScores = Readonly<Record<'ranking' | 'ratings', Float32Array>>;

/** Keyed by the model's facts. Averaging reads all users, which is too slow to repeat for each batch of users. */
const scoreCache = new WeakMap<object, AverageScores>();

function getAverageScores(
  session: Session,
  trained: TrainedModel<MfFacts>,
  counts: number,
): AverageScores {
  const cached = scoreCache.get(trained.facts);
  if (cached !== undefined) return cached;
  const ratings = scoreItems(session, trained, { factors: ratingFactors(trained), counts });
  const { choices, recency } = getMfFacts(trained);
  const ranking = recency
    ? Float32Array.from(readSales(session.host.arena, trained).recent)
    : choices
      ? scoreItems(session, trained, { factors: rankingFactors(trained), counts: 0 })
      : ratings;
  scoreCache.set(trained.facts, { ranking, ratings });
  return { ranking, ratings };
}

/** The most popular items, with their predicted rating for an average user. `counts`: see `scoreItems`. */
export function findPopularItems(
  session: Session,
  trained: TrainedModel<MfFacts>,
  { counts, ...search }: ItemSearch & { readonly counts: number },
): readonly ScoredItem[] {
  const { arena } = session.host;
  const { mean, minimum, maximum } = getMfFacts(trained);
  const { ranking, ratings } = getAverageScores(session, trained, counts);
  // The scores become rows of 16 bytes, and are multiplied by the unit vector after them.
  const items = arena.allocate((ranking.length + 1) * 16);
  const user = items + ranking.length * 16;
  arena.wipe(items, user + 16 - items);
  ranking.forEach((score, item) => (arena.f32[items / 4 + item * 4] = score));
  arena.f32[user / 4] = 1;
  return scanItems(session.host, search, { rowBytes: 16, user, items }).map(({ item }) => {
    return { item, score: Math.min(Math.max(mean + ratings[item]!, minimum), maximum) };
  });
}
