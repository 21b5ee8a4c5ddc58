// Messages between the monitor and its host process, over the process channel ('advanced' serialization:
// structured clone).
//
//   monitor                       host
//            <------ ready             it listens
//   job      ------>
//            <------ event …           JobEvents, in order
//            <------ alive             heartbeat, every limits.aliveMs
//            <------ folder            a temporary folder that the host is about to create
//   stop     ------>                   aborts the job; the host ends within limits.hostExitMs
//            <------ ending            or, if `after` is set, the job finishes its pass
//   keep     ------>                   asks for a checkpoint after the pass
//            <------ loaded            a job with checkpoints has read its data
//   pause    ------>                   asks for a checkpoint after the pass, and to wait there for `stop`
//            <------ paused            a stop now loses no finished pass
//            <------ notice            the host has received SIGTERM, and goes on working
//   taken    ------>                   a chunk of output has been written to standard output
//            <------ done | fault      exactly one, the last message; then the host exits
//
// If the channel closes, the host has lost its monitor and exits.
import type { Fault } from '../../base/errors.ts';
import type { EarlyEnd } from '../../base/signals.ts';
import type { Job, JobDone, JobEvent } from '../job.ts';

export type ToHost =
  | { readonly kind: 'job'; readonly job: Job }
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
  /** `hasCheckpoint` is false if the training had not begun. */
  | { readonly kind: 'paused'; readonly hasCheckpoint: boolean }
  | { readonly kind: 'notice' }
  | { readonly kind: 'event'; readonly event: JobEvent }
  | { readonly kind: 'done'; readonly done: JobDone }
  | { readonly kind: 'fault'; readonly fault: Fault };
