// Predictions of a trained network: classes, numbers or codes, and their evaluation. Every host scores its own
// rows.
//
//   sums: the four sums of assembly/trees/predict.ts, then Σ loss and the number of rows
import { collective } from '../../base/collective.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import { createRowVisitor } from '../../engine/dataset/rows/blocks.ts';
import {
  defineProgram,
  type Context,
  type PartitionWork,
  type PushContext,
} from '../../engine/program/program.ts';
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
import { bufferAddress, runLocal, sumsBytes, sumPartitions } from '../core/train/run.ts';
import { partitionRows, storageCode, unpackBytes, weightsAddress } from '../core/parallel/rows.ts';
import { linkCode } from '../core/predict/link-functions.ts';
import { computeLoss, type Loss } from './loss.ts';
import { paddedRowBytes, type Net } from './network.ts';
import { forward, allocateWorkspace, createAllocator } from './pass.ts';
import { layOutActivations, rowsPerChunk } from './activations.ts';
import type { Weights } from './weights.ts';
import { codeLayer, lossFromFacts, netFromFacts, type NetFacts } from './stored.ts';
import { loadWeights } from './tensors.ts';

type ScoreOptions = {
  readonly net: Net;
  readonly weights: Weights;
  readonly means: number;
  readonly scales: number;
  /** How outputs are compared with targets; undefined: only the outputs are needed. */
  readonly loss: Loss | undefined;
  /** Number of classes; 0 for other tasks. */
  readonly K: number;
  /** Index of the autoencoder's code layer; −1 for other networks. */
  readonly code: number;
  /** True if only the sums are needed: each thread then reuses one chunk's output memory. */
  readonly isSumsOnly: boolean;
};

/** Bytes per row: of the scores (with one extra cell at the end), and of an autoencoder's code. */
const scoreBytes = ({ net }: ScoreOptions) => (net.layers.at(-1)!.units + 1) * 4;
const codeBytes = ({ net, code }: ScoreOptions) => (net.layers[code]?.units ?? 0) * 4;

type State = ReturnType<typeof createState>;
type ScoreContext = PushContext<ScoreOptions, State>;

/** Rows of a chunk, which one call scores. */
const chunkRows = (net: Net): number => rowsPerChunk(net, 128);

function createState(ctx: Context<ScoreOptions>) {
  const { arena, options } = ctx;
  const data = ctx.data as Samples;
  const { net } = options;
  const allocator = createAllocator(arena);
  const activations = layOutActivations(net, chunkRows(net), 0);
  const sparse = net.sparse ? paddedRowBytes(net.features + 16) : 0;
  return {
    visit: createRowVisitor(ctx, data, chunkRows(net)),
    tools: {
      ...allocateWorkspace(net, 0, allocator),
      row: arena.allocate(sparse + unpackBytes(data, 0)),
    },
    activations,
    at: allocator.allocate(activations.bytes),
    /** Buffer for the row weights of a chunk. */
    costs: arena.allocate(chunkRows(net) * 16),
  };
}

/** Scores a chunk of rows, and adds to the sums. */
function scoreChunk(
  ctx: ScoreContext,
  { row, count, directory }: Record<'row' | 'count' | 'directory', number>,
  sums: number,
) {
  const { kernels, arena, options, state } = ctx;
  const { net, weights, means, scales, loss, K, code } = options;
  const { storage, columns, scale } = ctx.data as Samples;
  const part = { ...state, first: 0, count, groups: undefined, group: 0, seed: 0 };
  const tools = { kernels, userKernels: ctx.userKernels, ...state.tools };
  const x = state.at + state.activations.x;
  const rowArgs = [storageCode[storage], count, directory, columns, scale, means, scales] as const;
  if (!net.sparse) kernels.net_rows(...rowArgs, paddedRowBytes(columns), x, state.tools.row);
  const sparseRows = { storage: storageCode[storage], directory, columns, scale, scales };
  const rows = net.sparse ? { rows: sparseRows } : {};
  const outputs = forward(tools, net, weights, part, rows);
  const { units, rowBytes } = net.layers.at(-1)!;
  /** Row index of this chunk's outputs in the buffers. */
  const to = options.isSumsOnly ? ctx.worker * chunkRows(net) : row;
  const scores = ctx.buffer('scores') + to * scoreBytes(options);
  kernels.rows_repack(count, units * 4, rowBytes, scoreBytes(options), outputs, scores);
  if (loss === undefined) return;
  if (loss.target === 'columns') {
    const bytes = codeBytes(options);
    const a = state.at + state.activations.a[code]!;
    const codes = ctx.buffer('codes') + to * bytes;
    kernels.rows_repack(count, bytes, net.layers[code]!.rowBytes, bytes, a, codes);
  } else {
    if (K === 0) kernels.f32_scale(2 * count, 1 / loss.factor, scores);
    const link = linkCode[K === 0 ? 'sum' : units === 1 ? 'logistic' : 'softmax'];
    const scoring = { K, width: units, link, base: loss.mean, factors: 0, scores, sums };
    predictFromScores(ctx, { row: to, count, directory }, scoring);
  }
  if (!options.isSumsOnly) return;
  const sourceWeights = weightsAddress(ctx.data as Samples, row);
  const sampleWeights = sourceWeights === 0 ? 0 : state.costs;
  if (sourceWeights > 0) kernels.weights_narrow(count, 1, 8, sourceWeights, 16, sampleWeights + 12);
  arena.f64[sums / 8 + 4]! += computeLoss(kernels, {
    net,
    loss,
    part,
    directory,
    sampleWeights,
    share: 0,
  });
  arena.f64[sums / 8 + 5]! += count;
}

export const netScore = defineProgram<ScoreOptions, PartitionWork, State>({
  name: 'net-score',
  tables: () => [],
  clocks: () => 1,
  buffers({ data, options, partitions, workers }) {
    const rows = options.isSumsOnly ? workers * chunkRows(options.net) : (data as Samples).rows;
    return [
      { name: 'scores', bytes: rows * scoreBytes(options) },
      { name: 'codes', bytes: rows * codeBytes(options) },
      ...scoringBuffers(rows, options.K, partitions),
    ];
  },
  start: createState,
  push(ctx, { partition }) {
    const data = ctx.data as Samples;
    const range = partitionRows(data.rows, ctx.partitions, partition);
    const sums = ctx.buffer('sums') + partition * sumsBytes;
    ctx.arena.wipe(sums, sumsBytes);
    ctx.state.visit(range, ({ first: row, last, directory }) =>
      scoreChunk(ctx, { row, count: last - row, directory }, sums),
    );
  },
});

function createScoreOptions(
  { host }: Session,
  trained: TrainedModel,
  isSumsOnly: boolean,
): ScoreOptions {
  const facts = trained.facts as NetFacts;
  return {
    net: netFromFacts(facts),
    weights: loadWeights(host, trained),
    loss: lossFromFacts(facts),
    means: tensorAddress(trained, 'means'),
    scales: tensorAddress(trained, 'scales'),
    K: facts.classes.length,
    code: facts.task === 'autoencoder' ? codeLayer(facts) : -1,
    isSumsOnly,
  };
}

function scoreRows(
  session: Session,
  trained: TrainedModel,
  data: Samples,
  { isSumsOnly }: Pick<ScoreOptions, 'isSumsOnly'>,
) {
  const { kernels: userKernels } = trained.facts as NetFacts;
  const options = createScoreOptions(session, trained, isSumsOnly);
  return runLocal(session, netScore, { data, options, userKernels });
}

/** The outputs of a network for each row, without any conversion. */
export async function computeOutputs(
  session: Session,
  trained: TrainedModel,
  data: Samples,
): Promise<CodePredictions> {
  const { outputs: columns } = trained.facts as NetFacts;
  const { kernels, arena } = session.host;
  const options = { ...createScoreOptions(session, trained, false), loss: undefined, K: 0 };
  const scores = bufferAddress(await runLocal(session, netScore, { data, options }), 'scores');
  kernels.rows_repack(data.rows, columns * 4, (columns + 1) * 4, columns * 4, scores, scores);
  const values = arena.f32.subarray(scores / 4, scores / 4 + data.rows * columns);
  return { kind: 'codes', columns, values };
}

/** Metrics of the predictions, and the mean loss. */
export async function evaluateNet(
  session: Session,
  trained: TrainedModel,
  data: Samples,
): Promise<{ readonly loss: number; readonly metrics: Metrics }> {
  const totals = await collective(session.world, 'scores', async (comm) => {
    const run = await scoreRows(session, trained, data, { isSumsOnly: true });
    const hostSums = await comm.allGather(sumPartitions(session, run, 6));
    return hostSums.reduce((sum, hostSum) => sum.map((x, i) => x + hostSum[i]!));
  });
  const loss = totals[4]! / totals[5]!;
  const { task } = trained.facts as NetFacts;
  if (task === 'autoencoder') return { loss, metrics: { loss } };
  return { loss, metrics: metricsFromSums(totals, task === 'classification') };
}

export async function predictNet(
  session: Session,
  trained: TrainedModel,
  data: Samples,
): Promise<Predictions> {
  const run = await scoreRows(session, trained, data, { isSumsOnly: false });
  const facts = trained.facts as NetFacts;
  const { classes, task } = facts;
  const { f32, f64 } = session.host.arena;
  const { rows } = data;
  if (task === 'autoencoder') {
    const columns = facts.hidden[codeLayer(facts)]!;
    const at = bufferAddress(run, 'codes') / 4;
    return { kind: 'codes', columns, values: f32.subarray(at, at + rows * columns) };
  }
  if (task === 'regression') {
    const at = bufferAddress(run, 'numbers') / 8;
    return { kind: 'numbers', values: Float32Array.from(f64.subarray(at, at + rows)) };
  }
  return readClassPredictions(session, run, rows, classes);
}
