// The users whose recommendations are scored (ranking.ts), each with the items that they like in the test set and those
// that they know from training. If the ratings are sharded, so are these users: a hash gives each its host.
import { collective } from '../../../base/collective.ts';
import { sumBy, upTo } from '../../../base/lists.ts';
import { mix } from '../../../base/mix.ts';
import { runCooperatively } from '../../../base/run-cooperatively.ts';
import { forEachRange, type Steps } from '../../../base/steps.ts';
import type { Ratings } from '../../../engine/dataset/dataset.ts';
import { allocateRatingReader } from '../../../engine/dataset/rows/rating-reader.ts';
import type { RankingRequest, Session } from '../../core/model.ts';

/** Bounds on the number of users sampled. The sampling error is about 0.01 for 1,000 users, and 0.003 for 10,000. */
export const minRankedUsers = 1000;
const maxRankedUsers = 10_000;
/** Budget of user–item scores: about ten seconds on one core. */
const scoreBudget = 1e9;
/** Budget of the sample's training ratings, which are held on the JavaScript heap. */
const pairBudget = 2 ** 22;

/** Maximum number of users to evaluate. For implicit feedback only the budgets limit it. */
export function rankedUserLimit(items: number, isImplicit: boolean): number {
  const affordable = Math.max(minRankedUsers, scoreBudget / items);
  return isImplicit ? affordable : Math.min(maxRankedUsers, affordable);
}

/** A user or a liked item that the model lacks has a negative number. No item is both liked and known. */
type TestUser = { readonly user: number; readonly liked: Set<number>; readonly known: number[] };
export type TestUsers = { readonly users: readonly TestUser[]; readonly isSharded: boolean };

type PairVisitor = {
  /** The number of hosts that share the users. */
  readonly hosts: number;
  readonly minRating: number;
  /** Most pairs end at this test: by user of the model, 0 if not wanted. `select` gets the other pairs. */
  readonly wanted: Uint8Array;
  readonly select: (user: number) => boolean;
  readonly visit: (user: number, item: number) => void;
};

/** Visits the selected pairs of this host's users, wherever they are stored. */
async function visitPairs(
  { host: { arena }, world, signal }: Session,
  data: Ratings,
  { hosts, minRating, wanted, select, visit }: PairVisitor,
): Promise<void> {
  const [rank, outgoing] = [hosts > 1 ? world.rank : 0, upTo(hosts).map((): number[] => [])];
  function* route(): Steps {
    const [{ i32, f32 }, mark] = [arena, arena.mark()];
    const reader = allocateRatingReader(arena, data);
    for (const block of data.blocks) {
      const { count, user: users, item: items, value } = reader.read(block);
      const [ids, ratings] = [i32.subarray(users / 4), f32.subarray(value / 4)];
      yield* forEachRange(count, 16, (first, last) => {
        for (let k = first; k < last; k++) {
          const user = ids[k]!;
          if ((user >= 0 && wanted[user] === 0) || ratings[k]! < minRating || !select(user))
            continue;
          const [owner, item] = [mix(1, user) % hosts, i32[items / 4 + k]!];
          if (owner === rank) visit(user, item);
          else if (data.countsByHost) outgoing[owner]!.push(user, item);
        }
      });
    }
    arena.release(mark);
  }
  await runCooperatively(route(), signal);
  if (data.countsByHost === undefined) return;
  const messages = outgoing.map((pairs) => new Uint8Array(Int32Array.from(pairs).buffer));
  for (const bytes of await collective(world, 'test pairs', (comm) => comm.allToAll(messages))) {
    const pairs = new Int32Array(new Uint8Array(bytes).buffer);
    for (let k = 0; k < pairs.length; k += 2) visit(pairs[k]!, pairs[k + 1]!);
  }
}

/** The number of users with a rating of at least `minRating`. */
async function countLikers(session: Session, data: Ratings, hosts: number, minRating: number) {
  const [wanted, own] = [new Uint8Array(data.users).fill(1), new Set<number>()];
  const select = (user: number) => {
    if (user >= 0) wanted[user] = 0;
    return true;
  };
  await visitPairs(session, data, {
    hosts,
    minRating,
    wanted,
    select,
    visit: (user) => own.add(user),
  });
  if (hosts === 1) return own.size;
  return sumBy(await collective(session.world, 'test users', (comm) => comm.allGather(own.size)));
}

/** Samples about `limit` of the users who like an item of `data` that they lack in `seen`. All hosts must call this. */
export async function sampleTestUsers(
  session: Session,
  { data, seen }: Omit<RankingRequest<Ratings>, 'top'>,
  { minRating, limit }: Readonly<Record<'minRating' | 'limit', number>>,
): Promise<TestUsers> {
  const hosts = (data.countsByHost ?? seen?.countsByHost) ? session.world.size : 1;
  const affordable = pairBudget / (seen?.count ?? 1);
  const isSmall = data.count <= limit && affordable >= 1;
  const all = isSmall ? data.count : await countLikers(session, data, hosts, minRating);
  const share = Math.min(limit / all, Math.max(affordable, minRankedUsers / all));
  const isSampled = (user: number) => mix(2, user) < share * 2 ** 32;
  const users = new Map<number, TestUser>();
  const sampled = {
    hosts,
    select: isSampled,
    wanted: new Uint8Array(data.users).map((_, user) => Number(isSampled(user))),
  };
  await visitPairs(session, data, {
    ...sampled,
    minRating,
    visit(user, item) {
      if (!users.has(user)) users.set(user, { user, liked: new Set(), known: [] });
      users.get(user)!.liked.add(item);
    },
  });
  const addKnown = (user: number, item: number) => {
    const own = users.get(user);
    own?.liked.delete(item);
    if (item >= 0) own?.known.push(item);
  };
  if (seen) await visitPairs(session, seen, { ...sampled, minRating: -Infinity, visit: addKnown });
  const scored = [...users.values()].filter(({ liked }) => liked.size > 0);
  return { users: scored.sort((a, b) => a.user - b.user), isSharded: hosts > 1 };
}
