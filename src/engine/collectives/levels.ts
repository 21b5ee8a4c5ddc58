// Who exchanges with whom in a collective. Up to 8 hosts exchange directly. More are divided into 4 groups of consecutive
// ranks, recursively, so a host has about 4 log₄ n partners instead of n − 1. On a slow link a hop costs more than
// the further messages, so more hosts exchange directly.
//
// A vector has one shard for each host. In every group, each shard has one holder. A reduce-scatter on 16 hosts:
//
//   before      host 5 holds shards 0 … 15   of its own terms
//   level 0     host 5 holds shards 4 … 7    of the sum over hosts 4 … 7
//   level 1     host 5 holds shard 5         of the sum over all hosts, from hosts 1, 5, 9 and 13
//
// An all-gather takes the same routes backwards. Groups are split as the reduction tree is, so with 2^d equal hosts each
// group has one node of it.
import { estimateMs, type Link } from '../../base/link.ts';
import { upTo } from '../../base/lists.ts';
import { findPartIndex, splitRange, type Range } from '../../base/ranges.ts';

/** On so few hosts, a second level would add a round trip between threads to save two messages. */
export const directHostsMax = 8;
const radix = 4;

/** Shards that go to, or come from, a host. */
export type Route = { readonly host: number; readonly shards: Range };

/** One exchange, as one host sees it. Its routes include those from the host to itself. */
export type Level = {
  /** The ranks of the host's group, and the shards that the host holds for it. */
  readonly group: Range;
  readonly shards: Range;
  readonly sends: readonly Route[];
  /** For each subgroup, the routes from the hosts that held `shards` in it. */
  readonly sources: readonly { readonly group: Range; readonly receives: readonly Route[] }[];
};

/** The shards that host `from` of a subgroup sends to host `to` of the group. The range may be empty. */
type Router = (
  groups: Readonly<Record<'subgroup' | 'group', Range>>,
  from: number,
  to: number,
) => Range;

const listRanks = ({ first, last }: Range) => upTo(last - first).map((i) => first + i);
const isInside = ({ first, last }: Range, rank: number) => first <= rank && rank < last;
const dropEmpty = (routes: readonly Route[]) =>
  routes.filter(({ shards }) => shards.first < shards.last);

/** Each host begins at its own place in a list, so that they do not all send to the same one first. */
const rotate = <T>(list: readonly T[], first: number) => [
  ...list.slice(first),
  ...list.slice(0, first),
];

type Place = Readonly<Record<'rank' | 'size', number>>;

function planLevels({ rank, size }: Place, directMax: number, route: Router): readonly Level[] {
  const levels: Level[] = [];
  for (let groups = 1, isLowest = size === 1; !isLowest; groups *= radix) {
    const index = findPartIndex(size, groups, rank);
    const group = splitRange(size, groups, index);
    const ranks = listRanks(group);
    isLowest = size <= groups * directMax;
    const subgroups = isLowest
      ? ranks.map((first) => ({ first, last: first + 1 }))
      : upTo(radix).map((i) => splitRange(size, groups * radix, index * radix + i));
    const own = { group, subgroup: subgroups.find((each) => isInside(each, rank))! };
    const receivers = rotate(ranks, rank - group.first);
    const sends = dropEmpty(receivers.map((host) => ({ host, shards: route(own, rank, host) })));
    const sources = rotate(subgroups, subgroups.indexOf(own.subgroup)).map((subgroup) => ({
      group: subgroup,
      receives: dropEmpty(
        listRanks(subgroup).map((host) => ({
          host,
          shards: route({ subgroup, group }, host, rank),
        })),
      ),
    }));
    const shards = route({ group, subgroup: group }, rank, rank);
    levels.unshift({ group, shards, sends, sources });
  }
  return levels;
}

/** About how many hosts each one exchanges with, over all levels. */
export const countPartners = (size: number): number =>
  size <= directHostsMax ? size - 1 : radix - 1 + countPartners(Math.ceil(size / radix));

export const countLevels = (size: number): number =>
  size <= directHostsMax ? 1 : 1 + countLevels(Math.ceil(size / radix));

/** The hops and messages of an exchange of shards: in levels, or directly if that is faster. The bytes are the same. */
export function chooseShardRoutes(size: number, link: Link) {
  const inLevels = { hops: countLevels(size), messages: countPartners(size) };
  const direct = { hops: 1, messages: size - 1 };
  return estimateMs(link, direct) < estimateMs(link, inLevels) ? direct : inLevels;
}

/**
 * The levels of a host, from the lowest. With `whole`, every host holds all shards: that suits a short all-reduce. `flat` is
 * the same in a single level.
 */
export type Topology = Readonly<Record<'sharded' | 'whole' | 'flat', readonly Level[]>>;

export function planTopology(rank: number, size: number, link: Link = {}): Topology {
  const findShards = ({ first, last }: Range, host: number) =>
    splitRange(size, last - first, host - first);
  const routeWhole: Router = ({ subgroup: { first, last } }, from, to) => ({
    first: 0,
    last: (to - from) % (last - first) === 0 ? size : 0,
  });
  const directMax = chooseShardRoutes(size, link).hops === 1 ? size : directHostsMax;
  return {
    sharded: planLevels({ rank, size }, directMax, ({ subgroup, group }, from, to) => {
      const [held, needed] = [findShards(subgroup, from), findShards(group, to)];
      return { first: Math.max(held.first, needed.first), last: Math.min(held.last, needed.last) };
    }),
    whole: planLevels({ rank, size }, directHostsMax, routeWhole),
    flat: planLevels({ rank, size }, size, routeWhole),
  };
}

/** On a fast link, sending this many bytes costs a host about as much as a second exchange. */
const exchangeBytes = 128 * 1024;

/**
 * The fastest way to all-reduce `bytes` (Thakur, Rabenseifner and Gropp 2005). `sharded` is a reduce-scatter and an all-gather.
 * Otherwise every host adds up the whole vector.
 */
export function chooseAllReduce(size: number, bytes: number, link: Link): keyof Topology {
  const [{ hops, messages }, partners] = [chooseShardRoutes(size, link), countPartners(size)];
  const sharded = { hops: 2 * hops, messages, bytes: exchangeBytes };
  const whole = { hops: countLevels(size), messages: partners, bytes: partners * bytes };
  const flat = { hops: 1, messages: size - 1, bytes: (size - 1) * bytes };
  const [shardedMs, wholeMs, flatMs] = [sharded, whole, flat].map((way) => estimateMs(link, way));
  if (shardedMs! < Math.min(wholeMs!, flatMs!)) return 'sharded';
  return flatMs! < wholeMs! ? 'flat' : 'whole';
}

/** The routes of a level on which a host receives. */
export const listReceives = ({ sources }: Level): readonly Route[] =>
  sources.flatMap(({ receives }) => receives);
