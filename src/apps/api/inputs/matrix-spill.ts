// Loads a caller's matrix that may not fit into memory, by the same spill policy as a table. Each block of rows is copied
// into the arena like a small matrix, and its values then move to the spill file. Not for browsers.
import { limits } from '../../../base/limits.ts';
import { lowerBound, sumBy } from '../../../base/lists.ts';
import type { Range } from '../../../base/ranges.ts';
import { runCooperatively } from '../../../base/run-cooperatively.ts';
import type { Steps } from '../../../base/steps.ts';
import type { SpillPolicy } from '../../../data/load/spill-policy.ts';
import type { SampleBlock, Samples } from '../../../engine/dataset/dataset.ts';
import { borrowOnes, createOnesPool, pointToOnes } from '../../../engine/dataset/shared-ones.ts';
import { closeSpill, openSpill, withSpill } from '../../../engine/dataset/spill/file.ts';
import {
  reserveFileBytes,
  staysResident,
  toFileLocation,
  type SpillFile,
} from '../../../engine/dataset/spill/locations.ts';
import { align } from '../../../engine/memory/address.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import type { Session } from '../../../models/core/model.ts';
import {
  checkSparseRow,
  copyMatrixToArena,
  describeMatrix,
  type MatrixPlan,
} from './matrix-copy.ts';
import { selectMatrixRows } from './pack-rows.ts';
import { findSource } from './row-selection.ts';
import { canShareOnes } from './matrix-ones.ts';
import {
  copyMatrix,
  countMatrixRows,
  countStoredNumbers,
  isFlat,
  isSparse,
  type Numbers,
} from './matrix.ts';

const sliceNumbers = (values: ArrayLike<number>, first: number, last: number): ArrayLike<number> =>
  ArrayBuffer.isView(values)
    ? (values as Float32Array).subarray(first, last)
    : (Array.prototype.slice.call(values, first, last) as number[]);

function* sliceMatrix(X: Numbers, { first, last }: Range): Steps<Numbers> {
  const { source, rows } = findSource(X);
  if (rows) return (yield* selectMatrixRows(source, rows.subarray(first, last)))!;
  if (isFlat(X)) {
    const [, columns] = X.shape;
    return {
      data: sliceNumbers(X.data, first * columns, last * columns),
      shape: [last - first, columns],
    };
  }
  if (!isSparse(X)) return X.slice(first, last);
  const [begin, end] = [X.rowStart[first]!, X.rowStart[last]!];
  return {
    columns: X.columns,
    rowStart: Int32Array.from(sliceNumbers(X.rowStart, first, last + 1), (at) => at - begin),
    index: sliceNumbers(X.index, begin, end),
    value: sliceNumbers(X.value, begin, end),
  };
}

/** Writes the values of the newest block to the file, and frees them. Its memory holds, in order: labels, exact labels, row offsets, values. */
function spillBlock(
  arena: Arena,
  file: SpillFile,
  { storage, stride, blocks }: Samples,
  hasValues: boolean,
): SampleBlock {
  const block = blocks[0]!;
  const write = (address: number, bytes: number) => {
    const fileOffset = reserveFileBytes(file, align(bytes, 16));
    withSpill(arena, { spill: file, mode: 'write' }, (io) =>
      io.write({ fileOffset, address, bytes }),
    );
    return toFileLocation(fileOffset);
  };
  const { x, index, value, rows, nonzeros, exact, rowStart } = block;
  const moved =
    storage === 'csr'
      ? {
          index: write(index, 4 * nonzeros),
          ...(hasValues && { value: write(value, 4 * nonzeros) }),
        }
      : { x: write(x, 4 * rows * stride) };
  const labels = exact !== undefined && { exact: write(exact, 8 * rows) };
  arena.release(exact ?? (storage === 'csr' ? rowStart : x));
  if (storage !== 'csr') return { ...block, ...moved, ...labels };
  const starts = arena.allocate(4 * rows + 4);
  arena.copy(starts, rowStart, 4 * rows + 4);
  return { ...block, ...moved, ...labels, rowStart: starts };
}

function* copyBlocks(
  host: Session['host'],
  X: Numbers,
  { file, ...plan }: MatrixPlan & { readonly file: SpillFile },
): Steps<Samples> {
  const { kept, targets } = plan;
  const [rows, shape] = [countMatrixRows(X), describeMatrix(X, plan)];
  const blockRows = Math.ceil((rows * limits.chunkBytes) / (4 * (countStoredNumbers(X) + rows)));
  const countKeptBefore = (row: number) => (kept ? lowerBound(kept, row) : row);
  const { arena } = host;
  const pool = createOnesPool(arena);
  const blocks: SampleBlock[] = [];
  for (let first = 0; first < rows; first += blockRows) {
    const last = Math.min(rows, first + blockRows);
    const [from, to] = [countKeptBefore(first), countKeptBefore(last)];
    try {
      const part = yield* copyMatrixToArena(host, yield* sliceMatrix(X, { first, last }), {
        ...plan,
        reserved: undefined,
        whole: { firstRow: first, columns: shape.columns },
        kept: kept?.subarray(from, to).map((row) => row - first),
        targets: targets.subarray(from, to),
      });
      const isResident = staysResident(blocks.length, file.kept!);
      if (to === from) continue;
      const sharesOnes = yield* canShareOnes(host, part, plan);
      if (sharesOnes) arena.release(part.blocks[0]!.value);
      const block = isResident ? part.blocks[0]! : spillBlock(arena, file, part, !sharesOnes);
      blocks.push({
        ...block,
        ...(sharesOnes && pointToOnes(borrowOnes(arena, pool, block.nonzeros))),
      });
    } catch (error) {
      // Reports an invalid entry by its position in the whole matrix.
      if (isSparse(X))
        for (let row = first; row < last; row++)
          checkSparseRow(X, row, plan.allowsNaN, plan.rounders);
      throw error;
    }
  }
  const spill = { path: file.path, descriptor: file.descriptor!, bytes: reserveFileBytes(file, 0) };
  return { ...shape, nonzeros: sumBy(blocks, ({ nonzeros }) => nonzeros), blocks, spill };
}

/** Undefined if the policy keeps the rows in memory. The caller must close the spill file. @throws ERR_LIMIT, ERR_CONFIG */
export async function spillMatrix(
  { host, signal }: Session,
  X: Numbers,
  { policy, ...plan }: MatrixPlan & { readonly policy: SpillPolicy },
): Promise<Samples | undefined> {
  const { arena } = host;
  const end = arena.mark();
  // The policy counts the rows itself, so a staged copy must not count as used.
  arena.release(plan.reserved ?? end);
  const location = await policy.choose(describeMatrix(X, plan));
  if (location === undefined) return void arena.allocate(end - arena.mark());
  const source = plan.reserved === undefined ? X : copyMatrix(X);
  const file = { ...(await openSpill(location.directory, 0)), kept: location.kept };
  return runCooperatively(copyBlocks(host, source, { ...plan, file }), signal).catch(
    async (error: unknown) => {
      await closeSpill(file);
      throw error;
    },
  );
}
