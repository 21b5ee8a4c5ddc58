// Messages between the monitor and its host process, over the process channel ('advanced' serialization:
// structured clone).
//
//   monitor                       host
//            <------ ready             it listens
//   check    ------>                   a host that stands by compares its files with those of the launch
//            <------ checked           or `unfit`
//   job      ------>
//            <------ inventory         the first rank 0 of a launch has listed the files
//            <------ event …           JobEvents, in order
//            <------ alive             heartbeat, every limits.aliveMs
//            <------ folder            a temporary folder that the host is about to create
//   stop     ------>                   aborts the job; the host ends within limits.hostExitMs
//            <------ ending            or, if `after` is set, the job finishes its pass
//   keep     ------>                   asks for a checkpoint after the pass
//            <------ loaded            a job with checkpoints has read its data
//            <------ checkpointed      rank 0 has written or found a checkpoint
//   pause    ------>                   asks for a checkpoint after the pass, and to wait there for `stop`
//            <------ paused            a stop now loses no finished pass
//            <------ notice            the host has received SIGTERM, and goes on working
//   taken    ------>                   a chunk of output has been written to standard output
//            <------ result            rank 0 is about to save the model
//            <------ sync              rank 0 waits until the launcher has heard its earlier messages
//   commit   ------>                   the answer to `sync`
//            <------ done | fault      exactly one, the last message; then the host exits
//            <------ unfit             in place of `fault`, if the host has failed its check
//
// If the channel closes, the host has lost its monitor and exits.
import type { Fault } from '../../base/errors.ts';
import type { EarlyEnd } from '../../base/signals.ts';
import type { Inventory } from '../../data/data-files.ts';
import type { DistributedJob, Job, JobDone, JobEvent, TrainDone } from '../job.ts';

export type ToHost =
  | { readonly kind: 'job'; readonly job: Job }
  | { readonly kind: 'check'; readonly job: DistributedJob }
  | { readonly kind: 'commit' }
  | { readonly kind: 'keep' }
  | { readonly kind: 'pause' }
  | { readonly kind: 'taken' }
  /** `reason`: the cause of the stop (see earlyEndCodes). If set, a training may finish its pass and keep its model. */
  | { readonly kind: 'stop'; readonly after?: EarlyEnd | undefined };

export type FromHost =
  | { readonly kind: 'ready' }
  | { readonly kind: 'alive' }
  | { readonly kind: 'folder'; readonly path: string }
  /** The training ends after its pass, and gives its result. */
  | { readonly kind: 'ending' }
  | { readonly kind: 'loaded' }
  | { readonly kind: 'paused' }
  | { readonly kind: 'checked' }
  | { readonly kind: 'sync' }
  | { readonly kind: 'inventory'; readonly inventory: Inventory }
  | { readonly kind: 'checkpointed'; readonly written: string }
  | { readonly kind: 'result'; readonly result: Partial<TrainDone> }
  | { readonly kind: 'unfit'; readonly fault: Fault }
  | { readonly kind: 'notice' }
  | { readonly kind: 'event'; readonly event: JobEvent }
  | { readonly kind: 'done'; readonly done: JobDone }
  | { readonly kind: 'fault'; readonly fault: Fault };

/** A preloaded module, such as a monitoring agent, may use the channel too. */
export const isFromHost = (message: unknown): message is FromHost =>
  typeof (message as Partial<FromHost> | null)?.kind === 'string';
