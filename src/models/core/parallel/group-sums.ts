// Sums over the rows of all hosts, by group, whose bits do not depend on the order of the rows. Each term is split into
// a high and a low part on two fixed-point grids, on which float64 adds without rounding (pre-rounding, as in
// reproducible BLAS). So all hosts add at the same time, and each owns the totals of a range of the groups.
//
//   measureTerms ─▶ chooseGrids ─▶ addTerms ─▶ reduceGroups      the first and third visit the rows, on any thread
//
// Of n terms in a column, each is kept to 102 − 2 log₂ n bits below the largest: 62 bits for a million, 42 for a billion.
import { sumBy, maxBy } from '../../../base/lists.ts';
import type { World } from '../../../base/world.ts';
import { concatHosts } from './host-scan.ts';
import { reduceScatter } from '#node/models/core/parallel/reduce-scatter';

/** Calls `add` for each term of this host's rows. It runs twice, and must give the same terms. */
export type TermVisitor = (add: (row: number, column: number, term: number) => void) => void;

/** The two parts of the sums: row-major matrices, which start at 0. */
type Parts = readonly [highs: Float64Array, lows: Float64Array];

/** A number σ such that (x + σ) − σ rounds x to a grid on which all sums up to `bound` are exact. */
const chooseShift = (bound: number): number => 3 * 2 ** Math.ceil(Math.log2(bound));

/** Adds the number and the largest magnitude of each column's terms to `local`. */
export function measureTerms(local: Float64Array, visit: TermVisitor): void {
  visit((_, column, term) => {
    local[2 * column]! += 1;
    if (Math.abs(term) > local[2 * column + 1]!) local[2 * column + 1] = Math.abs(term);
  });
}

/** The shifts of each column's high and low grid, from the result of `measureTerms`. All hosts must call this. */
export async function chooseGrids(world: World, local: Float64Array): Promise<Float64Array> {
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

export function addTerms([highs, lows]: Parts, shifts: Float64Array, visit: TermVisitor): void {
  const columns = shifts.length / 2;
  visit((row, column, term) => {
    const highShift = shifts[2 * column]!;
    const lowShift = shifts[2 * column + 1]!;
    const high = term + highShift - highShift;
    highs[row * columns + column]! += high;
    if (high !== term) lows[row * columns + column]! += term - high + lowShift - lowShift;
  });
}

/**
 * The totals of the groups that this host owns, `splitRange(groups, size, rank)`, as a view of the high parts. A group is
 * an equal share of the rows of the matrix. All hosts must call this.
 */
export async function reduceGroups(
  world: World,
  groups: number,
  parts: Parts,
): Promise<Float64Array> {
  const [sums, rest] = world.size === 1 ? parts : await reduceScatter(world, groups, parts);
  for (let i = 0; i < sums!.length; i++) sums![i]! += rest![i]!;
  return sums!;
}
