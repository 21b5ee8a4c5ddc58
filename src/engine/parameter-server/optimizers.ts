// Optimizers as table options: pushes write gradients, and the owner of a row takes the step (assembly/tables/optimizers.ts).
import { rows_add_revised } from '../memory/bindings/linalg/reduce.ts';
import {
  optimize_adagrad,
  optimize_adam,
  optimize_ftrl,
  optimize_sgd,
} from '../memory/bindings/tables/optimizers.ts';
import type { Kernels } from '../memory/signatures.ts';
import type { Optimizer, TablePlan, TableSpec } from './types.ts';

const defaults = { l1: 0, l2: 0, initialAccumulator: 0.1, beta1: 0.9, beta2: 0.999, epsilon: 1e-8 };

/** Copies of a row that each optimizer keeps as state. */
const stateRows = { sgd: 0, adagrad: 1, ftrl: 2, adam: 2, adarevision: 4 };

type Rule = readonly [description: string, accepts: (value: number) => boolean];
const positive: Rule = ['> 0', (value) => value > 0];
const nonnegative: Rule = ['>= 0', (value) => value >= 0];
const fraction: Rule = ['from 0 to below 1', (value) => value >= 0 && value < 1];
const rules = new Map(
  Object.entries({
    learningRate: positive,
    l1: nonnegative,
    l2: nonnegative,
    initialAccumulator: positive,
    beta1: fraction,
    beta2: fraction,
    epsilon: positive,
  }),
);

const withDefaults = (optimizer: Optimizer) =>
  ({
    learningRate: NaN,
    ...defaults,
    ...Object.fromEntries(Object.entries(optimizer).filter(([, value]) => value !== undefined)),
  }) as Required<Optimizer>;

/** The reason why a table cannot have its optimizer, or undefined. */
export function findOptimizerProblem({ optimizer, reducer }: TableSpec): string | undefined {
  if (optimizer === undefined) return undefined;
  if (reducer !== undefined) return 'a table has either an optimizer or a reducer';
  if (!Object.hasOwn(stateRows, optimizer?.kind)) {
    return `optimizer must be { kind, learningRate }, with a kind of ${Object.keys(stateRows).join(', ')}`;
  }
  if (
    optimizer.kind === 'adarevision' &&
    (optimizer.l1 || optimizer.l2 || optimizer.initialAccumulator)
  )
    return 'adarevision takes only a learningRate: add penalties to the gradients';
  const { kind: _, ...settings } = withDefaults(optimizer);
  for (const [name, value] of Object.entries(settings)) {
    const rule = rules.get(name);
    if (rule === undefined)
      return `an optimizer has no ${name}; use ${[...rules.keys()].join(', ')}`;
    const isValid = Number.isFinite(value) && rule[1](Math.fround(value));
    if (!isValid) return `optimizer.${name} must be a number ${rule[0]}`;
  }
  return undefined;
}

export const countStateBytes = (kind: Optimizer['kind'], rowBytes: number): number =>
  stateRows[kind] * rowBytes + (kind === 'adam' || kind === 'adarevision' ? 16 : 0);

/** True if the table's deltas are gradients. They mean nothing to a copy of a row, which changes only by its owner's values. */
export const hasOptimizer = ({ reducer }: TablePlan): boolean =>
  typeof reducer?.how === 'object' && 'kind' in reducer.how;

/** Returns the update of a table, with the arguments and result of a reducer. */
export function bindOptimizer(
  kernels: Kernels,
  table: TablePlan,
  optimizer: Optimizer,
  clock: number,
) {
  const {
    kind,
    learningRate: rate,
    l1,
    l2,
    initialAccumulator: initial,
    beta1,
    beta2,
    epsilon,
  } = withDefaults(optimizer);
  const { rowBytes, at: base } = table;
  const { state: states, stateBytes } = table.reducer!;
  return (count: number, rows: number, gradients: number): number => {
    const args = {
      count,
      rowBytes,
      rate,
      l1,
      l2,
      rows,
      gradients,
      base,
      states,
      initial,
      beta1,
      beta2,
      epsilon,
    };
    switch (kind) {
      case 'sgd':
        return optimize_sgd(kernels, args);
      case 'adagrad':
        return optimize_adagrad(kernels, args);
      case 'ftrl':
        return optimize_ftrl(kernels, args);
      case 'adam':
        return optimize_adam(kernels, args);
      case 'adarevision':
        // The kernel takes negative gradients, and is symmetric in their sign.
        return rows_add_revised(kernels, {
          alpha: -rate,
          clock,
          stateBytes,
          count,
          rowBytes,
          rows,
          deltas: gradients,
          base,
          states,
        });
    }
  };
}
