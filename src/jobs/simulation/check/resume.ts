// Kills a training at a checkpoint, and resumes it from the bytes that a file would have.
import type { Snapshot } from '../../../engine/program/passes.ts';
import { decodeSnapshot, encodeSnapshot } from '../../checkpoint/snapshot-codec.ts';
import { trainChecked, type Bench, type Training } from './run.ts';

type Resumed =
  | { readonly clock: number; readonly training: Training }
  | { readonly skipped: string };

/** The kill comes at the first checkpoint in the second half of the `undisturbed` training, or else at the last. */
export async function killAndResume(
  bench: Bench,
  threads: readonly number[],
  undisturbed: Training,
): Promise<Resumed> {
  const kill = new AbortController();
  let saved: Snapshot | undefined;
  let skipped = 'the run has only one epoch, or saves no state between its epochs';
  const keep = (snapshot: Snapshot) => {
    if (!kill.signal.aborted) saved = snapshot;
    if (2 * snapshot.clock >= undisturbed.clocks) kill.abort();
  };
  await trainChecked(bench, {
    threads,
    kill: kill.signal,
    createCheckpointer: (rank) => ({
      everyMs: 0,
      begin: () => ({ keep: rank === 0 ? keep : () => undefined }),
    }),
    onEvent(event) {
      if (event.kind === 'log' && event.line.startsWith('checkpoints ')) skipped = event.line;
    },
  }).catch((error: unknown) => {
    if (!kill.signal.aborted) throw error;
  });
  if (saved === undefined) return { skipped };
  const bytes = encodeSnapshot(saved);
  const training = await trainChecked(bench, {
    threads,
    createCheckpointer: () => ({
      everyMs: Infinity,
      hosts: threads.length,
      begin: () => ({ resume: decodeSnapshot(bytes), keep: () => undefined }),
    }),
  });
  return { clock: saved.clock, training };
}
