// The state of a worker of mf, and the context that its phases get. `startWorker` (prepare.ts) creates the state.
import type { RatingReader } from '../../../engine/dataset/rows/rating-reader.ts';
import type { BufferPool } from '../../../engine/dataset/rows/buffer-pool.ts';
import type { PushContext } from '../../../engine/program/program.ts';
import type { ArrayStore } from './array-store.ts';
import type { MfOptions, MfShape } from './layout.ts';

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

export type MfContext = PushContext<MfOptions, MfState>;
