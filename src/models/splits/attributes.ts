// What the splitter knows about rows, and what it returns.
import { isFloat32Array, isInt32Array } from '../../base/built-ins.ts';
import type { Range } from '../../base/ranges.ts';
import { decodeCodes, encodeValues } from './equal-keys.ts';
import { singleHostPeers, type OrderedPeers } from './peers.ts';
import { type Steps, cellCost, forEachRange, runToCompletion } from '../../base/steps.ts';

/** The hosts that share the rows, and the rows of this one. */
export type RowShard = { readonly peers: OrderedPeers; readonly own: Range };

/** The cells of this host's rows, by which the copies of a row are found (copies.ts). */
export type RowCells = {
  /** The work of reading one row, for steps. */
  readonly cost: number;
  /** A 53-bit hash of a row's features. */
  hash(row: number): number;
  /** Calls `visit` with the number of each column that the row has, and with its cell: 16 bits that stand for it, and 16 for a number's trailing digits. */
  visit(row: number, visit: (column: number, cell: number) => void): void;
  /** A number for each row, which is equal for equal labels. */
  readLabels(): Steps<ArrayLike<number>>;
};

/** The sort keys of the rows (row-order.ts): for each a stratum below `strataCount`, and a random key. */
export type RowOrder = {
  readonly keys: Uint32Array;
  readonly strata: Int32Array | undefined;
  readonly strataCount: number;
};

/** Attributes of the rows besides their features. */
export type RowAttributes = {
  readonly rows: number;
  /** If the labels are classes, splits are stratified by them. */
  readonly labels?: ArrayLike<unknown> | undefined;
  /** Group id of each row. The ids need not be consecutive. */
  readonly groups?: Int32Array | undefined;
  readonly times?: ArrayLike<number> | undefined;
  /** Without groups and times, splits keep the rows together that have equal cells, if they are copies. */
  readonly cells?: RowCells | undefined;
  /** Set if the groups are copies of rows. Nobody has asked for them, so fewer groups than folds are no error. */
  readonly areCopies?: true | undefined;
  /** Set if this host has only some of the `rows`. Labels, which are then numbers, groups, times and splits list only these. */
  readonly shard?: RowShard | undefined;
  /** Returns the position of each row, if other threads can find it. */
  readonly order?: ((order: RowOrder) => Steps<Int32Array>) | undefined;
};

export const findShard = ({ rows, shard }: RowAttributes): RowShard =>
  shard ?? { peers: singleHostPeers, own: { first: 0, last: rows } };

/** Row indices, ascending. Reading `train` may list its rows anew, so keep those of only one fold at a time. */
export type Split = Readonly<Record<'train' | 'holdout', Int32Array>> & {
  /** If set, `train` has all rows but those of `holdout`. */
  readonly trainsOnRest?: true;
};

/** The attributes of some rows, without their cells. */
export function selectAttributes(
  { labels, groups, times, areCopies, order }: RowAttributes,
  indices: Int32Array,
): RowAttributes {
  return {
    rows: indices.length,
    areCopies,
    ...(order && { order }),
    labels:
      isInt32Array(labels) || isFloat32Array(labels)
        ? labels.slice(0, indices.length).map((_, i) => labels[indices[i]!]!)
        : labels && Array.from(indices, (row) => labels[row]),
    groups: groups && indices.map((row) => groups[row]!),
    times: times && Float64Array.from(indices, (row) => times[row]!),
  };
}

/** Those of the listed rows, or of the first so many, that pass a test. */
export function* filterRowsInSteps(
  rows: Int32Array | number,
  holds: (row: number) => boolean,
): Steps<Int32Array> {
  const listed = typeof rows === 'number' ? undefined : rows;
  const matches = new Int32Array(listed?.length ?? (rows as number));
  let count = 0;
  yield* forEachRange(matches.length, cellCost, (first, last) => {
    for (let at = first; at < last; at++) {
      const row = listed ? listed[at]! : at;
      if (holds(row)) matches[count++] = row;
    }
  });
  return matches.slice(0, count);
}

export const filterRows = (rows: number, holds: (row: number) => boolean): Int32Array =>
  runToCompletion(filterRowsInSteps(rows, holds));

/** Labels that are mostly distinct are no classes. */
export const areClasses = (distinct: number, rows: number): boolean => distinct <= rows / 2;

/** The stratum of each row: the rank of its class's text. One stratum without classes. `rows`: those of all hosts. */
export function* rankClasses(
  labels: RowAttributes['labels'],
  rows: number,
): Steps<Pick<RowOrder, 'strata' | 'strataCount'>> {
  const single = { strata: undefined, strataCount: 1 };
  if (labels === undefined) return single;
  const { codes, firstRows } = yield* encodeValues(labels);
  if (!areClasses(firstRows.length, rows)) return single;
  // Labels with the same text, such as 1 and '1', are one class.
  const texts = Array.from(firstRows, (row) => String(labels[row]));
  const ranks = new Map([...new Set(texts)].sort().map((text, rank) => [text, rank]));
  const byCode = texts.map((text) => ranks.get(text)!);
  return { strata: yield* decodeCodes(codes, byCode), strataCount: ranks.size };
}

/** Divides `order` into the rows of each class; without classes, into one stratum. `rows`: those of all hosts. */
export function* listStrata(
  labels: RowAttributes['labels'],
  order: Int32Array,
  rows = labels?.length ?? 0,
): Steps<readonly Int32Array[]> {
  const { strata: ranks, strataCount } = yield* rankClasses(labels, rows);
  if (ranks === undefined) return [order];
  const [ordered, sizes] = [new Int32Array(order.length), new Int32Array(strataCount)];
  yield* forEachRange(order.length, 4, (first, last) => {
    for (let i = first; i < last; i++) sizes[(ordered[i] = ranks[order[i]!]!)]! += 1;
  });
  const strata = Array.from(sizes, (size) => new Int32Array(size));
  sizes.fill(0);
  yield* forEachRange(order.length, 2, (first, last) => {
    for (let i = first; i < last; i++) strata[ordered[i]!]![sizes[ordered[i]!]!++] = order[i]!;
  });
  return strata.filter(({ length }) => length > 0);
}
