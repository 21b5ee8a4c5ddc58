// Collective operations, in rounds: in each round every host sends the others a value, or its failure. So
// a failure on one host is the same failure on all, and no host waits for one that has given up.
//
//   host 0    work ── value ──▶ │ work ── value ──▶ │ … done ──▶ │
//   host 1    work ── value ──▶ │ work ── fault ──▶ │            both throw host 1's fault
import { fromFault, toFault, type Fault } from './errors.ts';
import { createValueDecoder, createValueEncoder } from './message-pack.ts';
import { splitRange } from './ranges.ts';
import type { GatherOptions, World } from './world.ts';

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
};

const gatherSingle = <T>(value: T): Promise<readonly T[]> => Promise.resolve([value]);

export const singleHostComm: Communicator = {
  gather: gatherSingle,
  allGather: gatherSingle,
  allToAll: (messages) => Promise.resolve(messages),
};

/** Tags a message as a value or a fault. The tag is the last byte, so that the payload stays aligned. */
const tags = { value: 0, fault: 1 } as const;

const encode = (value: unknown): Uint8Array => createValueEncoder().encode(value);
/** Copies first: decoded bytes would otherwise be views into a buffer that the hosts share. */
const decode = (bytes: Uint8Array): unknown => createValueDecoder().decode(new Uint8Array(bytes));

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

/**
 * Host `from` computes a message for each host, by rank. No other host sends. Returns the message for this host.
 * @throws the fault of host `from`, on all hosts
 */
export async function scatter(
  world: World,
  from: number,
  compute: () => readonly Uint8Array[],
): Promise<Uint8Array> {
  const name = `scatter ${nextCallId(world)}`;
  if (world.rank !== from) {
    return unwrapMessage((await world.allGather(name, new Uint8Array(0), { from }))[from]!);
  }
  const messages = await Promise.resolve()
    .then(compute)
    .catch(async (error: unknown) => {
      await world.allGather(name, appendTag(tags.fault, encodeFault(error)), { from });
      throw error;
    });
  const { bytes, ends } = packMessages(messages, from);
  await world.allGather(name, bytes, { from, ends });
  return messages[from]!;
}

/** Replaces `bits` by their OR over all hosts. Each host merges one shard, so its traffic does not grow with the hosts. */
export async function allReduceBits(
  { rank, size, threads }: World,
  comm: Communicator,
  bits: Uint8Array,
): Promise<void> {
  const shards = threads.map((_, host) => {
    const { first, last } = splitRange(bits.length, size, host);
    return bits.subarray(first, last);
  });
  const own = shards[rank]!;
  for (const other of await comm.allToAll(shards)) {
    if (other !== own) for (let i = 0; i < own.length; i++) own[i]! |= other[i]!;
  }
  (await comm.gather(own)).forEach((shard, host) => shards[host]!.set(shard));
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
 */
export async function collective<T>(
  world: World,
  name: string,
  body: (comm: Communicator) => Promise<T>,
): Promise<T> {
  if (world.size === 1) return body(singleHostComm);
  const callId = nextCallId(world);
  let round = 0;
  let hasFailed = false;
  const runRound = async (
    bytes: Uint8Array,
    readOwn: () => Uint8Array,
    options?: GatherOptions,
  ) => {
    try {
      const all = await world.allGather(`${name} ${callId}.${round++}`, bytes, options);
      return all.map((message, rank) => (rank === world.rank ? readOwn() : unwrapMessage(message)));
    } catch (error) {
      hasFailed = true;
      throw error;
    }
  };
  const allToAll = (messages: readonly Uint8Array[]) => {
    const { bytes, ends } = packMessages(messages, world.rank);
    return runRound(bytes, () => messages[world.rank]!, { ends });
  };
  const gather = (bytes: Uint8Array, only?: number) =>
    only === undefined
      ? runRound(appendTag(tags.value, bytes), () => bytes)
      : allToAll(
          world.threads.map((_, to) =>
            to === only || to === world.rank ? bytes : new Uint8Array(0),
          ),
        );
  const allGather = async <V>(value: V) => {
    const all = await gather(encode(value));
    return all.map((bytes) => decode(bytes) as V);
  };
  try {
    const result = await body({ gather, allGather, allToAll });
    await gather(new Uint8Array(0));
    return result;
  } catch (error) {
    const fault = appendTag(tags.fault, encodeFault(error));
    if (!hasFailed) await runRound(fault.slice(), () => unwrapMessage(fault));
    throw error;
  }
}
