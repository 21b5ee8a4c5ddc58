// Finds the copies of a row, as after oversampling or a join, so that inner splits keep them on one side. Rows that are equal
// by chance are no copies: new rows will be equal to them, too.
import { groupBy, sumBy, upTo } from '../../../base/lists.ts';
import { mix } from '../../../base/mix.ts';
import type { Steps } from '../../../base/steps.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import type { Peers } from '../../splits/peers.ts';
import { countEntries } from '../train/run.ts';
import { areSignificant, groupKeys, hashRows } from './duplicate-rows.ts';
import { filterRowsInSteps } from '../../splits/attributes.ts';

/** Larger data is not searched: the main thread hashes it for each split. */
const maxValues = 2e6;
/** The hosts judge about this many rows. They are drawn by their hashes, so the sample has all copies of a row or none. */
const sampleRows = 1000;
/** The columns are dealt into this many sets, which are taken to be independent. */
const columnSets = 16;

/** For each set of columns, a hash of the cells of this host's row `row`. */
function hashColumnSets({ i32 }: Arena, data: Samples, row: number): number[] {
  let [at, block] = [row, 0];
  while (at >= data.blocks[block]!.rows) at -= data.blocks[block++]!.rows;
  const { x, rowStart, index, value } = data.blocks[block]!;
  const hashes = Array<number>(columnSets).fill(0);
  const add = (column: number, cell: number) =>
    (hashes[column % columnSets] = mix(hashes[column % columnSets]! ^ column, cell));
  const width = data.stride / (data.storage === 'u8' ? 4 : 1);
  if (data.storage !== 'csr') upTo(width).forEach((j) => add(j, i32[x / 4 + at * width + j]!));
  else
    for (let k = i32[rowStart / 4 + at]!; k < i32[rowStart / 4 + at + 1]!; k++)
      add(i32[index / 4 + k]!, i32[value / 4 + k]!);
  return hashes;
}

/** The probability that two rows like these distinct ones are equal. */
const estimateMatchRate = (rows: readonly (readonly number[])[]): number =>
  upTo(columnSets).reduce((rate, set) => {
    const equal = [...groupBy(rows, (hashes) => hashes[set]).values()];
    return rate * sumBy(equal, ({ length }) => (length / rows.length) ** 2);
  }, 1);

/** A group id for each of this host's rows; undefined if copies do not matter. All hosts must call this. */
export function* findCopyGroups(
  { gather }: Peers,
  arena: Arena,
  data: Samples,
): Steps<Int32Array | undefined> {
  if (data.ignoresCopies || data.labels === 'none' || countEntries(data) > maxValues)
    return undefined;
  // Only some hosts may have rows on disk.
  const { keys, labels } = data.spill ? { keys: [], labels: [] } : yield* hashRows(arena, data);
  const step = Math.ceil(data.rows / sampleRows);
  const sampled = [...(yield* filterRowsInSteps(keys.length, (row) => keys[row]! % step === 0))];
  const listed = sampled.map((row) => [data.first + row, [keys[row]!, labels[row]!]] as const);
  const all = yield* gather(data.spill ? null : listed);
  if (all.includes(null)) return undefined;
  // Several hosts may hold the same rows.
  const pairs = [...new Map(all.flatMap((rows) => rows!)).values()];
  const { copies } = yield* groupKeys({
    keys: Float64Array.from(pairs, ([key]) => key),
    labels: pairs.map(([, label]) => label),
  });
  if (copies.same === 0 || !areSignificant(copies, pairs.length)) return undefined;
  const own = [...new Map(sampled.map((row) => [keys[row]!, row]))];
  const hashed = yield* gather(
    own.map(([key, row]) => [key, hashColumnSets(arena, data, row)] as const),
  );
  const distinct = [...new Map(hashed.flat().sort(([a], [b]) => a - b)).values()];
  const chanceMatches = (step * distinct.length) ** 2 * estimateMatchRate(distinct);
  return chanceMatches < 0.5
    ? new Int32Array(keys.length).map((_, row) => keys[row]! / 2 ** 22)
    : undefined;
}
