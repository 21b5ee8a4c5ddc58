// Initial rows of users and items. Biases are damped means, item factors are small and random, and user factors are 0.
// A warm start copies the rows that the trained model has. Sums over all hosts are accumulated from host to host.
import type { Ratings } from '../../../engine/dataset/dataset.ts';
import { callKernel } from '../../core/solver/buffers.ts';
import { tensorBytes } from '../../store/tensors.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import { mapIdsToModelRows } from '../../core/warm-start/warm-start-checks.ts';
import { copyRows } from '#node/models/store/on-disk-rows';
import type { Session, TrainedModel } from '../../core/model.ts';
import {
  balanceByCost,
  hostParts,
  rangeItems,
  onParts,
  runPhase,
  firstWorkerOfPart,
  type PhaseRunner,
  type PhaseSteps,
} from '../../core/parallel/phases.ts';
import { splitRange } from '../../../base/ranges.ts';
import { choiceRowBytes } from './choice-sizes.ts';
import {
  mfShape,
  readResult,
  type Side,
  type WarmStartRows,
  type WarmStartSide,
} from './layout.ts';
import { getFitSettings, getMfFacts, type MfFacts } from './packed.ts';
import type { MfContext, SgdContext, SgdScheduler } from './context.ts';
import { getPartIds, ensurePiece, partRange } from './shards.ts';
import { openGridBlock, dequantizerAddress } from './grid.ts';

/** Address of a tensor, which is loaded first if it is still on disk. 0 if the model has no such tensor. */
export function loadTensor(arena: Arena, { tensors }: TrainedModel<MfFacts>, name: string): number {
  const tensor = tensors.find((candidate) => candidate.name === name);
  if (tensor?.files === undefined) return tensor?.at ?? 0;
  const at = arena.allocate(tensorBytes(tensor) + 16);
  const into = arena.u8.subarray(at, at + tensorBytes(tensor));
  const steps = copyRows({ ...tensor, files: tensor.files }, into);
  while (steps.next().done !== true);
  return at;
}

export function loadWarmStartRows(
  { host }: Session,
  from: TrainedModel<MfFacts>,
  data: Ratings,
): WarmStartRows {
  const { arena } = host;
  const loadSide = (side: Side): WarmStartSide => {
    const modelRows = mapIdsToModelRows(from, data, side);
    const known = arena.allocate(modelRows.byteLength + 16);
    arena.i32.set(modelRows, known / 4);
    return {
      known,
      factors: loadTensor(arena, from, `${side}s`),
      biases: loadTensor(arena, from, `${side}Bias`),
    };
  };
  return {
    user: loadSide('user'),
    item: loadSide('item'),
    mean: getMfFacts(from).mean,
    lambda: getFitSettings(from).lambda,
  };
}

/** Copies the rows of a part from a trained model; `unit`: the factor for their numbers. */
export function copyWarmStartRows(
  ctx: MfContext,
  side: Side,
  part: number,
  { rows, unit }: { readonly rows: number; readonly unit: number },
): void {
  const { from, nComponents } = ctx.options;
  if (from === undefined) return;
  const { count: n, ids } = getPartIds(ctx, side, part);
  const { skip, columns } = ctx.state.shape;
  callKernel(ctx, 'mf_begin', {
    ...from[side],
    n,
    lanes: columns,
    skip,
    nComponents,
    bias: side === 'user' ? 0 : 1,
    unit,
    shift: 0,
    ids,
    rows,
  });
}

/** Name of the piece for each item's rating sum Σ v (8 bytes). The choice factors later reuse its memory. */
const itemSumsPiece = 'itemChoices';

const itemInitScale = 0.1;

/**
 * Adds the ratings of this host's user parts to Σ v of item part b, which already includes those from earlier hosts.
 * All terms are thus added in user-part order, on any number of hosts. The last host sends the sums to the owner of b.
 */
function sumItems(ctx: SgdContext, b: number): void {
  const { kernels, arena, state } = ctx;
  const { grid } = state.shape;
  const users = hostParts(ctx, grid, state.host);
  const sums = ensurePiece(ctx, itemSumsPiece, {
    side: 'item',
    part: b,
    bytesPerRow: choiceRowBytes(ctx),
  });
  if (users.first === 0) arena.wipe(sums, ctx.pieces(itemSumsPiece).bytes(b));
  for (let a = users.first; a < users.last; a++) {
    ctx.poll();
    const { runCount, runs, ix, values } = openGridBlock(ctx, a * grid + b);
    kernels.mf_item_sums(runCount, runs, ix, values, sums, dequantizerAddress(ctx));
  }
  ctx.pass(itemSumsPiece, b, firstWorkerOfPart(ctx, grid, users.last < grid ? users.last : b));
}

/** The biases of item part b, as the bits of f32. Every host keeps all item biases in the buffer `itemPart`, which is reused. */
function viewItemBiases(ctx: MfContext, b: number): Int32Array {
  const { first, last } = partRange(ctx, 'item', b);
  return ctx.buffers.itemPart.subarray(first, last);
}

/** Initialises the rows of item part b: bias Σ v / (n + 5), factors small and random. */
function startItems(ctx: MfContext, b: number): void {
  const { kernels, state, options, seed } = ctx;
  const { rowBytes, lanes } = state.shape;
  const { count, ids } = getPartIds(ctx, 'item', b);
  const rows = ensurePiece(ctx, 'items', { side: 'item', part: b, bytesPerRow: rowBytes });
  const [constantIndex, sums] = [options.bias ? 0 : -1, ctx.pieces(itemSumsPiece).at(b)];
  callKernel(ctx, 'mf_start_rows', {
    n: count,
    rowBytes,
    lanes,
    seed,
    spread: itemInitScale,
    one: constantIndex,
    ids,
    sums,
    rows,
  });
  // A single host keeps the piece, because the choice factors reuse its memory.
  if (ctx.hosts.length > 1) ctx.pieces(itemSumsPiece).drop(b);
  copyWarmStartRows(ctx, 'item', b, { rows, unit: 1 / Math.sqrt(readResult(ctx, 'scale')) });
  if (!options.bias) return;
  const biases = viewItemBiases(ctx, b);
  kernels.rows_repack(count, 4, rowBytes, 4, rows + 4, biases.byteOffset);
  ctx.shareArray(biases);
}

/** Initialises the rows of user part a: bias Σ (v − b_i) / (n + 5), factors 0. */
function startUsers(ctx: SgdContext, a: number): void {
  const { arena, state, options, seed } = ctx;
  const { grid, rowBytes, lanes } = state.shape;
  const { count, ids } = getPartIds(ctx, 'user', a);
  const scratch = state.scratchPool.acquire(count * 8);
  const sums = scratch.at;
  arena.wipe(sums, count * 8);
  for (let b = 0; options.bias && b < grid; b++) {
    // The kernel reads the bias from a row's second float, so the address is shifted down by 4 bytes.
    const rows = viewItemBiases(ctx, b).byteOffset - 4;
    callKernel(ctx, 'mf_user_sums', {
      ...openGridBlock(ctx, a * grid + b),
      rowBytes: 4,
      items: rows,
      sums,
      code: dequantizerAddress(ctx),
    });
  }
  const rows = ensurePiece(ctx, 'users', { side: 'user', part: a, bytesPerRow: rowBytes });
  const constantIndex = options.bias ? 1 : -1;
  callKernel(ctx, 'mf_start_rows', {
    n: count,
    rowBytes,
    lanes,
    seed: seed + 1,
    spread: 0,
    one: constantIndex,
    ids,
    sums,
    rows,
  });
  state.scratchPool.release(scratch);
  copyWarmStartRows(ctx, 'user', a, { rows, unit: 1 / Math.sqrt(readResult(ctx, 'scale')) });
}

/** Phases in which sgd initialises its rows. */
export const initPhases = { sumItems, startItems, startUsers };
const run: PhaseRunner<typeof initPhases> = runPhase;

/**
 * Initialises the rows of items and users. The item sums are pipelined through the hosts that have user parts, one
 * share of the items at a time: the first host processes share s in step s, the next host in step s + 1.
 */
export function* initializeRows(ctx: SgdScheduler): PhaseSteps<void> {
  const { grid } = mfShape(ctx);
  const chain = ctx.hosts.flatMap((_, host) => {
    const { first, last } = hostParts(ctx, grid, host);
    return first < last ? [host] : [];
  });
  for (let step = 0; step < 2 * chain.length - 1; step++) {
    const items = balanceByCost(ctx, (host) => {
      const share = chain.includes(host) ? step - chain.indexOf(host) : -1;
      const isActive = share >= 0 && share < chain.length;
      return isActive ? rangeItems(splitRange(grid, chain.length, share)) : [];
    });
    yield* run('sumItems', items);
  }
  yield* run('startItems', onParts(ctx, grid));
  ctx.shareArray(ctx.buffers.itemPart);
  yield* run('startUsers', onParts(ctx, grid));
}
