// Scores rows with trees: sums the leaves that each row reaches, and turns the sums into predictions. Every
// host scores its own rows.
import type { Range } from '../../base/ranges.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import type { Setup } from '../../engine/program/program.ts';
import { allocateCleared } from '../../engine/memory/arena.ts';
import { rank_score } from '../../engine/memory/bindings/trees/rank.ts';
import { sparseScoreWorkBytes } from '../../engine/memory/bindings/trees/walk-sparse.ts';
import { scoreWorkBytes } from '../../engine/memory/bindings/trees/walk.ts';
import { predictFromScores, scoringBuffers } from '../core/evaluate/scoring.ts';
import { tensorAddress } from '../core/warm-start/warm-start-checks.ts';
import type { Session, TrainedModel } from '../core/model.ts';
import { copyLabels } from '../core/prepare/read-labels.ts';
import { storeFloats } from '../core/prepare/row-columns.ts';
import { runPass } from '../core/train/pass.ts';
import { countEntries } from '../core/train/run.ts';
import { countLocalRows, storageCode } from '../core/parallel/rows.ts';
import { partitionGroups, rankBytes, alignPartitionRows, type Groups } from './groups.ts';
import {
  compiledBuffers,
  compileTrees,
  isWorthCompiling,
  openCompiledTrees,
  type StoredTrees,
} from './compile.ts';
import { type TreesMetadata } from './stored.ts';
import { createRowExtender, extendShape, type RowEncodings } from './target-encoding/rows.ts';
import { locateEncodings } from './target-encoding/tensor.ts';
import { linkCode } from '../core/predict/link-functions.ts';
import { callKernel, f32, viewSums } from '../core/solver/buffers.ts';
import { defineState, Solver, type SolverSetup } from '../core/solver/solver.ts';

type ScoreOptions = Pick<TreesMetadata, 'link' | 'offset' | 'outputs'> &
  StoredTrees & {
    /** Number of classes; 0 for regression. */
    readonly K: number;
    /** Address of one bitmap per tree, marking its training rows. Out-of-bag scores skip these rows. 0: skip nothing. */
    readonly bags: number;
    /** Bytes of a bitmap, which covers the rows of all hosts, and the bit of this host's first row. */
    readonly bagBytes: number;
    readonly firstRow: number;
    /** Groups in which rows are ranked. */
    readonly groups: Groups | undefined;
    /** Address of the rows' exposures, which multiply the predictions; 0 if there are none. */
    readonly exposures: number;
    /** Address of an f64 for each row, which is added to its score; 0 if there are none. */
    readonly margins: number;
    /** True if only the sums of the trees are needed, not predictions. */
    readonly sums: boolean;
    readonly encodings: RowEncodings | undefined;
    readonly chunkRows: number;
  };

/** Rows per chunk. Large, because each chunk reads all trees again; smaller with many trees, or if the rows are copied or on disk. */
function chooseChunkRows(
  { storage, columns, spill, absentIsMissing }: Samples,
  { encodings, trees }: Pick<ScoreOptions, 'encodings' | 'trees'>,
): number {
  const isCopied = storage === 'u8' || (encodings ?? absentIsMissing) !== undefined;
  const fitting = isCopied ? Math.max(16, 2 ** 20 / columns) : Infinity;
  return Math.floor(Math.min(spill ? 1024 : 4096, Math.max(1024, 2 ** 19 / trees), fitting));
}

/** Index in `sums` where the ranking sums begin, after the regression sums. */
export const rankCell = 4;

/** Bytes of a tree's bag, with a bit for each row. */
export const bagBytes = (rows: number): number => Math.ceil(rows / 8);

/** The size of a bag, and the bit of this host's first row. */
export const locateBagRows = (data: Samples, isLocal = false) => ({
  bagBytes: bagBytes(isLocal ? countLocalRows(data) : data.rows),
  firstRow: isLocal ? 0 : data.first,
});

/** The most entries of sparse rows that are scored together. */
const countTileEntries = ({ columns }: Samples): number => Math.max(columns, 2 ** 16);

function workBytes(data: Samples, { chunkRows, groups }: ScoreOptions): number {
  const scoring =
    data.storage === 'csr'
      ? sparseScoreWorkBytes(countTileEntries(data))
      : scoreWorkBytes(chunkRows, data.columns, data.storage === 'u8');
  return Math.max(scoring, groups === undefined ? 0 : rankBytes(groups));
}

/** Out-of-bag scores skip most rows of each tree, so compiled trees would gain little. */
const usesCompiled = (setup: Setup<ScoreOptions>) =>
  setup.options.bags === 0 && isWorthCompiling(setup);

const solver = new Solver({
  name: 'trees-score',
  shape: (setup: SolverSetup<ScoreOptions>) => setup,
  buffers: ({ data, options: { K, groups }, partitions }) => ({
    ...compiledBuffers,
    ...scoringBuffers(data.rows, K, partitions),
    // A group may span several chunks, so a ranking is evaluated with the labels of all rows.
    labels: f32(groups === undefined ? 0 : data.rows),
  }),
  perRow: ({ options }) => ({ scores: f32(options.outputs + 1) }),
  chunkRows: ({ options }) => options.chunkRows,
  workBytes: () => 0,
});
type Worker = typeof solver.DirectWorker;

const getState = defineState((ctx: Worker) => {
  const { arena, data, options } = ctx;
  const { encodings, chunkRows: maxRows } = options;
  const shape = extendShape(arena, data, encodings);
  return {
    /** The form of the rows that the trees read, and the function that converts a chunk to it. */
    shape,
    extend: createRowExtender(arena, data, { encodings, maxRows }),
    /** The table of trees_score_sparse. */
    columns: shape.storage === 'csr' ? allocateCleared(arena, 16 * shape.columns) : 0,
    work: arena.allocate(workBytes(shape, options)),
  };
});
const getCompiledTrees = defineState((ctx: Worker) => usesCompiled(ctx) && openCompiledTrees(ctx));

/** Adds the predictions of the trees for a chunk of rows to their scores. */
function addTreeScores(
  ctx: Worker,
  { row, ...chunk }: Readonly<Record<'row' | 'count' | 'directory' | 'scores', number>>,
): void {
  const [{ options }, state, compiled] = [ctx, getState(ctx), getCompiledTrees(ctx)];
  const { storage, scale, columns: d } = state.shape;
  const { outputs: K, trees, starts, nodes, words, bags, bagBytes } = options;
  const common = { ...chunk, storage: storageCode[storage], scale, K, starts, nodes, words };
  if (compiled !== false) {
    callKernel(ctx, 'trees_score_compiled', { ...common, ...compiled, treeCount: trees });
    return;
  }
  const stored = {
    trees,
    bags,
    bagBytes,
    row: options.firstRow + row,
    work: state.work,
    ...common,
  };
  if (storage === 'csr') {
    const capacity = countTileEntries(state.shape);
    callKernel(ctx, 'trees_score_sparse', { capacity, columns: state.columns, ...stored });
  } else callKernel(ctx, 'trees_score', { d, ...stored });
}

/** Adds the NDCG of the groups in `range` to the sums at the address `sums`. */
function scoreGroups(ctx: Worker, range: Range, sums: number): void {
  const { arena, buffers, data, options } = ctx;
  const groups = options.groups!;
  const { starts, top, ties } = groups;
  const [labels, scores] = [buffers.labels.byteOffset, buffers.scores.byteOffset];
  const { work } = getState(ctx);
  copyLabels(arena, data, { ...range, to: labels + 4 * range.first });
  const { first, last } = partitionGroups(arena, groups, range);
  for (let group = first; group < last; group++) {
    ctx.poll();
    rank_score(ctx.kernels, {
      first: group,
      last: group + 1,
      starts,
      top,
      ties,
      labels,
      scores,
      stride: 8,
      sums,
      work,
    });
  }
}

function scorePartition(ctx: Worker, { index, scan }: typeof solver.Partition): void {
  const { arena, data, options } = ctx;
  const { outputs, K, offset, groups, exposures, margins } = options;
  const { extend } = getState(ctx);
  const range = alignPartitionRows(ctx, { rows: data.rows, groups }, index);
  const sums = viewSums(ctx.buffers.sums, index).fill(0).byteOffset;
  const [link, width] = [linkCode[options.link], data.offsetWidth ?? 1];
  scan(({ row, count, directory, scores }) => {
    arena.f32.fill(0, scores / 4, scores / 4 + count * (outputs + 1));
    const extended = extend({ first: row, last: row + count, directory });
    addTreeScores(ctx, { row, count, directory: extended, scores });
    if (options.sums) return;
    for (let i = 0; margins !== 0 && i < count; i++)
      for (let k = 0; k < width; k++)
        arena.f32[scores / 4 + (outputs + 1) * i + k]! +=
          arena.f64[margins / 8 + (row + i) * width + k]!;
    const factors = exposures === 0 ? 0 : exposures + row * 4;
    const params = { K, width: outputs, link, base: offset, factors, scores, sums };
    predictFromScores(ctx, { row, count, directory }, params);
  }, range);
  if (groups !== undefined) scoreGroups(ctx, range, sums + rankCell * 8);
}

/** Compiled trees take a clock of their own. Without them, the first clock is the only one. */
export const treesScore = {
  ...solver.localProgram((ctx, partition) => {
    if (!usesCompiled(ctx)) scorePartition(ctx, partition);
    else if (partition.index === 0) compileTrees(ctx, getState(ctx).shape);
  }, scorePartition),
  clocks: (setup: Setup<ScoreOptions>) => (usesCompiled(setup) ? 2 : 1),
};

/** Single-thread cost in ns of a row in a tree, and of reading one of its values. */
const [visitNs, entryNs] = [10, 4];
/** Values that a row's path through a usual tree reads. */
const visitReads = 8;

export type ScoreInput = {
  readonly data: Samples;
  /** Address of the trees' bags, for out-of-bag scores. */
  readonly bags?: number;
  /** True if they have only this host's rows. */
  readonly hasLocalBags?: boolean;
  /** With `bags`: see `RowEncodings`. */
  readonly trainingBins?: RowEncodings['trainingBins'];
  readonly groups?: Groups | undefined;
  readonly exposures?: Float32Array;
  readonly margins?: number;
  readonly sums?: boolean;
};

export async function scoreRows(
  session: Session,
  trained: TrainedModel<TreesMetadata>,
  {
    data,
    bags = 0,
    hasLocalBags,
    trainingBins,
    groups,
    exposures,
    margins = 0,
    sums = false,
  }: ScoreInput,
) {
  const { link, offset, trees, outputs, classes } = trained.facts;
  const at = (name: string) => tensorAddress(trained, name);
  const encodings = locateEncodings(trained, trainingBins);
  const shape = extendShape(session.host.arena, data, encodings);
  const options: ScoreOptions = {
    encodings,
    chunkRows: chooseChunkRows(shape, { encodings, trees }),
    link,
    offset,
    trees,
    outputs,
    K: classes.length,
    bags,
    ...locateBagRows(data, hasLocalBags),
    groups,
    sums,
    margins,
    exposures: exposures === undefined ? 0 : storeFloats(session.host.arena, exposures),
    nodeCount: session.host.arena.i32[at('starts') / 4 + 2 * trees]!,
    nodes: at('nodes'),
    words: at('words'),
    starts: at('starts'),
  };
  const [visits, entries] = [countLocalRows(data) * trees, countEntries(data)];
  // Rows of floats are read in place, and only where the trees split.
  const isInPlace = data.storage === 'f32' && data.spill === undefined && encodings === undefined;
  const stepNs =
    visits * visitNs + entryNs * Math.min(entries, isInPlace ? visits * visitReads : Infinity);
  return runPass(session, treesScore, { data, options, stepNs });
}

/** The predicted numbers of this host's rows, without a copy. */
export async function predictNumbers(
  session: Session,
  trained: TrainedModel<TreesMetadata>,
  data: Samples,
): Promise<Float64Array> {
  return (await scoreRows(session, trained, { data })).buffers.numbers;
}

/** Returns the address of the scores. Each row has `outputs` scores, then the number of trees that scored it. */
export async function computeRawScores(
  session: Session,
  trained: TrainedModel<TreesMetadata>,
  data: Samples,
): Promise<number> {
  return (await scoreRows(session, trained, { data })).buffers.scores.byteOffset;
}
