// Divides loaded data into folds on any number of hosts. The splitter decides which rows go where, and the parts are data
// sets like those of the loader: every host has the rows of its partitions.
import { type Steps } from '../../../base/steps.ts';
import type { Dataset } from '../../../engine/dataset/dataset.ts';
import type { RowAttributes, Split } from '../../splits/attributes.ts';
import type { LooseModel, Session, TrainRequest } from '../model.ts';
import { countSharePartitions } from '../parallel/partition-count.ts';
import { takeSubsetOnThreads } from './subset.ts';
import { createWaiter } from '../../../base/run-cooperatively.ts';
import { createRowOrderer } from '#node/models/core/holdout/order-rows';

export type CreateSplits = (attributes: RowAttributes) => Steps<readonly Split[]>;

/** All hosts must call its functions. Indices count the units of this host. */
export type Division<Data> = {
  split(create: CreateSplits): Promise<readonly Split[]>;
  take(indices: ArrayLike<number>): Promise<Data>;
};

export type DividedTraining<Data> = {
  readonly model: Pick<LooseModel, 'whole' | 'countPartitions' | 'prefersPartitionPerWorker'>;
  readonly request: Pick<TrainRequest<Data>, 'data' | 'options' | 'partitions' | 'policy'>;
};

/** `describe`: what the data is split by. All hosts must call this. */
export async function openDivision<Data extends Dataset>(
  session: Session,
  { model, request }: DividedTraining<Data>,
  describe: (data: Data) => { readonly facts: RowAttributes },
): Promise<Division<Data>> {
  const { world } = session;
  const { data, options, partitions: given, policy } = request;
  if (world.size === 1 || model.whole === true) {
    const { facts } = describe(data);
    const order = createRowOrderer(session, data, facts.rows);
    return {
      split(create) {
        const { wait, run } = createWaiter();
        return run(create({ ...facts, order: order && ((rows) => wait(order(rows))) }));
      },
      take: (indices) => takeSubsetOnThreads(session, data, indices),
    };
  }
  const { divideShards } = await import('#node-lazy/models/core/holdout/sharded-division');
  const execution = { partitions: given, ...policy };
  const partitions = countSharePartitions({ model, options, world }, execution);
  return divideShards(session, data, { partitions, readAttributes: () => describe(data).facts });
}
