// Ranking metrics of a saved or trained model: scores the lists of `recommend`, by ranking.ts.
import { allReduceSums, collective } from '../../../base/collective.ts';
import { copyIndices, lowerBound } from '../../../base/lists.ts';
import { runCooperatively } from '../../../base/run-cooperatively.ts';
import { type Steps } from '../../../base/steps.ts';
import { sortListInSteps } from '../../../base/sort-in-steps.ts';
import { countRatings } from '../../../data/load-ratings.ts';
import type { Ratings } from '../../../engine/dataset/dataset.ts';
import type { RankingRequest, Session, Tensor, TrainedModel } from '../../core/model.ts';
import type { Metrics } from '../../core/options/options.ts';
import { storeFloats } from '../../core/prepare/row-columns.ts';
import { filterRowsInSteps } from '../../splits/attributes.ts';
import { isShardedModel, iterateWindows, readLocalRows } from '../../store/windows.ts';
import { loadItemCounts } from './counts.ts';
import { getMfFacts, isImplicitModel, minLikedRating, type MfFacts } from './packed.ts';
import { comparePopularity, measureRanking } from './ranking.ts';
import { recommend } from './recommend.ts';
import { rankedUserLimit, sampleTestUsers, type TestUsers } from './test-users.ts';
import { readSales } from './trends.ts';

/** The items with a count of at least `least`, by popularity. */
export function* listPopular(counts: ArrayLike<number>, least: number): Steps<Int32Array> {
  const items = yield* filterRowsInSteps(counts.length, (item) => counts[item]! >= least);
  return new Int32Array(yield* sortListInSteps(copyIndices(items), comparePopularity(counts)));
}

/** The recent sales of each item, or else its training ratings. Older models lack the counts, so `seen` is counted instead. */
async function countPopularity(session: Session, trained: TrainedModel<MfFacts>, seen?: Ratings) {
  const { arena } = session.host;
  const { items, recency, itemRatings } = getMfFacts(trained);
  if (recency !== undefined) return readSales(arena, trained).recent;
  if (itemRatings === undefined)
    return seen ? (await countRatings({ arena, world: session.world }, seen)).item : [];
  const at = (await loadItemCounts(session, trained, items)) / 4;
  return arena.i32.slice(at, at + items);
}

/** The mean row of a tensor whose rows are on all hosts, as popular.ts reads it. */
async function averageRows({ host: { arena }, world }: Session, tensor: Tensor): Promise<Tensor> {
  const [count = 1, width = 1] = tensor.shape;
  const sums = new Float64Array(width);
  for (const window of iterateWindows(tensor)) {
    const { buffer, byteOffset, length } = readLocalRows(arena, tensor, window).bytes;
    const cells = new Float32Array(buffer, byteOffset, length / 4);
    for (let at = 0; at < cells.length; at++) sums[at % width]! += cells[at]!;
  }
  if (world.size > 1)
    await collective(world, 'mean user', (comm) => allReduceSums(world, comm, sums));
  const mean = Float32Array.from(sums, (sum) => sum / count);
  return { name: `mean ${tensor.name}`, shape: [1, width], at: storeFloats(arena, mean) };
}

/**
 * The rows of a model that has just been trained are scattered over the hosts. Returns a model of all items and only this
 * host's test users, and these users with their numbers in it. All hosts must call this.
 */
export async function localizeModel(
  session: Session,
  trained: TrainedModel<MfFacts>,
  sample: TestUsers,
) {
  if (!isShardedModel(trained)) return { trained, sample };
  const { fetchTensorRows, replicateTensors } = await import('../../core/save/exchange.ts');
  const { tensors: all } = await replicateTensors(session, trained, (name) =>
    name.startsWith('item'),
  );
  const ofUsers = all.filter(({ name }) => name.startsWith('user') && name !== 'userIds');
  const rows = sample.users.map(({ user }) => user).filter((user) => user >= 0);
  const tensors = [
    ...all.filter(({ name }) => name.startsWith('item')),
    ...(await fetchTensorRows(session, ofUsers, rows)),
  ];
  for (const tensor of ofUsers)
    if (tensor.shape.length > 1) tensors.push(await averageRows(session, tensor));
  const { userRated: _, ...facts } = trained.facts;
  const users = sample.users.map((each) =>
    each.user < 0 ? each : { ...each, user: lowerBound(rows, each.user) },
  );
  return {
    trained: { ...trained, facts: { ...facts, users: rows.length }, tensors },
    sample: { ...sample, users },
  };
}

/** The metrics of the top `k` items for a sample of users. All hosts must call this. */
export async function scoreTestUsers(
  session: Session,
  model: TrainedModel<MfFacts>,
  {
    sample: all,
    k,
    seen,
  }: { readonly sample: TestUsers; readonly k: number; readonly seen?: Ratings | undefined },
): Promise<Metrics> {
  const { trained, sample } = await localizeModel(session, model, all);
  const counts = await countPopularity(session, trained, seen);
  return measureRanking(session, sample, {
    k,
    popular: await runCooperatively(listPopular(counts, Number.MIN_VALUE), session.signal),
    recommend: (request) => recommend(session, trained, request),
  });
}

/** Compares recommendations with liked items. */
export async function evaluateRanking(
  session: Session,
  trained: TrainedModel<MfFacts>,
  { data, seen, top: k }: RankingRequest<Ratings>,
): Promise<Metrics> {
  const limit = rankedUserLimit(getMfFacts(trained).items, isImplicitModel(trained));
  const sample = await sampleTestUsers(
    session,
    { data, seen },
    { minRating: minLikedRating(trained), limit },
  );
  return scoreTestUsers(session, trained, { sample, k, seen });
}
