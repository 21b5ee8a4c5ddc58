// The one-row models that use a kernel in the library for Node. No browser bundle imports this file.
import { createDbscanPredictor } from '../dbscan/one-row.ts';
import { scanDensePoints } from '../neighbours/kernel-search.ts';
import { createNeighboursPredictor, type DenseScan } from '../neighbours/one-row.ts';
import type { Tensors } from '../store/tensors.ts';
import type { ModelOpeners } from './row-model.ts';
import { scoreModelOpener } from './samples.ts';

export { scanDensePoints };

const withKernel = <Facts>(
  create: (
    facts: Facts,
    tensors: Tensors,
    scan?: DenseScan,
  ) => (row: ArrayLike<number>) => number[],
) => scoreModelOpener<Facts>((facts, tensors) => create(facts, tensors, scanDensePoints));

/** These replace the models of the same names in `allModels`. */
export const kernelModels: ModelOpeners = {
  neighbours: withKernel(createNeighboursPredictor),
  dbscan: withKernel(createDbscanPredictor),
};
