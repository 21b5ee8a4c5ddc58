// The listening socket that accepts a host's connections. Callers must identify themselves in time. Until
// then they get almost no memory, and their number is limited.
import { once } from 'node:events';
import { createServer, type Server, type Socket } from 'node:net';
import { allInterfaces, formatAddress } from '../../../base/cluster-config.ts';
import { getMessage, SystemError } from '../../../base/errors.ts';
import { limits } from '../../../base/limits.ts';
import { msg } from '../../../base/message.ts';
import type { Join } from '../rendezvous.ts';
import { Connection, readRemoteHost } from './connection.ts';
import { acceptHandshake, type Caller } from './handshake.ts';
import { ThrottledLog } from './throttled-log.ts';
import { acceptLink, acceptPlainLink, formatSocketError, type Key } from './security.ts';

/** An address with the ports to try (0: any), a listening server, or its descriptor. */
export type ListenAddress =
  | { readonly host: string; readonly ports: readonly number[] }
  | { readonly server: Server }
  | { readonly fd: number };

type ListenerOptions = {
  readonly listen: ListenAddress;
  readonly key: Key;
  readonly log: (text: string) => void;
  readonly nowMs: () => number;
};

type PendingConnection = {
  readonly socket: Socket;
  readonly host: string;
  readonly from: string;
  readonly sinceMs: number;
  connection?: Connection;
};

export class Listener {
  readonly #options: ListenerOptions;
  readonly #server: Server;
  readonly #pending = new Set<PendingConnection>();
  readonly #refusals: ThrottledLog;
  #self: Join | undefined;
  #admit: ((caller: Caller) => void) | undefined;
  /** Accepted callers without a session yet; one of each rank. */
  readonly #waiting = new Map<number, Caller>();
  #closed = false;

  constructor(options: ListenerOptions) {
    this.#options = options;
    this.#refusals = new ThrottledLog(options.log);
    this.#server = 'server' in options.listen ? options.listen.server : createServer();
    this.#server.on('connection', (socket: Socket) => this.#onSocket(socket));
  }

  /** Resolves with the port. @throws ERR_CONFIG when the address cannot be listened at */
  async open(): Promise<number> {
    const { listen, log } = this.#options;
    try {
      if ('fd' in listen) await once(this.#server.listen({ fd: listen.fd }), 'listening');
      else if ('host' in listen) await this.#listenOnFirstFree(listen.host, listen.ports);
      else if (!this.#server.listening) await once(this.#server, 'listening');
    } catch (cause) {
      const rule = msg`cannot listen for other hosts: ${getMessage(cause)}`;
      const remedy = msg`give rank 0 another address or port, or --port-range a free port for each host of this machine`;
      throw new SystemError('ERR_CONFIG', msg`${rule}\n${remedy}`);
    }
    this.#server.on('error', (error) => log(`listening: ${error.message}`));
    const address = this.#server.address();
    return typeof address === 'object' && address !== null ? address.port : 0;
  }

  async #listenOnFirstFree(host: string, ports: readonly number[]): Promise<void> {
    // Without a host, Node.js listens on IPv6 and IPv4, or on IPv4 alone if the system lacks IPv6.
    const bind = host === allInterfaces ? {} : { host };
    for (const port of ports) {
      try {
        return void (await once(this.#server.listen({ ...bind, port }), 'listening'));
      } catch (error) {
        // Windows answers EACCES for the ports that it has reserved.
        const { code } = error as NodeJS.ErrnoException;
        if (port === ports.at(-1) || (code !== 'EADDRINUSE' && code !== 'EACCES')) throw error;
      }
    }
  }

  /** Sets this host's identity, which callers are checked against. Until then, all callers are refused. */
  setIdentity(self: Join): void {
    this.#self = self;
  }

  /** Passes every authenticated caller to `onCaller` from now on, starting with the callers that are waiting. */
  admit(onCaller: (caller: Caller) => void): void {
    this.#admit = onCaller;
    const waiting = [...this.#waiting.values()];
    this.#waiting.clear();
    for (const caller of waiting) if (!caller.connection.isClosed) onCaller(caller);
  }

  /** Rejects callers that have not identified themselves in time. */
  tick(): void {
    const nowMs = this.#options.nowMs();
    for (const pending of this.#pending) {
      if (nowMs - pending.sinceMs < limits.handshakeMs) break;
      this.#reject(pending, `it did not identify itself within ${limits.handshakeMs} ms`);
    }
  }

  /** Accepts no more connections; existing ones stay. */
  close(): void {
    this.#closed = true;
    for (const { socket } of this.#pending) socket.destroy();
    for (const { connection } of this.#waiting.values()) connection.destroy();
    this.#waiting.clear();
    if (this.#server.listening) this.#server.close();
  }

  #reject(pending: PendingConnection, reason: string): void {
    if (!this.#pending.delete(pending)) return;
    this.#logRefusal(pending, reason);
    pending.socket.destroy();
  }

  /** A connection that closes without sending anything was only a port check, and is not logged. */
  #onLeft(pending: PendingConnection, reason: string): void {
    if (pending.socket.bytesRead > 0) return this.#reject(pending, reason);
    this.#pending.delete(pending);
    pending.socket.destroy();
  }

  #logRefusal({ host, from }: PendingConnection, reason: string): void {
    this.#refusals.log(`refused a connection from ${from}: ${reason}`, `${host} ${reason}`);
  }

  #onSocket(raw: Socket): void {
    if (this.#closed) return void raw.destroy();
    const { key } = this.#options;
    const socket = key.kind === 'plain' ? acceptPlainLink(raw, () => pending.connection!) : raw;
    const host = readRemoteHost(socket) || 'somewhere';
    const pending: PendingConnection = {
      socket,
      host,
      from: formatAddress({ host, port: socket.remotePort ?? 0 }),
      sinceMs: this.#options.nowMs(),
    };
    this.#pending.add(pending);
    if (this.#pending.size > limits.handshakesMax) {
      const [oldest] = this.#pending;
      if (oldest) this.#reject(oldest, 'too many connections were waiting to identify themselves');
    }
    socket.on('close', () => this.#onLeft(pending, 'it disconnected before identifying itself'));
    socket.on('error', (error) => this.#onLeft(pending, error.message));
    if (key.kind === 'plain') return this.#startHandshake(pending, socket);
    const { socket: secure, ready } = acceptLink(socket, key.psk);
    secure.on('error', (error) => {
      const hint = 'it has a different secret or run id, or none';
      this.#onLeft(pending, `authentication failed (${formatSocketError(error)}); ${hint}`);
    });
    secure.once(ready, () => this.#startHandshake(pending, secure));
  }

  #startHandshake(pending: PendingConnection, socket: Socket): void {
    const self = this.#self;
    if (self === undefined) return this.#reject(pending, 'this host is still starting');
    const { key } = this.#options;
    acceptHandshake(
      (handlers) => (pending.connection = new Connection(socket, key.checksums, handlers)),
      { self, key },
      (result) => {
        if (!this.#pending.delete(pending)) return;
        if (typeof result !== 'string') return this.#onCaller(result);
        // A connection that sent nothing was only a port check.
        if (pending.socket.bytesRead > 0) this.#logRefusal(pending, result);
      },
    );
  }

  #onCaller(caller: Caller): void {
    if (this.#closed) return caller.connection.destroy();
    if (this.#admit !== undefined) return this.#admit(caller);
    const { rank } = caller.join;
    this.#waiting.get(rank)?.connection.destroy();
    this.#waiting.set(rank, caller);
  }
}
