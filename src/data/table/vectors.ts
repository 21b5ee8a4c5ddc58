// A vector is one value, although it has a column for each number. This finds the vectors of a training set by the counts of
// its profile, and refuses a row whose vector has another length, a gap or a word.
import { SystemError } from '../../base/errors.ts';
import type { RefusedRows } from '../../base/invalid-rows.ts';
import { maxBy, minBy, sumBy } from '../../base/lists.ts';
import { msg } from '../../base/message.ts';
import type { Schema } from '../../engine/dataset/schema.ts';
import {
  describeList,
  groupItems,
  REGULAR_SHARE,
  type FixedList,
} from '../../engine/dataset/vector-columns.ts';
import type { SamplesOptions } from '../load/sample-options.ts';
import type { Session } from '../load/session.ts';
import { positionedError, quoteExcerpt } from '../parse/codes.ts';
import type { Probes } from '../probe/shapes.ts';
import type { ColumnStats } from './column-stats.ts';

/** As in text (../cells/lists.ts), fewer numbers may be separate quantities, such as a box of four. */
const SHORT_VECTOR = 5;

/** The length of most lists, if they are vectors. Others are series of varying length, or hold no plain numbers. */
function findLength(items: readonly ColumnStats[]): number {
  const counts = items.map(({ numbers }) => numbers);
  const most = maxBy(counts, (count) => count);
  const length = counts.findLastIndex((count) => 2 * count >= most) + 1;
  const regular = minBy(counts.slice(0, length), (count) => count) - (counts[length] ?? 0);
  const isVector = new Set(counts).size <= 2 || regular >= REGULAR_SHARE * most;
  return isVector && sumBy(counts) > sumBy(items, ({ others }) => others) ? length : 0;
}

/** The gaps that the vectors of a training may have. A mean is no position from which to measure distances. */
function chooseGaps({ table, labels }: SamplesOptions): NonNullable<FixedList['gaps']> {
  if ((table?.missing ?? 'error') !== 'error' || table?.missingValues?.length) return 'any';
  return labels === 'none' ? 'none' : 'whole';
}

/** Marks the vectors of a training set, and returns them. `columns`: undefined for a table of plain numbers. */
export function markVectors(
  schema: Schema,
  options: SamplesOptions,
  columns?: readonly ColumnStats[],
) {
  const [gaps, minLength] = [chooseGaps(options), options.comparesRows ? 2 : SHORT_VECTOR];
  const asked = new Set(
    [...schema.leftOut.filter(({ why }) => why === 'asked'), schema.label].map(
      (column) => column?.at,
    ),
  );
  const groups = options.imputesUnreadable
    ? []
    : groupItems<{ name: string; at: number }>(columns ?? schema.features);
  const features = new Map(schema.features.map((feature) => [feature.at, feature]));
  const vectors = groups.flatMap(({ name, items }): FixedList[] => {
    const length = columns ? findLength(items as ColumnStats[]) : items.length;
    // An option that takes an item apart makes them separate quantities.
    const isWhole =
      !items.some(({ at }) => asked.has(at)) && features.get(items[0]!.at)?.kind === 'number';
    const isRegular = gaps !== 'any' || length === items.length;
    return length >= minLength && isWhole && isRegular ? [{ name, length, gaps }] : [];
  });
  const firstItems = new Set(vectors.map(({ name }) => `${name}.0`));
  const marked = schema.features.map((feature) =>
    firstItems.has(feature.name) ? { ...feature, vector: gaps } : feature,
  );
  return { vectors, schema: { ...schema, features: marked } };
}

/** What is wrong with a list, and how to recognize its row by the cells of some columns. */
export type ListFault = {
  readonly found: string;
  readonly columns: readonly ColumnStats[];
  readonly isInRow: (isFilled: readonly boolean[]) => boolean;
};

function findFault(
  { length, gaps = 'any' }: FixedList,
  items: readonly ColumnStats[],
  whole?: ColumnStats,
): ListFault | undefined {
  const extra = items[length];
  if (extra && extra.missing < extra.rows) {
    const found =
      items.length > length + 1 ? `a longer one; the longest has ${items.length}` : 'a longer one';
    return { found, columns: [extra], isInRow: ([isFilled]) => isFilled! };
  }
  if (gaps === 'any' || items.length < length) return undefined;
  if (whole && whole.missing < whole.rows)
    return { found: 'another value', columns: [whole], isInRow: ([isFilled]) => isFilled! };
  const own = items.slice(0, length);
  const nulls = minBy(own, ({ missing }) => missing);
  const [fullest, position] = [
    own.find(({ missing }) => missing === nulls)!,
    own.findIndex(({ missing }) => missing > nulls),
  ];
  if (position >= 0) {
    const isInRow = ([hasOthers, isFilled]: readonly boolean[]) => hasOthers! && !isFilled;
    return {
      found: `no number at position ${position}`,
      columns: [fullest, own[position]!],
      isInRow,
    };
  }
  if (nulls === 0 || gaps === 'whole') return undefined;
  return { found: 'null', columns: [fullest], isInRow: ([isFilled]) => !isFilled };
}

type Table = { readonly probes: Probes; readonly columns: readonly ColumnStats[] };

type ListRules = {
  readonly vectors: readonly FixedList[];
  /** The cells that are missing values. */
  readonly codes: readonly string[];
  /** Faulty rows are returned, and are no error. */
  readonly listsRows?: boolean;
};

/** @throws ERR_DATA that names a row */
export async function checkLists(
  session: Session,
  { probes, columns }: Table,
  { vectors: lists, codes, listsRows = false }: ListRules,
): Promise<RefusedRows[]> {
  const groups = new Map(
    lists.length > 0 ? groupItems(columns).map(({ name, items }) => [name, items]) : [],
  );
  const refused: RefusedRows[] = [];
  for (const list of lists) {
    const [{ name, gaps = 'any' }, items = []] = [list, groups.get(list.name)];
    const rule = `column ${quoteExcerpt(name)} ${describeList(list)}`;
    const word = gaps === 'any' ? undefined : items.find(({ odd }) => odd)?.odd;
    const whole = columns.find((column) => column.name === name);
    const fault = findFault(list, items, whole);
    if ((word ?? fault) === undefined) continue;
    // Browsers lack the reader.
    const reader = await import('#node-lazy/data/vectors/faulty-row').catch(() => undefined);
    if (listsRows && reader) {
      const names = items.slice(0, list.length + 1).map((item) => item.name);
      const listing = { list, items: names, hasWhole: whole !== undefined, rule, codes };
      refused.push(await reader.listFaultyRows(session, probes, listing));
      continue;
    }
    if (word) throw positionedError(word.path, word.line, 1, rule, quoteExcerpt(word.text));
    await reader?.throwAtFaultyRow(session, probes, { ...fault!, rule, codes });
    throw new SystemError('ERR_DATA', msg`${probes[0].path}: ${rule}; found ${fault!.found}`);
  }
  return refused;
}
