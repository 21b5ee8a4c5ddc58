// Searches the nearest points (../core/parallel/points.ts) of rows. Every host does this for all of its rows.
import { addInverseDistanceVotes } from './inverse-distance.ts';
import { splitRange } from '../../base/ranges.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import { scoringBuffers, predictFromScores } from '../core/evaluate/scoring.ts';
import { linkCode } from '../core/predict/link-functions.ts';
import { callKernel, f32, viewSums } from '../core/solver/buffers.ts';
import { sharedVotes, type Votes } from './votes.ts';
import type { Chunk } from '../core/solver/partition.ts';
import { defineState, Solver, type SolverSetup } from '../core/solver/solver.ts';
import { metricCodes } from './metric.ts';
import { countChunkRows, createScanner, type PointSet } from './scan.ts';

/** Metrics are summed by groups of this many rows, so that they do not depend on the number of partitions. */
const groupRows = 16;

const countRowGroups = ({ rows }: Samples): number => Math.ceil(rows / groupRows);

type FindOptions = PointSet & {
  readonly targets: number;
  /** Address of the points' vote weights (f32); 0 if all are 1. */
  readonly weights: number;
  /** Number of classes; 0 for regression. */
  readonly K: number;
  /** The values of k to evaluate; none for a search alone. */
  readonly choices: readonly number[];
  readonly votes: Votes;
  /** Leave-one-out: address of each row's own point index (i32), which does not vote. 0 if the rows are new. */
  readonly own: number;
  /** Number of nearest points that are stored for each row. */
  readonly kept: number;
};

/** Number of points to find per row: k + 1, as the last one's distance scales the votes, but at least `kept`. */
export const listLength = ({ choices, kept }: Pick<FindOptions, 'choices' | 'kept'>): number =>
  Math.max((choices.at(-1) ?? 0) + 1, kept);

const solver = new Solver({
  name: 'neighbours-find',
  shape: (setup: SolverSetup<FindOptions>) => ({
    ...setup.options,
    rows: setup.data.rows,
    groups: countRowGroups(setup.data),
    chunkRows: countChunkRows(
      setup.data,
      setup.options,
      listLength(setup.options),
      setup.partitions,
    ),
  }),
  buffers: ({ rows, K, groups, choices, kept }) => ({
    // The sums of all groups of rows for the first choice of k, then those for the second, and so on.
    ...scoringBuffers(rows, K, choices.length * groups),
    // For each point its squared distance, and its index as an i32.
    near: f32(rows * kept * 2),
  }),
  chunkRows: (shape) => shape.chunkRows,
});
type Worker = typeof solver.DirectWorker;

const getState = defineState((ctx: Worker) => {
  const { arena, options, shape } = ctx;
  const rows = Math.min(
    shape.chunkRows,
    shape.rows,
    groupRows * Math.ceil(shape.groups / ctx.partitions),
  );
  return {
    ...createScanner(ctx, { rows, k: listLength(options) }),
    scores: arena.allocate(groupRows * (options.K + 2) * 4),
  };
});

/** Fills the lists of a chunk's rows with their nearest points, and their squared distances. */
function findPoints(ctx: Worker, chunk: Chunk): void {
  const { arena, options } = ctx;
  const { lists, scan } = getState(ctx);
  const [{ count, row }, k] = [chunk, listLength(options)];
  arena.f32[lists / 4] = Infinity;
  arena.i32[lists / 4 + 1] = -1;
  for (let filled = 8, bytes = count * k * 8; filled < bytes; filled *= 2) {
    arena.copy(lists + filled, lists, Math.min(filled, bytes - filled));
  }
  // Equal votes for classes are only counted, so their order does not matter.
  const { votes, K, weights, choices, kept: ranked, own, metric } = options;
  const voters = votes === 'equal' && K > 0 && weights === 0 ? choices[0]! : 0;
  scan(chunk, { own: own && own + row * 4, ranked, voters });
  ctx.kernels.near_square_distances(count * k, metricCodes[metric], lists);
}

/** Predicts a group of rows from their `lists`, for each choice of k. */
function countVotes(
  ctx: Worker,
  rows: Pick<Chunk, 'row' | 'count' | 'directory'>,
  lists: number,
): void {
  const { options, shape, buffers } = ctx;
  const { choices, K, targets, weights, votes } = options;
  const { scores } = getState(ctx);
  const isNearer = votes === 'nearer';
  const link = linkCode[isNearer && K > 0 ? 'softmax' : 'votes'];
  // Inverse distances sum to far fewer votes than there are neighbours.
  const votesMin = votes === 'distance' ? 0.01 : 0.5;
  const common = {
    count: rows.count,
    k: listLength(options),
    lists,
    targets,
    weights,
    K,
    prior: sharedVotes,
    scores,
  };
  choices.forEach((most, i) => {
    if (votes === 'distance') addInverseDistanceVotes(ctx.arena, { ...common, most });
    else callKernel(ctx, isNearer ? 'near_shares' : 'near_votes', { most }, common);
    const sums = viewSums(buffers.sums, i * shape.groups + rows.row / groupRows).fill(0).byteOffset;
    const scoring = { K, width: K, link, base: 0, factors: 0, scores, sums, votesMin };
    predictFromScores(ctx, rows, scoring);
  });
}

export const neighboursFind = solver.localProgram((ctx, { index, scan }) => {
  const { arena, options, shape, buffers } = ctx;
  const { lists } = getState(ctx);
  const [listBytes, keptBytes] = [listLength(options) * 8, options.kept * 8];
  const search = (chunk: Chunk) => {
    const { row, count, directory } = chunk;
    findPoints(ctx, chunk);
    for (let i = 0; i < count && keptBytes > 0; i++)
      arena.copy(buffers.near.byteOffset + (row + i) * keptBytes, lists + i * listBytes, keptBytes);
    for (let i = 0; i < count && options.choices.length > 0; i += groupRows) {
      const group = {
        row: row + i,
        count: Math.min(groupRows, count - i),
        directory: directory + 16 * i,
      };
      countVotes(ctx, group, lists + i * listBytes);
    }
  };
  const { first, last } = splitRange(shape.groups, ctx.partitions, index);
  const toRow = (group: number) => Math.min(shape.rows, group * groupRows);
  scan(search, { first: toRow(first), last: toRow(last) });
});
