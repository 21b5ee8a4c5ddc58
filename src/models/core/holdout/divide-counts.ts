// Prepares an aggregated table for splits. Such a table has one row for each combination of features and label, weighted by
// its number of cases. A split of its rows holds out exactly the label that the training rows lack, so every model that has
// learned something seems worse than a constant. The cases are therefore dealt at random into slices (binomial thinning):
//
//   city A, yes, 40  ─▶  (city A, yes, 3) in slice 0, (city A, yes, 1) in slice 1, …
//
// The slices are groups, which all splits follow. They are independent samples, as the parts of a table of single cases are.
// Weights that cannot be divided keep their rows, and the rows with equal features form a group.
import { collective } from '../../../base/collective.ts';
import { limits } from '../../../base/limits.ts';
import { findIndices, sumBy } from '../../../base/lists.ts';
import { createPrng, drawNormal, type Prng } from '../../../base/prng.ts';
import { runCooperatively } from '../../../base/run-cooperatively.ts';
import { cellCost, forEachInSteps } from '../../../base/steps.ts';
import { singleHostWorld } from '../../../base/world.ts';
import { countCells, type Dataset, type Samples } from '../../../engine/dataset/dataset.ts';
import { allocateRowValues } from '../../../engine/dataset/rows/row-values.ts';
import type { Model, Session } from '../model.ts';
import { concatHosts } from '../parallel/host-scan.ts';
import { countWeights } from '../prepare/sample-weights.ts';
import { openDivision, type DividedTraining } from './division.ts';
import { createInnerSplits, findAggregateGroups } from './inner-splits.ts';
import { createSplitUnits, takeSamples, takeSamplesInSteps } from './subset.ts';

/** Enough for a tenth, and for eight folds within five. */
const sliceCount = 20;
/** Up to this many cases are dealt one by one. More follow the normal approximation. */
const dealtMax = 20 * sliceCount;

/** The group of each new row on this host. `slices`: the numbers of their rows in the data set, and their weights, if counts are divided. */
export type CountPlan = {
  readonly groups: Int32Array;
  readonly slices?: { readonly rows: Int32Array; readonly weights: Float64Array };
};

/** Writes a multinomial draw with equal probabilities to `shares`. */
export function dealCases(prng: Prng, count: number, shares: Float64Array): void {
  shares.fill(0);
  if (count <= dealtMax) {
    for (let i = 0; i < count; i++) shares[prng.below(shares.length)]! += 1;
    return;
  }
  for (let slice = 0, rest = count; slice < shares.length; rest -= shares[slice++]!) {
    const share = 1 / (shares.length - slice);
    const drawn = rest * share + Math.sqrt(rest * share * (1 - share)) * drawNormal(prng);
    shares[slice] = Math.min(rest, Math.max(0, Math.round(drawn)));
  }
}

/** `unit`: the cases that a stored weight of 1 stands for. */
function* dealRows(
  counts: Float64Array,
  { first, unit, randomState }: Readonly<Record<'first' | 'unit' | 'randomState', number>>,
) {
  const [rows, weights, groups]: [number[], number[], number[]] = [[], [], []];
  const shares = new Float64Array(sliceCount);
  yield* forEachInSteps(counts.length, cellCost * dealtMax, (row) => {
    dealCases(createPrng(randomState, first + row), Math.round(counts[row]!), shares);
    shares.forEach((cases, slice) => {
      if (cases === 0) return;
      rows.push(first + row);
      weights.push(cases / unit);
      groups.push(slice);
    });
  });
  const slices = { rows: Int32Array.from(rows), weights: Float64Array.from(weights) };
  return { groups: Int32Array.from(groups), slices };
}

/** The data for a training that has begun without slices. */
export const keepCounts = <Data extends Dataset>(data: Data): Data =>
  data.kind === 'samples' && data.weights
    ? { ...data, weights: { ...data.weights, areUndivided: true } }
    : data;

/** Undefined unless the data is an aggregated table without groups and times. All hosts must call this. */
export async function planCounts(
  session: Session,
  { data, randomState }: { readonly data: Dataset; readonly randomState: number },
): Promise<CountPlan | undefined> {
  if (data.kind !== 'samples' || data.labels === 'none' || data.groups || data.times)
    return undefined;
  const { weights } = data;
  if (weights === undefined || weights.areUndivided) return undefined;
  const groups = await findAggregateGroups(session, data);
  if (groups === undefined) return undefined;
  // Very large counts have been scaled down.
  const unit = weights.areWhole ? 1 : (weights.unit ?? 1);
  const counts = countWeights(session.host.arena, data)!.map((weight) => weight * unit);
  const canDivide =
    data.spill === undefined &&
    counts.every((count) => Math.abs(count - Math.round(count)) <= 1e-6 * count);
  const hosts = await collective(session.world, 'counts', (comm) => comm.allGather(canDivide));
  const growth = Math.min(sliceCount, (weights.sum * unit) / data.rows);
  const fits =
    growth * data.rows <= limits.dividedRowsMax &&
    growth * countCells(data) <= limits.dividedCellsMax;
  if (!fits || !hosts.every(Boolean)) return { groups };
  const dealing = dealRows(counts, { first: data.first, unit, randomState });
  return runCooperatively(dealing, session.signal);
}

/** The training's data as the plan has it, which may come from another reading of the same rows. All hosts must call this. */
export async function applyCountPlan(
  session: Session,
  { model, request }: DividedTraining<Samples>,
  plan: CountPlan | undefined,
): Promise<Samples> {
  const [{ arena, threads }, { data }] = [session.host, request];
  if (plan === undefined) return data;
  const world = model.whole ? singleHostWorld(threads) : session.world;
  const read = async <List extends Int32Array | Float64Array>(own: List) =>
    model.whole ? concatHosts(session.world, own) : own;
  const [groups, { slices }] = [await read(plan.groups), plan];
  if (slices === undefined) return { ...data, groups };
  const rows = (await read(slices.rows)).map((row) => row - data.first);
  const taken = await runCooperatively(takeSamplesInSteps(arena, data, rows), undefined);
  const sizes = await collective(world, 'slices', (comm) => comm.allGather(groups.length));
  const own: Samples = {
    ...taken,
    rows: sumBy(sizes),
    first: sumBy(sizes.slice(0, world.rank)),
    groups,
    weights: { ...data.weights!, at: allocateRowValues(arena, await read(slices.weights)) },
  };
  // Taking all rows gives each host those of its partitions, and sums their weights.
  const training = { model, request: { ...request, data: own } };
  const { take } = await openDivision(session, training, (all) => createSplitUnits(arena, all));
  return take(groups.map((_, row) => row));
}

/** For a host that has all rows. */
const isolateSession = (session: Session): Session => ({
  ...session,
  world: singleHostWorld(session.host.threads),
});

/** The request with data that can be split: its own, unless that is an aggregated table. All hosts must call this. */
export async function divideCounts<Request extends DividedTraining<Dataset>['request']>(
  given: Session,
  model: DividedTraining<Samples>['model'] & Pick<Model<Samples>, 'purpose'>,
  request: Request & { readonly randomState: number },
): Promise<Request> {
  const session = model.whole ? isolateSession(given) : given;
  const plan = model.purpose === 'column' ? await planCounts(session, request) : undefined;
  if (plan === undefined) return request;
  const samples = { ...request, data: request.data as Samples };
  return { ...request, data: await applyCountPlan(session, { model, request: samples }, plan) };
}

export const withDividedCounts = (model: Model<Samples>): Model<Samples> => ({
  ...model,
  train: async (session, request) =>
    model.train(session, await divideCounts(session, model, request)),
});

/**
 * Holds out a share of an aggregated table that this host has as a whole; undefined for another table. Each side has a row at
 * most once, as a model needs it that counts rows.
 */
export async function holdOutCounts(
  session: Session,
  data: Samples,
  options: Readonly<Record<'share' | 'randomState', number>>,
) {
  const { arena } = session.host;
  const plan = await planCounts(isolateSession(session), { ...options, data });
  if (plan === undefined) return undefined;
  const { groups, slices } = plan;
  if (slices === undefined) {
    const { train, holdout } = createInnerSplits(arena, { ...data, groups }, options)[0]!;
    return { train: takeSamples(arena, data, train), holdout: takeSamples(arena, data, holdout) };
  }
  const takeSide = (isHeld: boolean) => {
    const sums = new Float64Array(data.rows);
    slices.rows.forEach((row, i) => {
      if (groups[i]! < options.share * sliceCount === isHeld) sums[row]! += slices.weights[i]!;
    });
    const weights = { ...data.weights!, at: allocateRowValues(arena, sums) };
    return takeSamples(
      arena,
      { ...data, weights },
      findIndices(sums, (sum) => sum > 0),
    );
  };
  return { train: takeSide(false), holdout: takeSide(true) };
}
