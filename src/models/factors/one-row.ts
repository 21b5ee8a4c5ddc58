// Products of one row with some vectors, in the caller's thread: z_t = Σ_j v_tj s_j (x_j − m_j). project.ts does the
// same for many rows.
import type { Tensors } from '../store/tensors.ts';
import { whitening, type WhitenFacts } from './pca/whiten.ts';

type Facts = Readonly<Record<'features' | 'scale', number>>;

function openProjection({ features, scale }: Facts, { floats }: Tensors, vectors: Float32Array) {
  const [scales, means] = [floats('scales', features), floats('means')];
  return (row: ArrayLike<number>): number[] => {
    const places = new Array<number>(vectors.length / features).fill(0);
    for (let j = 0; j < features; j++) {
      const own = scales[j]! * (row[j]! * scale - (means[j] ?? 0));
      for (let t = 0; t < places.length; t++) places[t]! += vectors[t * features + j]! * own;
    }
    return places;
  };
}

/** Returns a function for the principal components of a row, as saved or whitened. */
export function openComponents(facts: Facts & WhitenFacts, tensors: Tensors) {
  const { features } = facts;
  const factors = whitening(facts);
  const plain = tensors.floats('components', features);
  const vectors = factors
    ? plain.map((value, i) => value * factors[Math.floor(i / features)]!)
    : plain;
  return openProjection(facts, tensors, vectors);
}

/** Returns a function that projects a row with the matrix of a learned distance metric. */
export const openPlaces = (facts: Facts, tensors: Tensors) =>
  openProjection(facts, tensors, tensors.floats('matrix', facts.features));
