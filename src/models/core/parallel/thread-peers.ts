// Runs pure steps (../../splits/peers.ts) on the workers of one host, as if each were a host with a share of the rows.
//
//   clock t       a worker runs up to its next exchange, and writes its messages into the shared memory
//   clock t + 1   the scheduler tells each worker where the messages for it are
import { deserialize, serialize } from 'node:v8';
import { sumBy, upTo } from '../../../base/lists.ts';
import type { Steps } from '../../../base/steps.ts';
import type { Dataset } from '../../../engine/dataset/dataset.ts';
import { align } from '../../../engine/memory/address.ts';
import { createReusableBuffer, type Arena } from '../../../engine/memory/arena.ts';
import type { Setup } from '../../../engine/program/program.ts';
import type { Peers } from '../../splits/peers.ts';
import type { Session } from '../model.ts';
import { f64 } from '../solver/buffers.ts';
import { defineTypedProgram } from '../solver/typed-program.ts';
import { runLocal, type RunOptions } from '../train/run.ts';

/** The address and the bytes of a message. */
type Place = readonly [at: number, bytes: number];

/** The message is copied, since its sender will overwrite it. */
const readMessage = ({ u8 }: Arena, [at, bytes]: Place): unknown =>
  deserialize(u8.slice(at, at + bytes));

/** Messages stay valid for two clocks: others read them while the next ones are written. */
function createOutbox(arena: Arena): (values: readonly unknown[]) => Place[] {
  const buffers = [createReusableBuffer(arena), createReusableBuffer(arena)];
  return (values) => {
    const messages = values.map((value) => serialize(value));
    // V8 writes shared memory byte by byte unless both sides are aligned alike.
    let end = buffers.reverse()[0]!(sumBy(messages, ({ length }) => align(length, 8)));
    return messages.map((message) => {
      const at = end;
      arena.u8.set(message, at);
      end += align(message.length, 8);
      return [at, message.length];
    });
  };
}

/** What a worker's turn ends with: the message for each worker, or else the result. */
type Turn = { readonly sent: readonly Place[] } | { readonly result: Place };

/** Returns a function that takes a worker's incoming messages, and runs its steps up to the next exchange. */
function openTurns(
  { arena, worker: rank, workers: hosts }: { arena: Arena; worker: number; workers: number },
  createSteps: (peers: Peers) => Steps<unknown>,
) {
  const write = createOutbox(arena);
  let [sent, received]: [readonly Place[] | undefined, readonly Place[]] = [undefined, []];
  function* exchange<T>(places: readonly Place[]): Steps<readonly T[]> {
    sent = places;
    yield;
    return received.map((place) => readMessage(arena, place) as T);
  }
  const steps = createSteps({
    hosts,
    rank,
    sharesMemory: true,
    gather: (value) => exchange(new Array<Place>(hosts).fill(write([value])[0]!)),
    allToAll: (values) => exchange(write(values)),
  });
  return (inbox: readonly Place[], poll: () => void): Turn => {
    for ([sent, received] = [undefined, inbox]; sent === undefined; poll()) {
      const step = steps.next();
      if (step.done === true) return { result: write([step.value])[0]! };
    }
    return { sent };
  };
}

/** A program whose workers all run `createSteps`, and make the same exchanges. */
export const definePeerProgram = <Options, Result>(
  name: string,
  createSteps: (peers: Peers, ctx: { arena: Arena; options: Options }) => Steps<Result>,
) => {
  const program = defineTypedProgram({
    name,
    tables: () => [],
    deltaBytes: () => 0,
    buffers: (_: Setup<Options>) => ({ result: f64(2) }),
    start: (ctx) => openTurns(ctx, (peers) => createSteps(peers, ctx)),
    push: (ctx, inbox: readonly Place[]) => ctx.state(inbox, ctx.poll),
    *steps({ workers, buffers }): Generator<Place[][], void, readonly Turn[]> {
      for (let inboxes = upTo(workers).map((): Place[] => []); ;) {
        const turns = yield inboxes;
        if ('result' in turns[0]!) return buffers.result.set(turns[0].result);
        inboxes = inboxes.map((_, to) =>
          turns.flatMap((turn) => ('sent' in turn ? [turn.sent[to]!] : [])),
        );
      }
    },
  });
  /** Returns the result of worker 0. The caller releases the memory. */
  async function runSteps(
    session: Session,
    request: Pick<RunOptions, 'stepNs' | 'steps'> & { data: Dataset; options: Options },
  ): Promise<Result> {
    const { arena, threads } = session.host;
    const work = { partitions: threads, tasks: threads };
    const [at, bytes] = (await runLocal(session, program, { ...request, ...work })).buffers.result;
    return readMessage(arena, [at!, bytes!]) as Result;
  }
  return { ...program, needsThreads: true, runSteps };
};
