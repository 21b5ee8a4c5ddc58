// Carries the short packets of a server node through the levels of ../collectives/levels.ts, for embedding tables on many hosts.
// Such a host gets only the rows that it asks for, so it cannot use round-node.ts. The server node's protocol stays as it is.
//
//   batches, prefetches ─▶ level 1 ─▶ level 0 ─▶ the owners handle them ─▶ level 1 ─▶ level 0 ─▶ values
//
// A host joins this round once it has flushed a further clock, and its workers have asked for the rows of the next one. No owner
// could answer them before all hosts have got that far, so waiting for partners costs nothing. Long packets, requests that a worker
// waits for, and their answers go directly (relay-links.ts).
import { upTo } from '../../base/lists.ts';
import type { Steps } from '../../base/steps.ts';
import type { ActorContext } from '../runtime/context.ts';
import { hasPartitions, type ClusterPlan } from '../runtime/plan.ts';
import type { Packet } from '../transport/network.ts';
import type { ClockStatus } from './clock-status.ts';
import type { PeerMessage, RelayMessage } from './messages.ts';
import type { Outbox } from './outbox.ts';
import { decodePart, RelayReceiver, RelaySender, type LanePacket } from './relay-links.ts';
import { joinParts, releaseParts, RoundInbox, selectParts, type Part } from './round-packets.ts';
import { isRoundAwaited, planRoundSteps, type RoundStep } from './round-plan.ts';
import type { NodeInputs, NodeOutbox, RowRequest } from './server-node.ts';

type Round = { step: number; clock: number; parts: readonly Part[] };
type Deliver = (from: number, packet: Packet) => Steps;

export class RelayNode implements NodeOutbox {
  readonly #actor: ActorContext;
  readonly #run: number;
  readonly #outbox: Outbox;
  /** Both halves of a round take the routes that lead to the owners. */
  readonly #steps: readonly RoundStep[];
  readonly #busyWorkers: readonly number[];
  readonly #sender: RelaySender;
  readonly #receiver: RelayReceiver;
  readonly #inbox = new RoundInbox<RelayMessage>();
  #round: Round | undefined;
  /** The clocks of this host's latest batch, of the one with which it last joined, and of the last round that has ended. */
  readonly #clocks = { flushed: 0, joined: 0, ended: 0 };
  /** The kind of packet that the server node's present input may leave to the round, besides batches and drops. */
  #relayedKind: 'ask' | 'values' | undefined;

  constructor(actor: ActorContext, cluster: ClusterPlan, outbox: Outbox) {
    const steps = planRoundSteps(cluster.rank, cluster.size);
    const half = steps.slice(0, steps.length / 2);
    this.#actor = actor;
    this.#run = cluster.run;
    this.#outbox = outbox;
    this.#steps = [...half, ...half];
    this.#busyWorkers = upTo(actor.plan.workers).filter((one) => hasPartitions(actor.plan, one));
    this.#sender = new RelaySender(cluster, (to, packet) => outbox.send(to, packet));
    this.#receiver = new RelayReceiver(cluster.size);
  }

  send(to: number, packet: Packet): void {
    const header = packet.header as PeerMessage;
    const { kind } = header;
    if (kind === 'batch') this.#clocks.flushed = header.clock;
    // A table must be known before its rows arrive, in either lane.
    if (kind === 'table') this.#sender.send(to, packet, 'down', false);
    const canWait = kind === 'batch' || kind === 'drop' || kind === this.#relayedKind;
    this.#sender.send(to, packet, kind === 'values' ? 'down' : 'up', canWait);
  }

  canSend(to: number): boolean {
    return this.#outbox.canSend(to);
  }

  /** False while other hosts need this one for a round. */
  get isEmpty(): boolean {
    return this.#clocks.ended === this.#clocks.flushed && this.#outbox.isEmpty;
  }

  /** All batches of a round arrive together, so the server node cannot tell which host is late. */
  completeStatus(status: ClockStatus): ClockStatus {
    return { ...status, waitsFor: this.#awaited ?? status.waitsFor };
  }

  /** The inputs of the server node that sends through this one. Each may make the next step of a round due. */
  wrapInputs<Inputs extends NodeInputs>(inputs: Inputs): Inputs {
    const deliver: Deliver = (from, packet) => inputs.packet(from, packet);
    return {
      ...inputs,
      packet: (from: number, packet: Packet) => this.#onPacket(from, packet, deliver),
      request: (request: RowRequest, worker: number) =>
        this.#onRequest(request, inputs.request(request, worker)),
      room: (to: number) => this.#advanceAfter(inputs.room(to), deliver),
      onWorkerProgress: () => this.#advanceAfter(inputs.onWorkerProgress(), deliver),
    };
  }

  *#onPacket(from: number, packet: Packet, deliver: Deliver): Steps {
    const header = packet.header as PeerMessage | RelayMessage;
    if (header.kind === 'relay') this.#inbox.add(from, header, packet.payload);
    else yield* this.#receive(from, packet as LanePacket, deliver);
    yield* this.#advance(deliver);
  }

  *#onRequest({ prefetchClock = 0 }: RowRequest, steps: Steps): Steps {
    // A prefetch that has missed the round of its clock is needed before the next one.
    if (prefetchClock > this.#clocks.joined) this.#relayedKind = 'ask';
    yield* steps;
    this.#relayedKind = undefined;
  }

  *#advanceAfter(steps: Steps, deliver: Deliver): Steps {
    yield* steps;
    yield* this.#advance(deliver);
  }

  *#receive(from: number, packet: LanePacket, deliver: Deliver): Steps {
    for (const due of this.#receiver.receive(from, packet)) yield* deliver(from, due);
  }

  *#advance(deliver: Deliver): Steps {
    for (;;) {
      if (this.#round === undefined) {
        if (!this.#isDue()) return;
        const clock = (this.#clocks.joined = this.#clocks.flushed);
        this.#round = { step: 0, clock, parts: this.#sender.takeParts('up') };
        this.#sendStep(this.#round);
      } else if (this.#awaited === undefined) yield* this.#finishStep(this.#round, deliver);
      else return;
    }
  }

  get #awaited(): number | undefined {
    return this.#round && this.#inbox.findMissing(this.#steps[this.#round.step]!.sources);
  }

  #isDue(): boolean {
    const { flushed, ended } = this.#clocks;
    if (flushed === ended) return false;
    if (isRoundAwaited(this.#actor, flushed, ended)) return true;
    return this.#busyWorkers.every((worker) => this.#actor.control.prefetched(worker) >= flushed);
  }

  #sendStep(round: Round): void {
    const { sends, kept } = this.#steps[round.step]!;
    for (const { host, shards } of sends) {
      const parts = selectParts(round.parts, shards);
      for (const { payload, ...listed } of joinParts(parts)) {
        const header: RelayMessage = {
          kind: 'relay',
          clock: round.clock,
          run: this.#run,
          ...listed,
        };
        this.#outbox.send(host, { header, payload });
      }
      releaseParts(parts);
    }
    round.parts = selectParts(round.parts, kept);
  }

  *#finishStep(round: Round, deliver: Deliver): Steps {
    for (const source of this.#steps[round.step]!.sources) {
      const { message, parts } = this.#inbox.take(source);
      round.clock = Math.min(round.clock, message.clock);
      round.parts = [...round.parts, ...parts];
    }
    round.step += 1;
    if (round.step === this.#steps.length) {
      yield* this.#deliverParts(round.parts, deliver);
      this.#clocks.ended = round.clock;
      this.#round = undefined;
      return;
    }
    if (round.step === this.#steps.length / 2) {
      this.#relayedKind = 'values';
      yield* this.#deliverParts(round.parts, deliver);
      this.#relayedKind = undefined;
      round.parts = this.#sender.takeParts('down');
    }
    this.#sendStep(round);
  }

  *#deliverParts(parts: readonly Part[], deliver: Deliver): Steps {
    for (const part of parts) {
      yield* this.#receive(part.from, decodePart(part), deliver);
      yield;
    }
    releaseParts(parts);
  }
}
