// Describes the vectors of a factor model (directions, parts or atoms) by the columns with the largest weights.
import { tensorAddress } from '../core/warm-start/warm-start-checks.ts';
import type { Factor } from '../core/predict/listings.ts';
import type { Model, Session, TrainedModel } from '../core/model.ts';
import { largestIndices } from '../../base/floats.ts';

/** Number of columns that describe a vector. */
const columnsShown = 12;

/** The vectors of a model, with a number for each column; empty for models that have no such vectors. */
export function readFactorVectors(
  { host }: Session,
  { factors }: Pick<Model<never>, 'factors'>,
  trained: TrainedModel,
): readonly Float32Array[] {
  const tensor = trained.tensors.find(({ name }) => name === factors);
  if (factors === undefined || tensor === undefined) return [];
  const [count = 0, columns = 0] = tensor.shape;
  const first = tensorAddress(trained, factors) / 4;
  return Array.from({ length: count }, (_, t) =>
    host.arena.f32.subarray(first + t * columns, first + (t + 1) * columns),
  );
}

/** Describes at most `limit` vectors, the largest share first. */
export function describeFactors(
  session: Session,
  model: Pick<Model<never>, 'factors'>,
  trained: TrainedModel,
  limit: number,
): readonly Factor[] {
  const { columnNames = [], base = 0, shares } = trained.facts;
  const order = readFactorVectors(session, model, trained).map((vector, factor) => ({
    vector,
    factor,
  }));
  if (shares !== undefined) order.sort((a, b) => shares[b.factor]! - shares[a.factor]!);
  return order.slice(0, limit).map(({ vector, factor }) => ({
    factor,
    ...(shares && { share: shares[factor]! }),
    columns: largestIndices(vector.map(Math.abs), columnsShown).map((column) => ({
      name: columnNames[column] ?? String(column + base),
      weight: Number(vector[column]!.toPrecision(4)),
    })),
  }));
}
