// Searches the nearest points (../core/parallel/points.ts) of rows. Every host does this for all of its rows.
import { addInverseDistanceVotes } from './inverse-distance.ts';
import { splitRange } from '../../base/ranges.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import { createRowVisitor } from '../../engine/dataset/rows/blocks.ts';
import {
  candidateBytes,
  nearWorkBytes,
  sparseSearchWorkBytes,
  treeWorkBytes,
} from '../core/train/work-sizes.ts';
import {
  defineProgram,
  type Context,
  type PartitionWork,
  type PushContext,
} from '../../engine/program/program.ts';
import { scoringBuffers, predictFromScores } from '../core/evaluate/scoring.ts';
import { sumsBytes } from '../core/train/run.ts';
import { linkCode } from '../core/predict/link-functions.ts';
import { storageCode, unpackBytes } from '../core/parallel/rows.ts';
import { chunkRows, scaleRows, type Scaling } from '../core/parallel/points.ts';
import type { SparseLists } from './sparse-points.ts';
import { callKernel } from '../core/solver/buffers.ts';
import { sharedVotes, type Votes } from './votes.ts';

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

export const countRowGroups = ({ rows }: Samples): number => Math.ceil(rows / groupRows);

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

/** Bytes of the sums of a group of rows. */
export const choiceBytes = ({ choices }: Pick<FindOptions, 'choices'>): number =>
  choices.length * sumsBytes;

/** Number of points to find per row: k + 1, as the last one's distance scales the votes, but at least `kept`. */
const listLength = ({ choices, kept }: Pick<FindOptions, 'choices' | 'kept'>): number =>
  Math.max(choices.at(-1)! + 1, kept);

type Rows = Readonly<Record<'first' | 'count' | 'directory', number>>;

/** The kernel for these points, the most points of a call, and the bytes of its buffers. */
function planSearch({ arena, options }: Context<FindOptions>, d: number) {
  const { listed, count } = options;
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
      return { kernel: 'near_search_sparse', points, rowBytes: 0, bytes } as const;
    }
  }
  if (d <= maxTreeColumns) {
    const points = Math.min(count, chunkPoints.tree);
    const bytes = (rows: number) => ({
      rows: rows * d * 4,
      candidates: 0,
      work: treeWorkBytes(rows, d, points),
    });
    return { kernel: 'near_search_tree', points, rowBytes: 4 * d, bytes } as const;
  }
  const bytes = (rows: number) => ({
    rows: rows * d * 4,
    candidates: rows * candidates,
    work: nearWorkBytes(rows, d),
  });
  return {
    kernel: 'near_search',
    points: chunkPoints.products,
    rowBytes: 6 * d + candidates / 2,
    bytes,
  } as const;
}

function createState(ctx: Context<FindOptions>) {
  const { arena, options } = ctx;
  const data = ctx.data as Samples;
  const [plan, listBytes] = [planSearch(ctx, data.columns), 8 * listLength(options)];
  const fitting = 2 ** Math.floor(Math.log2(rowChunk.bytes / (plan.rowBytes + listBytes)));
  const grain = Math.max(chunkRows, Math.min(rowChunk.maxRows, fitting));
  const rows = Math.min(grain, data.rows);
  const bytes = plan.bytes(rows);
  return {
    plan,
    visit: createRowVisitor(ctx, data, grain),
    buffers: {
      rows: arena.allocate(bytes.rows),
      candidates: arena.allocate(bytes.candidates),
      work: arena.allocate(bytes.work),
    },
    work: arena.allocate(unpackBytes(data, 0)),
    lists: arena.allocate(rows * listBytes),
    scores: arena.allocate(groupRows * (options.K + 2) * 4),
  };
}

type FindState = ReturnType<typeof createState>;
type Worker = PushContext<FindOptions, FindState>;

/** Fills the lists of the nearest points of some rows. */
function findPoints(ctx: Worker, rows: Rows): void {
  const { arena, options, state } = ctx;
  const { points, count: total, listed, scales } = options;
  const { lists, buffers, plan } = state;
  const { columns: d, storage, scale } = ctx.data as Samples;
  const [{ count, directory }, k] = [rows, listLength(options)];
  arena.f32[lists / 4] = Infinity;
  arena.i32[lists / 4 + 1] = -1;
  for (let filled = 8, bytes = count * k * 8; filled < bytes; filled *= 2) {
    arena.copy(lists + filled, lists, Math.min(filled, bytes - filled));
  }
  if (!listed) scaleRows(ctx, { count, directory, to: buffers.rows });
  const own = options.own && options.own + rows.first * 4;
  // Equal votes for classes are only counted, so their order does not matter.
  const { votes, K, weights, choices, kept: ranked } = options;
  const voters = votes === 'equal' && K > 0 && weights === 0 ? choices[0]! : 0;
  const source = { storage: storageCode[storage], count, directory, d, scale, scales };
  const common = {
    ...source,
    ...listed!,
    ...buffers,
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
function countVotes(ctx: Worker, { first, count, directory }: Rows, lists: number): void {
  const { options } = ctx;
  const { choices, K, targets, weights, votes } = options;
  const { scores } = ctx.state;
  const isNearer = votes === 'nearer';
  const link = linkCode[isNearer && K > 0 ? 'softmax' : 'votes'];
  // Inverse distances sum to far fewer votes than there are neighbours.
  const votesMin = votes === 'distance' ? 0.01 : 0.5;
  const common = {
    count,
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
    const sums = ctx.buffer('sums') + (first / groupRows) * choiceBytes(options) + i * sumsBytes;
    ctx.arena.wipe(sums, sumsBytes);
    const scoring = { K, width: K, link, base: 0, factors: 0, scores, sums, votesMin };
    predictFromScores(ctx, { row: first, count, directory }, scoring);
  });
}

export const neighboursFind = defineProgram<FindOptions, PartitionWork, FindState>({
  name: 'neighbours-find',
  tables: () => [],
  clocks: () => 1,
  buffers({ data, options: { K, choices, kept } }) {
    const { rows } = data as Samples;
    return [
      ...scoringBuffers(rows, K, countRowGroups(data as Samples) * choices.length),
      { name: 'near', bytes: rows * kept * 8 },
    ];
  },
  start: createState,
  push(ctx, { partition }) {
    const { arena, options, state } = ctx;
    const data = ctx.data as Samples;
    const [listBytes, keptBytes] = [listLength(options) * 8, options.kept * 8];
    const groups = splitRange(countRowGroups(data), ctx.partitions, partition);
    const toRow = (group: number) => Math.min(data.rows, group * groupRows);
    state.visit(
      { first: toRow(groups.first), last: toRow(groups.last) },
      ({ first, last, directory }) => {
        const count = last - first;
        findPoints(ctx, { first, count, directory });
        for (let i = 0; i < count && keptBytes > 0; i++) {
          arena.copy(
            ctx.buffer('near') + (first + i) * keptBytes,
            state.lists + i * listBytes,
            keptBytes,
          );
        }
        for (let i = 0; i < count; i += groupRows) {
          const group = {
            first: first + i,
            count: Math.min(groupRows, count - i),
            directory: directory + 16 * i,
          };
          countVotes(ctx, group, state.lists + i * listBytes);
        }
      },
    );
  },
});
