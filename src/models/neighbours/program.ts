// Searches the nearest points (../core/parallel/points.ts) of rows. Every host does this for all of its rows.
import { addInverseDistanceVotes } from './inverse-distance.ts';
import { splitRange } from '../../base/ranges.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import { scoringBuffers, predictFromScores } from '../core/evaluate/scoring.ts';
import { linkCode } from '../core/predict/link-functions.ts';
import { chunkRows, scaleRows, type Scaling } from '../core/parallel/points.ts';
import type { SparseLists } from './sparse-points.ts';
import { callKernel, f32, viewSums } from '../core/solver/buffers.ts';
import { sharedVotes, type Votes } from './votes.ts';
import type { Chunk } from '../core/solver/partition.ts';
import { defineState, Solver, type SolverSetup } from '../core/solver/solver.ts';
import { candidateBytes } from '../../engine/memory/bindings/models/near-candidates.ts';
import { nearWorkBytes } from '../../engine/memory/bindings/models/neighbours.ts';
import { sparseSearchWorkBytes } from '../../engine/memory/bindings/models/near-sparse.ts';
import { treeWorkBytes } from '../../engine/memory/bindings/models/near-tree.ts';

/** Up to this many columns, a k-d tree is faster than products. */
export const maxTreeColumns = 11;
/** Points of one kernel call. */
const chunkPoints = { products: 4096, tree: 65_536, sparse: 32_768 } as const;
/** Most entries of the sparse points of one call, unless a single point has more. */
const chunkEntries = 2 ** 19;
/** Points are quantized or indexed anew for each chunk of rows, so chunks are as large as the caches allow. */
const rowChunk = { maxRows: 2048, bytes: 2 ** 21 } as const;
/** Metrics are summed by groups of this many rows, so that they do not depend on the number of partitions. */
const groupRows = 16;

const countRowGroups = ({ rows }: Samples): number => Math.ceil(rows / groupRows);

type FindOptions = Scaling & {
  /** Address of the points' coordinates. */
  readonly points: number;
  readonly listed: SparseLists | undefined;
  readonly targets: number;
  /** Address of the points' vote weights (f32); 0 if all are 1. */
  readonly weights: number;
  /** Number of points, and number of classes; K is 0 for regression. */
  readonly count: number;
  readonly K: number;
  /** The values of k to evaluate. */
  readonly choices: readonly number[];
  readonly votes: Votes;
  /** Leave-one-out: address of each row's own point index (i32), which does not vote. 0 if the rows are new. */
  readonly own: number;
  /** Number of nearest points that are stored for each row. */
  readonly kept: number;
};

/** Number of points to find per row: k + 1, as the last one's distance scales the votes, but at least `kept`. */
const listLength = ({ choices, kept }: Pick<FindOptions, 'choices' | 'kept'>): number =>
  Math.max(choices.at(-1)! + 1, kept);

function countChunkRows({ data: { columns: d }, options }: SolverSetup<FindOptions>): number {
  const k = listLength(options);
  const denseBytes = d <= maxTreeColumns ? 4 * d : 6 * d + candidateBytes(k) / 2;
  const rowBytes = (options.listed ? 0 : denseBytes) + 8 * k;
  const fitting = 2 ** Math.floor(Math.log2(rowChunk.bytes / rowBytes));
  return Math.max(chunkRows, Math.min(rowChunk.maxRows, fitting));
}

const solver = new Solver({
  name: 'neighbours-find',
  shape: (setup: SolverSetup<FindOptions>) => ({
    ...setup.options,
    rows: setup.data.rows,
    groups: countRowGroups(setup.data),
    chunkRows: countChunkRows(setup),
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

/** The kernel for these points, the most points of a call, and the bytes of its buffers. */
function planSearch({ arena, options, data }: Worker) {
  const [{ listed, count }, d] = [options, data.columns];
  const candidates = candidateBytes(listLength(options));
  if (listed) {
    const readStart = (point: number) => arena.i32[listed.starts / 4 + Math.min(point, count)]!;
    for (let points = Math.min(count, chunkPoints.sparse); ; points = Math.ceil(points / 2)) {
      let entries = 0;
      for (let first = 0; first < count; first += points) {
        entries = Math.max(entries, readStart(first + points) - readStart(first));
      }
      if (entries > chunkEntries && points > 1) continue;
      const bytes = () => ({
        rows: 0,
        candidates,
        work: sparseSearchWorkBytes(d, points, entries),
      });
      return { kernel: 'near_search_sparse', points, bytes } as const;
    }
  }
  if (d <= maxTreeColumns) {
    const points = Math.min(count, chunkPoints.tree);
    const bytes = (rows: number) => ({
      rows: rows * d * 4,
      candidates: 0,
      work: treeWorkBytes(rows, d, points),
    });
    return { kernel: 'near_search_tree', points, bytes } as const;
  }
  const bytes = (rows: number) => ({
    rows: rows * d * 4,
    candidates: rows * candidates,
    work: nearWorkBytes(rows, d),
  });
  return { kernel: 'near_search', points: chunkPoints.products, bytes } as const;
}

const getState = defineState((ctx: Worker) => {
  const { arena, options, shape } = ctx;
  const [plan, rows] = [planSearch(ctx), Math.min(shape.chunkRows, shape.rows)];
  const bytes = plan.bytes(rows);
  return {
    plan,
    buffers: {
      rows: arena.allocate(bytes.rows),
      candidates: arena.allocate(bytes.candidates),
      work: arena.allocate(bytes.work),
    },
    lists: arena.allocate(rows * 8 * listLength(options)),
    scores: arena.allocate(groupRows * (options.K + 2) * 4),
  };
});

/** Fills the lists of the nearest points of a chunk's rows. */
function findPoints(ctx: Worker, chunk: Chunk): void {
  const { arena, options } = ctx;
  const { points, count: total, listed, scales } = options;
  const { lists, buffers, plan } = getState(ctx);
  const [{ count, row }, k] = [chunk, listLength(options)];
  arena.f32[lists / 4] = Infinity;
  arena.i32[lists / 4 + 1] = -1;
  for (let filled = 8, bytes = count * k * 8; filled < bytes; filled *= 2) {
    arena.copy(lists + filled, lists, Math.min(filled, bytes - filled));
  }
  if (!listed) scaleRows(ctx, chunk, buffers.rows);
  const own = options.own && options.own + row * 4;
  // Equal votes for classes are only counted, so their order does not matter.
  const { votes, K, weights, choices, kept: ranked } = options;
  const voters = votes === 'equal' && K > 0 && weights === 0 ? choices[0]! : 0;
  const common = {
    ...chunk,
    ...listed!,
    ...buffers,
    scales,
    total,
    points,
    own,
    k,
    lists,
    ranked,
    voters,
  };
  for (let first = 0; first < total; first += plan.points) {
    ctx.poll();
    callKernel(ctx, plan.kernel, { first, last: Math.min(total, first + plan.points) }, common);
  }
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
    for (let i = 0; i < count; i += groupRows) {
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
