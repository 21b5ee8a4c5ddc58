// Finds a column whose categories predict the label, as a patient's id does. The threads take a column each.
import { chooseWorkerCount } from '../../../base/threads.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import type { PartitionWork, Setup } from '../../../engine/program/program.ts';
import { hasGroupLeakage } from '../../metrics/dependent-rows.ts';
import type { Session } from '../model.ts';
import { readTrueLabels, type TrueLabels } from '../prepare/read-labels.ts';
import { i32 } from '../solver/buffers.ts';
import { defineTypedProgram } from '../solver/typed-program.ts';
import { countEntries, runLocal } from '../train/run.ts';
import { readCategoryRange, type CategoryRange } from './row-groups.ts';

type Suspect = CategoryRange & { readonly isIdentifier: boolean };

const leaks = (arena: Arena, data: Samples, labels: TrueLabels, column: Suspect) =>
  hasGroupLeakage(
    readCategoryRange(arena, data, column),
    labels,
    column.isIdentifier ? 'identifier' : 'category',
  );

export const leakingGroupsProgram = defineTypedProgram({
  name: 'leaking-groups',
  tables: () => [],
  clocks: () => 1,
  buffers: ({ partitions }: Setup<readonly Suspect[]>) => ({ found: i32(partitions) }),
  start: ({ arena, data }) => readTrueLabels(arena, data),
  push({ arena, data, options, state: labels, buffers }, { partition }: PartitionWork) {
    buffers.found[partition] = Number(leaks(arena, data as Samples, labels, options[partition]!));
  },
});

const rowNs = 30;

/** The index of the first such column, or −1. All rows must be in the memory of this host. */
export async function findLeakingColumn(
  session: Session,
  data: Samples,
  columns: readonly Suspect[],
): Promise<number> {
  const [{ arena, threads }, { length }] = [session.host, columns];
  const stepNs = length * rowNs * data.rows + countEntries(data);
  if (chooseWorkerCount(stepNs, Math.min(threads, length)) <= 1) {
    const labels = readTrueLabels(arena, data);
    return columns.findIndex((column) => leaks(arena, data, labels, column));
  }
  const mark = arena.mark();
  const request = { data, options: columns, partitions: length, tasks: length, stepNs };
  const index = (await runLocal(session, leakingGroupsProgram, request)).buffers.found.indexOf(1);
  arena.release(mark);
  return index;
}
