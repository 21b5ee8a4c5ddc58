// Predicts this host's rows with a factorization machine.
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { createRowReader, rowIndexBytes, visitRows } from '../../../engine/dataset/rows/blocks.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import { allocateIntegers } from '../../../engine/memory/integer-arrays.ts';
import {
  defineProgram,
  type Context,
  type PartitionWork,
} from '../../../engine/program/program.ts';
import { findTensor, viewFloats } from '../../core/warm-start/axes.ts';
import type { Session, TrainedModel } from '../../core/model.ts';
import {
  countLocalRows,
  partitionRows,
  storageCode,
  unpackBytes,
} from '../../core/parallel/rows.ts';
import type { Predictions } from '../../core/predict/predictions.ts';
import { countEntries, runLocal, sumsBytes, viewBufferF64 } from '../../core/train/run.ts';
import {
  predictFromScores,
  readClassPredictions,
  scoringBuffers,
} from '../../core/evaluate/scoring.ts';
import { callKernel } from '../../core/solver/buffers.ts';
import { tensorAddress } from '../../core/warm-start/warm-start-checks.ts';
import { linkCode } from '../../core/predict/link-functions.ts';
import { fetchRows } from './fetch-rows.ts';
import { countOutputs, listCentredColumns, type FmFacts } from './stored.ts';

type Address =
  | 'table'
  | 'intercept'
  | 'centres'
  | 'scales'
  | 'centred'
  | 'peaks'
  | 'marks'
  | 'before';
/** `K`: number of classes. `entriesMax`: the length of the longest row, with the centred columns. */
type Options = Pick<FmFacts, 'rank' | 'mean' | 'deviation'> &
  Readonly<Record<Address | 'K' | 'outputs' | 'entriesMax', number>>;

const chunkRows = 256;

function start(ctx: Context<Options>) {
  const data = ctx.data as Samples;
  const { outputs, entriesMax } = ctx.options;
  const operands = {
    ...ctx.options,
    storage: storageCode[data.storage],
    d: data.columns,
    scale: data.scale,
    scores: ctx.array('f32', chunkRows * (outputs + 1)).byteOffset,
    address: ctx.array('i32', entriesMax),
    value: ctx.array('f32', entriesMax),
    clipped: ctx.array('f32', entriesMax),
    work: data.storage === 'csr' ? 0 : ctx.arena.allocate(unpackBytes(data, 0)),
  };
  const reader = createRowReader(ctx, data, {
    directory: ctx.buffer('directory'),
    grain: chunkRows,
  });
  return { operands, reader };
}

export const fmPredict = defineProgram<Options, PartitionWork, ReturnType<typeof start>>({
  name: 'fm-predict',
  tables: () => [],
  clocks: () => 1,
  buffers: ({ data, options, partitions }) => [
    { name: 'directory', bytes: rowIndexBytes(data as Samples) },
    ...scoringBuffers((data as Samples).rows, options.K, partitions),
  ],
  start,
  push(ctx, { partition }) {
    const { operands, reader } = ctx.state;
    const { K, outputs: width, mean: base, scores } = operands;
    const link = linkCode[K === 0 ? 'sum' : K === 2 ? 'logistic' : 'softmax'];
    const sums = ctx.buffer('sums') + partition * sumsBytes;
    const range = partitionRows((ctx.data as Samples).rows, ctx.partitions, partition);
    reader.open(range);
    visitRows(reader, range, ({ first, last, directory }) => {
      ctx.poll();
      const chunk = { row: first, count: last - first, directory };
      callKernel(ctx, 'fm_scores', operands, chunk);
      predictFromScores(ctx, chunk, { K, width, link, base, factors: 0, scores, sums });
    });
  },
});

function measureLongestRow({ i32 }: Arena, { storage, columns, blocks }: Samples): number {
  if (storage !== 'csr') return columns;
  let longest = 1;
  for (const { rows, rowStart } of blocks) {
    for (let at = rowStart / 4; at < rowStart / 4 + rows; at++)
      longest = Math.max(longest, i32[at + 1]! - i32[at]!);
  }
  return longest;
}

export async function predictFm(
  session: Session,
  trained: TrainedModel,
  data: Samples,
): Promise<Predictions> {
  const { arena } = session.host;
  const { classes, rank, mean, deviation } = trained.facts as FmFacts;
  const model = await fetchRows(session, trained, data);
  const centres = findTensor(model, 'centres');
  const centred = centres ? listCentredColumns(viewFloats(arena, centres)) : [];
  const options: Options = {
    rank,
    mean,
    deviation,
    K: classes.length,
    outputs: countOutputs({ classes }),
    entriesMax: measureLongestRow(arena, data) + centred.length,
    table: tensorAddress(model, 'embeddings'),
    intercept: tensorAddress(model, 'intercept'),
    centres: tensorAddress(model, 'centres'),
    scales: tensorAddress(model, 'scales'),
    centred: allocateIntegers(arena, Int32Array.from([...centred, data.columns])),
    peaks: tensorAddress(model, 'peaks'),
    marks: tensorAddress(model, 'marks'),
    before: tensorAddress(model, 'before'),
  };
  const stepNs = countEntries(data) * options.outputs * rank;
  const result = await runLocal(session, fmPredict, { data, options, stepNs });
  const rows = countLocalRows(data);
  if (classes.length > 0) return readClassPredictions(session, result, rows, classes);
  return {
    kind: 'numbers',
    values: Float32Array.from(viewBufferF64(session, result, 'numbers').subarray(0, rows)),
  };
}
