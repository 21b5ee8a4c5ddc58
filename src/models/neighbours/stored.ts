// The saved points of a model, and how a warm start extends them.
import { upTo } from '../../base/lists.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import type { Arena } from '../../engine/memory/arena.ts';
import { allocateIntegers } from '../../engine/memory/integer-arrays.ts';
import type { TrainedModel } from '../core/model.ts';
import type { Axes, Remapping } from '../core/warm-start/axes.ts';
import { checkShape } from '../core/warm-start/warm-start-checks.ts';
import type { StateRules } from '../store/stored-rules.ts';
import { checkGraph, type HnswFacts } from './hnsw/stored.ts';
import { metricCodes, type SearchMetric } from './metric.ts';
import type { Votes } from './votes.ts';

export type PointFacts = {
  readonly classes: readonly string[];
  readonly features: number;
  /** Number of rows in the model. */
  readonly rows: number;
  /** Total number of nonzero entries, if the points are stored sparsely (sparse-points.ts). */
  readonly entries?: number;
  /** Absent for the Euclidean one. */
  readonly metric?: SearchMetric;
  /** The scales include this factor (core/prepare/range-factor.ts), so all distances between points do. */
  readonly rangeFactor?: number;
  /** The points have fine columns (fine-columns.ts), so later rows are read with their remainders. */
  readonly hasRemainders?: true;
  /** Present if the points have a graph index. */
  readonly hnsw?: HnswFacts;
  /** Names of the rows, if their table has a column with names. */
  readonly names?: readonly string[];
};

export type PointModel = Pick<TrainedModel<PointFacts>, 'facts' | 'tensors'>;

export type NeighboursFacts = PointFacts & {
  readonly nNeighbors: number;
  /** Absent in models of version 0.1.0, where all votes are equal. */
  readonly votes?: Votes;
};

/** Checks the points and their scaling, and returns their number. */
export function checkPoints(stored: StateRules, minRows = 1): number {
  const [rows, features] = [stored.count('rows', minRows), stored.count('features', 1)];
  if (stored.fact('metric') !== undefined) stored.choice('metric', Object.keys(metricCodes));
  if (stored.length('starts') > 0) {
    const entries = stored.count('entries', 0);
    const storedEntries = stored.starts('starts', rows);
    stored.check(
      storedEntries === entries,
      `"entries" must be ${storedEntries}, as the tensor "starts" says`,
    );
    stored.integers('columns', entries, [0, features]);
    stored.floats('points', [entries]);
  } else stored.floats('points', [rows, features]);
  stored.floats('centres', [features]);
  stored.floats('scales', [features]);
  if (stored.fact('rangeFactor') !== undefined)
    stored.check(stored.number('rangeFactor') > 0, '"rangeFactor" must be positive');
  if (stored.fact('hasRemainders') !== undefined) {
    const count = stored.length('fineColumns');
    stored.integers('fineColumns', count, [0, features]);
    stored.floats('finePoints', [rows, 2 * count]);
  }
  if (stored.fact('hnsw') !== undefined) checkGraph(stored, rows);
  if (stored.fact('names') !== undefined) {
    stored.check(stored.texts('names').length === rows, `"names" must have ${rows} strings`);
  }
  return rows;
}

/** Renumbers the columns of points that are stored as lists of entries, and the fine columns. */
function remapEntries(arena: Arena, { tensors }: TrainedModel<PointFacts>, { columns }: Remapping) {
  return tensors.map((tensor) => {
    if (tensor.name !== 'columns' && tensor.name !== 'fineColumns') return tensor;
    const entries = arena.i32.subarray(tensor.at / 4, tensor.at / 4 + tensor.shape[0]!);
    return {
      ...tensor,
      at: allocateIntegers(
        arena,
        entries.map((column) => columns[column]!),
      ),
    };
  });
}

/** @throws ERR_CONFIG if the options ask for another metric */
export function declarePointAxes(
  { facts }: TrainedModel<PointFacts>,
  { metric }: { readonly metric: SearchMetric | undefined },
): Axes {
  if (metric) checkShape({ facts: { metric: facts.metric ?? 'euclidean' } }, 'metric', metric);
  const { rangeFactor = 1 } = facts;
  const scaling = { centres: { column: 0 }, scales: { column: 0, initial: rangeFactor } };
  const points = !('entries' in facts) && { points: { column: 1 } };
  return {
    tensors: { ...scaling, ...points },
    // Only columns that are not standardized get a range factor.
    ...(rangeFactor === 1 && {
      scaling: {
        whole: true,
        poolsVectors: true,
        ...(points && { centres: 'centres', keepsCentres: true }),
      },
    }),
    remap: remapEntries,
  };
}

/**
 * Names of the model's existing rows and of the new ones, if all have names. If rows of a table without names are
 * dropped or repeated for their weights, they are named by their row numbers.
 */
export function collectRowNames(
  { ids, rows, rowNumbers }: Samples,
  repeated: Int32Array | undefined,
  from: TrainedModel<PointFacts> | undefined,
): Pick<PointFacts, 'names'> {
  const existing = from === undefined ? [] : from.facts.names;
  // Do not split a part with a single row: it may be a file name that contains a newline.
  const newNames = (ids?.parts ?? []).flatMap((part) =>
    part.rows === 1 ? [part.lines] : part.lines.split('\n'),
  );
  const hasNames = newNames.length === rows;
  if (existing === undefined || (!hasNames && !rowNumbers && !repeated)) return {};
  const names = Array.from(repeated ?? upTo(rows), (row) =>
    hasNames ? newNames[row]! : String((rowNumbers?.[row] ?? row) + 1),
  );
  return { names: [...existing, ...names] };
}
