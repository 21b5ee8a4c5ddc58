// The blocks of sgd's grid, which `buildPart` (prepare.ts) fills.
//
//   buffer `grid`, an entry for each block (a, b), at index a·G + b:
//     { runs, runCount, ix, values, count, unit, bytes }   counts and offsets; unit, bytes: see array-store.ts
import { viewRecord } from '../../core/solver/buffers.ts';
import type { SgdContext } from './context.ts';
import { gridEntryWords, readResult } from './layout.ts';

type GridAccess = Pick<SgdContext, 'buffers'>;

export const viewGridEntry = ({ buffers }: GridAccess, block: number): Uint32Array =>
  viewRecord(buffers.grid, block, gridEntryWords);

export const countBlockRatings = ({ buffers }: GridAccess, block: number): number =>
  buffers.grid[block * gridEntryWords + 4]!;

/** Opens a block: its arrays are in memory until this thread opens another one. */
export function openGridBlock(ctx: SgdContext, block: number) {
  const [runs, runCount, ix, values, , unit, bytes] = viewGridEntry(ctx, block);
  const base = ctx.state.store.open({ unit: unit!, bytes: bytes! });
  return { runs: base + runs!, runCount: runCount!, ix: base + ix!, values: base + values! };
}

/** Address of the {scale, base} that decodes quantised ratings; 0 if the grid has f32 ratings. */
export const dequantizerAddress = (ctx: GridAccess): number =>
  readResult(ctx, 'step') === 0 ? 0 : ctx.buffers.code.byteOffset;
