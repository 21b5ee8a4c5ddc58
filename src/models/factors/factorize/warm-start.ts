// Prepares the saved vectors of a warm start for a batch that has new columns, or lacks some.
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { findAbsentColumns } from '../../core/warm-start/keep-absent.ts';
import type { Session } from '../../core/model.ts';
import { storeFloats } from '../../core/prepare/row-columns.ts';
import type { FactorizeOptions } from './layout.ts';

export async function prepareWarmStart(
  session: Session,
  data: Samples,
  options: FactorizeOptions,
): Promise<FactorizeOptions> {
  const { arena } = session.host;
  const { nComponents, first, solver, loss } = options;
  const { columns } = data;
  const isAbsent = await findAbsentColumns(session, data);
  const saved = arena.f32.slice(first / 4, first / 4 + nComponents * columns);
  const vectors = Array.from({ length: nComponents }, (_, t) =>
    saved.subarray(t * columns, (t + 1) * columns),
  );
  const isZero = (j: number) => vectors.every((vector) => vector[j] === 0);
  if (solver === 'multiplicative' || loss === 'kullback-leibler') {
    // A new column is 0, which a multiplicative update cannot leave.
    const means = vectors.map((vector) => vector.reduce((sum, value) => sum + value, 0) / columns);
    for (let j = 0; j < columns; j++) {
      if (!isAbsent[j] && isZero(j)) vectors.forEach((vector, t) => (vector[j] = means[t]!));
    }
    options = { ...options, first: storeFloats(arena, saved) };
  }
  if (isAbsent.every((flag, j) => flag === 0 || isZero(j))) return options;
  const absent = arena.allocate(columns);
  arena.u8.set(isAbsent, absent);
  return { ...options, absent };
}
