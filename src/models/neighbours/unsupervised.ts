// Nearest neighbour search: stores rows without labels, and finds the most similar ones of a new row. The search is exact.
//
// Nothing is minimized, so the objective is 0. A warm start appends the new rows to the model's rows.
import { sumOverParts } from '../../engine/dataset/rows/parts.ts';
import { defineModel } from '../core/define.ts';
import { integer, standardizeFlag } from '../core/options/options.ts';
import { singlePassOptions } from '../core/options/unused.ts';
import { storeSearchPoints } from './graph.ts';
import { explainMetricOrigin, metricOption } from './metric.ts';
import { describeNeighbours, findNearestPoints, runSearch } from './search.ts';
import { estimatePointBytes } from './store.ts';
import { checkPoints, collectRowNames, declarePointAxes, type NeighboursFacts } from './stored.ts';

export { createPointFinder } from './one-row.ts';
export { findNearestPoints, type NeighboursFacts };

const options = {
  nNeighbors: integer('number of neighbours', { default: 5, min: 1, max: 1000 }),
  ...metricOption,
  standardize: standardizeFlag('standardize numeric features to unit variance'),
};

export const neighbourSearch = defineModel<'samples', typeof options, NeighboursFacts>({
  name: 'neighbour-search',
  summary: 'nearest neighbour search, without labels',
  traits: { containsRows: true, duration: 'short', hasNoObjective: true },
  otherNames: ['nearest-neighbors'],
  nextSteps: [['predict', 'FILE', 'the nearest rows of each row']],
  noWeights: 'a distance does not depend on weights',
  purpose: 'patterns',
  everyday: ['nNeighbors', 'metric', 'standardize'],
  input: 'samples',
  labels: 'none',
  whole: true,
  ids: true,
  noProbabilities: 'it finds the nearest rows',
  options,
  defaultPasses: 1,
  needsOrigin: explainMetricOrigin,
  comparesRows: true,
  unused: () => singlePassOptions('because it only stores the training rows'),
  needs: estimatePointBytes,
  state(stored) {
    checkPoints(stored);
    stored.count('neighbours', 1);
  },
  keptOptions: () => ({ standardize: 'because the saved rows are stored with their scaling' }),
  axes: declarePointAxes,
  async train(session, { data, options: values, from }) {
    const { run, facts, tensors } = await storeSearchPoints(session, data, { ...values, from });
    return {
      run,
      tensors,
      facts: { ...facts, neighbours: values.nNeighbors, ...collectRowNames(data, undefined, from) },
      passes: 1,
      objective: 0,
    };
  },
  async predict(session, trained, data) {
    const { neighbours: kept } = trained.facts;
    const lists = await findNearestPoints(session, trained, { data, kept });
    const [distance, nearest] = describeNeighbours(lists, trained.facts, kept);
    const values = Float32Array.from({ length: data.rows }, (_, row) => Number(distance.of(row)));
    return { kind: 'numbers', values, beside: [nearest] };
  },
  async evaluate(session, trained, data) {
    const [sum = 0] = await sumOverParts(session, data, async (part) => {
      const { near } = (await runSearch(session, trained, { data: part, kept: 1 })).buffers;
      return [near.reduce((total, x, i) => (i % 2 === 0 ? total + Math.sqrt(x) : total), 0)];
    });
    return { meanDistance: sum / data.rows };
  },
});
