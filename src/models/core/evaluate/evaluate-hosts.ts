// Evaluates labelled rows that are sharded over several hosts. Each host scores its own rows, and the statistics are
// reduced.
import type { Peers } from '../../splits/peers.ts';
import { reduceSums } from '../../metrics/reduce-sums.ts';
import { createHostPeers } from '../parallel/host-peers.ts';
import { collective } from '../../../base/collective.ts';
import { upTo } from '../../../base/lists.ts';
import type { Steps } from '../../../base/steps.ts';
import { defaultPartitionCount, singleHostWorld, type World } from '../../../base/world.ts';
import {
  countRecords,
  type Corpus,
  type Dataset,
  type Samples,
} from '../../../engine/dataset/dataset.ts';
import { iterateParts } from '../../../engine/dataset/rows/parts.ts';
import { reduceWeights, type RowWeights } from '../../metrics/weights.ts';
import { countOverlap, type HashedRows } from '../holdout/duplicate-rows.ts';
import {
  getResamplingWeights,
  resampleSamples,
  resampleShards,
  takeUnweighted,
} from '../../resample.ts';
import { takeShardedSubset } from '../holdout/sharded-subset.ts';
import { createEvaluator } from './evaluator.ts';
import { localSamples } from '../parallel/rows.ts';
import type { Session } from '../model.ts';
import type { Predictions } from '../predict/predictions.ts';
import type { TrueLabels } from '../prepare/read-labels.ts';

type Scoring = {
  /** The labels and weights of this host's rows. */
  readonly truth: TrueLabels;
  readonly weights: RowWeights;
  readonly groups: Int32Array | undefined;
  predict(session: Session, part: Samples | Corpus): Promise<Predictions>;
};

/** The number of rows that each host evaluates. If every host has all rows, only those of rank 0 count. */
function* countShares(
  { gather }: Peers,
  localRows: number,
  rows: number,
): Steps<readonly number[]> {
  const counts = yield* gather(localRows);
  return counts.map((count, rank) => (rank > 0 && counts[0] === rows ? 0 : count));
}

/** Predictions of the same form, for no rows. Functions, which no metric reads, are dropped. */
export function dropRows(value: unknown): unknown {
  if (ArrayBuffer.isView(value)) return (value as Float64Array).slice(0, 0);
  if (Array.isArray(value)) return value.map(dropRows);
  if (typeof value === 'function') return undefined;
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(Object.entries(value).map(([name, field]) => [name, dropRows(field)]));
}

/** A host without rows takes part in the same reductions, so it gets the form of another's result. Others get nothing. */
function* sendForm<Result>(
  peers: Peers,
  result: Result,
  { shares, rank }: { readonly shares: readonly number[]; readonly rank: number },
): Steps<Result | undefined> {
  const sender = shares.findIndex((count) => count > 0);
  const forms = shares.map((count) =>
    count === 0 && rank === sender ? (dropRows(result) as Result) : undefined,
  );
  return (yield* peers.allToAll(forms))[sender];
}

/** Returns the evaluation of all rows, on every host. All hosts must call this. */
export async function evaluateShards(
  session: Session,
  data: Samples | Corpus,
  { predict, ...labelled }: Scoring,
) {
  const { world, host } = session;
  // All hosts predict documents in one step, in which they exchange values.
  const documents = data.kind === 'corpus' ? await predict(session, data) : undefined;
  return collective(world, 'evaluation', async (comm) => {
    const { peers, run } = createHostPeers(world, comm);
    const rows = countRecords(data);
    const shares = await run(countShares(peers, labelled.truth.length, rows));
    const share = shares[world.rank]!;
    const [truth, weights] = [
      labelled.truth.subarray(0, share),
      labelled.weights?.subarray(0, share),
    ];
    const { total } = await run(reduceWeights(peers, weights, rows));
    const { unknownClasses } = data;
    const groups = labelled.groups?.subarray(0, share);
    const evaluator = createEvaluator(truth, {
      weights,
      groups,
      unknownClasses,
      whole: { rows, total },
    });
    let last = documents;
    if (share > 0 && data.kind === 'samples') {
      // Hosts have different numbers of parts, so each predicts without the others.
      const local = { ...session, world: singleHostWorld(host.threads) };
      for (const [first, part] of iterateParts(host, localSamples(data))) {
        last = await predict(local, part);
        evaluator.add(last, first);
      }
    } else if (share > 0 && last !== undefined) {
      evaluator.add(
        last.kind === 'classes' ? { ...last, best: last.best.subarray(0, share) } : last,
        0,
      );
    }
    const form = await run(sendForm(peers, last, { shares, rank: world.rank }));
    if (form !== undefined) evaluator.add(form, 0);
    return run(evaluator.end(peers));
  });
}

/** Calls `predict` with this host's rows alone. A host without rows gets an empty result. All hosts must call this. */
export function predictShard<Result>(
  session: Session,
  data: Samples,
  predict: (session: Session, rows: Samples) => Promise<Result>,
): Promise<Result | undefined> {
  const { world, host } = session;
  return collective(world, 'predictions', async (comm) => {
    const { peers, run } = createHostPeers(world, comm);
    const rows = localSamples(data);
    const shares = await run(countShares(peers, rows.rows, data.rows));
    const local = { ...session, world: singleHostWorld(host.threads) };
    const result = shares[world.rank]! > 0 ? await predict(local, rows) : undefined;
    return (await run(sendForm(peers, result, { shares, rank: world.rank }))) ?? result;
  });
}

/** `resampleSamples` for the rows of all hosts, which must all call this. */
export async function resampleOverHosts(
  session: Session,
  data: Samples,
  maxRows: number,
): Promise<Dataset> {
  const {
    host: { arena },
    world,
  } = session;
  const weights = getResamplingWeights(arena, data);
  if (weights === undefined) return data;
  const counts = await collective(world, 'weights', (comm) => comm.allGather(weights.length));
  if (counts.every((count) => count === data.rows)) return resampleSamples(arena, data, maxRows);
  const { rows, first, count } = await resampleShards(world, weights, () => maxRows);
  const drawn = { ...takeUnweighted(arena, data, rows), first, rows: count };
  const indices = rows.map((_, i) => i);
  return takeShardedSubset(session, drawn, { indices, partitions: defaultPartitionCount(world) });
}

/** Runs steps that reduce over all hosts, which must all call this. */
export const reduceOverHosts = <T>(world: World, steps: (peers: Peers) => Steps<T>) =>
  collective(world, 'reduction', (comm) => {
    const { peers, run } = createHostPeers(world, comm);
    return run(steps(peers));
  });

/** `countOverlap` of sharded rows, as a hash join. All hosts must call this. */
export function countShardedOverlap(world: World, test: HashedRows, train: HashedRows) {
  return collective(world, 'overlap', (comm) => {
    const { peers, run } = createHostPeers(world, comm);
    /** Equal rows meet on one host, in their original order. */
    function* partition({ keys, labels, rows }: HashedRows): Steps<HashedRows> {
      const share = (yield* countShares(peers, keys.length, rows))[world.rank]!;
      const buckets = upTo(world.size).map(() => ({
        keys: [] as number[],
        labels: [] as number[],
      }));
      for (let row = 0; row < share; row++) {
        const bucket = buckets[keys[row]! % world.size]!;
        bucket.keys.push(keys[row]!);
        bucket.labels.push(labels[row]!);
      }
      const received = yield* peers.allToAll(buckets);
      const join = (name: 'keys' | 'labels') =>
        new Float64Array(received.flatMap((bucket) => bucket[name]));
      return { keys: join('keys'), labels: join('labels'), rows };
    }
    function* count() {
      const { same, other, duplicated } = yield* countOverlap(
        yield* partition(test),
        yield* partition(train),
      );
      return (yield* reduceSums(peers, [
        { same: [same], other: [other], duplicated: [duplicated] },
      ]))[0]!;
    }
    return run(count());
  });
}
