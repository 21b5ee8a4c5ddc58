// Allocates and initializes the state of a grower: assembly/trees/grower/state.ts explains the fields.
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { allocateCleared, type Arena } from '../../../engine/memory/arena.ts';
import { allocateFilled, allocateIntegers } from '../../../engine/memory/integer-arrays.ts';
import { countLocalRows } from '../../core/parallel/rows.ts';
import type { SparseBins } from '../bins.ts';
import { countDenseColumns, nodeBytes, residualCells } from './grower-plan.ts';
import type { Capacity, planTasks } from './grower-plan.ts';
import { histogramBytes, listHostColumns } from './layout.ts';
import { getCategorySmoothing, getMinGain, maxLogStep } from './loss.ts';
import type { GroupContext } from './worker-group.ts';
import { workBytes } from './worker.ts';

// prettier-ignore
const floatFields = [
  'gradientUnit', 'hessianUnit', 'noise', 'lambda', 'minHessian', 'low', 'high', 'minGain', 'smoothing', 'rate',
  'quantile', 'offset', 'minResidual', 'bucketWidth',
] as const;
// prettier-ignore
const wordFields = [
  'refinements', 'rows', 'denseColumns', 'features', 'columns', 'width', 'bins', 'columnBins', 'sparseRows',
  'blockRows', 'kinds', 'cuts', 'directory', 'offsets', 'paddedCells', 'outputs', 'gradients', 'scores',
  'priors', 'grown', 'maxDepth', 'maxLeaves', 'isBestFirst', 'signs', 'interactions', 'choices', 'choiceCount',
  'host', 'hosts', 'hostColumns', 'workers', 'shards', 'copies', 'slices', 'sliceColumns', 'maxNodes',
  'maxSpeculative', 'maxFills', 'poolSize', 'workerStates', 'trees', 'nodes', 'heaps', 'order', 'segments',
  'fills', 'pool', 'free', 'partials', 'terms', 'reduced', 'candidates', 'hostCandidates', 'residuals',
  'fillCount', 'leafCount',
] as const;

type WordField = (typeof wordFields)[number];
type Fields = { readonly [Name in WordField | (typeof floatFields)[number] | 'alpha']?: number };

export const [growerBytes, candidateBytes] = [512, 96];
const workerBytes = 128;

const wordsAt = 8 * floatFields.length;
/** The words after `wordFields`, which only the kernel uses. */
const privateWords = 8;
const alphaAt = wordsAt + 8 * Math.ceil((wordFields.length + privateWords) / 2);
const fieldOffsets = new Map<string, number>([
  ...floatFields.map((name, i) => [name, 8 * i] as const),
  ...wordFields.map((name, i) => [name, wordsAt + 4 * i] as const),
  ['alpha', alphaAt],
]);

export const readField = ({ u32 }: Arena, state: number, name: WordField): number =>
  u32[(state + fieldOffsets.get(name)!) / 4]!;

export function writeFields({ f64, u32 }: Arena, state: number, fields: Fields): void {
  for (const name in fields) {
    const [offset, value] = [fieldOffsets.get(name)!, fields[name as WordField]!];
    if (offset < wordsAt || offset === alphaAt) f64[(state + offset) / 8] = value;
    else u32[(state + offset) / 4] = value;
  }
}

function describeRows(ctx: GroupContext): Fields {
  const { arena, options, buffer } = ctx;
  const { width, bins, columnBins, kinds, cuts, directory, paddedCells, outputs } = options;
  const storeSparse = (rows: SparseBins | undefined) =>
    rows ? allocateIntegers(arena, [rows.starts, rows.entries, rows.usual]) : 0;
  return {
    rows: countLocalRows(ctx.data as Samples),
    denseColumns: countDenseColumns(ctx),
    features: (ctx.data as Samples).columns,
    columns: options.offsets.length - 1,
    width,
    bins,
    columnBins,
    sparseRows: storeSparse(options.sparse),
    blockRows: storeSparse(options.blockRows),
    kinds,
    cuts,
    directory,
    offsets: options.offsetsAt,
    paddedCells,
    outputs,
    gradients: buffer('gradients'),
    scores: buffer('scores'),
    order: buffer('order'),
    grown: buffer('grown'),
  };
}

function describeTrees({ arena, options }: GroupContext): Fields {
  const { lambda, alpha = 0, gamma = 0, rate, loss, together } = options;
  const high = loss.kind === 'tweedie' ? maxLogStep / rate : Infinity;
  const signs = options.signs.length === 0 ? 0 : allocateFilled(arena, options.offsets.length, 0);
  for (const [column, sign] of options.signs) arena.i32[signs / 4 + column] = sign;
  const groups = together?.flatMap((group) => [group.length, ...group]);
  return {
    lambda,
    alpha,
    minHessian: options.minLeaf,
    low: -high,
    high,
    minGain: Math.max(gamma, getMinGain(loss)),
    smoothing: getCategorySmoothing(loss),
    rate,
    quantile: loss.shape,
    maxDepth: options.depth,
    maxLeaves: options.leaves,
    signs,
    interactions: groups ? allocateIntegers(arena, [...groups, 0]) : 0,
  };
}

/** `workers`: those of this host. */
export type GrowerPlan = Capacity &
  ReturnType<typeof planTasks> &
  Readonly<Record<'host' | 'workers', number>>;

function allocateWorkers({ arena, data, options }: GroupContext, { workers, shards }: GrowerPlan) {
  const shardRows = Math.ceil(countLocalRows(data as Samples) / shards);
  const filterBytes = options.together ? 4096 + 5 * options.offsets.length : 0;
  const states = allocateCleared(arena, workers * workerBytes);
  for (let worker = 0; worker < workers; worker++) {
    const scratch = arena.allocate(Math.max(workBytes, 5 * shardRows, filterBytes));
    const padded = allocateCleared(arena, options.width * options.paddedCells * 8);
    arena.u32.set([scratch, padded], (states + worker * workerBytes) / 4);
  }
  return states;
}

function allocateMemory(ctx: GroupContext, plan: GrowerPlan): Fields {
  const { arena, options, hosts } = ctx;
  const { allocate } = arena;
  const { host, workers, trees, maxNodes, maxFills, poolSize, shards, copies } = plan;
  const [bytes, hostColumns] = [histogramBytes(options), listHostColumns(options, hosts)];
  const hostBytes = options.offsets[hostColumns[host + 1]!]! - options.offsets[hostColumns[host]!]!;
  const isDistributed = hosts.length > 1;
  return {
    choices: allocate(trees * options.columns.length * 4),
    hostColumns: allocateIntegers(arena, hostColumns),
    sliceColumns: allocateIntegers(arena, plan.sliceColumns),
    workerStates: allocateWorkers(ctx, plan),
    trees: allocate(trees * 12),
    nodes: allocate(trees * maxNodes * nodeBytes),
    heaps: allocate((trees + 1) * maxNodes * 4),
    segments: allocate(shards * trees * maxNodes * 8),
    fills: allocate(maxFills * 8),
    pool: allocate(poolSize * hostBytes),
    free: allocate(poolSize * 4),
    partials: isDistributed || copies > 1 ? allocate(copies * maxFills * bytes) : 0,
    terms: isDistributed ? allocate(maxFills * bytes) : 0,
    reduced: isDistributed ? allocate(maxFills * hostBytes) : 0,
    candidates: allocate(2 * (maxFills + 2 * workers) * candidateBytes),
    hostCandidates: allocate(2 * maxFills * hosts.length * candidateBytes),
    residuals:
      options.loss.kind === 'quantile' ? allocate(shards * options.leaves * residualCells * 8) : 0,
  };
}

/** Writes the fields that are the same in every round. */
export function initGrower(ctx: GroupContext, state: number, plan: GrowerPlan): void {
  const { host, workers, shards, copies, maxNodes, maxSpeculative, maxFills, poolSize } = plan;
  writeFields(ctx.arena, state, {
    ...describeRows(ctx),
    ...describeTrees(ctx),
    ...allocateMemory(ctx, plan),
    isBestFirst: Number(plan.isBestFirst),
    host,
    hosts: ctx.hosts.length,
    workers,
    shards,
    copies,
    slices: plan.sliceColumns.length - 1,
    maxNodes,
    maxSpeculative,
    maxFills,
    poolSize,
  });
}
