// Under an L2 penalty the optimal weights lie in the span of the rows, and no change of orthonormal basis affects the
// objective. So a problem with far more columns than rows is solved on a square matrix (programs.ts).
//
// That matrix is rounded to f32. The result is therefore only a start: the gap is measured on the rows themselves.
import { sumBy, upTo } from '../../../../base/lists.ts';
import type { Samples } from '../../../../engine/dataset/dataset.ts';
import { align } from '../../../../engine/memory/address.ts';
import { gramPanelsBytes } from '../../../../engine/memory/bindings/primal/gram.ts';
import type { Session } from '../../../core/model.ts';
import { countEntries, runLocal } from '../../../core/train/run.ts';
import {
  countTreeVectors,
  estimateBufferBytes,
  type SizeEstimate,
} from '../../../core/train/size-estimate.ts';
import type { Objective } from '../choose.ts';
import { estimatePrimalBytes, type PrimalProblem } from '../primal/solve.ts';
import { countOutputs, type Problem, type Solution } from '../problem.ts';
import { rowSpaceProgram, rowSpaceWeightsProgram } from './programs.ts';

/** Partitions of the sum that gives the weights. */
const sumPartitions = 8;

/** The rows' mean ‖x‖² over nλ, from a few of them; 0 where the row space does not apply. */
export function estimateCondition(
  { kernels }: Pick<Session['host'], 'kernels'>,
  { storage, spill, blocks, rows, columns, stride, scale }: Samples,
  { lambda, path }: Pick<PrimalProblem, 'lambda' | 'path'>,
): number {
  if (!lambda || path > 0 || storage !== 'f32' || spill !== undefined) return 0;
  const { x = 0, rows: available = 0 } = blocks[0] ?? {};
  const sample = upTo(Math.min(8, available));
  const squares = sumBy(sample, (i) => kernels.f32_sum_squares(columns, x + i * stride * 4));
  return (squares * scale ** 2) / (sample.length * rows * lambda);
}

/** The data with the features at `x`, one for each row. */
function replaceFeatures({ schema: _, ...data }: Samples, x: number): Samples {
  const stride = align(data.rows, 4);
  let first = 0;
  const blocks = data.blocks.map((block) => {
    first += block.rows;
    return { ...block, x: x + (first - block.rows) * stride * 4 };
  });
  return { ...data, columns: data.rows, stride, columnNames: [], blocks };
}

/** Bytes of the factor, and of Newton's method on it. */
export function estimateRowSpaceBytes(estimate: SizeEstimate, objective: Objective): number {
  const { data, threads } = estimate;
  const options = { outputs: countOutputs(data, objective.loss).outputs, weights: 1 };
  const setup = { options, partitions: sumPartitions };
  const vectors =
    (countTreeVectors(estimate, sumPartitions) + 2) * data.columns * options.outputs * 8;
  return (
    estimateBufferBytes(rowSpaceProgram, estimate, setup) +
    Math.max(
      threads * gramPanelsBytes(data.rows),
      estimatePrimalBytes({ ...estimate, data: replaceFeatures(data, 0) }, objective),
      vectors,
    )
  );
}

/** Calls `solve` on the square matrix. Returns its iterations, and its weights for the columns of `data`, laid out as in `Solution`. */
export async function solveInRowSpace(
  session: Session,
  {
    data,
    problem: { loss, from },
  }: { readonly data: Samples; readonly problem: Pick<Problem, 'loss' | 'from'> },
  solve: (square: Samples, start: Pick<Problem, 'from'>) => Promise<Solution>,
): Promise<Pick<Solution, 'at' | 'nIter'>> {
  const { arena } = session.host;
  const { outputs } = countOutputs(data, loss);
  const [bytes, interceptBytes] = [data.columns * outputs * 4, outputs * 4];
  const at = arena.allocate(bytes + interceptBytes);
  const mark = arena.mark();
  const { buffers } = await runLocal(session, rowSpaceProgram, {
    data,
    options: { outputs, weights: from?.weights ?? 0 },
    stepNs: (countEntries(data) * data.rows) / 20,
  });
  const solved = await solve(replaceFeatures(data, buffers.rows.byteOffset), {
    ...(from && { from: { ...from, weights: buffers.coordinates.byteOffset } }),
  });
  const result = await runLocal(session, rowSpaceWeightsProgram, {
    data,
    options: { outputs, weights: solved.at, factor: buffers.gram.byteOffset },
    partitions: sumPartitions,
  });
  arena.copy(at, result.buffers.expanded.byteOffset, bytes);
  arena.copy(at + bytes, solved.at + data.rows * interceptBytes, interceptBytes);
  arena.release(mark);
  return { at, nIter: solved.nIter };
}
