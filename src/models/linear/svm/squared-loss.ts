// Minimizes squared losses on sparse rows by the solvers that svm shares with other models: the consensus solver, or
// Newton's method with vectors that are sharded over several hosts, one class after the other.
//
// The cost of a row is its weight times the weight of its class, and 0 where a fold holds the row out.
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Session } from '../../core/model.ts';
import { balanceClassWeights } from '../../core/sample-weights.ts';
import { countLocalRows } from '../../core/parallel/rows.ts';
import type { ConsensusOptions } from '../solvers/consensus/layout.ts';
import { packConsensusWeights, solveConsensus } from '../solvers/consensus/solve.ts';
import { solveNewton } from '../solvers/newton/solve.ts';
import { losses } from '../solvers/newton/losses.ts';
import { computeMachineScores } from './scores.ts';
import type { MarginRequest, MarginProblem } from './solve.ts';
import { holdoutStride } from '../solvers/dual-svm/layout.ts';
import { readLabels } from '../../core/read-labels.ts';
import { writeFoldMask } from '../../core/inner-splits.ts';

/** The loss. `machines`: number of classes that are each learnt against the rest; absent for two classes. */
function describeLoss(
  { classes }: Samples,
  { task, epsilon }: Pick<MarginProblem, 'task' | 'epsilon'>,
) {
  if (task === 'numbers') return { loss: { code: losses.tube, shape: epsilon } };
  if (classes.length === 2) return { loss: { code: losses.hinge, shape: 1 } };
  return { loss: { code: losses.hinge, shape: 0 }, machines: classes.length };
}

/**
 * Computes the row costs. `costs` has an f64 for each row of the data set; only this host's rows are filled in.
 * `mask` has one for each row of this host: 0 if the fold holds the row out, else 1. `weighted` is the data with the
 * costs as its weights.
 */
async function computeRowCosts(
  session: Session,
  { data, seed = 1 }: MarginRequest,
  problem: MarginProblem,
) {
  const { arena, kernels } = session.host;
  const { task, classWeights, fold } = problem;
  const localRows = countLocalRows(data);
  const [mask, costs] = [arena.allocate(localRows * 8 + 16), arena.allocate(data.rows * 8 + 16)];
  const at = costs + data.first * 8;
  const cells = arena.f64.subarray(at / 8, at / 8 + localRows).fill(1);
  const { weights } = data;
  if (weights !== undefined)
    cells.set(arena.f64.subarray(weights.at / 8, weights.at / 8 + localRows));
  if (task === 'rest') {
    if (classWeights === 'balanced') await balanceClassWeights(session, data, cells);
    else readLabels(arena, data).forEach((k, row) => (cells[row]! *= classWeights[k]!));
  }
  const weighted: Samples = { ...data, weights: { at, total: data.rows, sum: data.rows } };
  if (fold === undefined) return { costs, mask: 0, weighted };
  writeFoldMask({ arena, kernels, seed }, fold, {
    first: data.first,
    last: data.first + localRows,
    mask,
  });
  kernels.mask_weigh(localRows, mask, at);
  return { costs, mask, weighted };
}

/** Scores of the rows that the fold holds out; all other rows get 0. */
async function computeHoldoutScores(
  session: Session,
  data: Samples,
  { at, width, mask }: Readonly<Record<'at' | 'width' | 'mask', number>>,
): Promise<number> {
  const { f32, f64 } = session.host.arena;
  const addresses = { weights: at, intercept: at + data.columns * width * 4 };
  const scores = await computeMachineScores(session, data, { ...addresses, width });
  const stride = holdoutStride(width);
  const first = scores / 4 + data.first * stride;
  for (let row = 0, localRows = countLocalRows(data); row < localRows; row++) {
    if (f64[mask / 8 + row] === 1) f32.fill(0, first + row * stride, first + (row + 1) * stride);
  }
  return scores;
}

type LimitedRequest = MarginRequest & { readonly tolerance: number; readonly passes: number };

/** Returns a `solution` of the shape that `solveMargin` returns, or a `handover` if the solver stalls. */
export async function solveByConsensus(
  session: Session,
  input: LimitedRequest,
  problem: MarginProblem & Pick<ConsensusOptions, 'loss'>,
) {
  const { data, tolerance, passes } = input;
  const { loss, epsilon, lambda, intercept } = problem;
  const options = { loss, epsilon, lambda, intercept, tolerance, passes };
  const { costs, mask, weighted } = await computeRowCosts(session, input, problem);
  const request = { ...input, data: weighted };
  const { solution, handover } = await solveConsensus(session, request, options);
  if (solution === undefined) return { handover };
  const { at, wrong, ...summary } = solution;
  const { weights: out } = packConsensusWeights(session, { data, options }, at);
  const { machines: width = 1 } = describeLoss(data, problem);
  const held = mask === 0 ? 0 : await computeHoldoutScores(session, data, { at, width, mask });
  const fit = { ...summary, tolerance, converged: summary.gap <= tolerance };
  return { solution: { fit, out, wrong, held, costs } };
}

/** Solves the problem with sharded vectors. The result has the same shape as `solveMargin` returns. */
export async function solveSquaredLoss(
  session: Session,
  input: LimitedRequest,
  problem: MarginProblem,
) {
  const { data, tolerance, passes } = input;
  const { lambda, intercept, from } = problem;
  const loss = describeLoss(data, problem);
  const { machines: width = 1 } = loss;
  const { costs, mask, weighted } = await computeRowCosts(session, input, problem);
  const request = { ...input, data: weighted };
  const options = { ...loss, lambda, intercept, tolerance, passes, ...(from && { from }) };
  const solved = await solveNewton(session, request, options);
  const { at: out, values: _, nonzeros: __, wrong, ...fit } = solved;
  const held = mask === 0 ? 0 : await computeHoldoutScores(session, data, { at: out, width, mask });
  return { fit, out, wrong, held, costs };
}
