// Finds the rows' positions in the splitter's order (../../splits/row-order.ts) on several threads. Each takes a range of the keys.
import { runToCompletion } from '../../../base/steps.ts';
import { chooseWorkerCount } from '../../../base/threads.ts';
import type { Dataset } from '../../../engine/dataset/dataset.ts';
import { allocateIntegers } from '../../../engine/memory/integer-arrays.ts';
import type { PartitionWork, Setup } from '../../../engine/program/program.ts';
import type { RowOrder } from '../../splits/attributes.ts';
import { placeKeyRange } from '../../splits/row-order.ts';
import type { Session } from '../model.ts';
import { i32 } from '../solver/buffers.ts';
import { defineTypedProgram } from '../solver/typed-program.ts';
import { runLocal } from '../train/run.ts';

/** A `RowOrder` with the addresses of its arrays. */
type Options = Readonly<Record<'rows' | 'keys' | 'strataCount', number>> & {
  readonly strata: number | undefined;
};

const program = defineTypedProgram({
  name: 'order-rows',
  tables: () => [],
  clocks: () => 1,
  buffers: ({ options }: Setup<Options>) => ({ positions: i32(options.rows) }),
  start: () => undefined,
  push({ arena, options, partitions, buffers }, { partition }: PartitionWork) {
    const { rows, strata: at } = options;
    const strata = at === undefined ? undefined : arena.i32.subarray(at / 4, at / 4 + rows);
    const keys = new Uint32Array(arena.memory.buffer, options.keys, rows);
    const range = { bits: Math.log2(partitions), index: partition };
    runToCompletion(placeKeyRange({ ...options, keys, strata }, range, buffers.positions));
  },
});

export const orderRowsProgram = { ...program, needsThreads: true };

export const orderedRowNs = 30;
/** Each range reads the keys of all rows, so further ones would mostly add work. */
const rangesMax = 8;

/** Undefined if there is work for only one thread, or if the memory is too scarce for spilled data. */
export function createRowOrderer(session: Session, data: Dataset, rows: number) {
  const [{ arena, threads }, stepNs] = [session.host, orderedRowNs * rows];
  const workers = chooseWorkerCount(stepNs, Math.min(threads, rangesMax));
  if (workers === 1 || data.spill !== undefined) return undefined;
  const partitions = 2 ** Math.floor(Math.log2(workers));
  return async ({ keys, strata, strataCount }: RowOrder): Promise<Int32Array> => {
    const mark = arena.mark();
    const options = {
      rows: keys.length,
      keys: allocateIntegers(arena, keys),
      strata: strata && allocateIntegers(arena, strata),
      strataCount,
    };
    const work = { partitions, tasks: partitions, stepNs };
    const { buffers } = await runLocal(session, orderRowsProgram, { data, options, ...work });
    const positions = buffers.positions.slice();
    arena.release(mark);
    return positions;
  };
}
