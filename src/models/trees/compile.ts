// Compiles trees for scoring many rows at once: assembly/trees/compile.ts has the form. One worker compiles them in the
// first clock of a scoring run, and leaves their addresses in the buffer `compiled`.
import type { Samples } from '../../engine/dataset/dataset.ts';
import type { KernelContext } from '../../engine/dataset/rows/row-index.ts';
import { quantizedTreesBytes, TILE_ROWS } from '../../engine/memory/bindings/trees/quantized.ts';
import { compiledWorkBytes } from '../../engine/memory/bindings/trees/walk-compiled.ts';
import { arenaEnd } from '../../engine/memory/layout.ts';
import type { Context, Setup } from '../../engine/program/program.ts';
import { callKernel, u32 } from '../core/solver/buffers.ts';
import type { WithBuffers } from '../core/solver/typed-program.ts';

/** The number of stored trees and nodes, and the addresses of their tensors. */
export type StoredTrees = Readonly<
  Record<'trees' | 'nodeCount' | 'starts' | 'nodes' | 'words', number>
>;

/** Arguments of trees_score_compiled. */
const fields = [
  'columns',
  'inputCount',
  'inputs',
  'trees',
  'compiled',
  'quantized',
  'tileRows',
] as const;
export type CompiledTrees = Readonly<Record<(typeof fields)[number], number>>;

export const compiledBuffers = { compiled: u32(fields.length) };
type CompileContext = KernelContext &
  WithBuffers<typeof compiledBuffers> &
  Pick<Context<StoredTrees>, 'data' | 'options' | 'poll' | 'workers'>;

/** With fewer rows, or fewer pairs of a row and a tree, the extra clock costs more than it saves. */
const [minRows, minVisits] = [512, 20_000];
/** The same for quantizing the trees. */
const minQuantizedRows = 4096;

/** True if compiling pays. One thread compiles a node in about the time that all save on a row in a tree. */
export function isWorthCompiling({ data, options, workers }: Setup<StoredTrees>): boolean {
  const { rows, columns } = data as Samples;
  const cost = minVisits + workers * (options.nodeCount + columns / 8);
  return rows >= minRows && rows * options.trees >= cost;
}

/** Keys that fit into the L1 cache beside a small tree, into the L2 cache beside a large one, and the most that a worker holds. */
const tileBytes = { cached: 24 * 1024, large: 2 ** 18, max: 4 * 2 ** 20 };

/** Rows that are converted at a time. Each tile reads all trees again, so larger trees get more rows. */
function chooseTileRows({ trees, nodeCount }: StoredTrees, inputs: number): number {
  const rowBytes = 4 * Math.max(1, inputs);
  const wanted = Math.max(64, tileBytes.cached / rowBytes, nodeCount / trees / 2);
  const maxRows = Math.max(1024, tileBytes.large / rowBytes);
  return 8 * Math.ceil(Math.min(wanted, maxRows, tileBytes.max / rowBytes) / 8);
}

/** True if `bytes` and the workers' tiles take at most half of the free memory. */
const hasRoom = ({ arena, workers }: CompileContext, bytes: number): boolean =>
  2 * (bytes + workers * tileBytes.max) <= arenaEnd(arena.layout, workers) - arena.mark();

/** Trees per kernel call. */
const batchTrees = 16;

/** True for trees of up to about depth 6. */
const areSmall = ({ nodeCount, trees }: StoredTrees): boolean => nodeCount <= 160 * trees;

/**
 * The most inputs with which compiled trees are faster. Dense rows convert every input, and 32 cost what one tree saves.
 * Sparse rows compete with trees_score_sparse: a tile must fit into the L1 cache, or serve many small trees.
 */
function countMaxInputs({ storage }: Samples, stored: StoredTrees): number {
  const sparse = tileBytes.cached / 256 + (areSmall(stored) ? stored.trees : 0);
  return Math.min(storage === 'csr' ? sparse : 32 * stored.trees, tileBytes.max / 32);
}

/**
 * Returns the address of the quantized trees, or 0 if they would be slower or cannot be made. They evaluate every
 * split, which pays for small trees. Quantizing an input costs what 64 nodes save.
 */
function quantizeTrees(
  ctx: CompileContext,
  compiled: Omit<CompiledTrees, 'quantized' | 'tileRows'>,
): number {
  const { trees: treeCount, starts, nodes, nodeCount } = ctx.options;
  const { inputCount } = compiled;
  const bytes = quantizedTreesBytes(inputCount, nodeCount);
  const pays = nodeCount >= 64 * inputCount && areSmall(ctx.options);
  if (!pays || (ctx.data as Samples).rows < minQuantizedRows || !hasRoom(ctx, 2 * bytes)) return 0;
  const quantized = ctx.arena.allocate(bytes);
  const args = { ...compiled, treeCount, starts, nodes, quantized };
  return callKernel(ctx, 'trees_quantize', args) === 0 ? 0 : quantized;
}

/** Compiles the trees for rows like `data`, unless they have too many inputs, or take over half of the free memory. */
export function compileTrees(ctx: CompileContext, data: Samples): void {
  const { arena, kernels, options } = ctx;
  const { starts, nodes, words, nodeCount } = options;
  const d = data.columns;
  ctx.buffers.compiled.fill(0);
  if (!hasRoom(ctx, 16 * nodeCount + 4 * d)) return;
  const columns = arena.allocate(4 * d);
  const inputCount = kernels.trees_inputs(nodeCount, nodes, d, columns);
  if (inputCount > countMaxInputs(data, options)) return;
  const inputs = arena.allocate(4 * inputCount);
  const [trees, compiled] = [arena.allocate(8 * options.trees), arena.allocate(16 * nodeCount)];
  for (let first = 0; first < options.trees; first += batchTrees) {
    ctx.poll();
    const last = Math.min(options.trees, first + batchTrees);
    callKernel(ctx, 'trees_compile', {
      first,
      last,
      starts,
      nodes,
      words,
      columns,
      inputs,
      trees,
      compiled,
    });
  }
  const common = { columns, inputCount, inputs, trees, compiled };
  const quantized = quantizeTrees(ctx, common);
  const tileRows = quantized === 0 ? chooseTileRows(options, inputCount) : TILE_ROWS;
  const result: CompiledTrees = { ...common, quantized, tileRows };
  ctx.buffers.compiled.set(fields.map((name) => result[name]));
}

/** What `compileTrees` has left, with work memory for the calling thread; false if it has left nothing. */
export function openCompiledTrees({ arena, buffers }: CompileContext) {
  const entries = fields.map((name, i) => [name, buffers.compiled[i]!]);
  const trees = Object.fromEntries(entries) as CompiledTrees;
  if (trees.compiled === 0) return false;
  const { tileRows, inputCount, quantized } = trees;
  return {
    ...trees,
    work: arena.allocate(compiledWorkBytes(tileRows, inputCount, quantized !== 0)),
  };
}
