// Trains a model on shuffled rows if it declares `shuffles`. Partitions and hosts hold contiguous ranges of rows, so on
// a sorted file each sees a single class. That is harmless for sums over all rows, but not for a solver that takes
// steps or statistics from one range alone.
import { singleHostWorld } from '../../../base/world.ts';
import type { Dataset, Samples } from '../../../engine/dataset/dataset.ts';
import { countCopiedBytes, withShuffledRows } from '../../../data/shuffle/samples.ts';
import type { Model } from '../model.ts';
import type { ModelOptions } from '../options/options.ts';
import { countLocalRows } from '../parallel/rows.ts';

/** Bytes of a row's label, weight, length and start in the shuffled copy. */
const copiedRowBytes = 28;

/** Bytes that a shuffle allocates on this host. Spilled rows are copied within their file. */
export const estimateShuffleBytes = (data: Samples): number =>
  countLocalRows(data) * (copiedRowBytes + (data.spill ? 0 : countCopiedBytes(data) / data.rows));

/** Adds the shuffle to a model's training, and its copy of the rows to the model's estimates of memory and disk. */
export function addShuffling<Data extends Dataset>(model: Model<Data>): Model<Data> {
  const { shuffles, needs, writes } = model;
  if (shuffles === undefined) return model;
  const estimateCopy = (data: Dataset, options: ModelOptions, hosts: number) =>
    data.kind === 'samples' && shuffles(options, { hosts }) ? countCopiedBytes(data) : 0;
  return {
    ...model,
    needs(sizes, options) {
      const { data, hosts = 1 } = sizes;
      const copy = data.spill === undefined ? estimateCopy(data, options, hosts) : 0;
      return copy + (needs?.(sizes, options) ?? 0);
    },
    writes: (data, options, hosts = 1) =>
      estimateCopy(data, options, hosts) + (writes?.(data, options) ?? 0),
    async train(session, request) {
      const { host, world } = session;
      const { options, partitions, policy, seed } = request;
      const data: Dataset = request.data;
      const execution = { hosts: world.size, partitions, policy };
      if (
        data.kind !== 'samples' ||
        !shuffles(options, execution) ||
        (await model.skipsShuffle?.(session, request))
      ) {
        return model.train(session, request);
      }
      const holders = model.whole === true ? singleHostWorld(host.threads) : world;
      return withShuffledRows({ arena: host.arena, world: holders, data, seed }, (rows: Samples) =>
        model.train(session, { ...request, data: rows as Data }),
      );
    },
  };
}
