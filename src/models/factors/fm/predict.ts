// Predicts this host's rows with a factorization machine.
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { allocateCleared, type Arena } from '../../../engine/memory/arena.ts';
import { allocateIntegers } from '../../../engine/memory/integer-arrays.ts';
import { findTensor, viewFloats } from '../../core/warm-start/axes.ts';
import type { Session, TrainedModel } from '../../core/model.ts';
import { unpackBytes } from '../../core/parallel/rows.ts';
import type { Predictions } from '../../core/predict/predictions.ts';
import { runPass } from '../../core/train/pass.ts';
import { countEntries } from '../../core/train/run.ts';
import {
  predictFromScores,
  readClassPredictions,
  scoringBuffers,
} from '../../core/evaluate/scoring.ts';
import { callKernel, viewSums } from '../../core/solver/buffers.ts';
import { tensorAddress } from '../../core/warm-start/warm-start-checks.ts';
import { linkCode } from '../../core/predict/link-functions.ts';
import { fetchRows } from './fetch-rows.ts';
import { countOutputs, listCentredColumns, type FmFacts } from './stored.ts';
import { defineState, Solver, type SolverSetup } from '../../core/solver/solver.ts';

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
type Options = Pick<FmFacts, 'nComponents' | 'mean' | 'deviation'> &
  Readonly<Record<Address | 'K' | 'outputs' | 'entriesMax', number>>;

const chunkRows = 256;

const solver = new Solver({
  name: 'fm-predict',
  shape: ({ data, options: { K }, partitions }: SolverSetup<Options>) => ({ data, K, partitions }),
  buffers: ({ data, K, partitions }) => scoringBuffers(data.rows, K, partitions),
  chunkRows: () => chunkRows,
  workBytes: ({ data }) => (data.storage === 'csr' ? 0 : unpackBytes(data, 0)),
});

const getOperands = defineState(({ arena, options }: typeof solver.DirectWorker) => ({
  ...options,
  scores: allocateCleared(arena, chunkRows * (options.outputs + 1) * 4),
  address: arena.allocate(options.entriesMax * 4),
  value: arena.allocate(options.entriesMax * 4),
  clipped: arena.allocate(options.entriesMax * 4),
}));

export const fmPredict = solver.localProgram((ctx, { index, scan }) => {
  const operands = getOperands(ctx);
  const { K, outputs: width, mean: base, scores } = operands;
  const link = linkCode[K === 0 ? 'sum' : K === 2 ? 'logistic' : 'softmax'];
  const sums = viewSums(ctx.buffers.sums, index).byteOffset;
  scan((chunk) => {
    callKernel(ctx, 'fm_scores', operands, chunk);
    predictFromScores(ctx, chunk, { K, width, link, base, factors: 0, scores, sums });
  });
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
  trained: TrainedModel<FmFacts>,
  data: Samples,
): Promise<Predictions> {
  const { arena } = session.host;
  const { classes, nComponents, mean, deviation } = trained.facts;
  const model = await fetchRows(session, trained, data);
  const centres = findTensor(model, 'centres');
  const centred = centres ? listCentredColumns(viewFloats(arena, centres)) : [];
  const options: Options = {
    nComponents,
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
  const stepNs = countEntries(data) * options.outputs * nComponents;
  const result = await runPass(session, fmPredict, { data, options, stepNs });
  if (classes.length > 0) return readClassPredictions(result, classes);
  return { kind: 'numbers', values: Float32Array.from(result.buffers.numbers) };
}
