// Predictions of a trained network: classes, numbers or codes, and their evaluation. Every host scores its own
// rows.
//
//   sums: the four sums of assembly/trees/predict.ts, then Σ loss and the number of rows
import { collective } from '../../base/collective.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import { tensorAddress } from '../core/warm-start/warm-start-checks.ts';
import {
  scoringBuffers,
  readClassPredictions,
  metricsFromSums,
  predictFromScores,
} from '../core/evaluate/scoring.ts';
import type { Session, TrainedModel } from '../core/model.ts';
import type { Metrics } from '../core/options/options.ts';
import type { CodePredictions, Predictions } from '../core/predict/predictions.ts';
import { runPass } from '../core/train/pass.ts';
import { unpackBytes } from '../core/parallel/rows.ts';
import { linkCode } from '../core/predict/link-functions.ts';
import { createEncoder } from './encoder.ts';
import { computeLoss, type Loss } from './loss.ts';
import { paddedRowBytes, type Net } from './network.ts';
import { forward, allocateWorkspace, createAllocator } from './pass.ts';
import { layOutActivations, rowsPerChunk } from './activations.ts';
import type { Weights } from './weights.ts';
import { lossFromFacts, netFromFacts, type NetFacts } from './stored.ts';
import { loadWeights } from './tensors.ts';
import { addPartitionSums, callKernel, f32, viewSums } from '../core/solver/buffers.ts';
import type { Chunk } from '../core/solver/partition.ts';
import { defineState, Solver, type SolverSetup } from '../core/solver/solver.ts';
import { pairArrayBytes } from '../../engine/memory/bindings/data.ts';

type ScoreOptions = {
  readonly net: Net;
  readonly weights: Weights;
  readonly means: number;
  readonly scales: number;
  /** How outputs are compared with targets; undefined: only the outputs are needed. */
  readonly loss: Loss | undefined;
  /** Number of classes; 0 for other tasks. */
  readonly K: number;
  /** True if only the sums are needed: each thread then reuses one chunk's output memory. */
  readonly isSumsOnly: boolean;
};

/** Rows of a chunk, which one call scores. */
const chunkRows = (net: Net): number => rowsPerChunk(net, 128);

const solver = new Solver({
  name: 'net-score',
  shape({ data, options: { net, K, isSumsOnly }, workers, partitions }: SolverSetup<ScoreOptions>) {
    return {
      net,
      K,
      partitions,
      rows: isSumsOnly ? workers * chunkRows(net) : data.rows,
      /** Cells of a row's scores, with one extra cell at the end. */
      scoreWidth: net.layers.at(-1)!.units + 1,
      workBytes: unpackBytes(data, net.sparse ? pairArrayBytes(net.features) : 0),
    };
  },
  buffers: ({ rows, scoreWidth, K, partitions }) => ({
    scores: f32(rows * scoreWidth),
    ...scoringBuffers(rows, K, partitions),
  }),
  chunkRows: ({ net }) => chunkRows(net),
  workBytes: (shape) => shape.workBytes,
});
type Worker = typeof solver.DirectWorker;

const getState = defineState(({ arena, kernels, userKernels, work, shape: { net } }: Worker) => {
  const allocator = createAllocator(arena);
  const activations = layOutActivations(net, chunkRows(net), 0);
  const workspace = allocateWorkspace(net, 0, allocator);
  return {
    tools: { kernels, userKernels, ...workspace, row: work.byteOffset },
    activations,
    at: allocator.allocate(activations.bytes),
    /** Buffer for the row weights of a chunk. */
    costs: arena.allocate(chunkRows(net) * 16),
  };
});

/** Scores a chunk of rows, and adds to the sums. */
function scoreChunk(ctx: Worker, chunk: Chunk, sums: Float64Array) {
  const { kernels, options, buffers } = ctx;
  const { net, weights, means, scales, loss, K } = options;
  const { row, storage, count, directory, d: columns, scale } = chunk;
  const { tools, activations, at, costs } = getState(ctx);
  const part = { activations, at, first: 0, count, groups: undefined, group: 0, seed: 0 };
  const inputs = { means, scales, toBytes: paddedRowBytes(columns), to: at + activations.x };
  if (!net.sparse) callKernel(ctx, 'net_rows', inputs, chunk);
  const rows = net.sparse ? { rows: { storage, directory, columns, scale, scales } } : {};
  const outputs = forward(tools, net, weights, part, rows);
  const { units, rowBytes } = net.layers.at(-1)!;
  const scoreBytes = ctx.shape.scoreWidth * 4;
  /** Row index of this chunk's outputs in the buffers. */
  const to = options.isSumsOnly ? ctx.worker * chunkRows(net) : row;
  const scores = buffers.scores.byteOffset + to * scoreBytes;
  kernels.rows_repack(count, units * 4, rowBytes, scoreBytes, outputs, scores);
  if (loss === undefined) return;
  if (loss.target !== 'columns') {
    if (K === 0) kernels.f32_scale(2 * count, 1 / loss.factor, scores);
    const link = linkCode[K === 0 ? 'sum' : units === 1 ? 'logistic' : 'softmax'];
    const scoring = { K, width: units, link, base: loss.mean, factors: 0, scores };
    predictFromScores(ctx, { row: to, count, directory }, { ...scoring, sums: sums.byteOffset });
  }
  if (!options.isSumsOnly) return;
  const sampleWeights = chunk.weights === 0 ? 0 : costs;
  if (chunk.weights > 0) kernels.weights_narrow(count, 1, 8, chunk.weights, 16, costs + 12);
  sums[4]! += computeLoss(kernels, { net, loss, part, directory, sampleWeights, share: 0 });
  sums[5]! += count;
}

export const netScore = solver.localProgram((ctx, { index, scan }) => {
  const sums = viewSums(ctx.buffers.sums, index).fill(0);
  scan((chunk) => scoreChunk(ctx, chunk, sums));
});

function createScoreOptions(
  { host }: Session,
  trained: TrainedModel<NetFacts>,
  isSumsOnly: boolean,
): ScoreOptions {
  const facts = trained.facts;
  return {
    net: netFromFacts(facts),
    weights: loadWeights(host, trained),
    loss: lossFromFacts(facts),
    means: tensorAddress(trained, 'means'),
    scales: tensorAddress(trained, 'scales'),
    K: facts.classes.length,
    isSumsOnly,
  };
}

function scoreRows(
  session: Session,
  trained: TrainedModel<NetFacts>,
  data: Samples,
  { isSumsOnly }: Pick<ScoreOptions, 'isSumsOnly'>,
) {
  const { kernels: userKernels } = trained.facts;
  const options = createScoreOptions(session, trained, isSumsOnly);
  return runPass(session, netScore, { data, options, userKernels });
}

/** The outputs of a network for each row, without any conversion. */
export async function computeOutputs(
  session: Session,
  trained: TrainedModel<NetFacts>,
  data: Samples,
): Promise<CodePredictions> {
  const { outputs: columns } = trained.facts;
  const options = { ...createScoreOptions(session, trained, false), loss: undefined, K: 0 };
  const { scores } = (await runPass(session, netScore, { data, options })).buffers;
  const at = scores.byteOffset;
  session.host.kernels.rows_repack(data.rows, columns * 4, (columns + 1) * 4, columns * 4, at, at);
  return { kind: 'codes', columns, values: scores.subarray(0, data.rows * columns) };
}

/** Metrics of the predictions, and the mean loss. */
export async function evaluateNet(
  session: Session,
  trained: TrainedModel<NetFacts>,
  data: Samples,
): Promise<{ readonly loss: number; readonly metrics: Metrics }> {
  const totals = await collective(session.world, 'scores', async (comm) => {
    const run = await scoreRows(session, trained, data, { isSumsOnly: true });
    const hostSums = await comm.allGather(addPartitionSums(run.buffers.sums, 6));
    return hostSums.reduce((sum, hostSum) => sum.map((x, i) => x + hostSum[i]!));
  });
  const loss = totals[4]! / totals[5]!;
  const { task } = trained.facts;
  if (task === 'autoencoder') return { loss, metrics: { loss } };
  return { loss, metrics: metricsFromSums(totals, task === 'classification') };
}

export async function predictNet(
  session: Session,
  trained: TrainedModel<NetFacts>,
  data: Samples,
): Promise<Predictions> {
  const { classes, task } = trained.facts;
  if (task === 'autoencoder')
    return computeOutputs(session, createEncoder(session, trained, data), data);
  const run = await scoreRows(session, trained, data, { isSumsOnly: false });
  if (task === 'regression')
    return { kind: 'numbers', values: Float32Array.from(run.buffers.numbers) };
  return readClassPredictions(run, classes);
}
