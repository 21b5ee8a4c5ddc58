// Predictions of trees: classes, or numbers with intervals around them (interval.ts), and their evaluation.
import { defaultPartitionCount } from '../../base/world.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import { iterateParts } from '../../engine/dataset/rows/parts.ts';
import type { Arena } from '../../engine/memory/arena.ts';
import { concatHosts } from '../core/parallel/host-scan.ts';
import { localSamples } from '../core/parallel/rows.ts';
import { tensorAddress } from '../core/warm-start/warm-start-checks.ts';
import { metricsFromSums, readClassPredictions } from '../core/evaluate/scoring.ts';
import type { Session, TrainedModel } from '../core/model.ts';
import type { Metrics } from '../core/options/options.ts';
import type {
  PredictedQuantile,
  PredictionIntervals,
  Predictions,
} from '../core/predict/predictions.ts';
import { readExposures, storeFloats } from '../core/prepare/row-columns.ts';
import { addPartitionSums } from '../core/solver/buffers.ts';
import { arrangeRows } from './arrange.ts';
import {
  includePrediction,
  isSampled,
  listIntervalMembers,
  computeSampleBounds,
  sampleMetadata,
  sampleNodes,
} from './interval.ts';
import { predictNumbers, rankCell, scoreRows, type ScoreInput } from './score.ts';
import type { TreesMetadata } from './stored.ts';
import { runCooperatively } from '../../base/run-cooperatively.ts';
import { cellCost, forEachInSteps } from '../../base/steps.ts';
import { createBoundsCombiner } from './one-row.ts';
import { extractMember } from './members.ts';
import { listQuantileMembers, orderQuantiles } from './quantiles.ts';

/** Adds up the first `count` sums of a scoring run over all hosts. */
async function sumScores(session: Session, sums: Float64Array, count: number): Promise<number[]> {
  const local = addPartitionSums(sums, count);
  const all = await concatHosts(session.world, Float64Array.from(local));
  return local.map((_, i) => all.reduce((sum, x, at) => (at % count === i ? sum + x : sum), 0));
}

/** How the rows' offsets enter the predictions: with a log link as factors, and else as terms of the scores. */
function readOffsetInput(
  { host }: Session,
  { facts }: TrainedModel<TreesMetadata>,
  data: Samples,
): Pick<ScoreInput, 'margins'> & ReturnType<typeof readExposures> {
  if (data.hasResidualLabels) return {};
  if (facts.link !== 'exp') return { margins: data.offsets ?? 0 };
  return readExposures(host.arena, data, facts.exposure);
}

/** Quality of a ranking: the mean NDCG of its groups. */
async function evaluateRanking(
  session: Session,
  trained: TrainedModel<TreesMetadata>,
  rows: Samples,
): Promise<Metrics> {
  const [partitions, top] = [defaultPartitionCount(session.world), Number(trained.facts.top)];
  const { data, groups } = await arrangeRows(session, rows, { partitions, top });
  const run = await scoreRows(session, trained, {
    data,
    groups,
    ...readOffsetInput(session, trained, data),
  });
  const [sum = 0, count = 0] = (await sumScores(session, run.buffers.sums, rankCell + 2)).slice(
    rankCell,
  );
  return count > 0 ? roundMetrics({ ndcg: sum / count }) : {};
}

/** The order of addition depends on the hosts: rounding to f32 removes the bits that differ. Accuracy is exact. */
const roundMetrics = (metrics: Metrics): Metrics =>
  Object.fromEntries(
    Object.entries(metrics).map(([name, x]) => [name, name === 'accuracy' ? x : Math.fround(x)]),
  );

/**
 * Metrics of the predictions: accuracy and log loss for classes, errors for numbers, NDCG for rankings. Every host
 * scores its own rows; all must call this.
 */
export async function evaluateTrees(
  session: Session,
  trained: TrainedModel<TreesMetadata>,
  rows: Pick<ScoreInput, 'data' | 'bags' | 'hasLocalBags' | 'trainingBins'>,
): Promise<Metrics> {
  if (trained.facts.task === 'ranking') return evaluateRanking(session, trained, rows.data);
  const { classes } = trained.facts;
  const run = await scoreRows(session, trained, {
    ...rows,
    ...readOffsetInput(session, trained, rows.data),
  });
  const sums = await sumScores(session, run.buffers.sums, 4);
  return sums[3] === 0 ? {} : roundMetrics(metricsFromSums(sums, classes.length > 0));
}

/** Rows scored per batch. Limited because a row may need one score per tree. */
const sliceRows = 8192;

/** Passes the sums of all trees for each of this host's rows to `onRow`. */
export async function forEachTreeSum(
  session: Session,
  trained: TrainedModel<TreesMetadata>,
  { data, trainingBins }: Pick<ScoreInput, 'data' | 'trainingBins'>,
  onRow: (row: number, sums: Float32Array) => void,
): Promise<void> {
  const { outputs } = trained.facts;
  for (const [first, rows] of iterateParts(session.host, localSamples(data), sliceRows)) {
    const bins = trainingBins && {
      ...trainingBins,
      at: trainingBins.at + first * trainingBins.columns,
    };
    const run = await scoreRows(session, trained, { data: rows, trainingBins: bins, sums: true });
    for (let row = 0; row < rows.rows; row++) {
      const from = row * (outputs + 1);
      onRow(first + row, run.buffers.scores.subarray(from, from + outputs));
    }
  }
}

function replaceNodes(
  arena: Arena,
  trained: TrainedModel<TreesMetadata>,
  nodes: Int32Array,
): TrainedModel<TreesMetadata> {
  const at = storeFloats(arena, new Float32Array(nodes.buffer));
  const tensors = trained.tensors.map((tensor) =>
    tensor.name === 'nodes' ? { ...tensor, at } : tensor,
  );
  return { ...trained, tensors };
}

/** A forest whose leaves return their samples instead of their means. */
function createSampleModel(
  { host: { arena } }: Session,
  trained: TrainedModel<TreesMetadata>,
): TrainedModel<TreesMetadata> {
  const [count = 0] = trained.tensors.find(({ name }) => name === 'samples')!.shape;
  const [nodes, samples] = [
    tensorAddress(trained, 'nodes') / 4,
    tensorAddress(trained, 'samples') / 4,
  ];
  const cells = sampleNodes(
    arena.i32.slice(nodes, nodes + 4 * count),
    arena.f32.subarray(samples, samples + count),
  );
  return replaceNodes(arena, { ...trained, facts: sampleMetadata(trained.facts) }, cells);
}

/** Lower and upper bounds of the intervals around predicted numbers. */
async function predictIntervals(
  session: Session,
  trained: TrainedModel<TreesMetadata>,
  { data, values }: { readonly data: Samples; readonly values: Float64Array },
): Promise<PredictionIntervals> {
  const interval = trained.facts.interval!;
  const { percent } = interval;
  const [low, high] = [new Float64Array(values.length), new Float64Array(values.length)];
  if (isSampled(interval)) {
    await forEachTreeSum(session, createSampleModel(session, trained), { data }, (row, numbers) => {
      [low[row], high[row]] = includePrediction(
        values[row]!,
        computeSampleBounds(numbers, interval),
      );
    });
    return { percent, low, high };
  }
  const columns: Float64Array[] = [];
  for (const member of listIntervalMembers(interval))
    columns.push(await predictNumbers(session, extractMember(trained, member), data));
  const combine = createBoundsCombiner(trained.facts);
  const combining = forEachInSteps(values.length, cellCost, (row) => {
    [low[row], high[row]] = combine(
      values[row]!,
      columns.map((column) => column[row]!),
    );
  });
  await runCooperatively(combining, session.signal);
  return { percent, low, high };
}

/** `values`: the predictions of the main level. */
async function predictQuantiles(
  session: Session,
  trained: TrainedModel<TreesMetadata>,
  { data, values }: { readonly data: Samples; readonly values: Float64Array },
): Promise<readonly PredictedQuantile[]> {
  const members = listQuantileMembers(trained.facts);
  const columns: Float64Array[] = [];
  for (const member of members)
    columns.push(
      member.prefix === ''
        ? values
        : await predictNumbers(session, extractMember(trained, member), data),
    );
  const ordering = forEachInSteps(values.length, cellCost * members.length, (row) => {
    const ordered = orderQuantiles(
      members,
      columns.map((column) => column[row]!),
    );
    columns.forEach((column, i) => (column[row] = ordered[i]!));
  });
  await runCooperatively(ordering, session.signal);
  return trained.facts.quantiles!.map(({ level }, i) => ({ level, values: columns[i]! }));
}

export async function predictTrees(
  session: Session,
  trained: TrainedModel<TreesMetadata>,
  data: Samples,
): Promise<Predictions> {
  const { classes, loss, interval } = trained.facts;
  const { margins = 0, ...exposureOptions } = readOffsetInput(session, trained, data);
  const run = await scoreRows(session, trained, { data, margins, ...exposureOptions });
  if (classes.length === 0) {
    const values = run.buffers.numbers;
    const ends = interval && (await predictIntervals(session, trained, { data, values }));
    return {
      kind: 'numbers',
      values,
      ...(loss && { loss }),
      ...exposureOptions,
      ...(ends && { ends }),
      ...(trained.facts.quantiles && {
        quantiles: await predictQuantiles(session, trained, { data, values }),
      }),
    };
  }
  return readClassPredictions(run, classes);
}
