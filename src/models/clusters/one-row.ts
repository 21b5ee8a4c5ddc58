// Finds the cluster of one row, in the caller's thread: the cluster with the nearest centre.
import type { Tensors } from '../store/tensors.ts';

export function createClusterPredictor(
  { features, scale }: Readonly<Record<'features' | 'scale', number>>,
  { floats }: Tensors,
): (row: ArrayLike<number>) => number[] {
  const [centres, scales] = [floats('centres', features), floats('scales', features)];
  return (row) => {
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
