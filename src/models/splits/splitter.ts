// The splitter: every holdout and every cross-validation, of the library and of the command line. Classes keep their
// proportions, and the rows of a group stay on one side, as do the copies of a row. With times, models learn from the past and
// are tested on the future. Models that hold out rows during training reach it through core/holdout/inner-splits.ts. Its
// functions are steps, which several hosts can take together (peers.ts). Pure.
import { SystemError } from '../../base/errors.ts';
import { listIndices, lowerBound, upTo } from '../../base/lists.ts';
import { toSteps, type Steps } from '../../base/steps.ts';
import {
  findShard,
  listStrata,
  selectAttributes,
  type RowAttributes,
  type Split,
} from './attributes.ts';
import { groupCopies } from './copies.ts';
import { balanceGroups, drawGroups, sumGroups } from './groups.ts';
import { countDistinct, numberItems } from './peers.ts';
import { findPositions } from './row-order.ts';
import { countDistinctTimes, cutPeriods, splitByTime } from './times.ts';

type SplitOptions = {
  readonly randomState: number;
  /** With times: the number of rows before each test period that are not trained on. */
  readonly gap?: number | undefined;
  /** `false` cuts rows without groups or times into consecutive ranges. */
  readonly shuffle?: boolean | undefined;
};
type FoldOptions = SplitOptions & { readonly folds: number };
type HoldoutOptions = SplitOptions & { readonly share: number };

function checkFolds(folds: number, max: number, unit: string): void {
  if (Number.isInteger(folds) && folds >= 2 && folds <= max) return;
  const rule = `the number of folds must be an integer from 2 to ${max}, the number of ${unit}`;
  throw new SystemError('ERR_CONFIG', `${rule}, got ${folds}`);
}

/** Cuts the rows of each class into consecutive folds, whose sizes are those of dealing them out. */
function* cutStrata({ rows, labels }: RowAttributes, folds: number): Steps<Int32Array> {
  const parts = new Int32Array(rows);
  let before = 0;
  for (const stratum of yield* listStrata(labels, listIndices(rows))) {
    const { length } = stratum;
    for (let fold = 0, i = 0; i < length; fold++) {
      const turn = (fold + folds - (before % folds)) % folds;
      for (const end = i + Math.ceil((length - turn) / folds); i < end; i++)
        parts[stratum[i]!] = fold;
    }
    before += length;
    yield;
  }
  return parts;
}

/** The levels of the quantiles between `count` equal parts. */
const listLevels = (count: number) => upTo(count - 1).map((part) => (part + 1) / count);

/** The period of each row. A row without a time is in the first. */
function* assignPeriods(attributes: RowAttributes, levels: readonly number[]): Steps<Int32Array> {
  const ends = yield* cutPeriods(attributes, levels);
  return Int32Array.from(attributes.times!, (time) => lowerBound(ends, time));
}

/** The number of units that `assignFolds` and `markHoldout` do not divide: groups, else distinct times, else rows. */
export function* countUnits(attributes: RowAttributes): Steps<number> {
  const { rows, groups, times } = attributes;
  if (groups !== undefined) return yield* countDistinct(findShard(attributes).peers, groups);
  return times === undefined ? rows : yield* countDistinctTimes(attributes);
}

/** The fold of each row. A fold is a set of groups, else a period. @throws ERR_CONFIG for more folds than units */
export function* assignFolds(
  attributes: RowAttributes,
  { folds, randomState, shuffle }: FoldOptions,
): Steps<Int32Array> {
  const { rows, groups, times } = attributes;
  if (groups !== undefined) {
    const totals = yield* sumGroups(attributes);
    checkFolds(folds, totals.count, 'groups');
    return yield* balanceGroups(totals, { folds, randomState });
  }
  checkFolds(folds, rows, 'rows');
  if (times !== undefined) return yield* assignPeriods(attributes, listLevels(folds));
  if (shuffle === false) return yield* cutStrata(attributes, folds);
  const parts = yield* findPositions(attributes, randomState);
  for (let row = 0; row < parts.length; row++) parts[row]! %= folds;
  return parts;
}

/** 1 for about `share` of the rows, and 0 for the others. @throws ERR_CONFIG for fewer than two units */
export function* markHoldout(
  attributes: RowAttributes,
  { share, randomState, shuffle }: HoldoutOptions,
): Steps<Int32Array> {
  const { rows, groups, times } = attributes;
  if (groups !== undefined) {
    const totals = yield* sumGroups(attributes);
    if (totals.count < 2) {
      const rule = 'a group split needs at least two groups';
      throw new SystemError('ERR_CONFIG', `${rule}, got ${totals.count}`);
    }
    return yield* drawGroups(totals, { share, randomState });
  }
  checkFolds(2, rows, 'rows');
  if (times !== undefined) return yield* assignPeriods(attributes, [1 - share]);
  if (shuffle === false) {
    // The tolerance keeps a share of k / rows at exactly k rows.
    return new Int32Array(rows).fill(1, Math.max(1, rows - Math.ceil(share * rows * (1 - 1e-12))));
  }
  return markEvery(yield* findPositions(attributes, randomState), 1 / share);
}

/** Replaces each position by 1 if it is the first from a multiple of `step` on, and else by 0. */
function markEvery(positions: Int32Array, step: number): Int32Array {
  for (let row = 0; row < positions.length; row++) {
    const at = positions[row]!;
    // The exact remainder is slow, and needed only where the rounded one is near 0 or 1.
    const rest = at - Math.floor(at / step) * step;
    positions[row] = rest > 1.5 ? 0 : Number(at % step < 1);
  }
  return positions;
}

/** Holds out the rows of one part, and trains on the others. */
export function splitAt(parts: Int32Array, held: number): Split {
  let count = 0;
  for (let row = 0; row < parts.length; row++) if (parts[row] === held) count++;
  const [train, holdout] = [new Int32Array(parts.length - count), new Int32Array(count)];
  for (let row = 0, next = 0; row < parts.length; row++) {
    if (parts[row] === held) holdout[next++] = row;
    else train[row - next] = row;
  }
  return { train, holdout };
}

/** The rows below `count` that are not among the ascending `held` ones. */
function listOtherRows(held: Int32Array, count: number): Int32Array {
  const others = new Int32Array(count - held.length);
  // Without branches, which would be unpredictable.
  for (let row = 0, next = 0; row - next < others.length; row++) {
    others[row - next] = row;
    next += Number(next < held.length && held[next] === row);
  }
  return others;
}

/**
 * Holds out each of `count` parts in turn. The training rows of a split are listed when they are read, and only the last
 * list is kept: those of all folds would take rows × folds of memory.
 */
function splitAtEach(parts: Int32Array, count: number): Split[] {
  const [starts, rows] = [new Int32Array(count + 1), new Int32Array(parts.length)];
  for (let row = 0; row < parts.length; row++) starts[parts[row]!]!++;
  for (let part = 1; part <= count; part++) starts[part]! += starts[part - 1]!;
  for (let row = parts.length - 1; row >= 0; row--) rows[--starts[parts[row]!]!] = row;
  let last: { readonly part: number; readonly train: Int32Array } | undefined;
  return upTo(count).map((part) => {
    const holdout = rows.subarray(starts[part], starts[part + 1]);
    return {
      get train() {
        if (last?.part !== part) last = { part, train: listOtherRows(holdout, rows.length) };
        return last.train;
      },
      holdout,
      trainsOnRest: true,
    };
  });
}

/** Tests each period after the first, by a model that is trained on the earlier ones. */
function* splitForward(
  attributes: RowAttributes,
  levels: readonly number[],
  { randomState, gap = 0 }: SplitOptions,
): Steps<Split[]> {
  const ends = yield* cutPeriods(attributes, levels);
  const splits: Split[] = [];
  for (const [part, trainEnd] of ends.entries()) {
    const testEnd = ends[part + 1] ?? Infinity;
    splits.push(yield* splitByTime(attributes, { trainEnd, testEnd, gap, part, randomState }));
  }
  return splits;
}

/** Rows that are cut in their order are not grouped. */
const groupUnlessOrdered = (attributes: RowAttributes, { shuffle }: SplitOptions) =>
  shuffle === false ? toSteps(attributes) : groupCopies(attributes);

/** Cross-validation: every row is tested once, except for the first period of rows with times. @throws ERR_CONFIG */
export function* createCrossValidationSplits(
  given: RowAttributes,
  options: FoldOptions,
): Steps<readonly Split[]> {
  const attributes = yield* groupUnlessOrdered(given, options);
  let { folds } = options;
  if (attributes.areCopies) {
    checkFolds(folds, attributes.rows, 'rows');
    folds = Math.min(folds, yield* countUnits(attributes));
  }
  if (attributes.times !== undefined) {
    checkFolds(folds, attributes.rows - 1, 'rows minus one');
    return yield* splitForward(attributes, listLevels(folds + 1), options);
  }
  return yield* toSteps(splitAtEach(yield* assignFolds(attributes, { ...options, folds }), folds));
}

/** Holds out a share of the rows for testing; the latest ones if rows have times. @throws ERR_CONFIG */
export function* createHoldoutSplit(
  attributes: RowAttributes,
  options: HoldoutOptions,
): Steps<Split> {
  return attributes.times === undefined
    ? splitAt(yield* markHoldout(yield* groupUnlessOrdered(attributes, options), options), 1)
    : (yield* splitForward(attributes, [1 - options.share], options))[0]!;
}

/** The splits of only these of this host's rows; of all, if there is no list. */
export function* splitWithin(
  given: RowAttributes,
  rows: Int32Array | undefined,
  create: (attributes: RowAttributes) => Steps<readonly Split[]>,
): Steps<readonly Split[]> {
  if (rows === undefined) return yield* create(given);
  const { peers } = findShard(given);
  const { first, total } = yield* numberItems(peers, rows.length);
  const shard = given.shard && { peers, own: { first, last: first + rows.length } };
  const selected = selectAttributes(yield* groupCopies(given), rows);
  return (yield* create({ ...selected, rows: total, shard })).map(({ train, holdout }) => ({
    train: train.map((i) => rows[i]!),
    holdout: holdout.map((i) => rows[i]!),
  }));
}

/**
 * Splits for a comparison of models that the user has not asked for, and that must not fail. With few groups or times
 * there are fewer folds, and the rows are split without what cannot divide them.
 */
export function* createFeasibleSplits(
  attributes: RowAttributes,
  options: FoldOptions | HoldoutOptions,
): Steps<readonly Split[]> {
  function* split(rules: RowAttributes): Steps<readonly Split[]> {
    if ('share' in options) return [yield* createHoldoutSplit(rules, options)];
    const max = rules.times ? (yield* countDistinctTimes(rules)) - 1 : yield* countUnits(rules);
    const folds = Math.min(options.folds, max);
    return yield* createCrossValidationSplits(rules, { ...options, folds });
  }
  const { groups, times, ...independent } = attributes;
  for (const dependence of [
    groups && times && { groups, times },
    groups && { groups },
    times && { times },
  ]) {
    try {
      if (dependence) return yield* split({ ...independent, ...dependence });
    } catch (error) {
      if (!(error instanceof SystemError && error.code === 'ERR_CONFIG')) throw error;
    }
  }
  return yield* split(independent);
}
