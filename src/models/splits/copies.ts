// The rule for the copies of a row, as after oversampling or a join, which every split keeps on one side. Rows that are equal
// by chance are no copies: new rows will be equal to them, too. All hosts take these steps together. Pure.
//
//   repeats in a sample? ─▶ hash all rows ─▶ many repeats with the same label? ─▶ too many values for chance? ─▶ copies
import { concatArrays } from '../../base/concat.ts';
import { countOccurrences, incrementCount, sumBy, upTo } from '../../base/lists.ts';
import { mix } from '../../base/mix.ts';
import type { Range } from '../../base/ranges.ts';
import { cellCost, forEachInSteps, mapInSteps, type Steps } from '../../base/steps.ts';
import {
  filterRowsInSteps,
  findShard,
  type RowAttributes,
  type RowCells,
  type RowShard,
} from './attributes.ts';
import { areSignificant, groupKeys, negligibleShare } from './equal-keys.ts';
import { singleHostPeers, type Peers } from './peers.ts';

/** A sample of 20 √n rows has about 20 repeats if 5 % of all rows are repeats. */
const probeFactor = 20;
/** The probability of a match is estimated on about this many distinct rows. */
const sampleRows = 1000;
/** The halves of the columns are dealt into this many sets. */
const columnSets = 128;
/** Beyond this number, unrelated rows share a group, because the splitter has an object for each group. */
const groupsMax = 2 ** 17;
/** If chance would give fewer equal rows the same label, their absence shows nothing. */
const expectedMatchesMin = 4;

/** Those of the rows in `own`, counted from its first, that show whether a table of `rows` rows has repeats. */
export function drawProbeRows(rows: number, { first, last }: Range): Steps<Int32Array> {
  const limit = (2 ** 32 * probeFactor) / Math.sqrt(rows);
  return filterRowsInSteps(last - first, (row) => mix(0xc091e5, first + row) < limit);
}

/** False if the keys of the probe rows have less than half the repeats that the fewest copies would give them. */
export function mayHaveCopies(keys: readonly number[], rows: number): boolean {
  const repeats = keys.length - new Set(keys).size;
  return 2 * repeats * rows > negligibleShare * keys.length ** 2;
}

/** Brings equal keys together on one host. `readFirsts`: for each of this host's rows, the number of the first row with its key. */
function* matchKeys({ peers, own }: RowShard, keys: Float64Array, labels: ArrayLike<number>) {
  if (peers.hosts === 1) {
    const { groups, copies } = yield* groupKeys(keys, labels);
    return { copies, readFirsts: () => mapRows(groups, (row) => row) };
  }
  const routes = upTo(peers.hosts).map((): number[] => []);
  yield* forEachInSteps(keys.length, cellCost, (row) =>
    routes[keys[row]! % peers.hosts]!.push(row),
  );
  function* send(read: (row: number) => number) {
    const parts = routes.map((rows) => Float64Array.from(rows, read));
    return yield* peers.allToAll(parts);
  }
  const received = yield* send((row) => keys[row]!);
  const { groups, copies } = yield* groupKeys(
    concatArrays(received, Float64Array),
    concatArrays(yield* send((row) => labels[row]!), Float64Array),
  );
  function* readFirsts(): Steps<Int32Array> {
    const numbers = concatArrays(yield* send((row) => own.first + row), Float64Array);
    const found = yield* mapRows(groups, (i) => numbers[i]!);
    let end = 0;
    const replies = received.map(({ length }) => found.slice(end, (end += length)));
    const firsts = new Int32Array(keys.length);
    for (const [host, reply] of (yield* peers.allToAll(replies)).entries())
      reply.forEach((first, i) => (firsts[routes[host]![i]!] = first));
    return firsts;
  }
  const all = yield* peers.gather(copies);
  const [same, other] = [sumBy(all, (host) => host.same), sumBy(all, (host) => host.other)];
  return { copies: { same, other }, readFirsts };
}

function* mapRows(values: ArrayLike<number>, convert: (value: number) => number) {
  const converted = new Int32Array(values.length);
  yield* forEachInSteps(values.length, 4, (row) => (converted[row] = convert(values[row]!)));
  return converted;
}

/**
 * For each set of columns, a hash of the row's cells in it. The leading and the trailing digits of a number count as two
 * columns: a measurement varies in both, so it can tell rows apart on its own, which a category or a count cannot.
 */
function hashColumnSets(cells: RowCells, row: number): Uint32Array {
  const hashes = new Uint32Array(columnSets);
  cells.visit(row, (column, cell) => {
    const set = (2 * column) % columnSets;
    hashes[set]! += mix(mix(1, column), cell >>> 16);
    if (cell << 16 !== 0) hashes[set + 1]! += mix(mix(1, column), cell << 16);
  });
  return hashes;
}

/** The hashed column sets of a sample of the distinct rows of all hosts. */
function* sampleDistinctRows(peers: Peers, cells: RowCells, keys: Float64Array, distinct: number) {
  const step = Math.ceil(distinct / sampleRows);
  const sampled = yield* filterRowsInSteps(keys.length, (row) => keys[row]! % step === 0);
  const own = new Map<number, Uint32Array>();
  yield* forEachInSteps(sampled.length, cells.cost, (i) => {
    const key = keys[sampled[i]!]!;
    if (!own.has(key)) own.set(key, hashColumnSets(cells, sampled[i]!));
  });
  return [...new Map((yield* peers.gather([...own])).flat()).values()];
}

/**
 * True if a new row would rarely be equal to one of the `distinct` rows, of which these are a sample. Columns may depend on
 * each other, as one-hot columns do, so they are joined into blocks while the sample still has enough matches to count.
 * Only the blocks are taken to be independent.
 */
function* areMatchesRare(sample: readonly Uint32Array[], distinct: number): Steps<boolean> {
  const { length } = sample;
  const joinSet = (set: number, block?: { readonly hashes: readonly number[] }) => {
    const hashes = sample.map((row, i) => mix(block?.hashes[i] ?? 0, row[set]!));
    const counts = new Map<number, number>();
    for (const hash of hashes) incrementCount(counts, hash, 1);
    const pairs = sumBy([...counts.values()], (count) => count * (count - 1));
    return { hashes, isFull: counts.size > length / 2, rate: pairs / length ** 2 + 1 / distinct };
  };
  const blocks: ReturnType<typeof joinSet>[] = [];
  for (const set of upTo(columnSets)) {
    if (sample.every((row) => row[set] === sample[0]![set])) continue;
    const joined = blocks.map((block) => joinSet(set, block));
    const at = joined.findIndex(({ isFull }) => !isFull);
    if (at < 0) blocks.push(joinSet(set));
    else blocks[at] = joined[at]!;
    if (blocks.reduce((matches, { rate }) => matches * rate, distinct) < negligibleShare)
      return true;
    yield;
  }
  return false;
}

/** The hashes of this host's rows, and their matches; undefined if few rows repeat. A host without `cells` vetoes. */
function* matchRows(attributes: RowAttributes) {
  const { rows, cells } = attributes;
  const { peers: hosts, own } = findShard(attributes);
  const probed = yield* drawProbeRows(rows, own);
  const count = own.last - own.first;
  const hashed =
    cells && (yield* mapInSteps(probed.length, cells.cost, (i) => cells.hash(probed[i]!)));
  const probes = yield* hosts.gather({ hashed, count });
  if (cells === undefined || probes.some((probe) => probe.hashed === undefined)) return undefined;
  // Each host may hold all rows.
  const isWhole = probes.every((probe) => probe.count === rows);
  const peers = isWhole ? singleHostPeers : hosts;
  if (!mayHaveCopies(isWhole ? hashed! : probes.flatMap((probe) => probe.hashed!), rows))
    return undefined;
  const keys = new Float64Array(count);
  yield* forEachInSteps(count, cells.cost, (row) => (keys[row] = cells.hash(row)));
  const labels = yield* cells.readLabels();
  return {
    peers,
    cells,
    probed,
    keys,
    labels,
    ...(yield* matchKeys({ peers, own }, keys, labels)),
  };
}

/** `matchRows`, if the equal rows are copies. */
function* findCopies(attributes: RowAttributes) {
  const matched = yield* matchRows(attributes);
  if (matched === undefined) return undefined;
  const [{ rows }, { peers, cells, keys, copies, readFirsts }] = [attributes, matched];
  const distinct = rows - copies.same - copies.other;
  // A table with so few distinct rows lists its cases, and each is a large share of any test set.
  if (!areSignificant(copies, rows) || distinct * negligibleShare <= 1) return undefined;
  const sample = yield* sampleDistinctRows(peers, cells, keys, distinct);
  return (yield* areMatchesRare(sample, distinct)) ? { keys, readFirsts, distinct } : undefined;
}

/**
 * A group for each combination of features, if the table is aggregated: many rows repeat the features of another, but hardly
 * any its label too, although chance would have made them.
 */
export function* groupAggregates(attributes: RowAttributes): Steps<Int32Array | undefined> {
  const matched = yield* matchRows(attributes);
  if (matched === undefined) return undefined;
  const { peers, probed, labels, copies, readFirsts } = matched;
  const sample = (yield* peers.gather(Array.from(probed, (row) => labels[row]!))).flat();
  const pairs = sumBy([...countOccurrences(sample).values()], (count) => count * (count - 1));
  const repeats = copies.same + copies.other;
  const expected = (repeats * pairs) / (sample.length * (sample.length - 1));
  const isAggregated =
    repeats >= negligibleShare * attributes.rows &&
    expected >= expectedMatchesMin &&
    copies.same <= negligibleShare * expected;
  return isAggregated ? yield* mapRows(yield* readFirsts(), (row) => row % groupsMax) : undefined;
}

/** A group for each of this host's rows, which its cells decide; undefined without copies. Checkpoints depend on these ids. */
export function* hashCopyGroups(attributes: RowAttributes): Steps<Int32Array | undefined> {
  const found = yield* findCopies(attributes);
  if (found === undefined) return undefined;
  const isLarge = found.distinct > groupsMax;
  return yield* mapRows(found.keys, (key) => (isLarge ? key % groupsMax : key / 2 ** 22));
}

/**
 * The attributes with the copies of each row as a group, unless they have groups or times. The groups are numbered by their
 * first rows, so that every encoding and scaling of a table is split alike.
 */
export function* groupCopies(attributes: RowAttributes): Steps<RowAttributes> {
  const { cells, groups, times } = attributes;
  const found = cells && (groups ?? times) === undefined && (yield* findCopies(attributes));
  if (!found) return { ...attributes, cells: undefined };
  const firsts = yield* mapRows(yield* found.readFirsts(), (row) => row % groupsMax);
  return { ...attributes, cells: undefined, groups: firsts, areCopies: true };
}
