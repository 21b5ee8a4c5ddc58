// Calls a coordinate method's `update` and `penalty` on the scheduler.
//
//   a variable's move   √Σ Δ_j² ‖x_j‖², over its vectors: about how far the scores move. It is the variable's priority
import { formatExcerpt, SystemError } from '../../../base/errors.ts';
import { sumBy } from '../../../base/lists.ts';
import type { Prng } from '../../../base/prng.ts';
import type { Driver } from './driver.ts';
import type { Options, VariableContext } from './types.ts';
import { refuseMember, requireSingle } from './variables.ts';
import { requireNumber, toNumbers } from './worker.ts';

class VariableView implements VariableContext<Options> {
  readonly options: Options;
  readonly data: Driver['setup']['data'];
  readonly variable: number;
  readonly values: readonly number[];
  isIntercept: boolean;
  readonly #labels: Driver['labels'];

  constructor(driver: Driver, variable: number, values: readonly number[]) {
    this.options = driver.setup.options;
    this.data = driver.setup.data;
    this.variable = variable;
    this.values = values;
    this.isIntercept = variable === driver.variables.intercept;
    this.#labels = driver.labels;
  }

  get value(): number {
    return requireSingle(this.values, 'value', 'values');
  }

  get y(): number {
    const remedy = 'a column has no label: use ctx.y in push';
    return this.#labels?.[this.variable] ?? refuseMember('y', 'rows', remedy);
  }
}

const viewVariable = (driver: Driver, variable: number) => {
  const values = driver.variables.listVectors(variable).map((vector) => driver.values[vector]!);
  return new VariableView(driver, variable, values);
};

/** By partition, and then by picked variable. */
export type Partials = readonly (readonly (number | readonly number[])[])[];

const describeShape = (result: number | readonly number[]) =>
  typeof result === 'number' ? 'a number' : `a list of ${result.length}`;

/** Adds up the results of the picked variable at `position`, in the order of the partitions. @throws ERR_PROGRAM */
function sumPartials(partials: Partials, position: number, variable: number) {
  const first = partials[0]![position]!;
  const totals = typeof first === 'number' ? [0] : first.map(() => 0);
  for (const results of partials) {
    const result = results[position]!;
    if (typeof result === 'number' && typeof first === 'number') totals[0]! += result;
    else if (typeof result !== 'number' && describeShape(result) === describeShape(first))
      result.forEach((term, i) => (totals[i]! += term));
    else {
      const rule = 'push must return equally many numbers in all partitions';
      const actual = `${describeShape(first)} and ${describeShape(result)}`;
      throw new SystemError('ERR_PROGRAM', `${rule}, got ${actual} for variable ${variable}`);
    }
  }
  return typeof first === 'number' ? totals[0]! : totals;
}

/** @throws ERR_PROGRAM, ERR_NOT_FINITE */
function checkValues(values: readonly number[], count: number, { variable, total }: Inputs): void {
  if (values.length !== count) {
    const rule = `update must return a value for each column of variable ${variable}, which has ${count}`;
    throw new SystemError('ERR_PROGRAM', `${rule}, got ${values.length}`);
  }
  // The model has float32 weights.
  const invalid = values.find((value) => !Number.isFinite(Math.fround(value)));
  if (invalid === undefined) return;
  const what = `update returned ${invalid} for variable ${variable}, whose total is ${formatExcerpt(total)}`;
  const remedy = 'training diverged, or divided by 0: check push and update, or shorten the step';
  throw new SystemError('ERR_NOT_FINITE', `${what}; ${remedy}`);
}

type Inputs = { readonly variable: number; readonly total: number | readonly number[] };

/** The values that `update` gives a variable. One whose vectors are all zeros keeps its values. */
function computeValues(driver: Driver, inputs: Inputs, prng: Prng): readonly number[] {
  const { ctx, method, squaredNorms, epoch, user: state } = driver;
  const vectors = driver.variables.listVectors(inputs.variable);
  const view = viewVariable(driver, inputs.variable);
  const squaredNorm = sumBy(vectors, (vector) => squaredNorms[vector]!);
  if (squaredNorm === 0) return view.values;
  const { kernels, userKernels } = ctx;
  const rest = { total: inputs.total, squaredNorm, epoch, prng, state, kernels, userKernels };
  const result = toNumbers(method.update(Object.assign(view, rest)), 'update');
  const values = typeof result === 'number' ? [result] : result;
  checkValues(values, vectors.length, inputs);
  return values;
}

type Phase = {
  readonly picked: readonly number[];
  readonly partials: Partials;
  readonly prng: Prng;
};

/** Returns the move of each picked variable. `isTrial`: the values stay as they are. */
export function updateVariables(driver: Driver, phase: Phase, isTrial = false): Float64Array {
  const { values, squaredNorms, changes } = driver;
  return Float64Array.from(phase.picked, (variable, position) => {
    const total = sumPartials(phase.partials, position, variable);
    const next = computeValues(driver, { variable, total }, phase.prng);
    let squares = 0;
    driver.variables.listVectors(variable).forEach((vector, k) => {
      const amount = next[k]! - values[vector]!;
      squares += amount * amount * squaredNorms[vector]!;
      if (isTrial || amount === 0) return;
      // A message between threads has no −0 either.
      values[vector] = next[k]! + 0;
      changes.vectors.push(vector);
      changes.amounts.push(amount);
    });
    return Math.sqrt(squares);
  });
}

/** The largest move that would take a variable to 0. The intercept counts only if all others are 0. */
export function measureLargestValue({ values, squaredNorms, variables }: Driver): number {
  let largest = 0;
  for (let variable = 0; variable < variables.count; variable++) {
    if (variable === variables.intercept && largest > 0) break;
    const squares = sumBy(
      variables.listVectors(variable),
      (j) => values[j]! ** 2 * squaredNorms[j]!,
    );
    largest = Math.max(largest, squares);
  }
  return Math.sqrt(largest);
}

export function sumPenalties(driver: Driver): number {
  const { ctx, method, variables, setup } = driver;
  if (method.penalty === undefined) return 0;
  let sum = 0;
  const add = (view: VariableView) => (sum += requireNumber(method.penalty!(view), 'penalty'));
  if (method.variables === 'rows') {
    ctx.buffers['#weights'].forEach((weight, column) => {
      const isIntercept = column === setup.data.columns;
      add(Object.assign(new VariableView(driver, column, [weight]), { isIntercept }));
    });
    return sum;
  }
  for (let variable = 0; variable < variables.count; variable++)
    if (variable !== variables.intercept) add(viewVariable(driver, variable));
  return sum;
}
