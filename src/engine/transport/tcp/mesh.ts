// The mesh: every host is connected to every other by a session over TCP. This is the production Network.
//
//   1. Every rank listens on a port (listener.ts). Ranks 1… connect to rank 0, which waits for all of them
//      (rendezvous) and then tells every rank the addresses of all.
//   2. Each rank connects to the ranks below it; the connection to rank 0 already exists. A rank has joined when it is
//      connected to all others.
//   3. A single timer drives all sessions. A rank that waits for a reconnect probes the peer's port: if it is closed,
//      the peer has ended. Nothing is left running after close.
import type { Server } from 'node:net';
import { SystemError, fromFault, type Fault } from '../../../base/errors.ts';
import { limits } from '../../../base/limits.ts';
import { allInterfaces, isLoopback, type ClusterConfig } from '../../../base/cluster-config.ts';
import { msg } from '../../../base/message.ts';
import { defaultPortRange, listPorts } from '../../../base/ports.ts';
import type { LinkStatistics, Network, NetworkListener, Packet } from '../network.ts';
import { Rendezvous, type Join, type HostInfo } from '../rendezvous.ts';
import { sessionDefaults, type SessionConfig } from '../session-types.ts';
import type { Connection } from './connection.ts';
import { Listener, type ListenAddress } from './listener.ts';
import { dial, type DialFailure, type DialResult, type Caller } from './handshake.ts';
import { formatDialled, suggestRankZeroRemedy } from './join-faults.ts';
import { Peer } from './peer.ts';
import { ThrottledLog } from './throttled-log.ts';
import { deriveKey, type Key } from './security.ts';

type CommonOptions = Pick<
  ClusterConfig,
  'rank' | 'size' | 'bind' | 'secret' | 'insecure' | 'runId' | 'portRange' | 'hostNames'
>;

export type MeshOptions = CommonOptions & {
  /** Address of rank 0, as the others reach it. Rank 0 itself listens at `bind`. */
  readonly host: string;
  readonly port: number;
  /** This host's name, for messages. */
  readonly name?: string;
  /** A listening socket, in place of `bind` (and, for rank 0, `port`). */
  readonly listen?: { readonly server: Server } | { readonly fd: number };
  /** Called with the port that this host listens at, before any host has joined: useful with port 0. */
  readonly onListening?: (port: number) => void;
  /** Worker threads of this host. */
  readonly threads: number;
  readonly version: string;
  readonly log: (text: string) => void;
  readonly joinTimeoutMs?: number;
  /** Overrides of the default session settings. They must be the same on all hosts. */
  readonly session?: Partial<typeof sessionDefaults | SessionConfig>;
};

export type Mesh = Network & {
  /** Worker threads of every host, by rank. */
  readonly threads: readonly number[];
  /** Delivers packets and lost peers to `listener`. Events that arrived before are delivered at once. */
  attach(listener: NetworkListener): void;
  /**
   * Sends all queued packets and a goodbye, and resolves when the other hosts have them or are gone. They report this
   * host as lost only if `fault` is given, and then for that reason. Nothing keeps the process alive afterwards.
   */
  close(fault?: Fault): Promise<void>;
};

type JoinedHosts = {
  readonly members: readonly HostInfo[];
  /** By rank; undefined until a peer has connected. */
  readonly connections: readonly (Connection | undefined)[];
};

const wildcards: ReadonlySet<string> = new Set(['0.0.0.0', allInterfaces, '']);
const nowMs = () => performance.now();

/** The ports that a host tries. No firewall is in the way on loopback, so any port will do there. */
function choosePorts({ rank, port, bind, portRange }: MeshOptions): readonly number[] {
  if (rank === 0 && port !== 0) return [port];
  if (portRange === undefined && isLoopback(bind)) return [0];
  return listPorts(portRange ?? defaultPortRange, port);
}

/**
 * Joins the hosts of a run, and waits until all have joined.
 *
 *     const mesh = await joinMesh({ rank: 1, size: 2, host: '10.0.0.1', port: 4711, … });
 *     mesh.attach(listener);
 *     mesh.send(0, { header: { epoch: 3 }, payload });
 *     await mesh.close();
 *
 * @throws ERR_CONFIG for an invalid setting, or when this host does not belong to the run of rank 0; ERR_PEER_LOST when
 * some ranks did not join in time (it names them), two hosts cannot connect, or another process holds this host's rank.
 */
export async function joinMesh(options: MeshOptions): Promise<Mesh> {
  const { rank, size, host, bind, secret, insecure, runId, version, threads, log } = options;
  if (size < 1 || size > limits.hostsMax || rank < 0 || rank >= size) {
    const rule = `a run has 1 to ${limits.hostsMax} hosts, with ranks from 0`;
    throw new SystemError('ERR_CONFIG', `${rule}, got rank ${rank} of ${size}`);
  }
  const addresses = size === 1 ? [] : rank === 0 ? [bind] : [bind, host];
  const key = deriveKey({ secret, insecure, runId, addresses });
  const listen: ListenAddress = options.listen ?? { host: bind, ports: choosePorts(options) };
  const acceptor = size > 1 ? new Listener({ listen, key, log, nowMs }) : undefined;
  const port = (await acceptor?.open()) ?? 0;
  const address = { threads, host: wildcards.has(bind) ? '' : bind, port, name: options.name };
  const self: Join = { rank, size, version, runId, incarnation: Date.now(), ...address };
  acceptor?.setIdentity(self);
  options.onListening?.(port);
  const context = { options, key, self, acceptor, throttledLog: new ThrottledLog(log) };
  try {
    if (size === 1) return new TcpMesh(context, { members: [self], connections: [] });
    const mesh =
      rank === 0 ? new TcpMesh(context, await awaitPeers(context)) : await joinRankZero(context);
    if (mesh !== 'needsAllInterfaces') return await mesh.awaitLinks();
  } catch (error) {
    acceptor?.close();
    throw error;
  }
  acceptor?.close();
  return joinMesh({ ...options, bind: allInterfaces });
}

type JoinContext = {
  readonly options: MeshOptions;
  readonly key: Key;
  readonly self: Join;
  readonly acceptor: Listener | undefined;
  /** Rate-limits the log of repeatedly refused connections. */
  readonly throttledLog: ThrottledLog;
};

/** Rank 0: waits for all others. */
function awaitPeers({ options, self, acceptor, throttledLog }: JoinContext): Promise<JoinedHosts> {
  const { log, host, hostNames, joinTimeoutMs = limits.joinTimeoutMs } = options;
  const rendezvous = new Rendezvous({ self, host, hostNames, deadlineMs: nowMs() + joinTimeoutMs });
  const callers: Caller[] = [];
  return new Promise((resolve, reject) => {
    const feed = (input: Parameters<Rendezvous['step']>[0]) => {
      for (const output of rendezvous.step(input, nowMs())) {
        if (output.kind === 'refuse') {
          const caller = callers[output.link];
          throttledLog.log(`refused ${caller?.connection.remoteHost}: ${output.reason}`);
          caller?.refuse(output.reason);
        } else {
          clearInterval(timer);
          if (output.kind === 'failed') {
            for (const { connection } of callers) connection.destroy();
            reject(fromFault(output.fault));
          } else {
            const { members, links } = output;
            const linked = links.map((link) => (link === undefined ? undefined : callers[link]));
            for (const caller of linked) caller?.welcome(members);
            resolve({ members, connections: linked.map((caller) => caller?.connection) });
          }
        }
      }
    };
    const timer = setInterval(() => {
      acceptor?.tick();
      feed({ kind: 'tick' });
    }, limits.sessionTickMs);
    acceptor?.admit((caller) => {
      const { connection, join } = caller;
      // The caller knows rank 0 as localhost, but hosts on other machines may have to reach it.
      if (self.host === '' && isLoopback(join.host)) return caller.askForAllInterfaces();
      const link = callers.push(caller) - 1;
      connection.promote({
        onFrame: (frame) => {
          log(`rank ${join.rank} sent a ${frame.kind} before its handshake completed`);
          connection.destroy();
          feed({ kind: 'unlinked', link });
        },
        onClose: (why) => {
          throttledLog.log(`rank ${join.rank} disconnected before all ranks had joined: ${why}`);
          feed({ kind: 'unlinked', link });
        },
      });
      // The source address of a local connection, such as 127.0.0.1, may mean nothing to other machines.
      const source = connection.isLocal ? '' : connection.remoteHost;
      feed({ kind: 'join', link, join: { ...join, host: join.host || source } });
    });
  });
}

/** Ranks above 0: connect to rank 0, and retry until it sends a welcome. */
async function joinRankZero(context: JoinContext): Promise<TcpMesh | 'needsAllInterfaces'> {
  const { options, key, self, acceptor, throttledLog } = context;
  const { host, port, joinTimeoutMs = limits.joinTimeoutMs } = options;
  // Called while the welcome is being read: the session's first frame follows in the same chunk, and asking again costs a round trip.
  const openMesh = (result: DialResult) => {
    if (result.kind === 'failed') return result;
    // Keep the address at which rank 0 was reached, not the one that it reports.
    const members = result.members.map((m) => (m.rank === 0 ? { ...m, host, port } : m));
    return new TcpMesh(context, { members, connections: [result.connection] });
  };
  const beganMs = nowMs();
  const deadlineMs = beganMs + joinTimeoutMs;
  const timer = setInterval(() => acceptor?.tick(), limits.sessionTickMs);
  try {
    let pauseMs: number = limits.reconnectMinMs;
    let hasAnswered = false;
    for (;;) {
      // Even the last attempt has time for an answer: a timeout would hide why rank 0 refuses.
      const welcomeMs = Math.max(limits.reconnectMaxMs, deadlineMs - nowMs());
      const target = { host, port, rank: 0, key, self, welcomeMs };
      const result = await new Promise<TcpMesh | DialFailure>(
        (resolve) => void dial(target, (dialled) => resolve(openMesh(dialled))),
      );
      if (result instanceof TcpMesh) return result;
      if (result.needsAllInterfaces && self.host !== '') return 'needsAllInterfaces';
      hasAnswered ||= result.hasAnswered;
      const address = formatDialled(target, result.resolved);
      const what = `rank ${self.rank} cannot join rank 0 at ${address}: ${result.reason}`;
      if (result.isPermanent) throw new SystemError('ERR_CONFIG', what);
      // Even a DNS failure is retried until the deadline: the name may be right, and rank 0's machine not up yet.
      if (nowMs() + pauseMs >= deadlineMs) {
        const remedy = suggestRankZeroRemedy(target, result, hasAnswered);
        throw new SystemError('ERR_PEER_LOST', msg`${what}\n${remedy}`);
      }
      // Early failures are not logged: rank 0 may simply not be listening yet.
      if (nowMs() - beganMs >= limits.reconnectMaxMs) throttledLog.log(what);
      await new Promise((resolve) => setTimeout(resolve, pauseMs));
      pauseMs = Math.min(2 * pauseMs, limits.reconnectMaxMs);
    }
  } finally {
    clearInterval(timer);
  }
}

class TcpMesh implements Mesh {
  readonly rank: number;
  readonly size: number;
  readonly threads: readonly number[];
  readonly #context: JoinContext;
  readonly #peers: readonly (Peer | undefined)[];
  readonly #timer: NodeJS.Timeout;
  #listener: NetworkListener | undefined;
  /** Events that arrived before a listener was attached. Flow control limits their number. */
  #early: ((listener: NetworkListener) => void)[] = [];
  #closing: Promise<void> | undefined;
  /** Peers that have never been connected. */
  #unlinked: number;
  /** Resolves when all peers are connected, or with the fault of one that was lost before. */
  readonly #linking: Promise<Fault | undefined>;
  #endLinking: (fault?: Fault) => void = () => undefined;

  constructor(context: JoinContext, { members, connections }: JoinedHosts) {
    const { self, acceptor } = context;
    this.#context = context;
    this.rank = self.rank;
    this.size = self.size;
    this.threads = members.map(({ threads }) => threads);
    this.#unlinked = self.size - 1;
    this.#linking = new Promise((resolve) => (this.#endLinking = resolve));
    const rankZeroHost = self.rank === 0 ? '127.0.0.1' : context.options.host;
    const located = members.map((member) => ({ ...member, host: member.host || rankZeroHost }));
    this.#peers = located.map((member) =>
      member.rank === self.rank ? undefined : this.#createPeer(member, located[self.rank]!),
    );
    const { heartbeatMs = limits.heartbeatMs } = context.options.session ?? {};
    // Each tick wakes the thread, and takes a core from a worker for a moment.
    const tickMs = Math.max(limits.sessionTickMs, heartbeatMs / 10);
    this.#timer = setInterval(() => this.#tick(), tickMs);
    connections.forEach((connection, rank) => {
      // The connection may have broken while others joined.
      if (connection?.isClosed === false) this.#peers[rank]?.attach(connection);
    });
    acceptor?.admit((caller) => this.#onCaller(caller, members));
    this.#tick(); // calls the ranks below
  }

  /** Waits until every peer is connected. @throws ERR_PEER_LOST, after telling the other peers why */
  async awaitLinks(): Promise<this> {
    const fault = await this.#linking;
    if (fault === undefined) return this;
    await this.close(fault);
    throw fromFault(fault);
  }

  attach(listener: NetworkListener): void {
    this.#listener = listener;
    const early = this.#early;
    this.#early = [];
    for (const dispatch of early) dispatch(listener);
  }

  send(to: number, packet: Packet): void {
    this.#peer(to).send(packet);
  }

  canSend(to: number): boolean {
    return this.#peer(to).canSend;
  }

  statistics(): readonly LinkStatistics[] {
    return this.#all().map((peer) => peer.statistics());
  }

  close(fault?: Fault): Promise<void> {
    this.#closing ??= this.#close(fault);
    return this.#closing;
  }

  async #close(fault: Fault | undefined): Promise<void> {
    await Promise.all(this.#all().map((peer) => peer.close(fault)));
    clearInterval(this.#timer);
    this.#context.acceptor?.close();
  }

  #all(): readonly Peer[] {
    return this.#peers.filter((peer) => peer !== undefined);
  }

  #peer(rank: number): Peer {
    const peer = this.#peers[rank];
    if (peer !== undefined) return peer;
    const rule = `rank ${this.rank} of ${this.size} has a link to each other rank`;
    throw new SystemError('ERR_INTERNAL', `${rule}, and none to ${rank}`);
  }

  /** `own`: this host, at the address that the others know. */
  #createPeer(member: HostInfo, own: HostInfo): Peer {
    const { options, self, key } = this.#context;
    const { rank } = member;
    const config: SessionConfig = {
      ...sessionDefaults,
      softBytes: Math.max(
        limits.sendSoftBytesMin,
        Math.floor(limits.sendSoftBytes / (this.size - 1)),
      ),
      ...options.session,
      rank: self.rank,
      peer: rank,
      isInitiator: rank < self.rank,
      peerHost: member.host,
      incarnation: self.incarnation,
      peerIncarnation: member.incarnation,
    };
    const consumed = (bytes: number) => this.#peers[rank]?.consumed(bytes);
    return new Peer({
      config,
      member,
      self,
      own,
      key,
      nowMs,
      log: options.log,
      deliver: (packet, bytes) => {
        if (this.#listener !== undefined) {
          this.#listener.packet(rank, packet);
          return consumed(bytes);
        }
        const copy = { header: packet.header, payload: new Uint8Array(packet.payload) };
        this.#early.push((listener) => {
          listener.packet(rank, copy);
          consumed(bytes);
        });
      },
      room: () => this.#emit((listener) => listener.onDrain(rank)),
      linked: () => {
        if (--this.#unlinked === 0) this.#endLinking();
      },
      lost: (fault) => {
        this.#endLinking(fault);
        this.#emit((listener) => listener.lost(rank, fault));
      },
    });
  }

  #emit(what: (listener: NetworkListener) => void): void {
    if (this.#listener === undefined) this.#early.push(what);
    else what(this.#listener);
  }

  #tick(): void {
    this.#context.acceptor?.tick();
    for (const peer of this.#all()) peer.tick();
  }

  /** Handles a connection from a higher rank: its first one, or a reconnect. */
  #onCaller({ join, connection, welcome, refuse }: Caller, members: readonly HostInfo[]): void {
    const peer = this.#peers[join.rank];
    const { throttledLog } = this.#context;
    const reject = (reason: string) => {
      // Not logged while this host is closing: its run has already reported the reason.
      if (this.#closing === undefined)
        throttledLog.log(`refused rank ${join.rank} from ${connection.remoteHost}: ${reason}`);
      refuse(reason);
    };
    if (peer === undefined || join.rank < this.rank)
      return reject('only higher ranks may connect to this one');
    if (peer.isLost) return reject('it was reported lost, and this run continues without it');
    if (join.incarnation !== peer.incarnation) {
      // A second process of the same rank was started by mistake: the first one is not affected.
      if (peer.isConnected)
        return reject(`rank ${join.rank} is already connected: give each host its own rank`);
      reject(`rank ${join.rank} is another process, and this run continues without it`);
      return peer.restarted(join.incarnation);
    }
    welcome(members);
    peer.attach(connection);
  }
}
