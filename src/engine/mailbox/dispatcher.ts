// Routes the packets that a host receives: a run's packets go to its participant, and a gather's to the caller of
// `gather`. Another host may be a run or a gather ahead. Its packets are buffered until they are needed here.
import { assert } from '../../base/assert.ts';
import { fromFault, SystemError, toFault, type Fault } from '../../base/errors.ts';
import { msg } from '../../base/message.ts';
import { limits } from '../../base/limits.ts';
import { upTo } from '../../base/lists.ts';
import { hasMessage, type HostFile, selectMessage, type GatherOptions } from '../../base/world.ts';
import type { LinkStatistics, Network, NetworkListener, Packet } from '../transport/network.ts';
import { acquirePayloadCopy } from '../transport/payloads.ts';
import {
  chooseGatherRoutes,
  GatherRelay,
  type BundleMessage,
  type RelayOutput,
} from './gather-relay.ts';
import type { PeerMessage, RouterMessage } from './messages.ts';

/** A chunk of one host's part of a gather. */
type GatherMessage = {
  readonly kind: 'gather';
  readonly name: string;
  readonly offset: number;
  readonly totalBytes: number;
};

/** A request for a chunk of a file that another host has, and the answer. */
type ReadMessage = {
  readonly kind: 'read';
  readonly id: number;
  readonly path: string;
  readonly offset: number;
  readonly bytes: number;
};
type BytesMessage = { readonly kind: 'bytes'; readonly id: number; readonly fault?: Fault };
type LinkMessage =
  | GatherMessage
  | BundleMessage
  | ReadMessage
  | BytesMessage
  | { readonly kind: 'ping'; readonly id: number }
  | PeerMessage
  | RouterMessage;

/** Reads a chunk of a file of this host, for another host. */
type ServeFile = (path: string, from: number, bytes: number) => Promise<Uint8Array>;
type Deferred<T> = { resolve(value: T): void; reject(error: Error): void };

/** The parts of all hosts by rank, each with the number of bytes that are still missing. */
type PendingGather = {
  readonly parts: { readonly bytes: Uint8Array; missingBytes: number }[];
  completeParts: number;
  /** The only host whose part is needed; undefined: all are. */
  from?: number | undefined;
  among?: GatherOptions['among'] | undefined;
  settle?: Deferred<void>;
};

type RunListener = {
  packet(from: number, packet: Packet): void;
  onDrain(to: number): void;
  lost(rank: number, fault: Fault): void;
};

/** Maximum number of packets to buffer for a run that has not begun here: enough for a few clocks. */
const earlyPacketsMax = 4096;

export class PacketDispatcher implements NetworkListener {
  readonly #network: Network;
  readonly #gathers = new Map<string, PendingGather>();
  readonly #relay: GatherRelay;
  readonly #earlyPackets: { from: number; packet: Packet }[] = [];
  readonly #lost = new Map<number, Fault>();
  readonly #serveFile: ServeFile;
  readonly #reads = new Map<number, Deferred<Uint8Array> & { readonly rank: number }>();
  /** Senders of large parts that wait for send capacity, by the rank of the receiver. */
  readonly #waiting = new Map<number, (() => void)[]>();
  #readId = 0;
  #run = 0;
  #listener: RunListener | undefined;

  constructor(network: Network, serve: ServeFile) {
    this.#network = network;
    this.#relay = new GatherRelay(network);
    this.#serveFile = serve;
  }

  get statistics(): readonly LinkStatistics[] {
    return this.#network.statistics();
  }

  /** Joins run `run`: delivers its buffered packets now, and later ones as they arrive. */
  begin(run: number, listener: RunListener): void {
    this.#run = run;
    this.#listener = listener;
    for (const [rank, fault] of this.#lost) listener.lost(rank, fault);
    const early = this.#earlyPackets.splice(0);
    for (const { from, packet } of early) this.packet(from, packet);
  }

  end(): void {
    this.#listener = undefined;
  }

  /** Tells the other hosts why run `run` ends, after a thread of this host has failed. */
  fail(fault: Fault, run: number): void {
    const { rank, size } = this.#network;
    const header: PeerMessage = { kind: 'fault', fault, run };
    for (let to = 0; to < size; to++) {
      if (to !== rank) this.#network.send(to, { header, payload: new Uint8Array(0) });
    }
  }

  /** Asks rank 0 to end run `run` early. */
  requestEarlyEnd(reasonCode: number, run: number): void {
    const header: PeerMessage = { kind: 'ending', reasonCode, run };
    this.#network.send(0, { header, payload: new Uint8Array(0) });
  }

  /** See World.allGather. It resolves only when the network also has copies of all chunks of this host's part. */
  async gather(
    name: string,
    bytes: Uint8Array,
    options: GatherOptions = {},
  ): Promise<readonly Uint8Array[]> {
    const { from, to: addressee, among } = options;
    const { rank, size } = this.#network;
    if (addressee !== undefined && rank !== addressee && rank !== from) return [];
    const pending = this.#getOrCreateGather(name);
    assert(pending.settle === undefined, 'a gathering has a name of its own');
    if (pending.parts[from ?? rank]?.missingBytes !== 0)
      this.#checkLost(from === undefined ? among : [from]);
    [pending.from, pending.among] = [from, among];
    pending.parts[rank] = { bytes, missingBytes: 0 };
    pending.completeParts += 1;
    const arrived = new Promise<void>((resolve, reject) => {
      pending.settle = { resolve, reject };
      this.#resolveIfComplete(name, pending);
    });
    const parts = upTo(size).map((to) => selectMessage(bytes, to, options));
    // A broadcast must not depend on relays: it survives the loss of any host but its sender.
    const relays = from === undefined && !among && chooseGatherRoutes(size, options).hops > 1;
    if (relays) this.#applyRelayed(name, this.#relay.start(name, parts));
    const sent = parts.map(async (part, to) => {
      const isRelayed = relays && this.#relay.carries(part);
      if (hasMessage(rank, to, options) && !isRelayed && !this.#lost.has(to))
        await this.#sendPart(to, name, part);
    });
    // With `from` (a broadcast), a lost receiver is not an error for the sender.
    const allSent = from === undefined ? Promise.all(sent) : Promise.allSettled(sent);
    await Promise.all([arrived, allSent]);
    return pending.parts.map((part) => part.bytes);
  }

  /** See World.readRemote. */
  async read(file: HostFile, from: number, bytes: number): Promise<Uint8Array> {
    const chunks: Uint8Array[] = [];
    for (let done = 0; done < bytes;) {
      const chunkBytes = Math.min(limits.wireBytes, bytes - done);
      const chunk = await this.#readChunk(file, from + done, chunkBytes);
      chunks.push(chunk);
      done += chunk.length;
      if (chunk.length < chunkBytes) break;
    }
    return Buffer.concat(chunks);
  }

  /** Resolves when host `rank` has answered. It does so at any time. */
  ping(rank: number): Promise<unknown> {
    return this.#request(rank, (id) => ({ kind: 'ping', id }));
  }

  #readChunk({ rank, path }: HostFile, offset: number, bytes: number): Promise<Uint8Array> {
    return this.#request(rank, (id) => ({ kind: 'read', id, path, offset, bytes }));
  }

  #request(rank: number, createHeader: (id: number) => LinkMessage): Promise<Uint8Array> {
    const lost = this.#lost.get(rank);
    if (lost !== undefined) return Promise.reject(fromFault(lost));
    this.#readId += 1;
    const id = this.#readId;
    this.#send(rank, createHeader(id));
    return new Promise((resolve, reject) => this.#reads.set(id, { rank, resolve, reject }));
  }

  #send(to: number, header: LinkMessage, payload: Uint8Array = new Uint8Array(0)): void {
    this.#network.send(to, { header, payload });
  }

  async #serveRead(from: number, { id, path, ...chunk }: ReadMessage): Promise<void> {
    try {
      const bytes = await this.#serveFile(path, chunk.offset, chunk.bytes);
      if (!this.#lost.has(from)) this.#send(from, { kind: 'bytes', id }, bytes);
    } catch (thrown) {
      if (!this.#lost.has(from)) this.#send(from, { kind: 'bytes', id, fault: toFault(thrown) });
    }
  }

  #resolveRead({ id, fault }: BytesMessage, payload: Uint8Array): void {
    const settle = this.#reads.get(id);
    this.#reads.delete(id);
    if (fault !== undefined) settle?.reject(fromFault(fault));
    else settle?.resolve(payload.slice());
  }

  packet(from: number, packet: Packet): void {
    const header = packet.header as LinkMessage;
    if (header.kind === 'read') void this.#serveRead(from, header);
    else if (header.kind === 'ping') this.#send(from, { kind: 'bytes', id: header.id });
    else if (header.kind === 'bytes') this.#resolveRead(header, packet.payload);
    else if (header.kind === 'gather') {
      this.#receiveChunk(from, header, packet.payload);
    } else if (header.kind === 'bundle') {
      this.#applyRelayed(header.name, this.#relay.receive(from, { ...packet, header }));
    } else if (this.#listener !== undefined && header.run === this.#run) {
      this.#listener.packet(from, packet);
    } else if (header.run > this.#run) {
      this.#bufferEarly(from, packet);
    }
    // Other packets are dropped: their run has ended here, which the sender does not know yet.
  }

  onDrain(to: number): void {
    this.#wake(to);
    this.#listener?.onDrain(to);
  }

  lost(rank: number, fault: Fault): void {
    this.#lost.set(rank, fault);
    this.#listener?.lost(rank, fault);
    for (const [name, { settle, from = rank, among }] of this.#gathers) {
      if (settle === undefined || from !== rank || among?.includes(rank) === false) continue;
      settle.reject(
        fromFault({ ...fault, message: msg`${fault.message}, while gathering ${name}` }),
      );
      this.#gathers.delete(name);
    }
    for (const to of this.#waiting.keys()) this.#wake(to);
    for (const [id, read] of this.#reads) {
      if (read.rank !== rank) continue;
      read.reject(fromFault(fault));
      this.#reads.delete(id);
    }
  }

  #bufferEarly(from: number, packet: Packet): void {
    if (this.#earlyPackets.length >= earlyPacketsMax) {
      const rule = `at most ${earlyPacketsMax} packets wait for a run that has not begun here`;
      throw new SystemError('ERR_LIMIT', `${rule}: rank ${from} is too far ahead`);
    }
    this.#earlyPackets.push({
      from,
      packet: { header: packet.header, payload: packet.payload.slice() },
    });
  }

  #getOrCreateGather(name: string): PendingGather {
    const existing = this.#gathers.get(name);
    if (existing !== undefined) return existing;
    const created: PendingGather = { parts: [], completeParts: 0 };
    this.#gathers.set(name, created);
    return created;
  }

  /** Copies one chunk into its part, so that no turn of the event loop copies more than a chunk. */
  #receiveChunk(
    rank: number,
    { name, offset, totalBytes }: GatherMessage,
    payload: Uint8Array,
  ): void {
    const pending = this.#getOrCreateGather(name);
    const part = (pending.parts[rank] ??= {
      bytes: new Uint8Array(totalBytes),
      missingBytes: totalBytes,
    });
    part.bytes.set(payload, offset);
    part.missingBytes -= payload.length;
    if (part.missingBytes === 0) pending.completeParts += 1;
    this.#resolveIfComplete(name, pending);
  }

  #applyRelayed(name: string, outputs: readonly RelayOutput[]): void {
    for (const output of outputs) {
      if (output.kind === 'deliver') {
        const pending = this.#getOrCreateGather(name);
        pending.parts[output.from] = { bytes: output.bytes, missingBytes: 0 };
        pending.completeParts += 1;
        this.#resolveIfComplete(name, pending);
      } else if (!this.#lost.has(output.to)) this.#network.send(output.to, output.bundle);
    }
  }

  /** Sends a part chunk by chunk whenever the link has capacity, so that other packets can go out in between. */
  async #sendPart(to: number, name: string, bytes: Uint8Array): Promise<void> {
    for (let offset = 0; offset === 0 || offset < bytes.length; offset += limits.wireBytes) {
      while (!this.#network.canSend(to)) {
        await new Promise<void>((resolve) => {
          this.#waiting.set(to, [...(this.#waiting.get(to) ?? []), resolve]);
        });
        this.#checkLost([to]);
      }
      const chunk = acquirePayloadCopy(bytes.subarray(offset, offset + limits.wireBytes));
      this.#send(to, { kind: 'gather', name, offset, totalBytes: bytes.length }, chunk);
    }
  }

  #wake(to: number): void {
    const waiting = this.#waiting.get(to) ?? [];
    this.#waiting.delete(to);
    for (const resume of waiting) resume();
  }

  /** @throws ERR_PEER_LOST if one of `ranks` is lost or, without them, if any host is */
  #checkLost(ranks: readonly number[] | undefined): void {
    for (const [rank, fault] of this.#lost)
      if (ranks?.includes(rank) !== false) throw fromFault(fault);
  }

  #resolveIfComplete(
    name: string,
    { parts, completeParts, from, among, settle }: PendingGather,
  ): void {
    const hosts = among?.length ?? this.#network.size;
    const isComplete =
      from === undefined ? completeParts === hosts : parts[from]?.missingBytes === 0;
    if (settle === undefined || !isComplete) return;
    this.#gathers.delete(name);
    settle.resolve();
  }
}
