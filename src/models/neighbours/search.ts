// Searches the nearest points of rows.
import { roundToDigits } from '../../base/decimal.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import type { Session, TrainedModel } from '../core/model.ts';
import type { ExtraColumn } from '../core/predict/predictions.ts';
import { runPass } from '../core/train/pass.ts';
import { countEntries } from '../core/train/run.ts';
import { findTensor } from '../core/warm-start/axes.ts';
import { listLength, neighboursFind } from './program.ts';
import type { NearestPoints } from './ranks.ts';
import type { PointSet } from './scan.ts';
import { shorten } from './shorten.ts';
import type { PointFacts } from './stored.ts';
import type { Votes } from './votes.ts';

type Points = Pick<TrainedModel<PointFacts & { readonly votes?: Votes }>, 'facts' | 'tensors'>;

export function locatePoints(model: Points): PointSet {
  const { rows: count, entries, metric = 'euclidean' } = model.facts;
  const at = (name: string) => findTensor(model, name)!.at;
  return {
    points: at('points'),
    listed:
      entries === undefined
        ? undefined
        : { starts: at('starts'), columns: at('columns'), values: at('points') },
    centres: at('centres'),
    scales: at('scales'),
    isNormalized: metric === 'cosine',
    count,
    metric,
  };
}

/** Approximate nanoseconds of a search on one thread. */
export const estimateSearchNs = (data: Samples, points: number): number =>
  (countEntries(data) * points) / 8;

export type SearchInput = {
  readonly data: Samples;
  readonly choices?: readonly number[];
  readonly own?: number;
  /** Number of nearest points that are stored for each row. */
  readonly kept?: number;
};

export async function runSearch(session: Session, model: Points, input: SearchInput) {
  const [{ data, choices = [], own = 0, kept = 0 }, points] = [input, locatePoints(model)];
  const short = await shorten(session, data, { ...points, k: listLength({ choices, kept }) });
  const { rows, classes, votes = 'equal' } = model.facts;
  return runPass(session, neighboursFind, {
    data,
    partitions: session.host.threads,
    stepNs: estimateSearchNs(data, rows),
    options: {
      ...points,
      short,
      targets: findTensor(model, 'targets')?.at ?? 0,
      weights: findTensor(model, 'weights')?.at ?? 0,
      K: classes.length,
      votes,
      choices,
      own,
      kept,
    },
  });
}

/** Returns a reader of the `kept` points of each row, or all points if there are fewer. */
export function createListReader(
  near: Float32Array,
  kept: number,
  { rangeFactor = 1 }: PointFacts,
): (row: number) => NearestPoints {
  const cells = new Int32Array(near.buffer, near.byteOffset, near.length);
  return (row) => {
    const [distances, indices]: [number[], number[]] = [[], []];
    for (let at = 2 * row * kept; indices.length < kept && cells[at + 1]! >= 0; at += 2) {
      distances.push(Math.sqrt(near[at]!) / rangeFactor);
      indices.push(cells[at + 1]!);
    }
    return { distances, indices };
  };
}

/** Searches without voting, and returns a reader of each row's list. */
export async function findNearestPoints(
  session: Session,
  model: Points,
  input: { readonly data: Samples; readonly kept: number },
) {
  return createListReader(
    (await runSearch(session, model, input)).buffers.near,
    input.kept,
    model.facts,
  );
}

/** Two columns: the mean distance of a row from its nearest rows, and the names of the first `named`. */
export function describeNeighbours(
  read: (row: number) => NearestPoints,
  { names }: PointFacts,
  named: number,
): readonly [distance: ExtraColumn, nearest: ExtraColumn] {
  const distance = (row: number) => {
    const { distances } = read(row);
    return roundToDigits(distances.reduce((sum, x) => sum + x, 0) / distances.length, 6);
  };
  const readName = (point: number) => names?.[point] ?? String(point + 1);
  const nearest = (row: number) => read(row).indices.slice(0, named).map(readName).join('; ');
  return [
    { name: 'distance', of: distance },
    { name: 'nearest', of: nearest },
  ];
}
