// Fits a logarithmic pool of classifiers, p(k) ∝ Π_m p_m(k)^w_m, to their out-of-fold probabilities:
//
//   minimize  Σ_i c_i · −ln p(y_i | x_i) + λ/2 ‖w − 1/M‖²   over w ≥ 0
//
// It is a stacked logistic regression with one weight per member. The weights need not sum to 1, so it also corrects
// members that are too sure or too cautious. The method is Newton's, with coordinate descent on each quadratic model.
import { sumBy, upTo } from '../../base/lists.ts';
import { cellCost, forEachInSteps, type Steps } from '../../base/steps.ts';
import { toBoundedLog } from '../ensemble/outputs.ts';
import { summarizeWeights } from '../metrics/weights.ts';
import type { HeldOutRows } from './runner.ts';

/** λ, in rows of mean weight. It keeps the weights of similar members alike. */
const penalty = 8;
const [iterationsMax, halvingsMax, sweeps] = [20, 10, 200];
/** The fit ends when a step lowers the objective by less than this share. */
const tol = 1e-6;

/** `logs`: of each member, rows × classes. */
type Problem = Omit<HeldOutRows, 'values'> & {
  readonly logs: readonly Float64Array[];
  readonly classes: number;
};

export function* toLogs(members: readonly Float64Array[]): Steps<Float64Array[]> {
  const logs = members.map(({ length }) => new Float64Array(length));
  for (const [m, values] of members.entries())
    yield* forEachInSteps(values.length, cellCost, (i) => (logs[m]![i] = toBoundedLog(values[i]!)));
  return logs;
}

/** The pool's probabilities, rows × classes. */
export function* poolProbabilities(
  { logs, classes }: Pick<Problem, 'logs' | 'classes'>,
  w: readonly number[],
): Steps<Float64Array> {
  const p = new Float64Array(logs[0]!.length);
  yield* forEachInSteps(p.length / classes, classes * (cellCost + logs.length), (row) => {
    const at = row * classes;
    let [largest, total] = [-Infinity, 0];
    for (let i = at; i < at + classes; i++) {
      for (let m = 0; m < logs.length; m++) p[i]! += w[m]! * logs[m]![i]!;
      largest = Math.max(largest, p[i]!);
    }
    for (let i = at; i < at + classes; i++) total += p[i] = Math.exp(p[i]! - largest);
    for (let i = at; i < at + classes; i++) p[i]! /= total;
  });
  return p;
}

type Expansion = {
  readonly w: readonly number[];
  readonly loss: number;
  readonly gradient: readonly number[];
  readonly hessian: readonly (readonly number[])[];
};

/** The objective at `w`, with its gradient and Hessian. */
function* expand(problem: Problem, lambda: number, w: readonly number[]): Steps<Expansion> {
  const { logs, classes, labels, weights } = problem;
  const M = w.length;
  const p = yield* poolProbabilities(problem, w);
  let loss = (lambda / 2) * sumBy(w, (weight) => (weight - 1 / M) ** 2);
  const gradient = w.map((weight) => lambda * (weight - 1 / M));
  const hessian = w.map((_, m) => w.map((__, n) => (m === n ? lambda : 0)));
  const means = new Float64Array(M);
  yield* forEachInSteps(labels.length, cellCost + classes * M * M, (row) => {
    const [at, label, c] = [row * classes, labels[row]!, weights[row]!];
    loss -= c * Math.log(p[at + label]!);
    for (let m = 0; m < M; m++) {
      const own = logs[m]!;
      means[m] = 0;
      for (let i = at; i < at + classes; i++) means[m]! += p[i]! * own[i]!;
      gradient[m]! += c * (means[m]! - own[at + label]!);
      for (let n = 0; n <= m; n++) {
        let product = 0;
        for (let i = at; i < at + classes; i++) product += p[i]! * own[i]! * logs[n]![i]!;
        hessian[n]![m] = hessian[m]![n]! += c * (product - means[m]! * means[n]!);
      }
    }
  });
  return { w, loss, gradient, hessian };
}

/** The minimum of the quadratic model over w ≥ 0. */
function solveNewtonStep({ w, gradient, hessian }: Expansion): number[] {
  const next = [...w];
  for (let sweep = 0; sweep < sweeps; sweep++) {
    hessian.forEach((row, m) => {
      const slope = row.reduce((sum, h, n) => sum + h * (next[n]! - w[n]!), gradient[m]!);
      next[m] = Math.max(0, next[m]! - slope / row[m]!);
    });
  }
  return next;
}

export function* fitLogPool(problem: Problem): Steps<readonly number[]> {
  const [{ length: M }, { weights }] = [problem.logs, problem];
  const lambda = (penalty * summarizeWeights(weights, weights.length).total) / weights.length;
  let current = yield* expand(
    problem,
    lambda,
    upTo(M).map(() => 1 / M),
  );
  for (let iteration = 0; iteration < iterationsMax; iteration++) {
    const { w, loss } = current;
    let target = solveNewtonStep(current);
    for (let halving = 0; halving < halvingsMax && current.w === w; halving++) {
      const next = yield* expand(problem, lambda, target);
      if (next.loss <= loss) current = next;
      target = target.map((weight, m) => (weight + w[m]!) / 2);
    }
    if (loss - current.loss <= tol * loss) break;
  }
  return current.w;
}
