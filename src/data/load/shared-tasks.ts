// The parts of a load that only several hosts need: the owners of files and of names, and the blocks at the ends of a share.
import { deserialize, serialize } from 'node:v8';
import { hostPartitions, numberWorkers } from '../../base/assignment.ts';
import { SystemError } from '../../base/errors.ts';
import { groupBy, sumBy } from '../../base/lists.ts';
import { mix } from '../../base/mix.ts';
import type { Range } from '../../base/ranges.ts';
import type { ParsedBlock, ParseTask } from '../tasks.ts';
import type { LocatedBlock, ParsedFiles } from './files.ts';
import { openTaskList, type FilePlan } from './parse-tasks.ts';
import type { Session } from './session.ts';

/**
 * Assigns each file to the host of its middle byte, so that a host's share of the bytes matches its share of the
 * partitions. `weightMax`: take the middle of at most this many leading bytes.
 */
export function assignHosts(
  { world, partitions }: Session,
  weights: readonly number[],
  weightMax: number,
): number[] {
  const hosts = numberWorkers(world.threads, world.shares);
  const ends = hosts.map((_, rank) => hostPartitions(hosts, partitions, rank).last);
  const total = sumBy(weights);
  let [before, rank] = [0, 0];
  return weights.map((weight) => {
    const middle = ((before + Math.min(weight, weightMax) / 2) / total) * partitions;
    before += weight;
    while (rank < world.size - 1 && middle >= ends[rank]!) rank++;
    return rank;
  });
}

/** Sends each host its own plain data. Both lists are by rank. It is not `async`, which would keep `values` meanwhile. */
export function exchangeValues<T>({ comm }: Session, values: readonly T[]): Promise<T[]> {
  // Copy first: deserialized arrays would otherwise be views into a buffer that the hosts share.
  const decode = (bytes: Uint8Array) => deserialize(new Uint8Array(bytes)) as T;
  return comm.allToAll(values.map((value) => serialize(value))).then((all) => all.map(decode));
}

function hashText(text: string): number {
  let hash = 0;
  for (let i = 0; i < text.length; i++) hash = mix(hash, text.charCodeAt(i));
  return hash;
}

/**
 * Numbers the distinct `names` of all hosts in order of their first appearance. A hash chooses the owner of a name, which
 * tells the lowest rank that has it to number it, and passes the number on to the others. All hosts must call this.
 */
export async function numberSharedNames(
  session: Session,
  names: readonly string[],
): Promise<Int32Array> {
  const { world, comm } = session;
  const byOwner = world.threads.map((): number[] => []);
  names.forEach((name, i) => byOwner[hashText(name) % world.size]!.push(i));
  const pick = <T>(values: ArrayLike<T>) => byOwner.map((list) => list.map((i) => values[i]!));
  const numbers = new Int32Array(names.length);
  const store = (replies: readonly (readonly number[])[]) =>
    byOwner.forEach((list, owner) => list.forEach((i, at) => (numbers[i] = replies[owner]![at]!)));
  const received = await exchangeValues(session, pick(names));
  const owned = new Map<string, number>();
  const claim = (name: string) => Number(owned.size < owned.set(name, 0).size);
  store(
    await exchangeValues(
      session,
      received.map((list) => list.map(claim)),
    ),
  );
  const counts = await comm.allGather(numbers.reduce((sum, isFirst) => sum + isFirst, 0));
  let next = sumBy(counts.slice(0, world.rank));
  const proposals = await exchangeValues(
    session,
    pick(numbers.map((isFirst) => (isFirst ? next++ : -1))),
  );
  const settle = (name: string, number: number) =>
    (number < 0 ? owned : owned.set(name, number)).get(name)!;
  const settled = received.map((list, host) =>
    list.map((name, i) => settle(name, proposals[host]![i]!)),
  );
  store(await exchangeValues(session, settled));
  return numbers;
}

/** How to parse a block again. `first`: the number of its first row. */
type BlockSource = Pick<LocatedBlock, 'file' | 'task' | 'indexInTask' | 'rows' | 'nonzeros'> & {
  readonly first: number;
};

async function reparseBlocks(
  session: Session,
  plans: readonly FilePlan[],
  sources: readonly BlockSource[],
): Promise<ParsedBlock[]> {
  const groups = [...groupBy(sources, ({ file, task }) => `${file} ${task}`).values()];
  const tasks: ParseTask[] = [];
  for (const group of groups) {
    const { file, task, indexInTask: first } = group[0]!;
    const keep = { first, last: group.at(-1)!.indexInTask + 1 };
    tasks.push({ ...(await openTaskList(session, plans[file]!)).create(task), keep });
  }
  return (await session.askEach(tasks)).flatMap(({ pieces }, i) =>
    groups[i]!.map(({ file, indexInTask, rows, nonzeros }) => {
      const block = pieces[indexInTask];
      if (block?.rows === rows && block.nonzeros === nonzeros) return block;
      throw new SystemError(
        'ERR_DATA',
        `${plans[file]!.probe.path}: the file changed while it was being read`,
      );
    }),
  );
}

/**
 * The blocks with this host's rows. Each host tells the others which of its blocks have rows in their `ranges`, and they
 * parse these again. All hosts must call this.
 */
export async function fetchBlocks(
  session: Session,
  { plans, parsed }: { readonly plans: readonly FilePlan[]; readonly parsed: ParsedFiles },
  ranges: readonly Range[],
) {
  const { rank } = session.world;
  const sent = ranges.map((): BlockSource[] => []);
  const own: ParsedBlock[] = [];
  let [first, host] = [parsed.first, 0];
  for (const block of parsed.pieces) {
    const { file, task, indexInTask, rows, nonzeros } = block;
    for (let row = first; row < first + rows; row = ranges[host]!.last) {
      while (ranges[host]!.last <= row) host++;
      sent[host]!.push({ file, task, indexInTask, rows, nonzeros, first });
      if (host === rank) own.push(block);
    }
    first += rows;
  }
  const received = await exchangeValues(session, sent);
  const fetched = await reparseBlocks(session, plans, received.with(rank, []).flat());
  const earlier = received.slice(0, rank).flat().length;
  return {
    first: received.flat()[0]?.first ?? 0,
    blocks: [...fetched.slice(0, earlier), ...own, ...fetched.slice(earlier)],
  };
}
