// Checkpoints store sharded vectors without their columns. This derives the columns from the rows again, by the rule of
// assembly/wire/owners.ts.
import type { Communicator } from '../../../../base/collective.ts';
import type { Samples } from '../../../../engine/dataset/dataset.ts';
import { createRowVisitor } from '../../../../engine/dataset/rows/blocks.ts';
import type { Session } from '../../../core/model.ts';
import { countLocalRows, partitionRows } from '../../../core/parallel/rows.ts';

const chunkRows = 4096;

/** The columns that each partition owns, ascending. All hosts must call it; only rank 0 gets a valid result. */
export async function listOwnedColumns(
  { host: { arena, kernels }, signal }: Session,
  comm: Communicator,
  { data, partitions }: { readonly data: Samples; readonly partitions: number },
): Promise<Int32Array[]> {
  const mark = arena.mark();
  const words = Math.ceil(data.columns / 32);
  const bytes = partitions * words * 4;
  const marks = arena.allocate(bytes);
  arena.wipe(marks, bytes);
  const poll = () => signal.throwIfAborted();
  const visit = createRowVisitor({ arena, kernels, poll }, data, chunkRows);
  for (let p = 0; p < partitions; p++) {
    const rows = partitionRows(data.rows, partitions, p);
    const first = Math.max(rows.first, data.first);
    const last = Math.min(rows.last, data.first + countLocalRows(data));
    if (first >= last) continue;
    visit({ first, last }, (block) => {
      for (let row = block.first, at = block.directory / 4; row < block.last; row++, at += 4) {
        kernels.owners_mark(
          arena.i32[at + 2]!,
          data.columns,
          arena.u32[at]!,
          marks + p * words * 4,
        );
      }
    });
  }
  const merged = arena.u8.subarray(marks, marks + bytes);
  for (const other of await comm.gather(merged, 0))
    other.forEach((bits, i) => (merged[i]! |= bits));
  const [mask, before] = [arena.allocate(words * 4), arena.allocate(words * 4)];
  const list = arena.allocate(data.columns * 4);
  const owners = Array.from({ length: partitions }, (_, p) => {
    kernels.owners_mask(0, words, words, partitions, p, marks, mask);
    kernels.occurring_list(words, 0, mask, list);
    return arena.i32.slice(list / 4, list / 4 + kernels.occurring_count(words, mask, before));
  });
  arena.release(mark);
  return owners;
}
