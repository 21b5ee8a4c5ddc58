// The schedule's part of a custom objective (custom-gradients.ts): its sums, its errors and its initial scores.
import { SystemError } from '../../../base/errors.ts';
import { computeNorm, sumBy, upTo } from '../../../base/lists.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { viewRecord } from '../../core/solver/buffers.ts';
import { sumCells, type BoostScheduler } from './buffers.ts';
import { countObjectiveCells, objectiveCell } from './custom-gradients.ts';
import type { Secant } from './phases.ts';

const listPartitionCells = ({ partitions, options, buffers }: BoostScheduler) =>
  upTo(partitions).map((p) =>
    viewRecord(buffers.objectiveSums, p, countObjectiveCells(options.outputs)),
  );

const findFault = (ctx: BoostScheduler) =>
  listPartitionCells(ctx)
    .find((cells) => cells[objectiveCell.fault]! > 0)
    ?.subarray(objectiveCell.fault);

/** The sums of the last call. `noise`: the ratio Var(gradient) / hessian of a row. */
export function readObjectiveSums(ctx: BoostScheduler) {
  const partitions = listPartitionCells(ctx);
  const add = (cell: number) => sumBy(partitions, (cells) => cells[cell]!);
  const [gradients = [], hessians = []] = [0, 1].map((i) =>
    upTo(ctx.options.outputs).map((k) => add(objectiveCell.byOutput + 2 * k + i)),
  );
  return { gradients, hessians, noise: add(objectiveCell.squares) / (sumBy(hessians) || 1) };
}

/** Hessians suit the residuals if a Newton step goes about the way to the label, within this factor. */
const maxStepError = 4;

/** After a call: the secant of the next one, whose floor is a typical residual. None if the minimum of the loss is not at the label. */
export function chooseSecant(ctx: BoostScheduler): Secant | undefined {
  const add = (cell: number) => sumBy(listPartitionCells(ctx), (cells) => cells[cell]!);
  const [weight = 0, reach = 0, roots = 0, away = 0] = upTo(4).map((i) =>
    add(objectiveCell.residuals + i),
  );
  const size = sumBy(
    upTo(ctx.partitions),
    (p) => ctx.buffers.sums[p * sumCells(ctx.data as Samples) + 4]!,
  );
  const isSuited = reach <= maxStepError * size && size <= maxStepError * reach;
  return roots > 0 && away < size / 1000
    ? { floor: (roots / weight) ** 2, replaces: !isSuited }
    : undefined;
}

function nameRow(
  { options: { heldFrom = Infinity } }: BoostScheduler,
  row: number,
  position: number,
): string {
  if (row > heldFrom) return `row ${row - heldFrom} of the validation set`;
  return Number.isNaN(position)
    ? `row ${row} of those that are not skipped or held out`
    : `row ${position + 1}`;
}

/** @throws ERR_NOT_FINITE for the first row with such a result; ERR_PROGRAM if no tree could grow */
export function checkDerivatives(ctx: BoostScheduler, turn: number): void {
  const fault = findFault(ctx);
  if (fault !== undefined) {
    const [row = 0, position = 0, ...values] = fault.subarray(0, 6);
    const [label = 0, score, gradient, hessian] = values.map((x) => Number(x.toPrecision(7)));
    const found = Number.isFinite(gradient) ? `the Hessian ${hessian}` : `the gradient ${gradient}`;
    const place = `${nameRow(ctx, row, position)} in round ${turn + 1}`;
    const inputs = `label ${(ctx.data as Samples).classes[label] ?? label}, raw score ${score}`;
    const text = `the custom objective gave ${found} for ${place} (${inputs})`;
    throw new SystemError(
      'ERR_NOT_FINITE',
      `${text}\nits results must be finite 32-bit floats for every score`,
    );
  }
  if (turn > 0 || sumBy(readObjectiveSums(ctx).hessians) > 0) return;
  const remedy =
    'fill the arrays gradients and hessians; for a loss without curvature, set hessians to weights';
  throw new SystemError('ERR_PROGRAM', `the custom objective gave no positive Hessian\n${remedy}`);
}

const maxProbes = 30;

/**
 * The constant scores with the lowest loss, by Newton's method. A step is shortened until the gradient does not grow.
 * `evaluate` calls the objective with the given scores; its last call had `start`.
 */
export function* searchInitialScores<Work, Reply>(
  ctx: BoostScheduler,
  start: readonly number[],
  evaluate: (scores: readonly number[]) => Generator<Work, void, Reply>,
): Generator<Work, readonly number[], Reply> {
  let best = { scores: start, ...readObjectiveSums(ctx) };
  for (let probe = 0, share = 1; probe < maxProbes; probe++) {
    const { gradients, hessians, noise } = best;
    const steps = gradients.map((G, k) => (hessians[k]! > 0 ? -G / hessians[k]! : 0));
    // The step is below a tenth of its standard error.
    if (sumBy(steps.map((step, k) => step * step * hessians[k]!)) <= noise / 100) break;
    const scores = best.scores.map((score, k) => score + share * steps[k]!);
    yield* evaluate(scores);
    const next = { scores, ...readObjectiveSums(ctx) };
    const isBetter =
      !findFault(ctx) &&
      sumBy(next.hessians) > 0 &&
      computeNorm(next.gradients) <= computeNorm(gradients);
    if (isBetter) best = next;
    share = isBetter ? Math.min(1, 2 * share) : share / 4;
  }
  return best.scores;
}
