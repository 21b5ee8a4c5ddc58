// The two state machines of a server node, client and shard, behind an interface that tests can replace.
import { Client, type ClientConfig } from '../parameter-server/client.ts';
import { Shard, type ShardConfig } from '../parameter-server/shard.ts';

/** The parts of the machines that a server node uses: tests replace them with broken ones. */
export type ClientLike = Pick<Client, 'step' | 'addTable' | 'oldest' | 'toString'>;
export type ShardLike = Pick<
  Shard,
  'step' | 'addTable' | 'pushes' | 'finished' | 'slowest' | 'clocks' | 'toString'
>;
export type StateMachines = {
  readonly client: (config: ClientConfig) => ClientLike;
  readonly shard: (config: ShardConfig) => ShardLike;
};

export const defaultMachines: StateMachines = {
  client: (config) => new Client(config),
  shard: (config) => new Shard(config),
};
