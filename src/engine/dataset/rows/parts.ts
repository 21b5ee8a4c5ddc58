// Splits a data set into parts for prediction and evaluation. This bounds the memory for results, and brings each
// part's rows into memory, where any model can read them. Ratings are not copied, since models read them block by
// block.
import type { Range } from '../../../base/ranges.ts';
import { countOf, type Corpus, type Dataset, type Samples } from '../dataset.ts';
import { cutRatings, cutSamples } from './cut.ts';
import type { Tools } from './directory.ts';
import { openCopier, rowBytes } from './file-blocks.ts';

/** Maximum rows per part, and maximum bytes of its values. A single prediction may be thousands of numbers. */
const rowsMax = { samples: 2 ** 17, ratings: 2 ** 23 } as const;
const partBytes = 2 ** 26;
/** All parts but the last have a multiple of this many rows, because kernels process rows in groups. */
const grain = 1024;

function rowsOfPart(data: Exclude<Dataset, Corpus>): number {
  if (data.kind === 'ratings') return rowsMax.ratings;
  const fitting = grain * Math.floor(partBytes / rowBytes(data) / grain);
  return Math.max(grain, Math.min(rowsMax.samples, fitting));
}

/** Returns a range of rows as an in-memory data set. Spilled rows are copied from the file. */
function rowsHere(tools: Tools, data: Samples, range: Range): Samples {
  const { spill, ...rest } = data;
  const some = { ...rest, first: 0, rows: range.last - range.first };
  if (spill === undefined) return { ...some, blocks: cutSamples(tools.arena, data, range) };
  const copier = openCopier(tools, data, spill);
  const blocks = copier.cut(data, range);
  const bytes = blocks.reduce((sum, block) => sum + copier.bytesOf(block), 0);
  return { ...some, blocks: copier.copy(blocks, tools.arena.allocate(bytes + 16)) };
}

/**
 * The parts of a data set, each with the number of its first row or rating. Memory allocated for a part is freed
 * before the next part.
 */
export function* partsOf<Data extends Exclude<Dataset, Corpus>>(
  tools: Tools,
  data: Data,
  most = rowsOfPart(data),
): Generator<readonly [first: number, part: Data]> {
  const { arena } = tools;
  const all = countOf(data);
  for (let first = 0; first < all; first += most) {
    const range = { first, last: Math.min(all, first + most) };
    const mark = arena.mark();
    try {
      const part: Dataset =
        data.kind === 'ratings'
          ? { ...data, count: range.last - first, blocks: cutRatings(data.blocks, range) }
          : rowsHere(tools, data, range);
      yield [first, part as Data];
    } finally {
      arena.release(mark);
    }
  }
}

/**
 * Calls `of` on each part of the data, and sums the results. This bounds the memory of evaluations that store values
 * per row, such as codes. On several hosts, each host's share is a single part.
 */
export async function partSums(
  { host, world }: { readonly host: Tools; readonly world: { readonly size: number } },
  data: Samples,
  of: (part: Samples) => Promise<readonly number[]>,
): Promise<readonly number[]> {
  if (world.size > 1) return of(data);
  const sums: number[] = [];
  for (const [, part] of partsOf(host, data)) {
    (await of(part)).forEach((own, i) => (sums[i] = (sums[i] ?? 0) + own));
  }
  return sums;
}
