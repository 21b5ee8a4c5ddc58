// The models that search stored points, with the library's scan in place of the plain one.
import { createDbscanPredictor, type DbscanFacts } from '../dbscan/one-row.ts';
import { createHdbscanPredictor, type HdbscanFacts } from '../hdbscan/one-row.ts';
import { createNeighboursPredictor, type DenseScan } from '../neighbours/one-row.ts';
import type { NeighboursFacts } from '../neighbours/stored.ts';
import type { ModelOpeners } from './row-model.ts';
import { scoreModelOpener } from './samples.ts';

type Scaled = { readonly scale: number };

export const createPointModels = (scan: DenseScan | undefined): ModelOpeners => ({
  neighbours: scoreModelOpener((facts: NeighboursFacts & Scaled, tensors) =>
    createNeighboursPredictor(facts, tensors, scan),
  ),
  dbscan: scoreModelOpener((facts: DbscanFacts & Scaled, tensors) =>
    createDbscanPredictor(facts, tensors, scan),
  ),
  hdbscan: scoreModelOpener((facts: HdbscanFacts & Scaled, tensors) =>
    createHdbscanPredictor(facts, tensors, scan),
  ),
});
