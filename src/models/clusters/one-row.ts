// Finds the cluster of one row, in the caller's thread: the cluster with the nearest centre.
import { createSparseSummer } from '../core/predict/sparse-row.ts';
import type { Tensors } from '../store/tensors.ts';

export function createClusterPredictor(
  { features, scale }: Readonly<Record<'features' | 'scale', number>>,
  { floats }: Tensors,
): (row: ArrayLike<number>) => number[] {
  const [centres, scales] = [floats('centres', features), floats('scales', features)];
  const sumSquares = createSparseSummer(
    centres.length / features,
    features,
    (cluster, j, x) => (scales[j]! * (x * scale - centres[cluster * features + j]!)) ** 2,
  );
  return (row) => {
    const distances = sumSquares(row);
    if (distances) return [distances.reduce((best, d, k) => (d < distances[best]! ? k : best), 0)];
    let [best, minDistance] = [0, Infinity];
    for (let cluster = 0; cluster * features < centres.length; cluster++) {
      let distance = 0;
      for (let j = 0; j < features; j++) {
        distance += (scales[j]! * (row[j]! * scale - centres[cluster * features + j]!)) ** 2;
      }
      if (distance < minDistance) [best, minDistance] = [cluster, distance];
    }
    return [best];
  };
}
