// Decides where ratings are stored: some chunks of their files show how many ratings, users and items there are.
import { spanMax } from '../probe/ratings.ts';
import type { Probe } from '../probe/shapes.ts';
import { mtxTriples } from './coordinates.ts';
import { houseRows, isDecided, type Sampled } from './housing.ts';
import { entriesOf, openTable } from './ids.ts';
import { arePlain, integerPlan, namedPlans } from './rating-plans.ts';
import type { Session } from './session.ts';
import type { RatingsOptions } from './rating-options.ts';
import { leastOf, mostOf } from '../lists.ts';

/**
 * Number of ids from the smallest to the largest one. If their span is too large for integers, ids are numbered as
 * texts, and their number is unknown: 1 then.
 */
function idsIn(lowest: number, highest: number, ratings: number): number {
  const span = highest - lowest + 1;
  return span > 0 && span <= spanMax(ratings) ? span : 1;
}

/** Numbers of users and items in some chunks. Tables count ids of any kind. */
const sidesOf = (session: Session, found: Sampled, tables: readonly number[]) => {
  const [users, items] = tables.map((table) => entriesOf(session, table));
  return {
    users:
      users ??
      idsIn(
        leastOf(found.pieces, (p) => p.lowest),
        mostOf(found.pieces, (p) => p.highest, 0),
        found.rows,
      ),
    items:
      items ??
      idsIn(
        leastOf(found.pieces, (p) => p.lowestItem),
        mostOf(found.pieces, (p) => p.highestItem, 0),
        found.rows,
      ),
  };
};

/** The session that ratings are to be read in: with a file for them, where `housing` wants one. */
export async function houseRatings(
  session: Session,
  probes: readonly Probe[],
  options: RatingsOptions & { readonly areEvents: boolean },
): Promise<Session> {
  const { housing, areEvents } = options;
  if (!isDecided(probes, housing)) return session;
  const { arena } = session;
  const mark = arena.mark();
  const isPlain = arePlain(probes);
  const table = () => openTable(session, undefined);
  const [users, items] = isPlain ? [0, 0] : [await table(), await table()];
  const plain = (probe: Probe) =>
    probe.format === 'mtx' ? mtxTriples(probe) : integerPlan(probe, options);
  const plans = isPlain
    ? probes.map(plain)
    : await namedPlans(session, probes, { users, items }, { ...options, timed: false });
  const housed = await houseRows(session, plans, housing, (found) => ({
    kind: 'ratings',
    count: found.rows,
    ...sidesOf(session, found, isPlain ? [] : [users, items]),
    userBase: 0,
    itemBase: 0,
    mean: 0,
    minimum: 0,
    maximum: 0,
    areEvents,
  }));
  arena.release(mark);
  return housed;
}
