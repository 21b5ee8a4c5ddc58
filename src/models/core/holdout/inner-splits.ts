// The splits that a model makes while it trains: for early stopping, target encoding, calibration, intervals and the
// choice of hyperparameters. Unlike an evaluation, they use every row, and they never refuse: with few groups there are
// fewer folds. The splitter (../splits) assigns rows with groups or times, the same on all hosts. Copies of a row count as a group.
//
// Solvers that mask rows in place get the assignment of their host's rows as a table in the shared memory. Independent rows
// need no table: a hash of the row number decides. Checkpoints depend on these hashes.
import { mix, shiftSeed } from '../../../base/mix.ts';
import type { Range } from '../../../base/ranges.ts';
import { mapInSteps, runToCompletion, type Steps } from '../../../base/steps.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import type { RowAttributes, Split } from '../../splits/attributes.ts';
import { groupAggregates, hashCopyGroups } from '../../splits/copies.ts';
import { numberItems, singleHostPeers, type OrderedPeers } from '../../splits/peers.ts';
import { assignFolds, countUnits, markHoldout, splitAt } from '../../splits/splitter.ts';
import type { Session } from '../model.ts';
import { countLocalRows } from '../parallel/rows.ts';
import { readLabels } from '../prepare/read-labels.ts';
import { findRowCells } from './row-cells.ts';
import { runCooperatively } from '../../../base/run-cooperatively.ts';

function describeLocalRows(peers: OrderedPeers, arena: Arena, data: Samples): RowAttributes {
  const own = { first: data.first, last: data.first + countLocalRows(data) };
  return { rows: data.rows, cells: findRowCells(arena, data), shard: { peers, own } };
}

/** The groups and times to split by, and their number of units. Undefined if the rows are split one by one. */
function* readDependence(peers: OrderedPeers, arena: Arena, data: Samples) {
  const { times } = data;
  const groups =
    data.groups ??
    (times ? undefined : yield* hashCopyGroups(describeLocalRows(peers, arena, data)));
  if ((groups ?? times) === undefined) return undefined;
  // Appended validation rows may have neither.
  const { length } = (groups ?? times)!;
  const { first, total: rows } = yield* numberItems(peers, length);
  const shard = { peers, own: { first, last: first + length } };
  const attributes: RowAttributes = { rows, groups, times, shard };
  const units = yield* countUnits(attributes);
  return units < 2 ? undefined : { ...attributes, units };
}

/** `readDependence` of data that is not sharded. */
export const findDependence = (arena: Arena, data: Samples) =>
  runToCompletion(readDependence(singleHostPeers, arena, data));

async function runSplitter<T>(
  { world }: Session,
  steps: (peers: OrderedPeers) => Steps<T>,
): Promise<T> {
  if (world.size === 1) return runCooperatively(steps(singleHostPeers), undefined);
  return (await import('#node-lazy/models/core/parallel/host-peers')).runOnHosts(world, steps);
}

/** The groups or times that inner splits follow; undefined if they follow none. All hosts must call this. */
export async function countDependentUnits(session: Session, data: Samples) {
  const { arena } = session.host;
  return (await runSplitter(session, (peers) => readDependence(peers, arena, data)))?.units;
}

/** A group for each of this host's rows, which only its copies share. Undefined without copies. All hosts must call this. */
export const findCopyGroups = (session: Session, data: Samples) =>
  runSplitter(session, (peers) =>
    hashCopyGroups(describeLocalRows(peers, session.host.arena, data)),
  );

/** A group for each of this host's rows, by its features. Undefined unless the table is aggregated. All hosts must call this. */
export const findAggregateGroups = (session: Session, data: Samples) =>
  runSplitter(session, (peers) =>
    groupAggregates(describeLocalRows(peers, session.host.arena, data)),
  );

const readClasses = (arena: Arena, data: Samples) =>
  data.classes.length > 0 ? readLabels(arena, data) : undefined;

/** Splits rows of one host into `folds` folds, or once by `share`. */
export function* createInnerSplitsInSteps(
  arena: Arena,
  data: Samples,
  options: { readonly randomState: number } & (
    | { readonly folds: number }
    | { readonly share: number }
  ),
): Steps<readonly Split[]> {
  const attributes = {
    rows: data.rows,
    labels: readClasses(arena, data),
    ...(yield* readDependence(singleHostPeers, arena, data)),
  };
  if ('share' in options) return [splitAt(yield* markHoldout(attributes, options), 1)];
  const folds = Math.min(options.folds, attributes.units ?? Infinity);
  const parts = yield* assignFolds(attributes, { ...options, folds });
  return yield* mapInSteps(folds, data.rows, (fold) => splitAt(parts, fold));
}

export const createInnerSplits = (...args: Parameters<typeof createInnerSplitsInSteps>) =>
  runToCompletion(createInnerSplitsInSteps(...args));

/** Runs `split` on the groups or times of all hosts, which must all call this. Undefined for independent rows. */
function splitDependentRows<T>(
  session: Session,
  data: Samples,
  split: (attributes: RowAttributes & { readonly units: number }) => Steps<T>,
): Promise<T | undefined> {
  const { arena } = session.host;
  return runSplitter(session, function* (peers) {
    const attributes = yield* readDependence(peers, arena, data);
    // Periods are not stratified.
    const labels = attributes?.groups && readClasses(arena, data);
    return attributes && (yield* split({ ...attributes, labels }));
  });
}

export type Folds = {
  readonly count: number;
  /** The folds of this host's rows, as i32: the address that row 0 of the data set would have. Absent for independent rows. */
  readonly table?: number | undefined;
};

/** Assigns the rows to `count` folds, or to fewer. All hosts must call this. */
export async function planFolds(
  session: Session,
  data: Samples,
  { count, randomState }: Readonly<Record<'count' | 'randomState', number>>,
): Promise<Folds> {
  if (count <= 0) return { count };
  const { arena } = session.host;
  const planned = await splitDependentRows(session, data, function* (attributes) {
    const folds = Math.min(count, attributes.units);
    const parts = yield* assignFolds(attributes, { folds, randomState });
    const at = arena.allocate(4 * countLocalRows(data));
    arena.i32.set(parts, at / 4);
    return { count: folds, table: at - 4 * data.first };
  });
  return planned ?? { count };
}

/** Writes an f64 for each of `rows` to `mask`: 0 if the row is in fold `index`, else 1. Returns their sum. */
export function writeFoldMask(
  { arena, kernels, seed }: Pick<Session['host'], 'arena' | 'kernels'> & { readonly seed: number },
  { index, count, table }: Folds & { readonly index: number },
  { first, last, mask }: Range & { readonly mask: number },
): number {
  if (table === undefined) return kernels.folds_mask(last - first, first, index, count, seed, mask);
  const { i32, f64 } = arena;
  let sum = 0;
  for (let row = first; row < last; row++) {
    sum += f64[mask / 8 + row - first] = Number(i32[table / 4 + row] !== index);
  }
  return sum;
}

/** Separates the hash of the folds from the hash that holds rows out. */
const foldStream = 0x7e57;

/** The fold of a row of the data set, for cross-fitting. */
export const findFold = (
  { i32 }: Arena,
  { count, table, randomState }: Folds & { readonly randomState: number },
  row: number,
): number =>
  table === undefined ? mix(mix(randomState, foldStream), row) % count : i32[table / 4 + row]!;

export type Holdout = {
  /** Held-out share of all rows. */
  readonly held: number;
  /** Index of the first appended validation row. Undefined if the held-out rows are drawn from the data. */
  readonly heldFrom: number | undefined;
  /** Like `Folds.table`, with a byte that is 1 if the row is held out. */
  readonly heldMask?: number | undefined;
  /** Holds out this one of 1 / `held` folds. */
  readonly fold?: number | undefined;
};

/** Chooses the held-out rows. All hosts must call this. */
export async function planHoldout(
  session: Session,
  data: Samples,
  { held, heldFrom, fold, randomState }: Holdout & { readonly randomState: number },
): Promise<Holdout> {
  const { arena } = session.host;
  const withMask = (marks: Int32Array) => {
    const at = arena.allocate(countLocalRows(data) + 16);
    arena.u8.set(marks, at);
    return { held, heldFrom, heldMask: at - data.first };
  };
  if (fold !== undefined) {
    const folds = await runSplitter(session, function* (peers) {
      const shard = { peers, own: { first: data.first, last: data.first + countLocalRows(data) } };
      const attributes = { rows: data.rows, shard, ...(yield* readDependence(peers, arena, data)) };
      const labels = readClasses(arena, data);
      return yield* assignFolds(
        { ...attributes, labels },
        { folds: Math.round(1 / held), randomState },
      );
    });
    return withMask(folds.map((index) => Number(index === fold)));
  }
  const marks =
    held > 0 &&
    heldFrom === undefined &&
    (await splitDependentRows(session, data, (rows) =>
      markHoldout(rows, { share: held, randomState }),
    ));
  return marks ? withMask(marks) : { held, heldFrom };
}

const hashRange = 2 ** 32;

/** A holdout as the arguments of `isHeldOut` in assembly/math.ts. */
export type HoldoutRule = Readonly<Record<'seed' | 'held', number>>;

/** The rule for rows that are counted from row `first` of the data set. With a mask, this host must have that row. */
export function encodeHoldout(
  { held, heldFrom, heldMask }: Holdout,
  runSeed: number,
  first: number,
): HoldoutRule {
  const seed = shiftSeed(runSeed, first);
  if (heldMask !== undefined) return { seed, held: -(heldMask + first) };
  return {
    seed,
    held: heldFrom === undefined ? held * hashRange : hashRange + Math.max(0, heldFrom - first),
  };
}

/** The same as `isHeldOut` in assembly/math.ts. */
export function isHeldOut(
  { u8 }: Pick<Arena, 'u8'>,
  { seed, held }: HoldoutRule,
  row: number,
): boolean {
  if (held < 0) return u8[row - held] === 1;
  return held < hashRange ? mix(seed, row) < held : row >= held - hashRange;
}
