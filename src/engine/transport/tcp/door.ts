// The door: the listening socket that accepts a host's connections. Callers must identify themselves in time. Until
// then they get almost no memory, and their number is limited.
import { createServer, type Server, type Socket } from 'node:net';
import { SystemError } from '../../../base/errors.ts';
import { limits } from '../../../base/limits.ts';
import type { Join } from '../rendezvous.ts';
import { Connection } from './connection.ts';
import { receive, type Caller } from './handshake.ts';
import { Repeats } from './repeats.ts';
import { acceptLink, textOf, type Key } from './security.ts';

/** An address to listen at (port 0: any), a listening server, or its descriptor. */
export type Listen =
  | { readonly host: string; readonly port: number }
  | { readonly server: Server }
  | { readonly fd: number };

type DoorOptions = {
  readonly listen: Listen;
  readonly key: Key;
  readonly log: (text: string) => void;
  readonly nowMs: () => number;
};

type Stranger = {
  readonly socket: Socket;
  readonly host: string;
  readonly from: string;
  readonly sinceMs: number;
};

export class Door {
  readonly #options: DoorOptions;
  readonly #server: Server;
  readonly #strangers = new Set<Stranger>();
  readonly #refusals: Repeats;
  #self: Join | undefined;
  #admit: ((caller: Caller) => void) | undefined;
  /** Accepted callers without a session yet; one of each rank. */
  readonly #waiting = new Map<number, Caller>();
  #closed = false;

  constructor(options: DoorOptions) {
    this.#options = options;
    this.#refusals = new Repeats(options.log);
    this.#server = 'server' in options.listen ? options.listen.server : createServer();
    this.#server.on('connection', (socket: Socket) => this.#onSocket(socket));
  }

  /** Resolves with the port. @throws ERR_CONFIG when the address cannot be listened at */
  open(): Promise<number> {
    const { listen } = this.#options;
    const port = (): number => {
      const address = this.#server.address();
      return typeof address === 'object' && address !== null ? address.port : 0;
    };
    if (this.#server.listening) return Promise.resolve(port());
    return new Promise((resolve, reject) => {
      const fail = (error: Error) => {
        const rule = `hosts listen for each other: ${error.message}`;
        reject(new SystemError('ERR_CONFIG', `${rule}; choose another address or port`));
      };
      this.#server.once('error', fail);
      this.#server.once('listening', () => {
        this.#server.off('error', fail);
        this.#server.on('error', (error) => this.#options.log(`listening: ${error.message}`));
        resolve(port());
      });
      if ('fd' in listen) this.#server.listen({ fd: listen.fd });
      else if ('host' in listen) this.#server.listen({ host: listen.host, port: listen.port });
    });
  }

  /** Sets this host's identity, which callers are checked against. Until then, all callers are refused. */
  know(self: Join): void {
    this.#self = self;
  }

  /** Passes every authenticated caller to `to` from now on, starting with the callers that are waiting. */
  admit(to: (caller: Caller) => void): void {
    this.#admit = to;
    const waiting = [...this.#waiting.values()];
    this.#waiting.clear();
    for (const caller of waiting) if (!caller.connection.isOver) to(caller);
  }

  /** Rejects callers that have not identified themselves in time. */
  tick(): void {
    const nowMs = this.#options.nowMs();
    for (const stranger of this.#strangers) {
      if (nowMs - stranger.sinceMs < limits.handshakeMs) break;
      this.#sendAway(stranger, `it did not say who it is in ${limits.handshakeMs} ms`);
    }
  }

  /** Accepts no more connections; existing ones stay. */
  close(): void {
    this.#closed = true;
    for (const { socket } of this.#strangers) socket.destroy();
    for (const { connection } of this.#waiting.values()) connection.destroy();
    this.#waiting.clear();
    if (this.#server.listening) this.#server.close();
  }

  #sendAway(stranger: Stranger, why: string): void {
    if (!this.#strangers.delete(stranger)) return;
    this.#refused(stranger, why);
    stranger.socket.destroy();
  }

  /** A connection that closes without sending anything was only a port check, and is not logged. */
  #onLeft(stranger: Stranger, why: string): void {
    if (stranger.socket.bytesRead > 0) return this.#sendAway(stranger, why);
    this.#strangers.delete(stranger);
    stranger.socket.destroy();
  }

  #refused({ host, from }: Stranger, why: string): void {
    this.#refusals.say(`refused a connection from ${from}: ${why}`, `${host} ${why}`);
  }

  #onSocket(socket: Socket): void {
    if (this.#closed) return void socket.destroy();
    const host = socket.remoteAddress ?? 'somewhere';
    const stranger = {
      socket,
      host,
      from: `${host}:${socket.remotePort ?? 0}`,
      sinceMs: this.#options.nowMs(),
    };
    this.#strangers.add(stranger);
    if (this.#strangers.size > limits.handshakesMax) {
      const [oldest] = this.#strangers;
      if (oldest) this.#sendAway(oldest, 'too many others came before it said who it is');
    }
    socket.on('close', () => this.#onLeft(stranger, 'it closed before it said who it is'));
    socket.on('error', (error) => this.#onLeft(stranger, error.message));
    const { key } = this.#options;
    if (key.kind === 'plain') return this.#ask(stranger, socket);
    const { socket: secure, ready } = acceptLink(socket, key.psk);
    secure.on('error', (error) => {
      const hint = 'it has another secret or run, or none';
      this.#onLeft(stranger, `${textOf(error)}; ${hint}`);
    });
    secure.once(ready, () => this.#ask(stranger, secure));
  }

  #ask(stranger: Stranger, socket: Socket): void {
    const self = this.#self;
    if (self === undefined) return this.#sendAway(stranger, 'this host is still starting');
    const { key } = this.#options;
    receive(
      (handlers) => new Connection(socket, key.checksums, handlers),
      { self, key },
      (result) => {
        if (!this.#strangers.delete(stranger)) return;
        if (typeof result !== 'string') return this.#onCaller(result);
        // A connection that sent nothing was only a port check.
        if (stranger.socket.bytesRead > 0) this.#refused(stranger, result);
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
