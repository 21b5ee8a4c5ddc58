// Columns with thousands of values that each recur in many rows: zip codes, products, publishers. The first profiling
// pass lists at most DEFAULT_MAX_CATEGORIES texts of a batch, and leaves such a column out like an id. For models that can
// use it, another pass counts its values unless all were listed, and the rows per value decide.
import { limits } from '../../base/limits.ts';
import { MAX_CODES } from '../../engine/dataset/schema.ts';
import type { SamplesOptions } from '../load/sample-options.ts';
import type { Session } from '../load/session.ts';
import type { Probes } from '../probe/shapes.ts';
import type { ColumnUses } from './column-options.ts';
import type { ColumnStats } from './column-stats.ts';
import type { ColumnType } from './column-type.ts';
import { MIN_ROWS_PER_VALUE } from './infer-column.ts';
import { countPresent } from './numbers.ts';
import { findFrequentValues } from './frequent-values.ts';
import { isGarbled, isProse } from './reasons.ts';

/** Fewer estimated rows per value rule a column out. This leaves three standard errors to MIN_ROWS_PER_VALUE. */
const ESTIMATED_ROWS_MIN = 2;

/** True if the values of a column, all of which are counted, recur often enough to learn from. */
const hasRecurringValues = (column: ColumnStats): boolean =>
  countPresent(column) >= MIN_ROWS_PER_VALUE * (column.distinct ?? column.texts.size);

/** The `limit` most frequent categories, in the order of their texts. */
function keepMostFrequent(categories: readonly string[], column: ColumnStats, limit: number) {
  if (categories.length <= limit) return categories;
  const { texts } = column;
  const frequency = (text: string) => texts.get(text) ?? 0;
  const top = new Set(categories.toSorted((a, b) => frequency(b) - frequency(a)).slice(0, limit));
  return categories.filter((text) => top.has(text));
}

/** The categories that get a code. */
export const selectCodedCategories = (
  categories: readonly string[],
  column: ColumnStats,
  { manyCategories }: Pick<SamplesOptions, 'manyCategories'>,
) =>
  keepMostFrequent(
    categories,
    column,
    manyCategories === true || (manyCategories === 'recurring' && hasRecurringValues(column))
      ? limits.categoriesMax
      : MAX_CODES,
  );

/** True for a column that is left out for its many values, unless it is clear that they hardly recur. */
function mayHaveCategories(
  column: ColumnStats,
  type: ColumnType | undefined,
  valuesMax: number,
): boolean {
  if (type?.kind !== 'out' || (type.why !== 'identifier' && type.why !== 'text')) return false;
  if (isGarbled(column) || (type.why === 'text' && isProse(column, type))) return false;
  const isCounted = (!column.many || column.distinct !== undefined) && column.numbers === 0;
  if (isCounted) return hasRecurringValues(column);
  const limit = Math.min(valuesMax, countPresent(column) / ESTIMATED_ROWS_MIN);
  return column.distinctEstimate <= limit;
}

/** True if the profile already has all values of a column. */
const isListed = ({ many, dated, numbers, texts }: ColumnStats): boolean =>
  !many && !dated && numbers === 0 && texts.size <= limits.categoriesMax;

type Findings = Pick<SamplesOptions, 'distinctValuesMax'> & {
  readonly profiled: readonly ColumnStats[];
  readonly types: Map<number, ColumnType>;
  readonly uses: ColumnUses;
  readonly codes: readonly string[];
  /** See `keepsMarkers`. */
  readonly listsMarkers: boolean;
  /** With a template: its categorical columns. They are admitted whatever their values are, and no others. */
  readonly fixed: readonly number[] | undefined;
};

/** Changes the type of such columns to categories. Returns the profile with their most frequent values. */
export async function admitManyCategories(
  session: Session,
  probes: Probes,
  {
    profiled,
    types,
    uses,
    codes,
    listsMarkers,
    distinctValuesMax: valuesMax = Infinity,
    fixed,
  }: Findings,
): Promise<readonly ColumnStats[]> {
  const candidates = profiled.filter((column) =>
    fixed
      ? fixed.includes(column.at) && types.get(column.at)?.kind === 'out'
      : !uses.isPredicted(column.at) && mayHaveCategories(column, types.get(column.at), valuesMax),
  );
  if (candidates.length === 0) return profiled;
  const unlisted = candidates.filter(
    (column) => !isListed(column) || (listsMarkers && column.markers > 0),
  );
  const request = { columns: unlisted, limit: limits.categoriesMax, codes, listsMarkers };
  const frequent =
    unlisted.length > 0 ? await findFrequentValues(session, probes, request) : undefined;
  const admitted = new Set(candidates);
  return profiled.map((column) => {
    const found = frequent?.get(column.at);
    const counted: ColumnStats = {
      ...column,
      ...(found && { distinct: found.distinct }),
      many: false,
      dated: false,
      get texts() {
        return found?.readCounts() ?? column.texts;
      },
    };
    if (!admitted.has(column) || !(fixed ?? hasRecurringValues(counted))) return column;
    const categories = [...(found?.values ?? column.texts.keys())].sort();
    types.set(column.at, { kind: 'category', categories });
    return counted;
  });
}
