// Puts a round node (round-node.ts) in front of a host's server node. A table that is created during the run may be of any kind,
// so the rounds end before the clock that creates the first one, and the server node takes over.
import type { Steps } from '../../base/steps.ts';
import type { ActorContext } from '../runtime/context.ts';
import { findFirstCreatedClock } from '../runtime/created-tables.ts';
import type { Packet } from '../transport/network.ts';
import type { PeerMessage, RoundMessage } from './messages.ts';
import type { RoundNode } from './round-node.ts';
import type { RowRequest, ServerNode } from './server-node.ts';

type NodeStatus = Pick<
  ServerNode,
  'finished' | 'waitingFor' | 'clockStatus' | 'buffered' | 'toString'
>;
type NodeInputs = Pick<ServerNode, 'packet' | 'onWorkerProgress'> & {
  request(request: RowRequest, worker: number): Steps;
};

const haveRoundsEnded = (actor: ActorContext): boolean =>
  actor.control.shardClock() >= findFirstCreatedClock(actor);

/** True if the server node may flush `finished` clocks. */
export const isHandedOver = (actor: ActorContext, finished: number): boolean =>
  haveRoundsEnded(actor) && finished > findFirstCreatedClock(actor);

export function addRounds<Inputs extends NodeInputs>(
  actor: ActorContext,
  rounds: RoundNode,
  { node, inputs }: { readonly node: NodeStatus; readonly inputs: Inputs },
): { readonly node: NodeStatus; readonly inputs: Inputs } {
  /** From hosts that have handed over already: their values must not be overwritten by those of the last round. */
  const held: { readonly from: number; readonly packet: Packet }[] = [];
  const getActive = () => (haveRoundsEnded(actor) ? node : rounds);
  function* resumeServer(): Steps {
    if (haveRoundsEnded(actor))
      for (const { from, packet } of held.splice(0)) yield* inputs.packet(from, packet);
    yield* inputs.onWorkerProgress();
  }
  return {
    node: {
      get finished() {
        return getActive().finished;
      },
      get waitingFor() {
        return getActive().waitingFor;
      },
      get clockStatus() {
        return getActive().clockStatus;
      },
      get buffered() {
        return node.buffered;
      },
      toString: () => getActive().toString(),
    },
    inputs: {
      ...inputs,
      *packet(from: number, packet: Packet): Steps {
        const header = packet.header as PeerMessage | RoundMessage;
        if (header.kind === 'round') {
          yield* rounds.packet(from, header, packet.payload);
          if (haveRoundsEnded(actor)) yield* resumeServer();
        } else if (header.kind === 'table' || header.kind === 'last' || haveRoundsEnded(actor))
          yield* inputs.packet(from, packet);
        else held.push({ from, packet: { header, payload: packet.payload.slice() } });
      },
      request(request: RowRequest, worker: number): Steps {
        // A worker may ask before the round node has marked all rows as fresh.
        const isCopied = request.table < actor.plan.planned && request.rows !== undefined;
        return inputs.request(isCopied ? { ...request, rows: new Int32Array() } : request, worker);
      },
      *onWorkerProgress(): Steps {
        yield* rounds.advance();
        yield* resumeServer();
      },
    },
  };
}
