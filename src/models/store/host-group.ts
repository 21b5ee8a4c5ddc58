// The argument of all functions that save a model on several hosts. `withHostGroup` (weights.ts) creates it.
import type { Communicator } from '../../base/collective.ts';
import type { Arena } from '../../engine/memory/arena.ts';
import type { JobHost } from '../../engine/supervisor/host.ts';

/** The hosts that save a model, seen from one of them. */
export type HostGroup = {
  readonly arena: Arena;
  readonly rank: number;
  readonly comm: Communicator;
  /** This host, if it has no run until the model is saved. A worker can then hash the weights. */
  readonly idleHost?: Pick<JobHost, 'getTaskPool'> | undefined;
};
