// Fits a logarithmic pool of classifiers, p(k) ∝ Π_m p_m(k)^w_m, to their out-of-fold probabilities:
//
//   minimize  Σ_i c_i · −ln p(y_i | x_i) + λ/2 ‖w − 1/M‖²   over w ≥ 0
//
// It is a stacked logistic regression with one weight per member. The weights need not sum to 1, so it also corrects
// members that are too sure or too cautious. The method is Newton's, with coordinate descent on each quadratic model.
import { sumBy, upTo } from '../../base/lists.ts';
import { yieldIfDue } from '../../base/run-cooperatively.ts';
import { toBoundedLog } from '../ensemble/outputs.ts';
import { summarizeWeights } from '../metrics/weights.ts';
import type { HeldOutRows } from './runner.ts';

/** λ, in rows of mean weight. It keeps the weights of similar members alike. */
const penalty = 8;
const [iterationsMax, halvingsMax, sweeps] = [20, 10, 200];
/** The fit ends when a step lowers the objective by less than this share. */
const tolerance = 1e-6;

/** `logs`: of each member, rows × classes. */
type Problem = Omit<HeldOutRows, 'values'> & {
  readonly logs: readonly Float64Array[];
  readonly classes: number;
};

export const toLogs = (members: readonly Float64Array[]) =>
  members.map((values) => values.map(toBoundedLog));

/** The pool's probabilities, rows × classes. */
export function poolProbabilities(
  { logs, classes }: Pick<Problem, 'logs' | 'classes'>,
  w: readonly number[],
): Float64Array {
  const p = new Float64Array(logs[0]!.length);
  logs.forEach((own, m) => own.forEach((log, i) => (p[i]! += w[m]! * log)));
  for (let at = 0; at < p.length; at += classes) {
    let [largest, total] = [-Infinity, 0];
    for (let i = at; i < at + classes; i++) largest = Math.max(largest, p[i]!);
    for (let i = at; i < at + classes; i++) total += p[i] = Math.exp(p[i]! - largest);
    for (let i = at; i < at + classes; i++) p[i]! /= total;
  }
  return p;
}

/** The objective at `w`, with its gradient and Hessian. */
function expand(problem: Problem, w: readonly number[]) {
  const { logs, classes, labels, weights } = problem;
  const M = w.length;
  const p = poolProbabilities(problem, w);
  const lambda = (penalty * summarizeWeights(weights, weights.length).total) / weights.length;
  let loss = (lambda / 2) * sumBy(w, (weight) => (weight - 1 / M) ** 2);
  const gradient = w.map((weight) => lambda * (weight - 1 / M));
  const hessian = w.map((_, m) => w.map((__, n) => (m === n ? lambda : 0)));
  const means = new Float64Array(M);
  labels.forEach((label, row) => {
    const [at, c] = [row * classes, weights[row]!];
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
function solveNewtonStep({ w, gradient, hessian }: ReturnType<typeof expand>): number[] {
  const next = [...w];
  for (let sweep = 0; sweep < sweeps; sweep++) {
    hessian.forEach((row, m) => {
      const slope = row.reduce((sum, h, n) => sum + h * (next[n]! - w[n]!), gradient[m]!);
      next[m] = Math.max(0, next[m]! - slope / row[m]!);
    });
  }
  return next;
}

export async function fitLogPool(problem: Problem): Promise<readonly number[]> {
  const { length: M } = problem.logs;
  let current = expand(
    problem,
    upTo(M).map(() => 1 / M),
  );
  for (let iteration = 0; iteration < iterationsMax; iteration++) {
    const { w, loss } = current;
    let target = solveNewtonStep(current);
    for (let halving = 0; halving < halvingsMax && current.w === w; halving++) {
      await yieldIfDue();
      const next = expand(problem, target);
      if (next.loss <= loss) current = next;
      target = target.map((weight, m) => (weight + w[m]!) / 2);
    }
    if (loss - current.loss <= tolerance * loss) break;
  }
  return current.w;
}
