// Splits a data set into parts for prediction and evaluation. This bounds the memory for results, and loads each
// part's rows into memory, where any model can read them. Ratings are not copied, since models read them block by
// block.
import type { Range } from '../../../base/ranges.ts';
import {
  countRecords,
  type Corpus,
  type Dataset,
  type SampleBlock,
  type Samples,
} from '../dataset.ts';
import { sliceRatings, sliceSamples } from './slice.ts';
import type { KernelContext } from './row-index.ts';
import { createLocationCopier, rowBytes } from './file-blocks.ts';
import { createBlockCopier } from '#node/engine/dataset/rows/file-blocks';

/** Maximum rows per part, and maximum bytes of its values. A single prediction may be thousands of numbers. */
const rowsMax = { samples: 2 ** 17, ratings: 2 ** 23 } as const;
const partBytes = 2 ** 26;
/** All parts but the last have a multiple of this many rows, because kernels process rows in groups. */
const grain = 1024;

function chooseRowsPerPart(data: Exclude<Dataset, Corpus>): number {
  if (data.kind === 'ratings') return rowsMax.ratings;
  const fitting = grain * Math.floor(partBytes / rowBytes(data) / grain);
  return Math.max(grain, Math.min(rowsMax.samples, fitting));
}

/** Returns a range of rows as an in-memory data set. Spilled rows are copied from the file. */
function loadRows(tools: KernelContext, data: Samples, range: Range): Samples {
  const { spill, ...rest } = data;
  const [{ weights, offsets }, skipped] = [data, 8 * (range.first - data.first)];
  const part = {
    ...rest,
    first: 0,
    rows: range.last - range.first,
    ...(weights && { weights: { ...weights, at: weights.at + skipped } }),
    ...(offsets !== undefined && { offsets: offsets + skipped * (data.offsetWidth ?? 1) }),
  };
  if (spill === undefined) return { ...part, blocks: sliceSamples(tools.arena, data, range) };
  const copier = createBlockCopier(tools, data, spill);
  const blocks = copier.slice(data, range);
  const bytes = blocks.reduce((sum, block) => sum + copier.copiedBytes(block), 0);
  const copy = createLocationCopier(tools.arena, spill);
  const loadLabels = (block: SampleBlock) => {
    if (block.exact === undefined) return block;
    const exact = tools.arena.allocate(8 * block.rows);
    copy(exact, block.exact, 8 * block.rows);
    return { ...block, exact };
  };
  return { ...part, blocks: copier.copy(blocks, tools.arena.allocate(bytes + 16)).map(loadLabels) };
}

/**
 * The parts of a data set, each with the number of its first row or rating. Memory allocated for a part is freed
 * before the next part.
 */
export function* iterateParts<Data extends Exclude<Dataset, Corpus>>(
  tools: KernelContext,
  data: Data,
  maxRows = chooseRowsPerPart(data),
  firstRows = maxRows,
): Generator<readonly [first: number, part: Data]> {
  const { arena } = tools;
  const total = countRecords(data);
  for (let first = 0, last = Math.min(firstRows, maxRows); first < total; last += maxRows) {
    const range = { first, last: Math.min(total, last) };
    const mark = arena.mark();
    try {
      const part: Dataset =
        data.kind === 'ratings'
          ? { ...data, count: range.last - first, blocks: sliceRatings(data.blocks, range) }
          : loadRows(tools, data, range);
      yield [first, part as Data];
    } finally {
      arena.release(mark);
    }
    first = last;
  }
}

/**
 * Calls `compute` on each part of the data, and sums the results. This bounds the memory of evaluations that store values
 * per row, such as codes. On several hosts, each host's share is a single part.
 */
export async function sumOverParts(
  { host, world }: { readonly host: KernelContext; readonly world: { readonly size: number } },
  data: Samples,
  compute: (part: Samples) => Promise<readonly number[]>,
): Promise<readonly number[]> {
  if (world.size > 1) return compute(data);
  const sums: number[] = [];
  for (const [, part] of iterateParts(host, data)) {
    (await compute(part)).forEach((value, i) => (sums[i] = (sums[i] ?? 0) + value));
  }
  return sums;
}
