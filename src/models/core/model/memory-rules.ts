// The memory that a model needs, and what it can leave on disk.
import type { Dataset } from '../../../engine/dataset/dataset.ts';
import type { ModelOptions } from '../options/options.ts';
import type { SizeEstimate } from '../train/size-estimate.ts';
import type { Message } from '../../../base/message.ts';

export type MemoryRules<Data extends Dataset> = {
  /** For models that can train on data spilled to disk (`spill`): the reason why these options forbid it, if any. */
  mustNotSpill?(options: ModelOptions): Message | undefined;
  /** Bytes that a training allocates besides its data, computed from the data's sizes. */
  needs?(sizeEstimate: SizeEstimate<Data>, options: ModelOptions): number;
  /** A line for out-of-memory errors: the model's own way to need less. */
  readonly memoryAdvice?: Message;
  /** Bytes that a training adds to the file that holds its rows. */
  writes?(data: Data, options: ModelOptions, hosts?: number): number;
  /**
   * Large tensors that may stay in their files, because `predict`, `evaluate` and `topics` read single rows: all
   * tensors, or the named ones.
   */
  readonly predictsByRows?: true | readonly string[];
  /** Large tensors that may stay in their files for `recommend`. */
  readonly recommendsByRows?: readonly string[];
  /** Large tensors that may stay in their files for `predictOne`. */
  readonly servesByRows?: readonly string[];
};
