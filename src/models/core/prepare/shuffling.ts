// Trains a model on shuffled rows if it declares `shuffles`. Partitions and hosts hold contiguous ranges of rows, so on
// a sorted file each sees a single class. That is harmless for sums over all rows, but not for a solver that takes
// steps or statistics from one range alone.
import { singleHostWorld } from '../../../base/world.ts';
import type { Dataset, Samples } from '../../../engine/dataset/dataset.ts';
import {
  copiesEntries,
  countCopiedBytes,
  withShuffledRows,
} from '../../../data/shuffle/samples.ts';
import type { Model } from '../model.ts';
import type { ModelOptions } from '../options/options.ts';
import { countLocalRows } from '../parallel/rows.ts';
import { runCooperatively } from '../../../base/run-cooperatively.ts';
import { shuffledRatingBytes, shuffleRatings } from './shuffle-ratings.ts';

/** Bytes of a row's label, weight, length and start in the shuffled copy. */
const copiedRowBytes = 28;

/** The most bytes that a shuffle allocates on this host. Spilled rows are copied within their file. */
export const estimateShuffleBytes = (data: Samples): number =>
  countLocalRows(data) * (copiedRowBytes + (data.spill ? 0 : countCopiedBytes(data) / data.rows));

/**
 * Adds the shuffle to a model's training, and its copies to the model's estimates of memory and disk. `keepsBlocks`: the
 * model's results depend on where blocks end.
 */
export function addShuffling<Data extends Dataset>(
  model: Model<Data>,
  { keepsBlocks = false } = {},
): Model<Data> {
  const { shuffles, needs, writes } = model;
  if (shuffles === undefined) return model;
  const estimateCopies = (data: Dataset, options: ModelOptions, hosts = 1) => {
    if (data.kind === 'corpus' || !shuffles(options, { hosts })) return { memory: 0, disk: 0 };
    if (data.kind === 'ratings') return { memory: shuffledRatingBytes * data.count, disk: 0 };
    const entries = copiesEntries({ data, keepsBlocks }) ? countCopiedBytes(data) : 0;
    const rowBytes = (data.labels === 'number' ? 12 : 4) + (data.storage === 'csr' ? 4 : 0);
    return { memory: rowBytes * countLocalRows(data) + (data.spill ? 0 : entries), disk: entries };
  };
  return {
    ...model,
    needs: (sizes, options) =>
      estimateCopies(sizes.data, options, sizes.hosts).memory + (needs?.(sizes, options) ?? 0),
    writes: (data, options, hosts) =>
      estimateCopies(data, options, hosts).disk + (writes?.(data, options) ?? 0),
    async train(session, request) {
      const { host, world } = session;
      const { options, partitions, policy, randomState } = request;
      const data: Dataset = request.data;
      const execution = { hosts: world.size, partitions, policy };
      if (
        data.kind === 'corpus' ||
        !shuffles(options, execution) ||
        (await model.skipsShuffle?.(session, request))
      ) {
        return model.train(session, request);
      }
      if (data.kind === 'ratings') {
        const rows = await runCooperatively(
          shuffleRatings(host.arena, data, randomState),
          session.signal,
        );
        return model.train(session, { ...request, data: rows as Data });
      }
      const holders = model.whole === true ? singleHostWorld(host.threads) : world;
      const shuffle = { arena: host.arena, world: holders, data, randomState, keepsBlocks };
      return withShuffledRows(shuffle, (rows: Samples) =>
        model.train(session, { ...request, data: rows as Data }),
      );
    },
  };
}
