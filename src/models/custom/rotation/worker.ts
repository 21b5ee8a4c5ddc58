// The workers' side of a user's rotation: they build the blocks, call `update` for each, and send its columns' rows on.
import { workerPartitions } from '../../../base/assignment.ts';
import { formatExcerpt, SystemError } from '../../../base/errors.ts';
import { pushAll, sumBy } from '../../../base/lists.ts';
import { createPushPrng } from '../../../base/push-prng.ts';
import type { Corpus, Ratings } from '../../../engine/dataset/dataset.ts';
import { align } from '../../../engine/memory/address.ts';
import { detectArrayType, viewArray } from '../../../engine/memory/arrays.ts';
import { requireSync } from '../../../engine/program/module.ts';
import type { LocalState, Setup } from '../../../engine/program/program.ts';
import { findNextWorker } from '../../core/parallel/phases.ts';
import { findStratum } from '../../core/parallel/rotation.ts';
import { u32, u8 } from '../../core/solver/buffers.ts';
import type { TypedPushContext, TypedStartContext } from '../../core/solver/typed-program.ts';
import type { ProgramOptions } from '../options.ts';
import { recordLayout } from '../run-record.ts';
import { selectKernelContext } from '../scheduled.ts';
import { addToSums, type Sums } from '../sums.ts';
import { buildBlocks, countBlockEntries, findPart, layOutGrid, openBlock } from './grid.ts';
import { checkFinite, copiesBuffer, countCopyBytes, openBlockTable } from './tables.ts';
import { placeTables, type PlacedTable } from './tables.ts';
import type { Rotation, RotationInput, RotationTable } from './types.ts';

export type Options = ProgramOptions<{}>;
export type AnyRotation = Rotation<
  {},
  RotationInput,
  readonly RotationTable[],
  LocalState,
  unknown
>;

/** The sharded state with a piece for each block's `ctx.local`. */
export const localPieces = '#local';

export function listTables(rotation: AnyRotation, { options, data }: Setup<Options>) {
  const matrix = data as Ratings | Corpus;
  return placeTables(rotation.tables({ options, data: matrix }), matrix);
}

export const layOutBuffers = (rotation: AnyRotation, setup: Setup<Options>) => ({
  ...layOutGrid(setup.partitions),
  ...recordLayout,
  [copiesBuffer]: u8(setup.partitions * countCopyBytes(listTables(rotation, setup))),
  '#localBytes': u32(setup.partitions ** 2),
});
export type Buffers = ReturnType<typeof layOutBuffers>;

export const startWorker = (rotation: AnyRotation, ctx: TypedStartContext<Options, Buffers>) => ({
  rotation,
  tables: listTables(rotation, ctx),
  /** By table. They are noted in the first push, because a push that continues after a signal has no tables. */
  addresses: [] as number[],
  /** The `ctx.local` of the blocks that this worker has had. */
  locals: new Map<number, LocalState>(),
  user: requireSync(rotation.start?.(selectKernelContext(ctx)), 'start'),
});
export type WorkerState = ReturnType<typeof startWorker>;
type Worker = TypedPushContext<Options, WorkerState, Buffers>;

/** The arrays that the program's `local` returns for a block. @throws ERR_PROGRAM */
function createLocalArrays(ctx: Worker, block: number) {
  const count = countBlockEntries(ctx, block);
  const local: unknown = ctx.state.rotation.local!(selectKernelContext(ctx), { count });
  const isObject = typeof local === 'object' && local !== null && !ArrayBuffer.isView(local);
  const arrays = isObject ? Object.entries(local as LocalState) : [];
  if (isObject && arrays.every(([, array]) => detectArrayType(array))) return arrays;
  const rule = 'local must return arrays of f32, f64, i32, u32 or u8 by name';
  const remedy = 'write local: (_, { count }) => ({ topics: new Int32Array(count) })';
  throw new SystemError('ERR_PROGRAM', `${rule}, got ${formatExcerpt(local)}\n${remedy}`);
}

/** Views of a block's piece, which has the shape of `arrays`. */
function viewLocal(ctx: Worker, block: number, arrays = createLocalArrays(ctx, block)): LocalState {
  let end = ctx.pieces(localPieces).at(block);
  const views = arrays.map(([name, array]) => {
    const at = end;
    end += align(array.byteLength, 16);
    return [name, viewArray(ctx.arena, detectArrayType(array)!, { at, length: array.length })];
  });
  const local = Object.freeze(Object.fromEntries(views) as LocalState);
  ctx.state.locals.set(block, local);
  return local;
}

function initializeLocal(ctx: Worker, block: number): void {
  const arrays = createLocalArrays(ctx, block);
  const bytes = sumBy(arrays, ([, { byteLength }]) => align(byteLength, 16));
  ctx.arena.wipe(ctx.pieces(localPieces).make(block, bytes), bytes);
  ctx.buffers['#localBytes'][block] = bytes;
  const local = viewLocal(ctx, block, arrays);
  for (const [name, array] of arrays) local[name]!.set(array);
}

/** Builds the blocks of a worker's row parts, and tells the scheduler their sizes. */
function build(ctx: Worker, worker: number): void {
  const { state, buffers, partitions: grid } = ctx;
  pushAll(
    state.addresses,
    state.tables.map(({ name }) => ctx.table(name).at),
  );
  const parts = workerPartitions(ctx.hosts, grid, worker);
  if (parts.first === parts.last) return;
  buildBlocks(ctx, parts);
  const [first, last] = [parts.first * grid, parts.last * grid];
  ctx.shareArray(buffers['#blocks'].subarray(2 * first, 2 * last));
  if (state.rotation.local === undefined) return;
  for (let block = first; block < last; block++) initializeLocal(ctx, block);
  ctx.shareArray(buffers['#localBytes'].subarray(first, last));
}

/** Finds the rows of each table that a block has, and makes its copy of the shared ones. */
function takeRows(ctx: Worker, block: number) {
  const { state, partitions: grid } = ctx;
  const parts = { row: Math.floor(block / grid), column: block % grid };
  const copies = ctx.buffer(copiesBuffer) + parts.row * countCopyBytes(state.tables);
  return state.tables.map((table, id) => {
    const [{ axis, copy, spec }, at] = [table, state.addresses[id]!];
    if (axis !== undefined) return { table, at, ...findPart(ctx, axis, parts[axis]) };
    ctx.arena.copy(copies + copy.offset, at, copy.bytes);
    return { table, at: copies + copy.offset, first: 0, last: spec.rows };
  });
}

type BlockRows = ReturnType<typeof takeRows>;

function callUpdate(ctx: Worker, rows: BlockRows, { block, epoch }: BlockTask): Sums {
  const { rotation, user, locals } = ctx.state;
  const tables = new Map(
    rows.map((each) => [each.table.declared.name, openBlockTable(ctx, each.table, each)]),
  );
  const refuseTable = (name: string) => {
    const names = [...tables.keys()].join(', ') || 'none';
    throw new SystemError('ERR_PROGRAM', `no table "${name}"; the program declares ${names}`);
  };
  const sums = {};
  const result: unknown = rotation.update({
    ...selectKernelContext(ctx),
    block: openBlock(ctx, block),
    table: (name) => (tables.get(name) ?? refuseTable(name)) as never,
    local: rotation.local === undefined ? {} : (locals.get(block) ?? viewLocal(ctx, block)),
    state: user,
    epoch,
    maxIter: ctx.options.passes!,
    prng: createPushPrng(ctx.seed, block, epoch),
    sum: (values) => addToSums(sums, values),
  });
  requireSync(result, 'update');
  return sums;
}

type BlockTask = Readonly<Record<'block' | 'epoch', number>>;
export type BlockSums = { readonly block: number; readonly sums: Sums };

function shareRows(ctx: Worker, { name, rowBytes, axis }: PlacedTable, part: number, to = 0): void {
  const { first, last } = findPart(ctx, axis!, part);
  ctx.share(name, first * rowBytes, (last - first) * rowBytes, to);
}

function update(ctx: Worker, block: number, epoch: number): BlockSums {
  const { state, partitions: grid } = ctx;
  const rows = takeRows(ctx, block);
  const sums = countBlockEntries(ctx, block) > 0 ? callUpdate(ctx, rows, { block, epoch }) : {};
  for (const { table, ...held } of rows) {
    // The last stratum has every part once.
    if (findStratum(block, grid) === grid - 1) checkFinite(ctx, table, held);
    if (table.axis === 'column')
      shareRows(ctx, table, block % grid, findNextWorker(ctx, grid, block));
  }
  const copyBytes = countCopyBytes(state.tables);
  ctx.share(copiesBuffer, Math.floor(block / grid) * copyBytes, copyBytes);
  return { block, sums };
}

/** Sends the rows of a part to rank 0. Between two epochs, a column part is on the host of the row part with its number. */
function gather(ctx: Worker, part: number): void {
  for (const table of ctx.state.tables) if (table.axis !== undefined) shareRows(ctx, table, part);
}

export const phases = { build, update, gather };
