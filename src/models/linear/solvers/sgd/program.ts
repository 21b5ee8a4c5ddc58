// mlr by mini-batch SGD under bounded staleness: the paper's data-parallel program, which needs only `push`.
//
//   min_W (1/n) Σ_i −c_i ln softmax(Wᵀx_i + b)_{y_i} + λ/2 ‖W‖²        c_i: the weight of the row, 1 on average
//
//   push, partition p, clock c:   B_p the partition's next rows (shuffled once a pass)
//     W ← get(rows of the features in B_p)
//     inc −η_c ( (1/B) Σ_{i ∈ B_p} c_i x_i (softmax(Wᵀx_i) − e_{y_i})ᵀ + λ_j W_j )
//
// Partitions share the batch, so the step does not grow with their number. Sparse rows read and
// write only the features of their batch; feature j is then decayed by λ_j = λ / P(j in a batch),
// which is λ in expectation (Recht et al. 2011, eq. 2). η_c falls linearly from η to 0. Columns of
// different scales and means have steps of their own (step-sizes.ts).
//
// On several hosts, replicated tables come within about 2 % of this test loss, with much less traffic and processor time. They
// cannot replace this program: `bsp` results, checkpoints and the staleness bound all rest on one clock per mini-batch.
import { assert } from '../../../../base/assert.ts';
import { directHostsMax } from '../../../../engine/collectives/levels.ts';
import type { Samples } from '../../../../engine/dataset/dataset.ts';
import { withRowTraffic, type RowTraffic } from '../../../../engine/program/internals.ts';
import {
  defineProgram,
  type PartitionWork,
  type PushContext,
} from '../../../../engine/program/program.ts';
import { createBatchReader, type Batch } from '../../../../engine/dataset/rows/batches.ts';
import type { Execution } from '../../../core/model.ts';
import { partitionRows, storageCode, unpackBytes } from '../../../core/parallel/rows.ts';
import { mlrShape, type MlrShape } from '../../mlr/shape.ts';
import { createUniformSteps } from './step-sizes.ts';
import { callKernel } from '../../../core/solver/buffers.ts';
import { softmaxWorkBytes } from '../../../../engine/memory/bindings/models/softmax.ts';

export type MlrSgdOptions = {
  readonly lambda: number;
  readonly intercept: boolean;
  readonly learningRate: number;
  readonly batchSize: number;
  readonly maxIter: number;
  /** Byte offset, on this host, of the step sizes of each weight row (step-sizes.ts). If absent, all rows step alike. */
  readonly steps?: number;
  /** For sparse data. */
  readonly traffic?: RowTraffic | undefined;
};

type Partition = { readonly getBatch: ReturnType<typeof createBatchReader>; loss: number };

type State = {
  readonly data: Samples;
  readonly shape: MlrShape;
  readonly clocksPerPass: number;
  readonly partitions: Map<number, Partition>;
  /** Kernel workspace, batch directory, and for sparse data the batch's feature list. */
  readonly work: number;
  readonly steps: number;
  readonly sparse: { marks: number; list: number; positions: number; directory: number };
  /** The batch that `reads` prepared and `push` consumes. */
  batch: Batch;
  features: number;
};

const tableName = 'weights';

function asSamples(data: unknown): Samples {
  const samples = data as Samples;
  assert(samples.kind === 'samples', 'mlr trains on samples');
  return samples;
}

export function clocksPerPass(rows: number, batchSize: number): number {
  return Math.max(1, Math.round(rows / batchSize));
}

/**
 * True if a worker can take several steps without those of others. On a sorted file these steps would all favour its
 * own classes. Otherwise each batch has rows of all partitions, and their order does not matter.
 */
export function canDrift({ hosts, policy }: Execution): boolean {
  if (policy === undefined) return hosts > 1;
  return policy.consistency === 'async' || policy.staleness > 1;
}

/** True if a read misses nearly all of the last clock: on so many hosts, no host's share of it counts for much. */
export const hasDelayedSteps = ({ hosts, policy }: Pick<Execution, 'hosts' | 'policy'>): boolean =>
  hosts > directHostsMax && policy?.consistency !== 'async' && policy?.staleness !== 0;

/** The rows of partition `p` that the clock visits. */
function nextBatch(ctx: PushContext<MlrSgdOptions, State>, partition: number): Batch {
  const { state, clock } = ctx;
  const { clocksPerPass: steps, data } = state;
  let local = state.partitions.get(partition);
  if (local === undefined) {
    const rows = partitionRows(data.rows, ctx.partitions, partition);
    local = { getBatch: createBatchReader(ctx, data, { rows, steps }), loss: 0 };
    state.partitions.set(partition, local);
  }
  const seedForPass = (pass: number) => ctx.prngAt(pass * steps).uint32() | 1;
  return local.getBatch(Math.floor(clock / steps), clock % steps, seedForPass);
}

export const mlrSgd = defineProgram<MlrSgdOptions, PartitionWork, State>({
  name: 'mlr-sgd',

  tables({ data, options }) {
    const samples = asSamples(data);
    const shape = mlrShape(samples, options.intercept);
    const access = samples.storage === 'csr' ? 'rows' : 'snapshot';
    const spec = { name: tableName, rows: shape.rows, columns: shape.classes, access } as const;
    return [{ ...spec, ...withRowTraffic(options.traffic) }];
  },

  clocks: ({ data, options }) =>
    options.maxIter * clocksPerPass(asSamples(data).rows, options.batchSize),

  passClocks: ({ data, options }) => clocksPerPass(asSamples(data).rows, options.batchSize),
  checkpoint: () => ({}),

  start(ctx) {
    const data = asSamples(ctx.data);
    const shape = mlrShape(data, ctx.options.intercept);
    const { arena } = ctx;
    const dense = data.storage === 'csr' ? 0 : softmaxWorkBytes(data.columns, shape.classes);
    const work = arena.allocate(Math.max(unpackBytes(data, shape.rowBytes), dense));
    const batchRows = Math.ceil((2 * ctx.options.batchSize) / ctx.partitions) + 16;
    const longest = data.storage === 'csr' ? shape.features : 0;
    const marks = arena.allocate(longest * 4 + 16);
    arena.i32.fill(-1, marks / 4, marks / 4 + longest);
    // The largest possible batch may have very many entries: reserve space for rows of full length, or for all
    // entries of the data, whichever is less. Pages take memory only once they are touched.
    const entries = Math.min(data.nonzeros, batchRows * longest) * 4 + 16;
    const list = arena.allocate((shape.rows + 1) * 4 + 16);
    const positions = arena.allocate(entries);
    const directory = arena.allocate(batchRows * 16);
    return {
      data,
      shape,
      work,
      partitions: new Map<number, Partition>(),
      clocksPerPass: clocksPerPass(data.rows, ctx.options.batchSize),
      steps: ctx.options.steps ?? createUniformSteps(arena, shape, ctx.options.lambda),
      sparse: { marks, list, positions, directory },
      batch: { at: 0, count: 0, weights: 0 },
      features: shape.features,
    };
  },

  reads(ctx, { partition }) {
    const { state, kernels, arena } = ctx;
    state.batch = nextBatch(ctx, partition);
    if (state.data.storage !== 'csr') return {};
    const { marks, list, positions, directory } = state.sparse;
    const { at, count } = state.batch;
    state.features = kernels.batch_columns(count, at, marks, list, positions, directory);
    state.batch = { ...state.batch, at: directory };
    if (state.shape.fitIntercept) arena.i32[list / 4 + state.features] = state.shape.features;
    const rows = state.features + (state.shape.fitIntercept ? 1 : 0);
    return { [tableName]: { at: list, count: rows } };
  },

  push(ctx, { partition, clock }) {
    const { state, options } = ctx;
    const { shape, data, batch, features, work } = state;
    const weights = ctx.table(tableName);
    const rows = features + (shape.fitIntercept ? 1 : 0);
    const sparse = data.storage === 'csr';
    const delta = sparse ? weights.incRows(state.sparse.list, rows) : weights.incRange(0, rows);
    const intercept = shape.fitIntercept ? 1 : 0;
    // G += Σ x_i (p_i − e_{y_i})ᵀ
    const { rowBytes } = shape;
    const loss = callKernel(ctx, 'mlr_gradient', {
      storage: storageCode[data.storage],
      count: batch.count,
      directory: batch.at,
      d: features,
      scale: data.scale,
      K: shape.classes,
      rowBytes,
      intercept,
      weights: batch.weights,
      w: weights.at,
      g: delta,
      work,
    });
    const pass = Math.floor(clock / state.clocksPerPass);
    const clocks = options.maxIter * state.clocksPerPass;
    const rate = options.learningRate * (1 - clock / clocks);
    // Δ ← −η (G / B + λ W), the decay shared out over the partitions of the batch
    callKernel(ctx, 'mlr_sgd_step', {
      rows,
      rowBytes,
      intercept,
      rate: rate / options.batchSize,
      share: rate / ctx.partitions,
      list: sparse ? state.sparse.list : 0,
      steps: state.steps,
      w: weights.at,
      delta,
      work,
    });
    const local = state.partitions.get(partition);
    if (local === undefined) return;
    local.loss += loss;
    if ((clock + 1) % state.clocksPerPass === 0) {
      const { first, last } = partitionRows(data.rows, ctx.partitions, partition);
      ctx.report({ iteration: pass + 1, loss: local.loss, rows: last - first });
      local.loss = 0;
    }
  },
});
