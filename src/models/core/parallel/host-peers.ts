// Connects pure steps, those of the splitter and of metrics, to the other hosts.
import { deserialize, serialize } from 'node:v8';
import { collective, passAlong, type Communicator } from '../../../base/collective.ts';
import { createWaiter } from '../../../base/run-cooperatively.ts';
import { runToCompletion, type Steps } from '../../../base/steps.ts';
import type { World } from '../../../base/world.ts';
import type { OrderedPeers } from '../../splits/peers.ts';

/** Steps that use `peers` must be run by `run`, which waits for the other hosts in between. */
export function createHostPeers(world: World, comm: Communicator) {
  const { wait, run } = createWaiter();
  function* receive<T>(messages: Promise<readonly Uint8Array[]>): Steps<readonly T[]> {
    return yield* wait(messages.then((all) => all.map((bytes) => deserialize(bytes) as T)));
  }
  const peers: OrderedPeers = {
    hosts: world.size,
    rank: world.rank,
    gather: (value) => receive(comm.gather(serialize(value))),
    allToAll: (values) => receive(comm.allToAll(values.map((value) => serialize(value)))),
    *passAlong<T>(initial: T, update: (state: T) => Steps) {
      const passing = passAlong(world, (received) => {
        // The state is changed in place, and hosts of one process may share a message.
        const state = received ? (deserialize(new Uint8Array(received)) as T) : initial;
        runToCompletion(update(state));
        return serialize(state);
      });
      yield* wait(passing);
    },
  };
  return { peers, run };
}

/** All hosts must call this. */
export const runOnHosts = <T>(world: World, steps: (peers: OrderedPeers) => Steps<T>): Promise<T> =>
  collective(world, 'split', (comm) => {
    const { peers, run } = createHostPeers(world, comm);
    return run(steps(peers));
  });
