// Scores rows with trees: sums the leaves that each row reaches, and turns the sums into predictions. Every
// host scores its own rows.
import type { Samples } from '../../engine/dataset/dataset.ts';
import {
  rowIndexBytes,
  createRowReader,
  visitRows,
  type RowReader,
} from '../../engine/dataset/rows/blocks.ts';
import {
  defineProgram,
  type PartitionWork,
  type PushContext,
  type Setup,
} from '../../engine/program/program.ts';
import { allocateCleared } from '../../engine/memory/arena.ts';
import type { RunResult } from '../../engine/supervisor/host.ts';
import { tensorAddress } from '../core/warm-start/warm-start-checks.ts';
import { scoringBuffers, predictFromScores } from '../core/evaluate/untyped-scoring.ts';
import type { Session, TrainedModel } from '../core/model.ts';
import { storeFloats } from '../core/prepare/row-columns.ts';
import { bufferAddress, countEntries, runLocal, sumsBytes } from '../core/train/run.ts';
import { countLocalRows, storageCode } from '../core/parallel/rows.ts';
import { partitionGroups, rankBytes, alignPartitionRows, type Groups } from './groups.ts';
import { call } from '../core/parallel/call.ts';
import {
  compiledBuffer,
  compileTrees,
  isWorthCompiling,
  openCompiledTrees,
  type StoredTrees,
} from './compile.ts';
import { type TreesMetadata } from './stored.ts';
import { createRowExtender, extendShape, type RowEncodings } from './target-encoding/rows.ts';
import { locateEncodings } from './target-encoding/tensor.ts';
import { linkCode } from '../core/predict/link-functions.ts';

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
    /** True if only the sums of the trees are needed, not predictions. */
    readonly sums: boolean;
    readonly encodings: RowEncodings | undefined;
  };

/** Rows per chunk. Large, because each chunk reads all trees again; smaller with many trees, or if the rows are copied or on disk. */
function chunkRows(
  { storage, columns, spill }: Samples,
  { encodings, trees }: ScoreOptions,
): number {
  const isCopied = storage === 'u8' || encodings !== undefined;
  const fitting = isCopied ? Math.max(16, 2 ** 20 / columns) : Infinity;
  return Math.floor(Math.min(spill ? 1024 : 4096, Math.max(1024, 2 ** 19 / trees), fitting));
}

/** Index in `sums` where the ranking sums begin, after the regression sums. */
export const rankCell = 4;

/** Bytes of a tree's bag, with a bit for each row. */
export const bagBytes = (rows: number): number => Math.ceil(rows / 8);

/** The most entries of sparse rows that are scored together. */
const countTileEntries = ({ columns }: Samples): number => Math.max(columns, 2 ** 16);

/** Bytes of work memory. Trees read f32 values, so rows of bytes are unpacked first. */
function workBytes(data: Samples, rows: number, groups: Groups | undefined): number {
  const values = { f32: 0, u8: (rows + 2) * (data.columns + 16), csr: countTileEntries(data) };
  return Math.max(
    4 * (rows + values[data.storage]) + 3072,
    groups === undefined ? 0 : rankBytes(groups),
  );
}

/** Out-of-bag scores skip most rows of each tree, so compiled trees would gain little. */
const usesCompiled = (setup: Setup<ScoreOptions>) =>
  setup.options.bags === 0 && isWorthCompiling(setup);

type WorkerState = {
  readonly work: number;
  /** The table of trees_score_sparse. */
  readonly columns: number;
  readonly rows: RowReader;
  /** The form of the rows that the trees read, and the function that converts a chunk to it. */
  readonly shape: Samples;
  readonly extend: ReturnType<typeof createRowExtender>;
  compiled?: ReturnType<typeof openCompiledTrees>;
};

/** Adds the predictions of the trees for a chunk of rows to their scores. */
function addTreeScores(
  ctx: PushContext<ScoreOptions, WorkerState>,
  { row, ...chunk }: Readonly<Record<'row' | 'count' | 'directory' | 'scores', number>>,
): void {
  const { options, state } = ctx;
  const { storage, scale, columns: d } = state.shape;
  const { outputs: K, trees, starts, nodes, words, bags, bagBytes } = options;
  const common = { ...chunk, storage: storageCode[storage], scale, K, starts, nodes, words };
  state.compiled ??= usesCompiled(ctx) && openCompiledTrees(ctx);
  if (state.compiled !== false) {
    call(ctx, 'trees_score_compiled', { ...common, ...state.compiled, treeCount: trees });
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
    call(ctx, 'trees_score_sparse', { capacity, columns: state.columns, ...stored });
  } else call(ctx, 'trees_score', { d, ...stored });
}

export const treesScore = defineProgram<ScoreOptions, PartitionWork, WorkerState>({
  name: 'trees-score',
  tables: () => [],
  clocks: (setup) => (usesCompiled(setup) ? 2 : 1),
  buffers({ data, options: { outputs, K }, partitions }) {
    const { rows } = data as Samples;
    return [
      { name: 'directory', bytes: rowIndexBytes(data as Samples) },
      { name: 'scores', bytes: rows * (outputs + 1) * 4 },
      compiledBuffer,
      ...scoringBuffers(rows, K, partitions),
    ];
  },
  start(ctx) {
    const { arena, options } = ctx;
    const data = ctx.data as Samples;
    const shape = extendShape(arena, data, options.encodings);
    const [directory, grain] = [ctx.buffer('directory'), chunkRows(shape, options)];
    return {
      shape,
      columns: shape.storage === 'csr' ? allocateCleared(arena, 16 * shape.columns) : 0,
      extend: createRowExtender(arena, data, { encodings: options.encodings, maxRows: grain }),
      work: arena.allocate(workBytes(shape, grain, options.groups)),
      rows: createRowReader(ctx, data, { directory, grain }),
    };
  },
  push(ctx, { partition, clock }) {
    if (clock === 0 && usesCompiled(ctx)) {
      if (partition === 0) compileTrees(ctx, ctx.state.shape);
      return;
    }
    const { arena, kernels, options, state } = ctx;
    const { outputs, K, offset, groups, exposures } = options;
    const data = ctx.data as Samples;
    const range = alignPartitionRows(ctx, { rows: data.rows, groups }, partition);
    state.rows.open(range);
    const sums = ctx.buffer('sums') + partition * sumsBytes;
    arena.wipe(sums, sumsBytes);
    const link = linkCode[options.link];
    visitRows(state.rows, range, ({ first: row, last: end, directory }) => {
      ctx.poll();
      const count = end - row;
      const scores = ctx.buffer('scores') + row * (outputs + 1) * 4;
      arena.f32.fill(0, scores / 4, scores / 4 + count * (outputs + 1));
      const extended = state.extend({ first: row, last: end, directory });
      addTreeScores(ctx, { row, count, directory: extended, scores });
      if (options.sums) return;
      const factors = exposures === 0 ? 0 : exposures + row * 4;
      const params = { K, width: outputs, link, base: offset, factors, scores, sums };
      predictFromScores(ctx, { row, count, directory }, params);
    });
    if (groups === undefined) return;
    const { first, last } = partitionGroups(arena, groups, range);
    const directory = ctx.buffer('directory');
    for (let group = first; group < last; group++) {
      ctx.poll();
      const args = [group, group + 1, groups.starts, groups.top, groups.ties, directory] as const;
      kernels.rank_score(...args, ctx.buffer('scores'), 8, sums + rankCell * 8, state.work);
    }
  },
});

/** Single-thread cost in ns of a row in a tree, and of reading one of its values. */
const [visitNs, entryNs] = [10, 4];

export type ScoreInput = {
  readonly data: Samples;
  /** Address of the trees' bags, for out-of-bag scores. */
  readonly bags?: number;
  /** With `bags`: see `RowEncodings`. */
  readonly trainingBins?: RowEncodings['trainingBins'];
  readonly groups?: Groups | undefined;
  readonly exposures?: Float32Array;
  readonly sums?: boolean;
};

export async function scoreRows(
  session: Session,
  trained: TrainedModel,
  { data, bags = 0, trainingBins, groups, exposures, sums = false }: ScoreInput,
): Promise<RunResult> {
  const { link, offset, trees, outputs, classes } = trained.facts as TreesMetadata;
  const at = (name: string) => tensorAddress(trained, name);
  const options: ScoreOptions = {
    encodings: locateEncodings(trained, trainingBins),
    link,
    offset,
    trees,
    outputs,
    K: classes.length,
    bags,
    bagBytes: bagBytes(data.rows),
    firstRow: data.first,
    groups,
    sums,
    exposures: exposures === undefined ? 0 : storeFloats(session.host.arena, exposures),
    nodeCount: session.host.arena.i32[at('starts') / 4 + 2 * trees]!,
    nodes: at('nodes'),
    words: at('words'),
    starts: at('starts'),
  };
  const stepNs = countLocalRows(data) * trees * visitNs + entryNs * countEntries(data);
  return runLocal(session, treesScore, { data, options, stepNs });
}

/** The predicted numbers of this host's rows, without a copy. */
export async function predictNumbers(
  session: Session,
  trained: TrainedModel,
  data: Samples,
): Promise<Float64Array> {
  const at = bufferAddress(await scoreRows(session, trained, { data }), 'numbers') / 8;
  return session.host.arena.f64.subarray(at, at + countLocalRows(data));
}

/** Returns the address of the scores. Each row has `outputs` scores, then the number of trees that scored it. */
export async function computeRawScores(
  session: Session,
  trained: TrainedModel,
  data: Samples,
): Promise<number> {
  return bufferAddress(await scoreRows(session, trained, { data }), 'scores');
}
