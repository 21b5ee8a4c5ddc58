// Predictions of a trained network: classes, numbers or codes, and their evaluation. Every host scores its own
// rows.
//
//   sums: the four sums of assembly/trees/judge.ts, then Σ loss and the number of rows
import { together } from '../../base/together.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import { openVisits } from '../../engine/dataset/rows/blocks.ts';
import {
  defineProgram,
  type Context,
  type PartitionWork,
  type PushContext,
} from '../../engine/program/program.ts';
import { tensorAt } from '../core/begin.ts';
import { judgedBuffers, judgedClasses, judgedMetrics, judgeRows } from '../core/judged.ts';
import type { Session, TrainedModel } from '../core/model.ts';
import type { Metrics } from '../core/options.ts';
import type { CodePredictions, Predictions } from '../core/predictions.ts';
import { bufferOf, runHere, sumsBytes, totalsOf } from '../core/run.ts';
import { partitionRows, storageCode, unpackBytes, weightsAt } from '../core/parallel/rows.ts';
import { linkCode } from '../core/link-functions.ts';
import { lossOf, type Loss } from './loss.ts';
import { padded, type Net } from './network.ts';
import { forward, openTools, takingFrom } from './pass.ts';
import { roomsFor, rowsAtOnce } from './rooms.ts';
import type { Weights } from './weights.ts';
import { codeLayer, lossIn, netIn, type NetFacts } from './stored.ts';
import { placeWeights } from './tensors.ts';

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
  readonly isJudged: boolean;
};

/** Bytes per row: of the scores (with one extra cell at the end), and of an autoencoder's code. */
const scoreBytes = ({ net }: ScoreOptions) => (net.layers.at(-1)!.units + 1) * 4;
const codeBytes = ({ net, code }: ScoreOptions) => (net.layers[code]?.units ?? 0) * 4;

type State = ReturnType<typeof openState>;
type Push = PushContext<ScoreOptions, State>;

/** Rows of a chunk, which one call scores. */
const chunkRows = (net: Net): number => rowsAtOnce(net, 128);

function openState(ctx: Context<ScoreOptions>) {
  const { arena, options } = ctx;
  const data = ctx.data as Samples;
  const { net } = options;
  const taking = takingFrom(arena);
  const rooms = roomsFor(net, chunkRows(net), 0);
  const sparse = net.sparse ? padded(net.features + 16) : 0;
  return {
    visit: openVisits(ctx, data, chunkRows(net)),
    tools: { ...openTools(net, 0, taking), row: arena.allocate(sparse + unpackBytes(data, 0)) },
    rooms,
    at: taking.room(rooms.bytes),
    /** Buffer for the row weights of a chunk. */
    costs: arena.allocate(chunkRows(net) * 16),
  };
}

/** Scores a chunk of rows, and adds to the sums. */
function scoreChunk(
  ctx: Push,
  { row, count, directory }: Record<'row' | 'count' | 'directory', number>,
  sums: number,
) {
  const { kernels, arena, options, state } = ctx;
  const { net, weights, means, scales, loss, K, code } = options;
  const { storage, columns, scale } = ctx.data as Samples;
  const part = { ...state, first: 0, count, groups: undefined, group: 0, seed: 0 };
  const tools = { kernels, userKernels: ctx.userKernels, ...state.tools };
  const x = state.at + state.rooms.x;
  const read = [storageCode[storage], count, directory, columns, scale, means, scales] as const;
  if (!net.sparse) kernels.net_rows(...read, padded(columns), x, state.tools.row);
  const own = { storage: storageCode[storage], directory, columns, scale, scales };
  const rows = net.sparse ? { rows: own } : {};
  const outputs = forward(tools, net, weights, part, rows);
  const { units, rowBytes } = net.layers.at(-1)!;
  /** Row index of this chunk's outputs in the buffers. */
  const to = options.isJudged ? ctx.worker * chunkRows(net) : row;
  const scores = ctx.buffer('scores') + to * scoreBytes(options);
  kernels.rows_repack(count, units * 4, rowBytes, scoreBytes(options), outputs, scores);
  if (loss === undefined) return;
  if (loss.target === 'columns') {
    const bytes = codeBytes(options);
    const a = state.at + state.rooms.a[code]!;
    const codes = ctx.buffer('codes') + to * bytes;
    kernels.rows_repack(count, bytes, net.layers[code]!.rowBytes, bytes, a, codes);
  } else {
    if (K === 0) kernels.f32_scale(2 * count, 1 / loss.factor, scores);
    const link = linkCode[K === 0 ? 'sum' : units === 1 ? 'logistic' : 'softmax'];
    const by = { K, width: units, link, base: loss.mean, factors: 0, scores, sums };
    judgeRows(ctx, { row: to, count, directory }, by);
  }
  const given = weightsAt(ctx.data as Samples, row);
  const costs = given === 0 ? 0 : state.costs;
  if (given > 0) kernels.weights_narrow(count, 1, 8, given, 16, costs + 12);
  arena.f64[sums / 8 + 4]! += lossOf(kernels, { net, loss, part, directory, costs, share: 0 });
  arena.f64[sums / 8 + 5]! += count;
}

export const netScore = defineProgram<ScoreOptions, PartitionWork, State>({
  name: 'net-score',
  tables: () => [],
  clocks: () => 1,
  buffers({ data, options, partitions, workers }) {
    const rows = options.isJudged ? workers * chunkRows(options.net) : (data as Samples).rows;
    return [
      { name: 'scores', bytes: rows * scoreBytes(options) },
      { name: 'codes', bytes: rows * codeBytes(options) },
      ...judgedBuffers(rows, options.K, partitions),
    ];
  },
  start: openState,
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

function scoringOf({ host }: Session, trained: TrainedModel, isJudged: boolean): ScoreOptions {
  const facts = trained.facts as NetFacts;
  return {
    net: netIn(facts),
    weights: placeWeights(host, trained),
    loss: lossIn(facts),
    means: tensorAt(trained, 'means'),
    scales: tensorAt(trained, 'scales'),
    K: facts.classes.length,
    code: facts.task === 'autoencoder' ? codeLayer(facts) : -1,
    isJudged,
  };
}

function scoreRows(
  session: Session,
  trained: TrainedModel,
  data: Samples,
  { isJudged }: Pick<ScoreOptions, 'isJudged'>,
) {
  const { kernels: userKernels } = trained.facts as NetFacts;
  const options = scoringOf(session, trained, isJudged);
  return runHere(session, netScore, { data, options, userKernels });
}

/** The outputs of a network for each row, without any conversion. */
export async function outputsOf(
  session: Session,
  trained: TrainedModel,
  data: Samples,
): Promise<CodePredictions> {
  const { outputs: columns } = trained.facts as NetFacts;
  const { kernels, arena } = session.host;
  const options = { ...scoringOf(session, trained, false), loss: undefined, K: 0 };
  const scores = bufferOf(await runHere(session, netScore, { data, options }), 'scores');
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
  const all = await together(session.world, 'scores', async (talk) => {
    const run = await scoreRows(session, trained, data, { isJudged: true });
    const shares = await talk.exchange(totalsOf(session, run, 6));
    return shares.reduce((sum, share) => sum.map((x, i) => x + share[i]!));
  });
  const loss = all[4]! / all[5]!;
  const { task } = trained.facts as NetFacts;
  if (task === 'autoencoder') return { loss, metrics: { loss } };
  return { loss, metrics: judgedMetrics(all, task === 'classification') };
}

export async function predictNet(
  session: Session,
  trained: TrainedModel,
  data: Samples,
): Promise<Predictions> {
  const run = await scoreRows(session, trained, data, { isJudged: false });
  const facts = trained.facts as NetFacts;
  const { classes, task } = facts;
  const { f32, f64 } = session.host.arena;
  const { rows } = data;
  if (task === 'autoencoder') {
    const columns = facts.hidden[codeLayer(facts)]!;
    const at = bufferOf(run, 'codes') / 4;
    return { kind: 'codes', columns, values: f32.subarray(at, at + rows * columns) };
  }
  if (task === 'regression') {
    const at = bufferOf(run, 'numbers') / 8;
    return { kind: 'numbers', values: Float32Array.from(f64.subarray(at, at + rows)) };
  }
  return judgedClasses(session, run, rows, classes);
}
