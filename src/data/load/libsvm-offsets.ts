// The column offsets (../offsets/fit.ts) of libsvm files: fitted from the first and last lines, applied by the kernel.
import type { Arena } from '../../engine/memory/arena.ts';
import { describeLostDigits, fitOffset, losesDigits } from '../offsets/fit.ts';
import { listOffsets } from '../offsets/saved.ts';
import type { Probe } from '../probe/shapes.ts';
import type { CoarseColumns } from './coarse-columns.ts';
import { listRowColumnNames, type SamplesOptions } from './sample-options.ts';

/** An offset for the entries with this index in the file. */
type IndexOffset = { readonly index: number; readonly offset: number };

/** The offsets to subtract: those of the model, or new ones for a training set. */
export function chooseIndexOffsets(
  probe: Probe | undefined,
  options: SamplesOptions,
): { readonly offsets: readonly IndexOffset[]; readonly warnings: readonly string[] } {
  const { like, needsOrigin } = options;
  if (like !== undefined) {
    const offsets = listOffsets(like).map(({ column, offset }) => ({
      index: column + like.base,
      offset,
    }));
    return { offsets, warnings: [] };
  }
  const roles = listRowColumnNames(options).map(Number);
  const far = (probe?.far ?? []).filter(
    (range) => !roles.includes(range.field) && fitOffset(range, options) !== undefined,
  );
  if (needsOrigin === undefined) {
    const offsets = far.map((range) => ({ index: range.field, offset: fitOffset(range)! }));
    return { offsets, warnings: [] };
  }
  const warnings = far
    .filter(losesDigits)
    .map((range) =>
      describeLostDigits(`${probe?.path}: column ${range.field}`, range, needsOrigin),
    );
  return { offsets: [], warnings };
}

/** The indices whose remainders are kept, each with its offset. */
export const listCoarseIndices = (
  { columns, base }: CoarseColumns,
  offsets: readonly IndexOffset[],
) =>
  columns.map(
    (column) =>
      offsets.find(({ index }) => index === column + base) ?? { index: column + base, offset: 0 },
  );

/** The fields of a data set that say which columns have offsets and remainders. */
export const describeExactColumns = (
  offsets: readonly IndexOffset[],
  base: number,
  coarse?: CoarseColumns,
) => ({
  ...(offsets.length > 0 && {
    columnOffsets: offsets.map(({ index, offset }) => ({ column: index - base, offset })),
  }),
  ...(coarse && { remainderColumns: coarse.columns }),
});

/** Copies the offsets into the arena, as `parse_libsvm` reads them. */
export function allocateIndexOffsets(arena: Arena, offsets: readonly IndexOffset[]) {
  if (offsets.length === 0) return { shifted: 0, offsets: 0 };
  const at = arena.allocate(16 * offsets.length);
  arena.f64.set(
    offsets.flatMap(({ index, offset }) => [index, offset]),
    at / 8,
  );
  return { shifted: offsets.length, offsets: at };
}
