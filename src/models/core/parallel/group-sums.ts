// Sums over the rows of all hosts, by group, whose bits do not depend on the order of the rows. Each term is split into
// a high and a low part on two fixed-point grids, on which float64 adds without rounding (pre-rounding, as in
// reproducible BLAS). So all hosts add at the same time, and each owns the totals of a range of the groups.
//
// Of n terms in a column, each is kept to 102 − 2 log₂ n bits below the largest: 62 bits for a million, 42 for a billion.
import { sumBy, maxBy } from '../../../base/lists.ts';
import type { World } from '../../../base/world.ts';
import { concatHosts } from './host-scan.ts';
import { reduceScatter } from '#node/models/core/parallel/reduce-scatter';

/** Calls `add` for each term of this host's rows. It runs twice, and must give the same terms. */
type TermVisitor = (add: (row: number, column: number, term: number) => void) => void;

/** The sums are a row-major matrix. A group is `groupRows` consecutive rows of it, by default 1. */
type Shape = { readonly groups: number; readonly groupRows?: number; readonly columns: number };

/** A number σ such that (x + σ) − σ rounds x to a grid on which all sums up to `bound` are exact. */
const chooseShift = (bound: number): number => 3 * 2 ** Math.ceil(Math.log2(bound));

/** The shifts of each column's high and low grid, from the number and the largest magnitude of its terms. */
async function chooseGrids(
  world: World,
  columns: number,
  visit: TermVisitor,
): Promise<Float64Array> {
  const local = new Float64Array(2 * columns);
  visit((_, column, term) => {
    local[2 * column]! += 1;
    if (Math.abs(term) > local[2 * column + 1]!) local[2 * column + 1] = Math.abs(term);
  });
  const all = await concatHosts(world, local);
  const hosts = world.threads.map((_, rank) => all.subarray(rank * local.length));
  const shifts = new Float64Array(local.length);
  for (let at = 0; at < shifts.length; at += 2) {
    const terms = sumBy(hosts, (host) => host[at]!);
    shifts[at] = chooseShift(terms * maxBy(hosts, (host) => host[at + 1]!));
    shifts[at + 1] = chooseShift(terms * (shifts[at]! / 3) * Number.EPSILON);
  }
  return shifts;
}

/** The totals of the groups that this host owns: `splitRange(groups, size, rank)`. All hosts must call this. */
export async function sumOwnedGroups(
  world: World,
  { groups, groupRows = 1, columns }: Shape,
  visit: TermVisitor,
): Promise<Float64Array> {
  const shifts = await chooseGrids(world, columns, visit);
  const length = groups * groupRows * columns;
  const [highs, lows] = [new Float64Array(length), new Float64Array(length)];
  visit((row, column, term) => {
    const highShift = shifts[2 * column]!;
    const lowShift = shifts[2 * column + 1]!;
    const high = term + highShift - highShift;
    highs[row * columns + column]! += high;
    if (high !== term) lows[row * columns + column]! += term - high + lowShift - lowShift;
  });
  const [sums, rest] =
    world.size === 1 ? [highs, lows] : await reduceScatter(world, groups, [highs, lows]);
  for (let i = 0; i < sums!.length; i++) sums![i]! += rest![i]!;
  return sums!;
}

/** The totals of all groups, on every host. */
export const sumGroups = async (
  world: World,
  shape: Shape,
  visit: TermVisitor,
): Promise<Float64Array> => concatHosts(world, await sumOwnedGroups(world, shape, visit));
