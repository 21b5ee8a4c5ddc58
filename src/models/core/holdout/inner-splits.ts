// The splits that a model makes while it trains: for early stopping, target encoding, calibration, intervals and the
// choice of hyperparameters. Unlike an evaluation, they use every row, and they never refuse: with few groups there are
// fewer folds. The splitter (../splits) assigns rows with groups or times, the same on all hosts.
//
// Solvers that mask rows in place get the assignment as a table in the shared memory. Independent rows need no table:
// a hash of the row number decides, so nothing grows with the rows of other hosts. Checkpoints depend on these hashes.
import { upTo } from '../../../base/lists.ts';
import { mix, shiftSeed } from '../../../base/mix.ts';
import type { Range } from '../../../base/ranges.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import type { RowAttributes, Split } from '../../splits/attributes.ts';
import { assignFolds, countUnits, markHoldout, splitAt } from '../../splits/splitter.ts';
import type { Session } from '../model.ts';
import { concatHosts } from '../parallel/host-scan.ts';
import { readLabels } from '../prepare/read-labels.ts';

/** The groups and times to split by, and their number of units. Undefined if the rows are split one by one. */
export function findDependence({ groups, times }: Samples) {
  if ((groups ?? times) === undefined) return undefined;
  // Appended validation rows may have neither.
  const attributes: RowAttributes = { rows: (groups ?? times)!.length, groups, times };
  const units = countUnits(attributes);
  return units < 2 ? undefined : { ...attributes, units };
}

/** Splits rows of one host into `folds` folds, or once by `share`. */
export function createInnerSplits(
  arena: Arena,
  data: Samples,
  options: { readonly seed: number } & ({ readonly folds: number } | { readonly share: number }),
): readonly Split[] {
  const labels = data.classes.length > 0 ? readLabels(arena, data) : undefined;
  const attributes = { rows: data.rows, labels, ...findDependence(data) };
  if ('share' in options) return [splitAt(markHoldout(attributes, options), 1)];
  const folds = Math.min(options.folds, attributes.units ?? Infinity);
  const parts = assignFolds(attributes, { ...options, folds });
  return upTo(folds).map((fold) => splitAt(parts, fold));
}

const gatherClasses = async ({ host, world }: Session, data: Samples) =>
  data.classes.length > 0 ? concatHosts(world, readLabels(host.arena, data)) : undefined;

/** `findDependence`, with the classes of all hosts. */
async function gatherDependence(session: Session, data: Samples) {
  const attributes = findDependence(data);
  if (attributes?.groups === undefined) return attributes;
  return { ...attributes, labels: await gatherClasses(session, data) };
}

export type Folds = {
  readonly count: number;
  /** Address of the fold of each row of the data set, as i32. Absent for independent rows. */
  readonly table?: number | undefined;
};

/** Assigns the rows to `count` folds, or to fewer. All hosts must call this. */
export async function planFolds(
  session: Session,
  data: Samples,
  { count, seed }: Readonly<Record<'count' | 'seed', number>>,
): Promise<Folds> {
  const attributes = count > 0 ? await gatherDependence(session, data) : undefined;
  if (attributes === undefined) return { count };
  const { arena } = session.host;
  const folds = Math.min(count, attributes.units);
  const table = arena.allocate(4 * data.rows);
  arena.i32.set(assignFolds(attributes, { folds, seed }), table / 4);
  return { count: folds, table };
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
  { count, table, seed }: Folds & { readonly seed: number },
  row: number,
): number =>
  table === undefined ? mix(mix(seed, foldStream), row) % count : i32[table / 4 + row]!;

export type Holdout = {
  /** Held-out share of all rows. */
  readonly held: number;
  /** Index of the first appended validation row. Undefined if the held-out rows are drawn from the data. */
  readonly heldFrom: number | undefined;
  /** Address of a byte for each row of the data set, which is 1 if the row is held out. Absent for independent rows. */
  readonly heldMask?: number | undefined;
  /** Holds out this one of 1 / `held` folds. */
  readonly fold?: number | undefined;
};

/** Chooses the held-out rows. All hosts must call this. */
export async function planHoldout(
  session: Session,
  data: Samples,
  { held, heldFrom, fold, seed }: Holdout & { readonly seed: number },
): Promise<Holdout> {
  const { arena } = session.host;
  const withMask = (marks: Int32Array) => {
    const heldMask = arena.allocate(data.rows + 16);
    arena.u8.set(marks, heldMask);
    return { held, heldFrom, heldMask };
  };
  if (fold !== undefined) {
    const labels = await gatherClasses(session, data);
    const attributes = { rows: data.rows, ...findDependence(data), labels };
    const folds = assignFolds(attributes, { folds: Math.round(1 / held), seed });
    return withMask(folds.map((index) => Number(index === fold)));
  }
  const attributes = held > 0 && heldFrom === undefined && (await gatherDependence(session, data));
  return attributes ? withMask(markHoldout(attributes, { share: held, seed })) : { held, heldFrom };
}

const hashRange = 2 ** 32;

/** A holdout as the arguments of `isHeldOut` in assembly/math.ts. */
export type HoldoutRule = Readonly<Record<'seed' | 'held', number>>;

/** The rule for rows that are counted from row `first` of the data set. */
export function encodeHoldout(
  { held, heldFrom, heldMask }: Holdout,
  runSeed: number,
  first = 0,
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
