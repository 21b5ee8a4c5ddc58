// Products of one row with some vectors, in the caller's thread: z_t = Σ_j v_tj s_j (x_j − m_j). project.ts does the
// same for many rows.
import { createSparseSummer } from '../core/predict/sparse-row.ts';
import type { Tensors } from '../store/tensors.ts';
import { computeWhiteningFactors, type WhitenFacts } from './pca/whiten.ts';
import { multiplyRows } from './row-products.ts';

type ProjectionFacts = Readonly<Record<'features' | 'scale', number>>;

function createProjector(
  { features, scale }: ProjectionFacts,
  { floats }: Tensors,
  vectors: Float32Array,
) {
  const [scales, means] = [floats('scales', features), floats('means')];
  const centered = new Float64Array(features);
  const projected = new Float64Array(vectors.length / features);
  const sumProducts = createSparseSummer(
    projected.length,
    features,
    (t, j, x) => vectors[t * features + j]! * scales[j]! * (x * scale - (means[j] ?? 0)),
  );
  return (row: ArrayLike<number>): number[] => {
    const products = sumProducts(row);
    if (products) return [...products];
    for (let j = 0; j < features; j++)
      centered[j] = scales[j]! * (row[j]! * scale - (means[j] ?? 0));
    return [...multiplyRows(vectors, centered, projected)];
  };
}

/** Returns a function for the principal components of a row, as saved or whitened. */
export function createPcaProjector(facts: ProjectionFacts & WhitenFacts, tensors: Tensors) {
  const { features } = facts;
  const factors = computeWhiteningFactors(facts);
  const components = tensors.floats('components', features);
  const vectors = factors
    ? components.map((value, i) => value * factors[Math.floor(i / features)]!)
    : components;
  return createProjector(facts, tensors, vectors);
}

/** Returns a function that projects a row with the matrix of a learned distance metric. */
export const createDmlProjector = (facts: ProjectionFacts, tensors: Tensors) =>
  createProjector(facts, tensors, tensors.floats('matrix', facts.features));
