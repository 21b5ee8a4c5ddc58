// UMAP: an embedding in a few dimensions that keeps neighbours together (McInnes, Healy and Melville 2018).
//
//   graph    each row is linked to its nearest rows, with weights that fall with the distance (fuzzy-graph.ts)
//   layout   SGD pulls linked rows together, and pushes random pairs apart (layout.ts)
//
// A new row is placed among its nearest training rows (place.ts). The steps sample the loss without computing it, so the
// objective is 0.
import type { Samples } from '../../engine/dataset/dataset.ts';
import { defineModel } from '../core/define.ts';
import type { TrainRequest } from '../core/model.ts';
import { resolveThenTrain, type Resolver } from '../core/settings/resolver.ts';
import type { SizeEstimate } from '../core/train/size-estimate.ts';
import { estimateGraphBytes } from '../neighbours/graph.ts';
import { explainMetricOrigin } from '../neighbours/metric.ts';
import { checkPoints } from '../neighbours/stored.ts';
import { evaluateMap } from './evaluate.ts';
import type { UmapFacts } from './one-row.ts';
import { chooseEpochs, options, type UmapOptions } from './options.ts';
import { placeRows } from './place.ts';
import { countBlockColumns } from './spectral.ts';
import { chooseUmapPartitions, trainUmap } from './train.ts';

export { createPlacer } from './one-row.ts';
export type { UmapFacts };

/** For each neighbour: its pair's weight, and up to two edges with their entries of the spectral matrix. */
const neighbourBytes = 4 + 2 * 12;

/** A row also has two blocks of the spectral start, or later the table and its copies. */
const estimateBytes = (
  estimate: SizeEstimate,
  { nNeighbors, nComponents, ...search }: UmapOptions,
) =>
  estimateGraphBytes(estimate, { ...search, k: nNeighbors }) +
  estimate.data.rows * (neighbourBytes * nNeighbors + 16 * countBlockColumns(nComponents));

function resolveEpochs(
  _: unknown,
  { data, maxIter }: TrainRequest<Samples, UmapOptions, UmapFacts>,
  resolver: Resolver<{ readonly epochs: number }>,
): void {
  if (maxIter === undefined) resolver.applyRule('umap-epochs', { epochs: chooseEpochs(data.rows) });
}

export const umap = defineModel<'samples', typeof options, UmapFacts>({
  name: 'umap',
  summary: 'a map in a few dimensions that keeps neighbours together',
  traits: { stepUnit: 'epoch', containsRows: true, hasNoObjective: true },
  nextSteps: [['predict', 'FILE', 'the place of each row on the map']],
  noWeights: 'a distance does not depend on weights',
  purpose: 'patterns',
  everyday: ['nNeighbors', 'nComponents', 'metric', 'minDist', 'standardize', 'maxIter'],
  input: 'samples',
  labels: 'none',
  whole: true,
  noProbabilities: 'it places rows on a map',
  options,
  defaultMaxIter: '500 up to 10,000 rows, falling to 200 at 25,000',
  defaultStalenessMax: 1,
  needsOrigin: explainMetricOrigin,
  comparesRows: true,
  unused({ a, b, negativeSampleRate }) {
    const hasCurve = a !== undefined && b !== undefined && 'because a and b are given';
    return {
      tol: 'because it runs all its epochs',
      minDist: hasCurve,
      spread: hasCurve,
      repulsionStrength: negativeSampleRate === 0 && 'because there are no negative samples',
    };
  },
  refuseWarmStart: () => 'new rows change the graph of all rows',
  choosePartitions: chooseUmapPartitions,
  needs: estimateBytes,
  state(stored) {
    stored.floats('embedding', [checkPoints(stored), stored.count('nComponents', 1)]);
    stored.count('nNeighbors', 2);
    for (const name of ['a', 'b'])
      stored.check(stored.number(name) > 0, `"${name}" must be positive`);
    stored.check(stored.number('connectivity') >= 0, '"connectivity" must not be negative');
  },
  train: resolveThenTrain(resolveEpochs, (session, request) => trainUmap(session, request)),
  async predict(session, trained, data) {
    const { places: values } = await placeRows(session, trained, data);
    return { kind: 'codes', name: 'component', columns: trained.facts.nComponents, values };
  },
  evaluate: evaluateMap,
});
