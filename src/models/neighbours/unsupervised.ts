// Nearest neighbour search: stores rows without labels, and finds the most similar ones of a new row. The search is exact,
// unless --algorithm approximate adds a graph index: an HNSW (Malkov and Yashunin 2018), in ./hnsw.
//
// Nothing is minimized, so the objective is 0. A warm start appends the new rows to the model's rows, and to its graph.
import { msg } from '../../base/message.ts';
import { runCooperatively } from '../../base/run-cooperatively.ts';
import { cellCost, forEachInSteps } from '../../base/steps.ts';
import { sumOverParts } from '../../engine/dataset/rows/parts.ts';
import { defineModel } from '../core/define.ts';
import {
  choice,
  dataDependent,
  integer,
  standardizeFlag,
  withAliases,
  withWords,
  type OptionValues,
} from '../core/options/options.ts';
import { singlePassOptions } from '../core/options/unused.ts';
import { checkShape } from '../core/warm-start/warm-start-checks.ts';
import { storeSearchPoints } from './graph.ts';
import { estimateIndexBytes } from './hnsw/build.ts';
import { hnswLimits, indexDefaults, type HnswOptions } from './hnsw/stored.ts';
import { explainMetricOrigin, searchMetricOption } from './metric.ts';
import { queryPoints } from './query.ts';
import { describeNeighbours } from './search.ts';
import { estimatePointBytes } from './store.ts';
import { checkPoints, collectRowNames, declarePointAxes, type NeighboursFacts } from './stored.ts';

export { createPointFinder, type RowFacts, type RowQuery } from './one-row.ts';
export { askFilter, estimateVisits, resolveGoal, type PointQuery } from './query.ts';
export type { NearestPoints } from './ranks.ts';
export { queryPoints, type NeighboursFacts };

/** These options have no constant default, since a warm start keeps the model's values. */
const indexOptions = {
  algorithm: withWords(
    dataDependent(
      choice('search method; approximate: a graph index (HNSW)', ['exact', 'approximate']),
      'exact',
    ),
    { auto: 'exact', brute: 'exact', kd_tree: 'exact', ball_tree: 'exact' },
  ),
  m: withAliases(
    integer('links that a row gets in the graph index', {
      min: hnswLimits.minM,
      max: hnswLimits.maxM,
      defaultText: `${indexDefaults.m}`,
    }),
    { M: { isLibraryOnly: true } },
  ),
  efConstruction: integer(
    'candidates for the links of a row; more give a better graph, and take longer',
    { min: 1, max: hnswLimits.maxEf, defaultText: `${indexDefaults.efConstruction}` },
  ),
  efSearch: withAliases(
    integer('candidates that a query keeps; more give a higher recall, and take longer', {
      min: 1,
      max: hnswLimits.maxEf,
      defaultText: `${indexDefaults.efSearch}`,
    }),
    { ef: {} },
  ),
};

const options = {
  nNeighbors: integer('number of neighbours', { default: 5, min: 1, max: 1000 }),
  ...searchMetricOption,
  standardize: standardizeFlag('standardize numeric features to unit variance'),
  ...indexOptions,
};

/** The options of the graph index; undefined for the exact search. @throws ERR_CONFIG if the saved graph has another `m` */
function resolveIndex(
  values: OptionValues<typeof indexOptions>,
  saved?: HnswOptions,
): HnswOptions | undefined {
  if (values.algorithm === 'exact' || !(values.algorithm ?? saved)) return undefined;
  const base = saved ?? indexDefaults;
  const { m = base.m, efConstruction = base.efConstruction, efSearch = base.efSearch } = values;
  if (saved) checkShape({ facts: saved }, 'm', m);
  return { m, efConstruction, efSearch };
}

export const neighbourSearch = defineModel<'samples', typeof options, NeighboursFacts>({
  name: 'neighbour-search',
  summary: 'nearest neighbour search, without labels',
  traits: { containsRows: true, duration: 'short', hasNoObjective: true },
  otherNames: ['nearest-neighbors'],
  nextSteps: [['predict', 'FILE', 'the nearest rows of each row']],
  noWeights: 'a distance does not depend on weights',
  purpose: 'patterns',
  everyday: ['nNeighbors', 'metric', 'algorithm', 'standardize'],
  input: 'samples',
  labels: 'none',
  whole: true,
  ids: true,
  noProbabilities: 'it finds the nearest rows',
  options,
  defaultMaxIter: 1,
  needsOrigin: explainMetricOrigin,
  comparesRows: true,
  consumesData: true,
  unused({ algorithm }) {
    const reason = algorithm !== 'approximate' && msg`without --algorithm approximate`;
    const index = { m: reason, efConstruction: reason, efSearch: reason };
    return { ...singlePassOptions('because it only stores the training rows'), ...index };
  },
  needs(estimate, values) {
    const index = resolveIndex(values);
    return (
      estimatePointBytes(estimate) +
      (index ? estimateIndexBytes(estimate, { ...values, ...index }) : 0)
    );
  },
  state(stored) {
    checkPoints(stored);
    stored.count('nNeighbors', 1);
  },
  keptOptions: () => ({ standardize: 'because the saved rows are stored with their scaling' }),
  axes: declarePointAxes,
  async train(session, { data, options: values, from, randomState, isDataDisposable }) {
    const chosen = resolveIndex(values, from?.facts.hnsw);
    const index = chosen && { ...chosen, randomState };
    const { run, facts, tensors } = await storeSearchPoints(session, data, {
      ...values,
      from,
      index,
      isDataDisposable,
    });
    return {
      run,
      tensors,
      facts: { ...facts, nNeighbors: values.nNeighbors, ...collectRowNames(data, undefined, from) },
      nIter: 1,
      objective: 0,
    };
  },
  async predict(session, trained, data) {
    const { nNeighbors: kept } = trained.facts;
    const lists = await queryPoints(session, trained, { data, k: kept });
    const [distance, nearest] = describeNeighbours(lists, trained.facts, kept);
    const values = Float32Array.from({ length: data.rows }, (_, row) => Number(distance.of(row)));
    return { kind: 'numbers', values, beside: [nearest] };
  },
  async evaluate(session, trained, data) {
    const [sum = 0] = await sumOverParts(session, data, async (part) => {
      const read = await queryPoints(session, trained, { data: part, k: 1 });
      let total = 0;
      const add = (row: number) => (total += read(row).distances[0] ?? Infinity);
      await runCooperatively(forEachInSteps(part.rows, cellCost, add), session.signal);
      return [total];
    });
    return { meanDistance: sum / data.rows };
  },
});
