// Work that all hosts do together, in rounds: in each round every host sends the others a value, or its failure. So
// a failure on one host is the same failure on all, and no host waits for one that has given up.
//
//   host 0    work ── value ──▶ │ work ── value ──▶ │ … done ──▶ │
//   host 1    work ── value ──▶ │ work ── fault ──▶ │            both throw host 1's fault
import { fromFault, toFault, type Fault } from './errors.ts';
import type { World } from './world.ts';

export type Talk = {
  /**
   * Gathers the bytes of all hosts, by rank. If `only` is set, only the host of that rank receives them.
   * @throws the fault of the lowest rank that failed before this round.
   */
  gather(bytes: Uint8Array, only?: number): Promise<readonly Uint8Array[]>;
  /** Plain data of all hosts, by rank; it is sent as JSON. */
  exchange<T>(value: T): Promise<readonly T[]>;
};

const only = <T>(value: T): Promise<readonly T[]> => Promise.resolve([value]);

/** The `Talk` of a single-host run. */
export const alone: Talk = { gather: only, exchange: only };

/** Tags a message as a value or a fault. The tag is the last byte, so that the payload stays aligned. */
const marks = { value: 0, fault: 1 } as const;

const encoder = new TextEncoder();
const decoder = new TextDecoder();

/** Number of calls so far. It is the same on all hosts, since all run the same job. */
const begun = new WeakMap<World, number>();

function countStretch(world: World): number {
  const stretch = begun.get(world) ?? 0;
  begun.set(world, stretch + 1);
  return stretch;
}

/**
 * Computes the result of a job on rank 0, and broadcasts it. The other hosts wait only for rank 0, so losing one of
 * them does not lose the result. @throws rank 0's fault, on all hosts
 */
export async function toldByFirst<T>(world: World, compute: () => Promise<T>): Promise<T> {
  if (world.size === 1) return compute();
  const name = `last word ${countStretch(world)}`;
  const tell = (bytes: Uint8Array) => world.allGather(name, bytes, { from: 0 });
  if (world.rank > 0) {
    const [message = new Uint8Array(0)] = await tell(new Uint8Array(0));
    return JSON.parse(decoder.decode(valueIn(message))) as T;
  }
  const value = await compute().catch(async (error: unknown) => {
    await tell(marked(marks.fault, encoder.encode(JSON.stringify(toFault(error)))));
    throw error;
  });
  // Return the result even if the broadcast fails, for example because a lost host has stopped the run.
  const told = tell(marked(marks.value, encoder.encode(JSON.stringify(value))));
  await told.catch(() => undefined);
  return value;
}

/** A copy of the bytes with the tag appended. */
function marked(mark: number, bytes: Uint8Array): Uint8Array {
  const message = new Uint8Array(bytes.length + 1);
  message.set(bytes);
  message[bytes.length] = mark;
  return message;
}

const faultOf = (bytes: Uint8Array) => fromFault(JSON.parse(decoder.decode(bytes)) as Fault);

/** The bytes of a message. @throws the fault that it holds */
function valueIn(message: Uint8Array): Uint8Array {
  const bytes = message.subarray(0, -1);
  if (message.at(-1) === marks.fault) throw faultOf(bytes);
  return bytes;
}

/**
 * Runs `body` on all hosts, and returns when all have finished it.
 *
 *     const sums = await together(world, 'sums', (talk) => talk.exchange(mySum));
 *
 * All bodies must exchange equally often. @throws the same fault on every host, from the lowest rank that failed
 * in the round; ERR_PEER_LOST when a host is gone.
 */
export async function together<T>(
  world: World,
  name: string,
  body: (talk: Talk) => Promise<T>,
): Promise<T> {
  if (world.size === 1) return body(alone);
  const stretch = countStretch(world);
  let round = 0;
  let over = false;
  const say = async (mark: number, bytes: Uint8Array, only?: number) => {
    try {
      const others = marked(mark, new Uint8Array(0));
      const all = await world.allGather(`${name} ${stretch}.${round++}`, marked(mark, bytes), {
        ...(only !== undefined && { only, others }),
      });
      return all.map((message, rank) => {
        if (rank !== world.rank) return valueIn(message);
        if (mark === marks.fault) throw faultOf(bytes);
        return bytes;
      });
    } catch (error) {
      over = true;
      throw error;
    }
  };
  const gather = (bytes: Uint8Array, only?: number) => say(marks.value, bytes, only);
  const exchange = async <V>(value: V) => {
    const all = await gather(encoder.encode(JSON.stringify(value)));
    return all.map((bytes) => JSON.parse(decoder.decode(bytes)) as V);
  };
  try {
    const result = await body({ gather, exchange });
    await gather(new Uint8Array(0));
    return result;
  } catch (error) {
    if (!over) await say(marks.fault, encoder.encode(JSON.stringify(toFault(error))));
    throw error;
  }
}
