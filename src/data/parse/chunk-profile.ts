// The profile of a table's columns, as a task accumulates it over its chunks.
import type { ChunkProfile } from '../tasks.ts';

/** The column statistics that a task has accumulated so far. */
export type ProfileAccumulator = Pick<ChunkProfile, 'facts' | 'firstNonNumeric'> & {
  readonly textCounts: Pick<ChunkProfile, 'texts' | 'columnCounts'>[];
};
