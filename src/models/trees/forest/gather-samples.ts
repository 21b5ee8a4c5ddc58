// With --max-samples, a host fetches only the rows that its trees draw, instead of all rows (replicate.ts). All hosts
// work on one tree each at a time:
//
//   the tree's host: draws ── row numbers ──▶ the rows' host: marks the tree's bag ── bins, labels, weights ──▶ sample
//
// A sample keeps the order of the rows, so its tree is the one that all rows would give.
import { collective, type Communicator } from '../../../base/collective.ts';
import { lowerBound, sumBy, upTo } from '../../../base/lists.ts';
import { splitRange } from '../../../base/ranges.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { allocateCleared, type Arena } from '../../../engine/memory/arena.ts';
import type { Session } from '../../core/model.ts';
import { countLocalRows } from '../../core/parallel/rows.ts';
import { readWeight } from '../bins.ts';
import { bagBytes } from '../score.ts';
import { seedTree, type GatheredSamples, type TreeSample } from './draws.ts';
import type { GrowOptions } from './program.ts';
import { roundBytes } from './replicate.ts';

type Table = Pick<TreeSample, 'rows' | 'bins' | 'labels' | 'weights'>;

/** `local`: this host's rows. `bounds`: the first row of each host, then the end. */
type Exchange = Pick<Session, 'host'> &
  Readonly<Record<'rank' | 'randomState' | 'bags', number>> & {
    readonly comm: Communicator;
    readonly data: Samples;
    readonly options: GrowOptions;
    readonly local: Table;
    readonly bounds: readonly number[];
  };

/** The host of each tree. The ranks ascend in cycles, in which a thread gets at most one tree. */
function assignHosts(threads: readonly number[], trees: number): readonly number[] {
  const ranks = threads.flatMap((count, rank) => new Array<number>(count).fill(rank));
  return upTo(trees).map((tree) => {
    const place = tree % ranks.length;
    const cycleTrees = Math.min(ranks.length, trees - (tree - place));
    return ranks[Math.floor((place * ranks.length) / cycleTrees)]!;
  });
}

/** The distinct rows of a tree in ascending order, and how often each is drawn. */
function drawRows(
  { host: { arena, kernels }, data, options, randomState }: Exchange,
  tree: number,
) {
  const [{ draws, bootstrap }, mark] = [options, arena.mark()];
  const [random, at] = [arena.allocate(8), arena.allocate(4 * draws)];
  seedTree(arena, { seed: randomState, tree, random });
  kernels.forest_list_draws(data.rows, draws, random, bootstrap?.ends ?? 0, at);
  const [rows, counts] = [arena.i32.slice(at / 4, at / 4 + draws).sort(), new Int32Array(draws)];
  const state = { randomLow: arena.u32[random / 4]!, randomHigh: arena.u32[random / 4 + 1]! };
  arena.release(mark);
  let length = 0;
  for (let i = 0; i < draws; i++) {
    if (length === 0 || rows[i] !== rows[length - 1]) rows[length++] = rows[i]!;
    counts[length - 1]! += 1;
  }
  return { rows: rows.subarray(0, length), counts: counts.subarray(0, length), state };
}

function markBag({ host: { arena }, local, bags }: Exchange, tree: number, rows: Int32Array): void {
  const bag = bags + tree * bagBytes(local.rows);
  for (const row of rows)
    if (readWeight(arena, local.weights, row) > 0) arena.u8[bag + (row >> 3)]! |= 1 << (row & 7);
}

const listWordArrays = ({ labels, weights }: Table) =>
  weights === 0 ? [labels] : [labels, weights];

/** The labels of some rows of this host, their weights if they have any, then their bins column by column. */
function packRows({ host, data: { columns }, local }: Exchange, rows: Int32Array): Uint8Array {
  const [{ i32, u8 }, arrays] = [host.arena, listWordArrays(local)];
  const message = new Uint8Array(rows.length * (4 * arrays.length + columns));
  const words = new Int32Array(message.buffer, 0, rows.length * arrays.length);
  let to = 0;
  for (const at of arrays)
    for (let i = 0; i < rows.length; i++) words[to++] = i32[at / 4 + rows[i]!]!;
  to *= 4;
  for (let j = 0, at = local.bins; j < columns; j++, at += local.rows)
    for (let i = 0; i < rows.length; i++) message[to++] = u8[at + rows[i]!]!;
  return message;
}

function unpackRows(
  { u8 }: Arena,
  message: Uint8Array,
  { first, count, ...table }: Table & Record<'first' | 'count', number>,
): void {
  let from = 0;
  const take = (bytes: number) => message.subarray(from, (from += bytes));
  for (const at of listWordArrays(table)) u8.set(take(4 * count), at + 4 * first);
  for (let at = table.bins + first; from < message.length; at += table.rows)
    u8.set(take(count), at);
}

/** One of `parts` parts of the `drawn` rows that a host has: its place in `drawn`, and its rows as that host numbers them. */
function selectRows(
  { bounds }: Exchange,
  drawn: Int32Array,
  { rank, part, parts }: Readonly<Record<'rank' | 'part' | 'parts', number>>,
) {
  const [start, end] = [lowerBound(drawn, bounds[rank]!), lowerBound(drawn, bounds[rank + 1]!)];
  const { first, last } = splitRange(end - start, parts, part);
  const rows = drawn.subarray(start + first, start + last).map((row) => row - bounds[rank]!);
  return { first: start + first, rows };
}

/** Fetches the sample of this host's tree, and serves the other hosts. `trees`: by rank; a host may have none. */
async function exchangeSamples(
  exchange: Exchange,
  trees: readonly (number | undefined)[],
): Promise<TreeSample | undefined> {
  const {
    host: { arena },
    comm,
    data,
    options,
  } = exchange;
  const tree = trees[exchange.rank];
  const drawn = tree === undefined ? undefined : drawRows(exchange, tree);
  const rows = drawn?.rows ?? new Int32Array(0);
  const allocate = (rowBytes: number) => arena.allocate(rowBytes * rows.length + 16);
  const table = {
    rows: rows.length,
    bins: allocate(data.columns),
    labels: allocate(4),
    weights: options.weights && allocate(4),
    counts: allocate(4),
  };
  arena.i32.set(drawn?.counts ?? [], table.counts / 4);
  const parts = Math.ceil((options.draws * (data.columns + 8)) / roundBytes);
  for (let part = 0; part < parts; part++) {
    const wanted = trees.map((_, rank) => selectRows(exchange, rows, { rank, part, parts }));
    const requests = await comm.allToAll(wanted.map((each) => new Uint8Array(each.rows.buffer)));
    const replies = requests.map((request, rank) => {
      const asked = new Int32Array(new Uint8Array(request).buffer);
      if (asked.length > 0) markBag(exchange, trees[rank]!, asked);
      return packRows(exchange, asked);
    });
    for (const [rank, reply] of (await comm.allToAll(replies)).entries()) {
      const {
        first,
        rows: { length: count },
      } = wanted[rank]!;
      unpackRows(arena, reply, { ...table, first, count });
    }
  }
  return drawn && { ...table, ...drawn.state };
}

/** Fills the bags of a warm start's trees. Any of other rows may have been among their training rows. */
function markEarlierBags(exchange: Exchange, trees: number): void {
  const { host, options, bags, local, rank } = exchange;
  if (!options.hasSameRows)
    return void host.arena.u8.fill(255, bags, bags + trees * bagBytes(local.rows));
  for (let tree = 0; tree < trees; tree++) {
    const { rows } = drawRows(exchange, tree);
    markBag(exchange, tree, selectRows(exchange, rows, { rank, part: 0, parts: 1 }).rows);
  }
}

/** `options` have this host's binned rows. All hosts must call this. */
export function gatherSamples(
  { host, world, checkpointer }: Session,
  data: Samples,
  { options, randomState }: { readonly options: GrowOptions; readonly randomState: number },
): Promise<GatheredSamples> {
  const [{ rank, threads }, before] = [world, options.first?.trees ?? 0];
  const owners = [
    ...new Array<number>(before).fill(-1),
    ...assignHosts(threads, options.trees - before),
  ];
  const queues = threads.map((): number[] => []);
  owners.forEach((owner, tree) => queues[owner]?.push(tree));
  const local = { ...options, rows: countLocalRows(data) };
  return collective(world, 'samples', async (comm) => {
    const sizes = await comm.allGather(local.rows);
    const bounds = upTo(world.size + 1).map((end) => sumBy(sizes.slice(0, end)));
    const bags = allocateCleared(host.arena, options.trees * bagBytes(local.rows) + 16);
    const exchange = { host, comm, rank, data, options, randomState, local, bounds, bags };
    markEarlierBags(exchange, before);
    const samples: Record<number, TreeSample> = {};
    while (queues.some(({ length }) => length > 0)) {
      const trees = queues.map((queue) => queue.shift());
      const sample = await exchangeSamples(exchange, trees);
      if (sample) samples[trees[rank]!] = sample;
    }
    return {
      owners,
      samples,
      bags,
      restoresBags: checkpointer?.next?.parts.includes('bags') === true,
    };
  });
}
