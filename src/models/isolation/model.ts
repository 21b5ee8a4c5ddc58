// Isolation forest: finds anomalies as the rows that few random splits separate from the others (Liu, Ting and Zhou 2008,
// "Isolation Forest", ICDM).
//
//   score       `formula` below: near 1 for an anomaly, and 0.5 or less for a typical row
//   update      each tree draws its rows, and splits them on a random column at a uniform threshold
//   objective   the mean score of the training rows; it is reported, not minimized
//
// A leaf holds its path length over c(ψ), so the trees are scored like a regression forest. A warm start keeps the model's
// trees and adds others until there are --n-estimators. Their ψ may differ, and the batch sets the threshold.
import { throwConfigError } from '../../base/errors.ts';
import { msg } from '../../base/message.ts';
import { defaultPartitionCount } from '../../base/world.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import { sumOverParts } from '../../engine/dataset/rows/parts.ts';
import { columnMetadata, defineModel } from '../core/define.ts';
import type { FittedFacts, Session, TrainedModel, TrainRequest } from '../core/model.ts';
import {
  flag,
  integer,
  number,
  orAuto,
  orShare,
  withWords,
  type Option,
  type OptionValues,
} from '../core/options/options.ts';
import { perRun } from '../core/options/per-run.ts';
import { lockStepUnusedOptions } from '../core/options/unused.ts';
import { countRowPartitions, estimateRowPartitions } from '../core/parallel/partition-count.ts';
import type { FitResult } from '../core/train/fit-result.ts';
import { estimateBufferBytes } from '../core/train/size-estimate.ts';
import { computeBatchShare } from '../core/warm-start/evidence.ts';
import { countUpdatedTrees } from '../trees/added-trees.ts';
import { allWords } from '../trees/feature-count.ts';
import { remapTrees } from '../trees/remap.ts';
import { validateStoredTrees } from '../trees/stored.ts';
import { locateWarmStartTrees } from '../trees/table.ts';
import {
  estimateCapacity,
  estimateTableBytes,
  growIsolationForest,
  isolationGrow,
} from './grow.ts';
import type { IsolationFacts } from './one-row.ts';
import { scoreAnomalies } from './score.ts';
import type { ForestPlan } from './solver.ts';

/** The paper's values. */
const [autoSamples, autoThreshold] = [256, 0.5];

export type { IsolationFacts };

const options = {
  nEstimators: perRun(integer('number of trees', { default: 100, min: 1, max: 10_000 })),
  maxSamples: withWords(
    orShare(
      integer('rows of each tree, if there are so many: a count, a fraction or all', {
        default: autoSamples,
        min: 2,
        max: 1e9,
      }),
    ),
    // JavaScript cannot tell 1 from 1.0, and a tree of one row is useless.
    { auto: autoSamples, ...allWords, '1': 'all' },
  ),
  contamination: {
    ...orAuto(
      number('fraction of the training rows to label as anomalies; auto: scores above 0.5', {
        above: 0,
        max: 0.5,
      }),
    ),
    default: 'auto',
  } as Option<number | 'auto'>,
  maxFeatures: {
    ...withWords(
      orShare(integer('features of each tree: a count, a fraction or all', { min: 1, max: 1e9 })),
      allWords,
    ),
    default: 'all',
  } as Option<number | 'all'>,
  bootstrap: flag('draw the rows of a tree with replacement', false),
};
type ForestOptions = OptionValues<typeof options>;

/** Resolves a count or a fraction of `total` to a count, which is at least `min` if there are so many. */
function resolveCount(value: number | 'all', total: number, min: number): number {
  if (value === 'all') return total;
  return Math.min(total, value < 1 ? Math.max(min, Math.floor(value * total)) : value);
}

function planForest(
  data: Samples,
  values: ForestOptions,
  from?: TrainedModel<IsolationFacts>,
): ForestPlan {
  const saved = locateWarmStartTrees(from);
  const { features = [] } = data.schema ?? {};
  return {
    trees: Math.max(values.nEstimators, saved?.trees ?? 0),
    saved,
    samples: resolveCount(values.maxSamples, data.rows, 2),
    features: resolveCount(values.maxFeatures, data.columns, 1),
    bootstrap: values.bootstrap,
    categoryColumns: features.filter(({ kind }) => kind === 'code').map(({ to }) => to),
  };
}

const toMetrics = (sum: number, anomalies: number, { rows }: Samples) => ({
  meanScore: sum / rows,
  anomalyRate: anomalies / rows,
});

/** A small batch is too few rows for the quantile of --contamination, and moves the saved threshold only by its share. */
function limitThreshold(
  request: TrainRequest<Samples, ForestOptions, IsolationFacts>,
  threshold: number,
): number {
  const { from, options } = request;
  if (from?.options?.['contamination'] !== options.contamination) return threshold;
  const [saved, share] = [from.facts.scoreThreshold, computeBatchShare(request)];
  return share > 0 && share < 0.5 ? saved + share * (threshold - saved) : threshold;
}

async function trainForest(
  session: Session,
  request: TrainRequest<Samples, ForestOptions, IsolationFacts>,
): Promise<FitResult<FittedFacts<IsolationFacts>>> {
  const { data, options: values, randomState, from } = request;
  const { partitions = defaultPartitionCount(session.world) } = request;
  const { contamination, maxFeatures } = values;
  if (maxFeatures !== 'all' && maxFeatures > data.columns) {
    const rule = msg`--max-features must be at most the number of features, ${data.columns}`;
    throwConfigError(msg`${rule}, got ${maxFeatures}`);
  }
  const plan = planForest(data, values, from);
  const { trees } = plan;
  const added = trees - (plan.saved?.trees ?? 0);
  if (added === 0) {
    const what = `the model already has ${trees} trees, so none are added for these rows`;
    session.warn(msg`${what}: use --n-estimators ${2 * trees} to add as many`);
  }
  const { run, tensors } = await growIsolationForest(
    session,
    { data, randomState, partitions },
    plan,
  );
  const treeRows = added === 0 ? from!.facts.treeRows : plan.samples;
  const facts = { trees, treeRows, outputs: 1, link: 'votes', offset: 0 } as const;
  const trained = {
    model: 'isolation-forest',
    facts: { ...columnMetadata(data), ...facts },
    tensors,
  };
  const rule = contamination === 'auto' ? { threshold: autoThreshold } : { contamination };
  const scored = await scoreAnomalies(session, trained, { data, partitions }, rule);
  const { meanScore, anomalyRate } = toMetrics(scored.sum, scored.anomalies, data);
  return {
    run,
    tensors,
    facts: { ...facts, scoreThreshold: limitThreshold(request, scored.threshold) },
    nIter: added,
    objective: meanScore,
    metrics: { trainAnomalyRate: anomalyRate },
  };
}

const scoreRows = (session: Session, trained: TrainedModel<IsolationFacts>, data: Samples) =>
  scoreAnomalies(session, trained, { data }, { threshold: trained.facts.scoreThreshold });

/** Bytes for a row while it is scored: its place in the index, its sums, its path length, and its label and score. */
const scoringRowBytes = 16 + 8 + 8 + 8;

export const isolationForest = defineModel<'samples', typeof options, IsolationFacts>({
  name: 'isolation-forest',
  summary: 'isolation forest, for anomaly detection',
  traits: { stepUnit: 'tree', duration: 'short' },
  otherNames: ['iforest'],
  nextSteps: [['predict', 'FILE', 'label (-1: anomaly) and score of each row']],
  noWeights: 'every row is equally likely to be drawn; repeat a row to give it more weight',
  formula: [
    'score(x) = 2^(−mean_t h_t(x) / c(ψ))',
    'h_t: depth of the leaf of x in tree t, plus c(its rows); ψ: rows of a tree',
    'c(n) = 2 (ln(n − 1) + 0.5772) − 2 (n − 1) / n, c(2) = 1, c(1) = 0',
  ].join('\n'),
  purpose: 'patterns',
  everyday: ['contamination', 'nEstimators', 'maxSamples'],
  input: 'samples',
  labels: 'none',
  noProbabilities: 'it predicts an anomaly score for each row',
  coded: true,
  // A split has a bit for each of 256 categories, and there is no label by which to encode more.
  takesManyCategories: () => 'pooled',
  options,
  defaultMaxIter: 'same as --n-estimators',
  unused() {
    const reason = msg`because it grows --n-estimators trees`;
    return { ...lockStepUnusedOptions, tol: reason, maxIter: reason };
  },
  mustNotSpill: () => undefined,
  countPartitions: countRowPartitions,
  needs(estimate, values) {
    const { data, hosts = 1 } = estimate;
    const all = { ...data, rows: hosts * data.rows, nonzeros: hosts * data.nonzeros };
    const plan = planForest(all, values);
    const setup = {
      options: { ...plan, capacity: estimateCapacity(plan) },
      partitions: estimateRowPartitions(estimate),
    };
    const growing = estimateBufferBytes(isolationGrow, { ...estimate, data: all }, setup);
    return growing + Math.ceil(estimateTableBytes(all, plan, hosts)) + scoringRowBytes * all.rows;
  },
  state(stored) {
    validateStoredTrees(stored);
    stored.count('trees', 1);
    stored.count('treeRows', 1);
    stored.number('scoreThreshold');
  },
  updateDefaults: countUpdatedTrees,
  axes: () => ({ remap: remapTrees }),
  train: trainForest,
  async predict(session, trained, data) {
    const { outputs: values } = await scoreRows(session, trained, data);
    return { kind: 'codes', names: ['label', 'score'], areFields: true, columns: 2, values };
  },
  async evaluate(session, trained, data) {
    const [sum = 0, anomalies = 0] = await sumOverParts(session, data, async (part) => {
      const scored = await scoreRows(session, trained, part);
      return [scored.sum, scored.anomalies];
    });
    return toMetrics(sum, anomalies, data);
  },
});
