// How a model's training is divided among partitions and hosts.
import type { LinkedHosts } from '../../../base/link.ts';
import type { Message } from '../../../base/message.ts';
import type { DataSize } from '../../../base/world.ts';
import type { Policy } from '../../../engine/supervisor/host.ts';
import type { ModelOptions } from '../options/options.ts';
import type { Session, TrainedModel, TrainRequest } from './training.ts';
import type { AnyFacts } from './facts.ts';

/** How a training is divided. `partitions`: the number that the user gave. Memory estimates know only `hosts`. */
export type Execution = {
  readonly hosts: number;
  readonly partitions?: number | undefined;
  readonly policy?: Policy;
};

export type Distribution<Data, Facts extends AnyFacts> = {
  /** Every host holds all of the data, not only its own partitions. */
  readonly whole?: boolean;
  /** True if the training state is split across the hosts, so that each holds only a share. */
  spreads?(data: Data, options: ModelOptions): boolean;
  /** Default number of partitions: see parallel/partition-count.ts. Undefined: one for each worker, and at least 16. */
  countPartitions?(size: DataSize, options: ModelOptions): number | undefined;
  /**
   * Overrides `countPartitions` on several hosts, unless undefined. With 1, rank 0 trains alone if it has the memory
   * (src/jobs/read/partition-count.ts).
   */
  choosePartitions?(data: Data, options: ModelOptions, hosts: LinkedHosts): number | undefined;
  /** The option, if any, that needs all rows on one host. Rank 0 then trains alone, whatever the size of the data. */
  findSingleHostOption?(options: ModelOptions): Message | undefined;
  /** True if hosts should load one partition per worker, unless the run is bulk-synchronous or checkpointed. */
  readonly prefersPartitionPerWorker?: boolean;
  /**
   * Set if the model works with any `World.shares`, so that partitions can move away from a slow host. `rounded`: that
   * changes its last digits, so the user must ask for it. `portable`: like `exact`, and the run can also finish on fewer hosts.
   */
  readonly rebalancing?: 'exact' | 'portable' | 'rounded';
  /** Caps the default staleness on several hosts, for a model whose clocks are long. */
  readonly defaultStalenessMax?: number;
  /** True if the solver needs shuffled rows, because it depends on their order (shuffling.ts). Options may be absent. */
  shuffles?(options: ModelOptions, execution: Execution): boolean;
  /** True if these rows need no shuffle after all. All hosts must call it, and get the same answer. */
  skipsShuffle?(session: Session, request: TrainRequest<Data>): Promise<boolean>;
  /** True if `train` cannot score test data on this many hosts. It warns of that itself. */
  skipsTest?(data: Data, options: ModelOptions, hosts: number): boolean;
  /** For tensors that are sharded or have `pick`: returns a model with the rows that `predict` needs for this host's data. All hosts must call it. */
  fetchShards?(
    session: Session,
    trained: TrainedModel<Facts>,
    data: Data,
  ): Promise<TrainedModel<Facts>>;
};
