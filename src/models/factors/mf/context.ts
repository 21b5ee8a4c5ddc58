// The state of a worker of mf, and the contexts that phases and schedules get. `startWorker` (prepare.ts) creates the state.
import type { RatingReader } from '../../../engine/dataset/rows/rating-reader.ts';
import type { BufferPool } from '../../../engine/dataset/rows/buffer-pool.ts';
import type { TypedPushContext } from '../../core/solver/typed-program.ts';
import type { ArrayStore } from './array-store.ts';
import type { MfOptions, MfShape } from './layout.ts';
import type { MfBuffers, SgdBuffers } from './buffers.ts';
import type { Scheduler } from '../../core/parallel/phases.ts';

export type MfState = {
  readonly shape: MfShape;
  readonly host: number;
  /** Addresses of this worker's counts, and of its scratch memory for sorting a chunk. */
  readonly counts: number;
  readonly work: number;
  readonly readers: Readonly<Record<'train' | 'test', RatingReader>>;
  readonly store: ArrayStore;
  /** Temporary memory of this thread. */
  readonly scratchPool: BufferPool;
};

export type MfContext = TypedPushContext<MfOptions, MfState, MfBuffers>;
export type MfScheduler = Scheduler<MfOptions, MfBuffers>;
export type SgdContext = TypedPushContext<MfOptions, MfState, SgdBuffers>;
export type SgdScheduler = Scheduler<MfOptions, SgdBuffers>;
