// Gives the replicated tables of a program with `reads: 'features'` their `uses`: the number of rows that have each feature.
import { numberWorkers } from '../../base/assignment.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import { allocateCleared } from '../../engine/memory/arena.ts';
import type { AnyProgram, Setup, TableSpec } from '../../engine/program/program.ts';
import type { Session } from '../../models/core/model.ts';
import { countFeatures } from '../../models/core/parallel/feature-counts.ts';
import { isShortForm } from '../../models/custom/define.ts';

/** The program with these `uses`, if hosts will exchange such a table. All hosts must call this. */
export async function addFeatureUses(
  session: Session,
  program: AnyProgram,
  run: Omit<Setup<object>, 'workers' | 'hosts'>,
): Promise<AnyProgram> {
  const { host, world } = session;
  if (world.size === 1 || !isShortForm(program) || !program.model.readsFeatures) return program;
  const data = run.data as Samples;
  const lacksUses = ({ access, rows, uses, staleness }: TableSpec) =>
    access === 'replicated' && rows === data.columns && uses === undefined && staleness !== 0;
  const hosts = numberWorkers(world.threads);
  if (!program.tables({ ...run, hosts, workers: hosts.at(-1)!.last }).some(lacksUses))
    return program;
  const at = host.arena.allocate(4 * data.columns);
  const mark = host.arena.mark();
  const peaks = allocateCleared(host.arena, 4 * data.columns);
  await countFeatures(session, data, { counts: at, peaks });
  host.arena.release(mark);
  return {
    ...program,
    tables: (setup) =>
      program.tables(setup).map((table) => (lacksUses(table) ? { ...table, uses: { at } } : table)),
  };
}
