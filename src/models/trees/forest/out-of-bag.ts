// Out-of-bag evaluation: each row is predicted by the trees that did not see it, and counts by its weight.
import { sumBy } from '../../../base/lists.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { allocateCleared } from '../../../engine/memory/arena.ts';
import type { Session, TrainedModel } from '../../core/model.ts';
import type { Metrics } from '../../core/options/options.ts';
import { averageMetrics } from '../../metrics/compare.ts';
import {
  getResamplingWeights,
  limitResample,
  resampleShards,
  takeUnweighted,
} from '../../resample.ts';
import { evaluateTrees } from '../predict.ts';
import { bagBytes, locateBagRows } from '../score.ts';
import type { TreesMetadata } from '../stored.ts';
import { takeTrainingBins, type TrainingBins } from '../target-encoding/rows.ts';

/** Rows, and the address of a bitmap for each tree: the rows that it was grown on, by default of all hosts. */
type Bagged = {
  readonly data: Samples;
  readonly bags: number;
  readonly hasLocalBags?: boolean;
  readonly trainingBins: TrainingBins | undefined;
};

/** The trees for a target, and the data with this target as its label. */
export type TargetForest = Omit<Bagged, 'bags'> & { readonly trained: TrainedModel<TreesMetadata> };

export type OutOfBag = { readonly error: number; readonly metrics: Metrics };

/**
 * Repeats the rows and their bits in the bags by the rows' weights, to at most `maxRows` rows.
 * All hosts must call this.
 */
async function resampleBags(
  { host: { arena }, world }: Session,
  { data, bags, trainingBins, hasLocalBags = false }: Bagged,
  { trees, maxRows = Infinity }: { readonly trees: number; readonly maxRows?: number },
): Promise<Bagged> {
  const weights = getResamplingWeights(arena, data);
  if (weights === undefined) return { data, bags, trainingBins, hasLocalBags };
  const limit = Math.min(maxRows, limitResample(data));
  const { rows, first, count } = await resampleShards(world, weights, () => limit);
  const [{ bagBytes: fromBytes, firstRow }, toBytes] = [
    locateBagRows(data, hasLocalBags),
    bagBytes(count),
  ];
  const resampled = allocateCleared(arena, trees * toBytes + 16);
  const { u8 } = arena;
  for (let tree = 0; tree < trees; tree++) {
    const [from, to] = [bags + tree * fromBytes, resampled + tree * toBytes];
    for (let i = 0; i < rows.length; i++) {
      const [row, copy] = [firstRow + rows[i]!, first + i];
      u8[to + (copy >> 3)]! |= ((u8[from + (row >> 3)]! >> (row & 7)) & 1) << (copy & 7);
    }
  }
  return {
    data: { ...takeUnweighted(arena, data, rows), rows: count, first },
    bags: resampled,
    trainingBins: trainingBins && takeTrainingBins(arena, trainingBins, rows),
  };
}

const toError = ({ accuracy, rmse = 0 }: Metrics) =>
  accuracy === undefined ? rmse ** 2 : 1 - accuracy;

/** Maximum number of rows that are resampled by their weights for out-of-bag scores. */
const scoredRowsMax = 100_000;

/** Out-of-bag evaluation of all targets: their errors are summed, and their metrics averaged. */
export async function evaluateAllOutOfBag(
  session: Session,
  grown: readonly TargetForest[],
  bags: number,
): Promise<OutOfBag> {
  const all: OutOfBag[] = [];
  for (const { trained, ...target } of grown) {
    const { arena } = session.host;
    const [mark, trees] = [arena.mark(), trained.facts.trees];
    const rows = await resampleBags(
      session,
      { ...target, bags },
      { trees, maxRows: scoredRowsMax },
    );
    all.push(await evaluateOutOfBag(session, trained, rows));
    arena.release(mark);
  }
  return {
    error: all.reduce((sum, { error }) => sum + error, 0),
    metrics: averageMetrics(all.map(({ metrics }) => metrics)),
  };
}

/** The objective of trees that have seen all rows: the sum of the targets' training errors. */
export async function evaluateAllInBag(session: Session, grown: readonly TargetForest[]) {
  const all: Metrics[] = [];
  for (const { trained, ...target } of grown) {
    const mark = session.host.arena.mark();
    const limits = { trees: 0, maxRows: scoredRowsMax };
    const { data, trainingBins } = await resampleBags(session, { ...target, bags: 0 }, limits);
    all.push(await evaluateTrees(session, trained, { data, trainingBins }));
    session.host.arena.release(mark);
  }
  const { accuracy, rmse = 0 } = averageMetrics(all);
  const metrics: Metrics =
    accuracy === undefined ? { trainRmse: rmse } : { trainAccuracy: accuracy };
  return { objective: sumBy(all, toError), metrics };
}

/** Predicts each row by the trees that were grown without it. If no row is out of bag, uses all trees. */
async function evaluateOutOfBag(
  session: Session,
  trained: TrainedModel<TreesMetadata>,
  rows: Bagged,
): Promise<OutOfBag> {
  const outOfBag = await evaluateTrees(session, trained, rows);
  const hasOutOfBag = Object.keys(outOfBag).length > 0;
  const scores = hasOutOfBag
    ? outOfBag
    : await evaluateTrees(session, trained, { data: rows.data });
  const named = Object.entries(outOfBag).map(([name, value]) => {
    return [`outOfBag${name.charAt(0).toUpperCase()}${name.slice(1)}`, value] as const;
  });
  return {
    error: toError(scores),
    metrics: Object.fromEntries(named),
  };
}
