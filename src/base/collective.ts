// Collective operations, in rounds: in each round every host sends the others a value, or its failure. So
// a failure on one host is the same failure on all, and no host waits for one that has given up.
//
//   host 0    work ── value ──▶ │ work ── value ──▶ │ … done ──▶ │
//   host 1    work ── value ──▶ │ work ── fault ──▶ │            both throw host 1's fault
//
// The closing round, `done`, costs a wait for the network. It is left out if nothing can fail after the body's last round.
import { pushAll } from './lists.ts';
import { concatArrays } from './concat.ts';
import { fromFault, toFault, type Fault } from './errors.ts';
import { limits } from './limits.ts';
import { createValueDecoder, createValueEncoder } from './message-pack.ts';
import { splitRange, type Range } from './ranges.ts';
import type { GatherOptions, World } from './world.ts';
import { yieldIfDue } from './run-cooperatively.ts';

export type Communicator = {
  /**
   * Gathers the bytes of all hosts, by rank. If `only` is set, only the host of that rank receives them.
   * @throws the fault of the lowest rank that failed before this round.
   */
  gather(bytes: Uint8Array, only?: number): Promise<readonly Uint8Array[]>;
  /** Plain data of all hosts, by rank; it is sent as MessagePack, which keeps NaN and infinities. */
  allGather<T>(value: T): Promise<readonly T[]>;
  /** Sends each host its own message, in one round. Both lists are by rank. */
  allToAll(messages: readonly Uint8Array[]): Promise<readonly Uint8Array[]>;
  /**
   * Rank 0's plain data, on all hosts; the others pass `undefined`. With `isDeferred` it takes no round of its own: rank 0 goes on,
   * and the others wait until it needs a round. So defer it only if they have nothing to do until then.
   */
  broadcast<T>(root: { readonly value: T } | undefined, options?: BroadcastOptions): Promise<T>;
};

export type BroadcastOptions = { readonly isDeferred?: boolean };
type Rounds = Pick<Communicator, 'gather' | 'allToAll'>;

const gatherSingle = <T>(value: T): Promise<readonly T[]> => Promise.resolve([value]);

export const singleHostComm: Communicator = {
  gather: gatherSingle,
  allGather: gatherSingle,
  allToAll: (messages) => Promise.resolve(messages),
  broadcast: (root) => Promise.resolve(root!.value),
};

/** Tags a message as a value or a fault. The tag is the last byte, so that the payload stays aligned. */
const tags = { value: 0, fault: 1 } as const;

const encode = (value: unknown): Uint8Array => createValueEncoder().encode(value);
/** Copies first: decoded bytes would otherwise be views into a buffer that the hosts share. */
const decode = (bytes: Uint8Array): unknown => createValueDecoder().decode(new Uint8Array(bytes));

/** Results that are complete after their last round, and alike on all hosts. A body that returns one needs no closing round. */
const closedResults = new WeakSet<Promise<unknown>>();

function markClosed<T>(result: Promise<T>): Promise<T> {
  closedResults.add(result);
  return result;
}

/** The name of a host's last round. Copies of a world count their calls separately, so the next one may have the same. */
const lastNames = new WeakMap<World['allGather'], string>();

/** A host can be a round ahead of another, so successive rounds need different names. */
function nameRound({ allGather }: World, wanted: string): string {
  const name = lastNames.get(allGather) === wanted ? `${wanted}.0` : wanted;
  lastNames.set(allGather, name);
  return name;
}

/** Number of calls so far. It is the same on all hosts, since all run the same job. */
const callCounts = new WeakMap<World, number>();

function nextCallId(world: World): number {
  const callId = callCounts.get(world) ?? 0;
  callCounts.set(world, callId + 1);
  return callId;
}

/**
 * Computes the result of a job on rank 0, and broadcasts it. The other hosts wait only for rank 0, so losing one of
 * them does not lose the result. @throws rank 0's fault, on all hosts
 */
export async function broadcast<T>(world: World, compute: () => Promise<T>): Promise<T> {
  if (world.size === 1) return compute();
  const name = `last word ${nextCallId(world)}`;
  const send = (bytes: Uint8Array) => world.allGather(name, bytes, { from: 0 });
  if (world.rank > 0) {
    const [message = new Uint8Array(0)] = await send(new Uint8Array(0));
    return decode(unwrapMessage(message)) as T;
  }
  const value = await compute().catch(async (error: unknown) => {
    await send(appendTag(tags.fault, encodeFault(error)));
    throw error;
  });
  // Return the result even if the broadcast fails, for example because a lost host has stopped the run.
  const sent = send(appendTag(tags.value, encode(value)));
  await sent.catch(() => undefined);
  return value;
}

/** Rank 0's bytes. It scatters a long message, whose shards the hosts then all-gather, so its traffic does not grow with the hosts. */
async function broadcastBytes(rounds: Rounds, bytes: Uint8Array): Promise<Uint8Array> {
  const hosts = await rounds.gather(
    bytes.length <= limits.relayedBytesMax ? bytes : new Uint8Array(0),
  );
  if (hosts[0]!.length > 0) return hosts[0]!;
  const shards = hosts.map((_, host) => {
    const { first, last } = splitRange(bytes.length, hosts.length, host);
    return bytes.subarray(first, last);
  });
  const [own] = await rounds.allToAll(shards);
  return concatArrays(await rounds.gather(own!), Uint8Array);
}

/** Adds broadcasts to the rounds of a collective. `flush` sends the deferred ones, as every round does first. */
function createCommunicator(rounds: Rounds) {
  /** Encoded values that rank 0 has not sent yet, and that another host has not asked for yet. */
  const [unsent, unread]: [Uint8Array[], Uint8Array[]] = [[], []];
  const flush = async () => unsent.length > 0 && broadcastBytes(rounds, encode(unsent.splice(0)));
  const afterFlush = <T>(round: () => Promise<T>) =>
    unsent.length > 0 ? flush().then(round) : round();
  const gather: Rounds['gather'] = (bytes, only) => afterFlush(() => rounds.gather(bytes, only));
  const comm: Communicator = {
    gather,
    allToAll: (messages) => afterFlush(() => rounds.allToAll(messages)),
    allGather: <T>(value: T) =>
      markClosed(gather(encode(value)).then((all) => all.map((bytes) => decode(bytes) as T))),
    async broadcast<T>(root: { readonly value: T } | undefined, { isDeferred = false } = {}) {
      if (root === undefined) {
        if (unread.length === 0)
          pushAll(unread, decode(await broadcastBytes(rounds, new Uint8Array(0))) as Uint8Array[]);
        return decode(unread.shift()!) as T;
      }
      const bytes = encode(root.value);
      unsent.push(bytes);
      if (!isDeferred) await flush();
      return decode(bytes) as T;
    },
  };
  return { comm, flush };
}

/**
 * Passes a message from rank to rank, and returns the one that this host made. `step` gets that of the rank before, or
 * undefined on rank 0. Call it in a collective. @throws the fault of this host or of a lower rank
 */
export async function passAlong(
  world: World,
  step: (received: Uint8Array | undefined) => Uint8Array | Promise<Uint8Array>,
): Promise<Uint8Array> {
  const { rank, size } = world;
  if (size === 1) return step(undefined);
  const name = `chain ${nextCallId(world)}`;
  // Simulated hosts advance in lockstep, so every host joins every hop. Real ones wait only for their own.
  const hop = (from: number, bytes: Uint8Array = new Uint8Array(0)) =>
    world.allGather(`${name}.${from}`, bytes, { from, to: from + 1 });
  let message: Uint8Array | undefined;
  try {
    for (let from = 0; from < rank; from++) message = (await hop(from))[from];
    message = appendTag(tags.value, await step(message && unwrapMessage(message)));
  } catch (error) {
    message = appendTag(tags.fault, encodeFault(error));
  }
  for (let from = rank; from + 1 < size; from++)
    await hop(from, from === rank ? message.slice() : undefined);
  return unwrapMessage(message);
}

type Cells = Uint8Array | Int32Array | Float64Array;
type CellReduction<C> = { cells: C; merge(totals: C, terms: C, first: number): void };

async function reduceCells<C extends Cells>(
  { rank, size, threads }: World,
  comm: Communicator,
  { cells, merge }: CellReduction<C>,
): Promise<void> {
  if (size === 1) return;
  const { buffer, byteOffset, byteLength, BYTES_PER_ELEMENT: width } = cells;
  const view = ({ first, last }: Range) =>
    new Uint8Array(buffer, byteOffset + first * width, (last - first) * width);
  const Kind = cells.constructor as new (buffer: ArrayBufferLike) => C;
  const reduce = (parts: readonly Uint8Array[], first: number) => {
    // A copy is aligned.
    const toCells = (bytes: Uint8Array) => new Kind(new Uint8Array(bytes).buffer);
    const totals = toCells(parts[0]!);
    for (const terms of parts.slice(1)) merge(totals, toCells(terms), first);
    return new Uint8Array(totals.buffer);
  };
  // Two hosts send the same bytes either way.
  if (byteLength <= limits.wireBytes && byteLength * (size - 2) <= limits.relayedBytesMax) {
    const whole = view({ first: 0, last: cells.length });
    return whole.set(reduce(await comm.gather(whole), 0));
  }
  const ranges = threads.map((_, host) => splitRange(cells.length, size, host));
  const shards = ranges.map(view);
  const reduced = await comm.gather(reduce(await comm.allToAll(shards), ranges[rank]!.first));
  reduced.forEach((shard, host) => shards[host]!.set(shard));
}

/**
 * Reduces `cells` over all hosts, in place and in rank order. Each host reduces one shard of a long vector, so its traffic does not
 * grow with the hosts. A short one takes a single round. `merge` adds a host's `terms` to `totals`; both begin at the cell `first`.
 */
export const allReduce = <C extends Cells>(
  world: World,
  comm: Communicator,
  reduction: CellReduction<C>,
): Promise<void> => markClosed(reduceCells(world, comm, reduction));

/** Replaces `bits` by their OR over all hosts. */
export const allReduceBits = (world: World, comm: Communicator, bits: Uint8Array): Promise<void> =>
  allReduce(world, comm, {
    cells: bits,
    merge(totals, terms) {
      for (let i = 0; i < totals.length; i++) totals[i]! |= terms[i]!;
    },
  });

/** Replaces `cells` by their sums over all hosts. */
export const allReduceSums = (
  world: World,
  comm: Communicator,
  cells: Int32Array | Float64Array,
): Promise<void> =>
  allReduce(world, comm, {
    cells,
    merge(totals, terms) {
      for (let i = 0; i < totals.length; i++) totals[i]! += terms[i]!;
    },
  });

/** `allReduce` for a list of plain data. `merge` gets one item of every host, by rank. */
export async function allReduceList<Item>(
  { size, threads }: World,
  comm: Communicator,
  { items, merge }: { items: readonly Item[]; merge(byHost: readonly Item[]): Item },
): Promise<readonly Item[]> {
  const mergeAll = (hosts: readonly (readonly Item[])[]) =>
    hosts[0]!.map((_, i) => merge(hosts.map((host) => host[i]!)));
  // Two hosts send the same bytes either way.
  if (size === 2) return comm.allGather(items).then(mergeAll);
  const encodeShard = (_: number, host: number) => {
    const { first, last } = splitRange(items.length, size, host);
    return encode(items.slice(first, last));
  };
  // Locals of this function would keep every host's message until the end.
  const merged = await comm
    .allToAll(threads.map(encodeShard))
    .then((received) => mergeAll(received.map((bytes) => decode(bytes) as readonly Item[])));
  return (await comm.allGather(merged)).flat(1);
}

/** Tags and concatenates the messages that host `rank` has for the others. */
function packMessages(messages: readonly Uint8Array[], rank: number) {
  let end = 0;
  const ends = messages.map(({ length }, to) => (end += to === rank ? 0 : length + 1));
  const bytes = new Uint8Array(end);
  messages.forEach((message, to) => {
    if (to === rank) return;
    bytes.set(message, ends[to - 1]);
    bytes[ends[to]! - 1] = tags.value;
  });
  return { bytes, ends };
}

function appendTag(tag: number, bytes: Uint8Array): Uint8Array {
  const message = new Uint8Array(bytes.length + 1);
  message.set(bytes);
  message[bytes.length] = tag;
  return message;
}

const encodeFault = (error: unknown) => encode(toFault(error));
const decodeFault = (bytes: Uint8Array) => fromFault(decode(bytes) as Fault);

/** The bytes of a message. @throws the fault that it holds */
function unwrapMessage(message: Uint8Array): Uint8Array {
  const bytes = message.subarray(0, -1);
  if (message.at(-1) === tags.fault) throw decodeFault(bytes);
  return bytes;
}

/**
 * Runs `body` on all hosts, and returns when all have finished it.
 *
 *     const sums = await collective(world, 'sums', (comm) => comm.allGather(mySum));
 *
 * All bodies must gather equally often. @throws the same fault on every host, from the lowest rank that failed
 * in the round; ERR_PEER_LOST when a host is gone.
 * `endsWithRound`: after its last round, the body can fail only on all hosts alike.
 */
export async function collective<T>(
  world: World,
  name: string,
  body: (comm: Communicator) => Promise<T>,
  { endsWithRound = false } = {},
): Promise<T> {
  if (world.size === 1) {
    // Where several hosts would wait for each other, a single one lets its event loop turn.
    const pause = yieldIfDue();
    if (pause !== undefined) await pause;
    return body(singleHostComm);
  }
  const callId = nextCallId(world);
  let round = 0;
  let hasFailed = false;
  const runRound = async (
    bytes: Uint8Array,
    readOwn: () => Uint8Array,
    options?: GatherOptions,
  ) => {
    try {
      const id = nameRound(world, `${name} ${callId}.${round++}`);
      const all = await world.allGather(id, bytes, { ...options, roundTripMs: world.roundTripMs });
      return all.map((message, rank) => (rank === world.rank ? readOwn() : unwrapMessage(message)));
    } catch (error) {
      hasFailed = true;
      throw error;
    }
  };
  const allToAll = (messages: readonly Uint8Array[]) => {
    const { bytes, ends } = packMessages(messages, world.rank);
    const own = messages[world.rank]!;
    return runRound(bytes, () => own, { ends });
  };
  const gather = (bytes: Uint8Array, only?: number) =>
    only === undefined
      ? runRound(appendTag(tags.value, bytes), () => bytes)
      : allToAll(
          world.threads.map((_, to) =>
            to === only || to === world.rank ? bytes : new Uint8Array(0),
          ),
        );
  const { comm, flush } = createCommunicator({ gather, allToAll });
  try {
    const pending = body(comm);
    const result = await pending;
    await flush();
    const isClosed = round > 0 && (endsWithRound || closedResults.has(pending));
    if (!isClosed) await gather(new Uint8Array(0));
    return result;
  } catch (error) {
    const fault = appendTag(tags.fault, encodeFault(error));
    if (!hasFailed) await runRound(fault.slice(), () => unwrapMessage(fault));
    throw error;
  }
}
