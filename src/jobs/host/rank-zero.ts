// Runs a training of several hosts on rank 0, alone or with some of them. The others wait for its result, and pass on requests to end early.
import type { EarlyEnd } from '../../base/signals.ts';
import { broadcast } from '../../base/collective.ts';
import type { World } from '../../base/world.ts';
import type { JobHost } from '../../engine/supervisor/host.ts';
import type { JobHooks, TrainDone } from '../job.ts';

/** Broadcasts the request of rank `from` to end early. Resolves to undefined if a host is lost or the job ends. */
const broadcastEndRequest = (world: World, from: number, bytes: Uint8Array) =>
  world.allGather(`end of ${from}`, bytes, { from }).catch(() => undefined);

/** Makes a request to end early reach rank 0's runs, whichever host gets it. */
function forwardEndRequests(host: JobHost, world: World, hooks: JobHooks): void {
  hooks.onCanEndEarly?.((by) => {
    // Rank 0 is still reading data here. Its host stores the request until a run has a model to end with.
    if (world.rank === 0) host.endEarly?.(by);
    else void broadcastEndRequest(world, world.rank, new TextEncoder().encode(by));
    return undefined;
  });
  for (let from = 1; world.rank === 0 && from < world.size; from++) {
    void broadcastEndRequest(world, from, new Uint8Array(0)).then((all) => {
      if (all !== undefined) host.endEarly?.(new TextDecoder().decode(all[from]) as EarlyEnd);
    });
  }
}

type Hosts = {
  readonly world: World;
  readonly hooks: JobHooks;
  /** What the other ranks do while they wait. */
  readonly help?: (() => Promise<void>) | undefined;
  /** Set on the hosts that train together with rank 0, and there. */
  readonly members?: World | undefined;
};

/** Calls `train` on rank 0, and returns its result on all hosts. */
export async function runOnRankZero(
  host: JobHost,
  { world, hooks, help, members }: Hosts,
  train: () => Promise<TrainDone>,
): Promise<TrainDone> {
  forwardEndRequests(host, world, hooks);
  const work = <T>(body: () => Promise<T>) =>
    members ? host.workAmong!(members, body) : host.workAlone!(body);
  const own = members ? train : help;
  const [done] = await Promise.all([
    broadcast(world, () => work(train)),
    own && world.rank > 0 ? work<unknown>(own) : undefined,
  ]);
  // A host that has trained stopped its meters when the training ended.
  const profiles = world.rank === 0 || members ? undefined : await host.meters?.end();
  for (const profile of profiles ?? []) hooks.onEvent(profile);
  return { ...done, hosts: world.size };
}
