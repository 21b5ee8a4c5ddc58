// Answers the queries of many rows by the search in float64 (sweep.ts), on the main thread.
import { SystemError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { runCooperatively } from '../../base/run-cooperatively.ts';
import { mapInSteps, STEP_NUMBERS } from '../../base/steps.ts';
import { iterateExactRows } from '../../engine/dataset/rows/remainders.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import { sampleRows } from '../../engine/dataset/rows/samples.ts';
import type { Session } from '../core/model.ts';
import { viewTensors } from './fine-columns.ts';
import type { RowQuery } from './points.ts';
import type { NearestPoints } from './ranks.ts';
import type { PointModel } from './stored.ts';
import { createSweepFinder, hasOverflowed } from './sweep.ts';

type ListReader = (row: number) => NearestPoints;

/** The work of a row is not known beforehand. */
export const sweepCost = STEP_NUMBERS / 16;

export function createRadiusLimitError(max: number): SystemError {
  const rule = `a radius query may find ${max.toLocaleString('en-US')} neighbours in all, but this one finds more`;
  return new SystemError('ERR_LIMIT', `${rule}; use a smaller radius, or fewer rows in a call`);
}

const openFinder = ({ host }: Session, model: PointModel) =>
  createSweepFinder({ ...model.facts, scale: 1 }, viewTensors(host.arena, model));

/** Maps the rows, with their remainders. */
export function mapExactRows<T>(session: Session, data: Samples, map: (x: Float64Array) => T) {
  const rows = iterateExactRows(session.host.arena, data);
  const steps = mapInSteps(data.rows, sweepCost, () => map(rows.next().value as Float64Array));
  return runCooperatively(steps, session.signal);
}

/** @throws ERR_LIMIT if a radius query finds too many points */
export async function sweepRows(
  session: Session,
  model: PointModel,
  { data, ...query }: RowQuery & { readonly data: Samples },
): Promise<ListReader> {
  const [find, max] = [openFinder(session, model), limits.radiusNeighboursMax];
  let total = 0;
  const lists = await mapExactRows(session, data, (x) => {
    const found = find(x, query);
    if (query.radius !== undefined && (total += found.indices.length) > max)
      throw createRadiusLimitError(max);
    return found;
  });
  return (row) => lists[row]!;
}

/** Wraps the reader of a kernel's lists: it searches again for a row whose distances have overflowed. */
export function withoutOverflow(
  session: Session,
  model: PointModel,
  { data, read, ...query }: RowQuery & Readonly<{ data: Samples; read: ListReader; count: number }>,
): ListReader {
  let find: ReturnType<typeof openFinder> | undefined;
  return (row) => {
    const found = read(row);
    if (!hasOverflowed(found, query.count)) return found;
    const range = { first: data.first + row, last: data.first + row + 1 };
    const [own] = sampleRows(session.host.arena, data, range);
    return (find ??= openFinder(session, model))(own!.x, query);
  };
}
