// Minimizes squared losses by the solver of smooth losses (../solvers/newton/program.ts), one class after the other:
// for wide sparse rows, whose vectors are spread over several hosts.
//
// The cost of a row is its weight times the weight of its class, and 0 where a fold holds the row out.
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { truthOf } from '../../core/evaluate.ts';
import type { Session } from '../../core/model.ts';
import { balance } from '../../core/weighing.ts';
import { rowsHere } from '../../core/parallel/rows.ts';
import { solveLosses } from '../solvers/newton/solve.ts';
import { losses } from '../solvers/newton/losses.ts';
import { scoresOf } from './scores.ts';
import type { Asked, Own } from './solve.ts';
import { heldStride } from '../solvers/dual-svm/layout.ts';

/** The loss. `machines`: number of classes that are each learnt against the rest; absent for two classes. */
function lossOf({ classes }: Samples, { task, epsilon }: Pick<Own, 'task' | 'epsilon'>) {
  if (task === 'numbers') return { loss: { code: losses.tube, shape: epsilon } };
  if (classes.length === 2) return { loss: { code: losses.hinge, shape: 1 } };
  return { loss: { code: losses.hinge, shape: 0 }, machines: classes.length };
}

/**
 * Computes the row costs. `costs` has an f64 for each row of the data set; only this host's rows are filled in.
 * `mask` has one for each row of this host: 0 if the fold holds the row out, else 1.
 */
async function costsOf(session: Session, { data, seed = 1 }: Asked, own: Own) {
  const { arena, kernels } = session.host;
  const { task, classWeights, fold } = own;
  const here = rowsHere(data);
  const [mask, costs] = [arena.allocate(here * 8 + 16), arena.allocate(data.rows * 8 + 16)];
  const at = costs + data.first * 8;
  const cells = arena.f64.subarray(at / 8, at / 8 + here).fill(1);
  const { weights } = data;
  if (weights !== undefined) cells.set(arena.f64.subarray(weights.at / 8, weights.at / 8 + here));
  if (task === 'rest') {
    if (classWeights === 'balanced') await balance(session, data, cells);
    else truthOf(arena, data).forEach((k, row) => (cells[row]! *= classWeights[k]!));
  }
  if (fold === undefined) return { costs, mask: 0 };
  kernels.folds_mask(here, data.first, fold.own, fold.of, seed, mask);
  kernels.mask_weigh(here, mask, at);
  return { costs, mask };
}

/** Scores of the rows that the fold holds out; all other rows get 0. */
async function heldScores(
  session: Session,
  data: Samples,
  { at, width, mask }: Readonly<Record<'at' | 'width' | 'mask', number>>,
): Promise<number> {
  const { f32, f64 } = session.host.arena;
  const places = { weights: at, intercept: at + data.columns * width * 4 };
  const held = await scoresOf(session, data, { ...places, width });
  const stride = heldStride(width);
  const first = held / 4 + data.first * stride;
  for (let row = 0, here = rowsHere(data); row < here; row++) {
    if (f64[mask / 8 + row] === 1) f32.fill(0, first + row * stride, first + (row + 1) * stride);
  }
  return held;
}

/** Solves the problem with spread vectors. The result has the same shape as `solveMargin` returns. */
export async function solveSquares(
  session: Session,
  asked: Asked & { readonly tolerance: number; readonly passes: number },
  own: Own,
) {
  const { data, tolerance, passes } = asked;
  const { lambda, intercept, from } = own;
  const loss = lossOf(data, own);
  const { machines: width = 1 } = loss;
  const { costs, mask } = await costsOf(session, asked, own);
  const at = costs + data.first * 8;
  const weights = { at, total: data.rows, sum: data.rows };
  const request = { ...asked, data: { ...data, weights } };
  const options = { ...loss, lambda, intercept, tolerance, passes, ...(from && { from }) };
  const solved = await solveLosses(session, request, options);
  const { at: out, values: _, nonzeros: __, wrong, ...found } = solved;
  const held = mask === 0 ? 0 : await heldScores(session, data, { at: out, width, mask });
  return { found, out, wrong, held, costs };
}
