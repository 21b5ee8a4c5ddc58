// Lays the parameters out in tables, by the features' frequencies (assembly/models/fm-layout.ts):
//
//   frequent   factors and weights of the most frequent features, replicated
//   sharded    those of further features, if a host has no room for them all
//   rare       the intercept, and the weights of features that get no factors, replicated
//
// Rare features cannot learn their factors anyway, but would take most of the memory and traffic (DiFacto, Li et al. 2016).
import { sumBy, upTo } from '../../../base/lists.ts';
import { forEachRange, type Steps } from '../../../base/steps.ts';
import { allocateCleared } from '../../../engine/memory/arena.ts';
import type { Session } from '../../core/model.ts';
import { callKernel } from '../../core/solver/buffers.ts';
import type { FeatureCounts } from '../../core/parallel/feature-counts.ts';
import { countReplicatedRows, type ResolvedFmRequest } from './options.ts';
import { countOutputs } from './stored.ts';
import { RARE_BUCKETS as buckets } from '../../../engine/memory/bindings/models/fm-layout.ts';

/** The rows of a saved model to start from: their address, or 0, and their distance. */
export type SavedRows = Readonly<Record<'saved' | 'savedBytes', number>>;

/** A feature's position counts through the three tables, in the order above. */
export type FmLayout = {
  /** Features with factors, and how many of them are replicated. */
  readonly frequent: number;
  readonly replicated: number;
  /** Rows of the table `rare`. */
  readonly rare: number;
  /** Address of each feature's row: see `fm_place`. */
  readonly map: number;
  /** Addresses of an i32 for each position. */
  readonly features: number;
  readonly uses: number;
};

/** By default, this many features have factors in any case, and beyond them those with `minCount` occurrences. */
export const factorRule = { features: 2 ** 16, minCount: 32 };

export function* chooseMinCount({ host }: Session, columns: number, counts: number): Steps<number> {
  const { arena, kernels } = host;
  const { features, minCount } = factorRule;
  const histogram = allocateCleared(arena, 4 * (minCount + 1));
  yield* forEachRange(columns, 1, (first, last) =>
    kernels.fm_count_rare(last - first, minCount, counts + 4 * first, histogram),
  );
  let [count, included] = [minCount, arena.i32[histogram / 4 + minCount]!];
  while (count > 1 && (included += arena.i32[histogram / 4 + count - 1]!) <= features) count -= 1;
  return count;
}

export function* planLayout(
  session: Session,
  { data, options }: ResolvedFmRequest,
  source: Pick<FeatureCounts, 'counts'> & SavedRows,
): Steps<FmLayout> {
  const { host } = session;
  const { arena } = host;
  const { columns } = data;
  const [map, next] = [arena.allocate(4 * columns), allocateCleared(arena, 4 * (2 * buckets + 1))];
  const operands = {
    ...source,
    map,
    minCount: options.minFactorCount,
    nComponents: options.nComponents,
    outputs: countOutputs(data),
    histogram: next,
  };
  const width = source.saved === 0 ? 1 : source.savedBytes / 4;
  yield* forEachRange(columns, width, (first, last) =>
    callKernel(host, 'fm_classify', { first, last }, operands),
  );
  const sizes = [...arena.i32.subarray(next / 4, next / 4 + 2 * buckets)];
  const frequent = sumBy(sizes.slice(0, buckets));
  const replicated = Math.min(frequent, countReplicatedRows(data, options));
  let end = 0;
  for (const bucket of upTo(2 * buckets)) {
    if (bucket === buckets) end += 1; // the intercept
    arena.i32[next / 4 + bucket] = end;
    end += sizes[bucket]!;
  }
  arena.i32[next / 4 + 2 * buckets] = replicated;
  const [features, uses] = [arena.allocate(4 * end), arena.allocate(4 * end)];
  const layout = { frequent, replicated, rare: end - frequent, map, features, uses };
  arena.i32[uses / 4 + frequent] = Math.min(data.rows, 2 ** 31 - 1);
  const placing = { ...layout, counts: source.counts, next };
  yield* forEachRange(columns, 1, (first, last) =>
    callKernel(host, 'fm_place', { first, last }, placing),
  );
  return layout;
}
